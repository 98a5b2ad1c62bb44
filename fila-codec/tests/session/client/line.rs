//! Acks that wait in line at a node, which answers one request at a time.

use super::cluster::node;
use super::laws::{NOTHING, consumer, error, not_settled};
use super::{Client, SECOND, START, delivery};
use crate::{deployed, operations, specified};
use fila_codec::ErrorCode;
use fila_codec::message;
use std::time::Duration;

/// A client of a cluster with unsettled messages, whose ids count from 1.
fn worker(count: u128) -> Client {
    worker_of_node(1, count)
}

fn worker_of_node(node_id: u64, count: u128) -> Client {
    let (mut client, []) = consumer();
    client.answer(&delivery(1, &(1..=count).collect::<Vec<_>>()));
    // A renewal would be another request in line.
    client.output.set_idle_interval(Duration::ZERO);
    client.reconnect(&node(node_id));
    client.answer(&deployed(message::ConsumeOk::default(), 1));
    client
}

impl Client {
    /// Acknowledges the oldest messages.
    fn ack(&mut self, count: usize) {
        for message in self.unsettled.drain(..count) {
            self.output.ack(message);
        }
    }

    /// Transmits the requests at a number of seconds after the start, and returns their ids.
    fn transmit_at(&mut self, seconds: u32) -> Vec<u32> {
        let mut ids = Vec::new();
        operations(&self.sent(), |operation| ids.push(operation.request_id().0));
        self.output.timed_out(START + SECOND * seconds);
        ids
    }

    /// Returns the events that an `AckResult` causes.
    fn acked_at(&mut self, seconds: u32, id: u32) -> Vec<String> {
        let results = [ErrorCode::Ok];
        self.events_at(seconds, &deployed(deployed::AckResult { results: results[..].into() }, id))
    }

    /// Returns the events that an empty delivery causes.
    fn delivered_at(&mut self, seconds: u32) -> Vec<String> {
        self.events_at(seconds, &deployed(deployed::Delivery::default(), 1))
    }

    fn events_at(&mut self, seconds: u32, bytes: &[u8]) -> Vec<String> {
        let now = START + SECOND * seconds;
        self.receive_at(bytes, now).unwrap();
        let events = self.events();
        // A prolonged wait makes the deadline due at once, as a new request does.
        self.output.timed_out(now);
        events
    }
}

#[test]
fn a_disconnect_waits_for_acks_while_the_node_answers_them_but_not_while_it_only_delivers() {
    for answered in 0..=4 {
        let mut client = worker(4);
        client.ack(4);
        client.output.disconnect();
        let ids = client.transmit_at(0);
        let mut events = Vec::new();
        for turn in 1..=answered {
            events.extend(client.acked_at(20 * turn, ids[turn as usize - 1]));
        }
        if answered < 4 {
            assert_eq!(client.delivered_at(20 * answered + 29), NOTHING);
            events.extend(client.delivered_at(20 * answered + 30));
        }
        let lost = (answered + 1..=4).map(|id| not_settled(id.into()));
        assert_eq!(events, lost.chain(["Disconnected".into()]).collect::<Vec<_>>(), "{answered}");
    }
}

#[test]
fn an_ack_with_a_result_waits_too_but_an_enqueue_does_not() {
    let mut client = worker(2);
    client.ack(1);
    let ack = client.output.ack_with_result(&client.unsettled[0]).unwrap();
    let enqueue = client.enqueue(1).unwrap();
    let ids = client.transmit_at(0);
    assert_eq!(client.acked_at(20, ids[0]), NOTHING);
    assert_eq!(client.delivered_at(30), [format!("Unanswered({enqueue:?})")]);
    assert_eq!(client.acked_at(40, ack.0), [format!("{ack}: 0x18 AckResult")]);
}

#[test]
fn a_node_that_only_fails_does_not_prolong_the_wait() {
    let result = |code, id| deployed(deployed::AckResult { results: [code][..].into() }, id);
    for (answer, code, waits) in [
        (error as fn(_, _) -> _, ErrorCode::InternalError, false),
        (result, ErrorCode::InternalError, false),
        // The lease has ended, or a cluster has taken the ack.
        (result, ErrorCode::MessageNotFound, true),
        (result, ErrorCode::Ok, true),
    ] {
        for is_late in [false, true] {
            let mut client = worker(2);
            client.ack(1);
            let first = client.transmit_at(0)[0];
            let start = if is_late { 30 } else { 0 };
            client.delivered_at(start);
            client.ack(1);
            client.transmit_at(start);
            client.events_at(start + 20, &answer(code, first));
            assert_eq!(client.delivered_at(start + 30), Vec::from_iter((!waits).then(|| not_settled(2))));
        }
    }
}

#[test]
fn a_batch_prolongs_the_wait_if_any_of_its_acks_succeeds() {
    let (failed, ok) = (ErrorCode::InternalError, ErrorCode::Ok);
    for (codes, given_up) in [([failed, ok], 0), ([ok, failed], 0), ([failed; 2], 1)] {
        let mut client = worker_of_node(0, 3);
        client.ack(2);
        let first = client.transmit_at(0)[0];
        client.ack(1);
        client.transmit_at(0);
        client.events_at(20, &deployed(deployed::AckResult { results: codes[..].into() }, first));
        assert_eq!(client.delivered_at(30).len(), given_up, "{codes:?}");
    }
}

#[test]
fn an_extension_of_a_lease_prolongs_the_wait_only_if_it_succeeds() {
    for (error_code, given_up) in [(ErrorCode::Ok, 0), (ErrorCode::InternalError, 1)] {
        let (mut client, [extended, done]) = consumer();
        client.output.set_idle_interval(Duration::ZERO);
        let id = client.output.extend_lease(&extended, SECOND).unwrap();
        client.output.ack(done);
        client.transmit_at(0);
        let results = [message::ExtendLeaseItemResult { error_code, lease_expires_at: 0 }];
        client.events_at(20, &specified(message::ExtendLeaseResult { results: results[..].into() }, id.0));
        let events = client.events_at(30, &specified(message::Delivery::default(), 1));
        assert_eq!(events, vec![not_settled(2); given_up]);
    }
}

#[test]
fn each_late_answer_prolongs_the_wait_once() {
    let mut client = worker(2);
    client.ack(1);
    let early = client.transmit_at(0)[0];
    assert_eq!(client.delivered_at(30), [not_settled(1)]);
    client.ack(1);
    client.transmit_at(30);
    assert_eq!(client.acked_at(50, early), NOTHING);
    assert_eq!(client.acked_at(79, early), NOTHING);
    assert_eq!(client.acked_at(80, early), [not_settled(2)]);
}

#[test]
fn an_ack_does_not_wait_once_a_later_request_has_its_answer() {
    let mut client = worker(2);
    client.ack(1);
    client.transmit_at(0);
    client.ack(1);
    let later = client.transmit_at(0)[0];
    assert_eq!(client.acked_at(20, later), NOTHING);
    assert_eq!(client.delivered_at(30), [not_settled(1)]);
}

#[test]
fn a_slow_node_cannot_make_more_than_65536_acks_wait() {
    let mut client = worker(65_536 + 3);
    client.ack(65_536 + 3);
    let ids = client.transmit_at(0);
    assert_eq!(client.acked_at(20, ids[0]), NOTHING);
    assert_eq!(client.delivered_at(30), [not_settled(2), not_settled(3)]);
}

#[test]
fn that_limit_counts_the_acks_in_batches() {
    for (count, given_up) in [(30_000, 0..1), (100_000, 100_000 - 65_536..100_000)] {
        let mut client = worker_of_node(0, 1 + count as u128);
        client.ack(1);
        let first = client.transmit_at(0)[0];
        client.ack(count);
        client.transmit_at(0);
        assert_eq!(client.acked_at(20, first), NOTHING);
        assert!(given_up.contains(&client.delivered_at(30).len()), "{count}");
    }
}
