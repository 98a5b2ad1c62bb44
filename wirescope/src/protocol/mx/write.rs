//! Writes the members of a message.

use super::text::survives_parsing;
use crate::model::Facts;
use crate::protocol::Decoded;
use crate::protocol::secrets::mx::cover;
use crate::protocol::secrets::{Secrets, redacted};
use crate::sink::Sink;
use mx_codec::{Encode as _, Envelope, LIMITS, Message, Outcome, VERSION};
use serde_json::Value;
use std::cell::OnceCell;

/// A frame that was read.
pub(crate) struct DecodedEnvelope<'a> {
    pub(super) frame: &'a [u8],
    pub(super) envelope: Envelope<'a>,
    pub(super) secrets: Secrets<'a>,
    pub(super) is_compact: OnceCell<bool>,
}

impl Decoded for DecodedEnvelope<'_> {
    fn write(&self, sink: &mut dyn Sink) {
        let (message, is_covered) = (self.envelope.message(), self.secrets.hides_payload(&self.envelope));
        sink.text("type", message.kind().name());
        sink.object("message");
        sink.number("version", VERSION.into());
        match message {
            Message::Command(command) => {
                sink.text("command", &command.command.to_cow());
                sink.text("requestId", &command.request_id.to_cow());
            }
            Message::Response(response) => {
                sink.text("requestId", &response.request_id.to_cow());
                sink.value("success", response.is_success().into());
                if let Outcome::Failure(failure) = response.outcome {
                    sink.object("error");
                    sink.text("code", &failure.code.to_cow());
                    sink.text("message", &failure.message.to_cow());
                    sink.end();
                }
            }
            Message::Event(event) => sink.text("event", &event.event.to_cow()),
        }
        if let Some(text) = super::payload(message).map(|payload| payload.as_str()) {
            write_payload(text, is_covered, sink);
        }
        // Most messages have no other members, and looking for them would scan the payload again.
        if !self.is_compact() {
            self.other_members(is_covered, sink);
        }
        sink.end();
    }

    fn json_payload(&self) -> Option<mx_codec::json::Object<'_>> {
        if self.secrets.hides_payload(&self.envelope) {
            return None;
        }
        super::payload(self.envelope.message())?.as_object()
    }

    fn is_canonical(&self, _: &Facts) -> Option<bool> {
        // `encode` refuses a payload that only looks redacted.
        let looks_redacted = || self.envelope.object().raw().as_str().contains("\"redacted\"");
        (self.is_compact() && !looks_redacted()).then_some(true)
    }
}

impl DecodedEnvelope<'_> {
    /// Returns true if the frame is what the codec writes for its message.
    fn is_compact(&self) -> bool {
        *self.is_compact.get_or_init(|| {
            let mut built = Vec::with_capacity(self.frame.len());
            self.envelope.message().encode(&mut built, &LIMITS).is_ok() && built == self.frame
        })
    }

    /// Writes the members that do not belong to the type of the message.
    fn other_members(&self, is_covered: bool, sink: &mut dyn Sink) {
        let members = self.envelope.object().members();
        let mut others =
            members.filter(|member| !self.envelope.message().has_member(&member.name)).peekable();
        if others.peek().is_none() {
            return;
        }
        sink.list("members");
        for member in others {
            sink.object("");
            sink.text("name", &member.name.to_cow());
            match member.value.as_str() {
                text if is_covered => sink.value("valueText", redacted(text.len())),
                text if survives_parsing(text) => sink.value("value", parse(text)),
                text => sink.text("valueText", text),
            }
            sink.end();
        }
        sink.end();
    }
}

/// Writes a payload as JSON, or as text if a parser would change it.
pub(super) fn write_payload(text: &str, is_covered: bool, sink: &mut dyn Sink) {
    match (survives_parsing(text), is_covered) {
        (true, false) => sink.raw("payload", text),
        (true, true) => sink.value("payload", cover(parse(text))),
        (false, false) => sink.text("payloadText", text),
        (false, true) => sink.value("payloadText", redacted(text.len())),
    }
}

/// Parses text that survives parsing.
fn parse(text: &str) -> Value {
    serde_json::from_str(text).unwrap_or_default()
}
