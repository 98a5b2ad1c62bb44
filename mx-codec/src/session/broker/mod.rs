//! The side that accepts connections: a broker, a proxy or a test tool.
//!
//! ```
//! use mx_codec::names;
//! use mx_codec::payload::{AuthOk, PublishOk};
//! use mx_codec::session::broker::{BrokerEvent, Settings, accept};
//! # fn read(space: &mut [u8]) -> Option<usize> { None }
//! # fn write(bytes: &[u8]) {}
//! # fn now() -> core::time::Duration { core::time::Duration::ZERO }
//!
//! let id = "3f0c2a8e-5b1d-4c7a-9e42-0d6b8f1a2c33";
//! let (mut input, mut output) = accept(Settings { connection_id: id.into(), login_timeout: None }, now());
//! while let Some(len) = read(input.space()) {
//!     input.received(len, now(), &mut output);
//!     while let Some(event) = input.next(&mut output)? {
//!         match event {
//!             BrokerEvent::Auth(command, auth) if auth.password.0 == "secret" => {
//!                 let (username, message) = (auth.username, "welcome".into());
//!                 output.accept(command, &AuthOk { authenticated: true, username, connection_id: id.into(), message });
//!             }
//!             BrokerEvent::Auth(command, _) => output.refuse(command, names::ERR_AUTH_FAILED, "wrong user or password"),
//!             BrokerEvent::Publish(command, publish) => {
//!                 println!("{}", publish.message);
//!                 output.accept(command, &PublishOk { exchange_name: publish.exchange_name, routed_queues: 1 });
//!             }
//!             // All commands need an answer.
//!             other => other.refuse(&mut output, names::ERR_UNKNOWN_COMMAND, "not supported"),
//!         }
//!     }
//!     write(&output.transmit());
//! }
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```

mod rules;

use alloc::string::{String, ToString};
use alloc::vec::Vec;
use core::fmt;
use core::marker::PhantomData;
use core::time::Duration;

use codec_common::{Secret, session::transmit_into};
use serde::Serialize;

use super::error::{Error, Fatal};
use super::incoming::{Incoming, Unread};
use crate::json::{RawBuf, Text};
use crate::payload::{
    Ack, Auth, Bind, Cancel, Connect, ConnectOk, Consume, ExchangeDeclare, ExchangeDelete, MessageDelivered,
    Nack, Publish, QueueDeclare, QueueDelete, Request, Unbind, trim_name,
};
use crate::{Command, Encode, EncodeError, LIMITS, Message, Response, VERSION, names};

/// The maximum number of bytes that wait for the answer to `AUTH`.
const MAX_HELD: usize = 4 << 20;

/// The settings of a connection.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Settings {
    /// The id of the connection, which the client sees. The official broker uses a new UUID.
    pub connection_id: String,
    /// The time that a client has to log in. `None` and 0 mean forever, as for the official broker.
    pub login_timeout: Option<Duration>,
}

/// Starts the session of an accepted connection.
#[must_use]
pub fn accept(settings: Settings, now: Duration) -> (Input, Output) {
    let timeout = settings.login_timeout.filter(|timeout| !timeout.is_zero());
    let output = Output {
        outgoing: Secret::default(),
        connection_id: settings.connection_id,
        client_name: None,
        login: Login::Missing,
        has_held_bytes: false,
        failure: None,
        deadline: timeout.map(|timeout| now.saturating_add(timeout)),
        now,
    };
    (Input { incoming: Incoming::new() }, output)
}

/// Declares the commands that are events.
macro_rules! events {
    ($($command:ident: $payload:ident,)*) => {
        /// A command of a client, with its payload.
        ///
        /// The session itself answers `CONNECT` and `HEARTBEAT`, commands before the login, and invalid
        /// payloads. You answer the others: pass the [`Unanswered`] to [`Output::accept`] or
        /// [`Output::refuse`].
        ///
        /// Commands after `AUTH` wait until you have answered it, up to 4 MiB.
        ///
        /// Names of queues and exchanges are as the client sent them. The official broker [trims](trim_name) them.
        #[derive(Debug)]
        pub enum BrokerEvent<'i> {
            $(
                #[doc = concat!("The command [`", stringify!($command), "`](names::", stringify!($command), ").")]
                $payload(Unanswered<$payload<'static>>, $payload<'i>),
            )*
        }

        impl<'i> BrokerEvent<'i> {
            fn read(command: &Command<'i>, members: &rules::Members<'i>) -> Option<Self> {
                let (request_id, is_auth) = (command.request_id.to_cow().into(), command.command == names::AUTH);
                match &*command.command.to_cow() {
                    $(names::$command => {
                        let payload = members.read()?;
                        Some(Self::$payload(Unanswered { request_id, is_auth, command: PhantomData }, payload))
                    })*
                    _ => None,
                }
            }

            /// Refuses the command.
            pub fn refuse(self, output: &mut Output, code: &str, message: &str) {
                match self {
                    $(Self::$payload(command, _) => output.refuse(command, code, message),)*
                }
            }
        }
    };
}

events! {
    AUTH: Auth,
    QUEUE_DECLARE: QueueDeclare,
    QUEUE_DELETE: QueueDelete,
    EXCHANGE_DECLARE: ExchangeDeclare,
    EXCHANGE_DELETE: ExchangeDelete,
    BIND: Bind,
    UNBIND: Unbind,
    PUBLISH: Publish,
    CONSUME: Consume,
    ACK: Ack,
    NACK: Nack,
    CANCEL: Cancel,
}

/// A command that waits for its answer.
///
/// Pass it to [`Output::accept`] or [`Output::refuse`], now or later, in any order.
#[must_use = "the client waits for an answer"]
pub struct Unanswered<C> {
    request_id: String,
    is_auth: bool,
    command: PhantomData<fn() -> C>,
}

impl<C: Request> fmt::Debug for Unanswered<C> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", C::COMMAND, self.request_id)
    }
}

/// The receive buffer of a connection.
#[derive(Debug)]
pub struct Input {
    incoming: Incoming,
}

/// # The loop
impl Input {
    /// Returns the buffer to read into.
    pub fn space(&mut self) -> &mut [u8] {
        self.incoming.space()
    }

    /// Adds the first `len` bytes of the last [`space`](Self::space).
    pub fn received(&mut self, len: usize, now: Duration, output: &mut Output) {
        if output.failure.is_none() {
            self.incoming.received(len);
        }
        output.timed_out(now);
    }

    /// Returns the next event; `None` if more bytes are needed.
    ///
    /// # Errors
    /// If the client sent something invalid, or did not log in in time. Close the connection without an
    /// answer, as the official broker does.
    pub fn next(&mut self, output: &mut Output) -> Result<Option<BrokerEvent<'_>>, Error> {
        if let Some(failure) = &output.failure {
            return Err(failure.to_error());
        }
        let mut unread = self.incoming.unread();
        let event = output.next_event(&mut unread);
        output.has_held_bytes = output.login == Login::Checking && !unread.bytes().is_empty();
        event.map_err(|failure| output.failure.insert(failure).to_error())
    }
}

/// The progress of the login.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Login {
    Missing,
    /// The application has not answered `AUTH` yet.
    Checking,
    Done,
}

/// The state of a connection, and the bytes to send.
#[derive(Debug)]
pub struct Output {
    outgoing: Secret<Vec<u8>>,
    connection_id: String,
    client_name: Option<String>,
    login: Login,
    /// True if bytes after `AUTH` had to wait.
    has_held_bytes: bool,
    failure: Option<Fatal>,
    /// The time by which the client must have logged in.
    deadline: Option<Duration>,
    /// The last time that was passed to the session.
    now: Duration,
}

/// # The loop
impl Output {
    /// Removes and returns the bytes to send.
    #[must_use = "the session does not keep the bytes"]
    pub fn transmit(&mut self) -> Vec<u8> {
        core::mem::take(&mut self.outgoing.0)
    }

    /// Moves the bytes to send to the end of `buffer`, whose memory you can use again.
    pub fn transmit_into(&mut self, buffer: &mut Vec<u8>) {
        transmit_into(&mut self.outgoing.0, buffer);
    }

    /// Returns the time at which to call [`timed_out`](Self::timed_out) if no bytes arrive before.
    ///
    /// It is due at once if you have answered `AUTH`, and commands waited for that.
    #[must_use]
    pub const fn deadline(&self) -> Option<Duration> {
        match self.login {
            _ if self.failure.is_some() => None,
            Login::Missing | Login::Done if self.has_held_bytes => Some(self.now),
            Login::Missing | Login::Checking => self.deadline,
            Login::Done => None,
        }
    }

    /// Detects a client that does not log in. You can call this at any time.
    pub const fn timed_out(&mut self, now: Duration) {
        self.now = now;
    }
}

/// # Answering requests
impl Output {
    /// Accepts a command. Accepting `AUTH` logs the client in.
    ///
    /// If the command causes deliveries, send them first, as the official broker does.
    pub fn accept<'r, C: Request>(&mut self, command: Unanswered<C>, response: &C::Response<'r>)
    where
        C::Response<'r>: Serialize,
    {
        let is_sent = self.succeed(&command.request_id, response);
        if command.is_auth {
            self.login = if is_sent { Login::Done } else { Login::Missing };
        }
    }

    /// Refuses a command with one of the [error codes](names::ERROR_CODES) and a description for people.
    pub fn refuse<C>(&mut self, command: Unanswered<C>, code: &str, message: &str) {
        if command.is_auth {
            self.login = Login::Missing;
        }
        self.fail(&command.request_id, code, message);
    }
}

/// # Delivering
impl Output {
    /// Sends a message to a consumer.
    ///
    /// # Errors
    /// `too_long` if the message does not fit into a frame. The official broker then treats it as a dead letter.
    pub fn deliver(&mut self, message: &MessageDelivered<'_>) -> Result<(), EncodeError> {
        message.encode(&mut self.outgoing.0).map(drop)
    }
}

/// # The end
impl Output {
    /// Returns true after an error of [`Input::next`]. Close the connection.
    #[must_use]
    pub const fn has_ended(&self) -> bool {
        self.failure.is_some()
    }

    /// Returns false if the client gets an error instead.
    fn succeed(&mut self, request_id: &str, response: &impl Serialize) -> bool {
        // Responses contain only short texts, so this fails only if the application passes long ones.
        let payload = RawBuf::serialize(response).ok();
        let payload = payload.as_ref().and_then(RawBuf::as_object);
        let sent = payload.is_some_and(|payload| {
            let response = Response::success(request_id, payload);
            response.encode(&mut self.outgoing.0, &LIMITS).is_ok()
        });
        if !sent {
            self.fail(request_id, names::ERR_INTERNAL, "the response cannot be sent");
        }
        sent
    }

    fn fail(&mut self, request_id: &str, code: &str, message: &str) {
        let response = Response::failure(request_id, code, message);
        if response.encode(&mut self.outgoing.0, &LIMITS).is_err() {
            // The code is empty or the description too long.
            let response = Response::failure(request_id, names::ERR_INTERNAL, "");
            let result = response.encode(&mut self.outgoing.0, &LIMITS);
            debug_assert!(result.is_ok(), "the request id was checked when it arrived");
        }
    }

    /// Answers commands until the application must answer one.
    fn next_event<'i>(&mut self, unread: &mut Unread<'i>) -> Result<Option<BrokerEvent<'i>>, Fatal> {
        if self.login != Login::Done && self.deadline.is_some_and(|deadline| deadline <= self.now) {
            return Err(Fatal::Silent);
        }
        if self.login == Login::Checking {
            return if unread.bytes().len() > MAX_HELD { Err(Fatal::Flooded) } else { Ok(None) };
        }
        while let Some(envelope) = unread.next()? {
            envelope.validate().map_err(Fatal::Decode)?;
            // Other messages from a client are ignored.
            let Message::Command(command) = envelope.message() else { continue };
            match self.take(command) {
                Ok(Some(event)) => return Ok(Some(event)),
                Ok(None) => {}
                Err(refusal) => self.fail(&command.request_id.to_cow(), refusal.code, refusal.message),
            }
        }
        Ok(None)
    }

    /// Returns the event for a command, or `None` if it was answered.
    fn take<'i>(&mut self, command: &Command<'i>) -> Result<Option<BrokerEvent<'i>>, Refusal> {
        let is = |name: &str| command.command == name;
        if is(names::HEARTBEAT) {
            return Err(Refusal {
                code: names::ERR_UNKNOWN_COMMAND,
                message: "heartbeats are not supported",
            });
        }
        if is(names::CONNECT) {
            return self.connect(command).map(|()| None);
        }
        if is(names::AUTH) {
            if self.client_name.is_none() {
                return Err(Refusal { code: names::ERR_CONNECT_REQUIRED, message: "send CONNECT first" });
            }
            if self.login == Login::Done {
                return Err(Refusal { code: names::ERR_ALREADY_AUTHENTICATED, message: "already logged in" });
            }
        } else if self.login != Login::Done {
            return Err(Refusal { code: names::ERR_AUTH_REQUIRED, message: "log in first" });
        }
        let event = checked(BrokerEvent::read(command, &rules::check(command)?))?;
        if is(names::AUTH) {
            self.login = Login::Checking;
        }
        Ok(Some(event))
    }

    fn connect(&mut self, command: &Command<'_>) -> Result<(), Refusal> {
        let connect: Connect<'_> = checked(rules::check(command)?.read())?;
        let name = trim_name(&connect.client_name.to_cow()).to_string();
        if self.client_name.as_ref().is_some_and(|known| *known != name) {
            return Err(Refusal {
                code: names::ERR_ALREADY_CONNECTED,
                message: "connected with another name",
            });
        }
        let connection_id = core::mem::take(&mut self.connection_id);
        let response = ConnectOk {
            connection_id: (&connection_id).into(),
            client_name: Text::new(&name),
            protocol_version: VERSION,
        };
        self.succeed(&command.request_id.to_cow(), &response);
        self.connection_id = connection_id;
        self.client_name = Some(name);
        Ok(())
    }
}

/// Returns a payload that was read after it passed the rules.
fn checked<T>(payload: Option<T>) -> Result<T, Refusal> {
    debug_assert!(payload.is_some(), "the rules cover all members");
    payload.ok_or(Refusal { code: names::ERR_INTERNAL, message: "the payload cannot be read" })
}

/// The reason why a command is refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Refusal {
    code: &'static str,
    message: &'static str,
}
