//! The bridge between Mosquitto and mini-broker.

use std::io::BufRead;
use std::process::{Command, Stdio};
use std::time::Duration;

use codec_testkit::peers::{mosquitto, process};
use mini_broker::MiniBroker;
use rumqttc::v5::mqttbytes::QoS;
use rumqttc::v5::mqttbytes::v5::{Packet, PublishProperties};
use rumqttc::v5::{AsyncClient, Event, MqttOptions};
use tokio::time::{sleep, timeout};

const URI: &str = "bmq://bmq.test.mem.priority/sensors";

/// Publishes all messages in one burst, and waits until Mosquitto has them.
async fn publish(port: u16, payloads: &[String]) {
    let (client, mut events) =
        AsyncClient::new(MqttOptions::new("sensor", "127.0.0.1", port), payloads.len());
    let user_properties = vec![("town".into(), "Malmö".into()), ("_odd".into(), "1".into())];
    let properties = PublishProperties { user_properties, ..Default::default() };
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

/// Starts a BlazingMQ broker and a bridge to it. Also returns the lines that the bridge prints.
fn start(mqtt_port: u16) -> (MiniBroker, impl Iterator<Item = String>, process::Running) {
    let broker = MiniBroker::start().unwrap();
    let mut command = Command::new(env!("CARGO_BIN_EXE_mqtt-bridge"));
    command.args(["127.0.0.1", &mqtt_port.to_string(), "t", &broker.bmq_address().to_string(), URI]);
    let mut bridge = process::Running::start(command.stdout(Stdio::piped()));
    (broker, bridge.lines().lines().map(Result::unwrap), bridge)
}

#[tokio::test]
#[ignore = "needs Mosquitto: cargo xtask test --only peers"]
async fn a_message_that_was_not_stored_survives_the_end_of_the_bridge() {
    let mqtt = mosquitto::broker();
    let payloads: Vec<_> = (1..150).map(|len| "x".repeat(len * 100)).collect();

    let (broker, mut log, bridge) = start(mqtt.port);
    assert_eq!(log.next().unwrap(), "subscribed");
    drop(broker);
    publish(mqtt.port, &[String::new(), payloads[0].clone()]).await;
    assert!(log.next().unwrap().starts_with("dropped"), "BlazingMQ has no empty messages");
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
