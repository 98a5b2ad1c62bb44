//! Sessions of clients and brokers.

use std::collections::VecDeque;
use std::time::Duration;

use mx_codec::json::{Object, Raw, RawBuf};
use mx_codec::payload::*;
use mx_codec::session::{Error, broker, client};
use mx_codec::{Encode, LIMITS, Message, Response, names};
use proptest::prelude::*;

use crate::recordings::{self, messages};
use crate::{SAMPLES, frame};

const START: Duration = Duration::from_secs(1000);

/// A broker with one queue, which accepts everybody.
struct Broker {
    input: broker::Input,
    output: broker::Output,
    queue: VecDeque<String>,
    is_consumed: bool,
    /// The tag of the message that is not settled.
    delivered: Option<u64>,
    last_tag: u64,
}

impl Broker {
    fn new() -> Self {
        let settings =
            broker::Settings { connection_id: "c".into(), login_timeout: Some(Duration::from_secs(9)) };
        let (input, output) = broker::accept(settings, START);
        Self { input, output, queue: VecDeque::new(), is_consumed: false, delivered: None, last_tag: 0 }
    }

    fn receive(&mut self, bytes: &[u8]) -> Result<(), Error> {
        self.input.space()[..bytes.len()].copy_from_slice(bytes);
        self.input.received(bytes.len(), START, &mut self.output);
        while let Some(event) = self.input.next(&mut self.output)? {
            use broker::BrokerEvent;
            match event {
                BrokerEvent::Auth(command, auth) => {
                    let (username, message) = (auth.username, "".into());
                    let response =
                        AuthOk { authenticated: true, username, connection_id: "c".into(), message };
                    self.output.accept(command, &response);
                }
                BrokerEvent::Publish(command, publish) => {
                    self.queue.push_back(publish.message.to_string());
                    deliver(
                        &mut self.output,
                        &self.queue,
                        self.is_consumed,
                        &mut self.delivered,
                        &mut self.last_tag,
                    );
                    let response = PublishOk { exchange_name: publish.exchange_name, routed_queues: 1 };
                    self.output.accept(command, &response);
                }
                BrokerEvent::Consume(command, consume) => {
                    self.is_consumed = true;
                    deliver(&mut self.output, &self.queue, true, &mut self.delivered, &mut self.last_tag);
                    let queue_name = consume.queue_name;
                    let response = ConsumeOk {
                        consumer_tag: "t".into(),
                        queue_name,
                        prefetch_count: 1,
                        message: "".into(),
                    };
                    self.output.accept(command, &response);
                }
                BrokerEvent::Ack(command, ack)
                    if self.delivered.map(|tag| tag.to_string()) == Some(ack.delivery_tag.to_string()) =>
                {
                    self.delivered = None;
                    self.queue.pop_front();
                    deliver(&mut self.output, &self.queue, true, &mut self.delivered, &mut self.last_tag);
                    let response =
                        AckOk { delivery_tag: ack.delivery_tag, acknowledged: true, message: "".into() };
                    self.output.accept(command, &response);
                }
                other => other.refuse(&mut self.output, names::ERR_INVALID_DELIVERY_TAG, "no"),
            }
        }
        Ok(())
    }

    fn sent(&mut self) -> Vec<u8> {
        self.output.transmit()
    }
}

/// Delivers the first message, unless one is not settled.
fn deliver(
    output: &mut broker::Output,
    queue: &VecDeque<String>,
    is_consumed: bool,
    delivered: &mut Option<u64>,
    last_tag: &mut u64,
) {
    let Some(message) = queue.front().filter(|_| is_consumed && delivered.is_none()) else { return };
    *last_tag += 1;
    *delivered = Some(*last_tag);
    let tag = last_tag.to_string();
    let message = MessageDelivered {
        consumer_tag: "t".into(),
        queue_name: "q".into(),
        message_id: "m".into(),
        delivery_tag: (&tag).into(),
        body: Raw::new(message).unwrap(),
        headers: Object::EMPTY,
        routing_key: "".into(),
        delivery_count: 1,
        created_at: "".into(),
    };
    output.deliver(&message).unwrap();
}

/// A client that logs its events.
struct Client {
    input: client::Input,
    output: client::Output,
    events: Vec<String>,
}

impl Client {
    fn new(max_concurrent: usize) -> Self {
        let (username, password) = ("ada".into(), "secret".into());
        let settings = client::Settings { username, password, max_concurrent, ..client::Settings::default() };
        let (input, output) = client::connect(settings, START);
        Self { input, output, events: Vec::new() }
    }

    /// A client that is logged in.
    fn logged_in(max_concurrent: usize) -> Self {
        let mut client = Self::new(max_concurrent);
        for id in ["1", "2"] {
            client.sent();
            client.answer(id, START);
        }
        assert_eq!(client.events, ["connected"]);
        client.events.clear();
        client
    }

    fn receive(&mut self, bytes: &[u8], now: Duration) -> Result<(), Error> {
        self.input.space()[..bytes.len()].copy_from_slice(bytes);
        self.input.received(bytes.len(), now, &mut self.output);
        self.take_events()
    }

    fn take_events(&mut self) -> Result<(), Error> {
        while let Some(event) = self.input.next(&mut self.output)? {
            self.events.push(match event {
                client::ClientEvent::Connected => "connected".into(),
                client::ClientEvent::Refused(failure) => format!("refused {failure}"),
                client::ClientEvent::Response(_, Ok(_)) => "response".into(),
                client::ClientEvent::Response(_, Err(failure)) => format!("failure {failure}"),
                client::ClientEvent::Unanswered(_) => "unanswered".into(),
                client::ClientEvent::Delivered(unsettled, message) => {
                    let event = format!("delivered {}", message.body);
                    self.output.ack(unsettled);
                    event
                }
            });
        }
        Ok(())
    }

    /// Receives an empty response to the command with this id.
    fn answer(&mut self, id: &str, now: Duration) {
        let mut bytes = Vec::new();
        Response::success(id, Object::EMPTY).encode(&mut bytes, &LIMITS).unwrap();
        self.receive(&bytes, now).unwrap();
    }

    /// The names of the commands that are sent.
    fn sent(&mut self) -> Vec<String> {
        let mut sent = Vec::new();
        let bytes = self.output.transmit();
        messages(&bytes, |envelope, _| {
            let Message::Command(command) = envelope.message() else { panic!("clients send commands") };
            sent.push(command.command.to_string());
        })
        .unwrap();
        sent
    }
}

fn publish(output: &mut client::Output, text: &str) {
    let message = RawBuf::serialize(text).unwrap();
    let (exchange_name, routing_key) = ("e".into(), "".into());
    let publish = Publish { exchange_name, routing_key, message: message.as_raw(), headers: Object::EMPTY };
    output.send(&publish).unwrap();
}

#[test]
fn a_client_gets_all_messages_in_order_with_any_chunks() {
    for (max_concurrent, chunk) in [(1, 1), (1, 7), (1, 1000), (5, 3), (100, 1000)] {
        let (mut client, mut broker) = (Client::new(max_concurrent), Broker::new());
        publish(&mut client.output, "first");
        client.output.send(&Consume { queue_name: "q".into() }).unwrap();
        publish(&mut client.output, "second");
        publish(&mut client.output, "third");
        loop {
            let to_broker = client.output.transmit();
            to_broker.chunks(chunk).for_each(|chunk| broker.receive(chunk).unwrap());
            let to_client = broker.sent();
            to_client.chunks(chunk).for_each(|chunk| client.receive(chunk, START).unwrap());
            if to_broker.is_empty() && to_client.is_empty() {
                break;
            }
        }
        let delivered: Vec<_> = client.events.iter().filter(|event| event.starts_with("delivered")).collect();
        assert_eq!(delivered, ["delivered \"first\"", "delivered \"second\"", "delivered \"third\""]);
        // Four commands and three acknowledgements.
        assert_eq!(client.events.iter().filter(|event| *event == "response").count(), 7);
        assert!(broker.queue.is_empty() && client.output.deadline().is_none());
    }
}

#[test]
fn commands_wait_for_the_login_and_for_earlier_responses() {
    let mut client = Client::new(1);
    client.output.send(&QueueDelete { queue_name: "a".into() }).unwrap();
    client.output.send(&Consume { queue_name: "b".into() }).unwrap();
    assert_eq!(client.sent(), ["CONNECT"]);
    client.answer("1", START);
    assert_eq!(client.sent(), ["AUTH"]);
    client.answer("4", START);
    assert_eq!(client.events, Vec::<String>::new());
    client.answer("2", START);
    assert_eq!(client.events, ["connected"]);
    assert_eq!(client.sent().len(), 1);
}

#[test]
fn several_commands_can_wait_for_their_responses_which_arrive_in_any_order() {
    let mut client = Client::logged_in(2);
    for _ in 0..3 {
        client.output.send(&Consume { queue_name: "q".into() }).unwrap();
    }
    assert_eq!(client.sent().len(), 2);
    client.answer("4", START);
    client.answer("4", START);
    assert_eq!(client.events, ["response"]);
    assert_eq!(client.sent().len(), 1);
    client.answer("3", START);
    client.answer("5", START);
    assert_eq!(client.events, ["response"; 3]);
}

#[test]
fn a_refused_login_is_an_event() {
    let mut client = Client::new(1);
    client.sent();
    client.answer("1", START);
    let mut bytes = Vec::new();
    Response::failure("2", names::ERR_AUTH_FAILED, "no").encode(&mut bytes, &LIMITS).unwrap();
    client.receive(&bytes, START).unwrap();
    assert_eq!(client.events, ["refused ERR_AUTH_FAILED: no"]);
}

#[test]
fn a_command_without_a_response_in_time_is_reported_and_the_next_one_is_sent() {
    let mut client = Client::logged_in(1);
    let later = START * 2;
    client.output.send(&Consume { queue_name: "a".into() }).unwrap();
    client.output.send(&Consume { queue_name: "b".into() }).unwrap();
    assert_eq!(client.sent().len(), 1);
    // The session learns only now that so much time has passed.
    assert!(client.output.deadline().unwrap() <= later);
    client.output.timed_out(later);
    let deadline = client.output.deadline().unwrap();
    assert_eq!(deadline, later + Duration::from_secs(15));
    client.output.timed_out(deadline);
    client.take_events().unwrap();
    assert_eq!(client.events, ["unanswered"]);
    assert_eq!(client.sent().len(), 1);
    // The late response is ignored.
    client.answer("3", deadline);
    assert_eq!(client.events, ["unanswered"]);
    client.answer("4", deadline);
    assert_eq!(client.events, ["unanswered", "response"]);
}

#[test]
fn a_response_that_is_handled_late_is_not_missing() {
    let mut client = Client::logged_in(1);
    client.output.send(&Consume { queue_name: "a".into() }).unwrap();
    client.output.timed_out(START);
    client.answer("3", START * 2);
    assert_eq!(client.events, ["response"]);
}

#[test]
fn a_broker_that_does_not_respond_to_the_login_ends_the_session() {
    let mut client = Client::new(1);
    client.output.timed_out(START);
    client.output.timed_out(START * 2);
    assert!(matches!(client.take_events(), Err(Error::Silent)));
}

#[test]
fn a_client_that_does_not_log_in_ends_the_session() {
    let mut broker = Broker::new();
    assert_eq!(broker.output.deadline(), Some(START + Duration::from_secs(9)));
    broker.output.timed_out(START * 2);
    assert!(matches!(broker.input.next(&mut broker.output), Err(Error::Silent)));
}

#[test]
fn a_length_alone_reserves_no_memory() {
    let mut broker = Broker::new();
    let space = broker.input.space().len();
    broker.receive(&(1u32 << 17).to_be_bytes()).unwrap();
    assert_eq!(broker.input.space().len(), space);
    broker.receive(&vec![b' '; space]).unwrap();
    broker.receive(&vec![b' '; space]).unwrap();
    assert!(broker.input.space().len() > space);
}

#[test]
fn debug_shows_no_password() {
    let client = Client::new(1);
    assert!(!format!("{:?} {:?}", client.input, client.output).contains("secret"));
}

#[test]
fn a_broker_ends_the_session_when_the_official_one_does() {
    let command = |rest: &str| format!(r#"{{"version":1,"type":"COMMAND",{rest}}}"#);
    for text in [
        command(r#""command":"QUEUE_PURGE","requestId":"1","payload":{}"#),
        command(r#""command":"CONNECT","requestId":"","payload":{}"#),
        command(r#""command":"CONNECT","requestId":"1","payload":{},"trace":1"#),
        command(r#""command":"CONNECT","requestId":"1","payload":[]"#),
        "[]".into(),
    ] {
        let mut broker = Broker::new();
        assert!(broker.receive(&frame(text.as_bytes())).is_err(), "{text}");
        assert!(broker.sent().is_empty());
    }
    let mut broker = Broker::new();
    let ignored = r#"{"version":1,"type":"RESPONSE","requestId":"r","success":true}"#;
    broker.receive(&frame(ignored.as_bytes())).unwrap();
    assert!(broker.sent().is_empty());
}

proptest! {
    #[test]
    fn no_bytes_of_a_peer_cause_a_panic(
        texts in prop::collection::vec((0..SAMPLES.len(), any::<prop::sample::Index>(), any::<u8>()), 0..5),
        rest: Vec<u8>,
    ) {
        let mut bytes = Vec::new();
        for (sample, place, byte) in texts {
            let mut text = SAMPLES[sample].as_bytes().to_vec();
            text[place.index(SAMPLES[sample].len())] = byte;
            bytes.extend(frame(&text));
        }
        bytes.extend(rest);
        let _ = Client::new(1).receive(&bytes, START);
        let _ = Broker::new().receive(&bytes);
    }
}

/// The request ids and error codes of all responses in a stream.
fn outcomes(stream: &[u8]) -> Vec<(String, Option<String>)> {
    let mut outcomes = Vec::new();
    messages(stream, |envelope, _| {
        if let Message::Response(response) = envelope.message() {
            let code = response.result().err().map(|failure| failure.code.to_string());
            outcomes.push((response.request_id.to_string(), code));
        }
    })
    .unwrap();
    outcomes
}

#[test]
#[ignore = "needs outside data: cargo xtask test --only recordings"]
fn outside_recorded_clients_get_the_error_codes_of_the_official_broker() {
    let folder = recordings::folder();
    let mut compared = 0;
    for (name, stream) in recordings::streams(&folder) {
        let Some(session) = name.strip_suffix(".c2b.bin") else { continue };
        let Ok(recorded) = std::fs::read(folder.join(format!("{session}.b2c.bin"))) else { continue };
        let settings = broker::Settings { connection_id: "c".into(), login_timeout: None };
        let (mut input, mut output) = broker::accept(settings, START);
        let mut sent = Vec::new();
        for chunk in stream.chunks(1000) {
            input.space()[..chunk.len()].copy_from_slice(chunk);
            input.received(chunk.len(), START, &mut output);
            // Some recordings end with a deliberate error.
            while let Ok(Some(event)) = input.next(&mut output) {
                match event {
                    broker::BrokerEvent::Auth(command, auth) if !session.starts_with("js-auth") => {
                        let (username, message) = (auth.username, "".into());
                        let response =
                            AuthOk { authenticated: true, username, connection_id: "c".into(), message };
                        output.accept(command, &response);
                    }
                    other => other.refuse(&mut output, "LEFT_TO_THE_EMBEDDER", ""),
                }
            }
            sent.extend(output.transmit());
        }
        let recorded: std::collections::HashMap<_, _> = outcomes(&recorded).into_iter().collect();
        for (request_id, code) in outcomes(&sent) {
            let Some(expected) = recorded.get(&request_id) else { continue };
            match code.as_deref() {
                Some("LEFT_TO_THE_EMBEDDER") => {
                    let is_ours = expected.as_ref().is_some_and(|code| {
                        code.starts_with("ERR_INVALID") && code != names::ERR_INVALID_DELIVERY_TAG
                            || [names::ERR_MISSING_MESSAGE, names::ERR_AUTH_REQUIRED].contains(&&**code)
                    });
                    assert!(!is_ours, "{name} {request_id}: the official broker answers {expected:?}");
                }
                code => assert_eq!(code, expected.as_deref(), "{name} {request_id}"),
            }
            compared += 1;
        }
    }
    assert!(compared > 100, "only {compared} responses in {}", folder.display());
}
