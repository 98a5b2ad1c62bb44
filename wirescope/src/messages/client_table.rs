//! The tables of consumers and connections, for people.

use crate::text::table::Table;
use crate::time::span;
use serde_json::Value;
use std::cmp::Reverse;

/// The title of a column, and its cell for a connection and one of its consumers.
type Column = (&'static str, fn(&Value, &Value) -> Option<String>);

const CONSUMERS: [Column; 14] = [
    ("conn", |client, _| text(&client["conn"])),
    ("address", |client, _| text(&client["address"])),
    ("queue", |_, one| text(&one["queue"]).or(text(&one["queueId"]).map(|id| format!("queue {id}")))),
    ("app", |_, one| text(&one["app"])),
    ("window", |_, one| windows(one)),
    ("deliveries", |_, one| text(&one["deliveries"])),
    ("confirmed", |_, one| text(&one["confirmed"])),
    ("stuck", |_, one| text(&one["stuck"])),
    ("most unconfirmed", |_, one| text(&one["mostUnconfirmed"])),
    ("last unconfirmed", |_, one| match (text(&one["lastUnconfirmed"])?, one["unknown"].as_u64()?) {
        (last, 0) => Some(last),
        (last, unknown) => Some(format!("{last} ({unknown} unknown)")),
    }),
    ("oldest", |_, one| duration(&one["oldestUnconfirmed"])),
    ("held back", |_, one| duration(&one["heldBack"]).filter(|_| one["heldBack"] != 0.0)),
    ("mean to confirm", |_, one| duration(&one["latency"]["mean"])),
    ("max", |_, one| duration(&one["latency"]["max"])),
];

const CONNECTIONS: [Column; 8] = [
    ("conn", |client, _| text(&client["conn"])),
    ("protocol", |client, _| text(&client["protocol"])),
    ("address", |client, _| text(&client["address"])),
    ("process", |client, _| process(client)),
    ("end", |client, _| text(&client["end"])),
    ("published", |client, _| text(&client["published"])),
    ("refused", |client, _| text(&client["refused"])),
    ("refused requests", |client, _| text(&client["refusedRequests"])),
];

/// Returns both tables for rows of [`Ledger::clients`](super::Ledger::clients), each with at most `most` rows.
pub(crate) fn client_tables(clients: &[Value], most: usize) -> String {
    let mut consumers = Vec::new();
    for client in clients {
        consumers.extend(client["consumers"].as_array().into_iter().flatten().map(|one| (client, one)));
    }
    consumers.sort_by_cached_key(|(_, consumer)| Reverse(trouble(consumer)));
    let consumers = table(&CONSUMERS, consumers.into_iter().take(most));
    let between = if consumers.is_empty() { "" } else { "\n" };
    consumers + between + &table(&CONNECTIONS, clients.iter().map(|client| (client, client)).take(most))
}

/// Ranks a consumer. The page uses the same order.
fn trouble(consumer: &Value) -> [Option<u64>; 4] {
    // In a late capture, the deliveries of a consumer that confirms nothing may all be unknown.
    let silent = if consumer["confirmed"] == 0 { consumer["unknown"].as_u64() } else { Some(0) };
    let held_back = nanos(&consumer["heldBack"]).or(Some(0));
    [consumer["stuck"].as_u64(), silent, held_back, nanos(&consumer["oldestUnconfirmed"])]
}

fn table<'v>(columns: &[Column], rows: impl Iterator<Item = (&'v Value, &'v Value)>) -> String {
    let mut table = Table::new(5, &columns.iter().map(|(title, _)| *title).collect::<Vec<_>>());
    for (client, consumer) in rows {
        columns.iter().for_each(|(_, cell)| table.text(cell(client, consumer).as_deref().unwrap_or("-")));
    }
    table.take()
}

fn process(client: &Value) -> Option<String> {
    let parts = [
        text(&client["process"]),
        text(&client["pid"]).map(|pid| format!("pid {pid}")),
        text(&client["host"]).map(|host| format!("on {host}")),
        (client["isBroker"] == true).then(|| "(broker)".into()),
    ];
    parts.into_iter().flatten().reduce(|all, part| all + " " + &part)
}

fn windows(consumer: &Value) -> Option<String> {
    let mut all: Vec<_> =
        consumer["windows"].as_array()?.iter().filter_map(|one| text(&one["messages"])).collect();
    all.dedup();
    (!all.is_empty()).then(|| all.join(", "))
}

fn nanos(seconds: &Value) -> Option<u64> {
    seconds.as_f64().map(|seconds| (seconds * 1e9).round() as u64)
}

fn duration(seconds: &Value) -> Option<String> {
    nanos(seconds).map(span)
}

fn text(value: &Value) -> Option<String> {
    value.as_str().map(str::to_owned).or(value.as_u64().map(|number| number.to_string()))
}
