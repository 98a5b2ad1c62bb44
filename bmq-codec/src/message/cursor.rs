//! A position in the messages of an event that does not borrow the event, for sessions.

use super::{Kind, Message, Messages, Strictness};
use crate::{DecodeError, Event};
use codec_common::invariant::certain;
use core::marker::PhantomData;
use core::mem;
use core::ops::Range;

/// The current and the remaining messages of an event. Its methods take bytes that start with that event.
#[derive(Debug, Default)]
pub(crate) struct Cursor {
    current: Range<usize>,
    end: usize,
    strictness: Strictness,
    /// The decoded words and padding of the current message.
    fields: (u32, u32, u8),
    /// True if the current message was an error, until `take_malformed`.
    is_malformed: bool,
}

impl Cursor {
    pub(crate) fn new<K: Kind>(event: &Event<'_>, strictness: Strictness) -> Result<Self, DecodeError> {
        let (start, end) = (event.body_offset(), event.bytes().len());
        if start == end {
            Messages::<K>::new(&[], start, strictness).next().transpose()?;
        }
        Ok(Self { current: start..start, end, strictness, fields: (0, 0, 0), is_malformed: false })
    }

    /// Decodes the next message. An error ends the event only if a length of that message is wrong.
    #[inline(always)]
    pub(crate) fn next<'a, K: Kind>(
        &mut self,
        event: &'a [u8],
    ) -> Result<Option<Message<'a, K>>, DecodeError> {
        let start = self.current.end;
        let Some(rest @ [_, ..]) = event.get(start..self.end) else { return Ok(None) };
        let message =
            Message::decode_first(rest, start, self.strictness).inspect_err(|_| self.pass_over::<K>(rest))?;
        self.current = start..start.wrapping_add(message.bytes.len());
        self.fields = (message.first, message.second, message.padding);
        Ok(Some(message))
    }

    /// Moves past the malformed message at the start of `rest`, or to the end if the start of the next one is not certain.
    #[cold]
    #[inline(never)]
    fn pass_over<K: Kind>(&mut self, rest: &[u8]) {
        let framing = Message::<K>::framing(rest);
        self.is_malformed = framing.is_some();
        let Some((len, first, second)) = framing else {
            self.end = 0;
            return;
        };
        self.current = self.current.end..self.current.end.wrapping_add(len);
        self.fields = (first, second, 0);
    }

    /// Returns the message of the last error once, if its lengths are valid. Only its header and options can be read.
    pub(crate) fn take_malformed<'a, K: Kind>(&mut self, event: &'a [u8]) -> Option<Message<'a, K>> {
        mem::take(&mut self.is_malformed).then(|| self.current(event))
    }

    /// Returns the last message again, without decoding it. Its offsets count from its own start.
    #[inline]
    pub(crate) fn current<'a, K: Kind>(&self, event: &'a [u8]) -> Message<'a, K> {
        debug_assert!(!self.current.is_empty() && self.current.end <= event.len());
        let (bytes, (first, second, padding)) = (certain(event.get(self.current.clone())), self.fields);
        Message { bytes, offset: 0, first, second, padding, strictness: self.strictness, kind: PhantomData }
    }
}
