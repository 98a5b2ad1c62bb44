//! Pausing the deliveries.

use super::laws::{NOTHING, consume, consumer, credit, error};
use super::{Client, delivery, hello};
use crate::specified;
use fila_codec::ErrorCode;
use fila_codec::message::*;

#[test]
fn a_pause_hands_over_late_deliveries_and_is_drained_after_two_quiet_round_trips() {
    let (mut client, [message]) = consumer();
    assert!(!client.output.is_paused() && !client.output.is_drained());
    client.output.ack(message);
    client.output.pause();
    client.output.pause();
    assert_eq!(client.sent_opcodes(), ["1 0x16 CancelConsume", "2 0x03 Ping", "3 0x17 Ack"]);
    // As with the real server, the delivery follows the `Pong`.
    assert_eq!(client.answer(&[specified(Pong {}, 2), delivery(1, &[2])].concat()).len(), 1);
    for id in 4..=6 {
        assert!(client.output.is_paused() && !client.output.is_drained());
        assert_eq!(client.sent(), specified(Ping {}, id));
        client.answer(&specified(Pong {}, id));
    }
    assert!(client.output.is_drained() && client.sent().is_empty());
    assert_eq!(client.answer(&delivery(1, &[3])).len(), 1);
    assert!(!client.output.is_drained());
}

#[test]
fn only_messages_of_the_resumed_subscription_return_credit() {
    let (mut client, [old]) = consumer();
    client.output.pause();
    client.sent();
    client.output.resume();
    client.output.resume();
    assert_eq!(client.sent(), specified(consume(), 1));
    let bytes = [delivery(1, &[2]), specified(ConsumeOk::default(), 1), delivery(1, &[3])].concat();
    assert_eq!(client.answer(&bytes).len(), 2);
    client.output.ack(old);
    std::mem::take(&mut client.unsettled).into_iter().for_each(|message| client.output.ack(message));
    assert!(client.sent().ends_with(&credit(1)));
}

#[test]
fn a_late_credit_exhausted_is_no_answer_to_a_resume() {
    for (code, survives) in [(ErrorCode::CreditExhausted, true), (ErrorCode::Forbidden, false)] {
        let (mut client, []) = consumer();
        client.output.pause();
        client.output.resume();
        client.sent();
        let events =
            client.answer(&[error(code, 1), specified(ConsumeOk::default(), 1), delivery(1, &[2])].concat());
        assert_eq!(events[0], format!("1: {code} "));
        assert_eq!((client.unsettled.len() == 1, client.sent().is_empty()), (survives, survives));
    }
}

#[test]
fn a_pause_survives_a_reconnect() {
    let (mut client, []) = consumer();
    client.output.pause();
    client.lose();
    assert!(client.output.is_drained());
    assert_eq!(client.reconnect(&hello(0)), NOTHING);
    assert!(client.output.is_drained());
    client.output.resume();
    assert_eq!(client.sent(), specified(consume(), 1));
}

#[test]
fn a_consume_is_paused_after_its_answer() {
    let mut client = Client::connected(0);
    client.output.pause();
    assert!(client.output.is_drained());
    client.output.send(&consume()).unwrap();
    assert!(!client.output.is_drained());
    assert_eq!(client.sent_opcodes(), ["1 0x12 Consume"]);
    assert_eq!(client.answer(&specified(ConsumeOk::default(), 1)), ["1: 0x13 ConsumeOk"]);
    assert_eq!(client.sent_opcodes(), ["1 0x16 CancelConsume", "2 0x03 Ping"]);
}
