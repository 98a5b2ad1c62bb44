//! SNS notifications in the body of SQS messages.

use alloc::{string::String, vec::Vec};
use base64::{Engine, engine::general_purpose::STANDARD};
use mx_codec::json::{Object, Raw};

use super::SqsAttribute;
use crate::{Report, Why};

/// The member of a notification with its attributes.
const ATTRIBUTES: &str = "MessageAttributes";

/// The content of an SNS notification.
#[derive(Clone, PartialEq, Eq)]
pub struct Notification {
    /// `TopicArn`. It never becomes a subject.
    pub topic_arn: String,
    /// `Subject`, or empty text.
    pub subject: String,
    /// `Message`, or empty text.
    pub message: String,
}

impl core::fmt::Debug for Notification {
    fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        f.debug_struct("Notification")
            .field("topic_arn", &self.topic_arn)
            .field("subject", &self.subject)
            .field("message", &format_args!("<{} bytes>", self.message.len()))
            .finish()
    }
}

/// Returns the notification in a body, if it is a JSON object whose `Type` is `Notification` and whose `TopicArn` is not
/// empty.
///
/// Returns `None` for any other body, also if one of the four members is neither text nor null. The names of the members are
/// exact; if one is repeated, the last one counts.
#[must_use]
pub fn unwrap_sns(body: &str) -> Option<Notification> {
    let object = Object::new(body).ok()?;
    let text = |name| match object.get(name) {
        None => Some(String::new()),
        Some(value) if value.is_null() => Some(String::new()),
        Some(value) => value.as_text().map(|text| text.to_cow().into_owned()),
    };
    let (kind, topic_arn) = (text("Type")?, text("TopicArn")?);
    let (subject, message) = (text("Subject")?, text("Message")?);
    (kind == "Notification" && !topic_arn.is_empty()).then_some(Notification { topic_arn, subject, message })
}

/// Returns the attributes of a notification as those of an SQS message, and reports the others.
pub(super) fn attributes(body: &str, report: &mut Report) -> Vec<(String, SqsAttribute)> {
    let mut attributes = Vec::new();
    let Some(all) = Object::new(body).ok().and_then(|object| object.get(ATTRIBUTES)) else {
        return attributes;
    };
    if all.as_object().is_none() && !all.is_null() {
        report.leave_out(ATTRIBUTES, Why::UnsupportedType);
    }
    for member in all.as_object().unwrap_or_default().members() {
        let name = member.name.to_cow().into_owned();
        match attribute(member.value) {
            Ok(attribute) => attributes.push((name, attribute)),
            Err(why) => report.leave_out(name, why),
        }
    }
    attributes
}

/// Reads `{"Type": …, "Value": …}`. The value is text for all types; that of `Binary` is base64.
///
/// Anyone can write a notification, so SQS might refuse its types. They become `String` or `Binary`.
fn attribute(value: Raw<'_>) -> Result<SqsAttribute, Why> {
    let text = |name| Some(value.as_object()?.get(name)?.as_text()?.to_cow().into_owned());
    let data_type = text("Type").ok_or(Why::UnsupportedType)?;
    let text = text("Value").ok_or(Why::NotText)?;
    match data_type.split('.').next() {
        Some("String" | "Number") => Ok(SqsAttribute::string(text)),
        Some("Binary") => STANDARD.decode(text).map(SqsAttribute::binary).map_err(|_| Why::Undecodable),
        _ => Err(Why::UnsupportedType),
    }
}
