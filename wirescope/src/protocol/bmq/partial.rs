//! Writes the member `partial` of an event whose end is missing.

use super::message::{self, DataMessage};
use super::{Bmq, dialect, inspect, interbroker, item, option, property};
use crate::Options;
use crate::model::Facts;
use crate::protocol::spans::EachValue;
use crate::protocol::truncated::word;
use crate::protocol::{Buffers, Decoded, FrameReader, Framing};
use crate::sink::{Sink, Values};
use bmq_codec::{
    AppBytes, Body, DecodeError, Dialect, Event, EventHeader, Item, Items, Messages, Strictness,
};
use codec_common::Reason;
use serde_json::{Map, Value};

/// Returns the name of the type of the event that the bytes begin.
pub(crate) fn kind(start: &[u8]) -> Option<&'static str> {
    Bmq::recognise(start)?;
    let header = EventHeader::from_bytes(*start.first_chunk()?);
    header.event_type.name().filter(|_| header.header_len() <= start.len())
}

/// Writes the complete `messages`. With a `stand_in`, also writes the complete members of the next one as `truncated`.
pub(crate) fn write(start: &[u8], stand_in: Option<&[u8]>, options: &Options, sink: &mut dyn Sink) {
    let cut =
        stand_in.and_then(|event| StandIn { event, captured: start.len(), options }.truncated_message());
    let end = cut.as_ref().map_or(start.len(), |cut| cut.offset.min(start.len()));
    let Some((messages, is_sound)) = complete_messages(&start[..end], options) else { return };
    sink.value("messages", messages.into());
    // `truncated` is the message that follows those in the list.
    if let Some(cut) = cut.filter(|cut| is_sound && !cut.members.is_empty()) {
        sink.value("truncated", cut.members.into());
    }
}

/// Returns the messages before the first malformed one, and true if none is malformed.
fn complete_messages(start: &[u8], options: &Options) -> Option<(Vec<Value>, bool)> {
    let event = [&u32::try_from(start.len()).ok()?.to_be_bytes(), start.get(4..)?].concat();
    let (mut reader, mut buffers, mut facts) = (Bmq, Buffers::default(), Facts::default());
    let decoded = reader.read(&event, options, &mut buffers, &mut facts)?;
    let mut members = Value::from(Values::collect(|sink| decoded.write(sink)));
    let Value::Array(mut messages) = members["message"]["messages"].take() else { return None };
    let sound = facts.items.iter().take_while(|item| !item.is_broken).count();
    messages.truncate(sound);
    Some((messages, sound == facts.items.len()))
}

/// Returns true if the lengths, names or types of a message's properties have caused an error in an event.
pub(crate) fn is_in_properties(event: &[u8], error: DecodeError) -> bool {
    let is_cause = |data: AppBytes<'_>| data.split(Dialect::Official).err() == Some(error);
    !matches!(error.reason(), Reason::Padding { .. })
        && match Event::decode(event).and_then(|event| event.body_with(Strictness::Lenient)) {
            Ok(Body::Put(messages)) => messages.flatten().any(|message| is_cause(message.app_bytes())),
            Ok(Body::Push(messages)) => messages.flatten().any(|message| is_cause(message.app_bytes())),
            _ => false,
        }
}

/// The first message of an event that lacks its end.
struct Truncated {
    offset: usize,
    members: Map<String, Value>,
}

/// An event in which filler follows the captured bytes.
struct StandIn<'a> {
    event: &'a [u8],
    captured: usize,
    options: &'a Options,
}

impl StandIn<'_> {
    fn truncated_message(&self) -> Option<Truncated> {
        match Event::decode(self.event).ok()?.body_with(self.options.strictness).ok()? {
            Body::Put(messages) => self.data_message(messages),
            Body::Push(messages) => self.data_message(messages),
            Body::Ack(items) => self.item(&items, item::ack),
            Body::Confirm(items) => self.item(&items, item::confirm),
            Body::Reject(items) => self.item(&items, item::reject),
            Body::Storage(messages) | Body::PartitionSync(messages) => {
                let message = messages.flatten().find(|one| self.lacks_end(one.offset(), one.bytes()))?;
                Some(self.header(message.offset(), &|sink| interbroker::storage(message, sink)))
            }
            Body::Recovery(messages) => {
                let message = messages.flatten().find(|one| self.lacks_end(one.offset(), one.bytes()))?;
                Some(self.header(message.offset(), &|sink| interbroker::recovery(message, sink)))
            }
            _ => None,
        }
    }

    fn lacks_end(&self, offset: usize, bytes: &[u8]) -> bool {
        offset + bytes.len() > self.captured
    }

    /// Keeps those members of a message that are named after a captured field. The others depend on the filler.
    fn header(&self, offset: usize, write: &dyn Fn(&mut dyn Sink)) -> Truncated {
        let all = Values::collect(write);
        let mut names = Vec::new();
        // An error in the filler comes after these fields.
        let _ = inspect(
            self.event,
            self.options.strictness,
            &mut EachValue(&mut |at, span, _| {
                if offset <= span.start && span.end <= self.captured {
                    names.push(at.field);
                }
            }),
        );
        // A PUT has its correlation id in the place of the GUID.
        if names.contains(&"guid") {
            names.push("correlationId");
        }
        let mut members = Map::new();
        for (name, value) in all {
            if names.contains(&name.as_str()) {
                members.insert(name, value);
            }
        }
        Truncated { offset, members }
    }

    fn item<T: Item>(&self, items: &Items<'_, T>, write: fn(T, &mut dyn Sink)) -> Option<Truncated> {
        let index = self.captured.checked_sub(items.offset())? / items.stride();
        let item = items.iter().nth(index)?;
        Some(self.header(items.offset() + index * items.stride(), &|sink| write(item, sink)))
    }

    fn data_message<K: DataMessage>(&self, messages: Messages<'_, K>) -> Option<Truncated> {
        let message = messages.flatten().find(|one| self.lacks_end(one.offset(), one.bytes()))?;
        let mut cut = self.header(message.offset(), &|sink| message::write_header(&message, None, sink));
        let mut options = Value::from(Values::collect(|sink| option::write(&message, sink)));
        let complete = message.options().take_while(|option| {
            option.as_ref().is_ok_and(|option| !self.lacks_end(option.offset(), option.bytes()))
        });
        if let (Value::Array(mut options), count @ 1..) = (options["options"].take(), complete.count()) {
            options.truncate(count);
            cut.members.insert("options".into(), options.into());
        }
        if let Some(properties) = self.properties(message.app_bytes(), K::as_put(&message).is_some()) {
            cut.members.insert("properties".into(), properties.into());
        }
        Some(cut)
    }

    /// Returns the complete properties, as far as the missing bytes cannot change how they are read.
    fn properties(&self, data: AppBytes<'_>, has_crc: bool) -> Option<Vec<Value>> {
        let area_len = 4 * (word(data.bytes, 0)? & 0x00FF_FFFF);
        let captured = self.captured.checked_sub(data.offset)?;
        let mut area = data.bytes.get(..area_len).filter(|_| data.has_properties)?.to_vec();
        // With equal bytes, two missing names of one length would be an error.
        for (at, byte) in area.iter_mut().enumerate().skip(captured) {
            *byte = at as u8;
        }
        // The last byte is the length of the padding, on which the length of the last value depends.
        let last = *area.last()?;
        let paddings = if area_len <= captured { last..=last } else { 1..=4 };
        let mut agreed: Option<Vec<Value>> = None;
        for padding in paddings {
            area[area_len - 1] = padding;
            let data = AppBytes { bytes: &area, ..data };
            for reading in dialect::possible_properties(data, has_crc, self.options).into_iter().flatten() {
                let complete = reading
                    .iter()
                    .take_while(|one| !self.lacks_end(one.offset() + one.name().len(), one.raw()));
                let mut written = Value::from(Values::collect(|sink| {
                    sink.list("properties");
                    complete.for_each(|one| property::write(one, sink));
                    sink.end();
                }));
                let Value::Array(mut list) = written["properties"].take() else { continue };
                if let Some(earlier) = &agreed {
                    list.truncate(list.iter().zip(earlier).take_while(|(one, other)| one == other).count());
                }
                agreed = Some(list);
            }
        }
        agreed.filter(|list| !list.is_empty())
    }
}
