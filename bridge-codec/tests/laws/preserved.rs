//! By default, each value that the application has set arrives, or the report names it and the destination has no room.
//!
//! The outputs are read without the crate's receivers, and the brokers' limits are written here a second time.

use super::{NOW, new_id};
use bridge_codec::*;
use mx_codec::json::Object;
use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::select;

#[derive(Clone, Copy, Debug, PartialEq)]
enum Transport {
    Sqs,
    Mqtt,
    Amqp,
    Amqp091,
    Asb,
    Fila,
    Bmq,
    Mx,
}

use Transport::*;

const TRANSPORTS: [Transport; 8] = [Sqs, Mqtt, Amqp, Amqp091, Asb, Fila, Bmq, Mx];

/// What an application sets. Each transport takes the parts that it has.
#[derive(Clone, Debug)]
struct Wish {
    /// The names start with `h` or `zone`, to sort before and after those of most transports. They may repeat.
    headers: Vec<(String, AmqpValue)>,
    content_type: String,
    correlation: String,
    reply_to: String,
    priority: u8,
}

/// Names, and values as text.
type Values = Vec<(String, String)>;

/// The text for any value of bytes.
const BYTES: &str = "<bytes>";

fn wish() -> impl Strategy<Value = Wish> {
    let awkward = vec![String::new(), "a\nb".into(), "å 🌍".into(), "\u{FFFF}".into(), "v".repeat(300)];
    let value = prop_oneof![
        6 => "[a-z]{1,6}".prop_map(AmqpValue::String),
        3 => select(awkward).prop_map(AmqpValue::String),
        1 => any::<i64>().prop_map(AmqpValue::Long),
        1 => any::<i16>().prop_map(AmqpValue::Short),
        1 => any::<u16>().prop_map(AmqpValue::Ushort),
        1 => any::<u64>().prop_map(AmqpValue::Ulong),
        1 => any::<bool>().prop_map(AmqpValue::Boolean),
        1 => Just(AmqpValue::Double(21.5)),
        1 => Just(AmqpValue::Binary(vec![0, 255].into())),
    ];
    let header = ("(h|zone)[a-z]{0,2}( x)?", value).boxed();
    let headers = prop_oneof![8 => vec(header.clone(), 0..12), 1 => vec(header, 129..300)];
    (headers, "text/[a-z]{3}", "[a-z]{1,200}", "back/[a-z]{3}", 5..10_u8).prop_map(
        |(headers, content_type, correlation, reply_to, priority)| Wish {
            headers,
            content_type,
            correlation,
            reply_to,
            priority,
        },
    )
}

fn text(value: &AmqpValue) -> String {
    match value {
        AmqpValue::String(text) => text.clone(),
        AmqpValue::Long(number) => number.to_string(),
        AmqpValue::Short(number) => number.to_string(),
        AmqpValue::Ubyte(number) => number.to_string(),
        AmqpValue::Ushort(number) => number.to_string(),
        AmqpValue::Ulong(number) => number.to_string(),
        AmqpValue::Double(number) => number.to_string(),
        AmqpValue::Boolean(value) => value.to_string(),
        AmqpValue::Binary(_) => BYTES.into(),
        other => format!("{other:?}"),
    }
}

fn texts(values: &[(String, AmqpValue)]) -> Values {
    values.iter().map(|(name, value)| (name.clone(), text(value))).collect()
}

/// Returns the properties that are present, by the names of their headers.
fn named<const N: usize>(prefix: &str, properties: [(&str, Option<String>); N]) -> Values {
    properties.into_iter().filter_map(|(name, text)| Some((format!("{prefix}.{name}"), text?))).collect()
}

/// Receives the wish from a transport. Also returns the values that its message had.
fn receive(from: Transport, wish: &Wish) -> (Mapped<Envelope>, Values) {
    let mut headers = wish.headers.clone();
    if from != Mqtt {
        // The other transports have maps.
        headers.sort_by(|(one, _), (other, _)| one.cmp(other));
        headers.dedup_by(|(one, _), (other, _)| one == other);
    }
    if matches!(from, Mqtt | Fila | Mx) {
        headers.retain(|(_, value)| !matches!(value, AmqpValue::Binary(_)));
    }
    if from == Amqp091 {
        // RabbitMQ has no such type.
        headers.retain(|(_, value)| !matches!(value, AmqpValue::Ulong(_)));
    }
    let mut set = texts(&headers);
    let as_text = set.clone().into_iter();
    let content_type = Some(wish.content_type.clone());
    let correlation = Some(wish.correlation.clone());
    let reply_to = Some(wish.reply_to.clone());
    let priority = Some(wish.priority);
    let common = [
        ("content-type", content_type.clone()),
        ("correlation-id", correlation.clone()),
        ("reply-to", reply_to.clone()),
    ];
    let received = match from {
        Sqs => {
            let attribute = |text: String| {
                if text == BYTES { SqsAttribute::binary(vec![0, 255]) } else { SqsAttribute::string(text) }
            };
            let attributes = as_text.map(|(name, text)| (name, attribute(text))).collect();
            let message = SqsMessage { body: "p".into(), attributes, ..SqsMessage::default() };
            sqs_to_envelope(message, &SqsReceiver::default(), NOW, new_id)
        }
        Mqtt => {
            let native = [
                ("content-type", content_type.clone()),
                ("correlation-data", correlation.clone()),
                ("response-topic", reply_to.clone()),
            ];
            set.extend(named("mqtt", native));
            let publish = MqttPublish {
                topic: "t".into(),
                payload: "p".into(),
                user_properties: as_text.map(|(name, text)| (name.into(), text.into())).collect(),
                correlation_data: correlation.map(Into::into),
                content_type,
                response_topic: reply_to,
                ..MqttPublish::default()
            };
            mqtt_to_envelope(publish, &MqttReceiver::default(), NOW, new_id).unwrap()
        }
        Amqp => {
            set.extend(named("amqp10", common));
            set.push(("amqp10.priority".into(), wish.priority.to_string()));
            let correlation_id = correlation.map(AmqpId::String);
            let message = AmqpMessage {
                header: Some(AmqpHeader { priority, ..AmqpHeader::default() }),
                properties: Some(AmqpProperties {
                    content_type,
                    correlation_id,
                    reply_to,
                    ..Default::default()
                }),
                application_properties: Some(headers),
                body: Some(AmqpBody::Data(vec!["p".into()])),
                annotation_keys: Vec::new(),
            };
            amqp_to_envelope(message, &AmqpReceiver::default(), NOW, new_id).unwrap()
        }
        Amqp091 => {
            set.extend(named("amqp091", common));
            set.push(("amqp091.priority".into(), wish.priority.to_string()));
            let message = Amqp091Message {
                exchange: "e".into(),
                routing_key: "k".into(),
                consumer_tag: "c".into(),
                delivery_mode: Some(2),
                content_type,
                correlation_id: correlation,
                reply_to,
                priority,
                headers,
                body: "p".into(),
                ..Amqp091Message::default()
            };
            amqp091_to_envelope(message, NOW, new_id)
        }
        Asb => {
            set.extend(named("asb", common));
            let message = AsbMessage {
                content_type,
                correlation_id: correlation,
                reply_to,
                sequence_number: Some(1),
                application_properties: headers,
                body: "p".into(),
                ..AsbMessage::default()
            };
            asb_to_envelope(message, &AsbReceiver::default(), NOW, new_id)
        }
        Fila => fila_to_envelope(FilaDelivery {
            queue: "q".into(),
            headers: as_text.collect(),
            payload: "p".into(),
            ..FilaDelivery::default()
        }),
        Bmq => {
            let value = |text: String| {
                if text == BYTES {
                    BmqValue::Binary(vec![0, 255].into())
                } else {
                    BmqValue::String(text.into())
                }
            };
            let properties = as_text.map(|(name, text)| (name.into(), value(text))).collect();
            let message = BmqMessage { guid: Some([1; 16]), properties, payload: "p".into(), queue: None };
            bmq_to_envelope(message, NOW, new_id)
        }
        Mx => {
            let members: Vec<_> =
                as_text.map(|(name, text)| format!(r#""{name}":"{}""#, text.replace('\n', "\\n"))).collect();
            let delivered = format!(r#"{{"body":"p","queueName":"q","headers":{{{}}}}}"#, members.join(","));
            mx_to_envelope(Object::new(&delivered).unwrap(), NOW, new_id)
        }
    };
    (received, set)
}

/// Sends an envelope to a transport, and returns the values of the message.
fn send(to: Transport, envelope: &Envelope) -> Result<Mapped<Values>, MapError> {
    fn read<M>(sent: Mapped<M>, values: impl FnOnce(M) -> Values) -> Mapped<Values> {
        Mapped { value: values(sent.value), report: sent.report }
    }
    let address = Some("a".to_owned());
    let number = |number: Option<u8>| number.map(|number| number.to_string());
    Ok(match to {
        Sqs => read(envelope_to_sqs(envelope, &SqsSender::default())?, |sent| {
            sent.attributes
                .into_iter()
                .map(|(name, value)| (name, value.as_text().unwrap_or(BYTES).into()))
                .collect()
        }),
        Mqtt => {
            read(envelope_to_mqtt(envelope, &MqttSender { address, ..Default::default() }, NOW)?, |sent| {
                let data = sent.correlation_data.map(|data| String::from_utf8(data.to_vec()).unwrap());
                let native = [
                    ("content-type", sent.content_type),
                    ("correlation-data", data),
                    ("response-topic", sent.response_topic),
                ];
                let user =
                    sent.user_properties.iter().map(|(name, text)| (name.to_string(), text.to_string()));
                user.chain(named("mqtt", native)).collect()
            })
        }
        Amqp => read(envelope_to_amqp(envelope, &AmqpSender::default(), NOW)?, |sent| {
            let properties = sent.properties.unwrap();
            let correlation = match properties.correlation_id {
                Some(AmqpId::String(id)) => Some(id),
                _ => None,
            };
            let native = [
                ("content-type", properties.content_type),
                ("correlation-id", correlation),
                ("reply-to", properties.reply_to),
                ("priority", number(sent.header.unwrap().priority)),
            ];
            [texts(&sent.application_properties.unwrap_or_default()), named("amqp10", native)].concat()
        }),
        Amqp091 => read(
            envelope_to_amqp091(envelope, &Amqp091Sender { address, ..Default::default() }, NOW)?,
            |sent| {
                let native = [
                    ("content-type", sent.content_type),
                    ("correlation-id", sent.correlation_id),
                    ("reply-to", sent.reply_to),
                    ("priority", number(sent.priority)),
                ];
                [texts(&sent.headers), named("amqp091", native)].concat()
            },
        ),
        Asb => read(envelope_to_asb(envelope, &AsbSender::default(), NOW)?, |sent| {
            let native = [
                ("content-type", sent.content_type),
                ("correlation-id", sent.correlation_id),
                ("reply-to", sent.reply_to),
            ];
            [texts(&sent.application_properties), named("asb", native)].concat()
        }),
        Fila => read(envelope_to_fila(envelope, &FilaSender { address, default_queue: None })?, |sent| {
            sent.headers
        }),
        Bmq => read(envelope_to_bmq(envelope, &BmqSender { address, default_queue: None })?, |sent| {
            let text = |value| match value {
                BmqValue::String(text) => text.to_string(),
                BmqValue::Int64(number) => number.to_string(),
                BmqValue::Bool(value) => value.to_string(),
                _ => BYTES.into(),
            };
            sent.properties.into_iter().map(|(name, value)| (name.to_string(), text(value))).collect()
        }),
        Mx => read(
            envelope_to_mx(envelope, &MxSender { exchange: "x".into(), ..Default::default() })?,
            |sent| {
                let headers = sent.as_object().unwrap().get("headers").unwrap().as_object().unwrap();
                let text = |value: mx_codec::json::Raw<'_>| match value.as_text() {
                    Some(text) => text.to_cow().into_owned(),
                    None => value.as_str().into(),
                };
                headers
                    .members()
                    .map(|member| (member.name.to_cow().into_owned(), text(member.value)))
                    .collect()
            },
        ),
    })
}

/// Returns true if the destination cannot hold a value, or if all its places hold values that matter at least as much.
fn has_no_room(to: Transport, name: &str, text: &str, set: &Values, sent: &Values) -> bool {
    let is_header = |name: &str| !name.contains('.');
    let is_full = |places: usize| {
        let matters = |other: &str| {
            is_header(other)
                || other.starts_with("gobridge.")
                || (!is_header(name)
                    && (other == "fila.weight" || set.iter().any(|(known, _)| known == other)))
        };
        sent.len() == places && sent.iter().all(|(other, _)| matters(other))
    };
    match to {
        Sqs => name.contains(' ') || text.is_empty() || text.contains('\u{FFFF}') || is_full(10),
        Mqtt => text == BYTES || text.contains(['\n', '\u{FFFF}']),
        Amqp | Amqp091 => false,
        Asb | Fila | Mx => text == BYTES,
        Bmq => is_full(255),
    }
}

fn check(from: Transport, to: Transport, wish: &Wish, rules: Rules) {
    let (Mapped { value: envelope, mut report }, mut set) = receive(from, wish);
    // Bytes from AMQP 1.0 reach a destination without bytes as hexadecimal text.
    if from == Amqp && matches!(to, Mqtt | Asb | Fila | Mx) {
        for (_, text) in set.iter_mut().filter(|(_, text)| text == BYTES) {
            *text = "00ff".into();
        }
    }
    let carried = Route::default().carry(envelope, NOW, new_id).unwrap();
    let sent = send(to, &carried.envelope.with_rules(rules)).unwrap();
    report.append(carried.report);
    report.append(sent.report);
    let mut unmatched = sent.value.clone();
    let mut reported: Vec<_> = report.lost().iter().map(|lost| lost.name.as_str()).collect();
    for (index, (name, text)) in set.iter().enumerate().rev() {
        if let Some(at) = unmatched.iter().position(|(other, value)| (other, value) == (name, text)) {
            unmatched.remove(at);
            continue;
        }
        let at = reported.iter().position(|lost| lost == name);
        reported.remove(at.unwrap_or_else(|| panic!("{from:?} to {to:?}: {name} is lost without a report")));
        let is_repeated = to != Mqtt && set[index + 1..].iter().any(|(later, _)| later == name);
        assert!(
            is_repeated || has_no_room(to, name, text, &set, &sent.value),
            "{from:?} to {to:?}: {name} = {text:?} has room in {:?}",
            sent.value
        );
    }
    let wrong = reported.iter().find(|lost| set.iter().any(|(name, _)| name == *lost));
    assert_eq!(wrong, None, "{from:?} to {to:?}: the report names a value that has arrived");
}

#[test]
#[should_panic(expected = r#"Asb to Mqtt: h = "7" has room"#)]
fn the_check_notices_a_loss_of_gobridge() {
    let wish = Wish {
        headers: vec![("h".into(), AmqpValue::Long(7))],
        content_type: "text/csv".into(),
        correlation: "c".into(),
        reply_to: "back".into(),
        priority: 5,
    };
    check(Asb, Mqtt, &wish, Rules::Gobridge);
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(40))]

    #[test]
    fn between_all_pairs_of_transports(wish in wish()) {
        for from in TRANSPORTS {
            for to in TRANSPORTS {
                check(from, to, &wish, Rules::Preserve);
            }
        }
    }
}
