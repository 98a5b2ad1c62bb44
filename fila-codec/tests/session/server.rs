//! Tests of servers with recorded and constructed requests.

mod laws;
mod lengths;
mod limits;

use crate::{deployed, operations, specified};
use codec_testkit::fila::vectors;
use fila_codec::message::*;
use fila_codec::session::Error;
use fila_codec::session::server::{Input, Output, ServerEvent, Settings, accept};
use fila_codec::types::ErrorCode;
use fila_codec::{Capabilities, Layout, Opcode, RequestId, Uuid};
use std::collections::BTreeMap;
use std::time::Duration;

const START: Duration = Duration::from_secs(1000);

const HELLO: Handshake<'static> =
    Handshake { protocol_version: 1, api_key: None, client_capabilities: Capabilities::CREDIT_FLOW_CONTROL };

/// A server with the empty queues `orders` and `fair`.
struct Server {
    input: Input,
    output: Output,
    events: Vec<String>,
}

impl Server {
    fn new() -> Self {
        let (input, output) = accept(Settings::default(), START);
        Self { input, output, events: Vec::new() }
    }

    /// A server with a client of the specified layout.
    fn connected() -> Self {
        let mut server = Self::new();
        server.receive(&specified(HELLO, 0)).unwrap();
        server.sent();
        server
    }

    /// Receives a request, and passes its event to `answer`. Returns the answer that is sent.
    fn answer(&mut self, request: &[u8], answer: impl FnOnce(&mut Output, ServerEvent<'_>)) -> String {
        codec_testkit::receive!(self.input, self.output, request, START);
        let event = self.input.next(&mut self.output).unwrap().unwrap();
        answer(&mut self.output, event);
        let mut sent = Vec::new();
        operations(&self.sent(), |operation| sent.push(format!("{:?}", operation.decode().unwrap().0)));
        sent.concat()
    }

    fn receive(&mut self, bytes: &[u8]) -> Result<(), Error> {
        codec_testkit::receive!(self.input, self.output, bytes, START);
        let output = &mut self.output;
        while let Some(event) = self.input.next(output)? {
            let exists = |queue: &str| ["orders", "fair"].contains(&queue);
            match event {
                ServerEvent::Connect(request, _) => output.welcome(request),
                ServerEvent::Enqueue(request, enqueue) => {
                    let result = |message: EnqueueMessage<'_>| match exists(message.queue.as_str()) {
                        true => EnqueueItemResult { message_id: Uuid::from_u128(7), ..Default::default() },
                        false => {
                            EnqueueItemResult { error_code: ErrorCode::QueueNotFound, ..Default::default() }
                        }
                    };
                    let results: Vec<_> = enqueue.messages.iter().map(result).collect();
                    output.accept(
                        request,
                        &EnqueueResult { results: results[..].into(), ..Default::default() },
                    );
                }
                ServerEvent::Consume(request, _) => {
                    output.accept(request, &ConsumeOk { consumer_id: "c".into() })
                }
                ServerEvent::Ack(request, ack) => {
                    let results = vec![ErrorCode::MessageNotFound; ack.items.len()];
                    output.accept(request, &AckResult { results: results[..].into() });
                }
                ServerEvent::Nack(request, nack) => {
                    let results = vec![ErrorCode::MessageNotFound; nack.items.len()];
                    output.accept(request, &NackResult { results: results[..].into() });
                }
                ServerEvent::CreateQueue(request, create) => {
                    let queue_id = create.name;
                    output.accept(request, &CreateQueueResult { error_code: ErrorCode::Ok, queue_id });
                }
                ServerEvent::DeleteQueue(request, _) => {
                    output.accept(request, &DeleteQueueResult { error_code: ErrorCode::QueueNotFound });
                }
                ServerEvent::GetConfig(request, _) => output.accept(request, &GetConfigResult::default()),
                ServerEvent::CreateApiKey(request, _) => {
                    output.accept(request, &CreateApiKeyResult::default())
                }
                ServerEvent::GetStats(..) => event.refuse(output, ErrorCode::QueueNotFound, "no"),
                ServerEvent::Redrive(..) => event.refuse(output, ErrorCode::NotADLQ, "no"),
                ServerEvent::SetAcl(..) => event.refuse(output, ErrorCode::InvalidConfigValue, "no"),
                other => self.events.push(format!("{other:?}")),
            }
        }
        Ok(())
    }

    fn sent(&mut self) -> Vec<u8> {
        self.output.transmit()
    }
}

/// Returns the answers of a server: opcode, request id and the first byte of the body, which is often an
/// error code.
fn answers(stream: &[u8]) -> Vec<String> {
    let mut answers = Vec::new();
    operations(stream, |operation| {
        let opcode = Layout::DEPLOYED.info(operation.opcode()).unwrap().name;
        if opcode != "Delivery" {
            answers.push(format!("{} {opcode} {:?}", operation.request_id(), operation.body().first()));
        }
    });
    answers
}

/// The recordings in which this session answers differently, with the reasons.
const DIFFERENCES: &[(&str, &str)] = &[
    ("probe-edges.06", "the handshake of a later draft is refused"),
    ("probe-edges.07", "the handshake of a later draft is refused"),
    ("probe-edges.08", "a presence byte must be 0 or 1"),
    ("probe-edges.09", "an error is sent before closing"),
    ("probe-edges.10", "an error is sent before closing"),
    ("probe-edges.16", "a Pong needs no answer"),
    ("probe-edges.22", "an Error needs no answer"),
    ("probe-edges.24", "reserved flags are refused"),
    ("probe-edges.25", "an error is sent before closing"),
    ("probe-edges.26", "an error is sent before closing"),
    ("probe-edges.27", "an error is sent before closing"),
    ("probe-edges.36", "a broken continuation fails one request only"),
    ("probe-edges.44", "the server of this test has no API keys"),
    ("probe-edges.45", "a bool must be 0 or 1"),
];

// The recordings contain the official SDK, and tests that found the limits of a real server.
#[test]
fn answers_as_a_real_server_did() {
    let streams: BTreeMap<_, _> = vectors::recorded().into_iter().collect();
    let mut differences = Vec::new();
    for (name, sent) in &streams {
        let Some(name) = name.strip_suffix(".c2s") else { continue };
        if name.starts_with("sdk-") || name.starts_with("probe-") {
            let mut server = Server::new();
            let _ = server.receive(sent);
            let recorded = streams.get(&format!("{name}.s2c")).map_or(Vec::new(), |stream| answers(stream));
            if answers(&server.sent()) != recorded {
                differences.push(name);
            }
        }
    }
    assert_eq!(differences, DIFFERENCES.iter().map(|(name, _)| *name).collect::<Vec<_>>());
}

#[test]
fn selects_version_1_or_refuses_the_client() {
    let specified = |protocol_version| specified(Handshake { protocol_version, ..HELLO }, 0);
    let deployed = |protocol_version| deployed(deployed::Handshake { protocol_version, api_key: None }, 0);
    let refused = (Opcode::ERROR, Some(1));
    for (hello, expected) in [
        (specified(2), (Opcode::HANDSHAKE_OK, None)),
        (specified(0), refused),
        (deployed(1), (Opcode::HANDSHAKE_OK, None)),
        (deployed(2), refused),
    ] {
        let mut server = Server::new();
        assert_eq!(server.receive(&hello).is_err(), expected == refused);
        let mut sent = Vec::new();
        operations(&server.sent(), |operation| {
            let mut max_version = None;
            if operation.opcode() == Opcode::ERROR {
                let (error, _) = operation.decode_as::<fila_codec::message::Error<'_>>().unwrap();
                assert_eq!(error.error_code, ErrorCode::UnsupportedVersion);
                max_version = error.max_version();
            } else {
                assert!(operation.body().starts_with(&[0, 1]), "the selected version");
            }
            sent.push((operation.opcode(), max_version));
        });
        assert_eq!(sent, [expected], "{hello:?}");
    }
}

#[test]
fn answers_unexpected_messages_except_errors() {
    let unknown = Message::Unknown { opcode: Opcode(0x42), body: b"?"[..].into() };
    let error = fila_codec::message::Error::default();
    let mut server = Server::connected();
    let messages = [specified(unknown, 1), specified(error, 2), specified(ConsumeOk::default(), 3)];
    server.receive(&messages.concat()).unwrap();
    let mut sent = Vec::new();
    operations(&server.sent(), |operation| sent.push((operation.opcode(), operation.request_id().0)));
    assert_eq!(sent, [(Opcode::ERROR, 1), (Opcode::ERROR, 3)]);
}

#[test]
fn a_second_subscription_with_the_same_id_is_refused_and_ends_the_first() {
    let mut server = Server::connected();
    let consume = Consume { queue: "orders".into(), ..Default::default() };
    server.receive(&[specified(consume, 1), specified(consume, 1)].concat()).unwrap();
    let mut sent = Vec::new();
    operations(&server.sent(), |operation| sent.push(operation.opcode()));
    assert_eq!(sent, [Opcode::CONSUME_OK, Opcode::ERROR]);
    assert_eq!(server.events, ["Cancel(RequestId(1))"]);
    assert_eq!(server.output.deliver(RequestId(1), &DeliveredMessage::default()), Ok(false));
}

#[test]
fn a_long_message_before_the_handshake_ends_the_connection_at_once() {
    let part = b"\0\0\0\x07\x10\x01\0\0\0\x01\0";
    let length = 1_000_000_u32.to_be_bytes();
    for bytes in [&part[..], &length] {
        let mut server = Server::new();
        server.receive(bytes).unwrap_err();
        let mut sent = Vec::new();
        operations(&server.sent(), |operation| sent.push(operation.opcode()));
        assert_eq!(sent, [Opcode::ERROR]);
    }
}

#[test]
fn a_result_must_have_as_many_items_as_the_request() {
    let mut server = Server::connected();
    let items = [AckItem { queue: "orders".into(), message_id: Uuid::from_u128(7) }; 2];
    let ack = specified(Ack { items: items[..].into() }, 1);
    for (count, expected) in [(1, "InternalError"), (2, "AckResult"), (3, "InternalError")] {
        let sent = server.answer(&ack, |output, event| {
            let ServerEvent::Ack(request, _) = event else { panic!("{event:?}") };
            output.accept(request, &AckResult { results: vec![ErrorCode::Ok; count][..].into() });
        });
        assert!(sent.contains(expected), "{sent}");
    }
}

#[test]
fn a_redirected_client_gets_the_address_of_the_leader() {
    let sent = Server::connected().answer(&specified(Consume::default(), 1), |output, event| {
        let ServerEvent::Consume(request, _) = event else { panic!("{event:?}") };
        output.redirect(request, "10.0.0.2:5555");
    });
    assert!(sent.contains("NotLeader") && sent.contains(r#"("leader_addr", "10.0.0.2:5555")"#), "{sent}");
}

#[test]
fn messages_wait_for_credit() {
    let mut server = Server::connected();
    let consume = Consume { queue: "orders".into(), credit: 1, ..Default::default() };
    server.receive(&specified(consume, 1)).unwrap();
    let id = RequestId(1);
    let deliver = |server: &mut Server| server.output.deliver(id, &DeliveredMessage::default()).unwrap();
    assert_eq!([deliver(&mut server), deliver(&mut server)], [true, false]);
    server.receive(&specified(Credit { additional_credit: 2 }, 1)).unwrap();
    assert_eq!(
        (&server.events[..], server.output.credit(id)),
        (&["Credit(RequestId(1))".to_owned()][..], Some(2))
    );
    assert_eq!([deliver(&mut server), deliver(&mut server), deliver(&mut server)], [true, true, false]);
}

#[test]
fn a_silent_client_is_asked_and_then_given_up() {
    let second = Duration::from_secs(1);
    let mut server = Server::connected();
    assert_eq!(server.output.deadline(), Some(START + second * 30));
    server.output.timed_out(START + second * 30);
    let mut sent = Vec::new();
    operations(&server.sent(), |operation| sent.push((operation.opcode(), operation.request_id().0)));
    assert_eq!(sent, [(Opcode::PING, 0x8000_0001)]);
    server.output.timed_out(START + second * 60);
    assert_eq!(server.receive(&[]), Err(Error::Silent));

    // Clients of the deployed layout do not answer a `Ping`.
    let mut server = Server::new();
    server.receive(&deployed(deployed::Handshake { protocol_version: 1, api_key: None }, 0)).unwrap();
    assert_eq!(server.output.deadline(), None);
}

#[test]
fn refusing_an_event_that_is_no_request_sends_nothing() {
    let answer = Server::connected().answer(&specified(Disconnect {}, 0), |output, event| {
        event.refuse(output, ErrorCode::Forbidden, "no");
    });
    assert_eq!(answer, "");
}
