//! Recorded streams of the broker: with our clients, and with its SDKs and a scripted client.
//!
//! The latter are not in the repository, because they contain texts of the broker.

use std::fs;
use std::path::{Path, PathBuf};

use mx_codec::{Encode, Envelope, FrameDecoder, LIMITS};

/// The folder of the recordings with the SDKs.
pub(crate) fn folder() -> PathBuf {
    codec_testkit::fixtures::outside("mx/real")
}

/// The folder of the recordings with our clients.
pub(crate) fn live_folder() -> PathBuf {
    codec_testkit::fixtures::testdata().join("mx/live")
}

/// The `.bin` files of a folder, with their names.
pub(crate) fn streams(folder: &Path) -> Vec<(String, Vec<u8>)> {
    let paths = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    let mut streams: Vec<_> = paths
        .filter(|path| path.extension().is_some_and(|extension| extension == "bin"))
        .map(|path| (path.file_name().unwrap().to_str().unwrap().to_owned(), fs::read(&path).unwrap()))
        .collect();
    streams.sort();
    streams
}

/// Decodes a stream and passes each message with its frame to `check`. Returns what is wrong, if anything.
pub(crate) fn messages(stream: &[u8], mut check: impl FnMut(&Envelope<'_>, &[u8])) -> Result<(), String> {
    let mut decoder = FrameDecoder::new(LIMITS);
    let mut frames = decoder.frames(stream);
    while let Some(frame) = frames.next().map_err(|error| error.name().to_owned())? {
        let envelope = frame.decode(&LIMITS);
        check(&envelope.map_err(|error| error.reason().name().to_owned())?, frame.bytes());
    }
    drop(frames);
    decoder.finish().map_err(|error| error.name().to_owned())
}

/// Checks that a frame encodes to its bytes, both as it was read and when it is built from its message.
fn assert_encodes_to(envelope: &Envelope<'_>, frame: &[u8], name: &str) {
    let (mut again, mut built) = (Vec::new(), Vec::new());
    envelope.encode(&mut again, &LIMITS).unwrap();
    envelope.message().encode(&mut built, &LIMITS).unwrap();
    assert!(again == frame && built == frame, "{name}: {}", envelope.text());
}

#[test]
fn live_frames_decode_without_a_finding_and_encode_to_the_same_bytes() {
    let mut frames = 0;
    for (name, stream) in streams(&live_folder()) {
        let result = messages(&stream, |envelope, frame| {
            assert_eq!(envelope.validate(), Ok(()), "{name}");
            assert_encodes_to(envelope, frame, &name);
            frames += 1;
        });
        assert_eq!(result, Ok(()), "{name}");
    }
    assert_eq!(frames, 377);
}

#[test]
#[ignore = "needs outside data: cargo xtask test --only recordings"]
fn outside_sessions_decode_and_encode_to_the_same_bytes_and_deliberate_errors_are_found() {
    let folder = folder();
    let mut frames = 0;
    for (name, stream) in streams(&folder) {
        let result = messages(&stream, |envelope, frame| {
            assert_encodes_to(envelope, frame, &name);
            frames += 1;
        });
        let expected = match name.as_str() {
            "raw-good-then-bad-json-in-one-chunk.c2b.bin" => Err("invalid_json"),
            "raw-good-then-zero-in-one-chunk.c2b.bin" | "raw-zero-length.c2b.bin" => Err("length_too_small"),
            "raw-oversized.c2b.bin" | "raw-oversized-3-bytes.c2b.bin" => Err("frame_too_large"),
            "raw-truncated.c2b.bin" => Err("eof_in_frame"),
            _ => Ok(()),
        };
        assert_eq!(
            result.as_ref().map_err(String::as_str),
            expected.as_ref().map(|()| &()).map_err(|name| *name),
            "{name}"
        );
    }
    assert!(frames > 300, "only {frames} frames in {}", folder.display());
}

/// Commands that the broker accepts and this crate refuses. No SDK sends them.
const STRICTER: [&str; 5] = [
    "c2b-byte-order-mark.c2b.bin",
    "c2b-payload-twice.c2b.bin",
    "c2b-requestid-with-a-lone-surrogate.c2b.bin",
    "c2b-version-1-00000000000000000001-1-after-rounding.c2b.bin",
    "c2b-version-twice.c2b.bin",
];

#[test]
#[ignore = "needs outside data: cargo xtask test --only recordings"]
fn outside_commands_that_close_the_connection_are_refused_and_others_are_not() {
    let folder = folder().join("envelopes");
    let outcomes = fs::read_to_string(folder.join("outcomes.tsv")).unwrap();
    let mut compared = 0;
    for line in outcomes.lines() {
        let columns: Vec<_> = line.split('\t').collect();
        let (name, outcome) = (columns[0], columns[2]);
        let Ok(stream) = fs::read(folder.join(name)) else { continue };
        if !name.starts_with("c2b-") {
            continue;
        }
        let mut is_sendable = true;
        let result = messages(&stream, |envelope, _| {
            is_sendable &= envelope.validate().is_ok();
        });
        let expected = outcome != "closed" && !STRICTER.contains(&name);
        assert_eq!(result.is_ok() && is_sendable, expected, "{name}: {result:?}, the broker: {outcome}");
        compared += 1;
    }
    assert!(compared > 30, "only {compared} commands in {}", folder.display());
}

#[cfg(feature = "serde")]
#[test]
fn live_payloads_have_exactly_the_documented_members() {
    assert_eq!(check_payloads(&live_folder()), (165, 23));
}

#[cfg(feature = "serde")]
#[test]
#[ignore = "needs outside data: cargo xtask test --only recordings"]
fn outside_payloads_of_sdks_and_broker_have_exactly_the_documented_members() {
    let (requests, deliveries) = check_payloads(&folder());
    assert!(requests > 100 && deliveries > 20, "only {requests} requests and {deliveries} deliveries");
}

/// Reads the payloads of successful commands and of deliveries into their types, and writes them again. Returns the number of each.
#[cfg(feature = "serde")]
fn check_payloads(folder: &Path) -> (usize, usize) {
    use crate::payloads;
    use mx_codec::{Message, json::Raw, payload::MessageDelivered};
    use std::collections::HashMap;

    let streams: HashMap<_, _> = streams(folder).into_iter().collect();
    let (mut requests, mut deliveries) = (0, 0);
    for (name, answers) in streams.iter().filter(|(name, _)| name.ends_with(".b2c.bin")) {
        let mut commands = HashMap::new();
        // The stream may end with a deliberate error.
        let _ = messages(&streams[&name.replace(".b2c.", ".c2b.")], |envelope, _| {
            if let Message::Command(command) = envelope.message() {
                let payload = command.payload.as_str().to_owned();
                commands.insert(command.request_id.to_string(), (command.command.to_string(), payload));
            }
        });
        messages(answers, |envelope, _| match envelope.message() {
            Message::Response(response) => {
                let (command, payload) = &commands[&*response.request_id.to_cow()];
                let Ok(answer) = response.result() else { return };
                assert_eq!(payloads::response(command, answer).unwrap(), answer.as_str(), "{name}");
                // The scripted client leaves out what it can.
                let written = payloads::request(command, Raw::new(payload).unwrap()).unwrap();
                assert!(written == *payload || name.starts_with("raw-"), "{name}: {written}");
                requests += 1;
            }
            Message::Event(event) => {
                let payload = event.payload.unwrap();
                assert_eq!(payloads::delivery(payload).unwrap(), payload.as_str(), "{name}");
                let delivered: MessageDelivered<'_> = payload.deserialize().unwrap();
                assert!(
                    delivered.delivery_count > 0 && delivered.created_at.to_cow().ends_with('Z'),
                    "{name}"
                );
                deliveries += 1;
            }
            Message::Command(_) => panic!("{name}: the broker sends no commands"),
        })
        .unwrap();
    }
    (requests, deliveries)
}
