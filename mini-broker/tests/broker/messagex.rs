//! MessageX clients.

use std::fs;
use std::io::{Read, Write};
use std::net::TcpStream;
use std::path::PathBuf;

use crate::common::{Broker, bmq};
use mx_codec::{FrameDecoder, LIMITS};
use serde_json::{Value, json};

/// The recordings that do not depend on a wrong password, a short timeout or a database. In `js-size-limit`, the official broker
/// accepts a message that is too long to deliver, which ours refuses.
const SESSIONS: [&str; 8] = [
    "js-session",
    "js-connect-refused",
    "js-declare",
    "js-bodies",
    "js-consume-empty",
    "js-deep-body",
    "raw-defaults",
    "raw-same-request-id",
];

#[test]
#[ignore = "needs outside data: cargo xtask test --only recordings"]
fn outside_recorded_clients_get_the_answers_of_the_official_broker() {
    let captures = std::env::var_os("BROKER_CODECS_CAPTURES");
    let folder = PathBuf::from(captures.expect("BROKER_CODECS_CAPTURES is not set; see testdata/README.md"))
        .join("mx/real");
    for session in SESSIONS {
        let recorded = |side| texts(&fs::read(folder.join(format!("{session}.{side}.bin"))).unwrap());
        let (mut commands, expected) = (recorded("c2b"), recorded("b2c"));
        // The official broker refuses some headers, as its database cannot store them. They come last in their recording.
        let all = commands.len();
        commands.retain(|command| !command.contains(r#""headers":{"a":"\u"#));
        let left_out = all - commands.len();
        let broker = Broker::start();
        let mut client = Client::new(&broker);
        let mut answers = Vec::new();
        for command in commands {
            // The client names the ids that it got.
            let ids = ids(&expected[..answers.len()]).into_iter().zip(ids(&answers));
            let command = ids.fold(command, |text, (theirs, ours)| text.replace(&theirs, &ours));
            answers.extend(client.send(&command));
        }
        let (ours, theirs) = (comparable(&answers), comparable(&expected));
        for (ours, theirs) in ours.iter().zip(&theirs) {
            assert_eq!(ours, theirs, "{session}");
        }
        assert_eq!(ours.len() + left_out, theirs.len(), "{session}");
    }
}

#[test]
fn a_message_returns_to_its_queue_until_it_is_delivered_too_often() {
    let broker = Broker::start();
    let mut first = Client::logged_in(&broker);
    first.call("QUEUE_DECLARE", json!({"name": "dead"}));
    first.call("QUEUE_DECLARE", json!({"name": "q", "maxDeliveryCount": 3, "deadLetterQueue": "dead"}));
    first.call("EXCHANGE_DECLARE", json!({"name": "e", "type": "fanout"}));
    first.call("BIND", json!({"exchangeName": "e", "queueName": "q"}));
    first.call("PUBLISH", json!({"exchangeName": "e", "message": "hello"}));
    let [delivery, _] = &first.call("CONSUME", json!({"queueName": "q"}))[..] else { panic!() };
    assert_eq!(delivery["deliveryCount"], 1);

    // The message is free when its consumer has gone.
    let mut second = Client::logged_in(&broker);
    second.call("CONSUME", json!({"queueName": "q"}));
    drop(first);
    let delivery = second.receive();
    assert_eq!((&delivery["deliveryCount"], &delivery["body"]), (&json!(2), &json!("hello")));

    let nack = json!({"deliveryTag": delivery["deliveryTag"]});
    let [delivery, answer] = &second.call("NACK", nack.clone())[..] else { panic!() };
    assert_eq!((&delivery["deliveryCount"], &answer["destinationQueue"]), (&json!(3), &json!("q")));
    assert_eq!(second.call("NACK", nack)[0]["code"], "ERR_INVALID_DELIVERY_TAG");
    let [answer] = &second.call("NACK", json!({"deliveryTag": delivery["deliveryTag"]}))[..] else {
        panic!()
    };
    assert_eq!((&answer["deadLettered"], &answer["destinationQueue"]), (&json!(true), &json!("dead")));
    let [delivery, _] = &second.call("CONSUME", json!({"queueName": "dead"}))[..] else { panic!() };
    assert_eq!((&delivery["deliveryCount"], &delivery["body"]), (&json!(1), &json!("hello")));
    assert_eq!(delivery["headers"]["x-death"][0]["count"], 3);
}

/// Lets a message die in the queues `a` and `b`, and returns its headers in `a`, `b` and `c`, without the times.
fn headers_of_a_dying_message(headers: Value) -> [Value; 3] {
    let broker = Broker::start();
    let mut client = Client::logged_in(&broker);
    client.call("QUEUE_DECLARE", json!({"name": "c"}));
    for (name, next) in [("b", "c"), ("a", "b")] {
        client.call("QUEUE_DECLARE", json!({"name": name, "maxDeliveryCount": 1, "deadLetterQueue": next}));
    }
    client.call("EXCHANGE_DECLARE", json!({"name": "e", "type": "fanout"}));
    client.call("BIND", json!({"exchangeName": "e", "queueName": "a"}));
    client.call("PUBLISH", json!({"exchangeName": "e", "message": "hello", "headers": headers}));
    ["a", "b", "c"].map(|queue| {
        let mut delivery = client.call("CONSUME", json!({"queueName": queue})).remove(0);
        client.call("NACK", json!({"deliveryTag": delivery["deliveryTag"]}));
        let created_at = delivery["createdAt"].as_str().unwrap().to_owned();
        let deaths = delivery["headers"].get_mut("x-death").and_then(Value::as_array_mut);
        for death in deaths.into_iter().flatten().filter_map(Value::as_object_mut) {
            let time = death.remove("time").unwrap();
            let time = time.as_str().unwrap();
            assert!(time.len() == created_at.len() && time.ends_with('Z'), "{time}");
        }
        delivery["headers"].take()
    })
}

#[test]
fn a_dead_letter_has_headers_about_its_deaths() {
    let death = |queue| json!({"queue": queue, "reason": "max-delivery-count", "count": 1});
    let dead = |history: Value, first, last| {
        json!({
            "k": [7], "x-death": history, "x-first-death-queue": first,
            "x-last-death-queue": last, "x-last-death-reason": "max-delivery-count",
        })
    };
    let once = dead(json!([death("a")]), "a", "a");
    let twice = dead(json!([death("a"), death("b")]), "a", "b");
    assert_eq!(headers_of_a_dying_message(json!({"k": [7]})), [json!({"k": [7]}), once.clone(), twice]);

    // A dead letter that is published again keeps its history.
    let again = headers_of_a_dying_message(dead(json!(["earlier"]), "first", "last"));
    assert_eq!(again[1], dead(json!(["earlier", death("a")]), "first", "a"));
    for no_history in [json!([]), json!("text")] {
        let headers = json!({"k": [7], "x-death": no_history, "x-first-death-queue": null});
        assert_eq!(headers_of_a_dying_message(headers)[1], once);
    }
}

#[test]
fn a_dead_letter_keeps_the_text_of_its_other_headers() {
    let broker = Broker::start();
    let mut client = Client::logged_in(&broker);
    client.call("QUEUE_DECLARE", json!({"name": "b"}));
    client.call("QUEUE_DECLARE", json!({"name": "a", "maxDeliveryCount": 1, "deadLetterQueue": "b"}));
    client.call("EXCHANGE_DECLARE", json!({"name": "e", "type": "fanout"}));
    client.call("BIND", json!({"exchangeName": "e", "queueName": "a"}));
    let command = |name, payload| {
        format!(r#"{{"version":1,"type":"COMMAND","command":"{name}","requestId":"1","payload":{payload}}}"#)
    };
    let headers = r#"{ "\ud800":10.0 , "x-last-death-queue":"old","\"":"}"}"#;
    client.send(&command("PUBLISH", format!(r#"{{"exchangeName":"e","message":1,"headers":{headers}}}"#)));
    let delivery = client.send(&command("CONSUME", r#"{"queueName":"a"}"#.into())).remove(0);
    // serde_json refuses half a surrogate pair.
    let delivery = content(&delivery.replace(r"\ud800", ""));
    client.call("NACK", json!({"deliveryTag": delivery["deliveryTag"]}));
    let dead = client.send(&command("CONSUME", r#"{"queueName":"b"}"#.into())).remove(0);
    assert!(dead.contains(r#""headers":{"\ud800":10.0,"\"":"}","x-death":[{"#), "{dead}");
}

#[test]
fn a_dead_letter_without_room_for_its_history_arrives_without_it() {
    let broker = Broker::start();
    let mut client = Client::logged_in(&broker);
    // With these names, each death takes over 300 of the 4,096 bytes that the longest message leaves.
    let names: Vec<_> = (0..14).map(|number| format!("{number:0>255}")).collect();
    client.call("QUEUE_DECLARE", json!({"name": names[13]}));
    for pair in names.windows(2).rev() {
        client.call(
            "QUEUE_DECLARE",
            json!({"name": pair[0], "maxDeliveryCount": 1, "deadLetterQueue": pair[1]}),
        );
    }
    client.call("EXCHANGE_DECLARE", json!({"name": "e", "type": "fanout"}));
    client.call("BIND", json!({"exchangeName": "e", "queueName": names[0]}));
    let body = "x".repeat(mx_codec::session::MAX_PUBLISH - 100);
    client.call("PUBLISH", json!({"exchangeName": "e", "message": body, "headers": {"k": 7}}));

    let mut headers = Vec::new();
    for name in &names {
        let mut delivery = client.call("CONSUME", json!({"queueName": name})).remove(0);
        assert!(delivery["body"] == body.as_str(), "no delivery after {} deaths", headers.len());
        client.call("CANCEL", json!({"consumerTag": delivery["consumerTag"]}));
        client.call("NACK", json!({"deliveryTag": delivery["deliveryTag"]}));
        headers.push(delivery["headers"].take());
    }
    assert_eq!(headers[1]["x-death"][0]["count"], 1);
    assert_eq!(headers[13], json!({"k": 7}));
}

#[test]
fn an_idle_worker_gets_the_job_that_another_rejects() {
    let broker = Broker::start();
    let mut rejecting = Client::logged_in(&broker);
    let mut idle = Client::logged_in(&broker);
    for worker in [&mut rejecting, &mut idle] {
        worker.call("CONSUME", json!({"queueName": "q"}));
    }
    bmq::produce(&broker, "q", b"first");
    bmq::produce(&broker, "q", b"second");
    let second = idle.receive();
    assert_eq!(second["body"], "second");
    idle.call("ACK", json!({"deliveryTag": second["deliveryTag"]}));

    // The idle worker had the last turn, so the rejecting one gets the job once more.
    let first = rejecting.receive();
    let nack = |delivery: &Value| json!({"deliveryTag": delivery["deliveryTag"], "requeue": true});
    let [again, _] = &rejecting.call("NACK", nack(&first))[..] else { panic!("the job did not come back") };
    assert_eq!(rejecting.call("NACK", nack(again)).len(), 1, "the job came back twice");
    let first = idle.receive();
    assert_eq!((&first["body"], &first["deliveryCount"]), (&json!("first"), &json!(3)));
}

#[test]
#[ignore = "slow: cargo xtask test --only long"]
fn slow_only_active_consumers_count_towards_the_limit() {
    let broker = Broker::start();
    for end in [Some("CANCEL"), Some("QUEUE_DELETE"), None] {
        let mut client = Client::logged_in(&broker);
        for number in 0..=1000 {
            let answer = client.call("CONSUME", json!({"queueName": format!("q{number}")})).remove(0);
            assert_eq!(answer["code"] == "ERR_CONSUME_FAILED", end.is_none() && number == 1000, "{end:?}");
            if let Some(end) = end {
                client.call(end, answer);
            }
        }
    }
}

#[test]
fn headers_and_arguments_are_compared_as_values() {
    let broker = Broker::start();
    let mut client = Client::logged_in(&broker);
    let binding = |arguments: &Value| json!({"exchangeName": "e", "queueName": "q", "arguments": arguments});
    client.call("EXCHANGE_DECLARE", json!({"name": "e", "type": "headers"}));
    client.call("BIND", binding(&json!({"a": 1, "b": [{"x": 2, "y": 3}]})));
    for (y, is_equal) in [(3.5, false), (3.0, true)] {
        let values = json!({"b": [{"y": y, "x": 2}], "a": 1.0});
        let publish = json!({"exchangeName": "e", "message": 0, "headers": values});
        assert_eq!(client.call("PUBLISH", publish)[0]["routedQueues"], u8::from(is_equal));
        assert_eq!(client.call("UNBIND", binding(&values))[0]["removed"], is_equal);
    }
}

#[test]
fn a_tag_that_is_not_a_uuid_fails_with_the_code_of_its_command() {
    let broker = Broker::start();
    let mut client = Client::logged_in(&broker);
    for (command, code) in [("ACK", "ERR_ACK_FAILED"), ("NACK", "ERR_NACK_FAILED")] {
        assert_eq!(client.call(command, json!({"deliveryTag": "x"}))[0]["code"], code);
    }
}

#[test]
fn a_deleted_queue_can_be_consumed_again() {
    let broker = Broker::start();
    let mut client = Client::logged_in(&broker);
    let consumer = client.call("CONSUME", json!({"queueName": "q"})).remove(0);
    client.call("QUEUE_DELETE", json!({"queueName": "q"}));
    let cancel = json!({"consumerTag": consumer["consumerTag"]});
    assert_eq!(client.call("CANCEL", cancel)[0]["code"], "ERR_CONSUMER_NOT_FOUND");
    client.call("CONSUME", json!({"queueName": "q"}));
    bmq::produce(&broker, "q", b"hello");
    assert_eq!(client.receive()["body"], "hello");
}

#[test]
fn a_cancelled_consumer_can_settle_its_message() {
    let broker = Broker::start();
    let mut client = Client::logged_in(&broker);
    bmq::produce(&broker, "q", b"first");
    bmq::produce(&broker, "q", b"second");
    let [delivery, consumer] = &client.call("CONSUME", json!({"queueName": "q"}))[..] else { panic!() };
    client.call("CANCEL", json!({"consumerTag": consumer["consumerTag"]}));
    let ack = json!({"deliveryTag": delivery["deliveryTag"]});
    assert_eq!(client.call("ACK", ack).len(), 1, "a cancelled consumer gets nothing");
    let [delivery, _] = &client.call("CONSUME", json!({"queueName": "q"}))[..] else { panic!() };
    assert_eq!(delivery["body"], "second");
}

/// Returns the connection of a new consumer of the queue `q`.
pub fn worker(broker: &Broker) -> TcpStream {
    let mut client = Client::logged_in(broker);
    client.call("CONSUME", json!({"queueName": "q"}));
    client.stream
}

/// A connection on which one command waits for its answer at a time.
pub struct Client {
    stream: TcpStream,
    frames: FrameDecoder,
}

impl Client {
    fn new(broker: &Broker) -> Self {
        Self { stream: broker.connect("mx"), frames: FrameDecoder::new(LIMITS) }
    }

    pub fn logged_in(broker: &Broker) -> Self {
        let mut client = Self::new(broker);
        client.call("CONNECT", json!({"clientName": "test"}));
        client.call("AUTH", json!({"username": "ada", "password": "secret"}));
        client
    }

    /// Sends a command, and returns the payloads of all messages up to its answer, or its error.
    pub fn call(&mut self, command: &str, payload: Value) -> Vec<Value> {
        let command = json!({"version": 1, "type": "COMMAND", "command": command, "requestId": "1", "payload": payload});
        self.send(&command.to_string()).iter().map(|text| content(text)).collect()
    }

    /// Returns the payload of the next message.
    fn receive(&mut self) -> Value {
        content(&self.next())
    }

    /// Sends a command, and returns all messages up to its answer.
    fn send(&mut self, command: &str) -> Vec<String> {
        self.stream.write_all(&u32::try_from(command.len()).unwrap().to_be_bytes()).unwrap();
        self.stream.write_all(command.as_bytes()).unwrap();
        let mut answers = vec![self.next()];
        while !answers.last().unwrap().contains("\"RESPONSE\"") {
            answers.push(self.next());
        }
        answers
    }

    fn next(&mut self) -> String {
        loop {
            if let Some(frame) = self.frames.next().unwrap() {
                return String::from_utf8(frame.bytes()[4..].to_vec()).unwrap();
            }
            let len = self.stream.read(self.frames.space(65_536)).unwrap();
            assert!(len > 0, "the broker closed the connection");
            self.frames.advance(len);
        }
    }
}

/// The payload or the error of a message.
fn content(text: &str) -> Value {
    let mut message: Value = serde_json::from_str(text).unwrap();
    let member = if message["success"] == false { "error" } else { "payload" };
    message[member].take()
}

/// The texts of all frames in a stream.
fn texts(stream: &[u8]) -> Vec<String> {
    let mut decoder = FrameDecoder::new(LIMITS);
    let mut frames = decoder.frames(stream);
    let mut texts = Vec::new();
    while let Some(frame) = frames.next().unwrap() {
        texts.push(String::from_utf8(frame.bytes()[4..].to_vec()).unwrap());
    }
    texts
}

/// The UUIDs in the texts, in the order in which they first appear.
fn ids(texts: &[String]) -> Vec<String> {
    let mut ids: Vec<String> = Vec::new();
    for text in texts {
        for part in text.split('"').filter(|part| uuid::Uuid::parse_str(part).is_ok()) {
            if !ids.iter().any(|id| id == part) {
                ids.push(part.to_owned());
            }
        }
    }
    ids
}

/// The messages with numbers instead of ids, and without times and sentences for people.
fn comparable(texts: &[String]) -> Vec<Value> {
    let ids = ids(texts);
    let mut messages = Vec::new();
    for text in texts {
        // serde_json reads neither half of a surrogate pair nor 130 nested lists.
        let mut text = text.replace("\\ud800", "half").replace("[[[[[[[[[[", "[").replace("]]]]]]]]]]", "]");
        for (number, id) in ids.iter().enumerate() {
            text = text.replace(id, &format!("id {number}"));
        }
        let mut message: Value = serde_json::from_str(&text).unwrap();
        for (part, member) in [("payload", "message"), ("payload", "createdAt"), ("error", "message")] {
            if let Some(text) = message.get_mut(part).and_then(|part| part.get_mut(member)) {
                assert!(text.take().is_string());
            }
        }
        messages.push(message);
    }
    messages
}
