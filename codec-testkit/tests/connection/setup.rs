//! The law of a worker's setup: with a cut at each of its bytes, a worker that sends it once gets all its jobs.

use std::time::Duration;

use codec_common::session::Connection;
use fila_codec::ErrorCode;
use mx_codec::json::Object;
use mx_codec::names;
use mx_codec::payload::{Bind, Consume, ExchangeDeclare, QueueDeclare};
use mx_codec::session::client::{self, Settings};

use crate::network::Side::{self, Client, Server};
use crate::protocols::{Fila, Mx, Outcome, Protocol};
use crate::world::{ALL, SECOND, World};

const JOBS: usize = 2;

/// Longer than any timeout.
const OUTAGE: Duration = Duration::from_secs(400);

/// What the client sees of a cut.
#[derive(Clone, Copy, Debug)]
enum Cut {
    Reset,
    EndOfStream,
    Garbage,
    Silence,
}

trait Worker: Protocol {
    /// Returns a world whose client has made all calls of its setup. It never makes another.
    fn start() -> World<Self>;
    fn refuse(server: &mut Self::Server, login: Self::Login);
    fn check_setup(_: &World<Self>) {}
}

impl Worker for Fila {
    fn start() -> World<Self> {
        World::new()
    }

    fn refuse(server: &mut Self::Server, login: Self::Login) {
        server.refuse(login, ErrorCode::Unauthorized, "not yet");
    }
}

impl Worker for Mx {
    fn start() -> World<Self> {
        let mut world = World::<Self>::new();
        let settings = Settings { username: "ada".into(), password: "secret".into(), ..Settings::default() };
        world.client = Connection::new(client::connect(settings, world.now));
        let session = world.client.session_mut();
        let name = "q".into();
        let bind =
            Bind { exchange_name: name, queue_name: name, routing_key: name, arguments: Object::EMPTY };
        let ids = [
            session.send(&ExchangeDeclare { name, r#type: "direct".into(), durable: None }),
            session.send(&QueueDeclare { name, ..QueueDeclare::default() }),
            session.send(&bind),
            session.send(&Consume { queue_name: name }),
        ];
        world.open.extend(ids.into_iter().map(Result::unwrap).zip(1..));
        world
    }

    fn refuse(server: &mut Self::Server, login: Self::Login) {
        server.refuse(login, names::ERR_AUTH_INTERNAL, "not yet");
    }

    fn check_setup(world: &World<Self>) {
        let mut declarations = world.declarations.clone();
        declarations.dedup();
        assert_eq!(declarations, [names::EXCHANGE_DECLARE, names::QUEUE_DECLARE, names::BIND]);
        assert!(world.outcomes.values().eq(&[Outcome::Stored; 4]), "{:?}", world.outcomes);
        assert_eq!(world.other_failures, 0, "a command has a second result");
    }
}

/// Runs the setup until a side has read this many bytes. Returns false if the setup is shorter.
fn run_until<P: Worker>(world: &mut World<P>, side: Side, len: usize) -> bool {
    let other = if side == Client { Server } else { Client };
    for _ in 0..30 {
        world.turn(other, ALL);
        let left = len - world.network.pipes(side).0.read;
        world.turn(side, [left, usize::MAX]);
        if world.network.pipes(side).0.read == len {
            return true;
        }
    }
    false
}

fn cut<P: Worker>(world: &mut World<P>, cut: Cut) {
    world.network.down.bytes.clear();
    match cut {
        Cut::Reset => world.network.is_cut = true,
        Cut::EndOfStream => world.network.down.is_shut_down = true,
        Cut::Garbage => {
            world.network.down.bytes.extend([0xFF; 2000]);
            world.network.down.is_shut_down = true;
        }
        Cut::Silence => {}
    }
    world.run_sides(&[Client], OUTAGE);
    assert!(world.client_end.is_some() && world.reconnect());
}

fn assert_gets_its_jobs<P: Worker>(mut world: World<P>) {
    world.run(SECOND);
    assert!((0..JOBS).all(|_| world.deliver(10)), "the worker is idle");
    world.run(SECOND);
    assert_eq!((world.received.len(), world.settled.len(), world.client_end), (JOBS, JOBS, None));
    P::check_setup(&world);
}

/// Returns the number of cuts. Every other one is repeated on the next connection.
fn cut_at_each_byte<P: Worker>(kind: Cut) -> usize {
    let mut cuts = 0;
    for side in [Client, Server] {
        for len in 0.. {
            let mut world = P::start();
            if !run_until(&mut world, side, len) {
                break;
            }
            println!("{kind:?} after the {side:?} has read {len} bytes");
            cut(&mut world, kind);
            if len % 2 == 1 {
                run_until(&mut world, side, len);
                cut(&mut world, kind);
            }
            assert_gets_its_jobs(world);
            cuts += 1;
        }
    }
    cuts
}

fn starts_before_its_server<P: Worker>() {
    for refuses in [true, false] {
        let mut world = P::start();
        // This is more often than MessageX sends a command, because these attempts must not count.
        for _ in 0..12 {
            world.answers_at_once = false;
            world.run(SECOND);
            let login = world.login.take().unwrap();
            if refuses {
                P::refuse(world.server.session_mut(), login);
                world.run(SECOND);
            }
            cut(&mut world, Cut::Silence);
        }
        world.answers_at_once = true;
        assert_gets_its_jobs(world);
    }
}

#[test]
fn a_fila_worker_gets_its_jobs_after_a_cut_at_each_byte() {
    for kind in [Cut::Reset, Cut::EndOfStream, Cut::Silence] {
        assert!(cut_at_each_byte::<Fila>(kind) > 60);
    }
}

#[test]
fn a_messagex_worker_gets_its_jobs_after_a_reset_at_each_byte() {
    assert!(cut_at_each_byte::<Mx>(Cut::Reset) > 1000);
}

#[test]
fn a_messagex_worker_gets_its_jobs_after_an_end_of_stream_at_each_byte() {
    assert!(cut_at_each_byte::<Mx>(Cut::EndOfStream) > 1000);
}

/// Garbage within a frame of Fila can look like an answer, and is then reported as one.
#[test]
fn a_messagex_worker_gets_its_jobs_after_a_fatal_error_at_each_byte() {
    assert!(cut_at_each_byte::<Mx>(Cut::Garbage) > 1000);
}

#[test]
fn a_worker_gets_its_jobs_after_logins_that_are_refused_or_time_out() {
    starts_before_its_server::<Fila>();
    starts_before_its_server::<Mx>();
}

#[test]
fn a_disconnect_ends_a_setup_that_waits() {
    let mut world = Mx::start();
    world.run_sides(&[Client], OUTAGE);
    assert_eq!(world.client.session().fill().pending, 4);
    Mx::disconnect(world.client.session_mut());
    world.run_sides(&[Client], Duration::ZERO);
    assert!(world.outcomes.values().eq(&[Outcome::NeverSent; 4]), "{:?}", world.outcomes);
}
