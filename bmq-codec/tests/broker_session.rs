//! The broker's side of a session, tested with recorded clients and with clients that break the rules.
#![cfg(feature = "alloc")]
#![allow(
    clippy::arithmetic_side_effects,
    clippy::indexing_slicing,
    clippy::panic,
    clippy::unwrap_used,
    reason = "tests"
)]

#[path = "simulation/broker.rs"]
pub mod simulation;

use bmq_codec::build::{HEARTBEAT_REQ, authentication_event, control_event, negotiation_event};
use bmq_codec::compression::Inflater;
use bmq_codec::schema::{
    AuthenticationMessage, AuthenticationRequest, ClientIdentity, ClientType, CloseQueue, ConfigureStream,
    ConsumerInfo, ControlChoice, ControlMessage, Disconnect, GuidInfo, NegotiationMessage, OpenQueue,
    QueueFlags, QueueHandleParameters, RoutingFlags, StatusCategory, StreamParameters, SubQueueIdInfo,
    Subscription,
};
use bmq_codec::session::broker::{
    AcceptOptions, BrokerEvent, DeliverOptions, Delivery, Input, Output, Settings, Unanswered, accept,
};
use bmq_codec::session::{Credentials, Error, Handle};
use bmq_codec::{
    AckStatus, Body, ConfirmBuilder, ConfirmMessage, CorrelationId, EncodingType, FrameDecoder, MessageGuid,
    NewProperty, NewPut, PropertyStyle, PropertyValue, PushFlags, PutBuilder, PutMessage, SchemaMessage,
    limits,
};
use std::path::Path;
use std::time::Duration;

/// Names and values of properties, and a payload.
type Contents = (Vec<(String, String)>, Vec<u8>);

/// A broker that accepts everything and logs the events.
struct Broker {
    input: Input,
    output: Output,
    events: Vec<String>,
    /// The messages as they were received, and their contents.
    messages: Vec<Vec<u8>>,
    contents: Vec<Contents>,
}

impl Broker {
    fn new() -> Self {
        let (input, output) = accept(Settings::new([1, 2, 3, 4, 5, 6]), Duration::ZERO);
        Self { input, output, events: Vec::new(), messages: Vec::new(), contents: Vec::new() }
    }

    fn receive(&mut self, bytes: &[u8]) -> Result<(), Error> {
        self.input.space()[..bytes.len()].copy_from_slice(bytes);
        self.input.received(bytes.len(), Duration::ZERO, &mut self.output);
        while let Some(event) = self.input.next(&mut self.output)? {
            let text = match event {
                BrokerEvent::Connect(request, identity) => {
                    self.output.accept(request);
                    format!("connect {}", identity.process_name)
                }
                BrokerEvent::Authenticate(request, credentials) => {
                    self.output.accept(request);
                    format!("authenticate {}", credentials.mechanism)
                }
                BrokerEvent::Open(request, open) => {
                    self.output.accept(request);
                    format!("open {} for {}", open.queue, open.app)
                }
                BrokerEvent::Configure(request, configure) => {
                    self.output.accept(request);
                    let priorities: Vec<_> = configure.subscriptions.iter().map(|s| s.priority).collect();
                    format!("configure {} {priorities:?}", configure.handle.queue_id)
                }
                BrokerEvent::Put(put, message) => {
                    let mut inflater = Inflater::new();
                    let contents = message.contents(&mut inflater, 1 << 20)?;
                    let properties = contents.properties.into_iter().flatten().map(|property| {
                        let name = String::from_utf8_lossy(property.name()).into_owned();
                        (name, format!("{:?} {:?}", property.value(), property.raw()))
                    });
                    self.contents.push((properties.collect(), contents.payload.into()));
                    self.messages.push(message.bytes().into());
                    self.output.ack(put, AckStatus::SUCCESS);
                    "put".to_owned()
                }
                BrokerEvent::Confirm(handle, guid) => format!("confirm {} {guid}", handle.queue_id),
                BrokerEvent::Close(handle) => format!("close {}", handle.queue_id),
                BrokerEvent::Disconnect => "disconnect".to_owned(),
            };
            self.events.push(text);
        }
        Ok(())
    }

    /// Returns the first event in these bytes.
    fn next(&mut self, bytes: &[u8]) -> Option<BrokerEvent<'_>> {
        self.input.space()[..bytes.len()].copy_from_slice(bytes);
        self.input.received(bytes.len(), Duration::ZERO, &mut self.output);
        self.input.next(&mut self.output).unwrap()
    }

    /// Returns the request in these bytes without answering it.
    fn unanswered(&mut self, bytes: &[u8]) -> Unanswered {
        match self.next(bytes) {
            Some(
                BrokerEvent::Connect(request, _)
                | BrokerEvent::Authenticate(request, _)
                | BrokerEvent::Open(request, _)
                | BrokerEvent::Configure(request, _),
            ) => request,
            other => panic!("{other:?}"),
        }
    }

    fn sent(&mut self) -> Vec<u8> {
        self.output.transmit()
    }

    /// A broker whose client has introduced itself.
    fn connected(identity: ClientIdentity<'_>) -> Self {
        let mut broker = Self::new();
        broker.receive(&hello(identity)).unwrap();
        broker.sent();
        broker
    }

    fn request<'m>(&mut self, id: i32, choice: impl Into<ControlChoice<'m>>) -> Vec<String> {
        self.receive(&control(id, choice)).unwrap();
        summary(&self.sent())
    }
}

fn hello(identity: ClientIdentity<'_>) -> Vec<u8> {
    let mut bytes = Vec::new();
    negotiation_event(&mut bytes, EncodingType::BER, &NegotiationMessage::ClientIdentity(identity)).unwrap();
    bytes
}

fn control<'m>(id: i32, choice: impl Into<ControlChoice<'m>>) -> Vec<u8> {
    let mut bytes = Vec::new();
    control_event(&mut bytes, EncodingType::BER, &ControlMessage::new(id, choice)).unwrap();
    bytes
}

fn credentials() -> Vec<u8> {
    let mut bytes = Vec::new();
    let request = AuthenticationRequest { mechanism: "BASIC".into(), data: None };
    authentication_event(
        &mut bytes,
        EncodingType::BER,
        &AuthenticationMessage::AuthenticationRequest(request),
    )
    .unwrap();
    bytes
}

/// A client that introduces itself as the official one does.
fn official() -> ClientIdentity<'static> {
    ClientIdentity {
        protocol_version: 1,
        client_type: ClientType::E_TCPCLIENT,
        features: "PROTOCOL_ENCODING:BER,JSON;MPS:MESSAGE_PROPERTIES_EX".into(),
        guid_info: GuidInfo { client_id: "010203040506".into(), nano_seconds_from_epoch: 0 },
        ..ClientIdentity::default()
    }
}

/// One line for each control message and acknowledgement of a broker.
fn summary(bytes: &[u8]) -> Vec<String> {
    let mut decoder = FrameDecoder::new(limits::client());
    let mut frames = decoder.frames(bytes);
    let mut lines = Vec::new();
    while let Some(frame) = frames.next().unwrap() {
        match frame.decode().unwrap().body().unwrap() {
            Body::Control(event) => {
                let mut space = Vec::new();
                let text = match event.message(&mut space, &mut |_| {}).unwrap() {
                    SchemaMessage::Control(message) => match message.choice {
                        ControlChoice::Status(status) => format!("{:?} {}", status.category, status.message),
                        choice => format!("{choice:?}").split('(').next().unwrap().to_owned(),
                    },
                    _ => "BrokerResponse".to_owned(),
                };
                lines.push(format!("{:?} {text}", event.encoding()));
            }
            Body::Ack(acks) => {
                lines.extend(acks.iter().map(|ack| {
                    format!("ack {} {:?}", ack.correlation_id.map_or(0, CorrelationId::get), ack.status)
                }));
            }
            Body::HeartbeatRsp => lines.push("heartbeat".to_owned()),
            _ => {}
        }
    }
    lines
}

/// One direction of a recorded connection.
fn recorded(name: &str) -> Vec<u8> {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../testdata/bmq").join(name);
    std::fs::read(&path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

/// Passes the bytes of a recorded client to a broker, in pieces of this length.
fn replay(name: &str, length: usize) -> (Broker, Vec<String>) {
    let mut broker = Broker::new();
    let mut sent = Vec::new();
    for piece in recorded(&format!("{name}.c2b.bin")).chunks(length) {
        broker.receive(piece).unwrap();
        sent.extend(broker.sent());
    }
    (broker, summary(&sent))
}

#[test]
fn recorded_clients_get_the_answers_that_they_got() {
    let scenarios = [
        "node/node-connect",
        "node/node-produce-one",
        "node/node-produce-sizes",
        "node/node-props",
        "node/node-zlib",
        "node/node-consume",
        "node/node-appid",
        "node/node-reconfigure",
        "node/node-heartbeat",
        "cpp/cpp-connect-ber",
        "cpp/cpp-produce-one",
        "cpp/cpp-produce-sizes",
        "cpp/cpp-props-new",
        "cpp/cpp-props-old",
        "cpp/cpp-zlib-new",
        "cpp/cpp-consume-new",
        "cpp/cpp-consume-old",
        "cpp/cpp-consume-appid-old",
        "cpp/cpp-reconfigure-old",
        "cpp/cpp-read-write-ack-flags",
    ];
    for name in scenarios {
        let mut expected = summary(&recorded(&format!("{name}.b2c.bin")));
        if name == "node/node-produce-sizes" {
            // The official broker refuses a message without any data.
            assert_eq!(expected[2], "ack 1 SUCCESS");
            expected[2] = "ack 1 UNKNOWN".to_owned();
        }
        for length in [8 * 1024, 61, 1] {
            let (broker, answers) = replay(name, length);
            assert_eq!(answers, expected, "{name} in pieces of {length} bytes");
            assert!(!broker.events.is_empty());
        }
    }
}

#[test]
fn messages_of_the_node_sdk_arrive_in_the_official_form() {
    let (broker, _) = replay("node/node-props", 8 * 1024);
    let (properties, payload) = &broker.contents[0];
    assert_eq!(payload, b"payload-1");
    let properties: Vec<_> = properties.iter().map(|(name, value)| format!("{name}: {value}")).collect();
    assert_eq!(
        properties,
        [
            "b_true: BOOL true [1]",
            "b_false: BOOL false [0]",
            "ch: CHAR 90 [90]",
            "sh: SHORT -2 [255, 254]",
            "i32: INT32 -70000 [255, 254, 238, 144]",
            "i64: INT64 1099511627776 [0, 0, 1, 0, 0, 0, 0, 0]",
            "str: STRING <5 bytes> [104, 101, 108, 108, 111]",
            "bin: BINARY <4 bytes> [0, 1, 254, 255]",
            "empty: STRING <0 bytes> []",
        ]
    );
    for message in &broker.messages {
        assert!(PutMessage::decode(message).unwrap().crc_finding().is_none());
    }
}

#[test]
fn a_fan_out_consumer_of_the_node_sdk_is_known_by_its_uri() {
    let (broker, _) = replay("node/node-appid", 8 * 1024);
    assert_eq!(broker.events[1], "open bmq://bmq.test.mem.fanout/fan-queue for foo");
    assert_eq!(broker.events[2], "configure 0 [0]");
    assert!(broker.events[3].starts_with("confirm 0 4000"));
}

fn parameters(uri: &str, id: u32, sub_queue_id: u32, flags: u64) -> QueueHandleParameters<'_> {
    QueueHandleParameters {
        uri: uri.into(),
        q_id: id,
        sub_id_info: (sub_queue_id > 0)
            .then(|| SubQueueIdInfo { sub_id: sub_queue_id, app_id: "foo".into() }),
        flags: QueueFlags(flags),
        read_count: i32::from(flags & 2 > 0),
        write_count: i32::from(flags & 4 > 0),
        admin_count: 0,
    }
}

/// An event with a message for a queue.
fn put(queue_id: u32) -> Vec<u8> {
    let mut event = PutBuilder::new(Vec::new());
    let put = NewPut { queue_id, guid: MessageGuid([7; 16]), payload: b"x", ..NewPut::default() };
    event.push(&put).unwrap();
    event.into_buffer()
}

#[test]
fn invalid_requests_are_refused_without_asking() {
    let mut broker = Broker::connected(official());
    let good = parameters("bmq://d/q", 1, 0, 4);
    assert_eq!(broker.request(1, OpenQueue { handle_parameters: good }), ["BER OpenQueueResponse"]);
    let table = [
        (parameters("bmq://d", 2, 0, 2), "E_REFUSED the URI is invalid"),
        (parameters("bmq://d/other", 1, 0, 2), "E_INVALID_ARGUMENT the queue id belongs to another queue"),
        (parameters("bmq://d/q?id=foo", 1, 1, 6), "E_INVALID_ARGUMENT a producer has no application"),
        (parameters("bmq://d/q", 0xFFFF_FFFF, 0, 2), "E_INVALID_ARGUMENT the queue id is reserved"),
        (QueueHandleParameters { read_count: 1, ..good }, "E_INVALID_ARGUMENT flags and counts do not agree"),
        (
            parameters("bmq://d/q", 1, 0, 8),
            "E_INVALID_ARGUMENT a queue is opened for reading, writing or both",
        ),
    ];
    for (handle_parameters, expected) in table {
        assert_eq!(broker.request(2, OpenQueue { handle_parameters }), [format!("BER {expected}")]);
    }
    assert_eq!(broker.events.len(), 2, "the connection and the first queue: {:?}", broker.events);
}

#[test]
fn only_a_client_that_introduced_itself_can_send_long_events() {
    // The headers of an event of 1 MiB.
    let start = [0, 0x10, 0, 0, 0x42, 2, 0, 0];
    assert_eq!(Broker::connected(official()).receive(&start), Ok(()));
    assert!(matches!(Broker::new().receive(&start), Err(Error::Frame(_))));
}

#[test]
fn a_refused_queue_is_not_open() {
    let mut broker = Broker::connected(official());
    let mut bytes = Vec::new();
    let open = OpenQueue { handle_parameters: parameters("bmq://d/q", 7, 0, 4) };
    control_event(&mut bytes, EncodingType::BER, &ControlMessage::new(1, open)).unwrap();
    let Some(BrokerEvent::Open(request, _)) = broker.next(&bytes) else { panic!() };
    broker.output.refuse(request, StatusCategory::E_NOT_READY, "come back later");
    assert_eq!(summary(&broker.sent()), ["BER E_NOT_READY come back later"]);

    broker.receive(&put(7)).unwrap();
    assert_eq!(summary(&broker.sent()), ["ack 0 UNKNOWN"]);
    assert!(broker.messages.is_empty());
}

#[test]
fn a_refused_request_to_open_an_open_queue_again_changes_nothing() {
    let mut broker = Broker::connected(official());
    let open = OpenQueue { handle_parameters: parameters("bmq://d/q", 1, 0, 4) };
    broker.request(1, open);
    let mut bytes = Vec::new();
    control_event(&mut bytes, EncodingType::BER, &ControlMessage::new(2, open)).unwrap();
    let Some(BrokerEvent::Open(request, _)) = broker.next(&bytes) else { panic!() };
    broker.output.refuse(request, StatusCategory::E_REFUSED, "no");
    broker.sent();
    broker.receive(&put(1)).unwrap();
    assert_eq!(broker.messages.len(), 1);
}

#[test]
fn a_client_can_do_nothing_before_it_is_accepted() {
    let mut broker = Broker::new();
    let mut bytes = Vec::new();
    let message = NegotiationMessage::ClientIdentity(official());
    negotiation_event(&mut bytes, EncodingType::BER, &message).unwrap();
    let Some(BrokerEvent::Connect(request, _)) = broker.next(&bytes) else { panic!() };
    let open = OpenQueue { handle_parameters: parameters("bmq://d/q", 1, 0, 4) };
    let mut bytes = Vec::new();
    control_event(&mut bytes, EncodingType::BER, &ControlMessage::new(1, open)).unwrap();
    assert!(broker.receive(&bytes).is_err());
    broker.output.refuse(request, StatusCategory::E_REFUSED, "no");
    assert!(broker.receive(&bytes).is_err());
    assert_eq!(broker.receive(&put(1)), Err(Error::NoNegotiation));
    assert!(broker.events.is_empty());
}

#[test]
fn confirmations_count_for_open_queues_only() {
    let mut broker = Broker::connected(official());
    broker.request(1, OpenQueue { handle_parameters: parameters("bmq://d/q?id=foo", 1, 1, 2) });
    let mut event = ConfirmBuilder::new(Vec::new());
    for (queue_id, sub_queue_id, byte) in [(1, 0, 1), (1, 1, 2), (9, 1, 3), (1, 1, 4)] {
        event.push(&ConfirmMessage { queue_id, sub_queue_id, guid: MessageGuid([byte; 16]) }).unwrap();
    }
    broker.receive(event.bytes()).unwrap();
    let confirmed = [2, 4].map(|byte| format!("confirm 1 {}", MessageGuid([byte; 16])));
    assert_eq!(broker.events[2..], confirmed);
}

/// A message with a property of the new style, compressed.
fn stored() -> Vec<u8> {
    let mut event = PutBuilder::new(Vec::new());
    let put = NewPut {
        guid: MessageGuid([7; 16]),
        properties: &[NewProperty::new("n", PropertyValue::Int32(5))],
        payload: &[b'x'; 5000],
        ..NewPut::default()
    };
    event.push_compressed(&put, &mut bmq_codec::compression::Deflater::default()).unwrap();
    event.bytes()[8..].to_vec()
}

/// What a consumer with these features gets if that message is delivered to it.
fn delivered(features: &str, user_agent: &str) -> Vec<u8> {
    let identity = ClientIdentity { features: features.into(), user_agent: user_agent.into(), ..official() };
    let mut broker = Broker::connected(identity);
    broker.request(1, OpenQueue { handle_parameters: parameters("bmq://d/q", 1, 0, 2) });
    let consumers = [ConsumerInfo::default()];
    let subscriptions = [Subscription { s_id: 5, consumers: consumers[..].into(), ..Default::default() }];
    let stream_parameters =
        StreamParameters { subscriptions: subscriptions[..].into(), ..Default::default() };
    broker.request(2, ConfigureStream { q_id: 1, stream_parameters });
    let handle = Handle { queue_id: 1, sub_queue_id: 0 };
    let delivery = Delivery { handle, subscription: 5, guid: MessageGuid([7; 16]), is_redelivery: true };
    let stored = stored();
    let message = PutMessage::decode(&stored).unwrap();
    let elsewhere = Delivery { subscription: 6, ..delivery };
    assert_eq!(broker.output.deliver(&elsewhere, &message), Ok(false));
    assert_eq!(broker.output.deliver(&delivery, &message), Ok(true));
    broker.sent()
}

#[test]
fn consumers_get_messages_in_the_form_that_they_read() {
    let new = "PROTOCOL_ENCODING:JSON;MPS:MESSAGE_PROPERTIES_EX";
    let table = [
        (new, "", PropertyStyle::New, true),
        ("PROTOCOL_ENCODING:JSON", "", PropertyStyle::Old, false),
        (new, "blazingmq-nodejs/1.0.0", PropertyStyle::Old, false),
    ];
    for (features, user_agent, style, is_compressed) in table {
        let bytes = delivered(features, user_agent);
        let Body::Push(mut messages) = bmq_codec::Event::decode(&bytes).unwrap().body().unwrap() else {
            panic!()
        };
        let message = messages.next().unwrap().unwrap();
        assert_eq!(message.property_style(), style);
        assert_eq!(message.compression().0 == 1, is_compressed);
        assert!(message.flags().contains(PushFlags::OUT_OF_ORDER));
        assert_eq!(message.options().sub_queue_info().unwrap().id, 5);
        let mut inflater = Inflater::new();
        let contents = message.contents(&mut inflater, 1 << 20).unwrap();
        assert_eq!(contents.payload, [b'x'; 5000]);
        let values: Vec<_> = contents.properties.into_iter().flatten().map(|p| p.value()).collect();
        assert_eq!(values, [PropertyValue::Int32(5)]);
    }
}

#[test]
fn a_client_that_does_not_introduce_itself_is_an_error() {
    let mut event = PutBuilder::new(Vec::new());
    event.push(&NewPut { payload: b"x", ..NewPut::default() }).unwrap();
    assert_eq!(Broker::new().receive(event.bytes()), Err(Error::NoNegotiation));
    let mut control = Vec::new();
    control_event(&mut control, EncodingType::BER, &ControlMessage::new(1, Disconnect {})).unwrap();
    assert_eq!(Broker::new().receive(&control), Err(Error::NoNegotiation));

    let mut silent = Broker::new();
    let deadline = silent.output.deadline().unwrap();
    assert_eq!(deadline, Duration::from_secs(180));
    // Invalid bytes do not extend the timeout.
    silent.receive(&[0]).unwrap();
    silent.output.timed_out(deadline);
    assert_eq!(silent.receive(&[]), Err(Error::Silent));
}

#[test]
fn a_silent_client_gets_heartbeat_requests_and_is_then_disconnected() {
    let mut broker = Broker::connected(official());
    let mut requests = 0;
    while let Some(deadline) = broker.output.deadline() {
        broker.output.timed_out(deadline);
        requests += broker.sent().len() / 8;
    }
    assert_eq!(requests, 10);
    assert_eq!(broker.receive(&[]), Err(Error::Silent));
}

#[test]
fn an_invalid_event_is_skipped() {
    let mut broker = Broker::connected(official());
    broker.request(1, OpenQueue { handle_parameters: parameters("bmq://d/q", 0, 0, 4) });
    let mut event = PutBuilder::new(Vec::new());
    let put = NewPut { guid: MessageGuid([7; 16]), payload: b"hello", ..NewPut::default() };
    event.push(&put).unwrap();
    event.push(&put).unwrap();
    let mut bytes = event.into_buffer();
    // The length of the second message.
    bytes[8 + 44 + 3] = 0xFF;
    let error = broker.receive(&bytes).unwrap_err();
    assert!(matches!(error, Error::Decode(_)) && !error.is_fatal());
    assert_eq!(broker.messages.len(), 1);
    broker.receive(&[0, 0, 0, 8, 0x4B, 2, 0, 0]).unwrap();
    assert_eq!(summary(&broker.sent()), ["heartbeat"]);
    // Nothing can be read after a wrong length.
    let error = broker.receive(&[0, 0, 0, 1]).unwrap_err();
    assert!(error.is_fatal());
    assert_eq!(broker.receive(&[0, 0, 0, 8, 0x4B, 2, 0, 0]), Err(error));
}

#[test]
fn debug_shows_no_payloads_and_credentials() {
    // The session converts the messages of this client.
    let (broker, _) = replay("node/node-produce-one", 8 * 1024);
    let payload = format!("{:?}", broker.contents[0].1);
    let payload = payload.trim_matches(['[', ']']);
    assert!(payload.len() > 10 && !format!("{:?}", broker.input).contains(payload));
    let credentials = Credentials { mechanism: "BASIC".into(), data: b"name:password".to_vec() };
    assert_eq!(format!("{credentials:?}"), r#"Credentials { mechanism: "BASIC", .. }"#);
}

#[test]
fn keeps_the_laws_with_a_scripted_client() {
    for seed in 0..100u64 {
        println!("seed {seed}");
        let next = |state: &u64| Some(state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1));
        let states = std::iter::successors(Some(seed), next).take(4000);
        simulation::run(&states.map(|state| state.to_be_bytes()[0]).collect::<Vec<_>>());
    }
}

#[test]
fn refused_credentials_end_the_session_after_the_response_is_transmitted() {
    for mut broker in [Broker::new(), Broker::connected(official())] {
        let request = broker.unanswered(&[credentials(), hello(official())].concat());
        broker.output.refuse(request, StatusCategory::E_REFUSED, "no");
        assert!(broker.next(&put(1)).is_none() && broker.output.has_ended());
        assert!(!broker.sent().is_empty());
        assert_eq!(broker.output.deadline(), Some(Duration::ZERO));
        assert!(matches!(broker.receive(&[]), Err(Error::Ended(_))));
    }
}

#[test]
fn an_early_identity_waits_for_the_answer_to_the_credentials() {
    let mut broker = Broker::new();
    let request = broker.unanswered(&credentials());
    assert!(broker.next(&hello(official())).is_none());
    broker.output.accept(request);
    assert_eq!(broker.output.deadline(), Some(Duration::ZERO));
    assert_eq!(broker.unanswered(&[]).client_type(), Some(ClientType::E_TCPCLIENT));
}

#[test]
fn credentials_expire_while_bytes_arrive() {
    let mut broker = Broker::connected(official());
    let (request, lifetime) = (broker.unanswered(&credentials()), Duration::from_secs(2));
    broker.output.accept_with(request, &AcceptOptions::new().lifetime(lifetime));
    assert_eq!(broker.output.deadline(), Some(lifetime));
    broker.input.space()[..8].copy_from_slice(&HEARTBEAT_REQ);
    broker.input.received(8, lifetime, &mut broker.output);
    assert_eq!(broker.receive(&[]), Err(Error::Ended("the credentials of the client have expired")));
}

#[test]
fn a_client_cannot_fill_the_buffers() {
    let mut waiting = Broker::new();
    let _request = waiting.unanswered(&credentials());
    let mut unread = Broker::connected(official());
    unread.output.set_max_untransmitted_bytes(100_000);
    for mut broker in [waiting, unread] {
        let result = (0..40).try_for_each(|_| broker.receive(&HEARTBEAT_REQ.repeat(1000)));
        assert!(matches!(result, Err(Error::Ended(_))), "{result:?}");
    }
}

/// A request for subscription 5 of queue 1.
fn subscribe(expression: &str, consumers: usize) -> Vec<u8> {
    let consumers = vec![ConsumerInfo::default(); consumers];
    let mut subscriptions = [Subscription { s_id: 5, consumers: consumers[..].into(), ..Default::default() }];
    subscriptions[0].expression.text = expression.into();
    let stream_parameters =
        StreamParameters { subscriptions: subscriptions[..].into(), ..Default::default() };
    control(9, ConfigureStream { q_id: 1, stream_parameters })
}

#[test]
fn refuses_subscriptions_that_multiply_in_memory() {
    let mut broker = Broker::connected(official());
    broker.request(1, OpenQueue { handle_parameters: parameters("bmq://d/q", 1, 0, 2) });
    for piece in subscribe(&"x".repeat(100_000), 400).chunks(8192) {
        broker.receive(piece).unwrap();
    }
    assert_eq!(summary(&broker.sent()), ["BER E_INVALID_ARGUMENT the subscriptions are too large"]);
}

#[test]
fn late_answers_do_not_reach_the_next_user_of_a_handle() {
    let mut broker = Broker::connected(official());
    let handle_parameters = parameters("bmq://d/q", 1, 0, 6);
    broker.request(1, OpenQueue { handle_parameters });
    let configure = broker.unanswered(&subscribe("", 1));
    let Some(BrokerEvent::Put(put, _)) = broker.next(&put(1)) else { panic!() };
    let handle = put.handle();
    broker.request(2, CloseQueue { handle_parameters, is_final: true });
    broker.request(3, OpenQueue { handle_parameters });
    broker.output.ack(put, AckStatus::LIMIT_BYTES);
    broker.output.accept(configure);
    assert_eq!(summary(&broker.sent()), ["BER E_INVALID_ARGUMENT the queue is not open"]);
    assert!(!broker.output.is_subscribed(handle, 5));
}

#[test]
fn a_status_that_does_not_fit_is_sent_as_unknown() {
    let mut broker = Broker::connected(official());
    broker.request(1, OpenQueue { handle_parameters: parameters("bmq://d/q", 1, 0, 4) });
    let Some(BrokerEvent::Put(put, _)) = broker.next(&put(1)) else { panic!() };
    broker.output.ack(put, AckStatus(16));
    assert_eq!(summary(&broker.sent()), ["ack 0 UNKNOWN"]);
}

#[test]
fn announces_routing_and_deduplication_time() {
    for features in ["PROTOCOL_ENCODING:BER", "PROTOCOL_ENCODING:JSON"] {
        let mut broker = Broker::connected(ClientIdentity { features: features.into(), ..official() });
        let open = OpenQueue { handle_parameters: parameters("bmq://d/q?id=foo", 1, 1, 2) };
        let request = broker.unanswered(&control(1, open));
        let options =
            AcceptOptions::new().routing(RoutingFlags(10)).deduplication_time(Duration::from_secs(7));
        broker.output.accept_with(request, &options);
        let (bytes, mut space) = (broker.sent(), Vec::new());
        let Ok(Body::Control(event)) = bmq_codec::Event::decode(&bytes).unwrap().body() else { panic!() };
        let ControlChoice::OpenQueueResponse(response) = event.control(&mut space).unwrap().choice else {
            panic!()
        };
        assert_eq!(response.original_request, open);
        assert_eq!((response.routing_configuration.flags.0, response.deduplication_time_ms), (10, 7000));
    }
}

#[test]
fn only_brokers_get_delivery_attempts() {
    let table: [(_, &[u8]); 2] = [
        (ClientType::E_TCPCLIENT, &[0x04, 0, 0, 2, 0, 0, 0, 5]),
        (ClientType::E_TCPBROKER, &[0x0C, 0x40, 0, 3, 0, 0, 0, 5, 0x80, 0, 0, 0]),
    ];
    let (stored, handle) = (stored(), Handle { queue_id: 1, sub_queue_id: 0 });
    let message = PutMessage::decode(&stored).unwrap();
    let to = Delivery { handle, subscription: 5, guid: message.guid(), is_redelivery: false };
    for (client_type, option) in table {
        let mut broker = Broker::connected(ClientIdentity { client_type, ..official() });
        broker.request(1, OpenQueue { handle_parameters: parameters("bmq://d/q", 1, 0, 2) });
        broker.receive(&subscribe("", 1)).unwrap();
        broker.sent();
        let twice = DeliverOptions::new().also_to(0, 5);
        assert!(matches!(broker.output.deliver_with(&to, &message, &twice), Err(Error::Usage(_))));
        assert_eq!(broker.output.deliver(&to, &message), Ok(true));
        assert!(broker.sent()[40..].starts_with(option));
    }
}
