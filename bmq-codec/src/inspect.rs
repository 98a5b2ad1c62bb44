//! Which bytes of an event belong to which field.

mod interbroker;

pub use codec_common::inspect::{Value, Visitor};

use crate::event::{Body, Event, EventHeader, SchemaEvent};
use crate::header;
use crate::interbroker::ReplicationReceipt;
use crate::items::{ITEM_LEN, Item, Items};
use crate::message::{AppBytes, AppData, Dialect, Kind, Message, Messages, Strictness};
use crate::names::{event as event_at, message as at, option as option_at};
use crate::options::{MessageOption, OptionView, SubQueueInfos};
use crate::properties::{Properties, PropertyValue};
use codec_common::invariant::certain;
use codec_common::{DecodeError, FieldRef};
use core::ops::Range;

/// Splits the application data of a message: see [`Event::inspect_with`].
pub type SplitAppData = for<'a> fn(AppBytes<'a>) -> Result<AppData<'a>, DecodeError>;

impl Event<'_> {
    /// Visits the fields of the event, each with its range of bytes, in the order of the bytes.
    ///
    /// # Errors
    /// The first error in the event, after visiting the fields before it.
    pub fn inspect(&self, strictness: Strictness, visitor: &mut dyn Visitor) -> Result<(), DecodeError> {
        self.inspect_with(strictness, |data| data.split(Dialect::Official), visitor)
    }

    /// Visits the fields of the event. `split` says how to read the application data of each message, for example by the
    /// rules of another [`Dialect`].
    ///
    /// # Errors
    /// The first error in the event, after visiting the fields before it.
    pub fn inspect_with(
        &self,
        strictness: Strictness,
        split: SplitAppData,
        visitor: &mut dyn Visitor,
    ) -> Result<(), DecodeError> {
        let start = self.body_offset();
        visitor.enter(&event_at::HEADER, 0, None);
        header::inspect(EventHeader::FIELDS, certain(self.bytes().get(..start)), 0, visitor);
        visitor.leave(start);
        visitor.enter(&event_at::MESSAGE, start, None);
        match self.body_with(strictness)? {
            Body::Put(messages) => walk_messages(messages, start, split, visitor)?,
            Body::Push(messages) => walk_messages(messages, start, split, visitor)?,
            Body::Ack(items) => walk_items(&items, visitor),
            Body::Confirm(items) => walk_items(&items, visitor),
            Body::Reject(items) => walk_items(&items, visitor),
            Body::Control(schema) | Body::Elector(schema) | Body::Authentication(schema) => {
                walk_schema(&schema, visitor)?;
            }
            Body::HeartbeatReq | Body::HeartbeatRsp => {
                filler(visitor, &event_at::BODY, start, self.body_bytes())
            }
            Body::ClusterState(record) => interbroker::cluster_state(&record, visitor)?,
            Body::Storage(messages) | Body::PartitionSync(messages) => {
                interbroker::records(messages, start, visitor)?;
            }
            Body::Recovery(messages) => interbroker::records(messages, start, visitor)?,
            Body::ReplicationReceipt(_) => {
                header::inspect(ReplicationReceipt::FIELDS, self.body_bytes(), start, visitor);
            }
            Body::Unknown(body) => filler(visitor, &event_at::BODY, start, body),
        }
        visitor.leave(self.bytes().len());
        Ok(())
    }
}

/// Visits bytes, unless there are none.
fn bytes(visitor: &mut dyn Visitor, at: FieldRef, offset: usize, bytes: &[u8]) {
    if !bytes.is_empty() {
        visitor.value(at, offset..offset.saturating_add(bytes.len()), Value::Bytes(bytes));
    }
}

/// Visits bytes without a meaning, unless there are none.
fn filler(visitor: &mut dyn Visitor, at: FieldRef, offset: usize, bytes: &[u8]) {
    if !bytes.is_empty() {
        visitor.value(at, offset..offset.saturating_add(bytes.len()), Value::Filler(bytes));
    }
}

fn walk_schema(schema: &SchemaEvent<'_>, visitor: &mut dyn Visitor) -> Result<(), DecodeError> {
    let mut seen = Furthest { visitor, end: 0 };
    schema.inspect(&mut seen)?;
    let end = seen.end;
    rest(
        visitor,
        &event_at::PADDING,
        schema.offset().saturating_add(schema.body().len()),
        end,
        schema.padding(),
    );
    Ok(())
}

/// Visits the padding that starts at `start`. A message may end after that, at `seen`, if its last bytes look like padding.
fn rest(visitor: &mut dyn Visitor, at: FieldRef, start: usize, seen: usize, padding: &[u8]) {
    let padding = padding.get(seen.saturating_sub(start)..).unwrap_or_default();
    filler(visitor, at, start.max(seen), padding);
}

/// Passes on all fields and remembers the end of the last one.
struct Furthest<'v> {
    visitor: &'v mut dyn Visitor,
    end: usize,
}

impl Visitor for Furthest<'_> {
    fn value(&mut self, at: FieldRef, span: Range<usize>, value: Value<'_>) {
        self.end = self.end.max(span.end);
        self.visitor.value(at, span, value);
    }

    fn enter(&mut self, at: FieldRef, offset: usize, first: Option<usize>) {
        self.visitor.enter(at, offset, first);
    }

    fn leave(&mut self, offset: usize) {
        self.end = self.end.max(offset);
        self.visitor.leave(offset);
    }
}

fn walk_items<T: Item>(items: &Items<'_, T>, visitor: &mut dyn Visitor) {
    let header = items.header_bytes();
    let start = items.offset().saturating_sub(header.len());
    header::inspect(Items::<T>::FIELDS, header, start, visitor);
    visitor.enter(&event_at::MESSAGES, items.offset(), Some(0));
    let mut offset = items.offset();
    for item in items.raw() {
        let end = offset.saturating_add(item.len());
        if item.len() < ITEM_LEN {
            // Some of the fields are missing.
            bytes(visitor, &event_at::MESSAGES, offset, item);
        } else {
            visitor.enter(&event_at::MESSAGES, offset, None);
            header::inspect(T::LAYOUT, item, offset, visitor);
            visitor.leave(end);
        }
        offset = end;
    }
    visitor.leave(offset);
}

fn walk_messages<K: Kind>(
    messages: Messages<'_, K>,
    start: usize,
    split: SplitAppData,
    visitor: &mut dyn Visitor,
) -> Result<(), DecodeError> {
    let mut end = start;
    visitor.enter(&event_at::MESSAGES, start, Some(0));
    for message in messages {
        let message = message?;
        visitor.enter(&event_at::MESSAGES, message.offset(), None);
        header::inspect(K::FIELDS, message.header(), message.offset(), visitor);
        walk_options(&message, visitor)?;
        walk_app_data(message.app_bytes(), split, visitor)?;
        filler(visitor, &at::PADDING, message.app_data_range().end, message.padding());
        end = message.offset().saturating_add(message.bytes().len());
        visitor.leave(end);
    }
    visitor.leave(end);
    Ok(())
}

fn walk_options<K: Kind>(message: &Message<'_, K>, visitor: &mut dyn Visitor) -> Result<(), DecodeError> {
    let options = message.options();
    if options.is_empty() {
        return Ok(());
    }
    visitor.enter(&at::OPTIONS, message.offset().saturating_add(message.header().len()), Some(0));
    for option in options {
        let option = option?;
        visitor.enter(&at::OPTIONS, option.offset(), None);
        let header = certain(option.bytes().get(..OptionView::HEADER_LEN));
        header::inspect(OptionView::FIELDS, header, option.offset(), visitor);
        walk_option(&option, visitor)?;
        visitor.leave(option.offset().saturating_add(option.bytes().len()));
    }
    visitor.leave(message.app_data_range().start);
    Ok(())
}

fn walk_option(option: &OptionView<'_>, visitor: &mut dyn Visitor) -> Result<(), DecodeError> {
    let start = option.offset().saturating_add(OptionView::HEADER_LEN);
    match option.value()? {
        MessageOption::SubQueueInfosPacked(rda) => {
            visitor.value(
                &option_at::ENTRY_RDA,
                start.saturating_sub(1)..start,
                Value::Unsigned(rda.0.into()),
            );
        }
        MessageOption::SubQueueInfos(infos) => walk_infos(option, infos, &option_at::INFOS, visitor),
        MessageOption::SubQueueIdsOld(infos) => walk_infos(option, infos, &option_at::IDS, visitor),
        MessageOption::MsgGroupId(id) => {
            bytes(visitor, &option_at::GROUP_ID, start, id);
            let padding = certain(option.payload().get(id.len()..));
            filler(visitor, &at::PADDING, start.saturating_add(id.len()), padding);
        }
        MessageOption::Unknown(_) => bytes(visitor, &option_at::PAYLOAD, start, option.payload()),
    }
    Ok(())
}

fn walk_infos(option: &OptionView<'_>, infos: SubQueueInfos<'_>, at: FieldRef, visitor: &mut dyn Visitor) {
    let stride = option.payload().len().checked_div(infos.len()).unwrap_or(0);
    let mut offset = option.offset().saturating_add(OptionView::HEADER_LEN);
    visitor.enter(at, offset, Some(0));
    for info in infos.iter() {
        let (id_end, end) = (offset.saturating_add(4), offset.saturating_add(stride));
        let id = Value::Unsigned(info.id.into());
        if *at == option_at::IDS {
            visitor.value(at, offset..id_end, id);
        } else {
            visitor.enter(at, offset, None);
            visitor.value(&option_at::ENTRY_ID, offset..id_end, id);
            if end > id_end {
                let span = id_end..id_end.saturating_add(1);
                visitor.value(&option_at::ENTRY_RDA, span, Value::Unsigned(info.rda.0.into()));
            }
            visitor.leave(end);
        }
        offset = end;
    }
    visitor.leave(offset);
}

fn walk_app_data(
    data: AppBytes<'_>,
    split: SplitAppData,
    visitor: &mut dyn Visitor,
) -> Result<(), DecodeError> {
    match split(data)? {
        AppData::Plain { properties, payload } => {
            let offset = walk_properties(properties, data.offset, visitor);
            bytes(visitor, &at::PAYLOAD, offset, payload);
        }
        AppData::Zlib { properties, deflated, offset } => {
            walk_properties(properties, data.offset, visitor);
            bytes(visitor, &at::PAYLOAD, offset, deflated);
        }
        AppData::ZlibWithProperties { deflated, offset, .. } => {
            bytes(visitor, &at::PAYLOAD, offset, deflated);
        }
    }
    Ok(())
}

/// Visits the properties and returns the offset after them.
fn walk_properties(properties: Option<Properties<'_>>, start: usize, visitor: &mut dyn Visitor) -> usize {
    let Some(properties) = properties else { return start };
    let end = start.saturating_add(properties.bytes().len());
    visitor.enter(&at::PROPERTIES, start, Some(0));
    let mut position = start;
    for (index, property) in properties.iter().enumerate() {
        if index == 0 {
            let headers = properties.bytes().get(..property.offset().saturating_sub(start));
            bytes(visitor, &at::PROPERTY_HEADERS, start, certain(headers));
        }
        let value_at = property.offset().saturating_add(property.name().len());
        position = value_at.saturating_add(property.raw().len());
        visitor.enter(&at::PROPERTIES, property.offset(), None);
        visitor.value(&at::PROPERTY_NAME, property.offset()..value_at, Value::Text(property.name()));
        let value = match property.value() {
            PropertyValue::Bool(value) => Value::Bool(value),
            PropertyValue::Char(value) => Value::Unsigned(value.into()),
            PropertyValue::Short(value) => Value::Signed(value.into()),
            PropertyValue::Int32(value) => Value::Signed(value.into()),
            PropertyValue::Int64(value) => Value::Signed(value),
            PropertyValue::String(value) => Value::Text(value),
            PropertyValue::Binary(value) => Value::Bytes(value),
        };
        visitor.value(&at::PROPERTY_VALUE, value_at..position, value);
        visitor.leave(position);
    }
    let padding = certain(properties.bytes().get(position.saturating_sub(start)..));
    filler(visitor, &at::PADDING, position, padding);
    visitor.leave(end);
    end
}

#[cfg(test)]
#[cfg(feature = "alloc")]
mod tests;
