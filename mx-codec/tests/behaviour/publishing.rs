//! A `PUBLISH` succeeds only if a queue has its message, unchanged.

use mx_codec::json::{Object, Raw, RawBuf};
use mx_codec::payload::{MessageDelivered, Publish, PublishOk, Request};
use mx_codec::session::client::ClientEvent;
use mx_codec::{Encode, EncodeError, LIMITS, Response, names};

use crate::scripted::Client;

fn publish<'a>(message: Raw<'a>, headers: Object<'a>) -> Publish<'a> {
    Publish { exchange_name: "e".into(), routing_key: "1541815603606036481".into(), message, headers }
}

fn send(request: &impl Request) -> Result<(), EncodeError> {
    Client::logged_in().output.send(request).map(drop)
}

#[test]
fn a_message_that_no_queue_takes_fails_with_its_own_code() {
    for (response, is_routed) in [
        (r#"{"exchangeName":"e","routedQueues":0}"#, false),
        (r#"{ "routedQueues" : 0, "exchangeName": "e" }"#, false),
        (r#"{"exchangeName":"e","routedQueues":1}"#, true),
        (r#"{"exchangeName":"e","routedQueues":10}"#, true),
    ] {
        let mut client = Client::logged_in();
        let sent = client.output.send(&publish(Raw::NULL, Object::EMPTY)).unwrap();
        let mut bytes = Vec::new();
        let request_id = client.expect("PUBLISH");
        Response::success(&request_id, Object::new(response).unwrap()).encode(&mut bytes, &LIMITS).unwrap();
        codec_testkit::receive!(client.input, client.output, bytes, client.now);
        let Ok(Some(ClientEvent::Response(id, result))) = client.input.next(&mut client.output) else {
            panic!()
        };
        assert_eq!((id, result.is_ok()), (sent, is_routed));
        assert!(result.err().is_none_or(|failure| failure.code == names::ERR_NOT_ROUTED));
        assert_eq!(client.output.fill().pending, 0);
        // A broadcaster goes on.
        client.output.send(&publish(Raw::NULL, Object::EMPTY)).unwrap();
        client.expect("PUBLISH");
    }
}

/// A request of the application's own type.
#[derive(serde::Serialize)]
struct Own<'a> {
    message: Raw<'a>,
}

impl Request for Own<'_> {
    const COMMAND: &'static str = names::PUBLISH;
    type Response<'r> = PublishOk<'r>;
}

#[test]
fn an_integer_that_the_broker_would_change_is_refused() {
    let deep = format!("{}9007199254740993{}", "[".repeat(200), "]".repeat(200));
    for (value, is_kept) in [
        ("1541815603606036481", false),
        ("-9007199254740993", false),
        // An `f64` has this number, but JavaScript writes it as 1152921504606847000.
        ("1152921504606846976", false),
        ("1000000000000000000000", false),
        (r#"["\\",1,9007199254740993]"#, false),
        (&deep, false),
        ("9007199254740992", true),
        ("1541815603606036500", true),
        (r#"[-1541815603606036500,"\"1541815603606036481",0.1541815603606036481]"#, true),
        ("1.5418156036060365e18", true),
        ("1541815603606036481.0", true),
        (r#""1541815603606036481""#, true),
    ] {
        let object = format!(r#"{{"deliveryTag":"d","body":{value}}}"#);
        let object = Object::new(&object).unwrap();
        let raw = Raw::new(value).unwrap();
        let relayed: MessageDelivered<'_> = object.deserialize().unwrap();
        for result in [
            send(&publish(raw, Object::EMPTY)),
            send(&publish(Raw::NULL, object)),
            send(&publish(RawBuf::from(relayed.body).as_raw(), Object::EMPTY)),
            send(&publish(serde_json::from_str(value).unwrap(), Object::EMPTY)),
            send(&Own { message: raw }),
        ] {
            assert_eq!(result.is_ok(), is_kept, "{value}");
            assert!(result.err().is_none_or(|error| error.to_string().contains("as a string, or as `f64`")));
        }
    }
}
