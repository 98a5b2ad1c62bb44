//! Generates Fila frames.

use super::GenerateError;
use arbitrary::Unstructured;
use fila_codec::{FrameEncoder, LIMITS, Layout, MaxFrame, Opcode, Split, split_frame};

pub(super) fn types(layout: &Layout) -> Vec<String> {
    layout.opcodes().iter().map(|row| row.name.to_owned()).collect()
}

/// Returns a random message with this name. `number` becomes the request id.
pub(super) fn frame(
    layout: &Layout,
    name: &str,
    source: &mut Unstructured<'_>,
    number: u32,
) -> Result<Vec<u8>, GenerateError> {
    let row = layout.opcodes().iter().find(|row| row.name == name);
    let row = row.ok_or_else(|| GenerateError::new(format!("no message {name:?}")))?;
    let mut body = Vec::new();
    row.shape.generate(source, &mut body).map_err(GenerateError::new)?;
    let handshake = matches!(row.opcode, Opcode::HANDSHAKE | Opcode::HANDSHAKE_OK);
    let id = if handshake { 0 } else { number & 0x7FFF_FFFF };
    let length = u32::try_from(6 + body.len()).map_err(GenerateError::new)?;
    Ok([&length.to_be_bytes()[..], &[row.opcode.0, 0], &id.to_be_bytes(), &body].concat())
}

/// Splits the operation of a frame into frames of at most `max` bytes after their length.
pub(super) fn split(frame: &[u8], max: u32) -> Result<Vec<u8>, GenerateError> {
    let max = MaxFrame::advertised(max).map_err(GenerateError::new)?;
    let limits = LIMITS.with_max_frame(usize::MAX);
    let Ok(Split::Frame { frame: whole, .. }) = split_frame(frame, &limits) else {
        return Err(GenerateError::new("no frame"));
    };
    // A handshake is always one frame: the peer does not know the limit yet.
    if matches!(whole.header().opcode, Opcode::HANDSHAKE | Opcode::HANDSHAKE_OK) {
        return Ok(frame.to_vec());
    }
    let mut frames = Vec::new();
    let encoder = FrameEncoder::new(max).with_any_request_id();
    let written = encoder.encode(&whole.operation(), whole.header().request_id, &mut frames);
    written.map_err(GenerateError::new)?;
    Ok(frames)
}
