//! What differs between a Fila and a MessageX client. A message is a number.

use std::error::Error;
use std::hash::Hash;
use std::net::SocketAddr;
use std::time::Duration;

use codec_common::session::{SendError, Session};
use fila_codec::message::{self, CreateQueue, Enqueue, EnqueueMessage};
use fila_codec::session::client as fila;
use mini_broker::MiniBroker;
use mx_codec::json::{Object, RawBuf};
use mx_codec::payload::{self, Bind, ExchangeDeclare, Publish, QueueDeclare};
use mx_codec::session::client as mx;

pub(crate) const QUEUE: &str = "orders";
pub(crate) const IN_FLIGHT: usize = 2;

pub(crate) trait Client: Session + Sized {
    type Id: Eq + Hash;

    fn address(broker: &MiniBroker) -> SocketAddr;
    fn connect(max_concurrent: usize) -> (Self::Input, Self);
    /// Creates the queue, and subscribes to it.
    fn consume(&mut self);
    fn publish(&mut self, queue: &str, number: u32) -> Result<Self::Id, Box<dyn Error>>;
    fn result(&self, event: &Self::Event<'_>) -> Option<(Self::Id, Result<(), SendError>)>;
    /// Acknowledges a delivery, and returns its number.
    fn receive(&mut self, event: Self::Event<'_>) -> Option<u32>;
    fn end(&mut self);
}

impl Client for fila::Output {
    type Id = fila_codec::RequestId;

    fn address(broker: &MiniBroker) -> SocketAddr {
        broker.fila_address()
    }

    fn connect(_: usize) -> (Self::Input, Self) {
        fila::connect(fila::Settings::default(), Duration::ZERO)
    }

    fn consume(&mut self) {
        self.send(&CreateQueue { name: QUEUE.into(), ..Default::default() }).unwrap();
        self.send(&message::Consume { queue: QUEUE.into(), credit: 100, ..Default::default() }).unwrap();
    }

    fn publish(&mut self, queue: &str, number: u32) -> Result<Self::Id, Box<dyn Error>> {
        let text = number.to_string();
        let message =
            EnqueueMessage { queue: queue.into(), payload: text.as_bytes().into(), ..Default::default() };
        Ok(self.send(&Enqueue { messages: [message][..].into() })?)
    }

    fn result(&self, event: &Self::Event<'_>) -> Option<(Self::Id, Result<(), SendError>)> {
        self.outcome(event)
    }

    fn receive(&mut self, event: Self::Event<'_>) -> Option<u32> {
        let fila::ClientEvent::Delivered(unsettled, message) = event else { return None };
        self.ack(unsettled);
        Some(str::from_utf8(message.payload.as_bytes()).unwrap().parse().unwrap())
    }

    fn end(&mut self) {
        self.disconnect();
    }
}

impl Client for mx::Output {
    type Id = mx::CommandId;

    fn address(broker: &MiniBroker) -> SocketAddr {
        broker.mx_address()
    }

    fn connect(max_concurrent: usize) -> (Self::Input, Self) {
        let login =
            mx::Settings { username: "ada".into(), password: "a-long-secret".into(), ..Default::default() };
        mx::connect(mx::Settings { max_concurrent, ..login }, Duration::ZERO)
    }

    fn consume(&mut self) {
        let name = QUEUE.into();
        self.send(&ExchangeDeclare { name, r#type: "direct".into(), ..Default::default() }).unwrap();
        self.send(&QueueDeclare { name, ..Default::default() }).unwrap();
        self.send(&Bind { exchange_name: name, queue_name: name, routing_key: name, ..Default::default() })
            .unwrap();
        self.send(&payload::Consume { queue_name: name }).unwrap();
    }

    fn publish(&mut self, queue: &str, number: u32) -> Result<Self::Id, Box<dyn Error>> {
        let body = RawBuf::serialize(&number)?;
        let [exchange_name, routing_key] = [QUEUE, queue].map(Into::into);
        Ok(self.send(&Publish {
            exchange_name,
            routing_key,
            message: body.as_raw(),
            headers: Object::EMPTY,
        })?)
    }

    fn result(&self, event: &Self::Event<'_>) -> Option<(Self::Id, Result<(), SendError>)> {
        self.outcome(event)
    }

    fn receive(&mut self, event: Self::Event<'_>) -> Option<u32> {
        let mx::ClientEvent::Delivered(unsettled, message) = event else { return None };
        self.ack(unsettled);
        Some(message.body.deserialize().unwrap())
    }

    fn end(&mut self) {
        self.disconnect();
    }
}
