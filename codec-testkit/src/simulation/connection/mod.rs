//! A client and a server, each with a `Connection`. It makes the calls of both sides in any order, on a network with
//! short and late writes, and checks the laws of `docs/reference/sessions.md`.
//!
//! The test `connection` also uses [`world`] for its scripted cases.
#![allow(missing_docs, reason = "only that test uses the parts")]

mod choices;
pub mod evidence;
pub mod neighbour;
pub mod network;
pub mod protocols;
pub mod world;

pub use choices::script;

use std::time::Duration;

use codec_common::session::{Progress, Session};

use crate::alloc_count::owned_by;
use crate::simulation::trace::{self, Step, call};
use choices::Choices;
use network::Side;
use protocols::{Bmq, Fila, Mx, Outcome, Protocol};
use world::{End, SECOND, World};

/// The most steps before the end. With more, short pauses could add up to a timeout.
const MAX_STEPS: usize = 1000;

#[derive(Clone, Copy, Debug, PartialEq)]
enum Trouble {
    None,
    /// At the end, the client's writing side closes.
    HalfClose,
    /// At the end, the server calls `close`.
    Close,
    /// At the end, the client disconnects with calls in progress.
    EarlyDisconnect,
    /// Cuts and reconnects, at any time.
    Outages,
    /// These, and late turns, in which calls time out.
    LateTurns,
}

/// Runs the simulation that these bytes describe.
///
/// # Panics
/// Panics if a connection breaks a law.
pub fn run(data: &[u8]) {
    let choices = &mut Choices::new(data);
    match choices.below(3) {
        0 => simulate::<Bmq>(choices),
        1 => simulate::<Fila>(choices),
        _ => simulate::<Mx>(choices),
    }
}

fn simulate<P: Protocol>(choices: &mut Choices<'_>) {
    use Trouble::{Close, EarlyDisconnect, HalfClose, LateTurns, Outages};
    let trouble =
        choices.pick(&[Trouble::None, HalfClose, Close, EarlyDisconnect, Outages, Outages, LateTurns]);
    trace::report(Step::Event(&(std::any::type_name::<P>(), trouble)));
    let mut world = if choices.below(2) == 0 { World::<P>::new() } else { World::ready() };
    world.answers_at_once = false;
    world.evidence.has_one_socket = matches!(trouble, Trouble::None);
    limit(world.client.session_mut(), choices);
    limit(world.server.session_mut(), choices);
    let mut slow_side = None;
    for _ in 0..MAX_STEPS {
        if choices.is_used_up() {
            break;
        }
        step(&mut world, &mut slow_side, choices);
        if matches!(trouble, Outages | LateTurns) {
            outage(&mut world, trouble, choices);
        }
        // Law 7: a server that asks for room stays within the room and one message, and its answers.
        assert!(world.server.session().fill().unsent_bytes < 700_000);
    }
    // A client that gives up still gets all results.
    let gives_up = matches!(trouble, Outages | LateTurns) && choices.below(3) == 0;
    let mut has_late_answers = trouble == LateTurns;
    match trouble {
        _ if gives_up => {}
        Trouble::None if choices.below(4) == 0 => {
            calm_down(&mut world, SECOND);
            let traffic = choices.pick(&neighbour::TRAFFIC);
            // A message can time out while it waits for the slow link.
            has_late_answers = matches!(traffic, neighbour::Traffic::Upload { .. });
            neighbour::check(&mut world, traffic, choices.below(2) == 0);
        }
        Trouble::None => end_after_all_work(&mut world),
        HalfClose | Close => end_from_the_server(&mut world, trouble, choices),
        EarlyDisconnect => disconnect_early(&mut world, choices),
        Outages | LateTurns => recover(&mut world, choices),
    }

    // Law 5: the end is final.
    P::disconnect(world.client.session_mut());
    calm_down(&mut world, 400 * SECOND);
    assert!(!world.produce(1) && !world.reconnect() && !world.deliver(1));
    assert!(world.client_end.is_some() && world.server_end.is_some());
    assert!(!matches!(world.client.wait(world.now), Ok(Some(_))));

    // Law 1: each call has one result, and that is true.
    assert!(world.open.is_empty(), "a call has no result");
    for (number, outcome) in &world.outcomes {
        let is_stored = world.stored.contains(number);
        assert!(
            *outcome == Outcome::Unknown || is_stored == (*outcome == Outcome::Stored),
            "{number} is {outcome:?}"
        );
    }
    // Law 2: an answer or a delivery that the client has read reaches its application, whatever happens to the socket.
    if !has_late_answers {
        // Fila's `disconnect` ends its subscriptions at once.
        let may_drop_deliveries = gives_up || trouble == EarlyDisconnect;
        for number in &world.evidence.arrived {
            let is_known = match world.outcomes.get(number) {
                Some(outcome) => *outcome == Outcome::Stored,
                None => may_drop_deliveries || world.received.contains(number),
            };
            assert!(is_known, "the client has read message {number} or its answer, and dropped it");
        }
    }
    // Law 3: nothing is repeated. The server checks the other direction.
    assert!(world.received.is_sorted_by(|one, next| one < next), "a delivery was repeated");
}

/// Sets limits that a healthy peer does not exceed.
fn limit(session: &mut impl Session, choices: &mut Choices<'_>) {
    let mut limits = session.limits();
    if let Some(max) = choices.pick(&[None, Some(1 << 20), Some(200_000), Some(20_000)]) {
        limits = limits.with_max_unsent(max);
    }
    if let Some(max) = choices.pick(&[None, Some(1 << 20), Some(400_000)]) {
        limits = limits.with_max_buffered(max).with_max_frame(max).with_max_message(max);
    }
    call!(session.set_limits(limits));
}

/// Makes one call. The application of `slow_side` leaves its events where they are.
fn step<P: Protocol>(world: &mut World<P>, slow_side: &mut Option<Side>, choices: &mut Choices<'_>) {
    let choice = choices.below(64);
    let side = if choice.is_multiple_of(2) { Side::Client } else { Side::Server };
    match choice / 2 {
        kind @ 0..11 => {
            let most = [choices.transfer_len(), choices.transfer_len()];
            world.network.pipes(side).1.reports_late = kind < 3;
            call!(world.wait(side, most));
        }
        11..19 if *slow_side == Some(side) => {}
        11..15 => _ = call!(world.event(side)),
        15..19 => while call!(world.event(side)) {},
        19 => *slow_side = choices.pick(&[None, None, None, Some(side)]),
        20..22 => {
            let len = choices.message_len();
            call!(world.produce(len));
        }
        22..24 => {
            let len = choices.message_len();
            call!(world.deliver(len));
        }
        24..27 => _ = call!(world.answer()),
        27..29 => pass(world, Duration::from_millis(choices.below(12) as u64)),
        29 => {
            let is_paused = choices.below(4) == 0;
            trace::report(Step::Event(&(side, "is paused", is_paused)));
            set_paused(world, side, is_paused);
        }
        // A time that goes backwards, and reports of things that did not happen.
        30 => {
            if let Ok(Some(mut wait)) =
                world.server.wait(Duration::ZERO).map_err(|_| world.server_end = Some(End::Lost))
            {
                wait.report(Progress::Wrote(0), Duration::ZERO);
                let is_offered = [!wait.read.is_empty(), !wait.write.is_empty(), wait.shut_down];
                let reports = [Progress::Read(0), Progress::Wrote(9), Progress::ShutDown];
                for (report, _) in reports.into_iter().zip(is_offered).filter(|(_, is_offered)| !is_offered) {
                    wait.report(report, Duration::ZERO);
                }
            }
        }
        _ => assert!(!world.server.reconnect(world.now) && !world.client.close(world.now)),
    }
}

fn some_steps<P: Protocol>(world: &mut World<P>, choices: &mut Choices<'_>) {
    let mut slow_side = None;
    (0..200).for_each(|_| step(world, &mut slow_side, choices));
}

fn pass<P: Protocol>(world: &mut World<P>, time: Duration) {
    world.now += time;
    trace::report(Step::Event(&("the time is", world.now)));
}

fn outage<P: Protocol>(world: &mut World<P>, trouble: Trouble, choices: &mut Choices<'_>) {
    let now = world.now;
    match choices.below(256) {
        255 => world.network.is_cut = true,
        254 => world.network.up.is_shut_down = true,
        253 => world.network.down.is_shut_down = true,
        252 if trouble == Trouble::LateTurns => pass(world, SECOND * choices.pick(&[5, 20, 70, 400])),
        251 => assert!(call!(world.reconnect())),
        250 => {
            call!(world.client.lost(now));
            world.network.up.is_given_up = true;
        }
        249 => assert!(call!(world.close())),
        220..249 if world.client_end.is_some() => assert!(call!(world.reconnect())),
        _ => {}
    }
}

fn set_paused<P: Protocol>(world: &mut World<P>, side: Side, is_paused: bool) {
    match (side, is_paused) {
        (Side::Client, true) => world.client.session_mut().pause_reading(),
        (Side::Client, false) => world.client.session_mut().resume_reading(),
        (Side::Server, true) => world.server.session_mut().pause_reading(),
        (Side::Server, false) => world.server.session_mut().resume_reading(),
    }
}

/// Ends all pauses and delays, and runs both loops.
fn calm_down<P: Protocol>(world: &mut World<P>, time: Duration) {
    set_paused(world, Side::Client, false);
    set_paused(world, Side::Server, false);
    world.answers_at_once = true;
    while world.answer() {}
    world.run(time);
}

fn end_after_all_work<P: Protocol>(world: &mut World<P>) {
    // Law 10: pauses have ended nothing. Law 6: heartbeats keep both sides alive.
    calm_down(world, 200 * SECOND);
    assert_eq!((world.client_end, world.server_end), (None, None));
    // Law 2: nothing is dropped.
    assert!(world.has_stored_all());
    assert_eq!(world.received, world.delivered);
    assert!(world.settled.iter().eq(&world.delivered));

    P::disconnect(world.client.session_mut());
    world.run(Duration::ZERO);
    assert_eq!((world.client_end, world.server_end), (Some(End::Clean), Some(End::Clean)));
}

fn end_from_the_server<P: Protocol>(world: &mut World<P>, trouble: Trouble, choices: &mut Choices<'_>) {
    if trouble == Trouble::Close {
        assert!(world.close());
    } else {
        world.network.up.is_shut_down = true;
    }
    some_steps(world, choices);
    calm_down(world, SECOND);
    assert!(world.server_end.is_some() && world.client_end == Some(End::Lost) && !world.network.is_cut);
    assert!(trouble != Trouble::Close || world.server_end == Some(End::Clean));
    assert!(world.stored.iter().all(|number| world.outcomes[number] == Outcome::Stored), "an answer is lost");
    assert_eq!(world.received, world.delivered);
}

fn disconnect_early<P: Protocol>(world: &mut World<P>, choices: &mut Choices<'_>) {
    P::disconnect(world.client.session_mut());
    some_steps(world, choices);
    calm_down(world, SECOND);
    assert_eq!(world.client_end, Some(End::Clean));
    assert!(world.outcomes.values().all(|outcome| *outcome != Outcome::Unknown), "an answer is lost");
}

fn recover<P: Protocol>(world: &mut World<P>, choices: &mut Choices<'_>) {
    // Law 4: after a reconnect, both sides agree again.
    assert!(world.reconnect());
    let unwritten = world.evidence.unwritten_settlements.clone();
    calm_down(world, SECOND);
    if P::DEDUPLICATES
        && let Some(consumer) = world.consumer
    {
        for number in unwritten {
            assert!(world.settled.contains(&number), "the confirmation of {number} is lost");
            // The broker may have sent a copy before it read the confirmation.
            assert!(P::deliver(world.server.session_mut(), consumer, number, 1));
        }
    }
    world.run(SECOND);
    if world.produce(300_000) {
        assert!(world.deliver(300_000));
        world.run(2 * SECOND);
        assert!(world.open.is_empty() && world.outcomes.last_key_value().unwrap().1 == &Outcome::Stored);
        assert_eq!(world.settled.last(), world.delivered.last());
    } else {
        assert!(P::DEDUPLICATES, "only BlazingMQ gives a queue up, if it was never open");
    }

    // Law 9: an idle connection gives its memory back.
    if choices.below(2) == 0 {
        let idle = std::mem::take(world);
        let kept = [owned_by(idle.client), owned_by(idle.server)];
        assert!(kept.iter().all(|kept| *kept < 1 << 20), "{kept:?}");
    }
}
