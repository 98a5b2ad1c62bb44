//! Subscriptions whose `Consume` gets no answer.

use super::laws::{NOTHING, consume, consumer};
use super::{Client, SECOND, START, delivery, hello};
use crate::specified;
use fila_codec::RequestId;
use fila_codec::message::*;

const UNANSWERED: [&str; 1] = ["Unanswered(RequestId(1))"];

/// A client that has transmitted the `Consume` of its subscription 1.
fn subscribing() -> Client {
    let mut client = Client::connected(0);
    client.output.send(&consume()).unwrap();
    client.sent();
    client
}

impl Client {
    /// Lets the open requests time out while the server shows that it is alive. Returns the events.
    fn time_out(&mut self) -> Vec<String> {
        self.output.timed_out(START);
        self.receive_at(&specified(Ping {}, 0x8000_0001), START + SECOND * 20).unwrap();
        self.sent();
        self.output.timed_out(START + SECOND * 30);
        self.answer(&[])
    }

    /// Accepts a subscription and delivers a message. Returns true if the application gets it.
    fn gets_a_delivery(&mut self, id: u32) -> bool {
        self.answer(&[specified(ConsumeOk::default(), id), delivery(id, &[1])].concat());
        self.unsettled.pop().is_some()
    }

    #[track_caller]
    fn assert_that_a_new_consume_works(&mut self) {
        let RequestId(id) = self.output.send(&consume()).unwrap();
        assert!(self.sent().ends_with(&specified(consume(), id)));
        assert!(self.gets_a_delivery(id));
    }
}

#[test]
fn a_client_drops_the_deliveries_of_a_cancelled_or_timed_out_consume_and_stays_connected() {
    for is_cancelled in [true, false] {
        let mut client = subscribing();
        if is_cancelled {
            client.output.cancel(RequestId(1));
        } else {
            assert_eq!(client.time_out(), UNANSWERED);
        }
        assert!(!client.gets_a_delivery(1));
        assert_eq!(client.sent_opcodes(), ["1 0x16 CancelConsume"], "the message is not settled");
        client.assert_that_a_new_consume_works();
    }
}

#[test]
fn an_unanswered_consume_is_not_restored_but_can_be_sent_again() {
    for fail in [Client::lose, Client::time_out] {
        let mut client = subscribing();
        assert_eq!(fail(&mut client), UNANSWERED);
        assert_eq!(client.reconnect(&hello(0)), NOTHING);
        client.assert_that_a_new_consume_works();
        assert_eq!(client.reconnect(&hello(0)), ["2 0x12 Consume"]);
    }
}

#[test]
fn an_accepted_consume_can_be_unanswered_after_a_reconnect_or_a_resume() {
    for reconnects in [true, false] {
        let (mut client, []) = consumer();
        if reconnects {
            client.reconnect(&hello(0));
        } else {
            client.output.pause();
            client.sent();
            client.output.resume();
            client.sent();
        }
        assert_eq!(client.time_out(), UNANSWERED);
        assert!(!client.gets_a_delivery(1));
        client.assert_that_a_new_consume_works();
        assert_eq!(client.reconnect(&hello(0)).len(), 1, "the new subscription replaces the old one");
    }
}
