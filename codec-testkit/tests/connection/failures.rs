//! Sockets that fail.

use std::time::Duration;

use codec_common::session::{Progress, Session};

use crate::network::Side::{Client, Server};
use crate::protocols::{Bmq, Fila, Outcome, Protocol};
use crate::world::{ALL, End, SECOND, World};
use crate::{MOMENT, NOTHING, answered, owing};

pub fn received_results_survive_a_failure_during_a_pause_or_after_a_stall<P: Protocol>() {
    for is_paused in [true, false] {
        let mut world = World::<P>::ready();
        world.produce(10);
        world.turn(Client, ALL);
        world.run_sides(&[Server], Duration::ZERO);
        assert!(world.deliver(30_000));
        world.run_sides(&[Server], Duration::ZERO);
        if is_paused {
            world.wait(Client, ALL);
            world.client.session_mut().pause_reading();
        } else {
            world.now += 1000 * SECOND;
            world.wait(Client, ALL);
        }
        world.client.wait(world.now).unwrap().unwrap().report(Progress::Failed, world.now);
        world.run_sides(&[Client], MOMENT);
        assert!(world.has_stored_all() && world.client_end == Some(End::Lost));
    }
}

pub fn a_paused_client_without_input_is_lost_at_once<P: Protocol>() {
    let mut world = World::<P>::ready();
    world.client.session_mut().pause_reading();
    world.client.lost(world.now);
    while world.event(Client) {}
    assert!(world.client.is_closing());
}

pub fn a_client_reads_for_a_second_after_a_failed_write<P: Protocol>() {
    let mut world = World::<P>::ready();
    assert!(world.produce(10) && world.deliver(30_000));
    world.turn(Server, ALL);
    world.client.wait(world.now).unwrap().unwrap().report(Progress::Failed, world.now);
    for _ in 0..10 {
        world.turn(Client, [100, 0]);
        assert!(!world.client.is_closing());
        world.now += MOMENT;
    }
    world.turn(Client, [100, 0]);
    assert!(world.client.is_closing());
}

/// Another branch of `select!` can win before any read.
pub fn results_that_have_arrived_survive_cancelled_reads_after_a_failed_write<P: Protocol>() {
    let mut world = answered::<P>();
    world.produce(10);
    world.client.wait(world.now).unwrap().unwrap().report(Progress::Failed, world.now);
    for _ in 0..3 {
        for _ in 0..9 {
            world.turn(Client, NOTHING);
            world.now += Duration::from_millis(1);
        }
        world.turn(Client, [100, 0]);
    }
    world.run_sides(&[Client], MOMENT);
    assert_eq!(world.outcomes.values().filter(|outcome| **outcome == Outcome::Stored).count(), 90);
}

pub fn the_reads_after_a_failed_write_end_after_10_ms_without_a_byte<P: Protocol>() {
    let mut world = World::<P>::ready();
    world.produce(10);
    world.client.wait(world.now).unwrap().unwrap().report(Progress::Failed, world.now);
    for left in (1..=10).rev() {
        assert_eq!(world.turn(Client, NOTHING), Duration::from_millis(left));
        world.now += Duration::from_millis(1);
    }
    world.run_sides(&[Client], Duration::ZERO);
    assert_eq!(world.client_end, Some(End::Lost));
}

pub fn a_server_ends_at_once_if_its_socket_fails<P: Protocol>() {
    for was_writing in [true, false] {
        let mut world = World::<P>::ready();
        if was_writing {
            assert!(world.deliver(10));
        }
        world.server.wait(world.now).unwrap().unwrap().report(Progress::Failed, world.now);
        world.wait(Server, NOTHING);
        assert_eq!(world.server_end, Some(End::Lost));
    }
}

pub fn a_failure_after_the_last_answer_is_a_clean_end<P: Protocol>() {
    let mut world = World::<P>::ready();
    world.network.up.is_shut_down = true;
    world.turn(Server, ALL);
    world.network.is_cut = true;
    world.run_sides(&[Server], Duration::ZERO);
    assert_eq!(world.server_end, Some(End::Clean));
}

pub fn received_results_survive_lost_during_the_reads_after_a_stall<P: Protocol>() {
    let mut world = answered::<P>();
    world.now += 1000 * SECOND;
    world.wait(Client, ALL);
    world.client.lost(world.now);
    assert!(world.event(Client));
}

pub fn a_new_connection_without_input_is_lost_at_once<P: Protocol>() {
    let mut world = World::<P>::ready();
    assert!(world.reconnect());
    world.client.lost(world.now);
    while world.event(Client) {}
    assert!(world.client.is_closing());
}

pub fn lost_changes_no_end_that_is_complete<P: Protocol>() {
    let mut world = World::<P>::ready();
    assert!(world.close());
    world.run(MOMENT);
    P::disconnect(world.client.session_mut());
    while world.event(Client) {}
    world.server.lost(world.now);
    world.client.lost(world.now);
    assert!(matches!((world.server.wait(world.now), world.client.wait(world.now)), (Ok(None), Ok(None))));
}

pub fn a_disconnect_cancels_a_reconnect_that_waits_for_events<P: Protocol>() {
    let mut world = answered::<P>();
    world.wait(Client, ALL);
    assert!(world.reconnect());
    P::disconnect(world.client.session_mut());
    world.run(MOMENT);
    assert!(world.client_end.is_some() && world.network.up.written == 0);
}

pub fn a_client_that_has_disconnected_does_not_wait_for_the_server_to_close<P: Protocol>() {
    let mut world = World::<P>::ready();
    P::disconnect(world.client.session_mut());
    for _ in 0..3 {
        world.run_sides(&[Client], Duration::ZERO);
        world.turn(Server, [usize::MAX, 0]);
        // The server writes its answers, and never shuts down.
        if let Ok(Some(mut wait)) = world.server.wait(world.now) {
            world.network.down.bytes.extend(wait.write);
            wait.report(Progress::Wrote(wait.write.len()), world.now);
        }
    }
    assert_eq!(world.client_end, Some(End::Clean));
}

#[test]
fn a_failure_after_a_fila_disconnect_is_clean_for_both_sides() {
    let mut unwritten = World::<Fila>::ready();
    Fila::disconnect(unwritten.client.session_mut());
    unwritten.network.is_cut = true;
    unwritten.run_sides(&[Client], MOMENT);
    assert_eq!(unwritten.client_end, Some(End::Clean));

    let mut world = World::<Fila>::ready();
    Fila::disconnect(world.client.session_mut());
    world.turn(Client, ALL);
    // The start of a frame after the `Disconnect` is no truncated message.
    world.network.up.bytes.push_back(0);
    world.turn(Server, ALL);
    world.network.is_cut = true;
    world.run_sides(&[Server], Duration::ZERO);
    assert_eq!(world.server_end, Some(End::Clean));
}

pub fn a_client_reads_after_a_failed_write_unless_it_is_paused_or_at_the_end<P: Protocol>() {
    for (is_paused, is_at_end) in [(false, false), (true, false), (false, true)] {
        let mut world = World::<P>::ready();
        world.now += 2 * SECOND;
        assert!(world.produce(10));
        let mut wait = world.client.wait(world.now).unwrap().unwrap();
        if is_at_end {
            wait.report(Progress::Read(0), world.now);
        }
        wait.report(Progress::Failed, world.now);
        assert!(wait.write.is_empty());
        if is_paused {
            world.client.session_mut().pause_reading();
        }
        let reads = matches!(world.client.wait(world.now), Ok(Some(wait)) if !wait.read.is_empty());
        assert_eq!(reads, !is_paused && !is_at_end);
    }
}

pub fn a_failure_in_the_same_wait_as_the_end_of_the_stream_is_clean_for_a_server<P: Protocol>() {
    let mut world = World::<P>::ready();
    let mut wait = world.server.wait(world.now).unwrap().unwrap();
    wait.report(Progress::Read(0), world.now);
    wait.report(Progress::Failed, world.now);
    assert!(!world.event(Server) && !world.server.has_room());
    assert!(matches!(world.server.wait(world.now), Ok(None)));
}

pub fn a_reconnect_that_has_waited_for_events_starts_at_the_current_time<P: Protocol>() {
    let mut world = owing::<P>();
    assert!(world.deliver(10));
    world.turn(Server, ALL);
    world.wait(Client, ALL);
    assert!(world.reconnect());
    while world.event(Client) {}
    world.now += 100 * SECOND;
    // The calls of the old connection may have their results now.
    assert_eq!(world.wait(Client, NOTHING), Duration::from_millis(1));
    world.run_sides(&[Client], SECOND);
    assert_eq!(world.client_end, None);
}

#[test]
fn a_client_that_has_disconnected_ends_at_once_after_a_failed_write_or_an_error() {
    let mut world = World::<Fila>::ready();
    Fila::disconnect(world.client.session_mut());
    world.turn(Client, NOTHING);
    world.client.wait(world.now).unwrap().unwrap().report(Progress::Failed, world.now);
    assert!(matches!(world.client.wait(world.now), Ok(None)));

    let mut world = owing::<Fila>();
    Fila::disconnect(world.client.session_mut());
    world.network.down.bytes.extend([0x7F; 8]);
    world.turn(Client, ALL);
    world.wait(Client, NOTHING);
    assert_eq!(world.client_end, Some(End::Session));
}

#[test]
fn blazingmq_does_not_repeat_the_confirmations_that_were_written() {
    let mut world = World::<Bmq>::ready();
    assert!(world.deliver(10));
    world.turn(Server, ALL);
    (0..2).for_each(|_| _ = world.turn(Client, ALL));
    world.client.lost(world.now);
    assert_eq!(world.client.session().held_confirmations(), 0);
}

pub fn a_paused_client_without_a_connection_gets_its_results_before_the_end<P: Protocol>() {
    let mut world = World::<P>::new();
    assert!(world.produce(10));
    world.network.is_cut = true;
    world.run_sides(&[Client], MOMENT);
    world.client.session_mut().pause_reading();
    P::disconnect(world.client.session_mut());
    assert!(matches!(world.client.wait(world.now), Ok(Some(_))));
    while world.event(Client) {}
    assert_eq!(world.outcomes[&1], Outcome::NeverSent);
}

pub fn a_server_whose_socket_is_gone_takes_its_events_however_late<P: Protocol>() {
    let mut world = World::<P>::ready();
    assert!(world.produce(10));
    world.turn(Client, ALL);
    assert!(world.produce(1000));
    world.turn(Client, [0, 500]);
    world.wait(Server, ALL);
    world.server.lost(world.now);
    for _ in 0..3 {
        world.now += 1000 * SECOND;
        world.wait(Server, NOTHING);
    }
    world.run_sides(&[Server], MOMENT);
    assert_eq!((world.stored.len(), world.server_end), (1, Some(End::Lost)));
}

pub fn the_loop_of_a_server_sees_is_closing_unless_its_socket_fails<P: Protocol>() {
    for (is_reset, end) in [(true, End::Lost), (false, End::Clean)] {
        let mut world = World::<P>::ready();
        assert!(world.deliver(10));
        world.run_sides(&[Server], Duration::ZERO);
        world.network.is_cut = is_reset;
        world.network.up.is_shut_down = !is_reset;
        let mut has_seen_closing = false;
        while world.server_end.is_none() {
            has_seen_closing |= world.server.is_closing();
            assert!(world.turn(Server, ALL).is_zero());
        }
        assert_eq!((has_seen_closing, world.server_end), (!is_reset, Some(end)));
        assert!(world.server.is_closing());
    }
}
