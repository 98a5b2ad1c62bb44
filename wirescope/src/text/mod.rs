//! Text that does not depend on a protocol: encodings, hexadecimal digits, JSON, sizes, times, and escapes for terminals.

pub(crate) mod encoding;
pub mod hex;
pub(crate) mod json;
pub(crate) mod names;
pub(crate) mod plain;
pub(crate) mod size;
#[cfg(feature = "stats")]
pub(crate) mod table;
pub mod time;
