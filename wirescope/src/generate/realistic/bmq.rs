//! The values of BlazingMQ's official clients and brokers.

use super::{CITIES, NOW_SECONDS, QUEUES, Seed, Wanted, number, order, walk};
use crate::hex;
use bmq_codec::Dialect;
use serde_json::{Map, Value, json};

/// The domains of the broker's example configuration, which mini-broker also has.
const DOMAIN: &str = "bmq.test.mem.priority";
const FAN_OUT_DOMAIN: &str = "bmq.test.mem.fanout";
const APPS: [&str; 3] = ["foo", "bar", "baz"];

const REFUSALS: [&str; 4] = ["LIMIT_MESSAGES", "LIMIT_BYTES", "STORAGE_FAILURE", "NOT_READY"];

/// The members that have an enum, unless they are objects. A line shows a value without a name as a number.
const ENUMS: [&str; 3] = ["status", "replicaDataType", "storageSyncResponseType"];

/// The messages of CONTROL events that need no request id.
const WITHOUT_ID: [&str; 4] = ["clientIdentity", "brokerResponse", "placeHolder", "clusterMessage"];

/// Returns false if the message has an enum value without a name.
pub(super) fn rewrite(
    kind: &str,
    message: &mut Map<String, Value>,
    wanted: &Wanted,
    seed: &mut Seed,
) -> bool {
    if let Some(Value::Array(items)) = message.get_mut("messages")
        && matches!(kind, "PUT" | "PUSH" | "ACK" | "CONFIRM" | "REJECT")
    {
        items.fill_with(|| item(kind, wanted, seed));
        return true;
    }
    // The encoder computes the checksum of the new values.
    message.remove("crc32c");
    if let Some(Value::Object(control)) = message.get_mut("control")
        && kind == "CONTROL"
        && !WITHOUT_ID.iter().any(|name| control.contains_key(*name))
    {
        control.insert("rId".into(), 1.into());
    }
    let mut is_known = true;
    walk(message, &mut |name, old| {
        is_known &= !(ENUMS.contains(&name) && old.is_number());
        member(name, old, seed)
    });
    is_known
}

/// Returns one message of a PUT, PUSH, ACK, CONFIRM or REJECT event.
fn item(kind: &str, wanted: &Wanted, seed: &mut Seed) -> Value {
    // The first two bits are the version, 1.
    let guid = format!("40{}", hex::encode(&seed.bytes(15)).to_uppercase());
    // The Node.js SDK makes no GUIDs.
    let correlation_id = if wanted.dialect == Dialect::NodeSdk { number(seed) } else { 0 };
    let mut item = if matches!(kind, "PUT" | "PUSH") { contents(wanted, seed) } else { json!({}) };
    item["queueId"] = seed.below(8).into();
    item["guid"] = guid.into();
    match kind {
        "PUT" => {
            item["flags"] = json!(["ACK_REQUESTED"]);
            if correlation_id != 0 {
                item["guid"] = format!("{correlation_id:08X}{:024}", 0).into();
            }
        }
        "PUSH" => item["options"] = json!([{ "type": "SUB_QUEUE_IDS_OLD", "ids": [number(seed)] }]),
        "ACK" => {
            item["status"] = if seed.below(4) > 0 { "SUCCESS" } else { seed.pick(&REFUSALS) }.into();
            item["correlationId"] = correlation_id.into();
        }
        _ => item["subQueueId"] = seed.below(2).into(),
    }
    item
}

/// Returns the properties and the payload of a PUT or PUSH message.
fn contents(wanted: &Wanted, seed: &mut Seed) -> Value {
    let mut properties = vec![
        json!({ "name": "city", "type": "STRING", "value": seed.pick(&CITIES) }),
        json!({ "name": "createdAt", "type": "INT64", "value": NOW_SECONDS * 1000 }),
        json!({ "name": "express", "type": "BOOL", "value": seed.below(2) == 0 }),
        json!({ "name": "grade", "type": "CHAR", "value": "41" }),
        json!({ "name": "größe", "type": "SHORT", "value": number(seed) }),
        json!({ "name": "quantity", "type": "INT32", "value": number(seed) }),
        json!({ "name": "trace", "type": "BINARY", "value": hex::encode(&seed.bytes(8)) }),
    ];
    let has_properties = seed.below(2) == 0;
    properties.retain(|_| has_properties && seed.below(2) == 0);
    // Clients compress only payloads of 1 KiB or more.
    let is_long = seed.below(4) == 0;
    let payload = if is_long { (0..50).map(|_| order(seed)).collect() } else { order(seed) };
    let (dialect, style) =
        if wanted.dialect == Dialect::NodeSdk { ("node-sdk", "old") } else { ("official", "new") };
    let mut contents = json!({
        "compression": if is_long { "ZLIB" } else { "NONE" },
        "payload": hex::encode(payload.to_string().as_bytes()),
        "dialect": dialect,
    });
    if !properties.is_empty() || wanted.properties.is_some() {
        contents["schemaId"] = 1.into();
        contents["style"] = style.into();
        contents["properties"] = properties.into();
    }
    contents
}

/// Returns the new value of a member of a control message, or of an event between brokers.
fn member(name: &str, old: &Value, seed: &mut Seed) -> Option<Value> {
    Some(match name {
        "clientIdentity" => identity("E_TCPCLIENT", "orders-service", seed),
        "brokerResponse" => json!({
            "result": { "category": "E_SUCCESS", "code": 0, "message": "" },
            "brokerVersion": 999_999,
            "protocolVersion": 1,
            "brokerIdentity": identity("E_TCPBROKER", "bmqbrkr", seed),
        }),
        "authenticationRequest" => json!({ "mechanism": "BASIC", "data": hex::encode(b"guest:guest") }),
        "authenticationResponse" => json!({
            "status": { "category": "E_SUCCESS", "code": 0, "message": "" },
            "lifetimeMs": 600_000,
        }),
        "status" if old.is_object() => {
            json!({ "category": seed.pick(&["E_REFUSED", "E_TIMEOUT", "E_NOT_READY"]), "code": -1, "message": "the request failed" })
        }
        "handleParameters" => handle(seed),
        "routingConfiguration" => json!({ "flags": 2 }),
        "deduplicationTimeMs" => 300_000.into(),
        "streamParameters" if old.get("subscriptions").is_some() => subscriptions(seed),
        "streamParameters" => window(seed),
        "uri" | "queueUri" => format!("bmq://{DOMAIN}/{}", seed.pick(&QUEUES)).into(),
        "domain" => DOMAIN.into(),
        "appIds" | "addedAppIds" | "removedAppIds" => {
            let apps = APPS.iter().take(old.as_array()?.len());
            apps.map(|app| json!({ "appId": app, "appKey": key(seed) })).collect()
        }
        "appId" => seed.pick(&APPS).into(),
        "key" | "queueKey" => key(seed).into(),
        "clusterName" => "local".into(),
        "command" => "HELP".into(),
        "text" => "This process responds to the following commands".into(),
        "timestamp" => NOW_SECONDS.into(),
        "qId" | "partitionId" => seed.below(8).into(),
        "version" => 1.into(),
        _ if old.is_number() => number(seed).into(),
        _ => return None,
    })
}

/// Returns the key by which brokers know a queue or an application.
fn key(seed: &mut Seed) -> String {
    hex::encode(&seed.bytes(5))
}

fn identity(client_type: &str, process: &str, seed: &mut Seed) -> Value {
    let client_id = hex::encode(&seed.bytes(6)).to_uppercase();
    json!({
        "protocolVersion": 1,
        "clientType": client_type,
        "processName": process,
        "pid": number(seed),
        "hostName": "localhost",
        "features": "PROTOCOL_ENCODING:BER,JSON;MPS:MESSAGE_PROPERTIES_EX",
        "guidInfo": { "clientId": client_id, "nanoSecondsFromEpoch": NOW_SECONDS * 1_000_000_000 },
    })
}

/// Returns the parameters of a producer, a consumer, or an application of a fan-out queue.
fn handle(seed: &mut Seed) -> Value {
    const READ: u64 = 2;
    const WRITE_WITH_ACK: u64 = 4 | 8;
    let queue = seed.pick(&QUEUES);
    let id = seed.below(8);
    let uri = format!("bmq://{DOMAIN}/{queue}");
    match seed.below(3) {
        0 => json!({ "uri": uri, "qId": id, "flags": WRITE_WITH_ACK, "writeCount": 1 }),
        1 => json!({ "uri": uri, "qId": id, "flags": READ, "readCount": 1 }),
        _ => {
            let app = seed.pick(&APPS);
            let uri = format!("bmq://{FAN_OUT_DOMAIN}/{queue}?id={app}");
            json!({ "uri": uri, "qId": id, "subIdInfo": { "subId": 1, "appId": app }, "flags": READ, "readCount": 1 })
        }
    }
}

fn subscriptions(seed: &mut Seed) -> Value {
    let (version, text) = seed.pick(&[
        ("E_UNDEFINED", ""),
        ("E_VERSION_1", "quantity > 10"),
        ("E_VERSION_1", r#"express && city == "London""#),
    ]);
    let expression = json!({ "version": version, "text": text });
    json!({ "subscriptions": [{ "sId": number(seed), "expression": expression, "consumers": [window(seed)] }] })
}

fn window(seed: &mut Seed) -> Value {
    json!({
        "maxUnconfirmedMessages": number(seed),
        "maxUnconfirmedBytes": 32 << 20,
        "consumerPriority": seed.below(3),
        "consumerPriorityCount": 1,
    })
}
