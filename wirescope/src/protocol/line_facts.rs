//! Recovers the facts of a frame from its line, for the public functions that take lines.
//!
//! The line may have been edited or stored, so its members count, and not its bytes.

use super::{Protocol, mx};
use crate::model::control::{opened, selection, without_query};
use crate::model::{Facts, Fault, Finding, Item, Origin, QueueRef, RequestId};
use crate::time::Time;
use crate::{Direction, Line};
use bmq_codec::schema::RoutingFlags;
use fila_codec::types::ErrorCode;
use mx_codec::json::Object;
use mx_codec::{Envelope, LIMITS};
use serde_json::Value;
use std::borrow::Cow;

impl Line {
    pub(crate) fn facts(&self) -> Facts {
        let member = |name: &str| self.json.get(name).unwrap_or(&Value::Null);
        let owned = |value: &Value| Cow::Owned(name(value).unwrap_or_default().into_owned());
        let mut facts = Facts::default();
        (facts.protocol, facts.offset, facts.kind) = (self.protocol(), self.offset(), owned(member("type")));
        facts.origin = Origin {
            conn: member("conn").as_u64(),
            dir: member("dir").as_str().and_then(Direction::from_name),
            time: member("time").as_str().and_then(Time::parse),
        };
        let unread = member("omitted").as_u64().unwrap_or(0).saturating_add(self.bytes.len() as u64);
        (facts.length, facts.is_unframed) =
            member("length").as_u64().map_or((unread, true), |len| (len, false));
        let error = Some(member("error")).filter(|error| self.is_error || error.is_object());
        facts.error = error.map(|error| Fault {
            layer: owned(&error["layer"]),
            reason: owned(&error["reason"]),
            ..Fault::default()
        });
        for index in 0..self.findings.max(list(member("findings")).len()) {
            let reason = owned(&member("findings")[index]["reason"]);
            facts.findings.push(Finding::Described { reason, offset: 0, text: String::new() });
        }
        let message = member("message");
        facts.has_message = message.is_object();
        facts.opened = opened(&self.json).map(|(id, uri)| (id, facts.label(uri)));
        let request = member("request_id").as_i64().or(message["control"]["rId"].as_i64());
        facts.request = request.map(RequestId::Number);
        match facts.protocol {
            _ if !facts.has_message => {}
            Some(Protocol::Mx) => envelope(message, &self.bytes, &mut facts),
            _ => binary(message, &mut facts),
        }
        facts
    }

    /// Returns the facts that filters test. Unlike counts and pairs, they include the captured part of a truncated frame.
    pub(crate) fn tested_facts(&self) -> Facts {
        let mut facts = self.facts();
        let Some(partial) = self.json.get("partial") else { return facts };
        facts.kind = partial["type"].as_str().unwrap_or_default().to_owned().into();
        let truncated = partial.get("truncated");
        match (facts.protocol, truncated) {
            (Some(Protocol::Bmq), _) => {
                for message in list(&partial["messages"]).iter().chain(truncated) {
                    item(message, &mut facts);
                }
            }
            (Some(Protocol::Fila), Some(message)) => binary(message, &mut facts),
            (Some(Protocol::Mx), Some(message)) => envelope(message, &self.bytes, &mut facts),
            _ => {}
        }
        facts
    }
}

/// Reads a message of BlazingMQ or Fila. Their members have different names or the same meaning.
fn binary(message: &Value, facts: &mut Facts) {
    let frame_name = selection(&message["control"]).map(Cow::from).or(error_code(&message["error_code"]));
    facts.name = frame_name.map(|name| facts.label(&name));
    let routing = message["control"]["openQueueResponse"]["routingConfiguration"]["flags"].as_u64();
    facts.is_broadcast =
        routing.is_some_and(|flags| RoutingFlags(flags).contains(RoutingFlags::AT_MOST_ONCE));
    for (member, value) in message.as_object().into_iter().flatten() {
        match member.as_str() {
            "messages" | "items" => list(value).iter().for_each(|value| item(value, facts)),
            "results" => {
                for result in list(value) {
                    let status =
                        error_code(result.get("error_code").unwrap_or(result)).map(|code| facts.label(&code));
                    facts.items.push(Item { is_result: true, status, ..Item::default() });
                }
            }
            member => queues(member, value, facts),
        }
    }
}

fn item(item: &Value, facts: &mut Facts) {
    let queue = item["queue"].as_str().map(|queue| QueueRef::Name(facts.label(queue)));
    let subscriptions = |option: &Value| list(&option["infos"]).len() + list(&option["ids"]).len();
    let status = name(&item["status"]).map(|status| facts.label(&status));
    facts.items.push(Item {
        is_result: false,
        is_broken: item["error"].is_object(),
        queue: queue.or(item["queueId"].as_u64().map(QueueRef::Id)),
        status,
        payload: item["payload"].as_str().or(item["chunk"].as_str()).map(|digits| digits.len() / 2),
        guid: item["guid"].as_str().and_then(|guid| guid.parse().ok()),
        correlation_id: item["correlationId"].as_u64().unwrap_or(0),
        wants_ack: list(&item["flags"]).iter().any(|flag| flag == "ACK_REQUESTED"),
        subscriptions: list(&item["options"]).iter().map(subscriptions).sum(),
        sub_queue_id: item["subQueueId"].as_u64().and_then(|id| id.try_into().ok()).unwrap_or(0),
    });
}

/// Adds the queues that a member names, at any depth.
fn queues(member: &str, value: &Value, facts: &mut Facts) {
    match (member, value) {
        (_, Value::Object(members)) => {
            members.iter().for_each(|(member, value)| queues(member, value, facts))
        }
        (_, Value::Array(items)) => items.iter().for_each(|item| queues(member, item, facts)),
        ("queue", Value::String(name)) => facts.mention(name),
        ("uri", Value::String(uri)) => facts.mention(without_query(uri)),
        ("qId", id) => facts.queues.extend(id.as_u64().map(QueueRef::Id)),
        _ => {}
    }
}

/// Reads a message of MessageX.
fn envelope(message: &Value, frame: &[u8], facts: &mut Facts) {
    let names = [&message["command"], &message["event"], &message["error"]["code"]];
    let success = (facts.kind == "RESPONSE").then_some(mx::SUCCESS);
    facts.name = names.into_iter().find_map(Value::as_str).or(success).map(|name| facts.label(name));
    facts.request = message["requestId"].as_str().map(|id| RequestId::Text(facts.label(id)));
    let as_text = |text: &Value| text.as_str().map_or_else(|| text.to_string(), str::to_owned);
    let text = message.get("payload").map(Value::to_string).or(message.get("payloadText").map(as_text));
    let payload = text.map(|text| {
        Object::new(&text).into_iter().for_each(|payload| mx::mention_queues(payload, facts));
        // Only the frame knows the length of a redacted payload.
        let original =
            text.contains(r#"{"redacted":"#).then(|| Envelope::decode(frame, &LIMITS).ok()).flatten();
        original
            .and_then(|envelope| mx::payload(envelope.message()))
            .map_or(text.len(), |payload| payload.as_str().len())
    });
    facts.items.push(Item { payload, ..Item::default() });
}

fn list(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

/// Returns a name, or the number that replaces it.
fn name(value: &Value) -> Option<Cow<'_, str>> {
    value.as_str().map(Cow::from).or_else(|| Some(value.as_number()?.to_string().into()))
}

fn error_code(code: &Value) -> Option<Cow<'_, str>> {
    let known = code.as_u64().and_then(|code| ErrorCode(code.try_into().ok()?).name());
    known.map(Cow::from).or_else(|| name(code))
}
