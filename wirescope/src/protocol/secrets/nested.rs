//! Finds frames with credentials inside other frames.
//!
//! A wrong length puts them there, and the credentials then look like ordinary fields of the outer frame.

use super::may_be_text;
use crate::model::Protocol;
use bmq_codec::EventType;
use fila_codec::Opcode;
use fila_codec::deployed::Opcodes;

/// The protocol version and the type, which are one byte, of events that may contain credentials.
const AUTHENTICATION: u8 = 0x40 | EventType::AUTHENTICATION.0;
const CONTROL: u8 = 0x40 | EventType::CONTROL.0;

/// The opcodes of frames that contain an API key.
pub(super) const FILA_TYPES: [u8; 2] = [HANDSHAKE, CREATED_KEY];
const HANDSHAKE: u8 = Opcode::HANDSHAKE.0;
const CREATED_KEY: u8 = Opcode::CREATE_API_KEY_RESULT.0;

/// The number of places that are compared at once.
const BLOCK: usize = 32;

/// Returns true if the body of a frame may contain a frame with credentials.
pub(super) fn has_credentials(protocol: Protocol, body: &[u8]) -> bool {
    match protocol {
        Protocol::Bmq => search(body, [AUTHENTICATION, CONTROL], 2, begins_event),
        Protocol::Fila => search(body, FILA_TYPES, 0, begins_fila_frame),
        // Two JSON texts in a row are an error, so no field is shown.
        Protocol::Mx => false,
    }
}

/// Returns true for a list of Fila's result codes that looks like text. Any bytes are such a list, but real codes are no characters.
/// `missing` bytes at the end of the body were not captured.
pub(super) fn has_text_as_codes(opcode: Opcode, body: &[u8], missing: usize) -> bool {
    matches!(opcode, Opcodes::ACK_RESULT | Opcodes::NACK_RESULT)
        && body.split_first_chunk().is_some_and(|(count, codes)| {
            u32::try_from(codes.len() + missing) == Ok(u32::from_be_bytes(*count)) && may_be_text(codes)
        })
}

/// Tries `begins` at each place with a length below 16 MiB, one of the `types`, and `next` or `next + 1`.
///
/// Every frame is searched, so this must be fast: `memchr` skips text, which contains no zeros, and the compiler
/// uses vector instructions for a block.
#[inline]
fn search(mut rest: &[u8], types: [u8; 2], next: u8, begins: fn(&[u8]) -> bool) -> bool {
    let fits = |bytes: &[u8], at: usize| {
        let kind = bytes[at + 4];
        (bytes[at] == 0) & ((kind == types[0]) | (kind == types[1])) & (bytes[at + 5] & 0xFE == next)
    };
    let exactly = |bytes: &[u8], places: usize| (0..places).any(|at| fits(bytes, at) && begins(&bytes[at..]));
    while let Some(block) = rest.first_chunk::<{ BLOCK + 5 }>() {
        if (0..BLOCK).fold(false, |any, at| any | fits(block, at)) && exactly(rest, BLOCK) {
            return true;
        }
        rest = &rest[BLOCK..];
        rest = &rest[memchr::memchr(0, rest).unwrap_or(rest.len())..];
    }
    exactly(rest, rest.len().saturating_sub(5))
}

/// Returns true if `bytes` begin with an event that may contain credentials.
fn begins_event(bytes: &[u8]) -> bool {
    let [0, _, _, _, AUTHENTICATION | CONTROL, words @ 2..=3, encoding, 0, ..] = bytes else { return false };
    // Numbers in journal records can look like a header, so a message in BER or JSON must follow.
    let first = bytes.get(usize::from(*words) * 4);
    matches!((encoding, first), (0, Some(0x30)) | (0x20, Some(b'{' | b' ' | b'\t' | b'\r' | b'\n')))
}

/// True if `bytes` begin with a frame that contains an API key.
fn begins_fila_frame(bytes: &[u8]) -> bool {
    let Some((&[0, high, middle, low], frame)) = bytes.split_first_chunk() else { return false };
    let key = match frame {
        // A request id and a version below 256, and a key that is present.
        [HANDSHAKE, 0..=1, 0, 0, 0, _, 0, _, 1, _, _, key @ ..] => key,
        // No error, then the id of the key, of less than 256 bytes.
        [CREATED_KEY, 0..=1, _, _, _, _, 0, 0, id, rest @ ..] => {
            rest.get(usize::from(*id) + 2..).unwrap_or_default()
        }
        _ => return false,
    };
    // A frame with a key has more than 16 bytes. The first bytes of the key show that it is text.
    [high, middle, low] > [0, 0, 16] && may_be_text(key.get(..16).unwrap_or(key))
}
