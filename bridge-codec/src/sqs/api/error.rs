//! Error replies.

use alloc::string::String;

use super::value::Members;
use crate::SqsFailure;

/// The reply to a call that SQS refused.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ErrorReply {
    /// `__type`, the name of the exception.
    pub code: String,
    /// `message`, a description of the error.
    pub message: Option<String>,
}

impl ErrorReply {
    /// Returns the failure, which can be [classified](SqsFailure::failure).
    #[must_use]
    pub fn failure(&self) -> SqsFailure<'_> {
        SqsFailure { code: &self.code, ..SqsFailure::default() }
    }
}

/// Reads the error reply to any action. Returns `None` if the response is not one.
///
/// ```
/// use bridge_codec::{Code, sqs::api::read_error};
/// let reply = read_error(br#"{"__type":"com.amazonaws.sqs#QueueDoesNotExist","message":"no queue"}"#).unwrap();
/// assert_eq!((reply.failure().failure().code, reply.message.as_deref()), (Code::NotFound, Some("no queue")));
/// assert_eq!(read_error(b"{}"), None);
/// ```
#[must_use]
pub fn read_error(response: &[u8]) -> Option<ErrorReply> {
    let mut members = Members::of(serde_json::from_slice(response).ok()?)?;
    let mut text = |name| members.text(name).ok().flatten();
    Some(ErrorReply { code: text("__type")?, message: text("message").or_else(|| text("Message")) })
}
