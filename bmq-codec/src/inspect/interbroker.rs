//! The fields of the events between brokers.

use super::{Furthest, bytes, rest};
use crate::header;
use crate::interbroker::{ClusterStateRecord, Record, Records};
use crate::names::{event as event_at, interbroker as at};
use crate::schema::Listener;
use codec_common::DecodeError;
use codec_common::inspect::{Value, Visitor};
use codec_common::invariant::certain;

/// Visits messages, which begin at `start`.
pub(super) fn records<'a, R: Record<'a>>(
    messages: Records<'a, R>,
    start: usize,
    visitor: &mut dyn Visitor,
) -> Result<(), DecodeError> {
    visitor.enter(&event_at::MESSAGES, start, Some(0));
    let mut end = start;
    for message in messages {
        let message = message?;
        let raw = message.raw();
        visitor.enter(&event_at::MESSAGES, raw.offset, None);
        header::inspect(R::LAYOUT, raw.header(), raw.offset, visitor);
        bytes(visitor, R::DATA, raw.offset.saturating_add(raw.header_len), raw.body());
        end = raw.offset.saturating_add(raw.bytes.len());
        visitor.leave(end);
    }
    visitor.leave(end);
    Ok(())
}

pub(super) fn cluster_state(
    record: &ClusterStateRecord<'_>,
    visitor: &mut dyn Visitor,
) -> Result<(), DecodeError> {
    let (start, len) = (record.offset(), record.header_len());
    header::inspect(ClusterStateRecord::FIELDS, certain(record.bytes().get(..len)), start, visitor);
    let body_at = start.saturating_add(len);
    let mut seen = Furthest { visitor, end: 0 };
    record.listen(&mut Listener { visitor: Some(&mut seen), findings: None })?;
    let seen = seen.end;
    let padding_at = body_at.saturating_add(record.body().len());
    rest(visitor, &at::PADDING, padding_at, seen, record.padding());
    let end = start.saturating_add(record.bytes().len());
    visitor.value(&at::CRC, end.saturating_sub(4)..end, Value::Unsigned(record.crc32c().into()));
    Ok(())
}
