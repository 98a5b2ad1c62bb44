//! Encoding. A message is measured first and then written, so an error leaves the output unchanged.

use codec_common::invariant::lossless;
use codec_common::{Buffer, EncodeError, EncodeReason, FieldRef, Limits, frame::PREFIX};

use crate::limits::max_text;

/// The JSON text of a frame. This trait is not public, so that only this crate implements [`Encode`].
pub trait Body {
    /// The message, as errors name it.
    fn at(&self) -> FieldRef;
    /// Returns true if no text contains half of a surrogate pair, which UTF-8 cannot encode.
    fn is_utf8(&self) -> bool;
    /// Refuses what the receiver would refuse.
    fn check(&self) -> Result<(), EncodeError> {
        Ok(())
    }
    /// Returns the exact length of the text.
    fn measure(&self) -> usize;
    /// Writes the text, with the length that `measure` returned.
    fn write<B: Buffer>(&self, out: &mut B);
}

/// Encodes a message as a frame.
///
/// | type | what is written | refuses |
/// |---|---|---|
/// | [`Message`](crate::Message), [`Command`](crate::Command), [`Response`](crate::Response), [`Event`](crate::Event) | the canonical form | what the receiver would refuse |
/// | [`Unchecked`] around one of them | the canonical form | nothing of that |
/// | [`Envelope`](crate::Envelope) | the bytes that it was decoded from | nothing of that |
///
/// The broker closes the connection without an answer when it receives an unknown command, an unknown member, or a request
/// id that is empty or longer than 128 characters. So a proxy should [validate](crate::Envelope::validate) an `Envelope`
/// before it forwards it, or forward its [message](crate::Envelope::message).
///
/// Returned lengths include the prefix of 4 bytes. Limits count the text alone. After an error, the output is unchanged.
pub trait Encode: Body {
    /// Returns the exact length of the frame.
    ///
    /// # Errors
    /// - `bad_value` if the receiver would refuse the message: an unknown command, a request id that is empty or longer than
    ///   128 characters, an empty name of an event or error code, a payload that is not an object.
    /// - `too_long` if the text exceeds the limit.
    /// - `utf8` if a text outside of the payload [has a lone surrogate](crate::json::Text::has_lone_surrogate).
    #[inline]
    fn frame_len(&self, limits: &Limits) -> Result<usize, EncodeError> {
        if !self.is_utf8() {
            return Err(EncodeError::new(EncodeReason::Utf8, self.at()));
        }
        self.check()?;
        let (text, limit) = (self.measure(), max_text(limits));
        if text > limit {
            return Err(EncodeError::too_long(text, limit, self.at()));
        }
        Ok(text.saturating_add(PREFIX))
    }

    /// Appends the frame to `out`, and returns its length.
    ///
    /// # Errors
    /// Those of [`frame_len`](Self::frame_len); `buffer_too_small` if `out` has no room.
    #[inline]
    fn encode<B: Buffer>(&self, out: &mut B, limits: &Limits) -> Result<usize, EncodeError> {
        let len = self.frame_len(limits)?;
        out.reserve(len).map_err(|room| EncodeError::buffer_too_small(len, room, self.at()))?;
        // `frame_len` checked that the text has at most `MAX_TEXT` bytes.
        let text = lossless::<u32>(len.saturating_sub(PREFIX));
        out.put_array(text.to_be_bytes());
        self.write(out);
        Ok(len)
    }
}

impl<T: Body> Encode for T {}

/// A message that is encoded even if its receiver would refuse it.
///
/// This is for tests, and for brokers that have more commands than the official one.
///
/// ```
/// use mx_codec::{Command, Encode, LIMITS, Unchecked, json::Object};
/// let command = Command::new("QUEUE_PURGE", "", Object::EMPTY);
/// assert!(command.frame_len(&LIMITS).is_err());
/// assert!(Unchecked(command).frame_len(&LIMITS).is_ok());
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Unchecked<T>(pub T);

impl<T: Body> Body for Unchecked<T> {
    fn at(&self) -> FieldRef {
        self.0.at()
    }

    fn is_utf8(&self) -> bool {
        self.0.is_utf8()
    }

    fn measure(&self) -> usize {
        self.0.measure()
    }

    fn write<B: Buffer>(&self, out: &mut B) {
        self.0.write(out);
    }
}

/// Returns the sum of lengths.
#[inline]
pub(crate) fn total<const N: usize>(lengths: [usize; N]) -> usize {
    lengths.into_iter().fold(0, usize::saturating_add)
}
