//! Writes events to the tape. `npm/src/bmq/decode.ts` reads the words in the same order.

use crate::rda;
use bmq_codec::compression::Inflater;
use bmq_codec::schema::Style;
use bmq_codec::{
    AppData, Bmq, Body, Contents, CorrelationId, CrcScope, DecodeError, Dialect, Frame, Kind, Message,
    MessageGuid, MessageOption, Messages, Options, Properties, PropertyValue, PutMessage, Rda, Strictness,
};
use web_common::{Decode, END, Fault, ITEM, Tape};

/// Starts the option with the group id. Sub-queues start with `ITEM`.
const GROUP_ID: u32 = 3;

/// Decodes the events of one call.
pub(crate) struct Decoder {
    dialect: Dialect,
    /// The limit for the inflated messages of an event together.
    max_inflated: usize,
    /// Created for the first compressed message of an event, because that takes time.
    inflater: Option<Box<Inflater>>,
}

impl Decode for Decoder {
    type Header = Bmq;

    fn frame(&mut self, frame: Frame<'_>, tape: &mut Tape) {
        if let Some(inflater) = &mut self.inflater {
            inflater.set_budget(self.max_inflated);
        }
        tape.attempt(|tape| self.event(frame, tape));
    }
}

impl Decoder {
    pub(crate) const fn new(dialect: Dialect, max_inflated: usize) -> Self {
        Self { dialect, max_inflated, inflater: None }
    }

    fn event(&mut self, frame: Frame<'_>, tape: &mut Tape) -> Result<(), Fault> {
        let event = frame.decode()?;
        let strictness = match self.dialect {
            Dialect::Official => Strictness::Official,
            Dialect::NodeSdk => Strictness::Lenient,
        };
        tape.put([ITEM, event.event_type().0.into()]);
        match event.body_with(strictness)? {
            Body::Put(messages) => each_message(messages, tape, |message, tape| {
                self.message(&message, tape)?;
                self.check_crc(&message)?;
                tape.put([message.correlation_id().map_or(0, CorrelationId::get)]);
                Ok(())
            }),
            Body::Push(messages) => {
                each_message(messages, tape, |message, tape| self.message(&message, tape))
            }
            Body::Ack(items) => {
                for ack in items.iter() {
                    address(ack.queue_id, ack.guid, tape);
                    tape.put([ack.status.0.into(), ack.correlation_id.map_or(0, CorrelationId::get)]);
                }
                tape.put([END]);
            }
            Body::Confirm(items) => {
                for item in items.iter() {
                    address(item.queue_id, item.guid, tape);
                    tape.put([item.sub_queue_id]);
                }
                tape.put([END]);
            }
            Body::Reject(items) => {
                for item in items.iter() {
                    address(item.queue_id, item.guid, tape);
                    tape.put([item.sub_queue_id]);
                }
                tape.put([END]);
            }
            Body::Control(schema) | Body::Authentication(schema) => {
                let mut space = Vec::new();
                let json =
                    schema.message(&mut space, &mut |_| {})?.to_json_styled(Style::ShownWithSecrets)?;
                tape.put([schema.encoding().0.into()]);
                tape.bytes(json.as_bytes());
            }
            Body::HeartbeatReq | Body::HeartbeatRsp => {}
            _ => tape.bytes(event.body_bytes()),
        }
        Ok(())
    }

    fn check_crc(&self, message: &PutMessage<'_>) -> Result<(), DecodeError> {
        if self.dialect == Dialect::NodeSdk && message.crc_scope() != CrcScope::Mismatch {
            return Ok(());
        }
        message.crc_finding().map_or(Ok(()), Err)
    }

    #[inline(always)]
    fn message<K: Kind>(&mut self, message: &Message<'_, K>, tape: &mut Tape) -> Result<(), DecodeError> {
        let contents = match message.app_bytes().split(self.dialect)? {
            AppData::Plain { properties, payload } => Contents { properties, payload },
            compressed => {
                let limit = self.max_inflated;
                compressed.inflate(self.inflater.get_or_insert_with(|| inflater(limit)), limit)?
            }
        };
        address(message.queue_id(), message.guid(), tape);
        let (flags, _) = K::bits(message.flags());
        tape.put([flags.into(), message.compression().0.into(), message.schema_id().0.into()]);
        tape.bytes(contents.payload);
        if let Some(list) = contents.properties {
            properties(list, tape);
        }
        tape.put([END]);
        if !message.options().is_empty() {
            options(message.options(), tape)?;
        }
        tape.put([END]);
        Ok(())
    }
}

fn inflater(budget: usize) -> Box<Inflater> {
    let mut inflater = Box::new(Inflater::new());
    inflater.set_budget(budget);
    inflater
}

/// Writes the messages of a PUT or PUSH event. A malformed one becomes a fault, and the others stay.
#[inline(always)]
fn each_message<'a, K: Kind>(
    mut messages: Messages<'a, K>,
    tape: &mut Tape,
    mut write: impl FnMut(Message<'a, K>, &mut Tape) -> Result<(), DecodeError>,
) {
    for index in 0.. {
        let mut start = messages.clone();
        let Some(message) = messages.next() else { break };
        let is_written = tape.attempt(|tape| {
            message
                .and_then(|message| write(message, tape))
                .map_err(|error| Fault::from(error).in_item(index))
        });
        if !is_written {
            let ids = start.skip_malformed();
            malformed_ids(ids, tape);
            // The iterator ends at wrong padding, for example. But the peer waits for all its messages.
            if ids.is_some() {
                messages = start;
            }
        }
    }
    tape.put([END]);
}

/// Writes the ids with which a malformed message can be answered, or `END` if its header has none.
#[cold]
fn malformed_ids(ids: Option<(u32, MessageGuid)>, tape: &mut Tape) {
    let Some((queue_id, guid)) = ids else { return tape.put([END]) };
    address(queue_id, guid, tape);
    let [a, b, c, d, ..] = guid.0;
    let correlation_id = CorrelationId::new(u32::from_be_bytes([a, b, c, d]));
    tape.put([correlation_id.filter(|&id| MessageGuid::from(id) == guid).map_or(0, CorrelationId::get)]);
}

/// Starts a message of any kind.
#[inline(always)]
fn address(queue_id: u32, guid: MessageGuid, tape: &mut Tape) {
    let guid = u128::from_be_bytes(guid.0);
    tape.put([ITEM, queue_id, (guid >> 96) as u32, (guid >> 64) as u32, (guid >> 32) as u32, guid as u32]);
}

fn properties(properties: Properties<'_>, tape: &mut Tape) {
    for property in properties {
        tape.put([ITEM]);
        tape.bytes(property.name());
        tape.put([property.value().property_type().0.into()]);
        let number: i64 = match property.value() {
            PropertyValue::Bool(value) => value.into(),
            PropertyValue::Char(value) => value.into(),
            PropertyValue::Short(value) => value.into(),
            PropertyValue::Int32(value) => value.into(),
            PropertyValue::Int64(value) => value,
            _ => {
                tape.bytes(property.raw());
                continue;
            }
        };
        tape.long(number.cast_unsigned());
    }
}

fn options(options: Options<'_>, tape: &mut Tape) -> Result<(), DecodeError> {
    for option in options {
        match option?.value()? {
            MessageOption::SubQueueInfosPacked(rda) => sub_queue(0, Some(rda), tape),
            MessageOption::SubQueueInfos(infos) => {
                infos.iter().for_each(|info| sub_queue(info.id, Some(info.rda), tape));
            }
            MessageOption::SubQueueIdsOld(infos) => {
                infos.iter().for_each(|info| sub_queue(info.id, None, tape))
            }
            MessageOption::MsgGroupId(id) => {
                tape.put([GROUP_ID]);
                tape.bytes(id);
            }
            _ => {}
        }
    }
    Ok(())
}

fn sub_queue(id: u32, attempts: Option<Rda>, tape: &mut Tape) {
    let form = match attempts {
        None => rda::ABSENT,
        Some(attempts) if attempts.is_unlimited() => rda::UNLIMITED,
        Some(attempts) if attempts.is_potentially_poisonous() => rda::POISONOUS,
        Some(_) => rda::LIMITED,
    };
    tape.put([ITEM, id, form.into(), attempts.and_then(Rda::counter).unwrap_or(0).into()]);
}
