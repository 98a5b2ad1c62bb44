//! Shared code for the tests, fuzz targets and benchmarks of the broker codecs: fixtures, generators of valid
//! values, oracles and simulations that check the codecs with any input, and a counter of allocations.
//!
//! `Cargo.toml` describes the features.

// For the file of bmq-codec that the oracle `bmq_inflate` includes.
#[cfg(feature = "oracles")]
extern crate alloc;

pub mod alloc_count;
#[cfg(feature = "awkward")]
pub mod awkward;
pub mod fila;
pub mod fixtures;
#[cfg(any(feature = "awkward", feature = "oracles"))]
pub mod generate;
pub mod mx;
#[cfg(feature = "oracles")]
pub mod oracle;
pub mod packets;
#[cfg(feature = "peers")]
pub mod peers;
#[cfg(feature = "oracles")]
pub mod seeds;
mod session;
pub mod simulation;
#[cfg(feature = "awkward")]
pub mod specified;
#[cfg(feature = "awkward")]
pub mod unconvertible;

#[cfg(all(doctest, feature = "oracles"))]
#[doc = include_str!("../../fuzz/README.md")]
struct FuzzReadme;
