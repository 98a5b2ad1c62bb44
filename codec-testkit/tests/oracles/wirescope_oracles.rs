//! Runs the oracles of the inspector with captures, hex dumps and streams of all protocols.
#![cfg(feature = "inspector")]

use codec_testkit::{oracle, seeds};
use std::fs;

#[test]
fn seeds_pass() {
    let all = seeds::of_target("wirescope_capture").unwrap();
    assert!(all.len() > 40, "{}", all.len());
    for (name, input) in all {
        println!("{name}");
        oracle::wirescope_capture(&input);
    }
}

#[test]
fn streams_pass_in_every_format_and_with_every_option() {
    for path in seeds::fixtures("bmq").into_iter().take(20) {
        let bytes = fs::read(&path).unwrap();
        let bytes = &bytes[..bytes.len().min(2000)];
        for choice in 0..40 {
            println!("{} {choice}", path.display());
            oracle::wirescope_capture(&[&[choice, 9], bytes].concat());
        }
    }
}

/// The result does not depend on the chunks, even if bytes of a capture are changed.
#[test]
#[ignore = "slow: cargo xtask test --only long"]
fn slow_damaged_captures_pass() {
    for (name, input) in seeds::of_target("wirescope_capture").unwrap() {
        if !name.starts_with("simple-packets") && !name.starts_with("half-close") && name != "xxd.txt" {
            continue;
        }
        for index in (2..input.len()).step_by(if name == "xxd.txt" { 1 } else { 7 }) {
            let mut input = input.clone();
            input[index] ^= 1 << (index % 8);
            oracle::wirescope_capture(&input);
        }
    }
}

#[test]
fn seeds_of_filters_and_streams_pass() {
    for (target, oracle, least) in [
        ("wirescope_filter", oracle::wirescope_filter as oracle::Oracle, 8),
        ("wirescope_stats", oracle::wirescope_stats, 300),
    ] {
        let all = seeds::of_target(target).unwrap();
        assert!(all.len() >= least, "{target}: {}", all.len());
        for (name, input) in all {
            println!("{target} {name}");
            oracle(&input);
        }
    }
}

/// Changes bytes of streams.
#[test]
#[ignore = "slow: cargo xtask test --only long"]
fn slow_counts_damaged_streams_like_their_lines() {
    for (name, input) in seeds::of_target("wirescope_stats").unwrap() {
        if input.len() > 300 {
            continue;
        }
        println!("{name}");
        // A sample that differs between inputs. The fuzz target tries the rest.
        let places = (2 + input.len() % 7..input.len()).step_by(7);
        for index in places.clone() {
            let mut damaged = input.clone();
            damaged[index] ^= 1 << (index % 8);
            oracle::wirescope_stats(&damaged);
        }
        for end in places {
            oracle::wirescope_stats(&input[..end]);
        }
    }
}
