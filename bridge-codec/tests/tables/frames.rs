//! Both AMQP senders keep the properties within one frame of RabbitMQ.

use super::{NOW, bytes, envelope, long_text, lost, new_id, text};
use bridge_codec::names::{DEDUP_ID, ORDERING_KEY};
use bridge_codec::*;

/// The longest value in a header `h` that each sender passes on, with the id `id-1`.
const LONGEST_FOR_AMQP: usize = 126_900;
const LONGEST_FOR_AMQP091: usize = 126_937;

const NOTHING: [&str; 0] = [];

fn long(len: usize) -> HeaderValue {
    text(&long_text(len))
}

/// Returns bytes, which take the room of a text. The default rules send no text over 65,535 bytes, so one cannot fill the frame.
fn large(len: usize) -> HeaderValue {
    bytes(&vec![255; len])
}

fn amqp(made: &Envelope) -> Result<Mapped<AmqpMessage>, MapError> {
    envelope_to_amqp(made, &AmqpSender::default(), NOW)
}

fn amqp091(made: &Envelope) -> Mapped<Amqp091Message> {
    let sender = Amqp091Sender { address: Some("k".into()), ..Amqp091Sender::default() };
    envelope_to_amqp091(made, &sender, NOW).unwrap()
}

fn lost_to_amqp(headers: &[(&str, HeaderValue)]) -> Vec<String> {
    lost(&amqp(&envelope(headers)).unwrap())
}

fn lost_to_amqp091(headers: &[(&str, HeaderValue)]) -> Vec<String> {
    lost(&amqp091(&envelope(headers)))
}

#[test]
fn amqp_leaves_out_application_properties_beyond_the_frame() {
    let sent = amqp(&envelope(&["a", "b", "c"].map(|name| (name, long(50_000))))).unwrap();
    assert_eq!(lost(&sent), ["c: no_room"]);
    assert_eq!(sent.value.application_properties.unwrap().len(), 2);
    assert_eq!(lost_to_amqp(&[("h", large(LONGEST_FOR_AMQP))]), NOTHING);
    assert_eq!(lost_to_amqp(&[("h", large(LONGEST_FOR_AMQP + 1))]), ["h: no_room"]);
}

#[test]
fn amqp091_leaves_room_for_the_headers_of_rabbitmq() {
    assert_eq!(lost_to_amqp091(&[("h", large(LONGEST_FOR_AMQP091))]), NOTHING);
    assert_eq!(lost_to_amqp091(&[("h", large(LONGEST_FOR_AMQP091 + 1))]), ["h: no_room"]);
}

#[test]
fn small_properties_count_with_their_length_in_amqp091() {
    let mut made = envelope(&[]);
    made.headers = (0..10_000).map(|number| (format!("{number:04}"), 1_i64)).collect();
    let sent = amqp(&made).unwrap();
    // Each has 14 bytes there, and only 8 in AMQP 1.0.
    assert_eq!(sent.report.lost().len(), 936);
    assert_eq!(sent.value.application_properties.unwrap().len(), 9064);
}

#[test]
fn a_symbol_counts_with_its_length() {
    for (len, count) in [(LONGEST_FOR_AMQP - 1, 0), (LONGEST_FOR_AMQP, 1)] {
        // The second property has 7 bytes before its contents.
        let symbols = [("h", 65_000), ("i", len - 65_007)];
        let application_properties =
            Some(symbols.map(|(name, len)| (name.into(), AmqpValue::Symbol("s".repeat(len)))).into());
        let body = Some(AmqpBody::Data(vec!["p".into()]));
        let message = AmqpMessage { application_properties, body, ..AmqpMessage::default() };
        // The id `fresh` has one byte more.
        let received = amqp_to_envelope(message, &AmqpReceiver::default(), NOW, new_id).unwrap().value;
        assert_eq!(amqp(&received).unwrap().report.lost().len(), count);
    }
}

#[test]
fn only_the_fields_that_rabbitmq_converts_take_room() {
    let full = || ("h", large(LONGEST_FOR_AMQP));
    for name in ["message-id", "correlation-id", "content-type", "content-encoding", "reply-to", "group-id"] {
        let value = if name.starts_with("content-") { text(&"v".repeat(255)) } else { long(255) };
        assert_eq!(
            lost_to_amqp(&[(format!("amqp10.{name}").as_str(), value), full()]),
            ["h: no_room"],
            "{name}"
        );
    }
    for name in ["to", "reply-to", "group-id", "reply-to-group-id"] {
        let mut made = envelope(&[(format!("amqp10.{name}").as_str(), long(200_000)), full()]);
        made.set_subject(long_text(200_000));
        assert_eq!(lost(&amqp(&made).unwrap()), NOTHING, "{name}");
    }
}

#[test]
fn keys_displace_other_headers() {
    for lost_to in [lost_to_amqp, lost_to_amqp091] {
        let headers = [("h", large(126_800)), (DEDUP_ID, long(128)), (ORDERING_KEY, long(128))];
        assert_eq!(lost_to(&headers), ["h: no_room"]);
        assert_eq!(lost_to(&[("h", text("v")), (ORDERING_KEY, large(130_000))]), ["h: no_room"]);
    }
}

#[test]
fn amqp_refuses_ids_and_keys_only_if_they_exceed_the_frame() {
    assert_eq!(lost_to_amqp(&[("amqp10.message-id", long(130_800))]), NOTHING);
    for value in [long, large] {
        let ids =
            |len| envelope(&[("amqp10.correlation-id", value(65_535)), ("amqp10.message-id", value(len))]);
        assert_eq!(lost(&amqp(&ids(130_800 - 65_535)).unwrap()), NOTHING);
        assert_eq!(amqp(&ids(131_000 - 65_535)).unwrap_err().code(), Code::PayloadTooLarge);
    }
    for name in ["amqp10.message-id", ORDERING_KEY, DEDUP_ID] {
        assert_eq!(lost_to_amqp(&[(name, large(130_800))]), NOTHING, "{name}");
        for value in [long(131_000), large(131_000)] {
            assert_eq!(
                amqp(&envelope(&[(name, value)])).unwrap_err().code(),
                Code::PayloadTooLarge,
                "{name}"
            );
        }
    }
}

#[test]
fn the_rules_of_gobridge_leave_no_room_for_rabbitmq() {
    let made = |name, len| envelope(&[(name, long(len))]).with_rules(Rules::Gobridge);
    for name in ["h", "amqp10.message-id", ORDERING_KEY] {
        assert_eq!(lost(&amqp(&made(name, 200_000)).unwrap()), NOTHING);
    }
    assert_eq!(lost(&amqp091(&made("h", LONGEST_FOR_AMQP091 + 4096))), NOTHING);
    assert_eq!(lost(&amqp091(&made("h", LONGEST_FOR_AMQP091 + 4097))), ["h: no_room"]);
}
