//! Random message bodies, for fuzzing and tests.

use super::Shape;
use alloc::string::String;
use alloc::vec::Vec;
use arbitrary::{Result, Unstructured};
use codec_common::invariant::certain;

/// The largest number of items in a list.
const MAX_ITEMS: u8 = 12;

/// The largest number of characters or bytes in text and blobs.
const MAX_LEN: usize = 48;

impl Shape {
    /// Appends a random valid encoding to `out`. An empty `source` gives the shortest one.
    ///
    /// ```
    /// use fila_codec::{Message, Opcode};
    /// let (mut source, mut body) = (arbitrary::Unstructured::new(&[7; 99]), Vec::new());
    /// Opcode::CONSUME.shape().generate(&mut source, &mut body)?;
    /// assert!(Message::decode(Opcode::CONSUME, &body).is_ok());
    /// # Ok::<(), arbitrary::Error>(())
    /// ```
    ///
    /// # Errors
    /// Errors of `source`.
    pub fn generate(&self, source: &mut Unstructured<'_>, out: &mut Vec<u8>) -> Result<()> {
        match *self {
            Self::Unsigned { len } | Self::Enum { len, .. } | Self::Flags { len, .. } => {
                integer(source, len, out)?;
            }
            Self::Signed => integer(source, 8, out)?,
            Self::Float => random(source, 8, out)?,
            Self::Bool => out.push(u8::from(source.arbitrary::<bool>()?)),
            Self::Uuid => random(source, 16, out)?,
            Self::Text { prefix } => {
                // Mostly printable ASCII, sometimes any characters.
                let (len, is_printable) = (source.int_in_range(0..=MAX_LEN)?, source.ratio(7, 8)?);
                let mut text = String::new();
                for _ in 0..len {
                    text.push(match is_printable {
                        true => char::from(source.int_in_range(b' '..=b'~')?),
                        false => source.arbitrary()?,
                    });
                }
                put_length(prefix, text.len(), out);
                out.extend_from_slice(text.as_bytes());
            }
            Self::Blob { prefix } => {
                let len = source.int_in_range(0..=MAX_LEN)?;
                put_length(prefix, len, out);
                random(source, len, out)?;
            }
            Self::Secret(of) => of.generate(source, out)?,
            Self::Optional(of) => {
                let present = source.arbitrary::<bool>()?;
                out.push(u8::from(present));
                if present {
                    of.generate(source, out)?;
                }
            }
            Self::Pair(first, second) => {
                first.generate(source, out)?;
                second.generate(source, out)?;
            }
            Self::List { prefix, item } => {
                let count = source.int_in_range(0..=MAX_ITEMS)?;
                put_length(prefix, count.into(), out);
                for _ in 0..count {
                    item.generate(source, out)?;
                }
            }
            Self::Record { fields, .. } => {
                for field in fields {
                    field.shape.generate(source, out)?;
                }
            }
            Self::Rest => out.extend_from_slice(source.bytes(source.len().min(32))?),
        }
        Ok(())
    }
}

/// Appends an integer of `len` bytes: the smallest, the largest, a small one, or any.
fn integer(source: &mut Unstructured<'_>, len: usize, out: &mut Vec<u8>) -> Result<()> {
    let end = out.len().saturating_add(len);
    match source.arbitrary::<u8>()? {
        0..32 => out.resize(end, 0),
        32..48 => out.resize(end, 0xFF),
        48..160 => {
            out.resize(end.saturating_sub(1), 0);
            out.push(source.int_in_range(0..=31)?);
        }
        _ => random(source, len, out)?,
    }
    Ok(())
}

fn random(source: &mut Unstructured<'_>, len: usize, out: &mut Vec<u8>) -> Result<()> {
    let start = out.len();
    out.resize(start.saturating_add(len), 0);
    source.fill_buffer(certain(out.get_mut(start..)))
}

fn put_length(prefix: usize, length: usize, out: &mut Vec<u8>) {
    crate::wire::encode_length(prefix, length, out);
}
