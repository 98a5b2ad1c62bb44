//! JSON, written and converted to BER by the shape of a message (`docs/protocols/blazingmq.md#s10`).

mod read;
mod write;

pub(super) use read::Reader;
pub(super) use write::Writer;

/// How JSON represents bytes, credentials, and text that is not UTF-8.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Style {
    /// As on the wire: bytes in base64. Text must be UTF-8.
    #[default]
    Wire,
    /// For people: bytes in hexadecimal, text that is not UTF-8 as `{"hex": "..."}`, credentials as `{"redacted": <length>}`.
    Shown,
    /// As [`Shown`](Self::Shown), but with credentials.
    ShownWithSecrets,
}
