//! A BlazingMQ broker that holds back its answer to a message until the test gives it.

use std::time::Duration;

use bmq_codec::AckStatus;
use bmq_codec::compression::Inflater;
use bmq_codec::schema::StatusCategory;
use bmq_codec::session::broker::{BrokerEvent, Input, Output, Settings, Unacknowledged, accept};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::timeout;

use crate::PATIENCE;

/// A batch counts as complete after this silence. A slow machine only makes batches look shorter.
const SILENCE: Duration = Duration::from_millis(300);

pub struct HeldBroker {
    listener: TcpListener,
    /// The reason with which a login is refused, until that has happened.
    refusal: Option<&'static str>,
    stream: TcpStream,
    input: Input,
    output: Output,
    is_open: bool,
    held: Vec<(Unacknowledged, String)>,
}

impl HeldBroker {
    /// Waits until a client has opened its queue.
    pub async fn accept(listener: TcpListener) -> Self {
        let mut broker = Self::connected(listener).await;
        while !broker.is_open {
            assert!(broker.read(PATIENCE).await, "no queue was opened");
        }
        broker
    }

    /// Closes the connection, and refuses the login on the next one.
    pub async fn refuse_next_login(self, reason: &'static str) -> Self {
        drop(self.stream);
        let mut broker = Self { refusal: Some(reason), ..Self::connected(self.listener).await };
        while broker.refusal.is_some() {
            assert!(broker.read(PATIENCE).await, "no login arrived");
        }
        broker
    }

    async fn connected(listener: TcpListener) -> Self {
        let (stream, _) = timeout(PATIENCE, listener.accept()).await.unwrap().unwrap();
        let mut settings = Settings::new([9; 6]);
        // Nothing would answer a heartbeat while the test does other work.
        settings.max_missed_heartbeats = 0;
        let (input, output) = accept(settings, Duration::ZERO);
        Self { listener, refusal: None, stream, input, output, is_open: false, held: Vec::new() }
    }

    /// Waits for all messages that the client sends without an answer. Then answers them, and returns their payloads.
    pub async fn answer_batch(&mut self, status: impl Fn(&str) -> AckStatus) -> Vec<String> {
        while self.held.is_empty() {
            assert!(self.read(PATIENCE).await, "no further message arrived");
        }
        while self.read(SILENCE).await {}

        let mut payloads = Vec::new();
        for (put, payload) in self.held.drain(..) {
            self.output.ack(put, status(&payload));
            payloads.push(payload);
        }
        self.stream.write_all(&self.output.transmit()).await.unwrap();
        payloads
    }

    /// Accepts batches until they contain `count` messages.
    pub async fn store(&mut self, count: usize) -> Vec<Vec<String>> {
        let mut batches = Vec::new();
        while batches.iter().map(Vec::len).sum::<usize>() < count {
            batches.push(self.answer_batch(|_| AckStatus::SUCCESS).await);
        }
        batches
    }

    /// Handles the client's next bytes. Returns false if none arrive in time.
    async fn read(&mut self, time: Duration) -> bool {
        let Ok(len) = timeout(time, self.stream.read(self.input.space())).await else { return false };
        let len = len.unwrap();
        assert!(len > 0, "the client has closed its connection");
        self.input.received(len, Duration::ZERO, &mut self.output);
        while let Some(event) = self.input.next(&mut self.output).unwrap() {
            match event {
                BrokerEvent::Connect(request, _) => match self.refusal.take() {
                    Some(reason) => {
                        self.output.refuse(request, StatusCategory::E_REFUSED, reason);
                        break;
                    }
                    None => self.output.accept(request),
                },
                BrokerEvent::Open(request, _) => {
                    self.output.accept(request);
                    self.is_open = true;
                }
                BrokerEvent::Put(put, message) => {
                    let payload =
                        message.contents(&mut Inflater::new(), usize::MAX).unwrap().payload.to_vec();
                    self.held.push((put, String::from_utf8(payload).unwrap()));
                }
                _ => {}
            }
        }
        self.stream.write_all(&self.output.transmit()).await.unwrap();
        true
    }
}
