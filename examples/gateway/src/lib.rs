//! A gateway that takes the messages of BlazingMQ producers, and stores them in Fila.
//!
//! Run the first two commands in their own terminals. The third sends a message:
//!
//! ```sh
//! cargo run -p mini-broker -- --fila 127.0.0.1:5555
//! cargo run -p gateway -- 127.0.0.1:30114 127.0.0.1:5555
//! cargo run -p gateway --example send -- 127.0.0.1:30114 bmq://shop/orders hello
//! ```
//!
//! # Design
//!
//! ```text
//!   producer <--> front --+  messages
//!   producer <--> front --+-----------> store <--> Fila
//!   producer <--> front --+<-----------   |
//!                             results   guids
//! ```
//!
//! Each producer has a task with a server session (`front.rs`). All share one store, which has the only client session
//! (`store.rs`). The store outlives the producers, so a message that the gateway has read waits while Fila cannot be
//! reached, even if its producer leaves. For the same reason, the store can recognise a message that a producer repeats on
//! a new connection (`guids.rs`).
//!
//! Back pressure has two steps. The store sends nothing while its session `is_full`. A front stops reading while too
//! many of its messages have no result.
//!
//! # What a producer learns
//!
//! | ACK | meaning |
//! |---|---|
//! | `SUCCESS` | Fila has confirmed the message. |
//! | `STORAGE_FAILURE`, `NOT_READY` | It is not stored: Fila refused it, or it cannot be converted. |
//! | `UNKNOWN` | It may be stored: Fila did not answer before the connection broke or within 30 seconds, or its error leaves that open. |
//!
//! Each error of Fila is a result. So while a cluster elects a leader, messages do not wait, but fail at once.
//!
//! The gateway never repeats a message that Fila may have stored. **A message can still be stored twice:**
//!
//! - The application sends it again after an unknown result. It must do that for at-least-once delivery.
//! - The gateway restarts, or the producer moves to another one, and the producer repeats a message whose ACK it has
//!   missed. The GUIDs are only in memory.
//! - The gateway reads a repetition more than five minutes after the first result, and has needed the GUID's room.
//!
//! # The end
//!
//! At Ctrl-C or SIGTERM, the gateway stops reading, and finishes and acknowledges the messages that it has read.
//! It exits with status 1 if a message has no result after 20 seconds, or a producer has not closed its connection.
//! It does not wait for a connection that has not logged in. A second signal ends it at once, with status 1.
//!
//! # Limits
//!
//! - [`Limits`] bounds the connections, the waiting messages and the GUIDs. Each connection also has buffers: see
//!   "Memory of one connection" in `docs/reference/untrusted-clients.md`.
//! - It takes a million messages in five minutes, which is 3,333 a second on average. Further ones wait for room in the table
//!   of GUIDs, and the log says so.
//! - At most 64 messages are on their way to Fila. With a round trip of 10 ms, that allowed about 4,500 a second on a busy
//!   machine. If Fila answers only 2 a second, they can time out in line, and are `UNKNOWN`.
//! - Only `SUCCESS` promises that a message arrives. Waiting messages are only in memory, and those on their way to Fila
//!   when its connection breaks are `UNKNOWN`. If their producer has left, only the log tells that.
//! - A message has at most 1 MiB. The session answers a longer one with `STORAGE_FAILURE`.
//! - `bmq://shop/orders` becomes Fila's queue `orders`, whatever the domain. The gateway creates no queue.
//! - Properties become headers of text. The gateway logs those that it must leave out, such as binary ones.
//! - Consumers are refused. The gateway has no TLS, checks no credentials, and knows only one address of Fila.

/// Logs a line. `eprintln!` would panic if the log is a pipe whose reader has gone.
macro_rules! log {
    ($($line:tt)*) => {{
        use std::io::Write;
        _ = writeln!(std::io::stderr(), $($line)*);
    }};
}

mod convert;
mod front;
mod guids;
mod store;

use std::pin::pin;
use std::time::Duration;

use anyhow::{Result, bail};
use tokio::net::TcpListener;
use tokio::sync::mpsc::{UnboundedSender, unbounded_channel};
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

use store::Job;

/// Limits for the memory and the time that the gateway takes.
#[derive(Clone, Copy, Debug)]
pub struct Limits {
    /// The number of producers. Further ones wait. One that has left counts until its messages have their results.
    pub connections: usize,
    /// A connection stops reading when this many of its messages have no result.
    pub waiting_messages: usize,
    /// It also stops when those messages have this many bytes.
    pub waiting_bytes: usize,
    /// The number of remembered GUIDs. A million take up to about 150 MB.
    ///
    /// If all are younger than `deduplication_time`, new messages wait. So the defaults allow 3,333 messages a second
    /// on average, and a faster producer can have to wait for minutes.
    pub guids: usize,
    /// The time for which a repeated GUID is recognised. The gateway announces it to its producers.
    pub deduplication_time: Duration,
    /// The time that a new connection has to log in. It takes the place of a producer meanwhile.
    pub login_time: Duration,
    /// The time for a clean stop. Keep it below the time after which your platform kills the process.
    pub stop_time: Duration,
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            connections: 64,
            waiting_messages: 1000,
            waiting_bytes: 4 << 20,
            guids: 1_000_000,
            deduplication_time: Duration::from_mins(5),
            login_time: Duration::from_secs(5),
            stop_time: Duration::from_secs(20),
        }
    }
}

/// Runs the gateway until `stop` completes, and then finishes its work.
///
/// # Errors
/// If work is left after [`Limits::stop_time`], or the task of a connection has panicked.
pub async fn run(
    listener: TcpListener,
    fila_address: &str,
    limits: Limits,
    stop: impl Future<Output = ()>,
) -> Result<()> {
    // The channel needs no limit of its own, because each front limits its messages.
    let (to_store, jobs) = unbounded_channel();
    tokio::select! {
        // The store runs in this task, so its panic ends the gateway. A spawned task could die unnoticed, and the
        // producers would wait on connections that look healthy.
        never = store::run(fila_address, jobs, limits) => match never {},
        // The fronts end only when all their messages have results, so the store then has nothing to finish.
        result = serve_producers(listener, to_store, limits, stop) => result,
    }
}

async fn serve_producers(
    listener: TcpListener,
    to_store: UnboundedSender<Job>,
    limits: Limits,
    stop: impl Future<Output = ()>,
) -> Result<()> {
    let mut stop = pin!(stop);
    let stopping = watch::Sender::new(());
    let mut fronts = JoinSet::new();
    loop {
        tokio::select! {
            accepted = listener.accept(), if fronts.len() < limits.connections => match accepted {
                Ok((socket, _)) => {
                    fronts.spawn(front::run(socket, to_store.clone(), limits, stopping.subscribe()));
                }
                Err(error) => {
                    // There may be too many open files, and then the next attempt would fail at once too.
                    log!("cannot accept a producer: {error}");
                    sleep(Duration::from_millis(100)).await;
                }
            },
            Some(ended) = fronts.join_next() => ended?,
            () = &mut stop => break,
        }
    }

    drop(listener);
    stopping.send_replace(());
    let all_ended = async {
        while let Some(ended) = fronts.join_next().await {
            ended?;
        }
        Ok(())
    };
    match timeout(limits.stop_time, all_ended).await {
        Ok(result) => result,
        Err(_) => bail!("messages may be left, because connections did not finish in time: {}", fronts.len()),
    }
}
