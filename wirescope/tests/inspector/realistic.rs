//! `wirescope gen --realistic`: typed decoders, validators and servers accept each type.

use crate::generate::{lines, stream};
use bmq_codec::expression::Expression;
use bmq_codec::{Dialect, EncodingType, QueueUri};
use fila_codec::{Layout, Split, Validate, deployed, message};
use mx_codec::payload::*;
use mx_codec::session::broker::{BrokerEvent, Settings, accept};
use mx_codec::{Envelope, Message, names};
use serde_json::Value;
use std::collections::BTreeSet;
use std::time::Duration;
use wirescope::generate::{Generator, Wanted, types};
use wirescope::protocol::Protocol;

fn realistic() -> Wanted {
    let mut wanted = Wanted::default();
    wanted.realistic = true;
    wanted
}

fn frames(protocol: Protocol, name: &str, count: usize, wanted: &Wanted) -> Vec<Vec<u8>> {
    let mut generator = Generator::new(protocol, name, 1, wanted).unwrap();
    (0..count).map(|_| generator.frame().unwrap()).collect()
}

/// Checks a member of a line, and all its parts.
fn assert_ordinary(name: &str, value: &Value) {
    let is_time = name.ends_with("_at") || name.ends_with("_at_ms") || name == "nanoSecondsFromEpoch";
    match value {
        Value::Object(members) => {
            assert!(!members.contains_key("hex"), "{name} is not UTF-8");
            if name == "expression" && members["version"] != "E_UNDEFINED" {
                Expression::parse(members["text"].as_str().unwrap()).unwrap();
            }
            members.iter().for_each(|(name, value)| assert_ordinary(name, value));
        }
        Value::Array(items) => items.iter().for_each(|item| assert_ordinary(name, item)),
        // Checksums and the values of properties.
        Value::Number(_) if is_time || name == "value" => {}
        Value::Number(number) => {
            assert!((-1.0..2f64.powi(31)).contains(&number.as_f64().unwrap()), "{name}: {number}")
        }
        Value::String(text) if name == "uri" || name == "queueUri" => drop(QueueUri::parse(text).unwrap()),
        Value::String(text) => {
            let is_usual = |char: char| char.is_alphanumeric() || " -_.,:;/?=(){}\"&>".contains(char);
            assert!(text.chars().all(is_usual), "{name}: {text}");
        }
        Value::Null | Value::Bool(_) => {}
    }
}

#[test]
fn each_blazingmq_type_has_ordinary_values_and_no_findings() {
    let mut in_json = realistic();
    in_json.encoding = EncodingType::JSON;
    for name in types(Protocol::Bmq) {
        for wanted in [&realistic(), &in_json] {
            // The inspector reports what the codec's validators refuse as findings, which `lines` does not accept.
            let lines = lines(Protocol::Bmq, &stream(Protocol::Bmq, &name, 1, 8, wanted), &name);
            assert_eq!(lines.len(), 8, "{name}");
            for line in lines {
                assert_eq!(line.json["type"], name.split('.').next().unwrap());
                let mut message = line.json["message"].clone();
                // The records in storage events stay random.
                for item in message.get_mut("messages").and_then(Value::as_array_mut).into_iter().flatten() {
                    item.as_object_mut().unwrap().remove("record");
                }
                assert_ordinary(&name, &message);
            }
        }
    }
}

#[test]
fn each_fila_type_decodes_and_validates_in_both_layouts() {
    for layout in Layout::ALL {
        let mut wanted = realistic();
        wanted.layout = layout;
        for row in layout.opcodes() {
            for frame in frames(Protocol::Fila, row.name, 8, &wanted) {
                let Ok(Split::Frame { frame, rest: [] }) =
                    fila_codec::split_frame(&frame, &fila_codec::LIMITS)
                else {
                    panic!("{} is not one frame", row.name)
                };
                assert_eq!(frame.header().opcode, row.opcode);
                let validated = if *layout == Layout::DEPLOYED {
                    deployed::Message::decode(row.opcode, frame.body()).unwrap().0.validate()
                } else {
                    message::Message::decode(row.opcode, frame.body()).unwrap().0.validate()
                };
                assert_eq!(validated, Ok(()), "{}", row.name);
                let json =
                    row.shape.json(frame.body(), fila_codec::shape::Style { secrets: true, names: false });
                assert_ordinary(row.name, &serde_json::to_value(json).unwrap());
            }
        }
    }
}

#[test]
fn the_messagex_broker_passes_each_command_to_its_application() {
    let command_of = |frame: &[u8]| match *Envelope::decode(frame, &mx_codec::LIMITS).unwrap().message() {
        Message::Command(command) => command.command.to_string(),
        other => panic!("{other:?}"),
    };
    let commands = frames(Protocol::Mx, "COMMAND", 200, &realistic());
    let first = |name| commands.iter().find(|frame| command_of(frame) == name).expect(name);
    let (mut input, mut output) =
        accept(Settings { connection_id: "c".into(), login_timeout: None }, Duration::ZERO);
    codec_testkit::receive!(
        input,
        output,
        [&first(names::CONNECT)[..], first(names::AUTH)].concat(),
        Duration::ZERO
    );
    let login = loop {
        if let BrokerEvent::Auth(login, _) = input.next(&mut output).unwrap().expect("the login was refused")
        {
            break login;
        }
    };
    output.accept(login, &AuthOk::default());

    let mut passed = BTreeSet::new();
    for frame in &commands {
        let command = command_of(frame);
        // The session answers these itself.
        if [names::CONNECT, names::AUTH, names::HEARTBEAT].contains(&command.as_str()) {
            continue;
        }
        codec_testkit::receive!(input, output, frame, Duration::ZERO);
        let event = input.next(&mut output).unwrap().expect(&command);
        event.refuse(&mut output, names::ERR_QUEUE_NOT_FOUND, "no");
        passed.insert(command);
    }
    assert_eq!(passed.len(), names::COMMANDS.len() - 3);
}

#[test]
fn a_messagex_broker_without_queues_can_declare_each_queue() {
    let commands = lines(Protocol::Mx, &stream(Protocol::Mx, "COMMAND", 1, 400, &realistic()), "mx");
    let messages = commands.iter().map(|line| &line.json["message"]);
    let mut alone = BTreeSet::new();
    let mut dead_letter_queues = BTreeSet::new();
    for message in messages.filter(|message| message["command"] == names::QUEUE_DECLARE) {
        let name = message["payload"]["name"].as_str().unwrap();
        if let Some(other) = message["payload"].get("deadLetterQueue") {
            assert_ne!(other, name);
            dead_letter_queues.insert(other.as_str().unwrap());
        } else {
            alone.insert(name);
        }
    }
    // The broker refuses a dead-letter queue that does not exist.
    assert!(!dead_letter_queues.is_empty());
    assert!(dead_letter_queues.is_subset(&alone), "{dead_letter_queues:?} are not among {alone:?}");
}

#[test]
fn each_messagex_response_and_event_has_a_typed_payload() {
    let mut found = BTreeSet::new();
    for frame in [("RESPONSE", 200), ("EVENT", 8)]
        .iter()
        .flat_map(|(name, count)| frames(Protocol::Mx, name, *count, &realistic()))
    {
        let envelope = Envelope::decode(&frame, &mx_codec::LIMITS).unwrap();
        let Some(payload) = envelope.object().get("payload") else {
            found.insert("a failure");
            continue;
        };
        let members: Value = serde_json::from_str(payload.as_str()).unwrap();
        assert_ordinary("payload", &members);
        // A payload has a type if that reads all its members, and needs no default.
        macro_rules! type_of {
            ($($name:ident)*) => {
                [$((stringify!($name), payload.deserialize::<$name<'_>>().is_ok_and(|typed| serde_json::to_value(typed).unwrap() == members))),*]
            };
        }
        let types = type_of!(
            ConnectOk AuthOk QueueDeclareOk QueueDeleteOk ExchangeDeclareOk ExchangeDeleteOk BindOk UnbindOk PublishOk ConsumeOk
            AckOk NackOk CancelOk MessageDelivered
        );
        found.insert(types.iter().find(|(_, fits)| *fits).unwrap_or_else(|| panic!("{members}")).0);
    }
    assert_eq!(found.len(), names::COMMANDS.len() + 1, "{found:?}");
}

#[test]
fn other_requirements_still_apply() {
    let mut wanted = realistic();
    wanted.payload = Some(100);
    for line in lines(Protocol::Mx, &stream(Protocol::Mx, "EVENT", 1, 3, &wanted), "mx") {
        assert_eq!(line.json["message"]["payload"]["body"].to_string().len(), 100);
    }
    (wanted.items, wanted.properties, wanted.dialect) = (Some(20), Some(2), Dialect::NodeSdk);
    for name in ["PUT", "PUSH"] {
        for line in lines(Protocol::Bmq, &stream(Protocol::Bmq, name, 1, 20, &wanted), "node") {
            let messages = line.json["message"]["messages"].as_array().unwrap();
            assert_eq!(messages.len(), 20);
            assert_ne!(messages[0]["guid"], messages[19]["guid"]);
            for message in messages {
                assert_eq!(message["payload"].as_str().unwrap().len(), 200);
                assert_eq!(message["properties"].as_array().unwrap().len(), 2);
                assert_eq!(message["dialect"], "node-sdk");
                assert_ordinary(name, message);
            }
        }
    }
}

#[test]
fn the_blazingmq_broker_answers_each_request_under_its_id() {
    use bmq_codec::session::broker::{self, BrokerEvent};
    use bmq_codec::session::client;

    let hello = client::connect(client::Settings::new([1; 6]), Duration::ZERO).1.transmit();
    for name in ["openQueue", "configureStream", "configureQueueStream", "closeQueue", "disconnect"] {
        for request in frames(Protocol::Bmq, &format!("CONTROL.{name}"), 20, &realistic()) {
            let (mut input, mut output) = broker::accept(broker::Settings::new([2; 6]), Duration::ZERO);
            let [_, answer] = [&hello, &request].map(|bytes| {
                codec_testkit::receive!(input, output, bytes, Duration::ZERO);
                while let Ok(Some(event)) = input.next(&mut output) {
                    if let BrokerEvent::Connect(asked, _) | BrokerEvent::Open(asked, _) = event {
                        output.accept(asked);
                    }
                }
                output.transmit()
            });
            let [asked, answered] =
                [request, answer].map(|bytes| lines(Protocol::Bmq, &bytes, name).remove(0).json);
            let id = &asked["message"]["control"]["rId"];
            assert!(id.is_number() && *id == answered["message"]["control"]["rId"], "{asked:?}");
        }
    }
}
