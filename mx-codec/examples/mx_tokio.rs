//! A worker with tokio. It runs each job in a task, connects again when the connection is lost, and finishes its
//! jobs after an error, Ctrl-C or SIGTERM. A second signal ends it at once.
//!
//! ```sh
//! cargo run -p mx-codec --features serde --example mx_tokio -- 127.0.0.1:5678 USER PASSWORD [COUNT]
//! ```
//!
//! It publishes `COUNT` jobs for itself, 1,000 by default, and ends after as many. With 0, it works until a signal.
#![allow(clippy::arithmetic_side_effects, reason = "an example")]

use std::io::{self, Cursor};
use std::pin::pin;
use std::time::Duration;

use bytes::Buf;
use mx_codec::json::{Object, Raw};
use mx_codec::payload::{Bind, Consume, ExchangeDeclare, Publish, QueueDeclare};
use mx_codec::session::Error;
use mx_codec::session::client::{ClientEvent, CommandId, Input, Output, Settings, Unsettled, connect};
use mx_codec::{OwnedMessage, names};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, sleep_until, timeout};

type BoxError = Box<dyn std::error::Error>;
type Result<T> = std::result::Result<T, BoxError>;

const QUEUE: &str = "greetings";

/// The broker sends one message of a queue at a time, but sends it again if a job takes over 30 seconds.
const MAX_JOBS: usize = 4;

/// The number of commands that prepare the queue.
const SETUP: usize = 4;

/// Your work. A message whose job fails is delivered again.
async fn work(message: OwnedMessage) -> io::Result<String> {
    Ok(message.body.as_raw().deserialize::<String>().map_err(io::Error::other)?.to_uppercase())
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<()> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let [address, username, password, rest @ ..] = arguments.as_slice() else {
        return Err("usage: mx_tokio ADDRESS USERNAME PASSWORD [COUNT]".into());
    };
    let count = rest.first().map_or(Ok(1000), |count| count.parse())?;
    let mut worker = Worker { count, ..Worker::default() };
    let settings = Settings { username: username.clone(), password: password.clone(), ..Settings::default() };

    let start = Instant::now();
    let (mut input, mut output) = connect(settings, start.elapsed());
    output.set_idle_interval(Duration::from_secs(30));
    input.connection_lost(start.elapsed(), &mut output);
    let mut socket: Option<Socket> = None;
    let mut attempt = pin!(open(address, Duration::ZERO));
    let mut next_signal = pin!(signal());
    let mut has_signal = false;
    // A refused login ends the session before the jobs.
    while !output.has_ended() || !worker.jobs.is_empty() {
        let deadline = output.deadline().map(|deadline| start + deadline);
        let is_connected = socket.is_some();
        let mut result = Ok(());
        tokio::select! {
            // The timer comes last, because received bytes may contain the response that it waits for.
            biased;
            received = &mut next_signal => {
                received?;
                if has_signal {
                    return Err("stopped before the clean end".into());
                }
                has_signal = true;
                worker.is_ending = true;
                next_signal.set(signal());
            }
            Some(job) = worker.jobs.join_next() => match job {
                Ok(job) => worker.settle(job, &mut output),
                Err(panic) => worker.fail(panic),
            },
            stream = &mut attempt, if !is_connected => result = stream.map(|stream| {
                socket = Some(Socket { stream, unwritten: Cursor::default() });
                input.reconnect(start.elapsed(), &mut output);
            }),
            len = transfer(&mut socket, &mut input, &mut output) => {
                result = len.map(|len| input.received(len, start.elapsed(), &mut output));
            }
            () = sleep_until(deadline.unwrap_or(start)), if deadline.is_some() => output.timed_out(start.elapsed()),
        }
        if let Err(error) = result.and(worker.take_events(&mut input, &mut output)) {
            eprintln!("no connection: {error}");
            input.connection_lost(start.elapsed(), &mut output);
            socket = None;
            attempt.set(open(address, Duration::from_millis(500)));
        }
        worker.proceed(&mut output);
    }
    worker.failure.map_or(Ok(()), Err)?;
    println!("received {} messages", worker.finished);
    Ok(())
}

struct Socket {
    stream: TcpStream,
    unwritten: Cursor<Vec<u8>>,
}

async fn open(address: &str, delay: Duration) -> io::Result<TcpStream> {
    sleep(delay).await;
    let stream = timeout(Duration::from_secs(10), TcpStream::connect(address)).await??;
    stream.set_nodelay(true)?;
    Ok(stream)
}

/// Reads or writes once, and returns the number of bytes read. Without a socket, it waits forever.
async fn transfer(socket: &mut Option<Socket>, input: &mut Input, output: &mut Output) -> io::Result<usize> {
    let Some(Socket { stream, unwritten }) = socket else { return std::future::pending().await };
    if !unwritten.has_remaining() {
        *unwritten = Cursor::new(output.transmit());
    }
    let (mut reader, mut writer) = stream.split();
    // Read while writing: the peer may read nothing until its own bytes were read.
    tokio::select! {
        len = writer.write_buf(unwritten), if unwritten.has_remaining() => len.map(|_| 0),
        len = reader.read(input.space()) => match len? {
            0 => Err(io::ErrorKind::UnexpectedEof.into()),
            len => Ok(len),
        },
    }
}

async fn signal() -> io::Result<()> {
    #[cfg(unix)]
    {
        use tokio::signal::unix::{SignalKind, signal};
        let mut terminate = signal(SignalKind::terminate())?;
        tokio::select! {
            _ = terminate.recv() => Ok(()),
            result = tokio::signal::ctrl_c() => result,
        }
    }
    #[cfg(not(unix))]
    tokio::signal::ctrl_c().await
}

#[derive(Default)]
struct Worker {
    /// The number of jobs to publish.
    count: usize,
    /// The number of commands that have succeeded: first the setup, then one for each published job.
    succeeded: usize,
    command: Option<CommandId>,
    jobs: JoinSet<(Unsettled, io::Result<String>)>,
    finished: usize,
    is_ending: bool,
    /// The first error that another connection would not cure.
    failure: Option<BoxError>,
}

impl Worker {
    /// Begins the clean end.
    fn fail(&mut self, error: impl Into<BoxError>) {
        self.failure.get_or_insert(error.into());
        self.is_ending = true;
    }

    /// Handles all events. An error ends only the connection.
    fn take_events(&mut self, input: &mut Input, output: &mut Output) -> io::Result<()> {
        loop {
            match input.next(output) {
                Ok(Some(ClientEvent::Delivered(unsettled, message))) => {
                    let message = OwnedMessage::from(message);
                    self.jobs.spawn(async { (unsettled, work(message).await) });
                }
                Ok(Some(ClientEvent::Response(id, result))) if self.command == Some(id) => {
                    match result {
                        Ok(_) => self.succeeded += 1,
                        Err(failure) => self.fail(Error::from(failure)),
                    }
                    self.command = None;
                }
                Ok(Some(ClientEvent::Response(_, Err(failure)))) => {
                    eprintln!("not settled: {}", Error::from(failure))
                }
                // Repeating a `PUBLISH` can cause a duplicate, unless `was_never_sent` is true.
                Ok(Some(ClientEvent::Unanswered(id))) if self.command == Some(id) => self.command = None,
                Ok(Some(ClientEvent::Unanswered(_))) => eprintln!("not settled, a message may arrive again"),
                // The password may be right: the broker's database is away.
                Ok(Some(ClientEvent::Refused(failure))) if failure.code == names::ERR_AUTH_INTERNAL => {
                    return Err(io::Error::other(Error::from(failure)));
                }
                Ok(Some(ClientEvent::Refused(failure))) => self.fail(Error::from(failure)),
                Ok(Some(_)) => {}
                Ok(None) => return Ok(()),
                Err(error) if error.is_fatal() => return Err(io::Error::other(error)),
                Err(error) => self.fail(error),
            }
        }
    }

    fn settle(&mut self, (message, result): (Unsettled, io::Result<String>), output: &mut Output) {
        self.finished += 1;
        match result {
            Ok(_) => output.ack(message),
            Err(error) => {
                eprintln!("job {:?} failed: {error}", message.id());
                output.nack(message, true)
            }
        };
    }

    /// Sends the next command, applies back pressure, or ends the session.
    fn proceed(&mut self, output: &mut Output) {
        let is_published = self.succeeded == SETUP + self.count;
        self.is_ending |= is_published && self.count > 0 && self.finished >= self.count;
        if !self.is_ending && self.command.is_none() && !is_published {
            match self.send(output) {
                Ok(command) => self.command = Some(command),
                Err(error) => self.fail(error),
            }
        }
        if self.is_ending || self.jobs.len() >= MAX_JOBS {
            output.pause()
        } else {
            output.resume()
        }
        if self.is_ending && output.is_drained() && self.jobs.is_empty() {
            output.disconnect();
        }
    }

    fn send(&self, output: &mut Output) -> Result<CommandId> {
        let name = QUEUE.into();
        let routing_key = "".into();
        let empty = Object::EMPTY;
        let message = Raw::new(r#""hello""#)?;
        Ok(match self.succeeded {
            0 => output.send(&ExchangeDeclare { name, r#type: "fanout".into(), durable: None }),
            1 => output.send(&QueueDeclare { name, ..QueueDeclare::default() }),
            2 => output.send(&Bind { exchange_name: name, queue_name: name, routing_key, arguments: empty }),
            // After this, the session itself restores the consumer on each connection.
            3 => output.send(&Consume { queue_name: name }),
            _ => output.send(&Publish { exchange_name: name, routing_key, message, headers: empty }),
        }?)
    }
}
