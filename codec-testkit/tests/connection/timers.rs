//! Timers, and the reads that come before them.

use std::time::Duration;

use codec_common::session::{Session, SessionLimits};

use crate::network::Side::{Client, Server};
use crate::protocols::{Bmq, Fila, Mx, Outcome, Protocol};
use crate::world::{ALL, End, SECOND, World};
use crate::{MOMENT, NOTHING, answered, owing};

const MILLISECOND: Duration = Duration::from_millis(1);
const DAY: Duration = Duration::from_secs(86_400);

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

#[test]
fn a_messagex_server_keeps_a_silent_consumer() {
    fn end_after_a_day<P: Protocol>() -> Option<End> {
        let mut world = World::<P>::ready();
        world.server.session_mut().set_limits(SessionLimits::untrusted());
        assert!(world.deliver(10));
        world.run_sides(&[Server], DAY);
        world.server_end
    }
    assert_eq!(end_after_a_day::<Mx>(), None);
    assert_eq!(end_after_a_day::<Bmq>(), Some(End::Session));
    assert_eq!(end_after_a_day::<Fila>(), Some(End::Session));
}

pub fn an_unsent_call_has_no_time_limit_without_a_connection<P: Protocol>() {
    for (is_sent, outcome) in [(false, Outcome::Stored), (true, Outcome::Unknown)] {
        let mut world = World::<P>::ready();
        assert!(world.produce(10));
        if is_sent {
            world.turn(Client, ALL);
        }
        for _ in 0..3 {
            world.client.lost(world.now);
            while world.event(Client) {}
            world.now += DAY;
        }
        assert_eq!(world.open.is_empty(), is_sent);
        assert!(world.reconnect());
        world.run(MOMENT);
        assert_eq!(world.outcomes[&1], outcome);
    }
}

pub fn calls_time_out_without_a_connection<P: Protocol>() {
    let mut world = owing::<P>();
    world.network.is_cut = true;
    world.run(MOMENT);
    world.now += 3600 * SECOND;
    world.run(MOMENT);
    assert!(world.open.is_empty());
}

pub fn a_time_that_goes_backwards_is_ignored<P: Protocol>() {
    // No timer is due at the first time. At the second, a paused side has run one.
    for time in [SECOND, 100 * SECOND] {
        let mut world = owing::<P>();
        let start = world.now;
        world.client.session_mut().pause_reading();
        world.now += time;
        (0..2).for_each(|_| _ = world.turn(Client, NOTHING));
        let timeout = world.turn(Client, NOTHING);
        world.now = start;
        assert_eq!(world.turn(Client, NOTHING), timeout);
    }
}

pub fn a_new_call_needs_no_last_chance_to_read<P: Protocol>() {
    let mut world = World::<P>::ready();
    world.now += MOMENT;
    assert!(world.produce(10));
    assert!(world.wait(Client, NOTHING) >= SECOND);
}

pub fn a_paused_client_runs_its_timers_without_a_last_chance_to_read<P: Protocol>() {
    let mut world = owing::<P>();
    world.client.session_mut().pause_reading();
    world.now += 1000 * SECOND;
    world.turn(Client, NOTHING);
    assert!(world.open.is_empty());
}

pub fn a_timer_that_was_put_off_gets_a_new_last_chance<P: Protocol>() {
    let mut world = unfinished::<P>();
    world.run_sides(&[Server], SECOND + MILLISECOND);
    world.server.session_mut().set_limits(SessionLimits::new().with_input_timeout(2 * SECOND));
    world.run_sides(&[Server], SECOND + 8 * MILLISECOND);
    assert!(!world.server.is_closing());
    world.run_sides(&[Server], MILLISECOND);
    assert!(world.server.is_closing());
}

pub fn a_limit_that_is_lowered_ends_the_connection_at_once<P: Protocol>() {
    let mut world = unfinished::<P>();
    world.run_sides(&[Server], 5 * MOMENT);
    world.server.session_mut().set_limits(SessionLimits::new().with_input_timeout(MOMENT));
    world.now += MILLISECOND;
    world.run_sides(&[Server], Duration::ZERO);
    assert!(world.server.is_closing());
}

pub fn a_server_takes_its_events_after_one_read_even_after_a_stall<P: Protocol>() {
    let mut world = unfinished::<P>();
    assert!(world.produce(30_000));
    (0..2).for_each(|_| _ = world.turn(Client, ALL));
    world.now += 5 * SECOND;
    world.turn(Server, [5000, 0]);
    assert_eq!(world.stored.len(), 1);
}

#[test]
fn an_event_that_a_call_causes_needs_no_last_chance_if_no_time_has_passed() {
    let mut world = World::<Bmq>::new();
    Bmq::disconnect(world.client.session_mut());
    assert_eq!(world.wait(Client, NOTHING), MILLISECOND);
}

pub fn a_stall_between_a_read_and_its_events_costs_no_result<P: Protocol>() {
    let mut world = answered::<P>();
    world.wait(Client, [100, 0]);
    world.now += 1000 * SECOND;
    world.run_sides(&[Client], MOMENT);
    assert!(world.has_stored_all());
}

pub fn a_pause_ends_the_reads_after_a_stall<P: Protocol>() {
    let mut world = answered::<P>();
    world.now += 1000 * SECOND;
    world.wait(Client, [5000, 0]);
    world.client.session_mut().pause_reading();
    assert!(world.client.wait(world.now).unwrap().unwrap().read.is_empty());
}

#[test]
fn a_paused_server_offers_its_heartbeat_at_once_and_keeps_the_time() {
    let mut world = World::<Bmq>::ready();
    assert!(world.produce(10));
    world.turn(Client, ALL);
    world.wait(Server, ALL);
    world.server.session_mut().pause_reading();
    world.run_sides(&[Server], Duration::ZERO);
    let due = world.server.session().deadline().unwrap();
    let wait = world.server.wait(due).unwrap().unwrap();
    let timeout = wait.timeout;
    assert!(!wait.write.is_empty());
    assert_eq!(world.server.wait(world.now).unwrap().unwrap().timeout, timeout);
}

#[test]
fn a_call_times_out_without_a_connection_even_if_nobody_takes_events() {
    let mut world = owing::<Bmq>();
    world.network.is_cut = true;
    world.run(MOMENT);
    assert_eq!(world.client.session().fill().pending, 3);
    world.now += 3600 * SECOND;
    world.wait(Client, NOTHING);
    assert_eq!(world.client.session().fill().pending, 0);
}

#[test]
fn reads_do_not_count_as_progress_of_a_blocked_write() {
    let mut world = World::<Bmq>::ready();
    world.client.session_mut().detect_stalls(2, Some(10 * SECOND));
    assert!(world.produce(1000));
    // Only the server's heartbeats move.
    for _ in 0..25 {
        (0..3).for_each(|_| _ = world.turn(Client, [usize::MAX, 0]));
        world.run_sides(&[Server], SECOND);
    }
    assert_eq!(world.client.session_mut().take_stall(), 1);
}
