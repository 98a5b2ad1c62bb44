//! Tests of the sessions that use the simulations. The feature of a protocol selects its tests:
//! `cargo test -p codec-testkit --features bmq --test session`.
#![cfg(any(feature = "bmq", feature = "fila", feature = "mx"))]

#[cfg(feature = "bmq")]
mod bmq;
#[cfg(feature = "fila")]
mod fila;
#[cfg(feature = "mx")]
mod mx;

codec_testkit::count_allocations!();

/// Runs a simulation with the kept inputs of its fuzz target.
fn replay(target: &str, run: fn(&[u8])) {
    let inputs: Vec<_> = codec_testkit::fixtures::kept(target).collect();
    assert!(!inputs.is_empty(), "{target} has no inputs");
    for (number, input) in (1..).zip(inputs) {
        println!("testdata/fuzz/{target}.txt:{number}");
        run(&input);
    }
}
