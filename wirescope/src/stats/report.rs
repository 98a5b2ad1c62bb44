//! Statistics as JSON. `docs/inspector/stats.md` describes the members.

use super::queue::Row;
use super::{Connection, Extent, Kind, Period, Spread, Stats};
use crate::pairing::{Summary, seconds};
use crate::protocol::Protocol;
use serde_json::{Value, json};

impl Stats {
    /// Returns all counts as one JSON object.
    #[must_use]
    pub fn json(&self) -> Value {
        let mut sizes = Spread::default();
        self.kinds().for_each(|(_, _, kind)| sizes.merge(&kind.sizes));
        let time = self.period.map(|Period { from, until }| {
            json!({ "first": from.to_string(), "last": until.to_string(), "seconds": seconds(until.since(from)) })
        });
        let types = self.kinds().map(|(protocol, name, kind)| self.kind_json(protocol, name, kind));
        without_nulls(json!({
            "frames": self.frames,
            "bytes": self.bytes,
            "unread": self.unread,
            "messages": self.messages,
            "payload": extent(&self.payloads),
            "errors": self.errors,
            "findings": self.findings,
            "sizes": sizes.json(number),
            "time": time,
            "rate": self.rate(self.frames, self.bytes.into()).map(rate),
            "types": types.collect::<Value>(),
            "queues": self.sorted_queues().into_iter().map(queue).collect::<Value>(),
            "reasons": self.reason_list().collect::<Value>(),
            "connections": self.connection_list().map(connection).collect::<Value>(),
            "pairs": self.pairing.summary().iter().map(pairs).collect::<Value>(),
        }))
    }

    /// Returns frames and bytes per second, if there are two different times.
    pub(super) fn rate(&self, frames: u64, bytes: u128) -> Option<(f64, f64)> {
        let nanos = self.period?.until.since(self.period?.from);
        let rate = |count: u128| count as f64 / (nanos as f64 / 1e9);
        (nanos > 0).then(|| (rate(frames.into()), rate(bytes)))
    }

    /// Returns the types by protocol. Those with the most bytes are first.
    pub(super) fn kinds(&self) -> impl Iterator<Item = (Protocol, Option<&str>, &Kind)> {
        Protocol::ALL.iter().zip(&self.types).flat_map(|(protocol, kinds)| {
            let mut kinds = kinds.sorted();
            kinds.sort_by_key(|(_, kind)| std::cmp::Reverse(kind.sizes.sum()));
            kinds.into_iter().map(|(name, kind)| (*protocol, name, kind))
        })
    }

    /// Returns the queues with messages. Those with the most messages are first.
    pub(super) fn sorted_queues(&self) -> Vec<&Row> {
        let mut rows: Vec<_> = self.queues.rows.iter().filter(|row| !row.types.is_empty()).collect();
        rows.sort_by_key(|row| {
            std::cmp::Reverse(row.types.iter().map(|(_, messages, _)| messages).sum::<u64>())
        });
        rows.extend(self.queues.other.as_deref());
        rows
    }

    /// Returns the directions of connections.
    pub(super) fn connection_list(
        &self,
    ) -> impl Iterator<Item = (Option<u64>, Option<&'static str>, &Connection)> {
        let any = self.connections.keys().any(|place| *place != (None, None));
        let all = self.connections.iter().filter(move |_| any);
        all.map(|((conn, dir), counts)| (*conn, dir.map(crate::Direction::name), counts))
    }

    fn reason_list(&self) -> impl Iterator<Item = Value> {
        let errors = self.reasons[0].sorted().into_iter().map(|(name, count)| {
            let (layer, reason) = name.and_then(|name| name.split_once(' ')).unwrap_or(("other", "other"));
            json!({ "kind": "error", "layer": layer, "reason": reason, "count": count })
        });
        let findings = self.reasons[1].sorted().into_iter().map(
            |(name, count)| json!({ "kind": "finding", "reason": name.unwrap_or("other"), "count": count }),
        );
        errors.chain(findings)
    }

    fn kind_json(&self, protocol: Protocol, name: Option<&str>, kind: &Kind) -> Value {
        let names = kind.names.sorted().into_iter();
        let names: Vec<_> =
            names.map(|(name, count)| json!({ "name": name.unwrap_or("other"), "count": count })).collect();
        without_nulls(json!({
            "protocol": protocol.name(),
            "type": name.unwrap_or("other"),
            "frames": kind.sizes.count(),
            "bytes": u64::try_from(kind.sizes.sum()).unwrap_or(u64::MAX),
            "sizes": kind.sizes.json(number),
            "messages": kind.messages,
            "payload": extent(&kind.payloads),
            "errors": kind.errors,
            "findings": kind.findings,
            "rate": self.rate(kind.sizes.count(), kind.sizes.sum()).map(rate),
            "names": (!names.is_empty()).then_some(names),
        }))
    }
}

fn rate((frames, bytes): (f64, f64)) -> Value {
    json!({ "frames": frames, "bytes": bytes })
}

/// Returns a number, as an integer if it is one.
fn number(value: f64) -> Value {
    if value.fract() == 0.0 && (0.0..9e15).contains(&value) { json!(value as u64) } else { json!(value) }
}

fn extent(extent: &Extent) -> Value {
    let Extent { count, sum, min, max } = *extent;
    let sum = u64::try_from(sum).unwrap_or(u64::MAX);
    json!({ "count": count, "bytes": sum, "min": min, "mean": number(extent.mean()), "max": max })
}

fn queue(row: &Row) -> Value {
    let types = row.types.iter().map(|(kind, messages, payloads)| {
        json!({ "type": **kind, "messages": messages, "payload": extent(payloads) })
    });
    without_nulls(json!({
        "protocol": row.protocol.map(Protocol::name),
        "queue": row.name,
        "conn": row.number.and_then(|(conn, _)| conn),
        "queueId": row.number.map(|(_, id)| id),
        "others": row.protocol.is_none().then_some(true),
        "types": types.collect::<Value>(),
    }))
}

fn connection((conn, dir, counts): (Option<u64>, Option<&'static str>, &Connection)) -> Value {
    without_nulls(json!({
        "conn": conn,
        "dir": dir,
        "protocols": counts.protocols.iter().map(|protocol| protocol.name()).collect::<Value>(),
        "frames": counts.frames,
        "bytes": counts.bytes,
        "messages": counts.messages,
        "errors": counts.errors,
        "findings": counts.findings,
    }))
}

fn without_nulls(mut json: Value) -> Value {
    if let Value::Object(members) = &mut json {
        members.retain(|_, value| !value.is_null());
    }
    json
}

fn pairs(summary: &Summary) -> Value {
    without_nulls(json!({
        "protocol": summary.protocol,
        "kind": summary.kind,
        "pairs": summary.pairs,
        "unanswered": summary.unanswered,
        "unasked": summary.unasked,
        "latency": (summary.latency.count() > 0).then(|| summary.latency.json(|nanos| json!(nanos / 1e9))),
    }))
}
