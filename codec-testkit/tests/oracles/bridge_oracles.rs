//! Runs the oracles of the bridge's fuzz targets with any bytes, and with their seeds: complete, truncated,
//! and with single bytes changed.

use codec_testkit::oracle::{self, Oracle};
use codec_testkit::{alloc_count, seeds};
use proptest::prelude::*;

fn oracles() -> impl Iterator<Item = (&'static str, Oracle)> {
    oracle::ALL.iter().copied().filter(|(name, _)| name.starts_with("bridge_"))
}

#[test]
fn seeds_pass() {
    assert!(alloc_count::is_counting());
    assert_eq!(oracles().count(), 3);
    for (target, oracle) in oracles() {
        for (_, bytes) in seeds::of_target(target).unwrap() {
            oracle(&bytes);
        }
    }
}

/// Checks that the seeds are valid messages.
#[test]
fn seeds_are_valid_messages() {
    for (name, bytes) in seeds::of_protocol("bridge").unwrap() {
        let bytes = bytes.into();
        let read = match name.starts_with("built-amqp") {
            true => bridge_codec::AmqpSections::decode(&bytes, &Default::default())
                .map(drop)
                .map_err(|e| e.to_string()),
            false => bridge_codec::MqttPacket::decode(&bytes).map(drop).map_err(|e| e.to_string()),
        };
        assert_eq!(read, Ok(()), "{name}");
    }
}

#[test]
fn truncated_and_changed_seeds_pass() {
    for (_, bytes) in seeds::of_protocol("bridge").unwrap() {
        for (_, oracle) in oracles() {
            for len in 0..bytes.len() {
                oracle(&bytes[..len]);
            }
            let mut changed = bytes.clone();
            for place in 0..bytes.len() {
                for flip in [0x01, 0x02, 0x10, 0x80, 0xFF] {
                    changed[place] ^= flip;
                    oracle(&changed);
                    changed[place] = bytes[place];
                }
            }
        }
    }
}

#[test]
fn a_long_list_of_nulls_uses_limited_memory() {
    let len = 8u32 << 20;
    let mut bytes = [&[0, 0x53, 0x77, 0xD0][..], &(len + 4).to_be_bytes(), &len.to_be_bytes()].concat();
    bytes.resize(bytes.len() + len as usize, 0x40);
    oracle::bridge_amqp_sections(&bytes);
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(500))]

    #[test]
    fn any_bytes_pass(bytes in prop::collection::vec(any::<u8>(), 0..3000)) {
        for (_, oracle) in oracles() {
            oracle(&bytes);
        }
    }
}
