//! Tests with the broker mosquitto and the client Paho.

use super::raw_mqtt::RawMqtt;
use super::{NOW, awkward_messages, bridged, envelope, new_id};
use bridge_codec::{
    HeaderValue, MqttPacket, MqttProtocol, MqttPublish, MqttReceiver, MqttSender, Route, envelope_to_mqtt,
    mqtt_to_envelope,
};
use codec_testkit::fixtures::to_hex;
use codec_testkit::peers::mosquitto::broker;
use codec_testkit::peers::process::{Running, run, script};
use serde_json::{Value, json};
use std::io::BufRead;
use std::num::NonZeroU16;

/// Paho receives an envelope as the table "MQTT out of the envelope" describes.
#[test]
#[ignore = "needs Mosquitto and Paho: cargo xtask test --only peers"]
fn paho_receives_our_publishes() {
    let broker = broker();
    let port = broker.port.to_string();
    let mut command = script("mqtt_peer.py", &["receive", &port, "plant/#", "4"]);
    let mut peer = Running::start(&mut command);
    let mut lines = peer.lines().lines().map(Result::unwrap);
    assert_eq!(lines.next().as_deref(), Some("ready"));

    let mut raw = RawMqtt::connect(broker.port);
    let sender = MqttSender { default_topic: Some("plant/å/temp".into()), qos: 1, ..MqttSender::default() };
    let sent = envelope_to_mqtt(&envelope(), &sender, NOW).unwrap().value;
    let packet =
        MqttPacket { packet_id: NonZeroU16::new(7), payload_is_text: Some(true), ..sent.clone().into() };
    raw.send(&packet.encode().unwrap());
    assert_eq!(raw.packet()[..4], [0x40, 2, 0, 7], "PUBACK");
    // A repeated name, an empty value, the longest value, no payload, and binary Correlation Data.
    let long = "v".repeat(65_535);
    let odd = MqttPublish {
        topic: "plant/odd".into(),
        user_properties: vec![("k".into(), "2".into()), ("k".into(), "1".into()), ("e".into(), "".into())],
        correlation_data: Some(vec![0, 255].into()),
        ..MqttPublish::default()
    };
    raw.send(&MqttPacket::from(odd).encode().unwrap());
    let longest = MqttPublish {
        topic: "plant/long".into(),
        user_properties: vec![("k".into(), long.as_str().into())],
        payload: vec![0; 200_000].into(),
        ..MqttPublish::default()
    };
    raw.send(&MqttPacket::from(longest).encode().unwrap());
    let last = MqttPublish { topic: "plant/2".into(), qos: 2, retain: true, ..MqttPublish::default() };
    raw.send(&MqttPacket { packet_id: NonZeroU16::new(8), ..last.into() }.encode().unwrap());
    assert_eq!(raw.packet()[..4], [0x50, 2, 0, 8], "PUBREC");
    raw.send(&[0x62, 2, 0, 8]);
    assert_eq!(raw.packet()[..4], [0x70, 2, 0, 8], "PUBCOMP");

    let mut next = || -> Value { serde_json::from_str(&lines.next().unwrap()).unwrap() };
    assert_eq!(
        next(),
        json!({
            "topic": "plant/å/temp", "qos": 1, "retain": false, "payload": "32312e3520c2b043",
            "user_properties": [
                ["mqtt.message-id", "id-1"], ["gobridge.subject", "order.created"], ["amqp10.group-id", "g"],
                ["count", "-42"], ["flag", "true"], ["ratio", "1.5"], ["town", "Malmö"],
                ["traceparent", "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"],
                ["when", "2026-03-01T12:00:00Z"],
            ],
            "correlation_data": "636f72722d31", "content_type": "text/plain", "response_topic": "back/here",
            "message_expiry_interval": 3600, "payload_format": 1,
        })
    );
    let odd = next();
    assert_eq!(odd["user_properties"], json!([["k", "2"], ["k", "1"], ["e", ""]]));
    assert_eq!((&odd["correlation_data"], &odd["payload"]), (&json!("00ff"), &json!("")));
    let longest = next();
    assert_eq!(longest["user_properties"], json!([["k", long]]));
    assert_eq!(longest["payload"].as_str().unwrap().len(), 400_000);
    let last = next();
    assert_eq!((&last["topic"], &last["qos"]), (&json!("plant/2"), &json!(2)));
}

/// Publishes from Paho convert as the table "MQTT into the envelope" describes.
#[test]
#[ignore = "needs Mosquitto and Paho: cargo xtask test --only peers"]
fn reads_publishes_from_paho() {
    let broker = broker();
    let mut raw = RawMqtt::connect(broker.port);
    raw.subscribe("in/#");
    let full = json!({
        "topic": "in/å", "qos": 1, "retain": true, "payload": "00ff",
        "properties": {
            "PayloadFormatIndicator": 0, "MessageExpiryInterval": 60, "ContentType": "text/plain",
            "ResponseTopic": "back", "CorrelationData": "00fffe",
            "UserProperty": [["k", "1"], ["k", "2"], ["town", "Malmö"], ["x-bridge.tenant-id", "forged"],
                             ["gobridge.subject", "order.created"]],
        },
    });
    let bare = json!({ "topic": "in/2", "qos": 0, "retain": false, "payload": "" });
    run(script("mqtt_peer.py", &["send", &broker.port.to_string()]), &[full, bare]);

    let packet = MqttPacket::decode(&raw.packet()).unwrap();
    assert_eq!(packet.subscription_identifiers, [300]);
    assert!(packet.packet_id.is_some() && !packet.dup);
    assert_eq!((packet.publish.qos, packet.payload_is_text), (1, Some(false)));
    // The broker encodes the same packet, but with the properties in another order.
    assert_eq!(MqttPacket::decode(&packet.encode().unwrap().into()).unwrap(), packet);
    let got = mqtt_to_envelope(packet.publish, &MqttReceiver::default(), NOW, new_id).unwrap().value;
    assert_eq!(got.id().as_str(), "fresh");
    assert_eq!((&*got.payload, got.subject()), (&[0, 255][..], Some("order.created")));
    assert_eq!(got.expires_at, Some(NOW.plus_seconds(60)));
    let expected = [
        ("k", HeaderValue::from("2")),
        ("mqtt.qos", HeaderValue::Int(1)),
        ("mqtt.response-topic", "back".into()),
        // The broker sets this flag only for subscriptions that start after the publish.
        ("mqtt.retained", false.into()),
        ("mqtt.topic", "in/å".into()),
        ("town", "Malmö".into()),
        ("mqtt.content-type", "text/plain".into()),
        ("mqtt.correlation-data", "mqtt-bin:AP_-".into()),
        ("mqtt.message-id", "fresh".into()),
        ("x-bridge.generated-id", "true".into()),
    ];
    assert_eq!(got.headers, expected.into_iter().collect());

    let bare = MqttPacket::decode(&raw.packet()).unwrap();
    assert_eq!(bare.publish.topic, "in/2");
    let got = mqtt_to_envelope(bare.publish, &MqttReceiver::default(), NOW, new_id).unwrap().value;
    assert_eq!((got.id().as_str(), got.payload.len(), got.expires_at), ("fresh", 0, None));
}

#[test]
#[ignore = "needs Mosquitto and Paho: cargo xtask test --only peers"]
fn a_publish_from_paho_returns_to_paho_with_all_its_properties() {
    let broker = broker();
    let port = broker.port.to_string();
    let mut peer = Running::start(&mut script("mqtt_peer.py", &["receive", &port, "out", "1"]));
    let mut lines = peer.lines().lines().map(Result::unwrap);
    assert_eq!(lines.next().as_deref(), Some("ready"));
    let mut raw = RawMqtt::connect(broker.port);
    raw.subscribe("in");
    let mut user: Vec<_> = (0..129).map(|number| json!(["k", number.to_string()])).collect();
    user.push(json!(["long", "v".repeat(300)]));
    let properties = json!({ "ContentType": "text/plain", "CorrelationData": "00ff", "UserProperty": user });
    let original =
        json!({ "topic": "in", "qos": 0, "retain": false, "payload": "70", "properties": properties });
    run(script("mqtt_peer.py", &["send", &port]), &[original]);

    let publish = MqttPacket::decode(&raw.packet()).unwrap().publish;
    let received = mqtt_to_envelope(publish, &MqttReceiver::default(), NOW, new_id).unwrap().value;
    let carried = Route::default().carry(received, NOW, new_id).unwrap().envelope;
    let sender = MqttSender { address: Some("out".into()), ..MqttSender::default() };
    let copy = envelope_to_mqtt(&carried, &sender, NOW).unwrap().value;
    raw.send(&MqttPacket { packet_id: NonZeroU16::new(1), ..copy.into() }.encode().unwrap());

    let got: Value = serde_json::from_str(&lines.next().unwrap()).unwrap();
    assert_eq!(got["user_properties"].as_array().unwrap()[1..], user);
    assert_eq!([&got["content_type"], &got["correlation_data"]], ["text/plain", "00ff"]);
    assert_eq!(got["qos"], 1);
}

#[test]
#[ignore = "needs Mosquitto and Paho: cargo xtask test --only peers"]
fn a_retained_text_reaches_a_second_broker_with_only_the_tenant_of_the_route() {
    let source = broker();
    let properties =
        json!({ "PayloadFormatIndicator": 1, "UserProperty": [["tenant", "other"], ["tenant", "acme"]] });
    let original =
        json!({ "topic": "state", "qos": 1, "retain": true, "payload": "c3a5", "properties": properties });
    run(script("mqtt_peer.py", &["send", &source.port.to_string()]), &[original]);
    let mut raw = RawMqtt::connect(source.port);
    raw.subscribe("state");
    let publish = MqttPacket::decode(&raw.packet()).unwrap().publish;

    let destination = broker();
    let mut raw = RawMqtt::connect(destination.port);
    let route = Route { binding_headers: [("tenant", "acme")].into_iter().collect(), ..Route::default() };
    for (topic, retain, expected) in
        [("plain", false, &["tenant", "mqtt.retained"][..]), ("state", true, &["tenant"])]
    {
        let received = mqtt_to_envelope(publish.clone(), &MqttReceiver::default(), NOW, new_id).unwrap();
        let sender = MqttSender { address: Some(topic.into()), retain, ..MqttSender::default() };
        let (copy, lost) = bridged(received, &route, |made| envelope_to_mqtt(made, &sender, NOW));
        assert_eq!(lost, expected);
        raw.send(&MqttPacket { packet_id: NonZeroU16::new(1), ..copy.into() }.encode().unwrap());
        assert_eq!(raw.packet()[0], 0x40, "PUBACK");
    }
    // A later subscriber gets only retained messages, and the older one would come first.
    let port = destination.port.to_string();
    let mut peer = Running::start(&mut script("mqtt_peer.py", &["receive", &port, "#", "1"]));
    let line = peer.lines().lines().map(Result::unwrap).find(|line| line != "ready").unwrap();
    let got: Value = serde_json::from_str(&line).unwrap();
    assert_eq!(json!([got["topic"], got["retain"], got["payload_format"]]), json!(["state", true, 1]));
    assert_eq!(got["user_properties"], json!([["mqtt.message-id", "fresh"], ["tenant", "acme"]]));
}

/// Bridges retained publishes to a second broker, and returns the payload that a later subscriber gets there, if any.
/// The first is published before the bridge subscribes with these `options`.
fn retained_after_bridge(payloads: &[&str], options: u8, copies_flag: bool) -> Option<String> {
    let source = broker();
    let destination = broker();
    let publish = |payload: &str| {
        let original =
            json!({ "topic": "state", "qos": 0, "retain": true, "payload": to_hex(payload.as_bytes()) });
        run(script("mqtt_peer.py", &["send", &source.port.to_string()]), &[original]);
    };
    publish(payloads[0]);
    let mut input = RawMqtt::connect(source.port);
    input.subscribe_with("state", options);
    for payload in &payloads[1..] {
        publish(payload);
    }
    let mut output = RawMqtt::connect(destination.port);
    for _ in payloads {
        let publish = MqttPacket::decode(&input.packet()).unwrap().publish;
        let retain = copies_flag && publish.retain;
        let sender = MqttSender { address: Some("state".into()), retain, ..MqttSender::default() };
        let received = mqtt_to_envelope(publish, &MqttReceiver::default(), NOW, new_id).unwrap();
        let (copy, _) = bridged(received, &Route::default(), |made| envelope_to_mqtt(made, &sender, NOW));
        output.send(&MqttPacket { packet_id: NonZeroU16::new(1), ..copy.into() }.encode().unwrap());
        assert_eq!(output.packet()[0], 0x40, "PUBACK");
    }
    // A retained message would arrive before this one.
    output.subscribe("state");
    output.send(
        &MqttPacket::from(MqttPublish { topic: "state".into(), ..Default::default() }).encode().unwrap(),
    );
    let first = MqttPacket::decode(&output.packet()).unwrap().publish;
    first.retain.then(|| String::from_utf8(first.payload.to_vec()).unwrap())
}

#[test]
#[ignore = "needs Mosquitto and Paho: cargo xtask test --only peers"]
fn a_bridge_can_copy_the_retain_flag_only_with_retain_as_published() {
    const RETAIN_AS_PUBLISHED: u8 = 0b1000;
    assert_eq!(retained_after_bridge(&["old", "new"], RETAIN_AS_PUBLISHED, true).as_deref(), Some("new"));
    // An empty payload deletes the retained message.
    assert_eq!(retained_after_bridge(&["old", ""], RETAIN_AS_PUBLISHED, true), None);
    assert_eq!(retained_after_bridge(&["old", "new"], 0, true).as_deref(), Some("old"));
    assert_eq!(retained_after_bridge(&["old", "new"], 0, false), None);
}

/// This is why the sender leaves out such a property, even if it came from MQTT.
#[test]
#[ignore = "needs Mosquitto: cargo xtask test --only peers"]
fn mosquitto_disconnects_a_client_for_a_line_feed_in_a_user_property() {
    const PUBACK: u8 = 0x40;
    const DISCONNECT: u8 = 0xE0;
    let broker = broker();
    let answer = |value: &str| {
        let mut raw = RawMqtt::connect(broker.port);
        let user_properties = vec![("k".into(), value.into())];
        let publish = MqttPublish { topic: "t".into(), qos: 1, user_properties, ..MqttPublish::default() };
        raw.send(&MqttPacket { packet_id: NonZeroU16::new(1), ..publish.into() }.encode().unwrap());
        raw.next_type()
    };
    assert_eq!(answer("a b"), Some(PUBACK));
    assert!(matches!(answer("a\nb"), None | Some(DISCONNECT)));
}

fn awkward_publishes(protocol: MqttProtocol) -> Vec<MqttPublish> {
    awkward_messages(|envelope, topic| {
        let sender = MqttSender { protocol, address: Some(topic), qos: 1, ..MqttSender::default() };
        envelope_to_mqtt(envelope, &sender, NOW)
    })
}

#[test]
#[ignore = "needs Mosquitto and Paho: cargo xtask test --only peers"]
fn mosquitto_accepts_awkward_publishes() {
    const NO_SUBSCRIBERS: u8 = 0x10;
    let broker = broker();
    let mut raw = RawMqtt::connect(broker.port);
    for publish in awkward_publishes(MqttProtocol::V5) {
        let packet = MqttPacket { packet_id: NonZeroU16::new(1), ..publish.into() };
        raw.send(&packet.encode().unwrap());
        let answer = raw.packet();
        assert!(matches!(answer[..], [0x40, _, 0, 1, NO_SUBSCRIBERS, ..]), "{answer:02x?} for {packet:?}");
    }
}

#[test]
#[ignore = "needs Mosquitto and Paho: cargo xtask test --only peers"]
fn mosquitto_delivers_awkward_publishes_of_mqtt_3_1_1() {
    let broker = broker();
    let sent = awkward_publishes(MqttProtocol::V311);
    let input: Vec<_> = sent.iter().map(|sent| json!([sent.topic, to_hex(&sent.payload)])).collect();
    assert_eq!(run(script("mqtt_peer.py", &["echo", &broker.port.to_string()]), &input), input);
}
