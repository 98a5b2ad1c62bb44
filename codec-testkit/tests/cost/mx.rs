//! Every command, a delivery and both kinds of response. JSON has no fixed shape, so each object can also have
//! many members, and each array many items or levels.

use codec_testkit::mx::frame;
use mx_codec::names;
use mx_codec::payload::AuthOk;
use mx_codec::session::broker::BrokerEvent;
use mx_codec::session::{broker, client};
use serde_json::{Value, json};

use crate::sizes::Sizes;
use crate::{NOW, Receiver, Subject, feed};

fn payload(command: &str) -> Value {
    match command {
        names::CONNECT => json!({"clientName": "a"}),
        names::AUTH => json!({"username": "a", "password": "a"}),
        names::HEARTBEAT => json!({}),
        names::QUEUE_DECLARE => json!({"name": "a", "deadLetterQueue": "b"}),
        names::QUEUE_DELETE | names::CONSUME => json!({"queueName": "a"}),
        names::EXCHANGE_DECLARE => json!({"name": "a", "type": "direct"}),
        names::EXCHANGE_DELETE => json!({"exchangeName": "a"}),
        names::BIND | names::UNBIND => {
            json!({"exchangeName": "a", "queueName": "a", "routingKey": "a", "arguments": {}})
        }
        names::PUBLISH => json!({"exchangeName": "a", "routingKey": "a", "message": ["\n"], "headers": {}}),
        names::ACK | names::NACK => json!({"deliveryTag": "a"}),
        names::CANCEL => json!({"consumerTag": "a"}),
        other => panic!("{other} needs a sample"),
    }
}

pub fn subjects() -> Vec<Subject> {
    let subject = |name: &str, receiver: Box<dyn Fn() -> Receiver>, message: Value| Subject {
        name: name.into(),
        receiver,
        writer: Box::new(move |sizes| frame(value(&message, sizes).as_bytes())),
    };
    let mut subjects = Vec::new();
    for &name in names::COMMANDS {
        let message = command(name);
        let steps = [names::CONNECT, names::AUTH].iter().take_while(|step| **step != name).count();
        subjects.push(subject(name, Box::new(move || broker(steps)), message));
    }
    let delivered = json!({
        "consumerTag": "a", "queueName": "a", "messageId": "a", "deliveryTag": "a", "body": ["\n"], "headers": {},
    });
    let event =
        json!({"version": 1, "type": "EVENT", "event": names::MESSAGE_DELIVERED, "payload": delivered});
    let failure = json!({
        "version": 1, "type": "RESPONSE", "requestId": "3", "success": false, "error": {"code": "a", "message": "a"},
    });
    for (name, message) in [("delivery", event), ("success", success("3")), ("failure", failure)] {
        subjects.push(subject(name, Box::new(client), message));
    }
    subjects
}

fn command(name: &str) -> Value {
    json!({"version": 1, "type": "COMMAND", "command": name, "requestId": "a", "payload": payload(name)})
}

fn success(id: &str) -> Value {
    let payload = json!({"consumerTag": "a", "queueName": "a"});
    json!({"version": 1, "type": "RESPONSE", "requestId": id, "success": true, "payload": payload})
}

fn value(sample: &Value, sizes: &mut Sizes) -> String {
    match sample {
        // A long text repeats the first character of the sample, which may need an escape.
        Value::String(short) => json!(sizes.text(short).replace('x', &short[..1])).to_string(),
        Value::Array(items) => {
            let depth = sizes.member("depth", |sizes| sizes.list(|_| ()).len());
            let items = sizes.list(|sizes| value(&items[0], sizes)).join(",");
            ["[".repeat(depth), items, "]".repeat(depth)].concat()
        }
        Value::Object(known) => {
            let mut members = sizes.list(|sizes| format!("{:?}:1", sizes.text("other")));
            // An envelope with an unknown member is refused, so only a long list adds any.
            if members.len() == 1 {
                members.clear();
            }
            for (name, sample) in known {
                let text = match &name[..] {
                    // Any other name is refused at once.
                    "type" | "command" | "event" => sample.to_string(),
                    _ => sizes.member(name, |sizes| value(sample, sizes)),
                };
                members.push(format!("{name:?}:{text}"));
            }
            format!("{{{}}}", members.join(","))
        }
        _ => sample.to_string(),
    }
}

/// Returns a broker after this many steps of the login.
fn broker(steps: usize) -> Receiver {
    let mut session =
        broker::accept(broker::Settings { connection_id: "a".into(), login_timeout: None }, NOW);
    let mut receive = move |bytes: &[u8]| {
        feed(&mut session, bytes, |event, output| match event {
            BrokerEvent::Auth(command, _) => output.accept(command, &AuthOk::default()),
            other => other.refuse(output, names::ERR_INTERNAL, ""),
        })
    };
    for name in &[names::CONNECT, names::AUTH][..steps] {
        receive(&frame(command(name).to_string().as_bytes()));
    }
    Box::new(receive)
}

/// Returns a client whose `CONSUME` waits for its response.
fn client() -> Receiver {
    let mut session = client::connect(client::Settings::default(), NOW);
    session.1.send(&mx_codec::payload::Consume { queue_name: "a".into() }).unwrap();
    let login = ["1", "2"].map(|id| frame(success(id).to_string().as_bytes()));
    assert_eq!(feed(&mut session, &login.concat(), |_, _| ()), 1);
    Box::new(move |bytes| {
        feed(&mut session, bytes, |event, output| {
            if let client::ClientEvent::Delivered(unsettled, _) = event {
                output.ack(unsettled);
            }
        })
    })
}
