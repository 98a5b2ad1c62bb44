//! One connection of a check, and the rules that hold for everything that the server sends on it.
//!
//! It uses the codec without a session, because a session neither repeats a GUID on demand nor closes before its ACKs.

use std::collections::BTreeSet;
use std::io::{self, ErrorKind, Read, Write};
use std::net::TcpStream;
use std::time::Duration;
use std::{fmt, mem};

use anyhow::{Context, Result, bail, ensure};
use bmq_codec::build::{HEARTBEAT_RSP, control_event, negotiation_event};
use bmq_codec::schema::{
    ClientIdentity, ClientType, ControlChoice, ControlMessage, GuidInfo, NegotiationMessage, QueueFlags,
    RoutingFlags, Status,
};
use bmq_codec::{
    AckMessage, AckStatus, Body, EncodingType, Event, FrameDecoder, PushMessage, SchemaEvent, SchemaMessage,
    limits,
};
use socket2::SockRef;

use super::message::Sent;

const READ_BYTES: usize = 32 << 10;

/// A queue that a client has opened.
#[derive(Default)]
pub(super) struct Opened {
    /// What the reasons of failures call it, such as "consumer 2".
    pub(super) name: String,
    pub(super) id: u32,
    pub(super) uri: String,
    pub(super) app: Option<&'static str>,
    /// Empty from the request that closes it.
    pub(super) flags: QueueFlags,
    /// True from the response to that request.
    pub(super) is_closed: bool,
    /// All subscription ids that it has had. A PUSH for an earlier one can be under way.
    pub(super) subscriptions: Vec<u32>,
    pub(super) unacknowledged: BTreeSet<u8>,
    pub(super) unconfirmed: BTreeSet<u8>,
    /// The deliveries that the check has not looked at yet, in their order.
    pub(super) news: Vec<u8>,
}

/// The response to a request.
pub(super) enum Response {
    Accepted,
    Opened { routing: RoutingFlags, deduplicates: bool },
    Refused(Refusal),
}

/// The category and the text of a server's refusal.
#[derive(Debug)]
pub(super) struct Refusal(String);

impl Refusal {
    fn of(status: &Status<'_>) -> Self {
        Self(format!("{:?}, \"{}\"", status.category, status.message))
    }
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for Refusal {}

enum Link {
    Open(TcpStream),
    /// The socket stays open after a disconnect, because the server must not wait for its end.
    Disconnected {
        _socket: TcpStream,
    },
    Closed,
}

pub(super) struct Peer {
    link: Link,
    frames: FrameDecoder,
    /// What a check sends between two waits leaves in one write, as from a client that batches.
    pub(super) unwritten: Vec<u8>,
    /// The id and the name of the request that waits for its response.
    request: (i32, &'static str),
    pub(super) response: Option<Response>,
    pub(super) queues: Vec<Opened>,
    /// True if it answers no heartbeat, so that nothing from this side wakes the server.
    pub(super) is_silent: bool,
    /// The interval that the server has announced.
    pub(super) heartbeat: Duration,
    has_new_heartbeat: bool,
    /// True if a heartbeat has come between the last two deliveries.
    pub(super) push_followed_heartbeat: bool,
}

impl Peer {
    /// Starts the login.
    pub(super) fn new(socket: TcpStream) -> Result<Self> {
        socket.set_nodelay(true)?;
        socket.set_nonblocking(true)?;
        let identity = ClientIdentity {
            protocol_version: 1,
            sdk_version: 999_999,
            client_type: ClientType::E_TCPCLIENT,
            process_name: "mini-broker --check".into(),
            features: "PROTOCOL_ENCODING:BER;MPS:MESSAGE_PROPERTIES_EX".into(),
            guid_info: GuidInfo { client_id: "0123456789AB".into(), nano_seconds_from_epoch: 0 },
            ..ClientIdentity::default()
        };
        let mut unwritten = Vec::new();
        negotiation_event(&mut unwritten, EncodingType::BER, &NegotiationMessage::ClientIdentity(identity))?;
        Ok(Self {
            link: Link::Open(socket),
            frames: FrameDecoder::new(limits::client()),
            unwritten,
            request: (0, "the login"),
            response: None,
            queues: Vec::new(),
            is_silent: false,
            heartbeat: Duration::ZERO,
            has_new_heartbeat: false,
            push_followed_heartbeat: false,
        })
    }

    pub(super) fn is_connected(&self) -> bool {
        matches!(self.link, Link::Open(_))
    }

    /// Sends a request, and returns its name.
    pub(super) fn request(&mut self, choice: ControlChoice<'_>) -> Result<&'static str> {
        let name = match choice {
            ControlChoice::OpenQueue(_) => "openQueue",
            ControlChoice::ConfigureStream(_) => "configureStream",
            ControlChoice::CloseQueue(_) => "closeQueue",
            _ => "disconnect",
        };
        self.request = (self.request.0 + 1, name);
        control_event(&mut self.unwritten, EncodingType::BER, &ControlMessage::new(self.request.0, choice))?;
        Ok(name)
    }

    /// Closes the socket without a disconnect.
    pub(super) fn end(&mut self, resets: bool) -> io::Result<()> {
        match mem::replace(&mut self.link, Link::Closed) {
            Link::Open(socket) if resets => SockRef::from(&socket).set_linger(Some(Duration::ZERO)),
            _ => Ok(()),
        }
    }

    /// Writes and reads once, so that a server which never stops sending cannot keep a check from its timeout.
    pub(super) fn transfer(&mut self, sent: &Sent) -> Result<()> {
        let Link::Open(socket) = &mut self.link else { return Ok(()) };
        if !self.unwritten.is_empty()
            && let Some(len) = progress(socket.write(&self.unwritten))?
        {
            self.unwritten.drain(..len);
        }
        match progress(socket.read(self.frames.space(READ_BYTES)))? {
            Some(0) => bail!("the server closed a connection that was in use"),
            Some(len) => self.frames.advance(len),
            None => {}
        }
        while self.is_connected()
            && let Some(frame) = self.frames.next().context("expected an event of BlazingMQ")?
        {
            let event = frame.bytes().to_vec();
            self.handle(&event, sent)?;
        }
        Ok(())
    }

    fn handle(&mut self, event: &[u8], sent: &Sent) -> Result<()> {
        match Event::decode(event).and_then(|event| event.body()).context("expected an event of BlazingMQ")? {
            Body::Control(event) => self.control(&event)?,
            Body::Ack(acks) => {
                for ack in acks {
                    self.ack(&ack, sent).context("in an ACK")?;
                }
            }
            Body::Push(messages) => {
                for message in messages {
                    self.push(&message?, sent).context("in a PUSH")?;
                }
            }
            Body::HeartbeatReq => {
                self.has_new_heartbeat = true;
                // Any bytes are a sign of life, and answers must not pile up for a server that does not read.
                if !self.is_silent && self.unwritten.is_empty() {
                    self.unwritten.extend(HEARTBEAT_RSP);
                }
            }
            _ => {}
        }
        Ok(())
    }

    fn control(&mut self, event: &SchemaEvent<'_>) -> Result<()> {
        let (id, name) = self.request;
        let mut space = Vec::new();
        let choice = match event.message(&mut space, &mut |_| ())? {
            SchemaMessage::Negotiation(NegotiationMessage::BrokerResponse(login)) if id == 0 => {
                self.heartbeat = Duration::from_millis(login.heartbeat_interval_ms.try_into().unwrap_or(0));
                self.response = Some(match login.result.is_success() {
                    true => Response::Accepted,
                    false => Response::Refused(Refusal::of(&login.result)),
                });
                return Ok(());
            }
            SchemaMessage::Control(message) if message.r_id == Some(id) => message.choice,
            _ => {
                bail!("expected the response to {name} with the request id {id}, got another control message")
            }
        };
        self.response = Some(match (name, choice) {
            (_, ControlChoice::Status(status)) => Response::Refused(Refusal::of(&status)),
            ("openQueue", ControlChoice::OpenQueueResponse(open)) => Response::Opened {
                routing: open.routing_configuration.flags,
                deduplicates: open.deduplication_time_ms != 0,
            },
            ("configureStream", ControlChoice::ConfigureStreamResponse(_)) => Response::Accepted,
            ("closeQueue", ControlChoice::CloseQueueResponse(_)) => {
                for queue in &mut self.queues {
                    queue.is_closed = queue.flags == QueueFlags::empty();
                }
                Response::Accepted
            }
            ("disconnect", ControlChoice::DisconnectResponse(_)) => {
                if let Link::Open(socket) = mem::replace(&mut self.link, Link::Closed) {
                    self.link = Link::Disconnected { _socket: socket };
                }
                Response::Accepted
            }
            _ => bail!("expected the response to {name}, got another type of message with its request id"),
        });
        Ok(())
    }

    /// An id that is unknown or closed crashes the official client.
    fn queue(&mut self, id: u32) -> Result<&mut Opened> {
        let queue = self.queues.iter_mut().find(|queue| queue.id == id);
        let queue = queue.with_context(|| format!("expected the queue id of an openQueue, got {id}"))?;
        ensure!(!queue.is_closed, "expected nothing for {} after its closeQueueResponse", queue.name);
        Ok(queue)
    }

    fn ack(&mut self, ack: &AckMessage, sent: &Sent) -> Result<()> {
        let number = sent.number(ack.guid)?;
        ensure!(
            ack.status == AckStatus::SUCCESS,
            "expected SUCCESS for message {number}, got {:?}",
            ack.status
        );
        self.queue(ack.queue_id)?.unacknowledged.remove(&number);
        Ok(())
    }

    fn push(&mut self, push: &PushMessage<'_>, sent: &Sent) -> Result<()> {
        self.push_followed_heartbeat = mem::take(&mut self.has_new_heartbeat);
        let Opened { name, subscriptions, unconfirmed, news, .. } = self.queue(push.queue_id())?;
        let id = push.options().sub_queue_info()?.id;
        ensure!(
            subscriptions.contains(&id),
            "expected a subscription id of {name}, one of {subscriptions:?}, got {id}"
        );
        let number = sent.compare(push)?;
        ensure!(
            unconfirmed.insert(number),
            "expected {name} to get message {number} once, but it got it again before it confirmed it"
        );
        news.push(number);
        Ok(())
    }
}

/// Returns the length of a read or write; `None` if the socket was not ready.
fn progress(result: io::Result<usize>) -> Result<Option<usize>> {
    match result {
        Ok(len) => Ok(Some(len)),
        Err(error) if matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::Interrupted) => Ok(None),
        Err(error) => Err(error).context("the server broke a connection that was in use"),
    }
}
