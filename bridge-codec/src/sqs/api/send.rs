//! `SendMessage` and `SendMessageBatch`.

use alloc::{
    format,
    string::{String, ToString},
    vec::Vec,
};
use base64::{Engine, engine::general_purpose::STANDARD};

use super::value::Members;
use super::{SqsResponseError, attributes_md5, body_md5};
use crate::json::{Members as Json, quoted};
use crate::sqs::TRACE_HEADER;
use crate::{SqsAttribute, SqsFailure, SqsMessage, SqsValue};

/// The maximum number of messages in a `SendMessageBatch` request.
pub const MAX_BATCH: usize = 10;

/// The queue to send to, and the delay.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct SqsDestination<'a> {
    /// `QueueUrl`
    pub queue_url: &'a str,
    /// `DelaySeconds`, from 0 to 900. FIFO queues do not support it.
    pub delay_seconds: Option<u32>,
}

/// Returns the body of a `SendMessage` request.
///
/// `message_id` and the system attributes other than `AWSTraceHeader` are not sent, as SQS sets them.
///
/// ```
/// use bridge_codec::{SqsAttribute, SqsMessage, sqs::api::{SqsDestination, send_message}};
/// let message = SqsMessage {
///     body: "21.5".into(),
///     attributes: vec![("sig".into(), SqsAttribute::binary(vec![0, 255]))],
///     ..SqsMessage::default()
/// };
/// let to = SqsDestination { queue_url: "http://localhost/1/q", ..SqsDestination::default() };
/// assert_eq!(
///     send_message(&message, &to),
///     r#"{"QueueUrl":"http://localhost/1/q","MessageBody":"21.5","MessageAttributes":{"sig":{"DataType":"Binary","BinaryValue":"AP8="}}}"#,
/// );
/// ```
#[must_use]
pub fn send_message(message: &SqsMessage, to: &SqsDestination<'_>) -> String {
    let mut members = Json::new();
    members.text("QueueUrl", to.queue_url);
    put(message, to, &mut members);
    members.finish()
}

/// Returns the body of a `SendMessageBatch` request, in which the messages have the ids `0`, `1` and so on. SQS accepts
/// up to [`MAX_BATCH`] messages, whose [sizes](SqsMessage::size) together must not exceed the limit for one message.
#[must_use]
pub fn send_message_batch(messages: &[SqsMessage], to: &SqsDestination<'_>) -> String {
    let entries = messages.iter().enumerate().map(|(number, message)| {
        let mut members = Json::new();
        members.text("Id", &number.to_string());
        put(message, to, &mut members);
        members.finish()
    });
    let mut members = Json::new();
    members.text("QueueUrl", to.queue_url);
    members.json("Entries", &format!("[{}]", entries.collect::<Vec<_>>().join(",")));
    members.finish()
}

fn put(message: &SqsMessage, to: &SqsDestination<'_>, members: &mut Json) {
    members.text("MessageBody", &message.body);
    if let Some(seconds) = to.delay_seconds {
        members.json("DelaySeconds", &seconds.to_string());
    }
    if !message.attributes.is_empty() {
        let mut attributes = Json::new();
        for (name, attribute) in &message.attributes {
            attributes.json(name, &show(attribute));
        }
        members.json("MessageAttributes", &attributes.finish());
    }
    if let Some((name, text)) = message.system_attributes.iter().rfind(|(name, _)| name == TRACE_HEADER) {
        let mut attributes = Json::new();
        attributes.json(name, &show(&SqsAttribute::string(text)));
        members.json("MessageSystemAttributes", &attributes.finish());
    }
    if let Some(id) = &message.message_deduplication_id {
        members.text("MessageDeduplicationId", id);
    }
    if let Some(id) = &message.message_group_id {
        members.text("MessageGroupId", id);
    }
}

fn show(attribute: &SqsAttribute) -> String {
    let kind = quoted(&attribute.data_type);
    match &attribute.value {
        SqsValue::Text(text) => format!("{{\"DataType\":{kind},\"StringValue\":{}}}", quoted(text)),
        SqsValue::Binary(bytes) => {
            format!("{{\"DataType\":{kind},\"BinaryValue\":\"{}\"}}", STANDARD.encode(&**bytes))
        }
    }
}

/// The response for a message that SQS accepted.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SentMessage {
    /// `MessageId`, which receivers see too.
    pub message_id: String,
    /// `SequenceNumber`, for FIFO queues.
    pub sequence_number: Option<String>,
    body_md5: Option<String>,
    attributes_md5: Option<String>,
}

impl SentMessage {
    fn read(members: &mut Members) -> Result<Self, SqsResponseError> {
        Ok(Self {
            message_id: members.needed("MessageId")?,
            sequence_number: members.text("SequenceNumber")?,
            body_md5: members.text("MD5OfMessageBody")?,
            attributes_md5: members.text("MD5OfMessageAttributes")?,
        })
    }

    /// Returns true if SQS received the message undamaged, by its MD5 checksums.
    #[must_use]
    pub fn is_of(&self, message: &SqsMessage) -> bool {
        let same =
            |sum: &Option<String>, own: &dyn Fn() -> String| sum.as_ref().is_none_or(|sum| *sum == own());
        same(&self.body_md5, &|| body_md5(&message.body))
            && (message.attributes.is_empty()
                || same(&self.attributes_md5, &|| attributes_md5(&message.attributes)))
    }
}

/// Reads the response to `SendMessage`.
///
/// # Errors
/// The response is an [error reply](super::read_error) or not JSON, or has no `MessageId`.
pub fn read_send_message(response: &[u8]) -> Result<SentMessage, SqsResponseError> {
    SentMessage::read(&mut Members::parse(response)?)
}

/// The response for a message of a batch that SQS refused.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct BatchFailure {
    /// `Code`
    pub code: String,
    /// `SenderFault`
    pub sender_fault: bool,
    /// `Message`, a description of the error.
    pub message: Option<String>,
}

impl BatchFailure {
    /// Returns the failure, which can be [classified](SqsFailure::failure).
    #[must_use]
    pub fn failure(&self) -> SqsFailure<'_> {
        SqsFailure { code: &self.code, batch: true, sender_fault: self.sender_fault, seconds_since_first: 0 }
    }
}

/// Reads the response to a `SendMessageBatch` request with `count` messages, and returns a result for each, in their
/// order. A message that the response does not mention counts as refused, with an empty code.
///
/// # Errors
/// The response is an [error reply](super::read_error) or not JSON, or an entry is incomplete or has an unknown id.
pub fn read_send_message_batch(
    response: &[u8],
    count: usize,
) -> Result<Vec<Result<SentMessage, BatchFailure>>, SqsResponseError> {
    let mut members = Members::parse(response)?;
    let mut fates: Vec<_> = (0..count).map(|_| Err(BatchFailure::default())).collect();
    for (list, sent) in [("Successful", true), ("Failed", false)] {
        for entry in members.list(list)? {
            let mut entry = Members::of(entry).ok_or(SqsResponseError::new(list, "must contain objects"))?;
            let id = entry.needed("Id")?;
            let fate = id.parse().ok().and_then(|number: usize| fates.get_mut(number));
            let fate = fate.ok_or(SqsResponseError::new("Id", "does not match any message of the batch"))?;
            *fate = if sent {
                Ok(SentMessage::read(&mut entry)?)
            } else {
                Err(BatchFailure {
                    code: entry.needed("Code")?,
                    sender_fault: entry.boolean("SenderFault"),
                    message: entry.text("Message")?,
                })
            };
        }
    }
    Ok(fates)
}
