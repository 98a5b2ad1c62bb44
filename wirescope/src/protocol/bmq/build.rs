//! Builds events from lines.

use super::message::Checked;
use super::option::OwnedOption;
use super::{control, interbroker, item, property};
use crate::fields::{FieldError, Fields, Names};
use bmq_codec::build::{Build, PartitionSync, Recovery, Storage, replication_receipt_event};
use bmq_codec::compression::Deflater;
use bmq_codec::{
    AppData, Body, DecodeError, Dialect, Event, EventBuilder, EventHeader, EventType, Kind, MessageGuid,
    Messages, NewMessage, NewProperty, OwnedProperty, Push, PushFlags, Put, PutFlags, SchemaId,
};
use serde_json::{Map, Value};
use std::cell::RefCell;

/// Builds the event of a line from its fields, without using `raw`.
pub(crate) fn build(line: &Map<String, Value>) -> Result<Vec<u8>, FieldError> {
    let fields = Fields(line);
    let event_type = match fields.code("type", 8, |name| EventType::from_name(name).map(|kind| kind.0))? {
        kind @ 1..=63 => EventType(kind),
        kind => return Err(FieldError::new("type", format!("{kind} is not an event type"))),
    };
    let mut event = fields.read("message", |message| body(event_type, Fields::of(message)?))?;
    if fields.optional("header").is_some() {
        fields.read("header", |header| patch_header(&mut event, Fields::of(header)?))?;
    }
    Ok(event)
}

fn body(event_type: EventType, message: Fields<'_>) -> Result<Vec<u8>, FieldError> {
    let mut out = Vec::new();
    match event_type {
        EventType::PUT => messages::<Put>(&mut out, message, |name| Some(PutFlags::from_name(name)?.0))?,
        EventType::PUSH => messages::<Push>(&mut out, message, |name| Some(PushFlags::from_name(name)?.0))?,
        EventType::ACK => items(&mut out, message.each("messages", item::to_ack)?)?,
        EventType::CONFIRM => items(&mut out, message.each("messages", item::to_confirm)?)?,
        EventType::REJECT => items(&mut out, message.each("messages", item::to_reject)?)?,
        EventType::CONTROL | EventType::AUTHENTICATION | EventType::ELECTOR => {
            control::build(&mut out, event_type, message)?;
        }
        EventType::STORAGE => interbroker::build_storage::<Storage>(&mut out, message)?,
        EventType::PARTITION_SYNC => interbroker::build_storage::<PartitionSync>(&mut out, message)?,
        EventType::RECOVERY => interbroker::build_recovery(&mut out, message)?,
        EventType::REPLICATION_RECEIPT => interbroker::build_receipt(&mut out, message)?,
        EventType::CLUSTER_STATE => interbroker::build_cluster_state(&mut out, message)?,
        _ => {
            let body = message.bytes_or_none("body")?;
            let length = u32::try_from(EventHeader::LEN + body.len())
                .map_err(|_| FieldError::new("body", "is too long for an event"))?;
            out.extend(EventHeader::new(event_type, length).to_bytes()?);
            out.extend(body);
        }
    }
    Ok(out)
}

/// Returns true if the messages of an event, when built again, have the same bytes.
pub(super) fn is_canonical(event: &Event<'_>, checked: &[Checked<'_>]) -> bool {
    let mut out = Vec::with_capacity(event.bytes().len());
    let is_built = match event.body() {
        Ok(Body::Put(messages)) => rebuild(messages, checked, &mut out).is_some(),
        Ok(Body::Push(messages)) => rebuild(messages, checked, &mut out).is_some(),
        Ok(Body::Ack(list)) => items(&mut out, list.iter().collect()).is_ok(),
        Ok(Body::Confirm(list)) => items(&mut out, list.iter().collect()).is_ok(),
        Ok(Body::Reject(list)) => items(&mut out, list.iter().collect()).is_ok(),
        Ok(Body::Storage(messages)) => again::<Storage, _>(messages, &mut out),
        Ok(Body::PartitionSync(messages)) => again::<PartitionSync, _>(messages, &mut out),
        Ok(Body::Recovery(messages)) => again::<Recovery, _>(messages, &mut out),
        Ok(Body::ReplicationReceipt(receipt)) => replication_receipt_event(&mut out, &receipt).is_ok(),
        Ok(Body::HeartbeatReq | Body::HeartbeatRsp) => {
            return event.header().is_canonical() && event.body_bytes().is_empty();
        }
        _ => false,
    };
    is_built && out == event.bytes()
}

/// Builds the messages of an event between brokers again, without those that cannot be read.
fn again<'m, K: Build, M: Into<K::New<'m>>>(
    messages: impl Iterator<Item = Result<M, DecodeError>>,
    out: &mut Vec<u8>,
) -> bool {
    let mut event = EventBuilder::<_, K>::new(out);
    messages.flatten().all(|message| event.push(&message.into()).is_ok())
}

/// Builds the messages of an event again.
fn rebuild<K>(messages: Messages<'_, K>, checked: &[Checked<'_>], out: &mut Vec<u8>) -> Option<()>
where
    K: Kind + for<'n> Build<New<'n> = NewMessage<'n, K>>,
{
    let mut event = EventBuilder::<_, K>::new(out);
    for (message, checked) in messages.zip(checked) {
        let message = message.ok()?;
        let AppData::Plain { properties, payload } = checked.unpacked.ok()?.parts else { return None };
        let options: Option<Vec<_>> = message.options().map(|option| option.ok()?.value().ok()).collect();
        let properties = properties.into_iter().flatten();
        let properties: Vec<_> = properties
            .map(|property| NewProperty { name: property.name(), value: property.value() })
            .collect();
        let new = NewMessage {
            queue_id: message.queue_id(),
            guid: message.guid(),
            flags: message.flags(),
            schema_id: message.schema_id(),
            options: &options?,
            properties: &properties,
            payload,
        };
        event.push(&new).ok()?;
    }
    Some(())
}

fn items<T: bmq_codec::Item>(out: &mut Vec<u8>, items: Vec<T>) -> Result<(), FieldError> {
    let mut event = EventBuilder::<_, T>::new(out);
    for item in items {
        event.push(&item)?;
    }
    Ok(())
}

/// Builds the messages of a PUT or PUSH event. `flag` returns the flag with a name.
fn messages<K>(out: &mut Vec<u8>, message: Fields<'_>, flag: Names) -> Result<(), FieldError>
where
    K: Kind + for<'n> Build<New<'n> = NewMessage<'n, K>>,
{
    let mut given_crcs = Vec::new();
    let mut event = EventBuilder::<_, K>::new(&mut *out);
    for draft in message.one_by_one("messages", |value| Draft::read(value, flag))? {
        let draft = draft?;
        // The first message follows the event header.
        let crc_at = event.bytes().len().max(EventHeader::LEN) + CRC_OFFSET;
        given_crcs.extend(draft.crc32c.filter(|_| K::EVENT_TYPE == EventType::PUT).map(|crc| (crc_at, crc)));
        let options = &draft.options.iter().map(OwnedOption::borrow).collect::<Vec<_>>();
        let properties = &draft.properties.iter().map(OwnedProperty::as_new).collect::<Vec<_>>();
        event.set_dialect(draft.dialect);
        let Draft { queue_id, guid, schema_id, ref payload, .. } = draft;
        let flags = K::flags(draft.flags);
        let new = NewMessage { queue_id, guid, flags, schema_id, options, properties, payload };
        if draft.compressed {
            DEFLATER.with_borrow_mut(|deflater| event.push_compressed(&new, deflater))?;
        } else {
            event.push(&new)?;
        }
    }
    for (crc_at, crc) in given_crcs {
        out[crc_at..crc_at + 4].copy_from_slice(&crc.to_be_bytes());
    }
    Ok(())
}

/// The offset of the CRC-32C in a PUT message.
const CRC_OFFSET: usize = 28;

/// Writes the fields of a header that is not canonical into a canonical one. Cannot change the length of the
/// header.
fn patch_header(event: &mut [u8], fields: Fields<'_>) -> Result<(), FieldError> {
    let Some(bytes) = event.first_chunk_mut::<8>() else { return Ok(()) };
    let mut header = EventHeader::from_bytes(*bytes);
    header.protocol_version = fields.number_or("protocolVersion", header.protocol_version)?;
    header.type_specific = fields.number_or("typeSpecific", header.type_specific)?;
    header.reserved = fields.number_or("reserved", header.reserved)?;
    if fields.number_or("headerWords", header.header_words)? != header.header_words {
        return Err(FieldError::new("headerWords", "can only be kept with the event's own bytes (raw)"));
    }
    *bytes = header.to_bytes()?;
    Ok(())
}

thread_local! {
    /// Shared by all messages because it is large.
    static DEFLATER: RefCell<Deflater> = RefCell::default();
}

/// A PUT or PUSH message, as its line describes it.
struct Draft {
    queue_id: u32,
    guid: MessageGuid,
    flags: u8,
    crc32c: Option<u32>,
    compressed: bool,
    schema_id: SchemaId,
    options: Vec<OwnedOption>,
    properties: Vec<OwnedProperty>,
    payload: Vec<u8>,
    dialect: Dialect,
}

impl Draft {
    /// Reads a message. `flag` returns the flag with a name.
    fn read(value: &Value, flag: Names) -> Result<Self, FieldError> {
        let fields = Fields::of(value)?;
        if fields.optional("headerWords").is_some() {
            return Err(FieldError::new("headerWords", "can only be kept with the event's own bytes (raw)"));
        }
        // `correlationId` is the editable form of the GUID's bytes, so it replaces them.
        let guid = match fields.optional("correlationId") {
            Some(_) => item::correlation_id(fields)?.map_or(MessageGuid::UNSET, MessageGuid::from),
            None => item::guid(fields, "guid")?,
        };
        let dialect = match fields.optional("dialect").map(|value| value.as_str().unwrap_or_default()) {
            Some("node-sdk") => Dialect::NodeSdk,
            None | Some("official" | "either") => Dialect::Official,
            Some(_) => return Err(FieldError::new("dialect", "must be official, node-sdk or either")),
        };
        let schema_id = SchemaId(fields.number_or("schemaId", 1)?);
        check_style(fields, schema_id, dialect)?;
        let mut flags = fields.flags(4, flag)?;
        // The properties may have been edited, so they decide about their flag. An implicit PUSH does not repeat them.
        if flag("IMPLICIT_PAYLOAD").is_none_or(|implicit| flags & implicit == 0) {
            flags &= !PutFlags::MESSAGE_PROPERTIES.0;
        }
        // An object reports the checksum that was read. A number is a checksum to write.
        let given_crc = fields.optional("crc32c").filter(|crc| crc.is_number());
        Ok(Self {
            queue_id: fields.number("queueId")?,
            guid,
            flags,
            crc32c: given_crc.map(|_| fields.number("crc32c")).transpose()?,
            compressed: match fields.optional("compression").map(|value| value.as_str().unwrap_or_default()) {
                None | Some("NONE") => false,
                Some("ZLIB") => true,
                Some(_) => return Err(FieldError::new("compression", "must be NONE or ZLIB")),
            },
            schema_id,
            options: fields.each("options", OwnedOption::read)?,
            properties: fields.each("properties", property::read)?,
            payload: fields.bytes_or_none("payload")?,
            dialect,
        })
    }
}

/// Checks that the style in a line is the one that its schema id and dialect produce.
fn check_style(fields: Fields<'_>, schema_id: SchemaId, dialect: Dialect) -> Result<(), FieldError> {
    let written = if schema_id.0 == 0 || dialect == Dialect::NodeSdk { "old" } else { "new" };
    match fields.optional("style").map(|value| value.as_str().unwrap_or_default()) {
        Some(style) if style != written => {
            Err(FieldError::new("style", format!("schemaId {} writes the {written} style", schema_id.0)))
        }
        _ => Ok(()),
    }
}
