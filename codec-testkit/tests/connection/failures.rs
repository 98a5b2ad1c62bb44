//! Sockets that fail.

use std::time::Duration;

use codec_common::session::{Progress, Session};

use crate::network::Side::{Client, Server};
use crate::protocols::Protocol;
use crate::world::{ALL, End, SECOND, World};
use crate::{MOMENT, NOTHING};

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
