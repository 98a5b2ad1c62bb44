//! Text for people, written from the members of a line.

mod bmq;
mod mx;
mod pairs;
pub(crate) mod summary;
#[cfg(feature = "cli")]
pub mod tree;
