//! Oracles for `bmq-codec`.

mod control;
mod decode;
mod expression;
mod inflate;
mod plain;
mod roundtrip;
mod structured;
mod uri;

use bmq_codec::{AppData, Bmq, Event, Frame, MessageOption, Split, limits, split_frame};

pub use control::{bmq_ber, bmq_control_json, bmq_control_roundtrip, bmq_interbroker};
pub use expression::bmq_expression;
pub use inflate::bmq_inflate;

/// Checks that decoding does not panic or allocate, and that errors point at the invalid bytes.
///
/// # Panics
/// Panics if a check fails.
pub fn bmq_decode(data: &[u8]) {
    each_event(data, plain::event);
}

/// Checks that decoding any bytes does not panic or allocate, and gives consistent results.
///
/// # Panics
/// Panics if a check fails.
pub fn bmq_inspect(data: &[u8]) {
    each_event(data, decode::event);
    decode::bare(data);
}

/// Checks that decoded events encode again: views to the same bytes, and fields to the canonical bytes.
///
/// # Panics
/// Panics if a check fails.
pub fn bmq_roundtrip(data: &[u8]) {
    let (mut again, mut read) = (Vec::new(), 0);
    each_frame(data, &mut |frame| {
        again.extend(roundtrip::views(frame.bytes()));
        read += frame.bytes().len();
    });
    assert_eq!(again, data[..read], "the events encode to the bytes that they were read from");
    each_event(data, roundtrip::fields);
}

/// Checks that events do not depend on how the stream is split into chunks. See
/// [`stream`](super::stream::stream) for the input.
///
/// # Panics
/// Panics if a check fails.
pub fn bmq_stream(data: &[u8]) {
    super::stream::stream::<Bmq>(data);
}

/// Generates events, and checks that they decode to the values that they were built from.
///
/// # Panics
/// Panics if a check fails.
pub fn bmq_structured(data: &[u8]) {
    structured::events(data);
    structured::event_of_type(data);
}

/// Calls `check` with every event of a stream, and with all of `data` as one event with a corrected length.
/// So an invalid length does not hide the bytes after it.
fn each_event(data: &[u8], check: fn(&[u8])) {
    let mut whole = false;
    each_frame(data, &mut |frame| {
        whole |= frame.bytes().len() == data.len();
        check(frame.bytes());
    });
    if !whole {
        let mut event = data.to_vec();
        let len = u32::try_from(data.len()).unwrap_or(u32::MAX).to_be_bytes();
        event.iter_mut().zip(len).for_each(|(byte, right)| *byte = right);
        check(&event);
    }
}

fn each_frame(data: &[u8], check: &mut dyn FnMut(Frame<'_>)) {
    let mut rest = data;
    loop {
        match split_frame(rest, &limits::client()) {
            Ok(Split::Frame { frame, rest: behind }) => {
                assert_eq!(frame.bytes().len() + behind.len(), rest.len(), "no byte is lost");
                check(frame);
                rest = behind;
            }
            Ok(Split::NeedMore { at_least }) => return assert!(at_least > 0, "nothing more is needed"),
            Err(error) => {
                super::show_error(&error);
                return assert!(error.is_fatal(), "a wrong length ends the stream");
            }
        }
    }
}

/// Returns the event, or `None` if its header is invalid.
fn decoded(bytes: &[u8]) -> Option<Event<'_>> {
    match Event::decode(bytes) {
        Ok(event) => Some(event),
        Err(error) => {
            decode::fault(&error, bytes.len());
            None
        }
    }
}

/// Returns the bytes after the properties, or all bytes if the properties are compressed too.
fn payload_as_sent<'a>(app: &AppData<'a>) -> &'a [u8] {
    match *app {
        AppData::Plain { payload, .. } => payload,
        AppData::Zlib { deflated, .. } | AppData::ZlibWithProperties { deflated, .. } => deflated,
        _ => panic!("unknown application data: {app:?}"),
    }
}

/// Returns an option in the form that builders write: a single entry with ID 0 is packed.
fn as_written(option: MessageOption<'_>) -> MessageOption<'_> {
    if let MessageOption::SubQueueInfos(infos) = option
        && infos.len() == 1
        && let Some(info) = infos.iter().find(|info| info.id == 0)
    {
        return MessageOption::SubQueueInfosPacked(info.rda);
    }
    option
}
