//! Runs the oracles of the bridge's fuzz targets with any bytes.

use codec_testkit::{oracle, seeds};
use proptest::prelude::*;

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
fn a_forbidden_response_topic_is_read_but_never_written() {
    for packet in [&b"\x30\x08\0\x01t\x04\x08\0\x01#"[..], b"\x30\x07\0\x01t\x03\x08\0\0"] {
        assert!(bridge_codec::MqttPacket::decode(&packet.into()).unwrap().publish.response_topic.is_some());
        oracle::bridge_mqtt_publish(packet);
    }
}

#[test]
fn a_long_list_of_nulls_uses_limited_memory() {
    let len = 8u32 << 20;
    let mut bytes = [&[0, 0x53, 0x77, 0xD0][..], &(len + 4).to_be_bytes(), &len.to_be_bytes()].concat();
    bytes.resize(bytes.len() + len as usize, 0x40);
    oracle::bridge_amqp_sections(&bytes);
}

#[test]
fn a_tree_of_descriptors_has_a_limited_number_of_values() {
    let mut tree = vec![0x40];
    for _ in 0..8 {
        tree = [&[0][..], &tree, &tree].concat();
        oracle::bridge_amqp_sections(&[&[0, 0x53, 0x77][..], &tree].concat());
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(500))]

    #[test]
    fn any_bytes_pass(bytes in prop::collection::vec(any::<u8>(), 0..3000)) {
        for (_, oracle) in oracle::ALL.iter().filter(|(name, _)| name.starts_with("bridge_")) {
            oracle(&bytes);
        }
    }
}
