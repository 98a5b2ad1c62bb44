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

async fn publish(port: u16, payloads: &[String]) {
    let (client, mut events) = AsyncClient::new(MqttOptions::new("sensor", "127.0.0.1", port), 1);
    let user_properties = vec![("town".into(), "Malmö".into()), ("_odd".into(), "1".into())];
    let properties = PublishProperties { user_properties, ..Default::default() };
    for payload in payloads {
        client
            .publish_with_properties("t", QoS::AtLeastOnce, false, payload.clone(), properties.clone())
            .await
            .unwrap();
        while !matches!(events.poll().await.unwrap(), Event::Incoming(Packet::PubAck(_))) {}
    }
}

#[tokio::test]
#[ignore = "needs Mosquitto: cargo xtask test --only peers"]
async fn a_message_that_was_not_stored_survives_the_end_of_the_bridge() {
    let mqtt = mosquitto::broker();
    let start = || {
        let broker = MiniBroker::start().unwrap();
        let mut command = Command::new(env!("CARGO_BIN_EXE_mqtt-bridge"));
        command.args(["127.0.0.1", &mqtt.port.to_string(), "t", &broker.bmq_address().to_string(), URI]);
        let mut bridge = process::Running::start(command.stdout(Stdio::piped()));
        (broker, bridge.lines().lines().map(Result::unwrap), bridge)
    };
    let payloads: Vec<_> = (1..150).map(|len| "x".repeat(len * 100)).collect();

    let (broker, mut log, bridge) = start();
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
    let (broker, log, _bridge) = start();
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
