//! The connection of one producer: passes its messages to the store, and their results back.

use std::hash::{BuildHasher, RandomState};
use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use bmq_codec::AckStatus;
use bmq_codec::schema::{QueueFlags, StatusCategory};
use bmq_codec::session::broker::{self, AcceptOptions, BrokerEvent, Output, StoredMessage, Unacknowledged};
use bmq_codec::session::{Connection, SessionLimits};
use codec_io::tokio::transfer;
use tokio::net::TcpStream;
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};
use tokio::sync::watch;

use crate::Limits;
use crate::guids::Reply;
use crate::store::{Job, Message};

/// How long a closing connection waits for the client: hardly at all before the login, because no ACK is at stake then.
const STRANGER_CLOSING_TIME: Duration = Duration::from_millis(10);
const PRODUCER_CLOSING_TIME: Duration = Duration::from_secs(30);

/// Serves a producer until its connection has ended, and all its messages have results.
pub async fn run(
    socket: TcpStream,
    to_store: UnboundedSender<Job>,
    limits: Limits,
    stop: watch::Receiver<()>,
) {
    let (to_front, mut results) = unbounded_channel();
    let front = Front { to_store, to_front, limits };
    if let Err(error) = front.serve(socket, &mut results, stop).await {
        log!("a producer's connection has ended: {error}");
    }
    // The task keeps its place among the connections until the store has dropped the last `Reply`. Otherwise producers
    // that come and go during an outage could fill the memory, and a clean stop would not wait for their messages.
    while results.recv().await.is_some() {}
}

struct Front {
    to_store: UnboundedSender<Job>,
    to_front: UnboundedSender<(Unacknowledged, AckStatus)>,
    limits: Limits,
}

impl Front {
    async fn serve(
        self,
        mut socket: TcpStream,
        results: &mut UnboundedReceiver<(Unacknowledged, AckStatus)>,
        mut stop: watch::Receiver<()>,
    ) -> Result<()> {
        socket.set_nodelay(true)?;
        let start = Instant::now();
        let settings = broker::Settings {
            negotiation_timeout: self.limits.login_time,
            ..broker::Settings::new(unique_id())
        };
        let mut connection = Connection::new(broker::accept(settings, start.elapsed()));
        connection.set_closing_timeout(STRANGER_CLOSING_TIME);
        connection.session_mut().set_limits(SessionLimits::untrusted());
        let mut is_paused = false;
        let mut is_logged_in = false;

        while let Some(mut wait) = connection.wait(start.elapsed())? {
            tokio::select! {
                error = transfer(&mut wait, &mut socket, start) => {
                    if let Some(error) = error {
                        log!("a producer's socket failed: {error}");
                    }
                }
                Some((put, status)) = results.recv() => connection.session_mut().ack(put, status),
                Ok(()) = stop.changed() => {
                    connection.close(start.elapsed());
                }
            }
            // ACKs that are given in one turn share a write.
            while let Ok((put, status)) = results.try_recv() {
                connection.session_mut().ack(put, status);
            }
            if is_paused && !self.is_full(connection.session()) {
                connection.session_mut().resume_reading();
                is_paused = false;
            }
            while let Some((event, session)) = connection.next_event() {
                is_logged_in |= matches!(event, Ok(BrokerEvent::Connect(..)));
                match event {
                    Ok(event) => self.handle(event, session)?,
                    Err(error) => log!("skipped an event of a producer: {error}"),
                }
                // A closed or lost connection returns all that it has read, despite a pause. It needs no heartbeats
                // any more, so it can wait for room here.
                while is_paused && self.is_full(session) {
                    let (put, status) = results.recv().await.context("the results have ended")?;
                    session.ack(put, status);
                }
                // One read can contain thousands of messages, so check after each.
                if self.is_full(session) {
                    session.pause_reading();
                    is_paused = true;
                }
            }
            if is_logged_in {
                connection.set_closing_timeout(PRODUCER_CLOSING_TIME);
            }
        }
        Ok(())
    }

    fn is_full(&self, session: &Output) -> bool {
        let fill = session.fill();
        fill.pending >= self.limits.waiting_messages || fill.stored_bytes >= self.limits.waiting_bytes
    }

    fn handle(&self, event: BrokerEvent<'_>, session: &mut Output) -> Result<()> {
        match event {
            BrokerEvent::Open(request, open) if open.flags.contains(QueueFlags::READ) => {
                let reason = "this gateway only takes messages; open the queue only for writing";
                session.refuse(request, StatusCategory::E_INVALID_ARGUMENT, reason);
            }
            BrokerEvent::Open(request, _) => {
                // A producer repeats its unacknowledged messages after a reconnect, but only within this time.
                let options = AcceptOptions::new().deduplication_time(self.limits.deduplication_time);
                session.accept_with(request, &options);
            }
            // No queue is open for reading, so a `Configure` has nothing to obey.
            BrokerEvent::Authenticate(request, _)
            | BrokerEvent::Connect(request, _)
            | BrokerEvent::Configure(request, _) => session.accept(request),
            BrokerEvent::Put(put, message) => {
                let uri = session.queue_uri(put.handle()).unwrap_or_default().to_owned();
                // A compressed message stays compressed while it waits, so that `fill` counts its real length.
                let message = Message { guid: put.guid(), uri, stored: StoredMessage::new(&message) };
                let reply = Reply { put, to_front: self.to_front.clone() };
                self.to_store.send(Job { message, reply }).ok().context("the store has ended")?;
            }
            BrokerEvent::Confirm(..) | BrokerEvent::Close(_) | BrokerEvent::Disconnect => {}
        }
        Ok(())
    }
}

/// Returns six random bytes, from which the session makes GUIDs for a client that sends none.
fn unique_id() -> [u8; 6] {
    let [a, b, c, d, e, f, ..] = RandomState::new().hash_one(0).to_be_bytes();
    [a, b, c, d, e, f]
}
