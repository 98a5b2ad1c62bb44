//! Converts the properties section to headers.

use super::{AmqpId, AmqpProperties, print};
use crate::envelope::{Form, Header, Role};
use crate::{HeaderValue, Headers, Report, Why};

/// The names of the text properties.
pub(super) const TEXTS: [&str; 6] =
    ["content-type", "content-encoding", "to", "reply-to", "group-id", "reply-to-group-id"];

impl AmqpProperties {
    /// Returns the text property with this name.
    pub(super) fn text_mut(&mut self, name: &str) -> Option<&mut Option<alloc::string::String>> {
        Some(match name {
            "content-type" => &mut self.content_type,
            "content-encoding" => &mut self.content_encoding,
            "to" => &mut self.to,
            "reply-to" => &mut self.reply_to,
            "group-id" => &mut self.group_id,
            "reply-to-group-id" => &mut self.reply_to_group_id,
            _ => return None,
        })
    }

    /// Adds a header `amqp10.<name>` for each property that is present. Reports `user-id` and empty ids instead.
    pub(super) fn into_headers(mut self, headers: &mut Headers, report: &mut Report) {
        if self.user_id.is_some() {
            report.leave_out("user-id", Why::TransportName);
        }
        for (name, id) in
            [("message-id", self.message_id.take()), ("correlation-id", self.correlation_id.take())]
        {
            let Some(id) = id else { continue };
            let text = print::id(&id);
            if text.is_empty() {
                report.leave_out(name, Why::Empty);
            } else {
                let form = (!matches!(id, AmqpId::String(_))).then_some(Form::AmqpId(id));
                headers.entries.insert([super::PREFIX, name].concat(), Header::new(text, form));
            }
        }
        let mut put = |role, name: &str, value: Option<HeaderValue>| {
            if let Some(value) = value {
                headers.insert_as(role, [super::PREFIX, name].concat(), value);
            }
        };
        for name in TEXTS {
            put(Role::Data, name, self.text_mut(name).and_then(Option::take).map(HeaderValue::Text));
        }
        // The envelope has its own subject and expiry, but no empty subject.
        let role = if self.subject.as_deref() == Some("") { Role::Data } else { Role::Note };
        put(role, "subject", self.subject.map(HeaderValue::Text));
        put(Role::Note, "absolute-expiry-time", self.absolute_expiry_time.map(HeaderValue::Time));
        put(Role::Data, "group-sequence", self.group_sequence.map(|number| HeaderValue::Uint(number.into())));
        put(Role::Data, "creation-time", self.creation_time.map(HeaderValue::Time));
    }
}
