//! The stream decoder of `src/manual.md`, with recordings of the real server and its clients.

use std::cell::RefCell;

use codec_testkit::fila::vectors::recording;
use fila_codec::LIMITS;

use crate::raw;

thread_local! {
    static PRINTED: RefCell<Vec<String>> = const { RefCell::new(Vec::new()) };
}

/// Collects the lines that the decoder prints.
macro_rules! println {
    ($($argument:tt)*) => { PRINTED.with_borrow_mut(|lines| lines.push(format!($($argument)*))) };
}

include!("decoder.rs");

fn printed(stream: &[u8], chunk_len: usize) -> Vec<String> {
    let mut decoder = FrameDecoder::default();
    let mut reassembler = Reassembler::new(LIMITS);
    for chunk in stream.chunks(chunk_len) {
        on_bytes(&mut decoder, &mut reassembler, chunk).unwrap();
    }
    decoder.finish().unwrap();
    reassembler.finish().unwrap();
    PRINTED.take()
}

fn message_type(line: &str) -> &str {
    if line.starts_with("1 messages for ") { "Delivery" } else { line.split('(').next().unwrap() }
}

#[test]
fn the_manual_shows_this_decoder() {
    let block = format!("```rust\n{}```", include_str!("decoder.rs"));
    assert!(include_str!("../../../src/manual.md").contains(&block), "copy its decoder to decoder.rs");
}

#[test]
fn each_recorded_message_has_its_type() {
    // These are the names that Fila's source gives to the recorded opcodes.
    for (name, expected) in [
        ("sdk-errors.c2s", "Handshake Enqueue Ack Ack Nack Consume CancelConsume Disconnect"),
        ("sdk-errors.s2c", "HandshakeOk EnqueueResult AckResult AckResult NackResult ConsumeOk"),
        ("sdk-fairness-dlq.c2s", "Handshake Enqueue Enqueue Enqueue Consume Nack CancelConsume Disconnect"),
        (
            "sdk-fairness-dlq.s2c",
            "HandshakeOk EnqueueResult EnqueueResult EnqueueResult ConsumeOk Delivery Delivery Delivery NackResult",
        ),
        ("cluster-raw-n1.s2c", "HandshakeOk ConsumeOk EnqueueResult Error EnqueueResult Delivery"),
        ("cli-create.c2s", "Handshake CreateQueue"),
        ("cli-create.s2c", "HandshakeOk CreateQueueResult"),
        ("cli-inspect.c2s", "Handshake GetStats"),
        ("cli-inspect.s2c", "HandshakeOk GetStatsResult"),
        ("cli-list.c2s", "Handshake ListQueues"),
        ("cli-list.s2c", "HandshakeOk ListQueuesResult"),
    ] {
        let stream = recording(name);
        for chunk_len in [1, 7, stream.len()] {
            let lines = printed(&stream, chunk_len);
            let types: Vec<_> = lines.iter().map(|line| message_type(line)).collect();
            assert_eq!(types.join(" "), expected, "{name}");
        }
    }
}

#[test]
fn a_malformed_message_is_reported_and_the_stream_continues() {
    let lines = printed(&[raw(0x16, 0, 7, &[0]), raw(0x03, 0, 8, &[])].concat(), 1);
    assert!(lines[0].starts_with("request 7: fila Ack.items"), "{lines:?}");
    assert_eq!(message_type(&lines[1]), "Ping");
}

#[test]
fn a_frame_of_20_mib_needs_the_advised_limit() {
    let frame = raw(0x03, 0, 8, &vec![0; 20 << 20]);
    let read = |mut decoder| on_bytes(&mut decoder, &mut Reassembler::new(LIMITS), &frame);
    assert!(read(FrameDecoder::default()).is_err());
    read(FrameDecoder::new(LIMITS.with_max_frame(64 << 20))).unwrap();
    assert_eq!(message_type(&PRINTED.take()[0]), "Ping");
}

#[test]
fn an_error_of_the_reassembler_names_the_deployed_message() {
    let mut reassembler = Reassembler::new(LIMITS);
    let unfinished_ack = raw(0x16, 1, 7, &[0]);
    on_bytes(&mut FrameDecoder::default(), &mut reassembler, &unfinished_ack).unwrap();
    let error = reassembler.finish().unwrap_err().to_string();
    assert!(error.contains("Ack"), "{error}");
}
