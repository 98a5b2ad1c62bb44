//! The JSON Schema of lines.

/// A JSON Schema (draft 2020-12) of lines. Its `$id` contains the version, which increases when a member is
/// removed or changed, but not when one is added.
pub const LINES: &str = include_str!("../../schema/lines-1.json");
