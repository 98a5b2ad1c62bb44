//! Oracles for `mx-codec`.

use super::spans::Spans;
use super::{change_json, hides, points_at_the_fault, show, show_error};
use crate::alloc_count;
use crate::mx::{fields, frame, payload};
use arbitrary::Unstructured;
use bytes::BytesMut;
use codec_common::{DecodeError, Limits, Reason};
use mx_codec::generate;
use mx_codec::json::Raw;
use mx_codec::{
    Encode, Envelope, FrameCodec, LIMITS, MAX_TEXT, Message, MessageType, Mx, SliceBuffer, Split, Unchecked,
    split_frame,
};
use serde::de::IgnoredAny;
use tokio_util::codec::Encoder;

/// A placeholder for a value so deep that the scanner forgets the containers around it, and reads their text again. Inputs of that
/// length would make fuzzing slow.
pub const DEEP: &str = "<deep>";

/// The number of objects in that value, and of arrays. The scanner remembers 32,768 levels.
const DEEP_PAIRS: usize = 16_400;

/// Checks that decoding does not panic or allocate, and that errors point at the invalid bytes.
///
/// # Panics
/// Panics if a check fails.
pub fn mx_decode(data: &[u8]) {
    each_text(data, |text| {
        if let Err(error) = alloc_count::none("decoding", || Envelope::from_text(text, &LIMITS)) {
            points_at_the_fault(&error, text);
        }
    });
}

/// Checks that decoding any bytes does not panic or allocate, gives consistent results, and agrees with
/// serde_json. The first [`DEEP`] in a text is also read as a very deep value.
///
/// # Panics
/// Panics if a check fails.
pub fn mx_inspect(data: &[u8]) {
    each_text(data, |text| {
        if let Ok(text) = std::str::from_utf8(text) {
            json(text);
            if let Some((before, after)) = text.split_once(DEEP) {
                json(&[before, &r#"{"":["#.repeat(DEEP_PAIRS), &"]}".repeat(DEEP_PAIRS), after].concat());
            }
        }
        text_decodes(text);
    });
}

/// Checks that decoded messages encode again: envelopes to the same bytes, and messages to the canonical
/// bytes.
///
/// # Panics
/// Panics if a check fails.
pub fn mx_roundtrip(data: &[u8]) {
    each_text(data, |text| {
        let bytes = frame(text);
        if let Ok(envelope) = Envelope::decode(&bytes, &LIMITS) {
            same_bytes(&envelope, &bytes);
            canonical(envelope.message());
        }
    });
}

/// Checks that frames do not depend on how the stream is split into chunks. See
/// [`stream`](super::stream::stream) for the input.
///
/// # Panics
/// Panics if a check fails.
pub fn mx_stream(data: &[u8]) {
    super::stream::stream::<Mx>(data);
}

/// Generates messages, and checks that they decode to the values that they were built from.
///
/// # Panics
/// Panics if a check fails.
pub fn mx_structured(data: &[u8]) {
    for draw in [generate::Draft::with_random_payload, generate::draft] {
        let mut source = Unstructured::new(data);
        let kind = source.choose(&MessageType::ALL).copied();
        if let Ok(draft) = kind.and_then(|kind| draw(kind, &mut source)) {
            built(&draft.message());
        }
    }
}

/// Calls `check` with the text of every frame of a stream, and with all of `data` as one text. So an invalid
/// length does not hide the bytes after it.
fn each_text(data: &[u8], check: impl Fn(&[u8])) {
    let mut rest = data;
    let mut whole = false;
    loop {
        match split_frame(rest, &LIMITS) {
            Ok(Split::Frame { frame, rest: behind }) => {
                assert_eq!(frame.bytes().len() + behind.len(), rest.len(), "no byte is lost");
                whole |= frame.bytes().len() == data.len();
                check(&frame.bytes()[4..]);
                rest = behind;
            }
            Ok(Split::NeedMore { at_least }) => {
                assert!(at_least > 0, "nothing more is needed");
                break;
            }
            Err(error) => {
                super::show_error(&error);
                assert!(error.is_fatal(), "a wrong length ends the stream");
                break;
            }
        }
    }
    if !whole {
        check(data.get(4..).unwrap_or_default());
    }
}

/// Checks that mx-codec and serde_json agree on which texts are JSON.
fn json(text: &str) {
    let ours = Raw::new_within(text, &Limits::new());
    let theirs = serde_json::from_str::<IgnoredAny>(text);
    match ours {
        Ok(raw) => {
            assert!(theirs.is_ok(), "only mx-codec takes {text:?}");
            assert_eq!(serde_json::to_string(&raw).expect("is JSON"), raw.as_str());
            assert_eq!(raw.as_str(), text.trim_matches([' ', '\t', '\r', '\n']));
        }
        Err(error) => {
            assert!(theirs.is_err(), "only serde_json takes {text:?}: {error}");
            assert!(error.offset() <= text.len());
        }
    }
}

/// Checks that decoding gives the same result with and without the length prefix, and does not allocate.
fn text_decodes(text: &[u8]) {
    let bytes = frame(text);
    let (decoded, bare) = alloc_count::none("decoding", || {
        (Envelope::decode(&bytes, &LIMITS), Envelope::from_text(text, &LIMITS))
    });
    match (decoded, bare) {
        (Ok(envelope), Ok(bare)) => {
            assert_eq!(envelope, bare);
            alloc_count::none("reading a message", || {
                super::show(&envelope);
                members(&envelope);
                let mut spans = Spans::new(bytes.len());
                envelope.inspect(&mut spans);
                spans.finish();
            });
            hides_payload(&envelope, &bytes);
        }
        (Err(error), Err(bare)) => {
            alloc_count::none("showing an error", || super::show_error(&error));
            let (reason, offset) = (bare.reason(), bare.offset() + 4);
            assert_eq!((error.reason(), error.at(), error.offset()), (reason, bare.at(), offset));
            points_at_the_fault(&error, &bytes);
            follows_its_name(&bare, text);
        }
        (decoded, bare) => panic!("{decoded:?} with a length, {bare:?} without"),
    }
}

/// Checks that an error in the value of a member has an offset after the member's name.
fn follows_its_name(error: &DecodeError, text: &[u8]) {
    if [Reason::InvalidUtf8, Reason::MissingField].contains(&error.reason())
        || matches!(
            error.reason(),
            Reason::InvalidJson { .. } | Reason::TooDeep { .. } | Reason::TooLong { .. }
        )
    {
        return;
    }
    let name = error.field().rsplit('.').next().unwrap_or_default();
    let before = text[..error.offset()].trim_ascii_end();
    let found = before.strip_suffix(b":").map(|before| before.trim_ascii_end());
    let found = found.and_then(|before| before.strip_suffix(b"\""));
    // A name with escapes has a different text.
    let same = found.is_some_and(|before| before.ends_with(name.as_bytes()) || before.contains(&b'\\'));
    assert!(name.is_empty() || same, "{error}: not at a value of {name}");
}

/// Checks that `Debug` of an envelope shows no payload.
fn hides_payload(envelope: &Envelope<'_>, bytes: &[u8]) {
    let mut other = bytes.to_vec();
    if let Some(payload) = envelope.object().get("payload") {
        let start = payload.as_str().as_ptr().addr() - envelope.text().as_ptr().addr() + 4;
        change_json(&mut other[start..][..payload.as_str().len()]);
    }
    hides(bytes, &other, |bytes| match Envelope::decode(bytes, &LIMITS) {
        Ok(envelope) => show(&envelope),
        Err(error) => show_error(&error),
    });
}

/// Checks that an envelope contains all its members, including those that its type requires.
fn members(envelope: &Envelope<'_>) {
    let object = envelope.object();
    let known = envelope.message().kind().members();
    let found = known.iter().filter(|name| object.get(name).is_some()).count();
    assert_eq!(object.members().count(), found + envelope.unknown_members().count());
    let mut place = 0;
    for member in object.members() {
        // Each value follows the one before it.
        let at = envelope.text()[place..].find(member.value.as_str());
        place += at.expect("a value of the text") + member.value.as_str().len();
    }
}

/// Checks that a decoded envelope encodes to the same bytes.
fn same_bytes(envelope: &Envelope<'_>, bytes: &[u8]) {
    let mut out = vec![0; bytes.len()];
    let fits = bytes.len() <= MAX_TEXT + 4;
    assert_eq!(envelope.frame_len(&LIMITS).ok(), fits.then_some(bytes.len()));
    if alloc_count::none("encoding", || envelope.encode(&mut SliceBuffer::new(&mut out), &LIMITS).is_ok()) {
        assert_eq!(out, bytes);
    }
}

/// Checks that the canonical form of a message decodes to an equal message, and encodes to the same bytes
/// again. The checks for messages that receivers refuse must not change the output.
fn canonical(checked: &Message<'_>) {
    let message = &Unchecked(*checked);
    let mut out = Vec::new();
    let Ok(len) = message.encode(&mut out, &LIMITS) else {
        return assert!(out.is_empty(), "nothing is written over the limit");
    };
    assert_eq!((out.len(), message.frame_len(&LIMITS)), (len, Ok(len)));
    assert!(
        checked
            .frame_len(&LIMITS)
            .map_or_else(|error| error.reason().name() == "bad_value", |same| same == len)
    );
    let mut slice = vec![0; len];
    let written =
        alloc_count::none("encoding", || message.encode(&mut SliceBuffer::new(&mut slice), &LIMITS).is_ok());
    assert!(written && slice == out, "every output gets the same bytes");
    let too_short = LIMITS.with_max_frame(len - 5);
    assert!(message.encode(&mut slice, &too_short).is_err() && slice == out, "the limit is exceeded");
    let mut framed = BytesMut::new();
    assert!(FrameCodec::new(LIMITS).encode(*checked, &mut framed).is_err() || framed == out);
    let again = Envelope::decode(&out, &LIMITS).expect("what was encoded can be decoded");
    assert_eq!(again.message(), checked);
    assert!(again.unknown_members().next().is_none());
    let mut repeated = Vec::new();
    assert_eq!(Unchecked(*again.message()).encode(&mut repeated, &LIMITS), Ok(len));
    assert_eq!(repeated, out);
}

/// Encodes a valid message, and checks that both mx-codec and serde_json read the same values.
fn built(message: &Message<'_>) {
    canonical(message);
    let mut bytes = Vec::new();
    message.encode(&mut bytes, &LIMITS).expect("it is valid");
    let envelope = Envelope::decode(&bytes, &LIMITS).expect("what was encoded can be decoded");
    assert_eq!(payload(envelope.message()), payload(message));
    assert_eq!(fields(envelope.message()), fields(message));
    let value: serde_json::Value = serde_json::from_slice(&bytes[4..]).expect("JSON");
    for (name, field) in fields(message).as_object().expect("an object") {
        assert_eq!(&value[name], field);
    }
}
