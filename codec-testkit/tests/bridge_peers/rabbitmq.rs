//! Tests with the broker RabbitMQ, and the clients pika and Qpid Proton.

use super::{NOW, awkward_messages, bridged, envelope, new_id};
use bridge_codec::{
    Amqp091Message, Amqp091Sender, AmqpHeader, AmqpMessage, AmqpReceiver, AmqpSections, AmqpSender,
    AmqpValue, Envelope, MqttPublish, Route, Rules, amqp_to_envelope, amqp091_to_envelope, envelope_to_amqp,
    envelope_to_amqp091, mqtt_to_envelope,
};
use codec_testkit::fixtures::to_hex;
use codec_testkit::peers::process::{Running, free_port, program, run, script};
use serde_json::{Value, json};
use std::process::Stdio;
use std::{env, fs};

/// Starts a broker, and runs a test with its port.
pub(crate) fn with_broker<T>(test: impl FnOnce(&str) -> T) -> T {
    with_listeners(None, test)
}

/// Like [`with_broker`]. If a port for MQTT is given, the broker also listens there.
pub(crate) fn with_listeners<T>(mqtt_port: Option<u16>, test: impl FnOnce(&str) -> T) -> T {
    let folder = tempfile::tempdir().unwrap();
    // Before version 4, AMQP 1.0 is a plugin.
    let mut plugins = String::from("rabbitmq_amqp1_0");
    if let Some(port) = mqtt_port {
        plugins.push_str(",rabbitmq_mqtt");
        // This replaces the plugin's default listener, which would accept connections from other machines.
        let listener = format!("mqtt.listeners.tcp.default = 127.0.0.1:{port}\n");
        fs::write(folder.path().join("CONFIG_FILE.conf"), listener).unwrap();
    }
    fs::write(folder.path().join("ENABLED_PLUGINS_FILE"), format!("[{plugins}].")).unwrap();
    // The server's script looks for Erlang in `PATH`.
    let bin = env::var("PEERS_RABBITMQ").unwrap_or_else(|_| "/usr/lib/rabbitmq/bin".into());
    let path = format!("{bin}:{}", env::var("PATH").unwrap());
    // Erlang would start its port mapper as a daemon, which outlives the test.
    let mapper_port = free_port();
    let mut mapper = Running::start(program(&bin, "epmd").args([
        "-address",
        "127.0.0.1",
        "-port",
        &mapper_port.to_string(),
    ]));
    mapper.wait_for_port(mapper_port);
    let port = free_port();
    let mut command = program(&bin, "rabbitmq-server");
    for name in ["CONF_ENV_FILE", "CONFIG_FILE", "ENABLED_PLUGINS_FILE", "MNESIA_BASE", "LOG_BASE"] {
        command.env(format!("RABBITMQ_{name}"), folder.path().join(name));
    }
    command.current_dir(&folder).env("HOME", folder.path()).stdout(Stdio::null()).envs([
        ("ERL_FLAGS", "-noinput -start_epmd false -kernel inet_dist_use_interface {127,0,0,1}"),
        ("PATH", &path),
        ("ERL_EPMD_PORT", &mapper_port.to_string()),
        ("RABBITMQ_NODENAME", "peer@localhost"),
        ("RABBITMQ_NODE_IP_ADDRESS", "127.0.0.1"),
        ("RABBITMQ_NODE_PORT", &port.to_string()),
        ("RABBITMQ_DIST_PORT", &free_port().to_string()),
        // The script then becomes the broker, so that stopping it stops the broker.
        ("RABBITMQ_ALLOW_INPUT", "true"),
    ]);
    let mut broker = Running::start(&mut command);
    broker.wait_for_port(port);
    if let Some(port) = mqtt_port {
        broker.wait_for_port(port);
    }
    test(&port.to_string())
}

/// Returns the first number of a broker's version.
pub(crate) fn major_version(port: &str) -> u32 {
    let version = use_queues(port, &[json!("version")]).remove(0);
    version.as_str().unwrap().split('.').next().unwrap().parse().unwrap()
}

/// Starts a broker, publishes the messages, and returns its answer to each.
fn publish(messages: &[Amqp091Message]) -> Vec<Value> {
    let shown: Vec<_> = messages.iter().map(show).collect();
    let answers = with_broker(|port| run(script("rabbitmq_peer.py", &[port]), &shown));
    assert_eq!(answers.len(), messages.len());
    answers
}

pub(crate) fn show(message: &Amqp091Message) -> Value {
    let headers: Value = message.headers.iter().map(|(name, value)| (name, typed(value))).collect();
    json!({
        "routing_key": message.routing_key, "body": to_hex(&message.body), "headers": headers,
        "properties": {
            "content_type": message.content_type, "content_encoding": message.content_encoding,
            "delivery_mode": message.delivery_mode, "priority": message.priority, "type": message.kind,
            "correlation_id": message.correlation_id, "reply_to": message.reply_to, "app_id": message.app_id,
            "expiration": message.expiration, "message_id": message.message_id,
            "timestamp": message.timestamp.map(|time| time.as_millis() / 1000),
        },
    })
}

fn typed(value: &AmqpValue) -> Value {
    let entry =
        |(name, value): &(AmqpValue, AmqpValue)| (typed(name).as_str().unwrap().to_owned(), typed(value));
    match value {
        AmqpValue::Null => Value::Null,
        AmqpValue::Boolean(value) => json!(value),
        AmqpValue::String(text) => json!(text),
        AmqpValue::Ubyte(number) => json!(["raw", "B", to_hex(&number.to_be_bytes())]),
        AmqpValue::Ushort(number) => json!(["raw", "u", to_hex(&number.to_be_bytes())]),
        AmqpValue::Uint(number) => json!(["raw", "i", to_hex(&number.to_be_bytes())]),
        AmqpValue::Byte(number) => json!(["raw", "b", to_hex(&number.to_be_bytes())]),
        AmqpValue::Int(number) => json!(["raw", "I", to_hex(&number.to_be_bytes())]),
        AmqpValue::Short(number) => json!(["raw", "s", to_hex(&number.to_be_bytes())]),
        AmqpValue::Float(number) => json!(["raw", "f", to_hex(&number.to_be_bytes())]),
        AmqpValue::Long(number) => json!(["l", to_hex(&number.to_be_bytes())]),
        AmqpValue::Double(number) => json!(["d", to_hex(&number.to_be_bytes())]),
        AmqpValue::Timestamp(time) => json!(["raw", "T", to_hex(&(time.as_millis() / 1000).to_be_bytes())]),
        AmqpValue::Binary(bytes) => json!(["bytes", to_hex(bytes)]),
        AmqpValue::List(items) => json!(["array", items.iter().map(typed).collect::<Value>()]),
        AmqpValue::Map(entries) => json!(["table", entries.iter().map(entry).collect::<Value>()]),
        other => panic!("no table has {other:?}"),
    }
}

#[test]
#[ignore = "needs RabbitMQ and pika: cargo xtask test --only peers"]
fn rabbitmq_accepts_awkward_messages() {
    let send = |envelope: &Envelope, key| {
        envelope_to_amqp091(envelope, &Amqp091Sender { address: Some(key), ..Amqp091Sender::default() }, NOW)
    };
    let mut messages = awkward_messages(send);
    // The properties grow until they fill a frame, and beyond. Only the rules of gobridge use all of it.
    messages.extend((130_600..131_100).step_by(3).map(|len| {
        let mut full = envelope().with_rules(Rules::Gobridge);
        full.headers.insert("fill", "v".repeat(len));
        send(&full, "k".into()).unwrap().value
    }));
    for (message, answer) in messages.iter().zip(publish(&messages)) {
        assert_eq!(answer, "confirmed", "{message:?}");
    }
}

#[test]
#[ignore = "needs RabbitMQ and pika: cargo xtask test --only peers"]
fn rabbitmq_or_pika_refuses_what_the_sender_leaves_out() {
    let plain = Amqp091Message::default;
    let header = |name: &str, value| Amqp091Message { headers: vec![(name.into(), value)], ..plain() };
    let answers = publish(&[
        Amqp091Message { expiration: Some("315360000001".into()), ..plain() },
        Amqp091Message { expiration: Some("1500.5".into()), ..plain() },
        Amqp091Message { reply_to: Some("amq.rabbitmq.reply-to".into()), ..plain() },
        header("CC", AmqpValue::String("q".into())),
        header("large", AmqpValue::String("v".repeat(131_072))),
        header("nan", AmqpValue::Double(f64::NAN)),
        header("inf", AmqpValue::Double(f64::INFINITY)),
    ]);
    assert!(answers.iter().all(|answer| answer != "confirmed"), "{answers:#?}");
}

/// Runs steps of `rabbitmq_queues.py`, and returns the messages that each `take` found.
fn use_queues(port: &str, steps: &[Value]) -> Vec<Value> {
    run(script("rabbitmq_queues.py", &[port]), steps)
}

#[test]
#[ignore = "needs RabbitMQ and pika: cargo xtask test --only peers"]
fn a_bridged_message_with_cc_does_not_return_to_its_source() {
    with_broker(|port| {
        let take = [json!({"take": "in"}), json!({"take": "out"})];
        let send = |message: &Amqp091Message| {
            use_queues(port, &[&take[..], &[json!({"publish": show(message)})], &take[..]].concat())
                .split_off(2)
        };
        let keys = AmqpValue::List(vec![AmqpValue::String("in".into())]);
        let original = Amqp091Message {
            routing_key: "out".into(),
            headers: vec![("CC".into(), keys)],
            ..Default::default()
        };
        // The broker routes by the header, and delivers it.
        assert_eq!(send(&original), [json!([{"CC": ["in"]}]), json!([{"CC": ["in"]}])]);

        let sender = Amqp091Sender { address: Some("out".into()), ..Amqp091Sender::default() };
        let copy =
            envelope_to_amqp091(&amqp091_to_envelope(original, NOW, new_id).value, &sender, NOW).unwrap();
        let counts: Vec<_> = send(&copy.value).iter().map(|found| found.as_array().unwrap().len()).collect();
        assert_eq!(counts, [0, 1]);
    });
}

#[test]
#[ignore = "needs RabbitMQ and pika: cargo xtask test --only peers"]
fn rabbitmq_delivers_a_bridged_message_with_the_types_and_the_priority_of_the_original() {
    let inner = AmqpValue::Map(vec![(AmqpValue::String("k".into()), AmqpValue::Short(-2))]);
    let nested = AmqpValue::List(vec![AmqpValue::Ushort(2), AmqpValue::Float(0.5), inner]);
    let original = Amqp091Message {
        routing_key: "q".into(),
        message_id: Some("m".into()),
        delivery_mode: Some(2),
        priority: Some(0),
        headers: vec![
            ("a".into(), AmqpValue::Ubyte(200)),
            ("b".into(), AmqpValue::Uint(u32::MAX)),
            ("c".into(), nested),
        ],
        ..Amqp091Message::default()
    };
    let sender = Amqp091Sender { address: Some("q".into()), ..Amqp091Sender::default() };
    let received = amqp091_to_envelope(original.clone(), NOW, new_id);
    let (mut copy, lost) =
        bridged(received, &Route::default(), |made| envelope_to_amqp091(made, &sender, NOW));
    assert_eq!(lost, [""; 0]);
    copy.headers.retain(|(name, _)| name != "x-bridge.correlation-id");
    let steps = [
        json!({"take": "q"}),
        json!({"publish": show(&original)}),
        json!({"publish": show(&copy)}),
        json!({"bytes": "q"}),
    ];
    let delivered = with_broker(|port| use_queues(port, &steps)).remove(1);
    assert!(delivered[0].as_str().unwrap().contains(&to_hex(b"\x01aB\xc8")), "{delivered}");
    assert_eq!(delivered[0], delivered[1]);
}

#[test]
#[ignore = "needs RabbitMQ, pika and Qpid Proton: cargo xtask test --only peers"]
fn a_bridged_amqp_1_0_message_expires() {
    let header = Some(AmqpHeader { ttl: Some(200), ..AmqpHeader::default() });
    let original = AmqpMessage { header, ..AmqpMessage::default() };
    let received = amqp_to_envelope(original, &AmqpReceiver::default(), NOW, new_id).unwrap().value;
    let passed_on = envelope_to_amqp(&received, &AmqpSender::default(), NOW).unwrap().value;
    let publish = MqttPublish { message_expiry_interval: Some(1), ..MqttPublish::default() };
    let received = mqtt_to_envelope(publish, &Default::default(), NOW, new_id).unwrap().value;
    let carried = Route::default().carry(received, NOW, new_id).unwrap().envelope;
    let remaining = envelope_to_amqp(&carried, &AmqpSender::default(), NOW.plus_millis(800)).unwrap().value;
    let without_ttl = AmqpMessage { header: None, ..passed_on.clone() };
    let queues = ["passed-on", "remaining", "without-ttl"];
    let mut steps = Vec::new();
    for (queue, message) in queues.into_iter().zip([passed_on, remaining, without_ttl]) {
        steps.push(json!({"send": queue, "raw": to_hex(&AmqpSections::from(message).encode().unwrap())}));
    }
    steps.push(json!({"sleep": 1}));
    steps.extend(queues.map(|queue| json!({"take": queue})));
    let found = with_broker(|port| use_queues(port, &steps));
    let counts: Vec<_> = found.iter().map(|found| found.as_array().unwrap().len()).collect();
    assert_eq!(counts, [0, 0, 1], "the broker ignores absolute-expiry-time");
}
