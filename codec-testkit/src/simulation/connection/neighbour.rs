//! Laws 6 and 10 next to deliveries or uploads that never stop: a client notices in bounded time that a request for a
//! subscription is lost, and it awaits an answer that is only in line.
//!
//! The other checks of progress run after the traffic has stopped, so they cannot see a wait that the traffic prolongs.

use std::time::Duration;

use codec_common::session::Session;

use super::network::Side::{Client, Server};
use super::protocols::Protocol;
use super::world::{ALL, SECOND, World};
use crate::simulation::trace::{self, Step};

/// The messages that keep the connection busy.
#[derive(Clone, Copy, Debug)]
pub enum Traffic {
    /// A short message after each number of seconds, on a fast link.
    Trickle { seconds: u32 },
    /// A slow link, on which this many seconds of messages with this length are in line.
    Backlog { len: usize, seconds: usize },
    /// The client sends on a slow link. This many seconds of messages wait in its session, after those that it is writing.
    Upload { len: usize, seconds: usize },
}

pub const TRAFFIC: [Traffic; 8] = [
    Traffic::Trickle { seconds: 1 },
    Traffic::Trickle { seconds: 9 },
    Traffic::Backlog { len: 1900, seconds: 2 },
    Traffic::Backlog { len: 1900, seconds: 60 },
    Traffic::Backlog { len: 100_000, seconds: 60 },
    Traffic::Upload { len: 1900, seconds: 2 },
    // With this many unsent bytes, BlazingMQ leaves out its ordinary heartbeats.
    Traffic::Upload { len: 1900, seconds: 40 },
    Traffic::Upload { len: 20_000, seconds: 40 },
];

/// The bytes that the slow link carries in a second.
const SLOW_RATE: usize = 2000;

/// The time in which a client must notice a loss. The line can have a whole message more than its minute, and it must pass
/// twice: before the request, and before the answer to the probe. The timeouts add to that.
const BOUND_SECONDS: u32 = 330;

/// Adds the busy queue to a client that consumes, lets it renew its subscription, and checks the law.
///
/// # Panics
/// Panics if the client breaks the law.
pub fn check<P: Protocol>(world: &mut World<P>, traffic: Traffic, is_lost: bool) {
    trace::report(Step::Event(&(traffic, "the request is lost", is_lost)));
    P::consume_neighbour(world.client.session_mut());
    world.run(Duration::ZERO);
    world.ignores_subscriptions = is_lost;
    world.evidence.has_one_socket = !is_lost;
    let earlier_requests = world.subscriptions;

    let has_given_up = (0..BOUND_SECONDS).any(|second| {
        offer(world, traffic, second);
        if second == 0 {
            P::renew(world.client.session_mut());
        }
        pass_a_second(world, traffic);
        world.client.is_closing() || world.client.session().has_ended()
    });
    assert!(world.subscriptions > earlier_requests, "the client never asked, next to {traffic:?}");
    assert_eq!(has_given_up, is_lost, "next to {traffic:?}");

    world.run(SECOND);
    if !is_lost {
        assert!(world.deliver(10));
        world.run(SECOND);
        assert_eq!((&world.received, world.client_end), (&world.delivered, None), "next to {traffic:?}");
    }
}

/// Delivers or sends the messages of one second.
fn offer<P: Protocol>(world: &mut World<P>, traffic: Traffic, second: u32) {
    match traffic {
        Traffic::Trickle { seconds } if second.is_multiple_of(seconds) => {
            _ = world.deliver_to(world.neighbour, 10)
        }
        Traffic::Trickle { .. } => {}
        Traffic::Backlog { len, seconds } => {
            while bytes_in_line(world) < seconds * SLOW_RATE && world.deliver_to(world.neighbour, len) {}
        }
        Traffic::Upload { len, seconds } => {
            while world.client.session().fill().unsent_bytes < seconds * SLOW_RATE && world.produce(len) {}
        }
    }
}

fn bytes_in_line<P: Protocol>(world: &World<P>) -> usize {
    world.server.session().fill().unsent_bytes + world.network.down.bytes.len()
}

fn pass_a_second<P: Protocol>(world: &mut World<P>, traffic: Traffic) {
    world.now += SECOND;
    let [reads, writes] = match traffic {
        Traffic::Trickle { .. } => ALL,
        Traffic::Backlog { .. } => [SLOW_RATE, usize::MAX],
        Traffic::Upload { .. } => [usize::MAX, SLOW_RATE],
    };
    // The second turn of each side writes the answers of the first.
    world.turn(Server, ALL);
    world.turn(Server, ALL);
    let written = world.network.up.written;
    world.turn(Client, [reads, writes]);
    let used = world.network.up.written - written;
    world.turn(Client, [0, writes - used]);
}
