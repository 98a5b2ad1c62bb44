//! The values of Fila's clients and servers, in both layouts.

use super::{CITIES, NOW_SECONDS, QUEUES, Seed, number, order, uuid, walk};
use crate::generate::valid::ZERO_IS_VALID;
use crate::hex;
use fila_codec::{ErrorCode, MaxFrame};
use serde_json::{Map, Value, json};

/// The lists that a peer never sends empty.
const BATCHES: [&str; 3] = ["messages", "items", "results"];

/// Returns false if the message is an empty batch.
pub(super) fn rewrite(kind: &str, message: &mut Map<String, Value>, seed: &mut Seed) -> bool {
    let code = if kind == "Error" { ErrorCode::QueueNotFound } else { ErrorCode::Ok };
    walk(message, &mut |name, old| member(name, old, code, seed));
    !BATCHES.iter().any(|name| message.get(*name).and_then(Value::as_array).is_some_and(Vec::is_empty))
}

fn member(name: &str, old: &Value, code: ErrorCode, seed: &mut Seed) -> Option<Value> {
    Some(match name {
        "error_code" | "results" if old.is_number() => code.0.into(),
        "protocol_version" | "negotiated_version" => 1.into(),
        // The first capability is credit. The change 1 sets a script.
        "client_capabilities" | "server_capabilities" | "on_enqueue_change" | "on_failure_change" => 1.into(),
        "on_enqueue_script" => "function on_enqueue(msg) return { weight = 1 } end".into(),
        "on_failure_script" => r#"function on_failure(msg) return { action = "retry" } end"#.into(),
        _ if ZERO_IS_VALID.contains(&name) => 0.into(),
        "when_key_missing" | "state" | "rebalancing" | "rebalancing_pause_ends_at" => 0.into(),
        "max_frame_size" => MaxFrame::DEFAULT.get().into(),
        "queue" | "queue_id" | "queues" | "name" | "pattern" if old.is_string() => seed.pick(&QUEUES).into(),
        "dlq_queue" => format!("{}.dlq", seed.pick(&QUEUES)).into(),
        "message_id" | "consumer_id" | "key_id" | "api_key" | "idempotency_key" => uuid(seed).into(),
        "payload" => hex::encode(order(seed).to_string().as_bytes()).into(),
        "headers" => json!([["content-type", "application/json"], ["city", seed.pick(&CITIES)]]),
        "metadata" | "ordering_key" | "dedup_key" | "values" => json!([]),
        "key" if old.is_array() => json!([]),
        "throttles" => {
            let limits = json!([{ "max_deliveries": number(seed), "window_ms": 1000 }]);
            json!([{ "name": "provider", "limits": limits, "key": [], "when_key_missing": 0 }])
        }
        "kind" => seed.pick(&["produce", "consume", "admin"]).into(),
        "addr" | "leader_addr" => "127.0.0.1:5555".into(),
        "message" => "queue not found".into(),
        "error" => "the order is incomplete".into(),
        "weight" | "attempt_count" | "redrive_count" => (1 + seed.below(3)).into(),
        "expires_at_ms" | "lease_expires_at" => ((NOW_SECONDS + 30) * 1000).into(),
        _ if name.ends_with("_at") || name.ends_with("_at_ms") => (NOW_SECONDS * 1000).into(),
        // A line has text for a fraction that is not finite.
        "tokens" | "rate_per_second" | "burst" => number(seed).into(),
        _ if old.is_number() => number(seed).into(),
        _ if old.is_string() => format!("tenant-{}", number(seed)).into(),
        _ => return None,
    })
}
