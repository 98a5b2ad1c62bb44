//! Runs the oracles of the MessageX fuzz targets with changed samples, random bytes and hostile texts.

use codec_testkit::mx::{SAMPLES, frame};
use codec_testkit::oracle;
use proptest::prelude::*;

/// Runs the oracles for decoding and encoding with a text.
fn check(text: &[u8]) {
    oracle::mx_inspect(&frame(text));
    oracle::mx_roundtrip(&frame(text));
}

#[test]
fn samples_with_any_changed_byte_pass() {
    for text in SAMPLES {
        for at in 0..text.len() {
            for byte in [0, b' ', b'"', b'\\', b'0', b'{', b'}', b'[', b',', b'a', 0x80, 0xff] {
                let mut bytes = text.as_bytes().to_vec();
                bytes[at] = byte;
                check(&bytes);
            }
        }
    }
}

#[test]
fn hostile_texts_pass() {
    let in_payload =
        |payload: &str| format!(r#"{{"version":1,"type":"EVENT","event":"E","payload":{payload}}}"#);
    let in_request_id = |id: &str| {
        format!(r#"{{"version":1,"type":"COMMAND","command":"ACK","payload":{{}},"requestId":"{id}"}}"#)
    };
    let fill = |unit: &str| unit.repeat(20_000 / unit.len());
    for text in [
        fill("["),
        fill("{\"a\":"),
        in_payload(&fill("[")),
        in_payload(&format!("[{}1]", fill("[[[[]]]],"))),
        in_payload(&format!("{}{}", fill("["), fill("]"))),
        in_payload(&format!("\"{}\"", fill("\\u00e5"))),
        in_payload(&format!("\"{}\"", fill("\\\\"))),
        format!("{{\"{}\":1}}", fill("\\n")),
        in_request_id(&fill("\\u00e5")),
        in_request_id(&fill("\\ud83c\\udf0d")),
        in_payload(&fill("1")),
        format!(r#"{{"version":1.{}}}"#, fill("0")),
        in_payload(&format!("1e{}", fill("9"))),
        format!("{}{{}}", fill(" \n")),
        format!("{{{}\"a\":1}}", fill("\"a\":1,")),
        format!("{{{}\"a\":1}}", fill("\"version\":1,")),
        format!("{{\"{}", fill("a")),
        in_payload(&format!("\"{}\"", fill("åäö€🌍"))),
        in_payload(&format!("[{}1]", fill("\"\","))),
    ] {
        check(text.as_bytes());
    }
}

proptest! {
    #[test]
    fn any_bytes_pass(bytes: Vec<u8>, tokens in "[\\[\\]{},:\"\\\\ utrefalsn0-9.eE+-]{0,60}") {
        check(&bytes);
        check(tokens.as_bytes());
        oracle::mx_stream(&bytes);
    }

    #[test]
    fn any_valid_message_passes(seed in prop::collection::vec(any::<u8>(), 0..1000)) {
        oracle::mx_structured(&seed);
    }
}
