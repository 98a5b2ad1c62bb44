//! Reads SQS messages from the output of the AWS command line.

use super::{InputError, shapes};
use crate::fields::FieldError;
use bridge_codec::sqs::api::{SqsBackstop, read_error, read_receive_message};
use serde_json::{Value, json};

/// Converts the output of `aws sqs receive-message`, or one message from it, to the form that [`map`](super::map())
/// reads. Returns `None` if the value is neither.
///
/// ```
/// use serde_json::json;
/// let response = json!({ "Messages": [{ "MessageId": "7c1d", "ReceiptHandle": "h", "Body": "hello" }] });
/// let messages = wirescope::map::from_aws(&response).unwrap();
/// assert_eq!(messages[0].as_ref().unwrap()["body"], "hello");
/// ```
#[must_use]
pub fn from_aws(value: &Value) -> Option<Vec<Result<Value, InputError>>> {
    let members = value.as_object()?;
    // An empty queue answers `{}`. Error replies and Lambda events are passed on to get their own errors.
    let is_response = members.is_empty()
        || ["Messages", "__type", "Records"].iter().any(|name| members.contains_key(*name));
    let response = match (is_response, value.get("Body")) {
        (true, _) => value.to_string(),
        (false, Some(_)) => json!({ "Messages": [value] }).to_string(),
        (false, None) => return None,
    };
    let invalid = |text: String| InputError(FieldError::new("", text));
    if let Some(reply) = read_error(response.as_bytes()) {
        return Some(vec![Err(invalid(format!("SQS answered with the error {}", reply.code)))]);
    }
    Some(match read_receive_message(response.as_bytes(), &SqsBackstop::default()) {
        Err(error) => vec![Err(invalid(error.to_string()))],
        Ok(response) => {
            let messages = response.messages.into_iter().map(|received| match received.message {
                Ok(message) => Ok(shapes::sqs::show(&message)),
                Err(_) => Err(invalid(
                    "invalid SQS message: a member is missing or does not match its MD5 sum".into(),
                )),
            });
            messages.collect()
        }
    })
}
