//! Runs the oracles of the fuzz targets with fixtures and seeds: complete, truncated, and with single bytes
//! changed.

use codec_testkit::fixtures::{testdata, to_hex};
use codec_testkit::oracle::{self, Oracle};
use codec_testkit::{alloc_count, seeds};
use std::collections::BTreeSet;
use std::fs;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};

/// Runs an oracle. If it panics, reports the input.
fn run(oracle: Oracle, name: &str, input: &[u8]) {
    if let Err(panic) = catch_unwind(AssertUnwindSafe(|| oracle(input))) {
        let hex = to_hex(&input[..input.len().min(400)]);
        eprintln!("{name}, {} bytes: {hex}", input.len());
        resume_unwind(panic);
    }
}

#[test]
fn counts_allocations() {
    assert!(alloc_count::is_counting());
    let (vec, made) = alloc_count::count(|| vec![0u8; 100]);
    assert_eq!((made.count, made.bytes, made.peak), (1, 100, 100));
    let ((), made) = alloc_count::count(|| drop(vec));
    assert_eq!((made.count, made.peak), (0, 0));
    let (_, outer) = alloc_count::count(|| {
        let kept = vec![0u8; 10];
        alloc_count::count(|| drop(vec![0u8; 50]));
        kept
    });
    assert_eq!((outer.count, outer.bytes, outer.peak), (2, 60, 60));
}

#[test]
fn every_fuzz_target_has_a_tested_oracle() {
    let folder = testdata().join("../fuzz/fuzz_targets");
    let targets: BTreeSet<String> = fs::read_dir(folder)
        .unwrap()
        .map(|entry| entry.unwrap().path().file_stem().unwrap().to_string_lossy().into_owned())
        .filter(|target| cfg!(feature = "inspector") || !target.starts_with("wirescope_"))
        .collect();
    let oracles: BTreeSet<String> =
        oracle::ALL.iter().chain(oracle::SIMULATIONS).map(|(name, _)| (*name).to_owned()).collect();
    assert_eq!(targets, oracles);
}

#[test]
#[ignore = "slow: cargo xtask test --only long"]
fn slow_blazingmq_fixtures_of_any_length_pass() {
    for path in seeds::fixtures("bmq") {
        let bytes = fs::read(&path).unwrap();
        for (name, oracle) in oracle::ALL.iter().filter(|(name, _)| name.starts_with("bmq_")) {
            run(*oracle, &format!("{name} on {}", path.display()), &bytes);
        }
    }
}

#[test]
fn seeds_pass() {
    for (target, oracle) in oracle::ALL {
        let all = seeds::of_target(target).unwrap();
        assert!(all.len() > 20, "{target}");
        for (seed, bytes) in all {
            run(*oracle, &format!("{target} on {seed}"), &bytes);
        }
    }
}

/// Runs each oracle with up to `most` of its seeds, truncated and with a changed byte at several places. The places of
/// a seed take about `budget` bytes together.
fn damage_seeds(most: usize, budget: usize) {
    for (target, oracle) in oracle::ALL {
        let mut all = seeds::of_target(target).unwrap();
        all.retain(|(name, bytes)| !name.contains("kept-") && !bytes.is_empty());
        for (number, (seed, bytes)) in all.iter().step_by(1 + all.len() / most).enumerate() {
            let step = (bytes.len().pow(2) / budget).clamp(1, bytes.len());
            for place in (number % step..bytes.len()).step_by(step) {
                run(*oracle, &format!("{target} on {seed}, truncated"), &bytes[..place]);
                let mut changed = bytes.clone();
                changed[place] ^= [0x01, 0x02, 0x10, 0x80, 0xFF][(number + place) % 5];
                run(*oracle, &format!("{target} on {seed}, changed at {place}"), &changed);
            }
        }
    }
}

#[test]
fn damaged_seeds_pass() {
    damage_seeds(20, 2000);
}

#[test]
#[ignore = "slow: cargo xtask test --only long"]
fn slow_many_damaged_seeds_pass() {
    damage_seeds(100, 10_000);
}
