//! Text that does not depend on a protocol: hexadecimal digits, times, and escapes for terminals.

pub mod hex;
pub(crate) mod names;
pub(crate) mod plain;
pub mod time;
