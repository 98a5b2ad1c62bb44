//! A server that calls `close`.

use std::time::Duration;

use bmq_codec::session::client::Timeout;
use codec_common::IS_MICROCONTROLLER;
use codec_common::session::{Progress, Session, SessionLimits};
use fila_codec::FrameEncoder;
use fila_codec::message::{CancelConsume, Consume, ConsumeOk};
use fila_codec::session::server::ServerEvent;

use crate::network::Side::{Client, Server};
use crate::protocols::{Bmq, Fila, Mx, Outcome, Protocol};
use crate::world::{ALL, End, SECOND, World};
use crate::{MOMENT, NOTHING, owing};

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

pub fn close_ends_a_pause_at_once<P: Protocol>() {
    let mut world = World::<P>::ready();
    assert!(world.produce(10));
    world.turn(Client, ALL);
    world.wait(Server, ALL);
    world.server.session_mut().pause_reading();
    assert!(!world.event(Server) && world.close() && world.event(Server));
}

pub fn close_changes_no_end_that_has_begun<P: Protocol>() {
    let mut failed = World::<P>::ready();
    failed.server.wait(failed.now).unwrap().unwrap().report(Progress::Failed, failed.now);
    assert!(failed.close());
    failed.run_sides(&[Server], Duration::ZERO);
    assert_eq!(failed.server_end, Some(End::Lost));

    let mut closing = owing::<P>();
    for _ in 0..3 {
        assert!(closing.close());
        closing.run_sides(&[Server], 10 * SECOND);
    }
    assert_eq!(closing.server_end, Some(End::TimedOut));
}

pub fn a_failure_after_close_is_clean_only_if_everything_was_sent<P: Protocol>() {
    // The turns of the server before its last delivery, and the end.
    for (turns, delivers, end) in [(0, false, End::Clean), (0, true, End::Lost), (1, true, End::Clean)] {
        let mut world = World::<P>::ready();
        assert!(world.close());
        (0..turns).for_each(|_| _ = world.turn(Server, ALL));
        assert!(!delivers || P::deliver(world.server.session_mut(), world.consumer.unwrap(), 1, 10));
        world.network.is_cut = true;
        world.run_sides(&[Server], Duration::ZERO);
        assert_eq!(world.server_end, Some(end), "{turns} turns, delivers: {delivers}");
    }
}

/// Returns a closing Fila server that has accepted a subscription which its client had cancelled. That causes an event.
fn with_a_late_event(prepare: fn(&mut World<Fila>)) -> World<Fila> {
    let mut world = World::<Fila>::ready();
    let id = world.client.session_mut().send(&Consume { queue: "r".into(), ..Consume::default() }).unwrap();
    world.turn(Client, ALL);
    let mut cancel = Vec::new();
    FrameEncoder::default().encode(&CancelConsume {}, id, &mut cancel).unwrap();
    world.network.up.bytes.extend(cancel);
    world.wait(Server, ALL);
    let Some((Ok(ServerEvent::Consume(request, _)), _)) = world.server.next_event() else { panic!() };
    world.run_sides(&[Server], Duration::ZERO);
    prepare(&mut world);
    assert!(world.server.is_closing());
    world.server.session_mut().accept(request, &ConsumeOk::default());
    world
}

fn half_close(world: &mut World<Fila>) {
    world.network.up.is_shut_down = true;
    world.run_sides(&[Server], Duration::ZERO);
}

#[test]
fn a_late_event_waits_while_a_closing_server_is_paused_or_congested() {
    let mut paused = with_a_late_event(half_close);
    paused.server.session_mut().pause_reading();
    assert_eq!(paused.wait(Server, NOTHING), 30 * SECOND);

    let mut congested = with_a_late_event(half_close);
    for number in 1..=3 {
        assert!(Fila::deliver(
            congested.server.session_mut(),
            congested.consumer.unwrap(),
            number,
            1_100_000
        ));
        congested.wait(Server, NOTHING);
    }
    assert_eq!(congested.wait(Server, NOTHING), 30 * SECOND);
}

#[test]
fn a_late_event_arrives_if_close_came_during_a_last_chance_to_read() {
    let mut world = with_a_late_event(|world| {
        world.now = world.server.session().deadline().unwrap();
        assert_eq!(world.wait(Server, NOTHING), Duration::from_millis(10));
        assert!(world.close());
    });
    assert!(matches!(world.server.next_event(), Some((Ok(ServerEvent::Cancel(_)), _))));
}

pub fn a_congested_server_closes_although_a_timer_is_due<P: Protocol>() {
    let mut world = World::<P>::ready();
    assert!(world.produce(1000));
    world.turn(Client, [0, 500]);
    world.run_sides(&[Server], 5 * SECOND);
    congest(&mut world);
    world.server.session_mut().set_limits(SessionLimits::new().with_input_timeout(MOMENT));
    assert!(world.close());
    world.run_sides(&[Server], 31 * SECOND);
    assert!(world.server_end.is_some());
}

pub fn a_server_is_closing_only_after_its_events<P: Protocol>() {
    let mut world = World::<P>::ready();
    assert!(world.produce(10));
    world.turn(Client, ALL);
    world.wait(Server, ALL);
    assert!(world.close() && !world.server.is_closing());
    while world.event(Server) {}
    assert!(world.server.is_closing());
}

pub fn each_write_and_the_shutdown_start_the_closing_timeout_again<P: Protocol>() {
    let mut world = World::<P>::ready();
    assert!(world.deliver(50_000) && world.close());
    while !world.network.down.is_shut_down {
        world.now += 20 * SECOND;
        world.turn(Server, [0, 20_000]);
        assert_eq!(world.server_end, None);
    }
    // The client never closes, but it has got everything.
    world.run_sides(&[Server], 29 * SECOND);
    assert_eq!(world.server_end, None);
    world.run_sides(&[Server], SECOND);
    assert_eq!(world.server_end, Some(End::Clean));
}

pub fn answers_that_a_failed_socket_cannot_take_make_the_end_unclean<P: Protocol>() {
    for closes in [true, false] {
        let mut world = owing::<P>();
        world.network.up.is_shut_down = !closes;
        assert!(!closes || world.close());
        world.run_sides(&[Server], Duration::ZERO);
        world.server.lost(world.now);
        while world.answer() {}
        world.run_sides(&[Server], Duration::ZERO);
        assert_eq!(world.server_end, Some(End::Lost));
    }
}

#[test]
fn a_blazingmq_broker_does_not_wait_for_acknowledgements_after_a_disconnect() {
    let mut world = owing::<Bmq>();
    world.client.session_mut().set_timeout(Timeout::Disconnect, SECOND);
    Bmq::disconnect(world.client.session_mut());
    world.run(2 * SECOND);
    assert_eq!(world.server_end, Some(End::Clean));
}

/// Gives the server more bytes to write than its client takes.
fn congest<P: Protocol>(world: &mut World<P>) {
    for number in 100..104 {
        assert!(P::deliver(world.server.session_mut(), world.consumer.unwrap(), number, 900_000));
        world.wait(Server, NOTHING);
    }
}

pub fn a_congested_server_whose_client_has_left_starts_to_close_although_a_timer_is_due<P: Protocol>() {
    let mut world = World::<P>::ready();
    assert!(world.produce(1000));
    world.turn(Client, [0, 500]);
    world.run_sides(&[Server], 5 * SECOND);
    assert!(world.deliver(200_000));
    world.network.up.is_shut_down = true;
    world.wait(Server, [usize::MAX, 0]);
    for number in 100..104 {
        assert!(P::deliver(world.server.session_mut(), world.consumer.unwrap(), number, 900_000));
    }
    world.server.session_mut().set_limits(SessionLimits::new().with_input_timeout(MOMENT));
    world.run_sides(&[Server], 31 * SECOND);
    assert!(world.server_end.is_some());
}

#[test]
fn a_congested_server_is_closing_as_soon_as_its_session_has_failed() {
    let mut world = World::<Bmq>::ready();
    congest(&mut world);
    for _ in 0..400 {
        world.now += SECOND;
        (0..2).for_each(|_| _ = world.turn(Server, NOTHING));
        assert_eq!(world.server.is_closing(), world.server.session().has_ended());
    }
    assert_eq!(world.server_end, Some(End::Session));
}

#[test]
fn bytes_after_a_disconnect_leave_the_end_clean() {
    fn check<P: Protocol>() {
        let mut world = World::<P>::ready();
        P::disconnect(world.client.session_mut());
        world.turn(Client, ALL);
        world.network.up.bytes.extend([0, 0]);
        world.run(MOMENT);
        assert_eq!(world.server_end, Some(End::Clean));
    }
    // MessageX has no message for a disconnect.
    check::<Bmq>();
    check::<Fila>();
}

pub fn the_loop_sees_is_closing_late_if_a_client_leaves_without_reading<P: Protocol>() {
    // Only the short delivery fits into the socket.
    for (len, delay) in [(10, Duration::ZERO), (200_000, 30 * SECOND)] {
        let mut world = World::<P>::ready();
        assert!(world.deliver(len));
        world.run_sides(&[Server], Duration::ZERO);
        world.network.up.is_shut_down = true;
        assert!(world.turn(Server, ALL).is_zero() && !world.server.is_closing());
        // The next `wait` starts to close, but the loop sleeps before it can ask again.
        assert_eq!(world.turn(Server, ALL), delay);
        assert!(world.server.is_closing() && world.server_end.is_none());
    }
}

#[test]
fn a_congested_server_takes_a_client_that_leaves_without_reading_for_silent() {
    fn seconds_until_closing<P: Protocol>() -> Option<u32> {
        let mut world = World::<P>::ready();
        congest(&mut world);
        world.network.up.is_shut_down = true;
        (0..3600).find(|_| {
            world.run_sides(&[Server], SECOND);
            world.server.is_closing()
        })
    }
    assert_eq!(seconds_until_closing::<Bmq>(), Some(33));
    assert_eq!(seconds_until_closing::<Fila>(), Some(60));
    assert_eq!(seconds_until_closing::<Mx>(), None);
}

pub fn all_received_requests_come_despite_a_pause_after_close_or_a_failure<P: Protocol>() {
    let ends: [fn(&mut World<P>); 3] = [
        |world| assert!(world.close()),
        |world| world.server.lost(world.now),
        |world| world.server.wait(world.now).unwrap().unwrap().report(Progress::Failed, world.now),
    ];
    let pause_after_each_request = |world: &mut World<P>| {
        for _ in 0..5 {
            world.wait(Server, ALL);
            while world.event(Server) {
                world.server.session_mut().pause_reading();
            }
        }
    };
    for end in ends {
        let mut world = World::<P>::ready();
        world.answers_at_once = false;
        (0..5).for_each(|_| assert!(world.produce(10)));
        world.turn(Client, ALL);
        pause_after_each_request(&mut world);
        assert_eq!(world.puts.len(), 1);
        end(&mut world);
        pause_after_each_request(&mut world);
        // One read of a microcontroller is too short for all requests.
        assert!(world.puts.len() == 5 || IS_MICROCONTROLLER, "{} requests", world.puts.len());
    }
}
