//! A blocking client that publishes a message and consumes it.
//!
//! ```sh
//! cargo run -p mx-codec --features serde --example mx_client -- 127.0.0.1:5678 USER PASSWORD
//! ```

use std::collections::VecDeque;
use std::error::Error;
use std::io::{ErrorKind, Read, Write};
use std::net::TcpStream;
use std::time::{Duration, Instant};

use mx_codec::json::{Object, RawBuf};
use mx_codec::payload::{Bind, Consume, ExchangeDeclare, Publish, PublishOk, QueueDeclare, Request};
use mx_codec::session;
use mx_codec::session::client::{ClientEvent, CommandId, Input, Output, Settings, Unsettled, connect};

/// A connection to a broker.
pub(crate) struct Client<S> {
    stream: S,
    input: Input,
    output: Output,
    start: Instant,
    /// Messages that arrived while a command was waiting for its response.
    messages: VecDeque<(Unsettled, RawBuf)>,
}

impl<S: Read + Write> Client<S> {
    /// Starts the session. The first command waits for the login.
    pub(crate) fn new(stream: S, settings: Settings) -> Self {
        let (input, output) = connect(settings, Duration::ZERO);
        Self { stream, input, output, start: Instant::now(), messages: VecDeque::new() }
    }

    /// Sends a command, and returns the payload of its response.
    pub(crate) fn call(&mut self, request: &impl Request) -> Result<RawBuf, Box<dyn Error>> {
        let command = self.output.send(request)?;
        self.response(command)
    }

    /// Waits for a message from any of the queues that this client consumes.
    pub(crate) fn message(&mut self) -> Result<(Unsettled, RawBuf), Box<dyn Error>> {
        loop {
            if let Some(message) = self.messages.pop_front() {
                return Ok(message);
            }
            self.receive(None)?;
        }
    }

    /// Confirms a message.
    pub(crate) fn ack(&mut self, message: Unsettled) -> Result<(), Box<dyn Error>> {
        let command = self.output.ack(message);
        self.response(command).map(drop)
    }

    fn response(&mut self, command: CommandId) -> Result<RawBuf, Box<dyn Error>> {
        loop {
            if let Some(payload) = self.receive(Some(command))? {
                return Ok(payload);
            }
        }
    }

    /// Sends the pending bytes and waits for an answer. Returns the payload if it is the response to
    /// `command`.
    fn receive(&mut self, command: Option<CommandId>) -> Result<Option<RawBuf>, Box<dyn Error>> {
        // This is at most one command, and the broker reads it without waiting for us.
        self.stream.write_all(&self.output.transmit())?;
        match self.stream.read(self.input.space()) {
            Ok(0) => return Err("the broker closed the connection".into()),
            Ok(len) => self.input.received(len, self.start.elapsed(), &mut self.output),
            Err(error) if [ErrorKind::WouldBlock, ErrorKind::TimedOut].contains(&error.kind()) => {
                self.output.timed_out(self.start.elapsed());
            }
            Err(error) => return Err(error.into()),
        }
        let mut payload = None;
        while let Some(event) = self.input.next(&mut self.output)? {
            match event {
                ClientEvent::Response(id, result) if Some(id) == command => {
                    payload = Some(Ok(result.map_err(session::Error::from)?.into()));
                }
                ClientEvent::Unanswered(id) if Some(id) == command => {
                    // If an error follows, it has the better explanation.
                    payload = Some(Err("the broker does not respond".into()));
                }
                ClientEvent::Refused(failure) => return Err(session::Error::from(failure).into()),
                ClientEvent::Delivered(unsettled, message) => {
                    self.messages.push_back((unsettled, message.body.into()));
                }
                ClientEvent::Connected | ClientEvent::Response(..) | ClientEvent::Unanswered(_) => {}
            }
        }
        payload.transpose()
    }
}

fn main() -> Result<(), Box<dyn Error>> {
    let mut arguments = std::env::args().skip(1);
    let (Some(address), Some(username), Some(password)) =
        (arguments.next(), arguments.next(), arguments.next())
    else {
        return Err("usage: client ADDRESS USER PASSWORD".into());
    };
    let stream = TcpStream::connect(address)?;
    stream.set_read_timeout(Some(Duration::from_secs(1)))?;
    stream.set_write_timeout(Some(Duration::from_secs(15)))?;
    let mut client = Client::new(stream, Settings { username, password, ..Settings::default() });

    client.call(&ExchangeDeclare { name: "sales".into(), r#type: "topic".into(), durable: None })?;
    client.call(&QueueDeclare { name: "invoices".into(), ..QueueDeclare::default() })?;
    client.call(&Bind {
        exchange_name: "sales".into(),
        queue_name: "invoices".into(),
        routing_key: "order.*".into(),
        arguments: Object::EMPTY,
    })?;

    let message = RawBuf::serialize("one coffee")?;
    let published = client.call(&Publish {
        exchange_name: "sales".into(),
        routing_key: "order.paid".into(),
        message: message.as_raw(),
        headers: Object::EMPTY,
    })?;
    let published: PublishOk<'_> = published.as_raw().deserialize()?;
    println!("stored in {} queues", published.routed_queues);

    client.call(&Consume { queue_name: "invoices".into() })?;
    let (unsettled, body) = client.message()?;
    println!("received {}", body.as_raw());
    client.ack(unsettled)
}
