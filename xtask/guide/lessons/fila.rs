//! The Fila worker with a scripted server: a restricted key, leases that end, and a stop under a backlog.

use std::net::TcpListener;
use std::thread::{JoinHandle, spawn};
use std::time::Instant;

use fila_codec::message::{AckResult, ConsumeOk, DeliveredMessage, NackResult};
use fila_codec::session::Connection;
use fila_codec::session::server::{Output, ServerEvent, Settings, accept};
use fila_codec::{ErrorCode, RequestId, Uuid};

use crate::{FAILED, FILA_WORKER, Program};

/// The id, the text and the attempt of a delivery.
type Job = (u128, &'static str, u32);

/// A server for a key that may not create a queue.
#[derive(Default)]
struct Server {
    forbids_consume: bool,
    jobs: Vec<Job>,
    /// If present, the first `Ack` comes after its lease, and these deliveries follow it.
    copies: Option<Vec<Job>>,
    /// The server crashes as soon as it has written its jobs.
    crashes: bool,
    subscription: Option<RequestId>,
    acks: Vec<u128>,
    nacks: Vec<(u128, String)>,
}

impl Server {
    /// Starts a worker, and serves its first connection.
    fn start(mut self) -> (Program, JoinHandle<Self>) {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let worker = Program::start(FILA_WORKER, listener.local_addr().unwrap(), &[]);
        let server = spawn(move || {
            let (socket, _) = listener.accept().unwrap();
            let start = Instant::now();
            let mut connection = Connection::new(accept(Settings::default(), start.elapsed()));
            while let Ok(Some(mut wait)) = connection.wait(start.elapsed()) {
                if self.crashes && self.subscription.is_some() && wait.write.is_empty() {
                    break;
                }
                _ = codec_io::blocking::transfer(&mut wait, &socket, start);
                while let Some((event, session)) = connection.next_event() {
                    self.handle(event.unwrap(), session);
                }
            }
            self
        });
        (worker, server)
    }

    fn handle(&mut self, event: ServerEvent<'_>, session: &mut Output) {
        let jobs = match event {
            ServerEvent::Connect(request, _) => return session.welcome(request),
            ServerEvent::Consume(request, _) if !self.forbids_consume => {
                self.subscription = Some(request.id());
                session.accept(request, &ConsumeOk::default());
                std::mem::take(&mut self.jobs)
            }
            ServerEvent::Ack(request, ack) => {
                self.acks.extend(ack.items.iter().map(|item| item.message_id.as_u128()));
                let code = if self.copies.is_none() { ErrorCode::Ok } else { ErrorCode::MessageNotFound };
                session.accept(request, &AckResult { results: vec![code; ack.items.len()][..].into() });
                self.copies.take().unwrap_or_default()
            }
            ServerEvent::Nack(request, nack) => {
                self.nacks.extend(
                    nack.items.iter().map(|item| (item.message_id.as_u128(), item.error.to_string())),
                );
                let results = vec![ErrorCode::Ok; nack.items.len()];
                return session.accept(request, &NackResult { results: results[..].into() });
            }
            other => return other.refuse(session, ErrorCode::Forbidden, "not with this key"),
        };
        for (id, text, attempt_count) in jobs {
            let (message_id, payload) = (Uuid::from_u128(id), text.as_bytes().into());
            let message = DeliveredMessage { message_id, payload, attempt_count, ..Default::default() };
            assert!(session.deliver(self.subscription.unwrap(), &message).unwrap());
        }
    }
}

#[test]
fn the_worker_needs_only_the_permission_to_consume() {
    let (worker, server) = Server { jobs: vec![(1, "7", 1)], ..Server::default() }.start();
    worker.wait_for_log("cannot create the queue");
    worker.expect("order 7 is done");
    worker.stop();
    assert_eq!(server.join().unwrap().acks, [1]);

    let (mut worker, _) = Server { forbids_consume: true, ..Server::default() }.start();
    assert_eq!(worker.status(), Some(1));
}

#[test]
fn the_worker_acknowledges_the_copy_of_a_finished_job_without_running_it() {
    // The second copy is that of a job which another worker has not finished.
    let copies = Some(vec![(1, "7", 2), (2, "8", 2)]);
    let (worker, server) = Server { jobs: vec![(1, "7", 1)], copies, ..Server::default() }.start();
    worker.wait_for_log("was too short");
    worker.expect("order 7 is done\norder 8 is done");
    assert_eq!(worker.stop(), "");
    assert_eq!(server.join().unwrap().acks, [1, 1, 2]);
}

#[test]
fn the_worker_runs_the_copy_of_a_failed_job() {
    // The failure takes a second, and the other jobs keep the copy waiting until then.
    let jobs = (1..=10).map(|id| (id, "-1", 1)).chain([(1, "7", 2)]).collect();
    let (worker, _) = Server { jobs, ..Server::default() }.start();
    worker.wait_for("order 7 is done");
}

/// Returns jobs that take a second each. Only the last two are in their second attempt.
fn backlog() -> Vec<Job> {
    (1..=100).map(|id| (id, "-1", if id > 98 { 2 } else { 1 })).collect()
}

#[test]
fn a_stop_returns_the_waiting_jobs_of_a_first_attempt_and_finishes_the_others() {
    let (worker, server) = Server { jobs: backlog(), ..Server::default() }.start();
    worker.expect(FAILED);
    let started = 1 + worker.stop().lines().count();
    let mut nacks = server.join().unwrap().nacks;
    nacks.sort();
    assert!(nacks.iter().map(|(id, _)| *id).eq(1..=100));
    let returned: Vec<_> =
        nacks.iter().filter(|(_, reason)| reason == "stopping").map(|(id, _)| *id).collect();
    assert_eq!(returned.len(), 100 - started);
    assert_eq!(returned.last(), Some(&98));
}

#[test]
fn a_stop_returns_no_job_whose_lease_may_have_ended() {
    let jobs = (1..=40).map(|id| (id, if id == 1 { "7" } else { "-1" }, 1)).collect();
    let (worker, server) = Server { jobs, copies: Some(Vec::new()), ..Server::default() }.start();
    worker.wait_for_log("was too short");
    worker.stop();
    let nacks = server.join().unwrap().nacks;
    assert_eq!(nacks.iter().filter(|(_, reason)| reason != "stopping").count(), 39);
}

#[test]
fn a_stop_without_a_connection_starts_no_waiting_job() {
    let jobs = (1..=100).map(|id| (id, "-1", 2)).collect();
    let (worker, server) = Server { jobs, crashes: true, ..Server::default() }.start();
    server.join().unwrap();
    worker.wait_for_log("cannot connect");
    assert!(worker.stop().lines().count() < 100);
}
