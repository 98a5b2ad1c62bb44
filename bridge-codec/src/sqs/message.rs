//! SQS messages.

use alloc::{string::String, vec::Vec};
use core::fmt;

use crate::Payload;

/// A message that is received from SQS or sent to it.
///
/// The order of attributes does not matter. If a name is repeated, the last one is used. `Debug` shows only the length
/// of the body.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct SqsMessage {
    /// `MessageId`, which SQS sets. Only for received messages.
    pub message_id: Option<String>,
    /// `MessageBody` or `Body`.
    pub body: String,
    /// `MessageAttributes`.
    pub attributes: Vec<(String, SqsAttribute)>,
    /// System attributes (`Attributes`). A message that is sent can have only `AWSTraceHeader`.
    pub system_attributes: Vec<(String, String)>,
    /// `MessageGroupId`, for messages that are sent to a FIFO queue or a fair queue.
    pub message_group_id: Option<String>,
    /// `MessageDeduplicationId`, for messages that are sent to a FIFO queue.
    pub message_deduplication_id: Option<String>,
}

impl SqsMessage {
    /// Returns the attribute with this name.
    #[must_use]
    pub fn attribute(&self, name: &str) -> Option<&SqsAttribute> {
        self.attributes.iter().rev().find(|(known, _)| known == name).map(|(_, attribute)| attribute)
    }

    /// Returns the size in bytes as SQS counts it: the body, and the name, type and value of each attribute.
    ///
    /// The messages of a batch must not exceed [`MAX_MESSAGE_BYTES`](super::MAX_MESSAGE_BYTES) together. SQS refuses
    /// the whole batch otherwise, and that error is not retried.
    #[must_use]
    pub fn size(&self) -> usize {
        self.attributes
            .iter()
            .map(|(name, attribute)| size(name, attribute))
            .fold(self.body.len(), usize::saturating_add)
    }
}

/// Returns how many bytes of the message size an attribute uses.
pub(super) fn size(name: &str, attribute: &SqsAttribute) -> usize {
    name.len().saturating_add(attribute.data_type.len()).saturating_add(attribute.value.len())
}

impl fmt::Debug for SqsMessage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("SqsMessage")
            .field("message_id", &self.message_id)
            .field("body", &format_args!("<{} bytes>", self.body.len()))
            .field("attributes", &self.attributes)
            .field("system_attributes", &self.system_attributes)
            .field("message_group_id", &self.message_group_id)
            .field("message_deduplication_id", &self.message_deduplication_id)
            .finish()
    }
}

/// A message attribute.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SqsAttribute {
    /// `DataType`: `String`, `Number` or `Binary`, optionally followed by a dot and a label.
    pub data_type: String,
    /// The value.
    pub value: SqsValue,
}

impl SqsAttribute {
    /// Creates an attribute of type `String`.
    #[must_use]
    pub fn string(text: impl Into<String>) -> Self {
        Self { data_type: "String".into(), value: SqsValue::Text(text.into()) }
    }

    /// Creates an attribute of type `Number`. SQS has numbers as text.
    #[must_use]
    pub fn number(text: impl Into<String>) -> Self {
        Self { data_type: "Number".into(), value: SqsValue::Text(text.into()) }
    }

    /// Creates an attribute of type `Binary`.
    #[must_use]
    pub fn binary(bytes: impl Into<Payload>) -> Self {
        Self { data_type: "Binary".into(), value: SqsValue::Binary(bytes.into()) }
    }

    /// Returns the value if it is text.
    #[must_use]
    pub fn as_text(&self) -> Option<&str> {
        match &self.value {
            SqsValue::Text(text) => Some(text),
            SqsValue::Binary(_) => None,
        }
    }
}

/// The value of a message attribute.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SqsValue {
    /// `StringValue`, for strings and numbers.
    Text(String),
    /// `BinaryValue`
    Binary(Payload),
}

impl SqsValue {
    /// Returns the length of the value in bytes.
    #[must_use]
    pub fn len(&self) -> usize {
        match self {
            Self::Text(text) => text.len(),
            Self::Binary(bytes) => bytes.len(),
        }
    }

    /// Returns true if the value is empty, which SQS refuses.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }
}
