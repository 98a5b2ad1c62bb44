//! Converts control messages to JSON, with the names of the schema, and back.

use crate::fields::{FieldError, Fields, is_redacted};
use crate::model::control::without_query;
use crate::model::{Facts, QueueRef, RequestId};
use crate::protocol::secrets::{Secrets, redacted};
use crate::sink::Sink;
use bmq_codec::schema::{
    ClusterMessage, ClusterStateFSMMessage, ControlChoice, QueueHandleParameters, RoutingFlags, Schema,
    Style, Text,
};
use bmq_codec::{Body, DecodeError, EncodingType, Event, EventType, SchemaMessage};
use codec_common::FieldRef;
use codec_common::inspect::{Value as Field, Visitor};
use serde_json::Value;
use std::ops::Range;

/// Adds the name, the request id and the queues of a message.
pub(super) fn add_facts(message: &SchemaMessage<'_>, facts: &mut Facts) {
    facts.name = Some(facts.label(match message {
        SchemaMessage::Negotiation(message) => message.name(),
        SchemaMessage::Authentication(message) => message.name(),
        SchemaMessage::Elector(message) => message.choice.name(),
        SchemaMessage::Control(message) => message.choice.name(),
    }));
    let SchemaMessage::Control(message) = message else { return };
    facts.request = message.r_id.map(|id| RequestId::Number(id.into()));
    if let ControlChoice::OpenQueueResponse(response) = message.choice {
        facts.is_broadcast = response.routing_configuration.flags.contains(RoutingFlags::AT_MOST_ONCE);
    }
    let mut handle = |handle: &QueueHandleParameters<'_>, opens: bool| {
        if let Some(uri) = mention(handle.uri, facts).filter(|_| opens) {
            facts.opened = Some((handle.q_id.into(), facts.label(uri)));
        }
        handle.q_id
    };
    let queue_id = match &message.choice {
        ControlChoice::OpenQueue(open) => handle(&open.handle_parameters, true),
        ControlChoice::OpenQueueResponse(response) => {
            handle(&response.original_request.handle_parameters, true)
        }
        ControlChoice::CloseQueue(close) => handle(&close.handle_parameters, false),
        ControlChoice::ConfigureStream(request) => request.q_id,
        ControlChoice::ConfigureStreamResponse(response) => response.request.q_id,
        ControlChoice::ConfigureQueueStream(request) => request.q_id,
        ControlChoice::ConfigureQueueStreamResponse(response) => response.request.q_id,
        ControlChoice::ClusterMessage(message) => return add_cluster_facts(message, facts),
        _ => return,
    };
    facts.queues.push(QueueRef::Id(queue_id.into()));
}

/// Adds the name and the queues of a message between brokers.
pub(super) fn add_cluster_facts(message: &ClusterMessage<'_>, facts: &mut Facts) {
    facts.name = Some(facts.label(match message {
        ClusterMessage::PartitionMessage(inner) => inner.name(),
        ClusterMessage::ClusterStateFSMMessage(inner) => inner.name(),
        _ => message.name(),
    }));
    let queues = match message {
        ClusterMessage::LeaderAdvisory(advisory) => advisory.queues,
        ClusterMessage::QueueAssignmentAdvisory(advisory) => advisory.queues,
        ClusterMessage::QueueUnAssignmentAdvisory(advisory) => advisory.queues,
        ClusterMessage::LeaderSyncDataQueryResponse(response) => response.leader_sync_data.queues,
        ClusterMessage::ClusterStateFSMMessage(ClusterStateFSMMessage::FollowerClusterStateResponse(
            state,
        )) => state.cluster_state_snapshot.queues,
        ClusterMessage::QueueUpdateAdvisory(advisory) => {
            return advisory.queue_updates.iter().for_each(|queue| _ = mention(queue.uri, facts));
        }
        _ => return,
    };
    queues.iter().for_each(|queue| _ = mention(queue.uri, facts));
}

/// Adds a queue, and returns its URI without the query.
fn mention<'t>(uri: Text<'t>, facts: &mut Facts) -> Option<&'t str> {
    uri.as_str().map(without_query).inspect(|uri| facts.mention(uri))
}

/// Writes the message of a canonical event as the member `control`.
pub(super) fn write(event: &[u8], secrets: &Secrets<'_>, json: &mut dyn Sink) {
    let mut writer = Writer { json, event, secrets, list: None };
    let _ = Event::decode(event).and_then(|event| match event.body()? {
        Body::Control(schema) | Body::Elector(schema) | Body::Authentication(schema) => {
            schema.inspect(&mut writer)
        }
        Body::ClusterState(record) => record.inspect(&mut writer),
        _ => Ok(()),
    });
}

/// Writes the members of a message.
struct Writer<'w> {
    json: &'w mut dyn Sink,
    event: &'w [u8],
    secrets: &'w Secrets<'w>,
    /// The name of a list without items so far. Empty lists are left out.
    list: Option<&'static str>,
}

impl Writer<'_> {
    /// Starts the list of the next item.
    fn start_list(&mut self) {
        self.list.take().into_iter().for_each(|name| self.json.list(name));
    }
}

impl Visitor for Writer<'_> {
    fn value(&mut self, at: FieldRef, span: Range<usize>, value: Field<'_>) {
        self.start_list();
        let (json, name) = (&mut *self.json, at.field);
        match value {
            Field::Named(_, Some(value)) => json.text(name, value),
            Field::Unsigned(number) => json.number(name, number),
            Field::Signed(number) | Field::Named(number, None) => json.signed(name, number),
            Field::Bool(value) => json.value(name, value.into()),
            Field::Text(bytes) => {
                json.text_or_hex(name, self.secrets.mask(at, bytes).as_deref().unwrap_or(bytes))
            }
            Field::Bytes(bytes) => json.bytes(name, bytes),
            Field::Secret(len) if !self.secrets.hides(&value) => {
                json.bytes(name, self.event.get(span.end - len..span.end).unwrap_or_default());
            }
            Field::Secret(len) => json.value(name, redacted(len)),
            _ => {}
        }
    }

    fn enter(&mut self, at: FieldRef, _: usize, first: Option<usize>) {
        self.start_list();
        match first {
            Some(_) => self.list = Some(at.field),
            None => self.json.object(at.field),
        }
    }

    fn leave(&mut self, _: usize) {
        if self.list.take().is_none() {
            self.json.end();
        }
    }
}

/// Appends the event described by the member `control` of a line.
pub(super) fn build(out: &mut Vec<u8>, event_type: EventType, message: Fields<'_>) -> Result<(), FieldError> {
    let name = message.text("encoding")?;
    let encoding = EncodingType::from_name(name)
        .ok_or_else(|| FieldError::new("encoding", format!("unknown value {name:?}")))?;
    let control = message.required("control")?;
    if control.pointer("/authenticationRequest/data").is_some_and(is_redacted) {
        return Err(FieldError::redacted("control.authenticationRequest.data"));
    }
    let (text, mut space) = (control.to_string(), Vec::new());
    let style = Style::ShownWithSecrets;
    let message = SchemaMessage::from_json_styled(event_type, text.as_bytes(), style, &mut space);
    Ok(message.map_err(failed)?.build(out, encoding)?)
}

/// Reads a message between brokers from the member `control` of a line.
pub(super) fn read_cluster<'s>(
    control: &Value,
    space: &'s mut Vec<u8>,
) -> Result<ClusterMessage<'s>, FieldError> {
    let text = control.to_string();
    ClusterMessage::from_json_styled(text.as_bytes(), Style::ShownWithSecrets, space).map_err(failed)
}

fn failed(error: DecodeError) -> FieldError {
    FieldError::new("control", error.to_string())
}
