//! Generates MessageX frames.

use super::GenerateError;
use arbitrary::Unstructured;
use mx_codec::MessageType;
use mx_codec::generate::Draft;

pub(super) fn types() -> Vec<String> {
    MessageType::ALL.map(|kind| kind.name().to_owned()).into()
}

/// Returns a frame with a message of this type.
pub(super) fn frame(name: &str, source: &mut Unstructured<'_>) -> Result<Vec<u8>, GenerateError> {
    let kind = MessageType::ALL.into_iter().find(|kind| kind.name() == name).unwrap_or(MessageType::Event);
    let draft = Draft::with_random_payload(kind, source).map_err(GenerateError::new)?;
    draft.bytes().map_err(GenerateError::new)
}
