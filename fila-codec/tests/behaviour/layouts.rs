//! Reading and forwarding the operations of a real server.

use crate::{frame, raw, read, whole};
use fila_codec::message::{Ack, CancelConsume, Ping};
use fila_codec::{FrameEncoder, LIMITS, Layout, Message, Opcode, Reassembler, RequestId, deployed};

const ADVICE: &str = "use `deployed::Message::of`";

fn deployed_ack() -> Vec<u8> {
    let items = [deployed::AckItem { queue: "orders".into(), message_id: "7".into() }];
    let mut bytes = Vec::new();
    FrameEncoder::default()
        .encode(&deployed::Ack { items: items[..].into() }, RequestId(7), &mut bytes)
        .unwrap();
    bytes
}

fn deployed_reassembler() -> Reassembler {
    let mut reassembler = Reassembler::new(LIMITS);
    reassembler.set_layout(Layout::DEPLOYED);
    reassembler
}

#[test]
fn a_body_that_fits_only_the_deployed_layout_is_refused() {
    // In the specified layout, the `Ack` has trailing bytes and the `Consume` is truncated.
    for bytes in [deployed_ack(), frame(0x12, b"\0\x01q")] {
        assert!(whole(&bytes).decode().unwrap_err().to_string().ends_with(ADVICE));
        deployed::Message::of(&whole(&bytes)).unwrap();
    }
    let extended = frame(0x16, b"later");
    assert_eq!(whole(&extended).decode(), Ok((CancelConsume {}.into(), &b"later"[..])));
}

#[test]
fn a_deployed_stream_refuses_the_types_of_the_specified_layout() {
    let mut reassembler = deployed_reassembler();
    // This `AckResult` fits the specified `Ack` exactly.
    let result = frame(0x17, &[0; 4]);
    let operation = reassembler.push(read(&result)).unwrap().unwrap();
    let errors = [
        operation.decode().err(),
        operation.decode_as::<Ack<'_>>().err(),
        operation.stream::<Ack<'_>>().err(),
    ];
    assert!(errors.iter().all(|error| error.unwrap().to_string().ends_with(ADVICE)));
    operation.decode_as::<deployed::AckResult<'_>>().unwrap();

    let parts = [raw(0x17, 1, 7, &[0; 2]), raw(0x17, 0, 7, &[0; 2])];
    assert_eq!(reassembler.push(read(&parts[0])), Ok(None));
    reassembler.push(read(&parts[1])).unwrap().unwrap().decode().unwrap_err();

    reassembler.set_layout(Layout::SPECIFIED);
    reassembler.push(read(&result)).unwrap().unwrap().decode().unwrap();
}

#[test]
fn a_deployed_stream_decodes_shared_and_unknown_messages() {
    let mut reassembler = deployed_reassembler();
    let (ping, unknown) = (frame(0x03, &[]), frame(0x42, &[]));
    let operation = reassembler.push(read(&ping)).unwrap().unwrap();
    assert_eq!(operation.decode().unwrap().0, Ping {}.into());
    operation.decode_as::<Ping>().unwrap();
    let operation = reassembler.push(read(&unknown)).unwrap().unwrap();
    assert!(matches!(operation.decode(), Ok((Message::Unknown { opcode: Opcode(0x42), .. }, _))));
}

#[test]
fn a_deployed_operation_is_forwarded_with_any_request_id() {
    // Fila's command line sends this.
    let hello = raw(0x01, 0, 1, &[0, 1, 0]);
    let mut reassembler = deployed_reassembler();
    let operation = reassembler.push(read(&hello)).unwrap().unwrap();
    let mut bytes = Vec::new();
    FrameEncoder::default().encode(&operation, operation.request_id(), &mut bytes).unwrap();
    assert_eq!(bytes, hello);
}

#[test]
fn a_drained_operation_cannot_be_encoded() {
    let mut reassembler = Reassembler::new(LIMITS);
    let parts = [raw(0x42, 1, 7, b"lost"), raw(0x42, 0, 7, b"too")];
    assert_eq!(reassembler.push(read(&parts[0])), Ok(None));
    let operation = reassembler.push(read(&parts[1])).unwrap().unwrap();
    let mut bytes = Vec::new();
    let error = FrameEncoder::default().encode(&operation, RequestId(7), &mut bytes).unwrap_err();
    assert_eq!(error.to_string(), "fila frame.body: was dropped, because the opcode is unknown");
    assert!(bytes.is_empty());
    // The body of a single frame is kept.
    FrameEncoder::default().encode(&whole(&parts[1]), RequestId(7), &mut bytes).unwrap();
    assert_eq!(bytes, parts[1]);
}
