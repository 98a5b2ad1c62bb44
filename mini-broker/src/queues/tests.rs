//! Tests of the queues, without a protocol.

use super::*;
use crate::message::Content;
use bmq_codec::expression::Expression;
use bmq_codec::{NewProperty, NewPut, PropertyValue, PutBuilder};
use std::time::Duration;
use tokio::sync::mpsc::{UnboundedReceiver, unbounded_channel};

const ALL: Capacity = Capacity { priority: 0, messages: 1000, bytes: 1 << 20 };

fn message(id: [u8; 16], len: usize) -> Message {
    Message::new(id, Content::Bmq(vec![0; len]))
}

fn post(queues: &mut Queues, id: u8) {
    assert_eq!(queues.post("q", message([id; 16], 1)), Ok(()));
}

fn consumer(
    queues: &mut Queues,
    app: &str,
    capacity: Capacity,
) -> (ConsumerKey, UnboundedReceiver<Delivery>) {
    let (sender, receiver) = unbounded_channel();
    (queues.subscribe("q", app, capacity, sender), receiver)
}

/// Returns the numbers of the messages that a consumer received. They are negative for repeated
/// deliveries.
fn got(receiver: &mut UnboundedReceiver<Delivery>) -> Vec<i32> {
    std::iter::from_fn(|| receiver.try_recv().ok())
        .map(|delivery| i32::from(delivery.message.id[0]) * if delivery.count > 1 { -1 } else { 1 })
        .collect()
}

#[test]
fn consumers_of_the_highest_priority_take_turns() {
    let mut queues = Queues::default();
    queues.open("q", Some("")).unwrap();
    post(&mut queues, 1);
    let (_, mut first) = consumer(&mut queues, "", ALL);
    let (_, mut second) = consumer(&mut queues, "", ALL);
    let (_, mut low) = consumer(&mut queues, "", Capacity { priority: -1, ..ALL });
    (2..=5).for_each(|id| post(&mut queues, id));
    assert_eq!((got(&mut first), got(&mut second), got(&mut low)), (vec![1, 3, 5], vec![2, 4], vec![]));
}

#[test]
fn consumers_take_turns_with_the_messages_of_one_that_leaves() {
    let mut queues = Queues::default();
    queues.open("q", Some("")).unwrap();
    let [(key, mut leaving), (_, mut second), (_, mut third)] =
        [ALL; 3].map(|capacity| consumer(&mut queues, "", capacity));
    (1..=30).for_each(|id| post(&mut queues, id));
    assert_eq!([&mut leaving, &mut second, &mut third].map(|one| got(one).len()), [10; 3]);
    queues.unsubscribe(&key);
    assert_eq!(got(&mut second), [-1, -7, -13, -19, -25]);
    assert_eq!(got(&mut third), [-4, -10, -16, -22, -28]);
}

#[test]
fn an_idle_consumer_gets_a_message_whose_leases_expire() {
    let lease_time = Duration::from_millis(100);
    let mut queues = Queues::default();
    queues.open("q", Some("")).unwrap();
    queues.set_lease_time("q", lease_time);
    let (hung_key, mut hung) = consumer(&mut queues, "", ALL);
    let (idle_key, mut idle) = consumer(&mut queues, "", ALL);
    (1..=2).for_each(|id| post(&mut queues, id));
    queues.confirm(&idle_key, &[2; 16]);
    // The idle consumer had the last turn, so the hung one gets the message once more.
    for now in [Duration::ZERO, lease_time] {
        assert_eq!(queues.lease(&hung_key, &[1; 16], now), Some(lease_time));
        queues.expire_leases("q", now + lease_time);
    }
    assert_eq!((got(&mut hung), got(&mut idle)), (vec![1, -1], vec![2, -1]));
}

#[test]
fn messages_whose_leases_expire_together_return_in_their_order() {
    let mut queues = Queues::default();
    queues.open("q", Some("")).unwrap();
    let (key, mut receiver) = consumer(&mut queues, "", Capacity { messages: usize::MAX, ..ALL });
    // The ids fall, because those of other protocols say nothing about the order.
    for (millis, id) in (0..).zip((1..=20).rev()) {
        post(&mut queues, id);
        assert!(queues.lease(&key, &[id; 16], Duration::from_millis(millis)).is_some());
    }
    assert_eq!(got(&mut receiver), Vec::from_iter((1..=20).rev()));
    assert_eq!(queues.expire_leases("q", Duration::from_secs(60)), None);
    assert_eq!(got(&mut receiver), Vec::from_iter(-20..=-1));
}

#[test]
fn unconfirmed_messages_go_to_the_next_consumer_in_order_and_are_marked() {
    let mut queues = Queues::default();
    queues.open("q", Some("")).unwrap();
    let (key, mut first) = consumer(&mut queues, "", Capacity { messages: 3, ..ALL });
    (1..=4).for_each(|id| post(&mut queues, id));
    assert_eq!(got(&mut first), [1, 2, 3]);
    queues.confirm(&key, &[2; 16]);
    assert_eq!(got(&mut first), [4]);
    queues.unsubscribe(&key);
    let (key, mut second) = consumer(&mut queues, "", ALL);
    assert_eq!(got(&mut second), [-1, -3, -4]);
    for id in [1, 3, 4] {
        queues.confirm(&key, &[id; 16]);
    }
    assert_eq!(queues.bytes, 0);
}

#[test]
fn the_messages_of_a_connection_return_in_order_and_only_sent_ones_are_marked() {
    let mut queues = Queues::default();
    queues.open("q", Some("")).unwrap();
    let (sender, mut receiver) = unbounded_channel();
    let keys = [ALL; 2].map(|capacity| queues.subscribe("q", "", capacity, sender.clone()));
    let (_, mut standby) = consumer(&mut queues, "", Capacity { priority: -1, ..ALL });
    (1..=3).for_each(|id| post(&mut queues, id));
    assert_eq!(got(&mut receiver), [1, 2, 3]);
    (4..=6).for_each(|id| post(&mut queues, id));
    queues.leave(&keys, std::iter::from_fn(|| receiver.try_recv().ok()));
    assert_eq!(got(&mut standby), [-1, -2, -3, 4, 5, 6]);
}

#[test]
fn others_get_the_messages_of_each_application_that_a_connection_leaves() {
    let mut queues = Queues::default();
    let apps = ["a", "b"];
    for app in apps {
        queues.open("q", Some(app)).unwrap();
    }
    let keys = apps.map(|app| consumer(&mut queues, app, ALL).0);
    post(&mut queues, 1);
    let mut others = apps.map(|app| consumer(&mut queues, app, ALL).1);
    queues.leave(&keys, []);
    assert_eq!(others.each_mut().map(got), [[-1], [-1]]);
}

#[test]
fn stores_a_repeated_message_once() {
    let mut queues = Queues::default();
    queues.open("q", Some("")).unwrap();
    post(&mut queues, 1);
    post(&mut queues, 1);
    let (_, mut consumer) = consumer(&mut queues, "", ALL);
    assert_eq!(got(&mut consumer), [1]);
}

#[test]
fn a_message_with_a_forgotten_id_is_another_message() {
    let mut queues = Queues::default();
    queues.open("q", Some("")).unwrap();
    queues.open("other", Some("")).unwrap();
    post(&mut queues, 1);
    for number in 0..MAX_KNOWN as u128 {
        queues.post("other", message(number.to_be_bytes(), 1)).unwrap();
    }
    queues.delete("other");
    post(&mut queues, 1);
    let (key, mut receiver) = consumer(&mut queues, "", ALL);
    assert_eq!(got(&mut receiver), [1, 1]);
    assert!(queues.confirm(&key, &[1; 16]) && queues.confirm(&key, &[1; 16]));
    assert_eq!(queues.bytes, 0);
}

#[test]
fn moves_a_message_to_the_dead_letter_queue_after_too_many_deliveries() {
    let mut queues = Queues::default();
    queues.open("q", Some("")).unwrap();
    queues.open("dead", Some("")).unwrap();
    queues.limit_deliveries("q", 2, Some("dead".into()));
    post(&mut queues, 1);
    let (key, mut receiver) = consumer(&mut queues, "", ALL);
    assert_eq!(queues.release(&key, &[1; 16]), Some(Released::Waiting));
    assert_eq!(queues.release(&key, &[1; 16]), Some(Released::Dead(Some("dead".into()))));
    assert_eq!(queues.release(&key, &[1; 16]), None);
    assert_eq!(got(&mut receiver), [1, -1]);
    let (sender, mut dead) = unbounded_channel();
    queues.subscribe("dead", "", ALL, sender);
    assert_eq!(got(&mut dead), [1]);
}

#[test]
fn a_full_dead_letter_queue_loses_no_message() {
    let mut queues = Queues::default();
    queues.open("q", Some("")).unwrap();
    queues.open("dead", Some("")).unwrap();
    queues.limit_deliveries("q", 1, Some("dead".into()));
    for number in 0..MAX_MESSAGES as u128 {
        queues.post("dead", message(number.to_be_bytes(), 0)).unwrap();
    }
    post(&mut queues, 1);
    let (key, _receiver) = consumer(&mut queues, "", ALL);
    assert_eq!(queues.release(&key, &[1; 16]), Some(Released::Dead(Some("dead".into()))));
}

#[test]
fn deletes_a_message_that_waits_or_matches_nothing_and_no_other() {
    let mut queues = Queues::default();
    queues.open("q", Some("")).unwrap();
    let (key, mut receiver) = consumer(&mut queues, "", ALL);
    queues.configure(&key, only("n > 2", Capacity { messages: 1, ..ALL }), []);
    (1..=5).for_each(|id| queues.post("q", numbered(id)).unwrap());
    for id in [5, 9, 1, 1, 3] {
        queues.delete_message("q", "", &[id; 16]);
    }
    queues.configure(&key, only("n > 0", ALL), []);
    assert_eq!(got(&mut receiver), [3, 4, 2]);
}

#[test]
fn deletes_the_messages_of_a_deleted_queue() {
    let mut queues = Queues::default();
    queues.open("q", Some("")).unwrap();
    (1..=3).for_each(|id| post(&mut queues, id));
    let (key, _receiver) = consumer(&mut queues, "", Capacity { messages: 1, ..ALL });
    assert!(queues.delete("q") && !queues.delete("q"));
    assert_eq!((queues.bytes, queues.names), (0, 0));
    assert_eq!(queues.post("q", message([4; 16], 1)), Err(Refused::NoQueue));
    queues.confirm(&key, &[1; 16]);
    queues.unsubscribe(&key);
}

#[test]
fn a_message_that_was_not_sent_counts_as_new() {
    let mut queues = Queues::default();
    queues.open("q", Some("")).unwrap();
    queues.limit_deliveries("q", 1, None);
    post(&mut queues, 1);
    let (key, mut receiver) = consumer(&mut queues, "", ALL);
    assert_eq!(got(&mut receiver), [1]);
    queues.take_unsent(&key, &[1; 16]);
    assert_eq!(got(&mut receiver), [1]);
}

#[test]
fn a_message_that_a_consumer_cannot_read_counts_as_new() {
    let mut queues = Queues::default();
    queues.open("q", Some("")).unwrap();
    queues.limit_deliveries("q", 1, None);
    post(&mut queues, 1);
    let (key, _receiver) = consumer(&mut queues, "", ALL);
    queues.set_aside(&key, &[1; 16]);
    queues.unsubscribe(&key);
    assert_eq!(got(&mut consumer(&mut queues, "", ALL).1), [1]);
}

/// A message whose property `n` is its id.
fn numbered(id: u8) -> Message {
    let mut event = PutBuilder::new(Vec::new());
    let properties = [NewProperty::new("n", PropertyValue::Int32(id.into()))];
    event.push(&NewPut { properties: &properties, payload: b"x", ..NewPut::default() }).unwrap();
    Message::new([id; 16], Content::Bmq(event.bytes()[8..].to_vec()))
}

fn only(text: &str, capacity: Capacity) -> Vec<Subscription> {
    vec![Subscription { id: 1, capacity, filter: Some((Expression::parse(text).unwrap(), text.into())) }]
}

#[test]
fn a_message_waits_for_the_highest_matching_subscription_and_blocks_no_other() {
    let mut queues = Queues::default();
    queues.open("q", Some("")).unwrap();
    let (high_key, mut high) = consumer(&mut queues, "", ALL);
    let (low_key, mut low) = consumer(&mut queues, "", ALL);
    queues.configure(&high_key, only("n % 2 == 0", Capacity { priority: 1, messages: 1, ..ALL }), []);
    queues.configure(&low_key, only("n > 1", ALL), []);
    (1..=6).for_each(|id| queues.post("q", numbered(id)).unwrap());
    assert_eq!((got(&mut high), got(&mut low)), (vec![2], vec![3, 5]));
    queues.confirm(&high_key, &[2; 16]);
    assert_eq!(got(&mut high), [4]);
    queues.unsubscribe(&high_key);
    assert_eq!(got(&mut low), [-4, 6]);
    queues.configure(&low_key, only("n == 1", ALL), []);
    assert_eq!(got(&mut low), [1]);
}

#[test]
fn new_subscriptions_apply_to_unsent_messages() {
    for is_broadcast in [false, true] {
        let mut queues = Queues::default();
        queues.open("q", Some("")).unwrap();
        let (key, mut receiver) = consumer(&mut queues, "", ALL);
        for message in (1..=3).map(numbered) {
            if is_broadcast { queues.broadcast("q", message) } else { queues.post("q", message) }.unwrap();
        }
        let unsent: Vec<_> = std::iter::from_fn(|| receiver.try_recv().ok()).collect();
        queues.configure(&key, only("n != 2", ALL), unsent);
        assert_eq!(got(&mut receiver), [1, 3]);
    }
}

#[test]
fn broadcasts_beyond_windows_but_within_its_memory() {
    let mut queues = Queues::default();
    queues.open("q", Some("")).unwrap();
    let large = |id| message([id; 16], MAX_BROADCAST_BYTES / 3);
    queues.broadcast("q", large(1)).unwrap();
    let (_, mut first) = consumer(&mut queues, "", ALL);
    let (_, mut second) = consumer(&mut queues, "", Capacity { messages: 1, ..ALL });
    let (_, mut low) = consumer(&mut queues, "", Capacity { priority: -1, ..ALL });
    assert_eq!([2, 2, 3].map(|id| queues.broadcast("q", large(id))), [Ok(()), Ok(()), Err(Refused::Bytes)]);
    assert_eq!((got(&mut first), got(&mut second), got(&mut low)), (vec![2, 2], vec![2, 2], vec![]));
    assert_eq!(queues.broadcast("q", large(3)), Ok(()));
}

#[test]
fn refuses_a_fan_out_whose_size_exceeds_32_bits() {
    let mut queues = Queues::default();
    for app in 0..4096 {
        queues.open("q", Some(&app.to_string())).unwrap();
    }
    assert_eq!(queues.post("q", message([1; 16], 1 << 20)), Err(Refused::Bytes));
    assert_eq!(queues.post("q", message([2; 16], 1 << 10)), Ok(()));
}

#[test]
fn storage_is_bounded() {
    let mut queues = Queues::default();
    queues.open("q", Some("")).unwrap();
    assert_eq!(queues.post("q", message([1; 16], MAX_BYTES / 2)), Ok(()));
    assert_eq!(queues.post("q", message([2; 16], MAX_BYTES / 2)), Err(Refused::Bytes));
    for number in 1..MAX_MESSAGES as u128 {
        assert_eq!(queues.post("q", message((number << 8).to_be_bytes(), 0)), Ok(()));
    }
    assert_eq!(queues.post("q", message([3; 16], 0)), Err(Refused::Count));
}
