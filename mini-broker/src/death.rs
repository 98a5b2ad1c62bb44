//! The headers with which MessageX tells the history of a dead letter.

use anyhow::{Context, Result};
use bridge_codec::Timestamp;
use mx_codec::json::{Kind, Object, RawBuf};
use serde_json::json;

/// The only reason that the MessageX broker has.
const REASON: &str = "max-delivery-count";

/// The names of the headers, in the order in which they are added.
const NAMES: [&str; 4] = ["x-death", "x-first-death-queue", "x-last-death-queue", "x-last-death-reason"];

/// A move of a message to a dead-letter queue.
#[derive(Clone)]
pub struct Death {
    /// The name of the queue that gave up the message.
    pub queue: String,
    /// How often that queue delivered it.
    pub deliveries: u32,
    /// When it moved.
    pub time: Timestamp,
}

/// Returns the headers with those about the deaths, or `None` if there was no death.
///
/// A worker may publish a dead letter again, so the history continues the one in `headers`.
pub fn headers_after(deaths: &[Death], headers: Object<'_>) -> Result<Option<RawBuf>> {
    let (Some(first), Some(last)) = (deaths.first(), deaths.last()) else { return Ok(None) };
    let mut history = Vec::new();
    if let Some(earlier) = headers.get("x-death").filter(|earlier| earlier.kind() == Kind::Array) {
        let earlier = earlier.as_str();
        let items = earlier[1..earlier.len() - 1].trim();
        if !items.is_empty() {
            history.push(items.to_owned());
        }
    }
    for Death { queue, deliveries, time } in deaths {
        let time = format!("{time:.3}");
        history
            .push(json!({"queue": queue, "reason": REASON, "count": deliveries, "time": time}).to_string());
    }
    let first_queue = headers.get("x-first-death-queue").filter(|queue| !queue.is_null());
    let values = [
        format!("[{}]", history.join(",")),
        first_queue.map_or_else(|| json!(first.queue).to_string(), |queue| queue.as_str().to_owned()),
        json!(last.queue).to_string(),
        json!(REASON).to_string(),
    ];
    // The other members are copied as text, because a parser would round their numbers, and replace half a surrogate pair.
    let mut members = Vec::new();
    let mut rest = headers.as_str();
    for member in headers.members() {
        let end = rest.substr_range(member.value.as_str()).context("a header is outside of its object")?.end;
        if !NAMES.iter().any(|name| member.name == **name) {
            members.push(rest[..end].trim_start_matches(|char| char != '"').to_owned());
        }
        rest = &rest[end..];
    }
    members.extend(NAMES.iter().zip(values).map(|(name, value)| format!("\"{name}\":{value}")));
    Ok(Some(RawBuf::new(format!("{{{}}}", members.join(",")))?))
}
