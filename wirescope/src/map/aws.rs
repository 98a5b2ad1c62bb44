//! Reads SQS messages from the output of the AWS command line.

use super::InputError;
use super::shapes::Form;
use crate::fields::FieldError;
use bridge_codec::sqs::api::{SqsBackstop, read_error, read_message, read_receive_message};
use serde_json::Value;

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
    let is_response = members.iter().all(|(name, value)| is_metadata_of_success(name, value))
        || ["Messages", "__type", "Records"].iter().any(|name| members.contains_key(*name));
    if !is_response {
        let is_message =
            ["Body", "MessageId", "ReceiptHandle"].iter().any(|name| members.contains_key(*name));
        return is_message.then(|| vec![message(value)]);
    }
    let response = value.to_string();
    if let Some(reply) = read_error(response.as_bytes()) {
        return Some(vec![Err(invalid(format!("SQS answered with the error {}", reply.code)))]);
    }
    Some(match read_receive_message(response.as_bytes(), &SqsBackstop::default()) {
        Err(error) => vec![Err(invalid(error.to_string()))],
        // The response does not keep the reason why a message is invalid.
        Ok(_) => value["Messages"].as_array().into_iter().flatten().map(message).collect(),
    })
}

/// Returns true for the member that boto3 or the JavaScript SDK adds to each response, unless it reports a failure.
fn is_metadata_of_success(name: &str, value: &Value) -> bool {
    let status = match name {
        "ResponseMetadata" => &value["HTTPStatusCode"],
        "$metadata" => &value["httpStatusCode"],
        _ => return false,
    };
    status.is_null() || status == 200
}

fn message(item: &Value) -> Result<Value, InputError> {
    let message = read_message(item.to_string().as_bytes()).map_err(|error| invalid(error.to_string()))?;
    Ok(message.show())
}

fn invalid(text: String) -> InputError {
    InputError(FieldError::new("", text))
}
