//! A server that calls `close`.

use std::time::Duration;

use codec_common::session::Session;

use crate::MOMENT;
use crate::network::Side::{Client, Server};
use crate::protocols::{Outcome, Protocol};
use crate::world::{ALL, End, SECOND, World};

pub fn close_answers_what_was_read_and_takes_no_more<P: Protocol>() {
    for is_paused in [false, true] {
        let mut world = World::<P>::ready();
        world.answers_at_once = false;
        (0..20).for_each(|_| assert!(world.produce(10)));
        world.turn(Client, ALL);
        // The read ends in the middle of another message.
        assert!(world.produce(1000));
        world.turn(Client, [0, 500]);
        world.wait(Server, ALL);
        assert!(world.close() && !world.server.has_room());
        if is_paused {
            world.server.session_mut().pause_reading();
        }
        world.run(2 * SECOND);
        assert!(world.server.is_closing() && world.server_end.is_none());

        while world.answer() {}
        world.run(MOMENT);
        assert_eq!((world.server_end, world.client_end), (Some(End::Clean), Some(End::Lost)));
        assert_eq!(world.stored.len(), 20);
        assert!(world.stored.iter().all(|number| world.outcomes[number] == Outcome::Stored));
    }
}

pub fn close_waits_for_a_congested_client_but_not_for_ever<P: Protocol>() {
    for reads in [true, false] {
        let mut world = World::<P>::ready();
        assert!(world.produce(10));
        world.turn(Client, ALL);
        assert!(world.deliver(200_000));
        world.wait(Server, ALL);
        for number in 100..102 {
            assert!(P::deliver(world.server.session_mut(), world.consumer.unwrap(), number, 900_000));
        }
        assert!(world.close() && !world.event(Server));
        if reads {
            world.run(MOMENT);
            assert!(world.has_stored_all() && world.received.len() == 3);
            assert_eq!(world.server_end, Some(End::Clean));
        } else {
            world.run_sides(&[Server], 31 * SECOND);
            assert_eq!((world.server_end, world.stored.len()), (Some(End::TimedOut), 1));
        }
    }
}

pub fn close_does_nothing_for_a_client<P: Protocol>() {
    let mut world = World::<P>::ready();
    assert!(!world.client.close(world.now) && world.produce(10));
    world.run(Duration::ZERO);
    assert!(world.has_stored_all() && world.client_end.is_none());
}
