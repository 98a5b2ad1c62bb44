//! The bridge between Mosquitto and a BlazingMQ broker.

mod held;

use std::io::BufRead;
use std::net::SocketAddr;
use std::process::{Command, Stdio};
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::time::Duration;

use bmq_codec::AckStatus;
use codec_testkit::peers::{mosquitto, process};
use held::HeldBroker;
use mini_broker::MiniBroker;
use rumqttc::v5::mqttbytes::QoS;
use rumqttc::v5::mqttbytes::v5::{Packet, PublishProperties};
use rumqttc::v5::{AsyncClient, Event, MqttOptions};
use tokio::net::TcpListener;
use tokio::time::{sleep, timeout};

const URI: &str = "bmq://bmq.test.mem.priority/sensors";
const PATIENCE: Duration = Duration::from_secs(60);

/// Publishes all messages in one burst, and waits until Mosquitto has them.
async fn publish(port: u16, payloads: &[String]) {
    let (client, mut events) =
        AsyncClient::new(MqttOptions::new("sensor", "127.0.0.1", port), payloads.len());
    let user_properties = vec![("town".into(), "Malmö".into()), ("_odd".into(), "1".into())];
    let properties =
        PublishProperties { user_properties, content_type: Some("text/plain".into()), ..Default::default() };
    for payload in payloads {
        client
            .publish_with_properties("t", QoS::AtLeastOnce, false, payload.clone(), properties.clone())
            .await
            .unwrap();
    }
    for _ in payloads {
        while !matches!(events.poll().await.unwrap(), Event::Incoming(Packet::PubAck(_))) {}
    }
}

/// Publishes messages of QoS 0, and then `last` with QoS 1. Its acknowledgement shows that Mosquitto has all.
async fn flood(port: u16, payloads: &[String], last: &'static str) {
    let (client, mut events) =
        AsyncClient::new(MqttOptions::new("flood", "127.0.0.1", port), payloads.len() + 1);
    for payload in payloads {
        client.publish("t", QoS::AtMostOnce, false, payload.clone()).await.unwrap();
    }
    client.publish("t", QoS::AtLeastOnce, false, last).await.unwrap();
    while !matches!(events.poll().await.unwrap(), Event::Incoming(Packet::PubAck(_))) {}
}

/// Starts a BlazingMQ broker and a bridge to it. Also returns the lines that the bridge prints.
fn start(mqtt_port: u16) -> (MiniBroker, impl Iterator<Item = String>, process::Running) {
    let broker = MiniBroker::start().unwrap();
    let mut bridge = start_bridge(mqtt_port, broker.bmq_address());
    (broker, bridge.lines().lines().map(Result::unwrap), bridge)
}

fn start_bridge(mqtt_port: u16, broker: SocketAddr) -> process::Running {
    let mut command = Command::new(env!("CARGO_BIN_EXE_mqtt-bridge"));
    command.args(["127.0.0.1", &mqtt_port.to_string(), "t", &broker.to_string(), URI]);
    process::Running::start(command.stdout(Stdio::piped()))
}

/// Starts a bridge to a [`HeldBroker`], and waits for its subscription. Also returns its lines, except those about `_odd`.
async fn start_held(mqtt_port: u16) -> (HeldBroker, Receiver<String>, process::Running) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let mut bridge = start_bridge(mqtt_port, listener.local_addr().unwrap());
    let broker = HeldBroker::accept(listener).await;
    let lines = bridge.lines().lines().map(Result::unwrap);
    let (sender, log) = channel();
    std::thread::spawn(move || {
        lines.filter(|line| !line.contains("_odd")).try_for_each(|line| sender.send(line))
    });
    assert_eq!(log.recv_timeout(PATIENCE).unwrap(), "subscribed");
    (broker, log, bridge)
}

fn numbers(count: usize) -> Vec<String> {
    (0..count).map(|number| number.to_string()).collect()
}

#[tokio::test]
#[ignore = "needs Mosquitto: cargo xtask test --only peers"]
async fn a_message_that_was_not_stored_survives_the_end_of_the_bridge() {
    let mqtt = mosquitto::broker();
    let payloads: Vec<_> = (1..150).map(|len| "x".repeat(len * 100)).collect();

    let (broker, mut log, bridge) = start(mqtt.port);
    assert_eq!(log.next().unwrap(), "subscribed");
    drop(broker);
    publish(mqtt.port, &payloads[..1]).await;
    assert!(log.any(|line| line.contains("_odd")));
    // This is the time for an early acknowledgement.
    sleep(Duration::from_millis(300)).await;
    drop(bridge);

    // These are more than the window, so they arrive only if the bridge acknowledges.
    publish(mqtt.port, &payloads[1..]).await;
    let (broker, log, _bridge) = start(mqtt.port);
    std::thread::spawn(|| log.count());
    let mut consumer = bmq_tokio::connect(broker.bmq_address()).await.unwrap().consumer(URI).await.unwrap();
    for payload in payloads {
        let message = timeout(Duration::from_secs(60), consumer.receive()).await.unwrap().unwrap();
        assert_eq!(
            (message.payload().len(), message.property("town")),
            (payload.len(), Some("Malmö".into()))
        );
    }
}

#[tokio::test]
#[ignore = "needs Mosquitto: cargo xtask test --only peers"]
async fn an_empty_message_and_the_content_type_reach_the_queue() {
    let mqtt = mosquitto::broker();
    let (broker, mut log, _bridge) = start(mqtt.port);
    assert_eq!(log.next().unwrap(), "subscribed");
    let mut consumer = bmq_tokio::connect(broker.bmq_address()).await.unwrap().consumer(URI).await.unwrap();
    publish(mqtt.port, &[String::new(), "\0".into()]).await;
    for mark in [Some(true.into()), None] {
        let message = timeout(PATIENCE, consumer.receive()).await.unwrap().unwrap();
        assert_eq!((&message.payload()[..], message.property("mqtt.empty-payload")), (&[0][..], mark));
        assert_eq!(message.property("mqtt.content-type"), Some("text/plain".into()));
    }
}

#[tokio::test]
#[ignore = "needs Mosquitto: cargo xtask test --only peers"]
async fn the_bridge_says_that_its_login_is_refused() {
    let mqtt = mosquitto::broker();
    let (broker, log, _bridge) = start_held(mqtt.port).await;
    let _refusing = broker.refuse_next_login("not today").await;
    let mut lines = std::iter::repeat_with(|| log.recv_timeout(PATIENCE).unwrap());
    assert!(lines.any(|line| line.starts_with("waiting for BlazingMQ") && line.contains("not today")));
}

/// In a burst, Mosquitto 2.0.11 of Debian 12 exceeds the bridge's window. Version 2.0.20 does not cause this trouble.
#[tokio::test]
#[ignore = "needs Mosquitto: cargo xtask test --only peers"]
async fn each_message_of_a_burst_reaches_the_queue() {
    let mqtt = mosquitto::broker();
    let (broker, mut log, _bridge) = start(mqtt.port);
    assert_eq!(log.next().unwrap(), "subscribed");
    std::thread::spawn(|| log.count());

    let mut consumer = bmq_tokio::connect(broker.bmq_address()).await.unwrap().consumer(URI).await.unwrap();
    // A bridge that can hang sometimes survives a single burst.
    for burst in 0..3 {
        let payloads: Vec<_> = (0..300).map(|number| format!("{number} of burst {burst}")).collect();
        publish(mqtt.port, &payloads).await;
        for payload in payloads {
            let received = timeout(Duration::from_secs(60), consumer.receive()).await;
            let message = received.unwrap_or_else(|_| panic!("message {payload} did not arrive")).unwrap();
            assert_eq!(message.payload(), payload.as_bytes());
            message.confirm();
        }
    }
}

#[tokio::test]
#[ignore = "needs Mosquitto: cargo xtask test --only peers"]
async fn several_messages_share_a_round_trip_to_blazingmq() {
    let mqtt = mosquitto::broker();
    let (mut broker, _log, _bridge) = start_held(mqtt.port).await;
    let payloads = numbers(50);
    publish(mqtt.port, &payloads).await;
    let batches = broker.store(payloads.len()).await;
    assert_eq!(batches.concat(), payloads);
    assert!(
        batches.iter().any(|batch| batch.len() > 1),
        "each message waited for the answer to the one before"
    );
}

/// A bridge that stops reading also stops its pings and acknowledgements. QoS 0 exceeds the window with any Mosquitto.
#[tokio::test]
#[ignore = "needs Mosquitto: cargo xtask test --only peers"]
async fn the_bridge_reads_on_while_blazingmq_is_silent_and_drops_only_excess_qos_0() {
    let mqtt = mosquitto::broker();
    let (mut broker, log, _bridge) = start_held(mqtt.port).await;
    // Of the long messages, 63 fit into the bridge's 64 MiB.
    let long = "x".repeat(1 << 20);
    let mut payloads = [numbers(300), vec![long.clone(); 64]].concat();
    flood(mqtt.port, &payloads, "last").await;
    let line = log.recv_timeout(PATIENCE).expect("the bridge has stopped reading");
    assert!(line.contains("too many are waiting"), "{line}");
    payloads.pop();

    let long_qos_1 = "y".repeat(1 << 20);
    publish(mqtt.port, std::slice::from_ref(&long_qos_1)).await;
    payloads.extend(["last".into(), long_qos_1]);
    assert!(broker.store(payloads.len()).await.concat() == payloads);

    // The stored messages have made room again.
    flood(mqtt.port, std::slice::from_ref(&long), "last").await;
    assert!(broker.store(2).await.concat() == [long, "last".into()]);
}

#[tokio::test]
#[ignore = "needs Mosquitto: cargo xtask test --only peers"]
async fn a_restart_continues_with_the_message_that_blazingmq_refused() {
    let mqtt = mosquitto::broker();
    let (mut broker, log, _bridge) = start_held(mqtt.port).await;
    let payloads = numbers(150);
    publish(mqtt.port, &payloads).await;
    let refused = &payloads[57];
    let status =
        |payload: &str| if payload == refused { AckStatus::LIMIT_MESSAGES } else { AckStatus::SUCCESS };
    while !broker.answer_batch(status).await.contains(refused) {}
    assert_eq!(log.recv_timeout(PATIENCE), Err(RecvTimeoutError::Disconnected), "the bridge must end");

    // If the earlier messages came again, they could fill a short queue at each restart.
    let (mut broker, _log, _bridge) = start_held(mqtt.port).await;
    let rest = &payloads[57..];
    assert_eq!(broker.store(rest.len()).await.concat(), rest);
}
