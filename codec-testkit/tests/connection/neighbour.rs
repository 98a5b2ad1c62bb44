//! A subscription next to deliveries or uploads that never stop.

use crate::protocols::{Fila, Protocol};
use crate::simulation::neighbour::{TRAFFIC, Traffic, check};
use crate::world::World;

pub fn a_lost_request_is_noticed_next_to_a_busy_queue<P: Protocol>() {
    for traffic in TRAFFIC {
        check(&mut World::<P>::ready(), traffic, true);
    }
}

pub fn an_answer_in_line_is_awaited_next_to_a_busy_queue<P: Protocol>() {
    for traffic in TRAFFIC {
        check(&mut World::<P>::ready(), traffic, false);
    }
}

#[test]
fn fila_renews_an_idle_subscription_after_each_interval_although_reads_end_inside_frames() {
    let mut world = World::<Fila>::ready();
    check(&mut world, Traffic::Backlog { len: 1900, seconds: 1 }, false);
    // Each renewal takes the interval of 10 seconds, the end of a frame, and a round trip.
    assert!((22..=33).contains(&world.subscriptions), "{} renewals in 330 s", world.subscriptions);
}
