//! Timers, and the reads that come before them.

use std::time::Duration;

use codec_common::session::{Session, SessionLimits};

use crate::network::Side::{Client, Server};
use crate::protocols::Protocol;
use crate::world::{ALL, End, SECOND, World};
use crate::{MOMENT, NOTHING, answered, owing};

const MILLISECOND: Duration = Duration::from_millis(1);

/// Returns a world whose server has half a frame, and waits a second for the rest.
fn unfinished<P: Protocol>() -> World<P> {
    let mut world = World::<P>::ready();
    world.server.session_mut().set_limits(SessionLimits::new().with_input_timeout(SECOND));
    world.produce(1000);
    world.turn(Client, [0, 500]);
    world.run_sides(&[Server], Duration::ZERO);
    world
}

pub fn a_timer_runs_after_a_last_chance_to_read<P: Protocol>() {
    let mut world = unfinished::<P>();
    world.run_sides(&[Server], SECOND + 9 * MILLISECOND);
    assert!(!world.server.is_closing());
    world.run_sides(&[Server], MILLISECOND);
    assert!(world.server.is_closing());
}

pub fn the_rest_of_a_frame_in_the_socket_beats_the_timeout_of_a_server<P: Protocol>() {
    let mut world = unfinished::<P>();
    world.turn(Client, ALL);
    world.now += 5 * SECOND;
    world.run(MOMENT);
    assert!(world.has_stored_all() && world.server_end.is_none());
}

pub fn a_write_does_not_end_the_reads_after_a_stall<P: Protocol>() {
    let mut world = answered::<P>();
    world.produce(10);
    world.now += 1000 * SECOND;
    world.turn(Client, [5000, 0]);
    world.turn(Client, [0, usize::MAX]);
    world.run(MOMENT);
    assert!(world.has_stored_all());
}

pub fn the_reads_after_a_stall_have_limits<P: Protocol>() {
    // Returns the number of reads before the first event, if each takes this time and finds 5000 bytes.
    let reads = |time: Duration, limits: SessionLimits| {
        let mut world = owing::<P>();
        world.client.session_mut().set_limits(limits);
        world.now += 1000 * SECOND;
        let has_no_event = |_: &usize| {
            assert!(world.deliver(5000));
            world.run_sides(&[Server], Duration::ZERO);
            world.turn(Client, [5000, 0]);
            world.now += time;
            world.received.is_empty()
        };
        (0..100).take_while(has_no_event).count()
    };
    assert_eq!(reads(5 * MILLISECOND, SessionLimits::new()), 50);
    // The next read could bring 256 KiB.
    assert_eq!(reads(Duration::ZERO, SessionLimits::new().with_max_buffered((256 << 10) + 20_000)), 4);

    // They also end if nothing more arrives.
    let mut world = answered::<P>();
    world.now += 1000 * SECOND;
    world.turn(Client, [5000, 0]);
    let timeout = world.turn(Client, NOTHING);
    world.now += timeout;
    (0..2).for_each(|_| _ = world.turn(Client, NOTHING));
    assert!(!world.outcomes.is_empty());
}

pub fn complete_writes_do_not_keep_a_dead_peer<P: Protocol>() {
    let mut world = World::<P>::ready();
    let has_heartbeats = world.server.session().deadline().is_some();
    world.run_sides(&[Server], 400 * SECOND);
    assert_eq!(world.server_end, has_heartbeats.then_some(End::Session));
}

pub fn calls_time_out_without_a_connection<P: Protocol>() {
    let mut world = owing::<P>();
    world.network.is_cut = true;
    world.run(MOMENT);
    world.now += 3600 * SECOND;
    world.run(MOMENT);
    assert!(world.open.is_empty());
}
