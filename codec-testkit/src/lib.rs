//! Shared code for the tests, fuzz targets and benchmarks of the broker codecs: generators of valid values,
//! oracles that check the codecs with any input, seeds for them, and a counter of allocations.

pub mod alloc_count;
pub mod fila;
pub mod fixtures;
pub mod generate;
pub mod mx;
pub mod oracle;
pub mod packets;
pub mod seeds;

#[cfg(doctest)]
#[doc = include_str!("../../fuzz/README.md")]
struct FuzzReadme;
