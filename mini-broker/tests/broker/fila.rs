//! Fila clients.

use std::io::{Read, Write};
use std::net::TcpStream;

use crate::common::{Broker, fila};
use fila_codec::deployed::{Ack, AckItem, Consume, Enqueue, EnqueueMessage, Handshake, Message};
use fila_codec::message::{self, ExtendLease, ExtendLeaseItem};
use fila_codec::session::client::{ClientEvent, Output};
use fila_codec::{ErrorCode, FrameDecoder, FrameEncoder, LIMITS, RequestId};

fn subscribe(credit: u32) -> impl Fn(&mut Output) {
    move |output| {
        let queue = "orders".into();
        output.send(&message::Consume { queue, credit, ..Default::default() }).unwrap();
    }
}

/// Sends messages with the payloads 1, 2, 3 and so on.
fn produce(broker: &Broker, count: u8) {
    for payload in 1..=count {
        fila::produce(broker, "orders", &[payload], &[]);
    }
}

#[test]
fn a_rejected_message_is_delivered_again() {
    let broker = Broker::start();
    produce(&broker, 1);
    let mut attempts = Vec::new();
    fila::run(&broker, subscribe(10), |output, event| {
        let ClientEvent::Delivered(unsettled, message) = event else { return None };
        attempts.push(message.attempt_count);
        if attempts.len() < 3 {
            output.nack(unsettled, "not now");
            return None;
        }
        // The message returns to the queue when the connection ends.
        Some(())
    });
    fila::run(&broker, subscribe(10), |_, event| {
        let ClientEvent::Delivered(_, message) = event else { return None };
        attempts.push(message.attempt_count);
        Some(())
    });
    assert_eq!(attempts, [1, 2, 3, 4]);
}

#[test]
fn a_message_is_delivered_again_when_its_lease_expires() {
    let broker = Broker::start();
    produce(&broker, 1);
    let mut attempts = Vec::new();
    fila::run(&broker, subscribe(10), |output, event| {
        let ClientEvent::Delivered(_, message) = event else { return None };
        attempts.push(message.attempt_count);
        let item = ExtendLeaseItem { queue: message.queue, message_id: message.message_id, extend_by_ms: 1 };
        output.send(&ExtendLease { items: [item][..].into() }).unwrap();
        (attempts.len() == 3).then_some(())
    });
    assert_eq!(attempts, [1, 2, 3]);
}

#[test]
fn a_consumer_gets_as_many_messages_as_it_has_credit() {
    let broker = Broker::start();
    produce(&broker, 4);
    let (mut payloads, mut unsettled) = (Vec::new(), Vec::new());
    fila::run(&broker, subscribe(2), |output, event| {
        let ClientEvent::Delivered(message, delivered) = event else { return None };
        payloads.extend_from_slice(delivered.payload.as_bytes());
        unsettled.push(message);
        if payloads.len() == 2 {
            assert_eq!(fila::consume(&broker, "orders").payload, [3]);
            // The client grants credit for another message.
            output.ack(unsettled.remove(0));
        }
        (payloads.len() == 3).then_some(())
    });
    assert_eq!(payloads, [1, 2, 4]);
}

/// Acknowledges a message over a new connection.
fn ack_elsewhere(broker: &Broker, message_id: fila_codec::Uuid) -> ErrorCode {
    let items = [message::AckItem { queue: "orders".into(), message_id }];
    let start = |output: &mut Output| _ = output.send(&message::Ack { items: items[..].into() }).unwrap();
    fila::run(broker, start, |_, event| {
        let ClientEvent::Response(_, result) = event else { return None };
        Some(result.map_or_else(|error| error.error_code, |_| ErrorCode::Ok))
    })
}

/// Returns the name of each queue, and its numbers of messages, unsettled messages and consumers.
fn list(broker: &Broker) -> Vec<String> {
    let start = |output: &mut Output| _ = output.send(&message::ListQueues {}).unwrap();
    fila::run(broker, start, |_, event| {
        let ClientEvent::Response(_, Ok(message::Message::ListQueuesResult(result))) = event else {
            return None;
        };
        let queues = result.queues.iter();
        Some(
            queues
                .map(|one| format!("{} {} {} {}", one.name, one.depth, one.in_flight, one.active_consumers))
                .collect(),
        )
    })
}

#[test]
fn any_connection_can_acknowledge_a_leased_message() {
    let broker = Broker::start();
    produce(&broker, 2);
    let never_delivered = fila::produce(&broker, "orders", b"3", &[]).parse().unwrap();
    let second = fila::run(&broker, subscribe(2), |_, event| {
        let ClientEvent::Delivered(_, message) = event else { return None };
        if message.payload.as_bytes() == [2] {
            return Some(message.message_id);
        }
        assert_eq!(ack_elsewhere(&broker, message.message_id), ErrorCode::Ok);
        assert_eq!(list(&broker), ["orders 2 1 1"]);
        None
    });
    assert!((0..1000).any(|_| list(&broker) == ["orders 2 0 0"]), "the consumer has left");
    let codes = [second, second, never_delivered].map(|id| ack_elsewhere(&broker, id));
    assert_eq!(codes, [ErrorCode::Ok, ErrorCode::MessageNotFound, ErrorCode::MessageNotFound]);
    assert_eq!(fila::consume(&broker, "orders").payload, b"3");
}

#[test]
fn lists_queues_by_name() {
    let broker = Broker::start();
    assert!(list(&broker).is_empty());
    for queue in ["b", "a", "b"] {
        fila::produce(&broker, queue, b"x", &[]);
    }
    assert_eq!(list(&broker), ["a 1 0 0", "b 2 0 0"]);
}

#[test]
fn a_lease_ends_after_the_visibility_timeout_of_its_queue() {
    let broker = Broker::start();
    let create =
        message::CreateQueue { name: "orders".into(), visibility_timeout_ms: 20, ..Default::default() };
    let start = |output: &mut Output| _ = output.send(&create).unwrap();
    fila::run(&broker, start, |_, event| matches!(event, ClientEvent::Response(..)).then_some(()));
    produce(&broker, 1);
    fila::run(&broker, subscribe(10), |_, event| {
        let ClientEvent::Delivered(_, message) = event else { return None };
        assert!(message.lease_expires_at < message.leased_at + 20_000);
        (message.attempt_count == 2).then_some(())
    });
}

/// A client that speaks the deployed layout.
struct DeployedClient {
    stream: TcpStream,
    frames: FrameDecoder,
}

impl DeployedClient {
    fn send<'m>(&mut self, message: impl Into<Message<'m>>, id: u32) {
        let mut frame = Vec::new();
        FrameEncoder::default().encode(&message.into(), RequestId(id), &mut frame).unwrap();
        self.stream.write_all(&frame).unwrap();
    }

    /// Passes the next message to `read`.
    fn receive<T>(&mut self, read: impl FnOnce(Message<'_>) -> Option<T>) -> T {
        while self.frames.missing() > 0 {
            let len = self.stream.read(self.frames.space(1000)).unwrap();
            assert!(len > 0, "the broker closed the connection");
            self.frames.advance(len);
        }
        let frame = self.frames.next().unwrap().unwrap();
        read(Message::of(&frame.operation()).unwrap().0).unwrap()
    }
}

/// Returns the connection of a new consumer of the queue `q`. It has no limit, because its layout has no credit.
pub fn worker(broker: &Broker) -> TcpStream {
    let mut client = DeployedClient { stream: broker.connect("fila"), frames: FrameDecoder::new(LIMITS) };
    client.send(Handshake { protocol_version: 1, api_key: None }, 0);
    client.receive(|message| matches!(message, Message::HandshakeOk(_)).then_some(()));
    client.send(Consume { queue: "q".into() }, 1);
    client.receive(|message| matches!(message, Message::ConsumeOk(_)).then_some(()));
    client.stream
}

#[test]
fn clients_of_the_deployed_layout_can_publish_and_consume() {
    let broker = Broker::start();
    let mut client = DeployedClient { stream: broker.connect("fila"), frames: FrameDecoder::new(LIMITS) };
    client.send(Handshake { protocol_version: 1, api_key: None }, 0);
    client.receive(|message| matches!(message, Message::HandshakeOk(_)).then_some(()));
    let message =
        EnqueueMessage { queue: "orders".into(), payload: b"hello"[..].into(), ..Default::default() };
    client.send(Enqueue { messages: [message][..].into() }, 1);
    let id = client.receive(|message| {
        let Message::EnqueueResult(result) = message else { return None };
        Some(result.results.iter().next()?.message_id.to_string())
    });
    client.send(Consume { queue: "orders".into() }, 2);
    client.receive(|message| matches!(message, Message::ConsumeOk(_)).then_some(()));
    client.receive(|message| {
        let Message::Delivery(delivery) = message else { return None };
        let message = delivery.messages.iter().next()?;
        assert_eq!((message.message_id.as_str(), message.payload.as_bytes()), (&id[..], &b"hello"[..]));
        assert_eq!((message.attempt_count, message.fairness_key.as_str()), (0, "default"));
        Some(())
    });
    for expected in [ErrorCode::Ok, ErrorCode::MessageNotFound] {
        let item = AckItem { queue: "orders".into(), message_id: id.as_str().into() };
        client.send(Ack { items: [item][..].into() }, 3);
        client.receive(|message| {
            let Message::AckResult(result) = message else { return None };
            assert_eq!(result.results.iter().collect::<Vec<_>>(), [expected]);
            Some(())
        });
    }
}

#[test]
fn refuses_a_message_that_a_client_of_the_deployed_layout_could_not_receive() {
    let broker = Broker::start();
    let payload = vec![0; (16 << 20) - 40];
    let start = |output: &mut Output| {
        let message = message::EnqueueMessage {
            queue: "orders".into(),
            payload: payload[..].into(),
            ..Default::default()
        };
        output.send(&message::Enqueue { messages: [message][..].into() }).unwrap();
    };
    let error = fila::run(&broker, start, |_, event| {
        let ClientEvent::Response(_, result) = event else { return None };
        Some(result.unwrap_err().to_string())
    });
    assert!(error.contains("a message is too long"), "{error}");
}
