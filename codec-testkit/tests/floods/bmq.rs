//! The floods of a BlazingMQ client.

use bmq_codec::build::{HEARTBEAT_REQ, authentication_event, control_event, negotiation_event};
use bmq_codec::schema::*;
use bmq_codec::session::broker::{BrokerEvent, Output, Settings, accept};
use bmq_codec::{AckStatus, EncodingType, MessageGuid, NewPut, PutBuilder, limits};
use codec_common::session::{LOGIN_FRAME, SessionLimits};

use crate::server::{Answer, NOW, measure};
use crate::{Floods, MIB};

pub const FLOODS: Floods = Floods { protocol: "BlazingMQ", before_login, after_login };

/// Room for the other members of a request with one long text.
const MARGIN_BYTES: usize = 300;

fn application(event: BrokerEvent<'_>, session: &mut Output) -> Option<Answer<Output>> {
    match event {
        BrokerEvent::Put(put, _) => session.ack(put, AckStatus::SUCCESS),
        BrokerEvent::Authenticate(request, _) | BrokerEvent::Connect(request, _) => session.accept(request),
        BrokerEvent::Open(request, _) | BrokerEvent::Configure(request, _) => {
            return Some(Box::new(|session| session.accept(request)));
        }
        other => panic!("{other:?}"),
    }
    None
}

fn before_login(limits: SessionLimits) -> usize {
    measure::<Output>(accept(Settings::new([2; 6]), NOW), limits, application, |server| {
        assert!(server.send_long_frames(LOGIN_FRAME, credentials) > 0);
        server.send(|| credentials(MARGIN_BYTES).repeat(100_000));
        server.fill_send_buffers(|server| _ = server.send(|| HEARTBEAT_REQ.repeat(100_000)));
        // These exceed the limit on answers.
        server.send(|| HEARTBEAT_REQ.repeat(1_000_000));
    })
}

fn after_login(limits: SessionLimits) -> usize {
    let longest_event = limits.max_frame().min(limits::PUT_EVENT_SOFT_MAX);
    let longest_expression = limits.max_frame().min(4 * MIB) - MARGIN_BYTES;
    measure::<Output>(accept(Settings::new([2; 6]), NOW), limits, application, |server| {
        server.call(identity);
        server.call(open_producer);
        for id in 1..limits.max_subscriptions() {
            server.call(|| open_consumer(id));
        }
        assert!(server.send(|| puts(longest_event, 1)) >= longest_event / 50);
        assert!(server.send_long_frames(longest_event, |len| puts(len, limits.max_message())) > 0);
        server.fill_send_buffers(|server| {
            // The stored responses reach `max_unsent`, and then the last allowed request exceeds it.
            let configures = limits.max_unsent() / longest_expression;
            let opens = limits.max_requests() - configures - 1;
            assert_eq!(server.send(|| open_consumer(1).repeat(opens)), opens);
            assert_eq!(
                server.send(|| configure(&"x".repeat(longest_expression)).repeat(configures)),
                configures
            );
            // JSON escapes these characters. With more control characters, the session would refuse the request.
            assert_eq!(server.fill(|_| configure(&"\x01\"\"".repeat(longest_expression / 3))), 1);
        });
    })
}

fn credentials(event_len: usize) -> Vec<u8> {
    let mechanism = "x".repeat(event_len - MARGIN_BYTES);
    let request = AuthenticationRequest { mechanism: Text::new(&mechanism), data: None };
    let mut event = Vec::new();
    authentication_event(
        &mut event,
        EncodingType::BER,
        &AuthenticationMessage::AuthenticationRequest(request),
    )
    .unwrap();
    event
}

/// Introduces the Node.js SDK, whose messages the session copies, and asks for responses in JSON.
fn identity() -> Vec<u8> {
    let identity = ClientIdentity {
        user_agent: "blazingmq-nodejs/1".into(),
        features: "PROTOCOL_ENCODING:JSON".into(),
        ..ClientIdentity::default()
    };
    let mut event = Vec::new();
    negotiation_event(&mut event, EncodingType::BER, &NegotiationMessage::ClientIdentity(identity)).unwrap();
    event
}

fn request<'a>(choice: impl Into<ControlChoice<'a>>) -> Vec<u8> {
    let mut event = Vec::new();
    control_event(&mut event, EncodingType::BER, &ControlMessage::new(1, choice)).unwrap();
    event
}

/// Opens queue 0, for `puts` and `configure`.
fn open_producer() -> Vec<u8> {
    let handle_parameters = QueueHandleParameters {
        uri: "bmq://d/q".into(),
        flags: QueueFlags::READ | QueueFlags::WRITE,
        read_count: 1,
        write_count: 1,
        ..QueueHandleParameters::default()
    };
    request(OpenQueue { handle_parameters })
}

/// Opens a queue with the longest URI and the longest name of an application.
fn open_consumer(id: usize) -> Vec<u8> {
    let uri = format!("bmq://{}/q", "d".repeat(1016));
    let app = "a".repeat(1024);
    let handle_parameters = QueueHandleParameters {
        uri: Text::new(&uri),
        q_id: id.try_into().unwrap(),
        sub_id_info: Some(SubQueueIdInfo { sub_id: 1, app_id: Text::new(&app) }),
        flags: QueueFlags::READ,
        read_count: 1,
        ..QueueHandleParameters::default()
    };
    request(OpenQueue { handle_parameters })
}

fn configure(text: &str) -> Vec<u8> {
    let expression = Expression { version: ExpressionVersion::E_VERSION_1, text: text.into() };
    let subscriptions = [Subscription { expression, ..Subscription::default() }];
    let stream_parameters =
        StreamParameters { subscriptions: subscriptions[..].into(), ..Default::default() };
    request(ConfigureStream { q_id: 0, stream_parameters })
}

/// Returns an event of nearly this length, whose messages ask for an ACK. The last one can be shorter than the others.
fn puts(event_len: usize, payload_len: usize) -> Vec<u8> {
    const OVERHEAD_BYTES: usize = 48;
    let payload = vec![0; payload_len];
    let mut event = PutBuilder::new(Vec::new());
    while let room @ 1.. = event_len.saturating_sub(event.bytes().len() + OVERHEAD_BYTES) {
        let payload = &payload[..room.min(payload_len)];
        // This client assigns no GUIDs, so these bytes are a correlation id, which asks for the ACK.
        event.push(&NewPut { guid: MessageGuid([7; 16]), payload, ..NewPut::default() }).unwrap();
    }
    event.into_buffer()
}
