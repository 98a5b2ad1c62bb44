//! Makes the calls of both sides in random order, on a network with short reads and writes, and checks the laws of
//! `docs/sessions.md`.

use std::time::Duration;

use codec_common::session::{Progress, Session};
use codec_testkit::alloc_count::owned_by;

use crate::network::Side;
use crate::protocols::{Outcome, Protocol};
use crate::world::{End, SECOND, World};

/// SplitMix64.
struct Random(u64);

impl Random {
    fn below(&mut self, limit: usize) -> usize {
        self.0 = self.0.wrapping_add(0x9E37_79B9_7F4A_7C15);
        let mixed = (self.0 ^ self.0 >> 30).wrapping_mul(0xBF58_476D_1CE4_E5B9);
        let mixed = (mixed ^ mixed >> 27).wrapping_mul(0x94D0_49BB_1331_11EB);
        (mixed ^ mixed >> 31) as usize % limit
    }

    fn pick<T: Copy>(&mut self, values: &[T]) -> T {
        values[self.below(values.len())]
    }

    fn len(&mut self) -> usize {
        if self.below(40) == 0 { 300_000 } else { self.pick(&[0, 1, 100, 3000]) }
    }

    fn transfer(&mut self) -> usize {
        self.pick(&[0, 1, 7, 100, 5000, usize::MAX, usize::MAX])
    }
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Trouble {
    None,
    /// At the end, the client's writing side closes.
    HalfClose,
    /// At the end, the client disconnects with calls in progress.
    EarlyDisconnect,
    /// Cuts, long stalls and reconnects, at any time.
    Outages,
}

pub fn keeps_the_laws_in_any_order_of_calls<P: Protocol>() {
    let seeds = std::env::var("CONNECTION_SEEDS").map_or(200, |count| count.parse().unwrap());
    for seed in 0..seeds {
        let troubles =
            [Trouble::None, Trouble::HalfClose, Trouble::EarlyDisconnect, Trouble::Outages, Trouble::Outages];
        let trouble = troubles[seed % troubles.len()];
        println!("seed {seed}: {trouble:?}");
        simulate::<P>(&mut Random(seed as u64), trouble);
    }
}

fn simulate<P: Protocol>(random: &mut Random, trouble: Trouble) {
    let mut world = World::<P>::new();
    world.answers_at_once = false;
    for _ in 0..random.below(600) {
        step(&mut world, random);
        if trouble == Trouble::Outages {
            outage(&mut world, random);
        }
        // Law 7: a server that asks for room stays within the room and one message, and its answers.
        assert!(world.server.session().fill().unsent_bytes < 700_000);
    }
    match trouble {
        Trouble::None => end_after_all_work(&mut world),
        Trouble::HalfClose => half_close(&mut world, random),
        Trouble::EarlyDisconnect => disconnect_early(&mut world, random),
        Trouble::Outages => recover(&mut world, random),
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
    // Law 3: nothing is repeated. The server checks the other direction.
    assert!(world.received.is_sorted_by(|one, next| one < next));
}

fn step<P: Protocol>(world: &mut World<P>, random: &mut Random) {
    let side = random.pick(&[Side::Client, Side::Server]);
    match random.below(32) {
        0..11 => _ = world.wait(side, [random.transfer(), random.transfer()]),
        11..16 => _ = world.event(side),
        16..20 => while world.event(side) {},
        20..22 => _ = world.produce(random.len()),
        22..24 => _ = world.deliver(random.len()),
        24..27 => _ = world.answer(),
        27..29 => world.now += Duration::from_millis(random.below(50) as u64),
        29 => set_paused(world, side, random.below(4) == 0),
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
        _ => assert!(!world.server.reconnect(world.now)),
    }
}

fn outage<P: Protocol>(world: &mut World<P>, random: &mut Random) {
    match random.below(500) {
        0 => world.network.is_cut = true,
        1 => world.network.up.is_shut_down = true,
        2 => world.network.down.is_shut_down = true,
        3 => world.now += SECOND * random.pick(&[5, 20, 70, 400]),
        4 => assert!(world.reconnect()),
        5 => world.client.lost(world.now),
        6..50 if world.client_end.is_some() => assert!(world.reconnect()),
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

fn half_close<P: Protocol>(world: &mut World<P>, random: &mut Random) {
    world.network.up.is_shut_down = true;
    (0..200).for_each(|_| step(world, random));
    calm_down(world, SECOND);
    assert!(world.server_end.is_some() && world.client_end == Some(End::Lost) && !world.network.is_cut);
    assert!(world.stored.iter().all(|number| world.outcomes[number] == Outcome::Stored), "an answer is lost");
    assert_eq!(world.received, world.delivered);
}

fn disconnect_early<P: Protocol>(world: &mut World<P>, random: &mut Random) {
    P::disconnect(world.client.session_mut());
    (0..200).for_each(|_| step(world, random));
    calm_down(world, SECOND);
    assert_eq!(world.client_end, Some(End::Clean));
    assert!(world.outcomes.values().all(|outcome| *outcome != Outcome::Unknown), "an answer is lost");
}

fn recover<P: Protocol>(world: &mut World<P>, random: &mut Random) {
    // A client that gives up still gets all results.
    if random.below(3) == 0 {
        return;
    }
    // Law 4: after a reconnect, both sides agree again.
    assert!(world.reconnect());
    calm_down(world, SECOND);
    if world.consumer.is_none() {
        P::subscribe(world.client.session_mut());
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
    if random.below(2) == 0 {
        let idle = std::mem::replace(world, World::new());
        let kept = [owned_by(idle.client), owned_by(idle.server)];
        assert!(kept.iter().all(|kept| *kept < 1 << 20), "{kept:?}");
    }
}
