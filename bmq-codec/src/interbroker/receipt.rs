//! REPLICATION_RECEIPT events.

use codec_common::DecodeError;

/// The body of a REPLICATION_RECEIPT event (docs/protocols/blazingmq.md#s15.3): a replica has all messages of its primary
/// up to this one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct ReplicationReceipt {
    /// The partition.
    pub partition_id: u32,
    /// The sequence number of the message.
    pub sequence_number: u64,
    /// The lease of the primary.
    pub primary_lease_id: u32,
}

impl ReplicationReceipt {
    header! { pub "ReplicationReceipt", 16 bytes:
         0: 32 PARTITION_ID     "partitionId"
         4: 64 SEQUENCE_NUMBER  "sequenceNumber"
        12: 32 PRIMARY_LEASE_ID "primaryLeaseId"
    }

    /// Reads the body of an event, which is at `offset`.
    ///
    /// # Errors
    /// `truncated` for fewer than 16 bytes, `trailing` for more.
    pub fn decode(body: &[u8], offset: usize) -> Result<Self, DecodeError> {
        if body.len() < Self::HEADER_LEN {
            return Err(DecodeError::truncated(Self::HEADER_LEN, body.len(), offset, Self::HEADER));
        }
        if let Some(rest @ [_, ..]) = body.get(Self::HEADER_LEN..) {
            let end = offset.saturating_add(Self::HEADER_LEN);
            return Err(DecodeError::trailing(rest.len(), end, Self::HEADER));
        }
        Ok(Self {
            partition_id: Self::PARTITION_ID.get(body),
            sequence_number: u64::from_be_bytes(Self::SEQUENCE_NUMBER.bytes(body)),
            primary_lease_id: Self::PRIMARY_LEASE_ID.get(body),
        })
    }

    /// Returns the 16 bytes of the body.
    #[must_use]
    pub fn to_bytes(&self) -> [u8; 16] {
        let mut bytes = [0; 16];
        Self::PARTITION_ID.set(&mut bytes, self.partition_id);
        Self::SEQUENCE_NUMBER.set_bytes(&mut bytes, self.sequence_number.to_be_bytes());
        Self::PRIMARY_LEASE_ID.set(&mut bytes, self.primary_lease_id);
        bytes
    }
}
