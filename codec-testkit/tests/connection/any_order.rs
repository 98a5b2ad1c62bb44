//! Calls outside the order of the usual loop.

use std::time::Duration;

use bmq_codec::session::Handle;
use bmq_codec::session::client::PutOptions;
use codec_common::session::{Progress, Session};

use crate::network::Side::{Client, Server};
use crate::protocols::{Bmq, Outcome, Protocol};
use crate::world::{ALL, End, SECOND, World};
use crate::{MOMENT, NOTHING};

/// Returns a world whose client has read a delivery, and has not taken it.
fn with_an_event<P: Protocol>() -> World<P> {
    let mut world = World::<P>::ready();
    assert!(world.deliver(10));
    world.turn(Server, ALL);
    world.wait(Client, ALL);
    world
}

pub fn writes_and_counts_a_late_report_while_an_event_waits<P: Protocol>() {
    let mut world = with_an_event::<P>();
    assert!(world.produce(10));
    let wait = world.client.wait(world.now).unwrap().unwrap();
    assert!(wait.read.is_empty() && wait.timeout == Duration::from_millis(1));
    let bytes = wait.write.to_vec();
    world.network.up.bytes.extend(&bytes);

    let mut wait = world.client.wait(world.now).unwrap().unwrap();
    assert_eq!(wait.write, bytes);
    wait.report(Progress::Wrote(bytes.len()), world.now);
    let wait = world.client.wait(world.now).unwrap().unwrap();
    assert!(wait.write.is_empty() && wait.timeout.is_zero());
    world.run(MOMENT);
    assert!(world.has_stored_all() && world.stored.len() == 1 && world.received.len() == 1);
}

pub fn offers_no_byte_of_a_socket_that_is_gone<P: Protocol>() {
    for end in ["failure", "lost", "reconnect"] {
        let mut world = with_an_event::<P>();
        assert!(world.produce(10));
        let mut wait = world.client.wait(world.now).unwrap().unwrap();
        wait.report(Progress::Wrote(5), world.now);
        match end {
            "failure" => wait.report(Progress::Failed, world.now),
            "lost" => world.client.lost(world.now),
            _ => assert!(world.client.reconnect(world.now)),
        }
        let wait = world.client.wait(world.now).unwrap().unwrap();
        assert!(wait.write.is_empty() && wait.timeout.is_zero(), "{end}");
    }
}

#[test]
fn a_length_beyond_the_offer_counts_as_the_whole_offer() {
    let mut world = World::<Bmq>::ready();
    assert!(world.produce(10));
    let mut wait = world.client.wait(world.now).unwrap().unwrap();
    world.network.up.bytes.extend(wait.write);
    wait.report(Progress::Wrote(usize::MAX), world.now);
    assert!(wait.write.is_empty());
    world.run(MOMENT);
    assert!(world.has_stored_all() && world.stored.len() == 1);

    let mut wait = world.client.wait(world.now).unwrap().unwrap();
    let offered = wait.read.len();
    wait.report(Progress::Read(usize::MAX), world.now);
    world.client.wait(world.now).unwrap();
    assert_eq!(world.client.session().fill().buffered_bytes, offered);
}

fn limit_unsent<P: Protocol>(world: &mut World<P>, max: usize) {
    let session = world.server.session_mut();
    session.set_limits(session.limits().with_max_unsent(max));
}

pub fn deliveries_keep_no_event_waiting<P: Protocol>() {
    let mut world = World::<P>::ready();
    limit_unsent(&mut world, 20_000);
    assert!(world.produce(10));
    world.turn(Client, ALL);
    world.wait(Server, ALL);
    // Each delivery congests the server, and each write takes all of it.
    for _ in 0..3 {
        assert!(world.deliver(15_000) && world.server.session().is_congested());
        world.event(Server);
        world.wait(Server, ALL);
    }
    assert_eq!(world.stored.len(), 1);
}

pub fn deliveries_after_a_read_do_not_count_against_it<P: Protocol>() {
    let mut world = World::<P>::ready();
    limit_unsent(&mut world, 1 << 20);
    assert!(world.produce(10));
    world.turn(Client, ALL);
    world.wait(Server, ALL);
    assert!(world.deliver(200_000) && world.deliver(900_000));
    world.run(MOMENT);
    assert_eq!((world.server_end, world.received.len()), (None, 2));
    assert!(world.has_stored_all());
}

pub fn the_timeout_of_a_call_does_not_start_at_an_earlier_read<P: Protocol>() {
    let mut world = with_an_event::<P>();
    // The application has worked for longer than the timeouts of Fila and MessageX.
    world.now += 31 * SECOND;
    assert!(world.produce(10));
    while world.event(Client) {}
    world.run_sides(&[Client], SECOND);
    world.run(MOMENT);
    assert!(world.has_stored_all());
}

fn put_within_a_second(world: &mut World<Bmq>) {
    let queue = Handle { queue_id: 0, sub_queue_id: 0 };
    let options = PutOptions::default().timeout(SECOND);
    let number = world.client.session_mut().put_with(queue, &[], b"\"00000099\"", options).unwrap();
    world.open.insert(number, 99);
}

#[test]
fn the_time_limit_of_a_message_does_not_start_at_an_earlier_read() {
    let mut world = with_an_event::<Bmq>();
    world.now += 2 * SECOND;
    put_within_a_second(&mut world);
    while world.event(Client) {}
    world.run_sides(&[Client], MOMENT);
    world.run(MOMENT);
    assert!(world.has_stored_all());
}

#[test]
fn the_time_limit_of_a_message_runs_without_a_connection() {
    for (has_old_event, takes_events) in [(false, true), (false, false), (true, true), (true, false)] {
        let mut world = if has_old_event { with_an_event() } else { World::<Bmq>::ready() };
        world.client.lost(world.now);
        put_within_a_second(&mut world);
        for second in 0..30 {
            world.client.lost(world.now);
            while takes_events && world.event(Client) {}
            assert_eq!(world.open.is_empty(), takes_events && second > 0);
            world.now += SECOND;
        }
        assert!(world.reconnect());
        world.run(MOMENT);
        assert!(world.stored.is_empty() && world.outcomes[&99] != Outcome::Stored);
        assert!(has_old_event || world.outcomes[&99] == Outcome::NeverSent);
    }
}

#[test]
fn a_wait_for_events_starts_the_time_limit_of_a_message_without_a_connection() {
    let mut world = World::<Bmq>::ready();
    world.client.lost(world.now);
    put_within_a_second(&mut world);
    world.turn(Client, NOTHING);
    world.now += 30 * SECOND;
    assert!(world.reconnect());
    world.run(MOMENT);
    assert!(world.stored.is_empty() && world.outcomes[&99] == Outcome::NeverSent);
}

/// Disconnects, and lets the socket end after some turns. Returns the end that the client reports.
fn end_of_a_disconnect<P: Protocol>(is_ready: bool, turns: usize, is_reset: bool, is_eager: bool) -> End {
    let mut world = if is_ready { World::<P>::ready() } else { World::new() };
    P::disconnect(world.client.session_mut());
    for turn in 0..turns + 10 {
        if turn == turns {
            world.network.down.is_shut_down = true;
            world.network.is_cut = is_reset;
        }
        // Time passes, so that an event which is due waits for a last chance to read.
        world.now += Duration::from_millis(1);
        world.wait(Client, ALL);
        let leaves_events = !is_eager && (turns..turns + 3).contains(&turn);
        while !leaves_events && world.event(Client) {}
        if turn < turns {
            world.run_sides(&[Server], Duration::ZERO);
        }
    }
    world.run(MOMENT);
    world.client_end.unwrap()
}

pub fn the_end_of_a_disconnect_does_not_depend_on_when_events_are_taken<P: Protocol>() {
    let mut ends = Vec::new();
    for (is_ready, is_reset) in [(true, false), (true, true), (false, false), (false, true)] {
        for turns in 0..4 {
            let [lazy, eager] =
                [false, true].map(|is_eager| end_of_a_disconnect::<P>(is_ready, turns, is_reset, is_eager));
            assert_eq!(lazy, eager, "ready: {is_ready}, reset: {is_reset}, after {turns} turns");
            ends.push(lazy);
        }
    }
    assert!(ends.contains(&End::Clean));
}

#[test]
fn a_wait_takes_only_one_read() {
    let mut world = World::<Bmq>::ready();
    let mut wait = world.client.wait(world.now).unwrap().unwrap();
    wait.read[0] = 0;
    wait.report(Progress::Read(1), world.now);
    assert!(wait.read.is_empty());
    wait.report(Progress::Read(0), world.now);
    world.run_sides(&[Client], Duration::ZERO);
    assert_eq!((world.client.session().fill().buffered_bytes, world.client_end), (1, None));
}

#[test]
fn a_wait_offers_no_second_shutdown() {
    let mut world = World::<Bmq>::ready();
    assert!(world.close());
    let mut wait = world.server.wait(world.now).unwrap().unwrap();
    assert!(wait.shut_down);
    wait.report(Progress::ShutDown, world.now);
    assert!(!wait.shut_down);
}

pub fn the_room_of_a_server_ends_at_256_kib_or_half_its_limit<P: Protocol>() {
    for (max_unsent, expected) in [(256 << 20, 3), (300_000, 2)] {
        let mut world = World::<P>::ready();
        limit_unsent(&mut world, max_unsent);
        assert_eq!((0..10).take_while(|_| world.deliver(100_000)).count(), expected);
    }
}
