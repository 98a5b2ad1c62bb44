//! A position in the messages of an event that does not borrow the event, for sessions.

use super::{Kind, Message, Messages, Strictness};
use crate::{DecodeError, Event};
use codec_common::invariant::certain;
use core::marker::PhantomData;
use core::ops::Range;

/// The current and the remaining messages of an event. Its methods take bytes that start with that event.
#[derive(Debug, Default)]
pub(crate) struct Cursor {
    current: Range<usize>,
    end: usize,
    strictness: Strictness,
    /// The decoded words and padding of the current message.
    fields: (u32, u32, u8),
}

impl Cursor {
    pub(crate) fn new<K: Kind>(event: &Event<'_>, strictness: Strictness) -> Result<Self, DecodeError> {
        let (start, end) = (event.body_offset(), event.bytes().len());
        if start == end {
            Messages::<K>::new(&[], start, strictness).next().transpose()?;
        }
        Ok(Self { current: start..start, end, strictness, fields: (0, 0, 0) })
    }

    /// Decodes the next message. An error ends the event.
    #[inline(always)]
    pub(crate) fn next<'a, K: Kind>(
        &mut self,
        event: &'a [u8],
    ) -> Result<Option<Message<'a, K>>, DecodeError> {
        let start = self.current.end;
        let Some(rest @ [_, ..]) = event.get(start..self.end) else { return Ok(None) };
        let message = Message::decode_first(rest, start, self.strictness).inspect_err(|_| self.stop())?;
        self.current = start..start.wrapping_add(message.bytes.len());
        self.fields = (message.first, message.second, message.padding);
        Ok(Some(message))
    }

    /// Skips the remaining messages.
    pub(crate) const fn stop(&mut self) {
        self.end = 0;
    }

    /// Returns the last message again, without decoding it. Its offsets count from its own start.
    #[inline]
    pub(crate) fn current<'a, K: Kind>(&self, event: &'a [u8]) -> Message<'a, K> {
        debug_assert!(!self.current.is_empty() && self.current.end <= event.len());
        let (bytes, (first, second, padding)) = (certain(event.get(self.current.clone())), self.fields);
        Message { bytes, offset: 0, first, second, padding, strictness: self.strictness, kind: PhantomData }
    }
}
