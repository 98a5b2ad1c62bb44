//! Payloads as Rust types.

use std::path::Path;

use mx_codec::json::{Error, Object, Raw, RawBuf, Text};
use mx_codec::payload::*;
use mx_codec::{Encode, Envelope, Event, LIMITS, MAX_TEXT, Message, names};
use serde::{Deserialize, Serialize};

/// Reads a payload as a Rust type, and writes it again.
fn again<'a, T: Deserialize<'a> + Serialize>(payload: Raw<'a>) -> Result<String, Error> {
    RawBuf::serialize(&payload.deserialize::<T>()?).map(RawBuf::into_string)
}

/// Does the same for the payload of a command.
pub(crate) fn request(command: &str, payload: Raw<'_>) -> Result<String, Error> {
    match command {
        names::CONNECT => again::<Connect<'_>>(payload),
        names::AUTH => again::<Auth<'_>>(payload),
        names::QUEUE_DECLARE => again::<QueueDeclare<'_>>(payload),
        names::QUEUE_DELETE => again::<QueueDelete<'_>>(payload),
        names::EXCHANGE_DECLARE => again::<ExchangeDeclare<'_>>(payload),
        names::EXCHANGE_DELETE => again::<ExchangeDelete<'_>>(payload),
        names::BIND => again::<Bind<'_>>(payload),
        names::UNBIND => again::<Unbind<'_>>(payload),
        names::PUBLISH => again::<Publish<'_>>(payload),
        names::CONSUME => again::<Consume<'_>>(payload),
        names::ACK => again::<Ack<'_>>(payload),
        names::NACK => again::<Nack<'_>>(payload),
        names::CANCEL => again::<Cancel<'_>>(payload),
        names::HEARTBEAT => again::<Heartbeat>(payload),
        _ => panic!("unknown command {command}"),
    }
}

/// Does the same for the payload of a response to this command.
pub(crate) fn response(command: &str, payload: Raw<'_>) -> Result<String, Error> {
    match command {
        names::CONNECT => again::<ConnectOk<'_>>(payload),
        names::AUTH => again::<AuthOk<'_>>(payload),
        names::QUEUE_DECLARE => again::<QueueDeclareOk<'_>>(payload),
        names::QUEUE_DELETE => again::<QueueDeleteOk<'_>>(payload),
        names::EXCHANGE_DECLARE => again::<ExchangeDeclareOk<'_>>(payload),
        names::EXCHANGE_DELETE => again::<ExchangeDeleteOk<'_>>(payload),
        names::BIND => again::<BindOk<'_>>(payload),
        names::UNBIND => again::<UnbindOk<'_>>(payload),
        names::PUBLISH => again::<PublishOk<'_>>(payload),
        names::CONSUME => again::<ConsumeOk<'_>>(payload),
        names::ACK => again::<AckOk<'_>>(payload),
        names::NACK => again::<NackOk<'_>>(payload),
        names::CANCEL => again::<CancelOk<'_>>(payload),
        _ => panic!("{command} has no successful response"),
    }
}

/// Does the same for the payload of `MESSAGE_DELIVERED`.
pub(crate) fn delivery(payload: Raw<'_>) -> Result<String, Error> {
    again::<MessageDelivered<'_>>(payload)
}

fn object(text: &str) -> Raw<'_> {
    Object::new(text).unwrap().raw()
}

#[test]
fn the_example_session_of_the_wire_format_is_correct() {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../docs/protocols/messagex.md");
    let page = std::fs::read_to_string(path).unwrap();
    let frames = page.lines().filter_map(|line| {
        let (length, text) =
            line.strip_prefix("client ").or_else(|| line.strip_prefix("broker "))?.split_once(' ')?;
        Some((u32::from_str_radix(length, 16).ok()?, text))
    });
    let (mut commands, mut count) = (std::collections::HashMap::new(), 0);
    for (length, text) in frames {
        assert_eq!(usize::try_from(length).unwrap(), text.len(), "{text}");
        let envelope = Envelope::from_text(text.as_bytes(), &LIMITS).unwrap();
        let mut built = Vec::new();
        envelope.message().encode(&mut built, &LIMITS).unwrap();
        assert_eq!(&built[4..], text.as_bytes());
        let payload = Raw::new(crate::payload(envelope.message()).unwrap()).unwrap();
        let written = match envelope.message() {
            Message::Command(command) => {
                commands.insert(command.request_id.to_string(), command.command.to_string());
                request(&command.command.to_cow(), payload)
            }
            Message::Response(answer) => response(&commands[&*answer.request_id.to_cow()], payload),
            Message::Event(_) => delivery(payload),
        };
        assert_eq!(written.unwrap(), payload.as_str());
        count += 1;
    }
    assert_eq!(count, 17);
}

#[test]
fn reads_a_delivery_whose_body_is_nested_100_000_times() {
    let body = "[".repeat(100_000) + &"]".repeat(100_000);
    let text = format!(
        r#"{{"consumerTag":"c","queueName":"q","messageId":"m","deliveryTag":"d","body":{body},"headers":{{}},"routingKey":"","deliveryCount":1,"createdAt":""}}"#
    );
    let delivered: MessageDelivered<'_> = object(&text).deserialize().unwrap();
    assert_eq!(delivered.delivery_tag, "d");
    assert_eq!(delivered.body.as_str(), body);
    assert_eq!(delivery(object(&text)).unwrap(), text);
}

#[test]
fn absent_options_have_their_defaults_and_null_is_refused_as_the_broker_does() {
    let declare: QueueDeclare<'_> = object(r#"{"name":"q","unknown":1}"#).deserialize().unwrap();
    assert_eq!(declare, QueueDeclare { name: "q".into(), ..Default::default() });
    let publish: Publish<'_> = object(r#"{"exchangeName":"e","message":null}"#).deserialize().unwrap();
    assert_eq!((publish.routing_key, publish.headers), (Text::new(""), Object::EMPTY));
    assert!(publish.message.is_null());
    let nack: Nack<'_> = object(r#"{"deliveryTag":"d"}"#).deserialize().unwrap();
    assert!(nack.requeue);

    assert!(object(r#"{"name":"q","durable":null}"#).deserialize::<QueueDeclare<'_>>().is_err());
    for member in ["routingKey", "headers"] {
        let text = format!(r#"{{"exchangeName":"e","message":1,"{member}":null}}"#);
        assert!(object(&text).deserialize::<Publish<'_>>().is_err());
    }
    let error = object(r#"{"exchangeName":"e"}"#).deserialize::<Publish<'_>>().unwrap_err().to_string();
    assert!(error.starts_with("missing field `message`"), "{error}");
}

#[test]
fn finds_messages_that_are_too_large_to_deliver() {
    let uuid = "3f0c2a8e-5b1d-4c7a-9e42-0d6b8f1a2c33";
    let headers = Object::new(r#"{"region":"eu"}"#).unwrap();
    // The length of the delivery, measured and not calculated.
    let delivered = |body: &str| {
        let payload = RawBuf::serialize(&MessageDelivered {
            consumer_tag: uuid.into(),
            queue_name: "invoices".into(),
            message_id: uuid.into(),
            delivery_tag: uuid.into(),
            body: Raw::new(body).unwrap(),
            headers,
            routing_key: "order.paid".into(),
            delivery_count: 1,
            created_at: "2026-03-01T09:30:00.125Z".into(),
        });
        Event::new(names::MESSAGE_DELIVERED, payload.unwrap().as_raw()).frame_len(&LIMITS)
    };
    let room = MAX_TEXT + 4 - delivered("\"\"").unwrap();
    for (len, fits) in [(0, true), (room, true), (room + 1, false), (room + 100, false)] {
        let message = format!("\"{}\"", "x".repeat(len));
        let publish = Publish {
            exchange_name: "sales".into(),
            routing_key: "order.paid".into(),
            message: Raw::new(&message).unwrap(),
            headers,
        };
        // The broker accepts all of them.
        assert!(publish.encode(uuid, &mut Vec::new()).is_ok());
        assert_eq!((publish.is_deliverable("invoices"), delivered(&message).is_ok()), (fits, fits));
    }
}

#[test]
fn encoding_checks_the_request_id_and_an_error_leaves_the_output_unchanged() {
    let mut out = vec![7];
    let connect = Connect { client_name: "billing".into() };
    assert_eq!(connect.encode("", &mut out).unwrap_err().field(), "requestId");
    let lone_surrogate = Raw::new(r#""\ud800""#).unwrap().as_text().unwrap();
    let error = Connect { client_name: lone_surrogate }.encode("1", &mut out).unwrap_err();
    assert_eq!(error.to_string(), "mx COMMAND.payload: not UTF-8");
    assert_eq!(out, [7]);
    assert_eq!(connect.encode("1", &mut out), Ok(out.len() - 1));
}

#[test]
fn debug_shows_neither_passwords_nor_messages() {
    let auth = Auth { username: "ada".into(), password: "secret".into() };
    assert_eq!(format!("{auth:?}"), r#"Auth { username: "ada", password: <hidden> }"#);
    let text = r#"{"exchangeName":"e","message":"secret","headers":{"a":"secret"}}"#;
    let publish: Publish<'_> = object(text).deserialize().unwrap();
    assert!(!format!("{publish:?}").contains("secret"));
    let delivered = MessageDelivered {
        consumer_tag: "c".into(),
        queue_name: "q".into(),
        message_id: "m".into(),
        delivery_tag: "d".into(),
        body: Raw::new(r#""secret""#).unwrap(),
        headers: object(r#"{"a":"secret"}"#).as_object().unwrap(),
        routing_key: "k".into(),
        delivery_count: 1,
        created_at: "now".into(),
    };
    assert!(!format!("{:?}", mx_codec::OwnedMessage::from(delivered)).contains("secret"));
}

#[test]
fn texts_and_values_can_be_fields_of_other_types() {
    #[derive(Serialize, Deserialize)]
    #[serde(bound(deserialize = "'de: 'a"))]
    struct Order<'a> {
        id: Text<'a>,
        rest: Raw<'a>,
        more: Object<'a>,
    }
    for text in [
        r#"{"id":"a/å","rest":9007199254740993,"more":{"a":1,"a":2}}"#,
        r#"{"id":"line\n","rest":"\ud800","more":{}}"#,
        r#"{"id":"","rest":[true,null,-1.0e5],"more":{}}"#,
    ] {
        assert_eq!(again::<Order<'_>>(object(text)).unwrap(), text);
    }
    for text in [r#"{"id":1,"rest":1,"more":{}}"#, r#"{"id":"","rest":1,"more":[]}"#] {
        assert!(again::<Order<'_>>(object(text)).is_err());
    }
}

#[test]
fn json_from_and_to_other_types() {
    use serde_json::{Value, json};
    let value: Value = object(r#"{"name":"orders"}"#).deserialize().unwrap();
    assert_eq!(value["name"], "orders");
    assert!(object("{}").deserialize::<Vec<u8>>().is_err());
    let keys_that_are_not_strings = std::collections::BTreeMap::from([([1u8], 1)]);
    assert!(RawBuf::serialize(&keys_that_are_not_strings).is_err());
    // serde_json writes any nesting, but reads only 127 levels.
    let deep = RawBuf::serialize(&(0..128).fold(json!(1), |inner, _| json!([inner]))).unwrap();
    assert!(deep.as_raw().deserialize::<Value>().is_err());
}
