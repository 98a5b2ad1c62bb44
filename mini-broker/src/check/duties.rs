//! The checks, each named after a duty of a BlazingMQ server.
//!
//! No check sleeps to prove that a message does not come. It waits for something that must come instead: a later message, or the same
//! one at another consumer. The official broker must pass each check at each kind of node, which the test `scenarios` tries. Its test
//! domains take 1 MiB in a queue.

use anyhow::{Result, bail, ensure};
use bmq_codec::schema::QueueFlags;
use bmq_codec::session::Subscription;
use bmq_codec::{NewProperty, PropertyValue};

use super::message::{LEN, Message};
use super::scene::{Handle, Scene, Skipped};

const READ: QueueFlags = QueueFlags::READ;
const WRITE: QueueFlags = QueueFlags::WRITE;

pub(super) struct Check {
    pub(super) name: &'static str,
    pub(super) run: fn(&mut Scene) -> Result<()>,
}

macro_rules! checks {
    ($($name:ident),* $(,)?) => { [$(Check { name: stringify!($name), run: $name }),*] };
}

/// The check of what all others need.
pub(super) const FIRST: Check =
    Check { name: "shares_a_queue_between_clients", run: shares_a_queue_between_clients };

pub(super) const OTHERS: &[Check] = &checks![
    delivers_a_backlog_in_order,
    keeps_payloads_and_properties,
    keeps_queues_apart,
    stores_what_precedes_a_close,
    gives_each_message_to_one_consumer,
    serves_a_writer_and_a_reader_on_one_connection,
    wakes_a_consumer_for_a_new_message,
    deletes_only_confirmed_messages,
    keeps_a_message_through_several_deliveries,
    leaves_a_stopped_consumer_its_messages,
    loses_nothing_when_a_busy_consumer_stops,
    takes_back_at_a_close,
    takes_back_at_a_close_for_reading,
    takes_back_at_a_disconnect,
    takes_back_at_the_end_of_a_connection,
    takes_back_at_a_reset,
    takes_back_what_is_under_way,
    takes_back_only_from_the_client_that_left,
    takes_back_only_from_the_closed_queue,
    takes_back_from_all_queues_of_a_client,
    wakes_a_consumer_for_a_returned_message,
    keeps_to_the_window_of_messages,
    keeps_to_the_window_of_bytes,
    lets_the_last_message_exceed_the_window_of_bytes,
    accepts_a_window_of_0,
    obeys_a_new_window,
    counts_unconfirmed_messages_in_a_changed_window,
    refills_the_window_of_messages,
    refills_the_window_of_bytes,
    makes_no_room_for_a_repeated_confirmation,
    obeys_or_refuses_a_higher_priority,
    obeys_or_refuses_a_lower_priority,
    obeys_or_refuses_an_expression,
    obeys_or_refuses_applications,
    stores_equal_payloads_with_different_guids,
    stores_a_repeated_guid_once,
    remembers_the_guid_of_a_confirmed_message,
];

fn wide() -> Subscription {
    Subscription::default()
}

fn window(max_unconfirmed_messages: i64) -> Subscription {
    Subscription { max_unconfirmed_messages, ..wide() }
}

fn window_of_bytes(max_unconfirmed_bytes: i64) -> Subscription {
    Subscription { max_unconfirmed_bytes, ..wide() }
}

/// Stores the messages 1 to `count`, and returns a consumer that has them all.
fn busy_consumer(scene: &mut Scene, flags: QueueFlags, count: u8) -> Result<Handle> {
    scene.store(1..=count)?;
    let consumer = scene.open(flags)?;
    scene.subscribe(consumer, wide())?;
    scene.expect("after the producer has left", consumer, 1..=count)?;
    Ok(consumer)
}

/// Checks that no further message is on its way to any consumer, because a new one comes first.
fn expect_no_more(scene: &mut Scene, situation: &str, consumer: Handle) -> Result<()> {
    scene.store([u8::MAX])?;
    scene.expect(&format!("{situation}, and a new message"), consumer, [u8::MAX]).map(drop)
}

// Storing and delivering

fn shares_a_queue_between_clients(scene: &mut Scene) -> Result<()> {
    let producer = scene.open(WRITE)?;
    scene.put(producer, [Message::new(1)])?;
    let consumer = scene.consumer(wide())?;
    scene.expect("after another client has stored a message in the same queue", consumer, [1]).map(drop)
}

/// The backlog is longer than what a `Connection` has room for.
fn delivers_a_backlog_in_order(scene: &mut Scene) -> Result<()> {
    let producer = scene.open(WRITE)?;
    scene.put(producer, (1..=40).map(|number| Message::with_len(number, 15_000)))?;
    let consumer = scene.consumer(wide())?;
    let order = scene.expect("with a backlog of 600 KB", consumer, 1..=40)?;
    ensure!(order.is_sorted(), "expected the messages 1 to 40 in their order, got {order:?}");
    Ok(())
}

/// The scene compares each delivery with what was sent.
fn keeps_payloads_and_properties(scene: &mut Scene) -> Result<()> {
    let all_types = vec![
        NewProperty::new("bool", PropertyValue::Bool(true)),
        NewProperty::new("char", PropertyValue::Char(b'c')),
        NewProperty::new("short", PropertyValue::Short(-2)),
        NewProperty::new("int32", PropertyValue::Int32(i32::MIN)),
        NewProperty::new("int64", PropertyValue::Int64(i64::MAX)),
        NewProperty::new("string", PropertyValue::String("größe".as_bytes())),
        NewProperty::new("binary", PropertyValue::Binary(&[0, 255, 0])),
    ];
    // The lengths 1 to 4 have each length of padding.
    let mut messages = Vec::from_iter((1..=4).map(|number| Message::with_len(number, number.into())));
    messages.extend([
        Message::with_len(5, 100_000),
        Message { properties: all_types.clone(), ..Message::new(6) },
        Message { properties: all_types, is_compressed: true, ..Message::with_len(7, 5000) },
        Message { wants_ack: false, ..Message::new(8) },
        Message::new(9),
    ]);
    let consumer = scene.consumer(wide())?;
    let producer = scene.open(WRITE)?;
    scene.put(producer, messages)?;
    scene.expect("with message 7 compressed, and no ACK requested for 8", consumer, 1..=9).map(drop)
}

fn keeps_queues_apart(scene: &mut Scene) -> Result<()> {
    let to_a = scene.open(WRITE)?;
    scene.use_queue('b');
    let to_b = scene.open_next_to(to_a, WRITE)?;
    scene.put(to_a, [Message::new(1)])?;
    scene.put(to_b, [Message::new(2)])?;
    for (queue, number) in [('b', 2), ('a', 1)] {
        scene.use_queue(queue);
        let consumer = scene.consumer(wide())?;
        scene.expect("with the messages 1 and 2 in two queues", consumer, [number])?;
    }
    Ok(())
}

/// The ACKs may be missing, as in an official cluster with strong consistency. The scene fails if one follows the response.
fn stores_what_precedes_a_close(scene: &mut Scene) -> Result<()> {
    let consumer = scene.consumer(wide())?;
    let producer = scene.open(WRITE)?;
    scene.send(producer, (1..=20).map(Message::new))?;
    scene.close(producer, WRITE)?;
    scene.expect("after the producer has closed without waiting for its ACKs", consumer, 1..=20).map(drop)
}

/// Neither window takes all messages. Beyond that, a server may choose between its consumers as it likes.
fn gives_each_message_to_one_consumer(scene: &mut Scene) -> Result<()> {
    let consumers = [scene.consumer(window(10))?, scene.consumer(window(10))?];
    scene.store(1..=20)?;
    scene.expect_among("with two windows of 10 messages", &consumers, 1..=20)?;
    let third = scene.consumer(wide())?;
    expect_no_more(scene, "with two full windows", third)
}

/// bmq-tokio's `open` does this.
fn serves_a_writer_and_a_reader_on_one_connection(scene: &mut Scene) -> Result<()> {
    let writer = scene.open(WRITE)?;
    scene.put(writer, [Message::new(1)])?;
    let reader = scene.open_next_to(writer, READ)?;
    scene.subscribe(reader, wide())?;
    scene.put(writer, [Message::new(2)])?;
    scene.expect("with two queue ids for one queue", reader, [1, 2])?;
    scene.close(writer, WRITE)?;
    expect_no_more(scene, "after the close of only the writer", reader)
}

/// Checks that a silent consumer gets the message of each round before the next heartbeat, at least once in five rounds.
fn wakes(
    scene: &mut Scene,
    situation: &str,
    mut cause: impl FnMut(&mut Scene, u8) -> Result<()>,
) -> Result<()> {
    let consumer = scene.consumer(wide())?;
    scene.silence(consumer);
    for round in 1..=WAKE_ROUNDS {
        cause(scene, round)?;
        scene.expect(&format!("{situation}, on a silent connection"), consumer, [round])?;
        if round > 1 && !scene.push_followed_heartbeat(consumer) {
            return Ok(());
        }
        // A server's loop turns several times around a heartbeat or a write, and would find a message that came at once.
        scene.rest(consumer)?;
    }
    bail!(
        "{situation}, expected a PUSH at once, but in five rounds it came only with the next heartbeat: wake the consumer's connection"
    )
}

/// The first does not count, because a late PUSH can also come just before its heartbeat.
const WAKE_ROUNDS: u8 = 6;

fn wakes_a_consumer_for_a_new_message(scene: &mut Scene) -> Result<()> {
    let producer = scene.open(WRITE)?;
    wakes(scene, "after another client's PUT", |scene, round| scene.put(producer, [Message::new(round)]))
}

// Keeping messages until they are confirmed

fn deletes_only_confirmed_messages(scene: &mut Scene) -> Result<()> {
    let first = busy_consumer(scene, READ, 5)?;
    scene.confirm(first, [4, 2])?;
    scene.close(first, READ)?;
    let second = scene.consumer(wide())?;
    let situation = "after consumer 1 has confirmed only 4 and 2 of 5 messages, and closed";
    scene.expect(situation, second, [1, 3, 5])?;
    expect_no_more(scene, situation, second)
}

/// The queue has no client between the deliveries.
fn keeps_a_message_through_several_deliveries(scene: &mut Scene) -> Result<()> {
    let mut consumer = busy_consumer(scene, READ, 100)?;
    for number in 1..=3 {
        scene.confirm(consumer, [number])?;
        scene.close(consumer, READ)?;
        scene.disconnect(consumer)?;
        consumer = scene.consumer(wide())?;
        let situation = format!("after consumer {number} has confirmed only message {number}, and closed");
        scene.expect(&situation, consumer, number + 1..=100)?;
    }
    expect_no_more(scene, "after three consumers have closed", consumer)
}

/// A graceful shutdown stops the deliveries, and then finishes its jobs. They must not run twice.
fn leaves_a_stopped_consumer_its_messages(scene: &mut Scene) -> Result<()> {
    let first = busy_consumer(scene, READ, 3)?;
    scene.stop(first)?;
    scene.store(4..=5)?;
    let second = scene.consumer(wide())?;
    scene.expect("while consumer 1 has no subscription, but is still open", second, 4..=5)?;
    scene.confirm(first, [1, 2])?;
    scene.close(first, READ)?;
    let situation = "after consumer 1 has confirmed 1 and 2 without a subscription, and closed";
    scene.expect(situation, second, [3])?;
    expect_no_more(scene, situation, second)
}

/// Returns a consumer whose next request arrives together with its confirmations. So the server may have chosen further messages for
/// it by then, and not written them.
fn consumer_with_messages_under_way(scene: &mut Scene) -> Result<Handle> {
    scene.store(1..=6)?;
    let consumer = scene.consumer(window(2))?;
    scene.expect("with a window of 2 messages", consumer, [1, 2])?;
    scene.confirm(consumer, [1, 2])?;
    Ok(consumer)
}

fn loses_nothing_when_a_busy_consumer_stops(scene: &mut Scene) -> Result<()> {
    let first = consumer_with_messages_under_way(scene)?;
    scene.stop(first)?;
    let second = scene.consumer(wide())?;
    let situation = "after consumer 1 has confirmed 1 and 2, and ended its subscription in the same write";
    scene.expect_among(situation, &[first, second], 3..=6).map(drop)
}

// Taking messages back

/// Checks that a waiting consumer gets the messages of one that leaves, once.
fn takes_back(
    scene: &mut Scene,
    flags: QueueFlags,
    how: &str,
    leave: impl Fn(&mut Scene, Handle) -> Result<()>,
) -> Result<()> {
    let first = busy_consumer(scene, flags, 3)?;
    let second = scene.consumer(wide())?;
    leave(scene, first)?;
    let situation = format!("after consumer 1 has {how} with unconfirmed messages");
    scene.expect(&situation, second, 1..=3)?;
    expect_no_more(scene, &situation, second)
}

fn takes_back_at_a_close(scene: &mut Scene) -> Result<()> {
    takes_back(scene, READ, "closed its queue", |scene, first| scene.close(first, READ))
}

fn takes_back_at_a_close_for_reading(scene: &mut Scene) -> Result<()> {
    takes_back(scene, READ | WRITE, "become only a writer", |scene, first| scene.close(first, READ))
}

fn takes_back_at_a_disconnect(scene: &mut Scene) -> Result<()> {
    takes_back(scene, READ, "disconnected, and left its socket open,", |scene, first| scene.disconnect(first))
}

fn takes_back_at_the_end_of_a_connection(scene: &mut Scene) -> Result<()> {
    takes_back(scene, READ, "closed its socket", |scene, first| scene.hang_up(first))
}

fn takes_back_at_a_reset(scene: &mut Scene) -> Result<()> {
    takes_back(scene, READ, "reset its connection", |scene, first| scene.reset(first))
}

fn takes_back_what_is_under_way(scene: &mut Scene) -> Result<()> {
    let first = consumer_with_messages_under_way(scene)?;
    scene.disconnect(first)?;
    scene.ignore_deliveries(first);
    let second = scene.consumer(wide())?;
    scene
        .expect("after consumer 1 has confirmed 1 and 2, and disconnected in the same write", second, 3..=6)
        .map(drop)
}

fn takes_back_only_from_the_client_that_left(scene: &mut Scene) -> Result<()> {
    scene.store(1..=4)?;
    let first = scene.consumer(window(2))?;
    scene.expect("with a window of 2 messages", first, [1, 2])?;
    let second = scene.consumer(window(2))?;
    scene.expect("with two windows of 2 messages", second, [3, 4])?;
    let third = scene.consumer(wide())?;
    scene.disconnect(first)?;
    let situation = "after consumer 1 has disconnected, while consumer 2 has a full window";
    scene.expect(situation, third, [1, 2])?;
    expect_no_more(scene, situation, third)
}

/// Returns two consumers on one connection. That of the queue `a` has the messages 1 and 2, and that of `b` has 3 and 4.
fn consumers_of_two_queues(scene: &mut Scene) -> Result<[Handle; 2]> {
    let of_a = busy_consumer(scene, READ, 2)?;
    scene.use_queue('b');
    scene.store([3, 4])?;
    let of_b = scene.open_next_to(of_a, READ)?;
    scene.subscribe(of_b, window(2))?;
    scene.expect("with a window of 2 messages for the second queue of a connection", of_b, [3, 4])?;
    Ok([of_a, of_b])
}

fn takes_back_only_from_the_closed_queue(scene: &mut Scene) -> Result<()> {
    let [of_a, _] = consumers_of_two_queues(scene)?;
    scene.close(of_a, READ)?;
    let situation = "after a client has closed only the first of its two queues";
    let next_of_b = scene.consumer(wide())?;
    expect_no_more(scene, situation, next_of_b)?;
    scene.use_queue('a');
    let next_of_a = scene.consumer(wide())?;
    scene.expect(situation, next_of_a, [1, 2]).map(drop)
}

fn takes_back_from_all_queues_of_a_client(scene: &mut Scene) -> Result<()> {
    let [of_a, _] = consumers_of_two_queues(scene)?;
    scene.reset(of_a)?;
    for (queue, numbers) in [('a', [1, 2]), ('b', [3, 4])] {
        scene.use_queue(queue);
        let next = scene.consumer(wide())?;
        scene.expect("after a client with two queues has reset its connection", next, numbers)?;
    }
    Ok(())
}

fn wakes_a_consumer_for_a_returned_message(scene: &mut Scene) -> Result<()> {
    scene.store(1..=WAKE_ROUNDS)?;
    let mut holders = Vec::new();
    for number in 1..=WAKE_ROUNDS {
        let holder = scene.consumer(window(1))?;
        scene.expect("with windows of 1 message", holder, [number])?;
        holders.push(holder);
    }
    wakes(scene, "after another consumer has left", |scene, round| {
        scene.disconnect(holders[usize::from(round) - 1])
    })
}

// Obeying a consumer

/// Checks that a consumer with a full window gets no more messages, old or new: those from `next` on must reach another one.
fn expect_full(scene: &mut Scene, situation: &str, next: u8) -> Result<()> {
    scene.store([9])?;
    let other = scene.consumer(wide())?;
    scene.expect(&format!("{situation}, which is full"), other, next..=9).map(drop)
}

fn keeps_to(scene: &mut Scene, situation: &str, window: Subscription, count: u8) -> Result<()> {
    scene.store(1..=8)?;
    let consumer = scene.consumer(window)?;
    scene.expect(situation, consumer, 1..=count)?;
    expect_full(scene, situation, count + 1)
}

fn keeps_to_the_window_of_messages(scene: &mut Scene) -> Result<()> {
    keeps_to(scene, "with a window of 3 messages", window(3), 3)
}

fn keeps_to_the_window_of_bytes(scene: &mut Scene) -> Result<()> {
    keeps_to(scene, "with payloads of 1000 bytes and a window of 2000", window_of_bytes(2 * LEN), 2)
}

/// Otherwise a long message would never fit.
fn lets_the_last_message_exceed_the_window_of_bytes(scene: &mut Scene) -> Result<()> {
    keeps_to(scene, "with payloads of 1000 bytes and a window of 2500", window_of_bytes(5 * LEN / 2), 3)
}

fn accepts_a_window_of_0(scene: &mut Scene) -> Result<()> {
    keeps_to(scene, "with a window of 0 messages", window(0), 0)
}

fn obeys_a_new_window(scene: &mut Scene) -> Result<()> {
    let consumer = scene.consumer(wide())?;
    scene.subscribe(consumer, window(0))?;
    scene.store(1..=8)?;
    scene.subscribe(consumer, window(2))?;
    let situation = "after a change from a window of 1000 messages to one of 0, and then of 2";
    scene.expect(situation, consumer, [1, 2])?;
    expect_full(scene, situation, 3)
}

/// The subscription keeps its id, because the official broker starts a new count for a new id.
fn counts_unconfirmed_messages_in_a_changed_window(scene: &mut Scene) -> Result<()> {
    scene.store(1..=8)?;
    let consumer = scene.consumer(window(2))?;
    scene.expect("with a window of 2 messages", consumer, [1, 2])?;
    scene.change(consumer, window(5))?;
    let situation = "after a full window of 2 messages has grown to one of 5";
    scene.expect(situation, consumer, 3..=5)?;
    expect_full(scene, situation, 6)
}

/// It confirms the whole window of two messages, because the official broker continues only at 80 % of it.
fn refills(scene: &mut Scene, name: &str, window: Subscription) -> Result<()> {
    let consumer = scene.consumer(window)?;
    scene.store(1..=8)?;
    scene.expect(&format!("with {name}"), consumer, [1, 2])?;
    let situation = format!("after confirmations in {name}");
    for next in [3, 5] {
        scene.confirm(consumer, [next - 2, next - 1])?;
        scene.expect(&situation, consumer, [next, next + 1])?;
    }
    expect_full(scene, &situation, 7)
}

fn refills_the_window_of_messages(scene: &mut Scene) -> Result<()> {
    refills(scene, "a window of 2 messages", window(2))
}

fn refills_the_window_of_bytes(scene: &mut Scene) -> Result<()> {
    refills(scene, "a window of 2000 bytes, for payloads of 1000", window_of_bytes(2 * LEN))
}

fn makes_no_room_for_a_repeated_confirmation(scene: &mut Scene) -> Result<()> {
    let consumer = scene.open(READ | WRITE)?;
    scene.subscribe(consumer, window(2))?;
    scene.put(consumer, (1..=7).map(Message::new))?;
    scene.expect("with a window of 2 messages", consumer, [1, 2])?;
    scene.confirm(consumer, [1, 2])?;
    scene.expect("after confirmations in a window of 2 messages", consumer, [3, 4])?;
    scene.confirm(consumer, [1, 2])?;
    // Its ACK shows that the server has read the confirmations.
    scene.put(consumer, [Message::new(8)])?;
    expect_full(scene, "after a second confirmation of 1 and 2 in a window of 2 messages", 5)
}

/// With 64 messages, a server that ignores priorities and chooses at random fails too.
fn prefers(scene: &mut Scene, active: Handle, standby: Handle, situation: &str) -> Result<()> {
    scene.store(1..=64)?;
    scene.expect(situation, active, 1..=64)?;
    scene.close(active, READ)?;
    scene.expect("after the consumer with the higher priority has closed", standby, 1..=64).map(drop)
}

fn obeys_or_refuses_a_higher_priority(scene: &mut Scene) -> Result<()> {
    let standby = scene.consumer(wide())?;
    let active = scene.consumer_or_skip(Subscription { priority: 1, ..wide() })?;
    prefers(scene, active, standby, "with the accepted priorities 0 and 1")
}

fn obeys_or_refuses_a_lower_priority(scene: &mut Scene) -> Result<()> {
    let active = scene.consumer(wide())?;
    let standby = scene.consumer_or_skip(Subscription { priority: -1, ..wide() })?;
    prefers(scene, active, standby, "with the accepted priorities 0 and -1")
}

/// The messages that do not match come first, so they would arrive first, or block the last one.
fn obeys_or_refuses_an_expression(scene: &mut Scene) -> Result<()> {
    let first = scene.consumer_or_skip(Subscription { expression: "n > 2".into(), ..wide() })?;
    let producer = scene.open(WRITE)?;
    let numbered = |number: u8| Message {
        properties: vec![NewProperty::new("n", PropertyValue::Int32(number.into()))],
        ..Message::new(number)
    };
    scene.put(producer, [1, 2, 3].map(numbered))?;
    scene.expect("with the accepted expression `n > 2`, where n is a message's number", first, [3])?;
    let second = scene.consumer(wide())?;
    scene.expect("after two messages have matched no expression", second, [1, 2]).map(drop)
}

/// A domain of work queues has no applications, so a refusal is the usual answer, and no reason to skip.
fn obeys_or_refuses_applications(scene: &mut Scene) -> Result<()> {
    let Some(first) = scene.open_for("foo")? else { return Ok(()) };
    let Some(second) = scene.open_for("bar")? else { return Ok(()) };
    scene.store([1, 2])?;
    for consumer in [first, second] {
        scene.subscribe(consumer, wide())?;
        scene.expect(
            "with two accepted applications (?id=), each of which needs its own copy",
            consumer,
            [1, 2],
        )?;
    }
    Ok(())
}

// Repetitions

fn stores_equal_payloads_with_different_guids(scene: &mut Scene) -> Result<()> {
    let producer = scene.open(WRITE)?;
    scene.put(producer, (1..=32).map(|number| Message { number, ..Message::new(0) }))?;
    let consumer = scene.consumer(wide())?;
    scene.expect("with equal payloads, and GUIDs that differ in one or two bytes", consumer, 1..=32).map(drop)
}

/// Returns a producer, which also keeps the official broker from deleting the queue when it is empty.
fn producer_or_skip(scene: &mut Scene) -> Result<Handle> {
    let producer = scene.open(WRITE)?;
    ensure!(scene.deduplicates(), Skipped("the server announces a deduplication time of 0".into()));
    Ok(producer)
}

fn stores_a_repeated_guid_once(scene: &mut Scene) -> Result<()> {
    let producer = producer_or_skip(scene)?;
    scene.put(producer, [1, 2].map(Message::new))?;
    scene.put(producer, [Message::new(1)])?;
    // A producer repeats its messages on a new connection.
    scene.store([2, 3])?;
    let consumer = scene.consumer(wide())?;
    scene.expect("after repetitions of the waiting messages 1 and 2", consumer, 1..=3)?;
    scene.store([3])?;
    expect_no_more(scene, "after a repetition of the unconfirmed message 3", consumer)
}

/// A consumer can be faster than a producer that reconnects.
fn remembers_the_guid_of_a_confirmed_message(scene: &mut Scene) -> Result<()> {
    producer_or_skip(scene)?;
    let first = busy_consumer(scene, READ, 250)?;
    scene.confirm(first, 1..=250)?;
    scene.close(first, READ)?;
    scene.store([1, 250])?;
    let second = scene.consumer(wide())?;
    expect_no_more(scene, "after a new connection has repeated the confirmed messages 1 and 250", second)
}
