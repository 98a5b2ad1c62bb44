//! Writing events, byte for byte as the official library does.
//!
//! [`EventBuilder`] packs messages into an event, which is valid after every message. The functions write events with a
//! single message. All append to a [`Buffer`]: a slice ([`SliceBuffer`](crate::SliceBuffer)), a `Vec<u8>` or a `BytesMut`.
//! After an error the buffer is unchanged.

mod event;
mod interbroker;
mod message;

#[cfg(feature = "alloc")]
pub(crate) use event::message_event;
pub use event::{
    HEARTBEAT_REQ, HEARTBEAT_RSP, authentication_event, control_event, elector_event, negotiation_event,
    schema_event,
};
pub use interbroker::{
    PartitionSync, PartitionSyncBuilder, Recovery, RecoveryBuilder, Storage, StorageBuilder,
    cluster_state_event, replication_receipt_event,
};
pub use message::{NewMessage, NewPush, NewPut};

use crate::event::{EventHeader, EventType, limits};
use crate::items::{AckMessage, ConfirmMessage, ITEMS_HEADER, Item, RejectMessage};
use crate::message::{Dialect, Push, Put};
use crate::names::event as at;
use codec_common::invariant::{certain, lossless};
use codec_common::{Buffer, EncodeError};
use core::fmt;
use core::marker::PhantomData;

/// Packs messages into one event, which is valid after every message. Without messages nothing is written.
///
/// An event has a maximum length. If the next message does not fit, [`push`](Self::push) returns an error for which
/// [`is_full`](EncodeError::is_full) is true: send the event, [`clear`](Self::clear) the builder, and push the message again.
///
/// ```
/// use bmq_codec::{NewPut, PutBuilder};
/// let mut sent: Vec<Vec<u8>> = Vec::new();
/// let mut event = PutBuilder::new(Vec::new()).limit(100);
/// for payload in [&b"one"[..], b"two", b"three"] {
///     let put = NewPut { payload, ..NewPut::default() };
///     if let Err(error) = event.push(&put) {
///         if !error.is_full() {
///             return Err(error);
///         }
///         sent.push(event.bytes().to_vec());
///         event.clear();
///         event.push(&put)?;
///     }
/// }
/// sent.push(event.bytes().to_vec());
/// assert_eq!(sent.iter().map(Vec::len).collect::<Vec<_>>(), [88, 52]);
/// # Ok::<(), bmq_codec::EncodeError>(())
/// ```
pub struct EventBuilder<B, M> {
    buffer: B,
    /// The start of the event in the buffer.
    start: usize,
    count: usize,
    limit: usize,
    /// Used by PUT and PUSH messages only.
    dialect: Dialect,
    message: PhantomData<fn(M)>,
}

/// Packs [`NewPut`] messages into a PUT event of at most 69,206,016 bytes.
pub type PutBuilder<B> = EventBuilder<B, Put>;
/// Packs [`NewPush`] messages into a PUSH event.
pub type PushBuilder<B> = EventBuilder<B, Push>;
/// Packs acknowledgements into an ACK event.
pub type AckBuilder<B> = EventBuilder<B, AckMessage>;
/// Packs confirmations into a CONFIRM event.
pub type ConfirmBuilder<B> = EventBuilder<B, ConfirmMessage>;
/// Packs rejections into a REJECT event.
pub type RejectBuilder<B> = EventBuilder<B, RejectMessage>;

/// A kind of message that [`EventBuilder`] packs into events.
pub trait Build: Sized {
    /// The message to add.
    type New<'n>;
    /// The type of the event.
    const EVENT_TYPE: EventType;
    /// The largest length of the event in bytes, as in the official library.
    const MAX_LEN: usize = limits::EVENT_SOFT_MAX;
    /// The bytes between the header of the event and the first message.
    #[doc(hidden)]
    const PREFIX: &'static [u8] = &[];

    /// Adds a message.
    #[doc(hidden)]
    fn push<B: Buffer>(event: &mut EventBuilder<B, Self>, message: &Self::New<'_>)
    -> Result<(), EncodeError>;
}

impl<T: Item> Build for T {
    type New<'n> = T;
    const EVENT_TYPE: EventType = <T as Item>::EVENT_TYPE;
    const PREFIX: &'static [u8] = &ITEMS_HEADER;

    #[inline(always)]
    fn push<B: Buffer>(event: &mut EventBuilder<B, T>, message: &T) -> Result<(), EncodeError> {
        let bytes = message.to_bytes()?;
        event.grow(bytes.len())?;
        event.buffer.put_array(bytes);
        Ok(())
    }
}

impl<B: Buffer, M: Build> EventBuilder<B, M> {
    /// The bytes before the first message.
    const HEAD: usize = EventHeader::LEN.saturating_add(M::PREFIX.len());

    /// Creates a builder that appends its event to `buffer`.
    #[must_use]
    pub fn new(buffer: B) -> Self {
        let start = buffer.written().len();
        let dialect = Dialect::Official;
        Self { buffer, start, count: 0, limit: M::MAX_LEN, dialect, message: PhantomData }
    }

    /// Continues the event that starts at `start` and ends the buffer. Its messages are not counted.
    #[cfg(feature = "alloc")]
    pub(crate) fn resume(buffer: B, start: usize) -> Self {
        Self { start, ..Self::new(buffer) }
    }

    /// Limits the event to `limit` bytes, if that is less than its own maximum.
    #[must_use]
    pub fn limit(mut self, limit: usize) -> Self {
        self.limit = self.limit.min(limit);
        self
    }

    /// Adds a message.
    ///
    /// # Errors
    /// `full` if the message belongs in the next event: see [`EncodeError::is_full`]. `too_long` or `buffer_too_small` if it
    /// fits no event. Other errors name a field that cannot be written, or that the official library refuses.
    #[inline(always)]
    pub fn push(&mut self, message: &M::New<'_>) -> Result<(), EncodeError> {
        M::push(self, message)
    }

    /// The number of messages.
    #[must_use]
    pub const fn len(&self) -> usize {
        self.count
    }

    /// Returns true if there are no messages.
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.count == 0
    }

    /// The event so far. It is empty without messages.
    #[must_use]
    pub fn bytes(&self) -> &[u8] {
        certain(self.buffer.written().get(self.start..))
    }

    /// Removes the event from the buffer and starts the next one.
    pub fn clear(&mut self) {
        self.buffer.truncate(self.start);
        self.count = 0;
    }

    /// Returns the buffer.
    #[must_use]
    pub fn into_buffer(self) -> B {
        self.buffer
    }

    /// Makes room for a message of `len` bytes, and updates the length of the event. The caller must append exactly `len`
    /// bytes.
    #[inline(always)]
    fn grow(&mut self, len: usize) -> Result<(), EncodeError> {
        let old_len = self.buffer.written().len().saturating_sub(self.start);
        if old_len == 0 {
            return self.begin(len);
        }
        let event_len = old_len.saturating_add(len);
        if event_len > self.limit {
            return Err(too_long(event_len, self.limit, len.saturating_add(Self::HEAD) <= self.limit));
        }
        if let Err(room) = self.buffer.reserve(len) {
            let is_full = len.saturating_add(Self::HEAD) <= room.saturating_add(old_len);
            return Err(no_room(len, room, is_full));
        }
        if let Some(header) = self.buffer.written_mut().get_mut(self.start..) {
            let length = lossless::<u32>(event_len);
            EventHeader::LENGTH.set_bytes(header, length.to_be_bytes());
        }
        self.count = self.count.saturating_add(1);
        Ok(())
    }

    /// Starts an event with a message of `len` bytes.
    fn begin(&mut self, len: usize) -> Result<(), EncodeError> {
        let event_len = len.saturating_add(Self::HEAD);
        if event_len > self.limit {
            return Err(too_long(event_len, self.limit, false));
        }
        self.buffer.reserve(event_len).map_err(|room| no_room(event_len, room, false))?;
        let length = lossless::<u32>(event_len);
        self.buffer.put_array(EventHeader::new(M::EVENT_TYPE, length).pack());
        self.buffer.put(M::PREFIX);
        self.count = 1;
        Ok(())
    }
}

#[cold]
#[inline(never)]
fn too_long(len: usize, limit: usize, is_full: bool) -> EncodeError {
    if is_full {
        EncodeError::full(len, limit, &at::EVENT)
    } else {
        EncodeError::too_long(len, limit, &at::EVENT)
    }
}

#[cold]
#[inline(never)]
fn no_room(len: usize, room: usize, is_full: bool) -> EncodeError {
    if is_full {
        EncodeError::full(len, room, &at::EVENT)
    } else {
        EncodeError::buffer_too_small(len, room, &at::EVENT)
    }
}

impl<B, M> fmt::Debug for EventBuilder<B, M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("EventBuilder").field("len", &self.count).finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{AckStatus, MessageGuid, SliceBuffer};

    const ACK: AckMessage = AckMessage::new(AckStatus::SUCCESS, None, MessageGuid::UNSET, 0);

    #[test]
    fn an_ack_event_has_two_headers() {
        let mut space = [0; 36];
        let mut event = AckBuilder::new(SliceBuffer::new(&mut space));
        let id = crate::CorrelationId::new(42);
        let ack = AckMessage::new(AckStatus::LIMIT_MESSAGES, id, MessageGuid([0xAB; 16]), 1);
        event.push(&ack).unwrap();
        let bytes = event.bytes();
        assert_eq!(bytes[..16], [0, 0, 0, 0x24, 0x45, 2, 0, 0, 0x16, 0, 0, 0, 0x01, 0, 0, 0x2A]);
        assert_eq!(bytes[32..], [0, 0, 0, 1]);
    }

    #[test]
    fn writes_nothing_without_messages_or_room() {
        let mut space = [0; 35];
        let mut event = AckBuilder::new(SliceBuffer::new(&mut space));
        assert_eq!(event.bytes(), b"");
        let error = event.push(&ACK).unwrap_err();
        assert_eq!((error.reason().name(), error.is_full()), ("buffer_too_small", false));
        assert_eq!(event.bytes(), b"");
    }

    #[test]
    fn an_event_has_at_most_512_mib() {
        let mut space = [0; 100];
        let mut event = AckBuilder::new(SliceBuffer::new(&mut space));
        assert_eq!(event.limit, 512 << 20);
        event.limit = 60;
        event.push(&ACK).unwrap();
        event.push(&ACK).unwrap();
        assert!(event.push(&ACK).unwrap_err().is_full());
    }

    #[test]
    fn refuses_a_status_and_reserved_bits_of_more_than_4_bits() {
        let wide = [
            (AckMessage { status: AckStatus(0x10), ..ACK }, "status"),
            (AckMessage { reserved: 0x10, ..ACK }, "reserved"),
        ];
        for (ack, field) in wide {
            let mut space = [0; 64];
            let mut event = AckBuilder::new(SliceBuffer::new(&mut space));
            let error = event.push(&ack).unwrap_err();
            assert_eq!((error.reason().name(), error.field()), ("bad_value", field));
            assert_eq!(event.bytes(), b"");
        }
        let mut space = [0; 64];
        let mut event = AckBuilder::new(SliceBuffer::new(&mut space));
        event.push(&AckMessage { status: AckStatus(0x0F), reserved: 0x0F, ..ACK }).unwrap();
        assert_eq!(event.bytes()[12], 0xFF);
    }
}
