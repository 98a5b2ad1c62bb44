//! The JSON of the SQS API, for the actions `SendMessage`, `SendMessageBatch` and `ReceiveMessage`.
//!
//! These functions write the bodies of requests and read those of responses. Your HTTP client signs the request, and
//! sets the headers `Content-Type: application/x-amz-json-1.0` and `X-Amz-Target: AmazonSQS.<action>`.

mod backstop;
mod digest;
mod error;
mod receive;
mod send;
mod value;

pub use backstop::SqsBackstop;
pub use digest::{attributes_md5, body_md5};
pub use error::{ErrorReply, read_error};
pub use receive::{SqsReceived, SqsResponse, read_message, read_receive_message, receive_message};
pub use send::{
    BatchFailure, MAX_BATCH, SentMessage, SqsDestination, read_send_message, read_send_message_batch,
    send_message, send_message_batch,
};

use core::fmt;

/// The error for a response with an invalid format, or for an error reply, which [`read_error`] reads.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SqsResponseError {
    member: &'static str,
    text: &'static str,
}

impl SqsResponseError {
    const fn new(member: &'static str, text: &'static str) -> Self {
        Self { member, text }
    }

    /// Returns the name of the invalid member, or empty text if the whole response is invalid.
    #[must_use]
    pub const fn member(&self) -> &'static str {
        self.member
    }
}

impl fmt::Display for SqsResponseError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.member {
            "" => write!(f, "SQS response: {}", self.text),
            member => write!(f, "SQS response: {member} {}", self.text),
        }
    }
}

impl core::error::Error for SqsResponseError {}
