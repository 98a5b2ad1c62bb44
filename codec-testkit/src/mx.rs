//! MessageX: test vectors, and messages as JSON for comparison with them.

pub mod captures;
#[cfg(feature = "mx")]
mod message;

#[cfg(feature = "mx")]
pub use message::{fields, payload};

/// The sample messages of the MessageX documentation, without whitespace.
pub const SAMPLES: [&str; 3] = [
    r#"{"version":1,"type":"COMMAND","command":"QUEUE_DECLARE","requestId":"request-uuid","payload":{"name":"orders","durable":true}}"#,
    r#"{"version":1,"type":"RESPONSE","requestId":"request-uuid","success":true,"payload":{"name":"orders"}}"#,
    r#"{"version":1,"type":"EVENT","event":"MESSAGE_DELIVERED","payload":{"queueName":"orders","deliveryTag":"delivery-uuid"}}"#,
];

/// Returns a text as a frame.
///
/// # Panics
/// Panics if the length does not fit four bytes.
pub fn frame(text: &[u8]) -> Vec<u8> {
    let length = u32::try_from(text.len()).expect("tests make no such long texts");
    [&length.to_be_bytes()[..], text].concat()
}
