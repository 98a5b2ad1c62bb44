//! CLUSTER_STATE events.

use super::{Raw, raw};
use crate::crc;
use crate::names::interbroker as at;
use crate::schema::{ClusterMessage, Listener, decode_ber};
use codec_common::inspect::Visitor;
use codec_common::invariant::{certain, lossless};
use codec_common::padding::{padding_finding, split_padding};
use codec_common::{DecodeError, EncodeError, Limits, Reason, Rule, open_enum};
use core::fmt;

open_enum! {
    /// The type of a record in the cluster state ledger: 4 bits.
    ClusterStateRecordType: u8 {
        /// The whole state.
        SNAPSHOT = 1,
        /// A change of the state.
        UPDATE = 2,
        /// Commits a change.
        COMMIT = 3,
        /// Acknowledges a change.
        ACK = 4,
    }
}

/// The body of a CLUSTER_STATE event (docs/protocols/blazingmq.md#s15.4): a record of the ledger.
///
/// After the header follow a [`ClusterMessage`] in BER, its padding, and a CRC32-C of all bytes before it.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct ClusterStateRecord<'a>(Raw<'a>);

raw! { ClusterStateRecord }

impl fmt::Debug for ClusterStateRecord<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ClusterStateRecord")
            .field("record_type", &self.record_type())
            .field("elector_term", &self.elector_term())
            .field("sequence_number", &self.sequence_number())
            .field("timestamp", &self.timestamp())
            .finish_non_exhaustive()
    }
}

static SHORT_HEADER: Rule = Rule("a record's header has at least 8 words");
static SHORT_BODY: Rule = Rule("a record has a message and a CRC: at least 2 words");
static FOUR_BITS: Rule = Rule("has 4 bits");

impl<'a> ClusterStateRecord<'a> {
    header! { pub "ClusterStateRecordHeader", 32 bytes:
         0:  4 HEADER_WORDS    "headerWords"
             4 TYPE            "recordType" (ClusterStateRecordType)
            24 _
         4:  4 _
            28 BODY_WORDS      "leaderAdvisoryWords"
         8: 64 ELECTOR_TERM    "electorTerm"
        16: 64 SEQUENCE_NUMBER "sequenceNumber"
        24: 64 TIMESTAMP       "timestamp"
    }

    /// Reads the body of an event, which is at `offset`: one record.
    ///
    /// # Errors
    /// `truncated` if the record is longer than the body, `bad_length` for a header of fewer than 8 words or a
    /// body of fewer than 2, `trailing` if bytes follow the record.
    pub fn decode(body: &'a [u8], offset: usize) -> Result<Self, DecodeError> {
        let truncated = |needed| DecodeError::truncated(needed, body.len(), offset, Self::HEADER);
        if body.len() < Self::HEADER_LEN {
            return Err(truncated(Self::HEADER_LEN));
        }
        let header_len = usize::from(Self::HEADER_WORDS.get_u8(body)) << 2;
        if header_len < Self::HEADER_LEN {
            return Err(DecodeError::bad_length(header_len, &SHORT_HEADER, offset, Self::HEADER_WORDS.at));
        }
        let words = Self::BODY_WORDS.get(body);
        let words_at = Self::BODY_WORDS.offset(offset);
        if words < 2 {
            let len = lossless::<usize>(words);
            return Err(DecodeError::bad_length(len, &SHORT_BODY, words_at, Self::BODY_WORDS.at));
        }
        // The sum may need more than 32 bits.
        let len = (u64::from(words) << 2).saturating_add(lossless::<u64>(header_len));
        let len = usize::try_from(len).unwrap_or(usize::MAX);
        let Some((bytes, behind)) = body.split_at_checked(len) else { return Err(truncated(len)) };
        if !behind.is_empty() {
            return Err(DecodeError::trailing(behind.len(), offset.saturating_add(len), Self::HEADER));
        }
        Ok(Self(Raw { bytes, header_len, offset }))
    }

    /// The type of the record.
    #[must_use]
    pub fn record_type(&self) -> ClusterStateRecordType {
        ClusterStateRecordType(Self::TYPE.get_u8(self.0.header()))
    }

    /// The term in which the leader was elected.
    #[must_use]
    pub fn elector_term(&self) -> u64 {
        u64::from_be_bytes(Self::ELECTOR_TERM.bytes(self.0.header()))
    }

    /// The sequence number of the record in its term.
    #[must_use]
    pub fn sequence_number(&self) -> u64 {
        u64::from_be_bytes(Self::SEQUENCE_NUMBER.bytes(self.0.header()))
    }

    /// The time of the record, in seconds since 1970.
    #[must_use]
    pub fn timestamp(&self) -> u64 {
        u64::from_be_bytes(Self::TIMESTAMP.bytes(self.0.header()))
    }

    fn crc_offset(&self) -> usize {
        self.0.bytes.len().saturating_sub(4)
    }

    /// The encoded message and its padding.
    #[must_use]
    pub fn padded_body(&self) -> &'a [u8] {
        certain(self.0.bytes.get(self.0.header_len..self.crc_offset()))
    }

    /// The encoded message.
    #[must_use]
    pub fn body(&self) -> &'a [u8] {
        split_padding(self.padded_body()).0
    }

    /// The padding: 1 to 4 bytes; none if the last byte before the CRC is no padding.
    #[must_use]
    pub fn padding(&self) -> &'a [u8] {
        certain(self.padded_body().get(self.body().len()..))
    }

    /// Returns a finding if the padding is not as official writers make it.
    #[must_use]
    pub fn padding_finding(&self) -> Option<DecodeError> {
        padding_finding(self.body(), self.padding(), self.body_offset(), &at::PADDING)
    }

    fn body_offset(&self) -> usize {
        self.0.offset.saturating_add(self.0.header_len)
    }

    /// The CRC32-C, as the sender wrote it.
    #[must_use]
    pub fn crc32c(&self) -> u32 {
        self.0.bytes.last_chunk().copied().map_or(0, u32::from_be_bytes)
    }

    /// Returns an error if the CRC does not match the record.
    #[must_use]
    pub fn crc_finding(&self) -> Option<DecodeError> {
        let computed = crc::crc32c(certain(self.0.bytes.get(..self.crc_offset())));
        let found = self.crc32c();
        let offset = self.0.offset.saturating_add(self.crc_offset());
        (found != computed).then(|| DecodeError::new(Reason::Checksum { found, computed }, offset, &at::CRC))
    }

    /// The message. `found` receives what is accepted although no official writer writes it, as in
    /// [`SchemaEvent::read`](crate::SchemaEvent).
    ///
    /// # Errors
    /// The first thing that is wrong; offsets count from the start of the event.
    pub fn message(&self, found: &mut dyn FnMut(DecodeError)) -> Result<ClusterMessage<'a>, DecodeError> {
        self.listen(&mut Listener { visitor: None, findings: Some(found) })
    }

    /// Visits every member of the message. Offsets count from the start of the event.
    ///
    /// # Errors
    /// As [`message`](Self::message); the members before the error were visited.
    pub fn inspect(&self, visitor: &mut dyn Visitor) -> Result<(), DecodeError> {
        self.listen(&mut Listener { visitor: Some(visitor), findings: None }).map(drop)
    }

    pub(crate) fn listen(&self, listener: &mut Listener<'_>) -> Result<ClusterMessage<'a>, DecodeError> {
        let start = self.body_offset();
        let (message, end) = decode_ber(self.padded_body(), start, &Limits::default(), listener)?;
        listener.trailing(self.body(), start, end, false, &at::TRAILING);
        Ok(message)
    }
}

/// A record to write with [`cluster_state_event`](crate::build::cluster_state_event).
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct NewClusterStateRecord<'a> {
    /// The type of the record: 4 bits.
    pub record_type: ClusterStateRecordType,
    /// The term in which the leader was elected.
    pub elector_term: u64,
    /// The sequence number of the record in its term.
    pub sequence_number: u64,
    /// The time of the record, in seconds since 1970.
    pub timestamp: u64,
    /// The message.
    pub message: ClusterMessage<'a>,
}

impl NewClusterStateRecord<'_> {
    /// Returns the header of a record with a body of `words`.
    pub(crate) fn header(&self, words: u32) -> Result<[u8; 32], EncodeError> {
        if self.record_type.0 > 0x0F {
            let record_type = ClusterStateRecord::TYPE.at;
            return Err(EncodeError::bad_value(self.record_type.0.into(), &FOUR_BITS, record_type));
        }
        let mut header = [0; 32];
        ClusterStateRecord::HEADER_WORDS.set(&mut header, 8);
        ClusterStateRecord::TYPE.set(&mut header, self.record_type.0.into());
        ClusterStateRecord::BODY_WORDS.set(&mut header, words);
        ClusterStateRecord::ELECTOR_TERM.set_bytes(&mut header, self.elector_term.to_be_bytes());
        ClusterStateRecord::SEQUENCE_NUMBER.set_bytes(&mut header, self.sequence_number.to_be_bytes());
        ClusterStateRecord::TIMESTAMP.set_bytes(&mut header, self.timestamp.to_be_bytes());
        Ok(header)
    }
}
