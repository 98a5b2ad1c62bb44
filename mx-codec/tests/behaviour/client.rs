//! The example mx_client sends the same bytes as the official JavaScript SDK for the same calls, apart from request ids.
//! It also repeats its own recorded sessions with the broker.

#[allow(dead_code, reason = "the example has a main function")]
#[path = "../../examples/mx_client.rs"]
mod example;

use std::collections::VecDeque;
use std::io::{Read, Write};
use std::net::{TcpListener, TcpStream};
use std::path::Path;
use std::thread;

use example::Client;
use mx_codec::json::{Object, Raw, RawBuf};
use mx_codec::payload::{
    Bind, Cancel, Consume, ConsumeOk, ExchangeDeclare, Publish, PublishOk, QueueDeclare,
};
use mx_codec::session::client::Settings;
use mx_codec::{Encode, FrameDecoder, LIMITS, Message, Response};

use crate::frame;
use crate::recordings::{self, messages};

/// Sends the next of the prepared answers for each command, and returns the bytes that it received.
fn replay(mut socket: TcpStream, mut answers: VecDeque<Vec<u8>>) -> Vec<u8> {
    let mut decoder = FrameDecoder::default();
    let mut received = Vec::new();
    let mut buffer = [0; 4096];
    while let len @ 1.. = socket.read(&mut buffer).unwrap() {
        received.extend(&buffer[..len]);
        let mut frames = decoder.frames(&buffer[..len]);
        while frames.next().unwrap().is_some() {
            socket.write_all(&answers.pop_front().unwrap_or_default()).unwrap();
        }
    }
    received
}

/// Runs a client with these answers, and returns the bytes that it sent.
fn run(settings: Settings, answers: VecDeque<Vec<u8>>, calls: impl FnOnce(&mut Client)) -> Vec<u8> {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let socket = TcpStream::connect(listener.local_addr().unwrap()).unwrap();
    let broker = thread::spawn(move || replay(listener.accept().unwrap().0, answers));
    calls(&mut Client::new(socket, settings));
    broker.join().unwrap()
}

fn sdk_login() -> Settings {
    Settings {
        client_name: "demo-client".into(),
        username: "demo-user".into(),
        password: "not-a-real-password".into(),
        ..Settings::default()
    }
}

/// What the SDK sends for the example in its README.
const SDK: [&str; 6] = [
    r#"{"version":1,"type":"COMMAND","command":"CONNECT","requestId":"1","payload":{"clientName":"demo-client"}}"#,
    r#"{"version":1,"type":"COMMAND","command":"AUTH","requestId":"2","payload":{"username":"demo-user","password":"not-a-real-password"}}"#,
    r#"{"version":1,"type":"COMMAND","command":"EXCHANGE_DECLARE","requestId":"3","payload":{"name":"orders.exchange","type":"direct","durable":true}}"#,
    r#"{"version":1,"type":"COMMAND","command":"QUEUE_DECLARE","requestId":"4","payload":{"name":"orders","durable":true}}"#,
    r#"{"version":1,"type":"COMMAND","command":"BIND","requestId":"5","payload":{"exchangeName":"orders.exchange","queueName":"orders","routingKey":"orders.created","arguments":{}}}"#,
    r#"{"version":1,"type":"COMMAND","command":"PUBLISH","requestId":"6","payload":{"exchangeName":"orders.exchange","routingKey":"orders.created","message":{"orderId":"ORD-1001","amount":2500,"status":"created"},"headers":{"source":"checkout-service"}}}"#,
];

#[test]
fn sends_what_the_sdk_sends_for_the_example_in_its_readme() {
    let answers = (1..=SDK.len()).map(|id| {
        let mut answer = Vec::new();
        Response::success(&id.to_string(), Object::EMPTY).encode(&mut answer, &LIMITS).unwrap();
        answer
    });
    let sent = run(sdk_login(), answers.collect(), |client| {
        let (name, durable) = ("orders.exchange".into(), Some(true));
        client.call(&ExchangeDeclare { name, r#type: "direct".into(), durable }).unwrap();
        client.call(&QueueDeclare { name: "orders".into(), durable, ..Default::default() }).unwrap();
        let bind = Bind {
            exchange_name: "orders.exchange".into(),
            queue_name: "orders".into(),
            routing_key: "orders.created".into(),
            arguments: Object::EMPTY,
        };
        client.call(&bind).unwrap();
        let order = serde_json::json!({ "orderId": "ORD-1001", "amount": 2500, "status": "created" });
        let message = RawBuf::serialize(&order).unwrap();
        let publish = Publish {
            exchange_name: "orders.exchange".into(),
            routing_key: "orders.created".into(),
            message: message.as_raw(),
            headers: Object::new(r#"{"source":"checkout-service"}"#).unwrap(),
        };
        client.call(&publish).unwrap();
    });
    let expected: Vec<u8> = SDK.iter().flat_map(|text| frame(text.as_bytes())).collect();
    assert!(sent == expected, "{}", String::from_utf8_lossy(&sent));
}

/// Plays the broker's side of a recording to a client, and checks that the client sends the other side.
fn repeat(folder: &Path, name: &str, settings: Settings, calls: impl FnOnce(&mut Client)) {
    let read = |side: &str| std::fs::read(folder.join(format!("{name}.{side}.bin"))).unwrap();
    // The session numbers its commands, and the SDK uses UUIDs.
    let mut ids = Vec::new();
    let renumbered = |text: &str, ids: &[String]| {
        let text = ids
            .iter()
            .zip(1..)
            .fold(text.to_owned(), |text, (id, number)| text.replace(id, &number.to_string()));
        frame(text.as_bytes())
    };
    let mut expected = Vec::new();
    messages(&read("c2b"), |envelope, _| {
        let Message::Command(command) = envelope.message() else { panic!("clients send commands") };
        ids.push(command.request_id.to_string());
        expected.extend(renumbered(envelope.text(), &ids));
    })
    .unwrap();
    let mut answers = VecDeque::from([Vec::new()]);
    messages(&read("b2c"), |envelope, _| {
        answers.back_mut().unwrap().extend(renumbered(envelope.text(), &ids));
        if let Message::Response(_) = envelope.message() {
            answers.push_back(Vec::new());
        }
    })
    .unwrap();

    let sent = run(settings, answers, calls);
    assert!(sent == expected, "{}", String::from_utf8_lossy(&sent));
}

fn live_login(password: &str) -> Settings {
    Settings { username: "tester".into(), password: password.into(), ..Settings::default() }
}

#[test]
fn repeats_the_live_session_of_the_example() {
    repeat(&recordings::live_folder(), "example-00", live_login("test-password"), |client| {
        client
            .call(&ExchangeDeclare { name: "sales".into(), r#type: "topic".into(), durable: None })
            .unwrap();
        client.call(&QueueDeclare { name: "invoices".into(), ..Default::default() }).unwrap();
        let bind = Bind {
            exchange_name: "sales".into(),
            queue_name: "invoices".into(),
            routing_key: "order.*".into(),
            arguments: Object::EMPTY,
        };
        client.call(&bind).unwrap();
        let publish = Publish {
            exchange_name: "sales".into(),
            routing_key: "order.paid".into(),
            message: Raw::new("\"one coffee\"").unwrap(),
            headers: Object::EMPTY,
        };
        let published = client.call(&publish).unwrap();
        assert_eq!(published.as_raw().deserialize::<PublishOk<'_>>().unwrap().routed_queues, 1);
        let consumer = client.call(&Consume { queue_name: "invoices".into() }).unwrap();
        let (unsettled, body) = client.message().unwrap();
        assert_eq!(body.as_raw().as_str(), "\"one coffee\"");
        let ConsumeOk { consumer_tag, .. } = consumer.as_raw().deserialize().unwrap();
        client.call(&Cancel { consumer_tag }).unwrap();
        client.ack(unsettled).unwrap();
    });
}

#[test]
fn reports_the_live_refusal_of_a_wrong_password() {
    repeat(&recordings::live_folder(), "example-01", live_login("wrong"), |client| {
        let error = client.call(&Consume { queue_name: "invoices".into() }).unwrap_err();
        assert!(error.to_string().contains("ERR_AUTH_FAILED"), "{error}");
    });
}

#[test]
#[ignore = "needs outside data: cargo xtask test --only recordings"]
fn outside_repeats_a_recorded_session_with_a_delivery() {
    repeat(&recordings::folder(), "js-consume-empty", sdk_login(), |client| {
        client
            .call(&ExchangeDeclare { name: "idle".into(), r#type: "fanout".into(), durable: None })
            .unwrap();
        client.call(&QueueDeclare { name: "idle".into(), ..Default::default() }).unwrap();
        let bind = Bind {
            exchange_name: "idle".into(),
            queue_name: "idle".into(),
            routing_key: "".into(),
            arguments: Object::EMPTY,
        };
        client.call(&bind).unwrap();
        client.call(&Consume { queue_name: "idle".into() }).unwrap();
        client.call(&Consume { queue_name: "idle".into() }).unwrap();
        let publish = Publish {
            exchange_name: "idle".into(),
            routing_key: "".into(),
            message: Raw::new("\"late\"").unwrap(),
            headers: Object::EMPTY,
        };
        client.call(&publish).unwrap();
        let (unsettled, body) = client.message().unwrap();
        assert_eq!(body.as_raw().as_str(), "\"late\"");
        client.ack(unsettled).unwrap();
    });
}
