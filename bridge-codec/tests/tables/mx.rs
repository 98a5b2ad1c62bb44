//! Converts MessageX messages to envelopes and back.

use super::{NOW, at, bytes, envelope, long_text, lost, new_id, no_id, text};
use bridge_codec::{Code, Envelope, HeaderValue, Identity, Mapped, MxSender, envelope_to_mx, mx_to_envelope};
use mx_codec::json::Object;

/// Returns the payload of a delivery with this body and these headers.
fn delivery(body: &str, headers: &str) -> String {
    format!(
        r#"{{"consumerTag":"c-1","queueName":"orders","messageId":"m-1","deliveryTag":"d-1","body":{body},"headers":{headers},"routingKey":"order.created","deliveryCount":2,"createdAt":"2026-03-01T11:00:00.500Z"}}"#
    )
}

fn receive(payload: &str) -> Mapped<Envelope> {
    mx_to_envelope(Object::new(payload).unwrap(), NOW, no_id)
}

fn sender() -> MxSender {
    MxSender { exchange: "x".into(), ..MxSender::default() }
}

fn send(envelope: &Envelope) -> (String, Vec<String>) {
    let sent = envelope_to_mx(envelope, &sender()).unwrap();
    (sent.value.as_raw().as_str().to_owned(), lost(&sent))
}

#[test]
fn converts_every_member_of_a_delivery() {
    let got = receive(&delivery(r#""hello""#, r#"{"region":"eu"}"#));
    assert_eq!((&**got.value.id(), got.value.subject(), &*got.value.payload), ("m-1", None, &b"hello"[..]));
    assert_eq!(got.value.created_at, at("2026-03-01T11:00:00.5Z"));
    assert_eq!(got.value.expires_at, None);
    for (name, value) in [
        ("region", text("eu")),
        ("mx.message-id", text("m-1")),
        ("mx.queue", text("orders")),
        ("mx.routing-key", text("order.created")),
        ("mx.consumer-tag", text("c-1")),
        ("mx.delivery-tag", text("d-1")),
        ("mx.delivery-count", HeaderValue::Int(2)),
    ] {
        assert_eq!(got.value.headers.get(name), Some(&value), "{name}");
    }
    assert_eq!((got.value.headers.len(), got.report.is_empty()), (7, true));
}

#[test]
fn the_identity_of_the_first_sender_takes_precedence() {
    let got = receive(&delivery("1", r#"{"gobridge.message-id":"first","gobridge.subject":"s"}"#)).value;
    assert_eq!((&**got.id(), got.subject()), ("first", Some("s")));
    assert_eq!(got.headers.text("mx.message-id"), Some("m-1"));
    let got = mx_to_envelope(Object::new(r#"{"body":""}"#).unwrap(), NOW, new_id).value;
    assert_eq!((&**got.id(), got.headers.text("x-bridge.generated-id")), ("fresh", Some("true")));
}

#[test]
fn a_body_is_text_bytes_or_json() {
    let payload = |body: &str, headers: &str| {
        let got = receive(&delivery(body, headers));
        (got.value.payload.to_vec(), lost(&got))
    };
    let base64 = r#"{"gobridge.payload-encoding":"base64"}"#;
    assert_eq!(payload(r#""Malm\u00f6""#, "{}"), ("Malmö".into(), vec![]));
    assert_eq!(payload(r#""AP8=""#, base64), (vec![0, 255], vec![]));
    assert_eq!(payload(r#"{ "n":1.0 }"#, "{}"), (b"{ \"n\":1.0 }".to_vec(), vec![]));
    assert_eq!(payload("null", "{}"), (b"null".to_vec(), vec![]));
    assert_eq!(
        payload(r#""?""#, base64),
        (b"?".to_vec(), vec!["gobridge.payload-encoding: undecodable".into()])
    );
    let odd = receive(r#"{"messageId":"m","createdAt":"yesterday"}"#);
    assert_eq!(lost(&odd), ["createdAt: undecodable", "body: empty"]);
    assert_eq!(odd.value.created_at, NOW);
}

#[test]
fn headers_keep_their_type() {
    let got = receive(&delivery(
        "1",
        r#"{"t":"a\n","b":true,"i":-1,"f":1.5,"n":null,"l":[1, 2],"huge":1e999,"k":"first","k":"last","mx.queue":"forged","X-Bridge.a":"forged"}"#,
    ));
    for (name, value) in [
        ("t", text("a\n")),
        ("b", HeaderValue::Bool(true)),
        ("i", HeaderValue::Int(-1)),
        ("f", HeaderValue::Float(1.5)),
        ("n", HeaderValue::Null),
        ("l", text("[1, 2]")),
        ("huge", text("1e999")),
        ("k", text("last")),
        ("mx.queue", text("orders")),
    ] {
        assert_eq!(got.value.headers.get(name), Some(&value), "{name}");
    }
    assert_eq!(lost(&got), ["k: superseded", "mx.queue: transport_name", "X-Bridge.a: reserved"]);
}

#[test]
fn an_envelope_becomes_the_payload_of_publish() {
    let mut made = envelope(&[
        ("t", text("\"\\\u{1}å")),
        ("i", HeaderValue::Int(-1)),
        ("f", HeaderValue::Float(1.5)),
        ("nan", HeaderValue::Float(f64::NAN)),
        ("large", HeaderValue::Int(9_007_199_254_740_993)),
        ("at", HeaderValue::Time(NOW)),
        ("nul", text("\0")),
        ("x", bytes(&[0])),
        ("mx.queue", text("elsewhere")),
        ("gobridge.payload-encoding", text("forged")),
        ("x-bridge.route-id", text("r")),
    ]);
    made.set_subject("s");
    let (json, lost) = send(&made);
    assert_eq!(
        json,
        r#"{"exchangeName":"x","routingKey":"","message":"p","headers":{"gobridge.message-id":"id-1","gobridge.subject":"s","at":"2026-03-01T12:00:00Z","f":1.5,"i":-1,"large":"9007199254740993","nan":"NaN","t":"\"\\\u0001å"}}"#
    );
    assert_eq!(
        lost,
        [
            "gobridge.payload-encoding: transport_name",
            "mx.queue: transport_name",
            "x-bridge.route-id: private",
            "nul: characters",
            "x: unsupported_type"
        ]
    );
}

#[test]
fn the_address_is_the_routing_key() {
    let key = |address: &str| {
        let sender = MxSender { address: Some(address.into()), routing_key: Some("own".into()), ..sender() };
        let sent = envelope_to_mx(&envelope(&[]), &sender).map_err(|error| error.code())?;
        let object = sent.value.as_raw().as_object().unwrap();
        Ok(object.get("routingKey").unwrap().as_text().unwrap().to_string())
    };
    assert_eq!(key(""), Ok("own".to_owned()));
    assert_eq!(key("order.created"), Ok("order.created".to_owned()));
    assert_eq!(key(&"å".repeat(256)), Err(Code::InvalidTopic));
}

#[test]
fn binary_payloads_survive_a_round_trip() {
    let mut made = Envelope::new(Identity::new("i").unwrap(), vec![0, 255], NOW);
    made.set_subject("s");
    made.headers = [("t", text("v")), ("n", HeaderValue::Null)].into_iter().collect();
    let sent = envelope_to_mx(&made, &sender()).unwrap().value;
    let sent = sent.as_raw().as_object().unwrap();
    let (message, headers) = (sent.get("message").unwrap(), sent.get("headers").unwrap());
    let got = receive(&delivery(message.as_str(), headers.as_str())).value;
    assert_eq!((got.id(), got.subject(), &got.payload), (made.id(), made.subject(), &made.payload));
    assert!(made.headers.iter().all(|(name, value)| got.headers.get(name) == Some(value)));
}

#[test]
fn rejects_messages_that_the_broker_would_refuse_or_never_deliver() {
    for exchange in ["", " ", "\u{FEFF}", "a\0", &"x".repeat(256)] {
        let sender = MxSender { exchange: exchange.into(), ..MxSender::default() };
        assert_eq!(envelope_to_mx(&envelope(&[]), &sender).unwrap_err().code(), Code::InvalidConfig);
    }
    let large = Envelope::new(Identity::new("i").unwrap(), long_text(1_048_576 - 4_096), NOW);
    assert_eq!(envelope_to_mx(&large, &sender()).unwrap_err().code(), Code::PayloadTooLarge);
}

#[test]
fn text_that_is_too_long_with_its_escapes_becomes_base64() {
    let (json, _) = send(&Envelope::new(new_id(), vec![0; 180_000], NOW));
    assert!(json.contains(&"A".repeat(240_000)) && json.contains(r#"-encoding":"base64""#));
}

#[test]
fn a_body_keeps_its_json_type() {
    for body in [r#"{"order":42}"#, "[1]", "42", "null", r#""42""#] {
        let (json, lost) = send(&receive(&delivery(body, "{}")).value);
        assert!(json.contains(&format!(r#""message":{body},"#)), "{json}");
        assert!(!lost.concat().contains("body"), "{lost:?}");
    }
    let (json, lost) = send(&envelope(&[("mx.body-type", text("json"))]));
    assert!(json.contains(r#""message":"p""#));
    assert_eq!(lost, ["mx.body-type: transport_name"]);
}

#[test]
fn json_of_more_than_1000_levels_is_sent_as_text_and_keeps_its_bytes() {
    for (open, close) in [("[", "]"), (r#"{"a":"#, "}")] {
        for (levels, is_text) in [(1_000, false), (1_001, true), (10_000, true)] {
            let body = open.repeat(levels) + "1" + &close.repeat(levels);
            let mut made = Envelope::new(new_id(), body.clone(), NOW);
            made.headers.insert("mx.body-type", "json");
            let (json, lost) = send(&made);
            let sent = Object::new(&json).unwrap();
            let (message, headers) = (sent.get("message").unwrap(), sent.get("headers").unwrap());
            assert_eq!(message.as_text().is_some(), is_text, "{levels} levels");
            assert_eq!(lost, Vec::from_iter(is_text.then_some("mx.body-type: transport_name")));
            assert_eq!(
                *receive(&delivery(message.as_str(), headers.as_str())).value.payload,
                *body.as_bytes()
            );
        }
    }
}

#[test]
fn keeps_long_numbers_and_reports_half_a_surrogate_pair() {
    let got = receive(&delivery(r#""a\ud83d""#, r#"{"n":18446744073709551615,"t":"\ud83d"}"#));
    assert_eq!(got.value.headers.text("n"), Some("18446744073709551615"));
    assert_eq!(lost(&got), ["t: characters", "body: characters"]);
}
