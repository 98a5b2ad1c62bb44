//! The one connection to Fila, which stores the messages of all producers.

use std::collections::{HashMap, VecDeque};
use std::convert::Infallible;
use std::time::{Duration, Instant};

use anyhow::Result;
use bmq_codec::compression::Inflater;
use bmq_codec::session::broker::StoredMessage;
use bmq_codec::{AckStatus, MessageGuid};
use codec_io::tokio::transfer;
use fila_codec::message::Enqueue;
use fila_codec::session::client::{self, ClientEvent, Output};
use fila_codec::session::{Connection, Error, SessionLimits};
use fila_codec::{ErrorCode, RequestId};
use tokio::net::TcpStream;
use tokio::sync::mpsc::UnboundedReceiver;
use tokio::time::{sleep, timeout};

use crate::Limits;
use crate::convert::convert;
use crate::guids::{Guids, Reply};

const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
const RECONNECT_PAUSE: Duration = Duration::from_secs(1);

/// A request's timeout also runs while it waits in the session. With the default of 64 MiB, it would expire on a slow link.
const MAX_UNSENT_BYTES: usize = 1 << 20;

/// Fila answers one request at a time, and a request's 30 seconds also run while it waits there. So with the default of 1,024,
/// messages that a slow Fila stores would be `UNKNOWN`. Each round trip carries at most this many messages.
const MAX_REQUESTS: usize = 64;

/// A message to store, and the way back for its result.
pub struct Job {
    pub message: Message,
    pub reply: Reply,
}

/// A message as its producer sent it.
pub struct Message {
    pub guid: MessageGuid,
    pub uri: String,
    pub stored: StoredMessage,
}

/// Stores the messages of `jobs`, and connects again after each failure.
pub async fn run(address: &str, mut jobs: UnboundedReceiver<Job>, limits: Limits) -> Infallible {
    let start = Instant::now();
    let mut connection = Connection::new(client::connect(client::Settings::default(), start.elapsed()));
    connection.session_mut().set_limits(SessionLimits::new().with_max_requests(MAX_REQUESTS));
    connection.session_mut().set_max_stored_bytes(MAX_UNSENT_BYTES);
    let mut store = Store {
        waiting: VecDeque::new(),
        sent: HashMap::new(),
        guids: Guids::new(limits.guids, limits.deduplication_time),
        inflater: Inflater::new(),
    };
    loop {
        if let Err(error) = store.serve(address, &mut connection, &mut jobs, start).await {
            log!("waiting for Fila at {address}: {error}");
        }
        connection.lost(start.elapsed());
        store.take_results(&mut connection);
        sleep(RECONNECT_PAUSE).await;
    }
}

/// A message moves from `waiting` to `sent`, and its result to `guids`.
struct Store {
    waiting: VecDeque<Message>,
    sent: HashMap<RequestId, Message>,
    guids: Guids,
    inflater: Inflater,
}

impl Store {
    /// Connects, and runs the loop until that connection ends.
    async fn serve(
        &mut self,
        address: &str,
        connection: &mut Connection<Output>,
        jobs: &mut UnboundedReceiver<Job>,
        start: Instant,
    ) -> Result<()> {
        let mut socket = timeout(CONNECT_TIMEOUT, TcpStream::connect(address)).await??;
        socket.set_nodelay(true)?;
        connection.reconnect(start.elapsed());

        while let Some(mut wait) = connection.wait(start.elapsed())? {
            // No event tells that a GUID has become old enough to make room.
            wait.timeout = wait.timeout.min(Duration::from_secs(1));
            tokio::select! {
                error = transfer(&mut wait, &mut socket, start) => {
                    if let Some(error) = error {
                        log!("Fila's socket failed: {error}");
                    }
                }
                Some(job) = jobs.recv() => self.add(job),
            }
            // Look at all jobs before `send_waiting` forgets old GUIDs, because some may be repetitions.
            while let Ok(job) = jobs.try_recv() {
                self.add(job);
            }
            self.take_results(connection);
            self.send_waiting(connection.session_mut());
        }
        Ok(())
    }

    fn add(&mut self, job: Job) {
        if self.guids.begin(job.message.guid, job.reply) {
            self.waiting.push_back(job.message);
        }
    }

    /// Sends messages while there is room. The others wait, which slows their producers down.
    fn send_waiting(&mut self, session: &mut Output) {
        // Ask `is_full`, and count no bytes yourself: the session also limits the number of its requests.
        while !session.is_full()
            && let Some(message) = self.waiting.pop_front_if(|_| self.guids.make_room(self.sent.len() + 1))
        {
            let converted = match convert(&message, &mut self.inflater) {
                Ok(converted) => converted,
                Err(error) => {
                    self.fail(&message, AckStatus::STORAGE_FAILURE, &error.to_string());
                    continue;
                }
            };
            // Each message gets its own request, because a cluster takes only one item in a batch.
            match converted.with_view(|view| session.send(&Enqueue { messages: [view][..].into() })) {
                Ok(id) => _ = self.sent.insert(id, message),
                Err(Error::Encode(error)) => {
                    self.fail(&message, AckStatus::STORAGE_FAILURE, &error.to_string())
                }
                // The connection is ending, so the message waits for the next one.
                Err(_) => return self.waiting.push_front(message),
            }
        }
    }

    fn take_results(&mut self, connection: &mut Connection<Output>) {
        let mut never_sent = Vec::new();
        while let Some((event, session)) = connection.next_event() {
            match event {
                Ok(ClientEvent::Response(id, result)) if let Some(message) = self.sent.remove(&id) => {
                    match result {
                        Ok(_) => self.guids.finish(message.guid, AckStatus::SUCCESS),
                        Err(error) => self.fail(&message, status_of(error.error_code), &error.to_string()),
                    }
                }
                Ok(ClientEvent::Unanswered(id)) if let Some(message) = self.sent.remove(&id) => {
                    if session.was_never_sent(id) {
                        never_sent.push(message);
                    } else {
                        // Fila may have stored it, and would not recognise a repetition. So the producer must decide.
                        self.fail(&message, AckStatus::UNKNOWN, "Fila did not answer");
                    }
                }
                Ok(ClientEvent::Connected(_)) => log!("connected to Fila"),
                Ok(ClientEvent::Refused(error)) => log!("Fila refused the connection: {error}"),
                Ok(_) => {}
                Err(error) => log!("skipped a frame of Fila: {error}"),
            }
        }
        // These are older than the messages that wait.
        for message in never_sent.into_iter().rev() {
            self.waiting.push_front(message);
        }
    }

    /// Reports a failure. It is also logged, because an ACK has no text, and the producer may have left.
    fn fail(&mut self, message: &Message, status: AckStatus, reason: &str) {
        log!("message {} for {:?}: {status:?}: {reason:?}", message.guid, message.uri);
        self.guids.finish(message.guid, status);
    }
}

/// Returns the ACK for an error of Fila. A producer takes each status but `UNKNOWN` as proof that nothing is stored.
fn status_of(code: ErrorCode) -> AckStatus {
    match code {
        ErrorCode::QueueNotFound | ErrorCode::Unauthorized | ErrorCode::Forbidden => {
            AckStatus::STORAGE_FAILURE
        }
        ErrorCode::NodeNotReady | ErrorCode::NotLeader => AckStatus::NOT_READY,
        // For example, a cluster answers `InternalError` while its leader changes, and may still have the message.
        // A leader can answer `ChannelFull` after it has written the message to its log.
        _ => AckStatus::UNKNOWN,
    }
}
