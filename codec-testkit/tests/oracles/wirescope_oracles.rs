//! Runs the oracle of the inspector with streams that it takes for other formats.
#![cfg(feature = "inspector")]

use codec_testkit::{oracle, seeds};
use std::fs;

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
