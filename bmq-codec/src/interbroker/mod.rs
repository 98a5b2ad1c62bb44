//! Events between brokers (docs/protocols/blazingmq.md#s15).
//!
//! | event | body |
//! |---|---|
//! | STORAGE, PARTITION_SYNC | one or more of [`StorageMessage`], each with a [`JournalRecord`] |
//! | RECOVERY | one or more of [`RecoveryMessage`] |
//! | REPLICATION_RECEIPT | [`ReplicationReceipt`] |
//! | CLUSTER_STATE | [`ClusterStateRecord`] |
//!
//! [`build`](crate::build) writes them.

mod cluster_state;
mod journal;
mod receipt;
mod recovery;
mod storage;

pub use cluster_state::{ClusterStateRecord, ClusterStateRecordType, NewClusterStateRecord};
pub use journal::{
    ConfirmReason, DeletionReason, JournalEntry, JournalRecord, JournalRecordType, QueueOperation,
    SyncPointType,
};
pub use receipt::ReplicationReceipt;
pub use recovery::{NewRecovery, RecoveryFileChunkType, RecoveryMessage};
pub use storage::{NewStorage, StorageFlags, StorageMessage, StorageMessageType};

use crate::header::Bits;
use crate::message::Strictness;
use codec_common::invariant::{certain, lossless};
use codec_common::{DecodeError, FieldRef, Rule};
use core::fmt;
use core::marker::PhantomData;

/// Adds the methods that all messages with a header have.
macro_rules! raw {
    ($name:ident) => {
        impl<'a> $name<'a> {
            /// All bytes of the message.
            #[must_use]
            pub const fn bytes(&self) -> &'a [u8] {
                self.0.bytes
            }

            /// The offset of the message in the event.
            #[must_use]
            pub const fn offset(&self) -> usize {
                self.0.offset
            }

            /// The length of the header in bytes.
            #[must_use]
            pub const fn header_len(&self) -> usize {
                self.0.header_len
            }
        }
    };
}
use raw;

/// The bytes of a message and the length of its header.
#[doc(hidden)]
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct Raw<'a> {
    pub(crate) bytes: &'a [u8],
    pub(crate) header_len: usize,
    /// The offset of `bytes` in the event.
    pub(crate) offset: usize,
}

impl fmt::Debug for Raw<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "<{} bytes>", self.bytes.len())
    }
}

impl<'a> Raw<'a> {
    pub(crate) fn header(&self) -> &'a [u8] {
        certain(self.bytes.get(..self.header_len))
    }

    /// The bytes after the header.
    pub(crate) fn body(&self) -> &'a [u8] {
        certain(self.bytes.get(self.header_len..))
    }
}

/// A message of a STORAGE, PARTITION_SYNC or RECOVERY event.
pub trait Record<'a>: Sized + fmt::Debug {
    /// The name of the header.
    #[doc(hidden)]
    const NAME: FieldRef;

    /// The fields with the lengths of the header and of the message, in words.
    #[doc(hidden)]
    const LENGTHS: [Bits; 2];

    /// The fields of the header.
    #[doc(hidden)]
    const LAYOUT: &'static [Bits];

    /// The name of the bytes after the header.
    #[doc(hidden)]
    const DATA: FieldRef;

    #[doc(hidden)]
    fn new(raw: Raw<'a>) -> Self;

    #[doc(hidden)]
    fn raw(&self) -> &Raw<'a>;
}

static SHORT_HEADER: Rule = Rule("a header has at least 2 words");
static SHORT_MESSAGE: Rule = Rule("a message is not shorter than its header");
static LONG_MESSAGE: Rule = Rule("the message must end inside the event");
static NO_MESSAGES: Rule = Rule("the event must contain a message");

/// An iterator over the messages of an event. It ends after the first error.
pub struct Records<'a, R> {
    rest: &'a [u8],
    offset: usize,
    strictness: Strictness,
    /// False before the first call of `next`: an event without messages is refused once.
    begun: bool,
    record: PhantomData<fn() -> R>,
}

impl<R> Clone for Records<'_, R> {
    fn clone(&self) -> Self {
        Self { record: PhantomData, ..*self }
    }
}

impl<R> fmt::Debug for Records<'_, R> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Records(<{} bytes>)", self.rest.len())
    }
}

impl<'a, R: Record<'a>> Records<'a, R> {
    pub(crate) const fn new(bytes: &'a [u8], offset: usize, strictness: Strictness) -> Self {
        Self { rest: bytes, offset, strictness, begun: false, record: PhantomData }
    }

    /// Returns true if the event contains no message.
    #[must_use]
    pub const fn is_empty_event(&self) -> bool {
        !self.begun && self.rest.is_empty()
    }

    /// The error, or the finding, for an event without messages.
    #[must_use]
    pub fn empty_event_finding(&self) -> DecodeError {
        DecodeError::bad_length(0, &NO_MESSAGES, self.offset, R::NAME)
    }

    /// The bytes of the messages that were not read yet.
    #[must_use]
    pub const fn bytes(&self) -> &'a [u8] {
        self.rest
    }

    fn decode(&self) -> Result<(R, &'a [u8]), DecodeError> {
        let [header_words, message_words] = R::LENGTHS;
        let (bytes, offset) = (self.rest, self.offset);
        if bytes.len() < 8 {
            return Err(DecodeError::truncated(8, bytes.len(), offset, R::NAME));
        }
        let header_len = usize::from(header_words.get_u8(bytes)) << 2;
        // 28 bits, so the product fits 32 bits.
        let len = lossless::<usize>(message_words.get(bytes).wrapping_shl(2));
        let fault = |length, rule, field: Bits| {
            Err(DecodeError::bad_length(length, rule, field.offset(offset), field.at))
        };
        if header_len < 8 {
            return fault(header_len, &SHORT_HEADER, header_words);
        }
        if len < header_len {
            return fault(len, &SHORT_MESSAGE, message_words);
        }
        match bytes.split_at_checked(len) {
            Some((bytes, rest)) => Ok((R::new(Raw { bytes, header_len, offset }), rest)),
            None => fault(len, &LONG_MESSAGE, message_words),
        }
    }
}

impl<'a, R: Record<'a>> Iterator for Records<'a, R> {
    type Item = Result<R, DecodeError>;

    fn next(&mut self) -> Option<Self::Item> {
        let begun = core::mem::replace(&mut self.begun, true);
        if self.rest.is_empty() {
            let is_refused = !begun && self.strictness == Strictness::Official;
            return is_refused.then(|| Err(self.empty_event_finding()));
        }
        match self.decode() {
            Ok((record, rest)) => {
                let len = self.rest.len().saturating_sub(rest.len());
                self.offset = self.offset.saturating_add(len);
                self.rest = rest;
                Some(Ok(record))
            }
            Err(error) => {
                self.rest = &[];
                Some(Err(error))
            }
        }
    }
}

/// The messages of a STORAGE or PARTITION_SYNC event.
pub type StorageMessages<'a> = Records<'a, StorageMessage<'a>>;
/// The messages of a RECOVERY event.
pub type RecoveryMessages<'a> = Records<'a, RecoveryMessage<'a>>;

#[cfg(test)]
mod tests {
    use super::{NewRecovery, NewStorage};
    use crate::{Body, DecodeError, Event, EventType, Strictness};
    use std::format;
    use std::vec::Vec;

    fn steps(event_type: EventType, body: &[u8], strictness: Strictness) -> Vec<Result<(), DecodeError>> {
        let len = u8::try_from(8 + body.len()).unwrap();
        let bytes = [&[0, 0, 0, len, 0x40 | event_type.0, 2, 0, 0], body].concat();
        match Event::decode(&bytes).unwrap().body_with(strictness).unwrap() {
            Body::Storage(all) | Body::PartitionSync(all) => all.map(|one| one.map(|_| ())).collect(),
            Body::Recovery(all) => all.map(|one| one.map(|_| ())).collect(),
            body => panic!("{body:?}"),
        }
    }

    const ALL: [EventType; 3] = [EventType::STORAGE, EventType::RECOVERY, EventType::PARTITION_SYNC];

    #[test]
    fn refuses_an_event_without_messages_once() {
        for event_type in ALL {
            let refused = steps(event_type, &[], Strictness::Official);
            let [Err(error)] = refused[..] else { panic!("{event_type}: {refused:?}") };
            assert_eq!((error.reason().name(), error.offset()), ("bad_length", 8));
            assert_eq!(steps(event_type, &[], Strictness::Lenient), []);
        }
    }

    #[test]
    fn debug_shows_no_payload() {
        const CONTENTS: &[u8] = b"hunter22";
        let chunk = NewRecovery { chunk: CONTENTS, md5: Some([b'r'; 16]), ..Default::default() };
        let message = NewStorage { payload: CONTENTS, ..Default::default() };
        let mut texts = Vec::from([format!("{chunk:?}"), format!("{message:?}")]);
        let recovery = [&[0, 0, 0, 9, 0, 0x71, 0, 0][..], &[0; 20], CONTENTS].concat();
        let storage = [&[0, 0, 0, 5, 0x13, 3, 0, 0, 0, 0, 0, 0][..], CONTENTS].concat();
        for (event_type, body) in [(EventType::RECOVERY, recovery), (EventType::STORAGE, storage)] {
            let len = u8::try_from(8 + body.len()).unwrap();
            let bytes = [&[0, 0, 0, len, 0x40 | event_type.0, 2, 0, 0], &body[..]].concat();
            match Event::decode(&bytes).unwrap().body().unwrap() {
                Body::Recovery(all) => texts.extend(all.map(|one| format!("{:?}", one.unwrap()))),
                Body::Storage(all) => texts.extend(all.map(|one| format!("{:?}", one.unwrap()))),
                body => panic!("{body:?}"),
            }
        }
        assert_eq!(texts.len(), 4);
        for text in texts {
            assert!(!text.contains("hunter") && !text.contains("104, 117, 110"), "{text}");
        }
    }

    #[test]
    fn errors_point_at_the_length_of_a_short_header() {
        for (event_type, offset) in ALL.into_iter().zip([12, 13, 12]) {
            let refused = steps(event_type, &[0, 0, 0, 2, 0x10, 0x10, 0, 0], Strictness::Official);
            let [Err(error)] = refused[..] else { panic!("{event_type}: {refused:?}") };
            assert_eq!((error.field(), error.offset()), ("headerWords", offset));
        }
    }
}
