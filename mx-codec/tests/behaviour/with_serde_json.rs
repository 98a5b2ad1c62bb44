//! Typed payloads are read and written exactly as serde_json does it.

use mx_codec::json::{Raw, RawBuf};
use mx_codec::payload::*;
use mx_codec::{Command, Encode, Event, LIMITS, names};
use proptest::prelude::*;
use proptest::sample::select;

const TEXTS: &str = "clientName username password name deadLetterQueue queueName type exchangeName routingKey \
                     deliveryTag consumerTag messageId createdAt";
const VALUES: &[&str] = &["null", "3.0", "-1", r#""\ud800""#, r#""\u00e9\/""#, r#"[1, {"a": "\n"}]"#];

/// Returns objects with the members of all payloads, of which a few are missing, repeated or invalid.
fn objects() -> impl Strategy<Value = String> {
    let any = || select(VALUES).prop_map(String::from);
    let kinds = [
        (
            TEXTS,
            r#"[a"\\\x00-\x1f\x7fé😀]{0,12}"#.prop_map(|text| serde_json::json!(text).to_string()).boxed(),
        ),
        ("durable exclusive autoDelete requeue", "true|false".boxed()),
        ("maxDeliveryCount deliveryCount", "0|[1-4][0-9]{0,9}".boxed()),
        ("arguments headers", r#"\{ ?("a":1)?\}"#.boxed()),
        ("message body unknown", any().boxed()),
    ];
    let members = kinds.iter().flat_map(|(names, valid)| {
        names.split(' ').map(|name| {
            let value = prop_oneof![20 => valid.clone(), 1 => any()];
            let count = prop_oneof![20 => Just(1), 4 => Just(0), 1 => Just(2)];
            (value, count).prop_map(move |(value, count)| vec![format!(r#""{name}": {value}"#); count])
        })
    });
    members
        .collect::<Vec<_>>()
        .prop_shuffle()
        .prop_map(|members| format!("{{{}}}", members.concat().join(",")))
}

fn read<'a, T: serde::Deserialize<'a> + PartialEq + std::fmt::Debug>(text: &'a str) -> Option<T> {
    let [ours, theirs] = [Raw::new(text).unwrap().deserialize(), serde_json::from_str(text)]
        .map(|result| result.map_err(|error| error.to_string()));
    assert_eq!(ours, theirs);
    ours.ok()
}

fn write<R: Request>(request: Option<R>) {
    let (mut ours, mut theirs) = (Vec::new(), Vec::new());
    if let Some(payload) = request.as_ref().and_then(|request| RawBuf::serialize(request).ok()) {
        Command::new(R::COMMAND, "1", payload.as_object().unwrap()).encode(&mut theirs, &LIMITS).unwrap();
    }
    let len = request.and_then(|request| request.encode("1", &mut ours).ok());
    assert_eq!((len.unwrap_or(0), ours), (theirs.len(), theirs));
}

proptest! {
    #[test]
    fn every_command_and_the_event_agree(text in objects()) {
        macro_rules! check {
            ($($type:ident)*) => { $(write(read::<$type<'_>>(&text));)* };
        }
        check!(Connect Auth QueueDeclare QueueDelete ExchangeDeclare ExchangeDelete Bind Unbind);
        check!(Publish Consume Ack Nack Cancel);
        if let Some(message) = read::<MessageDelivered<'_>>(&text) {
            let (mut ours, mut theirs) = (Vec::new(), Vec::new());
            let len = RawBuf::serialize(&message).ok().map(|payload| {
                Event::new(names::MESSAGE_DELIVERED, payload.as_raw()).encode(&mut theirs, &LIMITS).unwrap()
            });
            assert_eq!((message.encode(&mut ours).ok(), ours), (len, theirs));
        }
    }
}
