//! Turns the results into JSON and text.

#[cfg(feature = "cli")]
mod client_table;
pub(super) mod hints;
pub(super) mod outline;
pub(crate) mod payload;
pub(super) mod row;
#[cfg(feature = "cli")]
pub(crate) mod select;
#[cfg(feature = "cli")]
pub(crate) mod table;
