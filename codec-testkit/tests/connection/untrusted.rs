//! Honest clients get through to a server with `SessionLimits::untrusted()`.

use std::time::Duration;

use bmq_codec::EventHeader;
use codec_common::session::{Session, SessionLimits};

use crate::MOMENT;
use crate::network::Side::{Client, Server};
use crate::protocols::{Bmq, Protocol};
use crate::world::{ALL, End, SECOND, World};

const UNTRUSTED: SessionLimits = SessionLimits::untrusted();
const SHORT_FRAMES: SessionLimits = UNTRUSTED.with_max_frame(2 << 20);

/// The number of messages in a backlog of 3 MB.
const BACKLOG: usize = 3000;

fn ready<P: Protocol>(limits: SessionLimits) -> World<P> {
    let mut world = World::<P>::new();
    world.server.session_mut().set_limits(limits);
    world.run(Duration::ZERO);
    world
}

/// Runs both loops until they would sleep. Unlike `World::run`, this allows any number of short reads.
fn exchange<P: Protocol>(world: &mut World<P>) {
    while world.turn(Client, ALL).min(world.turn(Server, ALL)).is_zero() {}
}

/// Returns a world with a backlog on its way in one event, as the official client sends it after a reconnect.
fn with_long_event(limits: SessionLimits, count: usize, len: usize) -> World<Bmq> {
    let mut world = ready::<Bmq>(limits);
    let mut event = Vec::new();
    for _ in 0..count {
        assert!(world.produce(len));
        let start = if event.is_empty() { 0 } else { EventHeader::LEN };
        event.extend_from_slice(&world.client.session_mut().transmit()[start..]);
    }
    let event_len = u32::try_from(event.len()).unwrap();
    event[..4].copy_from_slice(&event_len.to_be_bytes());
    world.network.up.bytes.extend(event);
    world
}

#[test]
fn a_backlog_in_one_event_arrives_on_a_slow_link() {
    // Five KB a second take longer than the default `input_timeout`, which must therefore start again.
    let cases = [
        (UNTRUSTED, BACKLOG),
        (SHORT_FRAMES, 0),
        (UNTRUSTED.with_input_timeout(UNTRUSTED.input_timeout()), 0),
    ];
    for (limits, stored) in cases {
        let mut world = with_long_event(limits, BACKLOG, 1000);
        while !world.network.up.bytes.is_empty() && world.server_end.is_none() {
            world.now += SECOND;
            world.turn(Server, [5000, usize::MAX]);
        }
        assert_eq!(world.stored.len(), stored);
        assert_eq!(world.server.is_closing(), stored == 0);
    }
}

#[test]
fn a_server_can_pause_inside_a_long_event() {
    let mut world = with_long_event(UNTRUSTED, BACKLOG, 1000);
    world.answers_at_once = false;
    // The client continues with more than `max_buffered`.
    (0..3).for_each(|_| assert!(world.produce(900_000)));
    for round in 1..=3 {
        while world.puts.len() < BACKLOG / 4 {
            assert!(world.event(Server) || world.wait(Server, ALL).is_zero());
        }
        world.server.session_mut().pause_reading();
        // Either side would give up a silent peer in this time.
        world.run(60 * SECOND);
        assert_eq!(world.stored.len(), round * BACKLOG / 4);
        while world.answer() {}
        world.server.session_mut().resume_reading();
    }
    world.answers_at_once = true;
    exchange(&mut world);
    assert!(world.has_stored_all());
}

#[test]
#[ignore = "takes long: cargo xtask test --only long"]
fn slow_a_server_can_acknowledge_more_than_max_unsent_at_once() {
    let mut world = with_long_event(UNTRUSTED, 200_000, 0);
    world.answers_at_once = false;
    exchange(&mut world);
    while world.answer() {}
    assert!(world.server.session().fill().unsent_bytes > UNTRUSTED.max_unsent());
    world.answers_at_once = true;
    assert!(world.produce(10));
    exchange(&mut world);
    assert!(world.has_stored_all());
}

pub fn a_busy_client_gets_through_to_an_untrusting_server<P: Protocol>() {
    for limits in [UNTRUSTED, SHORT_FRAMES] {
        let mut world = ready::<P>(limits);
        // The server answers only when the client has sent all that it can.
        world.answers_at_once = false;
        for (count, len) in [(1500, 10), (3, 900_000)] {
            let mut unsent = count;
            while unsent > 0 || !world.open.is_empty() {
                while unsent > 0 && world.produce(len) {
                    unsent -= 1;
                }
                assert!(world.deliver(len));
                exchange(&mut world);
                while world.answer() {}
                world.run(MOMENT);
            }
        }
        assert!(world.has_stored_all() && world.settled.iter().eq(&world.delivered));
        assert_eq!((world.stored.len(), world.other_failures), (1503, 0));
    }
}

#[test]
fn our_blazingmq_client_repeats_its_backlog_in_short_events() {
    let mut world = with_long_event(SHORT_FRAMES, BACKLOG, 1000);
    exchange(&mut world);
    assert_eq!((world.client_end, world.stored.len()), (Some(End::Lost), 0));
    assert!(world.reconnect());
    world.server.session_mut().set_limits(SHORT_FRAMES);
    exchange(&mut world);
    assert!(world.has_stored_all());
}
