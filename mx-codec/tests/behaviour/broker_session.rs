//! The broker session against scripted commands.

use std::time::Duration;

use mx_codec::json::Object;
use mx_codec::names::*;
use mx_codec::payload::{Auth, AuthOk, CancelOk, ConsumeOk, MessageDelivered, QueueDeleteOk};
use mx_codec::session::broker::{BrokerEvent, Input, Output, Settings, Unanswered, accept};
use mx_codec::session::{Error, SessionLimits};
use mx_codec::{Command, Encode, LIMITS, Message};

use crate::recordings::{self, messages};
use crate::{SAMPLES, frame};

const NOW: Duration = Duration::from_secs(5);

struct Broker {
    input: Input,
    output: Output,
}

impl Broker {
    /// Returns a session whose `AUTH` waits for the answer.
    fn new() -> (Self, Unanswered<Auth<'static>>) {
        let settings = Settings { connection_id: "c".into(), login_timeout: Some(Duration::ZERO) };
        let (input, output) = accept(settings, Duration::ZERO);
        let mut broker = Self { input, output };
        broker.send(CONNECT, r#"{"clientName":"c"}"#);
        broker.send(AUTH, r#"{"username":"u","password":"p"}"#);
        let Ok(Some(BrokerEvent::Auth(auth, _))) = broker.input.next(&mut broker.output) else { panic!() };
        assert!(broker.outcome().contains("protocolVersion"));
        (broker, auth)
    }

    fn stranger() -> Self {
        let settings = Settings { connection_id: "c".into(), login_timeout: Some(NOW * 2) };
        let (input, output) = accept(settings, Duration::ZERO);
        Self { input, output }
    }

    fn logged_in(limits: SessionLimits) -> Self {
        let (mut broker, auth) = Self::new();
        broker.accept(auth);
        broker.output.set_limits(limits);
        broker
    }

    fn is_over_limit(&mut self) -> bool {
        self.input.next(&mut self.output).is_err_and(|error| error.is_over_limit() && error.is_fatal())
    }

    fn accept(&mut self, auth: Unanswered<Auth<'static>>) {
        let (username, connection_id, message) = Default::default();
        self.output.accept(auth, &AuthOk { authenticated: true, username, connection_id, message });
        assert!(!self.output.transmit().is_empty());
    }

    fn feed(&mut self, bytes: &[u8]) {
        codec_testkit::receive!(self.input, self.output, bytes, NOW);
    }

    /// Receives bytes that cause no event.
    fn receive(&mut self, bytes: &[u8]) -> Result<(), Error> {
        self.feed(bytes);
        self.input.next(&mut self.output).map(|event| assert!(event.is_none()))
    }

    fn send(&mut self, command: &str, payload: &str) {
        let mut bytes = Vec::new();
        Command::new(command, "r", Object::new(payload).unwrap()).encode(&mut bytes, &LIMITS).unwrap();
        self.feed(&bytes);
    }

    /// Returns the next event, or else the responses.
    fn outcome(&mut self) -> String {
        match self.input.next(&mut self.output).unwrap() {
            Some(event) => format!("{event:?}"),
            None => String::from_utf8_lossy(&self.output.transmit()).into_owned(),
        }
    }
}

#[test]
fn commands_wait_until_the_password_is_checked() {
    for (is_accepted, expected) in [(true, "Consume("), (false, ERR_AUTH_REQUIRED)] {
        let (mut broker, auth) = Broker::new();
        broker.send(CONSUME, r#"{"queueName":"q"}"#);
        assert_eq!((broker.outcome(), broker.output.deadline()), (String::new(), None));
        if is_accepted {
            broker.accept(auth)
        } else {
            broker.output.refuse(auth, ERR_AUTH_FAILED, "")
        }
        assert_eq!(broker.output.deadline(), Some(NOW));
        assert!(broker.outcome().contains(expected) && broker.output.deadline().is_none());
    }
}

#[test]
fn at_most_4_mib_wait_and_a_late_answer_does_not_revive_the_session() {
    let (mut broker, auth) = Broker::new();
    broker.feed(&vec![0; 4 << 20]);
    assert_eq!(broker.outcome(), "");
    assert!(!broker.output.has_ended());
    broker.feed(&[0]);
    assert!(matches!(broker.input.next(&mut broker.output), Err(Error::Flooded)));
    broker.accept(auth);
    assert!(matches!(broker.input.next(&mut broker.output), Err(Error::Flooded)));
    assert!(broker.output.has_ended());
}

#[test]
fn payloads_are_read_as_the_official_broker_reads_them() {
    let count = |count: &str| format!(r#"{{"name":"q","maxDeliveryCount":{count}}}"#);
    let name = |name: &str| format!(r#"{{"queueName":"{name}"}}"#);
    let bind = |rest: &str| format!(r#"{{"exchangeName":"e","queueName":"q",{rest}}}"#);
    let key = |len: usize| bind(&format!(r#""routingKey":"{}""#, "k".repeat(len)));
    let arguments = |distinct: usize| {
        let members: Vec<_> = (0..40).map(|number| format!("\"{}\":0", number % distinct)).collect();
        bind(&format!(r#""arguments":{{{}}}"#, members.join(",")))
    };
    let (mut broker, auth) = Broker::new();
    broker.accept(auth);
    for (command, payload, expected) in [
        (CONSUME, r#"{"queueName":1,"queue\u004eame":"last"}"#, "queue_name: \"last\""),
        (CONSUME, r#"{"queueName":"q","queueName":1}"#, ERR_INVALID_QUEUE_NAME),
        (CONSUME, r#"{"\ud800":1,"queueName":"q"}"#, "Consume("),
        (CONSUME, "{}", ERR_INVALID_QUEUE_NAME),
        (CONSUME, &name("\u{feff}"), ERR_INVALID_QUEUE_NAME),
        (CONSUME, &name("\u{85}"), "Consume("),
        (CONSUME, &name(&"q".repeat(255)), "Consume("),
        (CONSUME, &name(&"\u{1f600}".repeat(128)), ERR_INVALID_QUEUE_NAME),
        (CONNECT, r#"{"clientName":"x","clientName":"\ufeffc "}"#, r#""clientName":"c""#),
        (CONNECT, r#"{"clientName":"c\u0085"}"#, ERR_ALREADY_CONNECTED),
        (QUEUE_DECLARE, &count("3.0"), "Some(3)"),
        (QUEUE_DECLARE, &count("2.147483647e9"), "Some(2147483647)"),
        (QUEUE_DECLARE, &count("2147483648"), ERR_INVALID_MAX_DELIVERY_COUNT),
        (QUEUE_DECLARE, &count("3.5"), ERR_INVALID_MAX_DELIVERY_COUNT),
        (QUEUE_DECLARE, &count("0"), ERR_INVALID_MAX_DELIVERY_COUNT),
        (QUEUE_DECLARE, &count("\"3\""), ERR_INVALID_MAX_DELIVERY_COUNT),
        (EXCHANGE_DECLARE, r#"{"name":"e","type":"other"}"#, ERR_INVALID_EXCHANGE_TYPE),
        // What `ExchangeDeclare::default` gives if a program forgets the type.
        (EXCHANGE_DECLARE, r#"{"name":"e","type":""}"#, ERR_INVALID_EXCHANGE_TYPE),
        (EXCHANGE_DELETE, "{}", ERR_INVALID_EXCHANGE_NAME),
        (PUBLISH, r#"{"exchangeName":"e"}"#, ERR_MISSING_MESSAGE),
        (ACK, r#"{"deliveryTag":" "}"#, ERR_INVALID_DELIVERY_TAG),
        (NACK, r#"{"deliveryTag":"\t"}"#, ERR_INVALID_DELIVERY_TAG),
        (CANCEL, r#"{"consumerTag":" "}"#, ERR_INVALID_CONSUMER_TAG),
        (UNBIND, &key(255), "Unbind("),
        (UNBIND, &key(256), ERR_INVALID_ROUTING_KEY),
        (BIND, &arguments(32), "Bind("),
        (BIND, &arguments(33), ERR_INVALID_BINDING_ARGUMENTS),
        (BIND, &bind(r#""arguments":{"x-match":"some"}"#), ERR_INVALID_BINDING_ARGUMENTS),
    ] {
        broker.send(command, payload);
        let outcome = broker.outcome();
        assert!(outcome.contains(expected), "{payload}: {outcome}");
    }
}

#[test]
fn a_client_that_never_reads_gets_no_more_responses_after_the_limit() {
    let mut broker = Broker::logged_in(SessionLimits::new().with_max_unsent(500));
    (0..20).for_each(|_| broker.send(HEARTBEAT, "{}"));
    assert!(broker.is_over_limit() && broker.output.transmit().is_empty());
}

#[test]
fn a_stranger_gets_small_frames_but_a_user_can_send_a_long_one_in_the_same_read() {
    let mut broker = Broker::stranger();
    broker.feed(&(128 * 1024 + 1_u32).to_be_bytes());
    assert!(broker.is_over_limit());

    let (mut broker, auth) = Broker::new();
    broker.send(PUBLISH, &format!(r#"{{"exchangeName":"e","message":"{}"}}"#, "m".repeat(200_000)));
    assert_eq!(broker.outcome(), "");
    broker.accept(auth);
    assert!(broker.outcome().starts_with("Publish("));
}

#[test]
fn each_limit_on_input_ends_the_session() {
    let new = SessionLimits::new();
    for limits in
        [new.with_max_frame(50), new.with_max_message(50), new.with_max_depth(3), new.with_max_buffered(9)]
    {
        let mut broker = Broker::logged_in(limits);
        (0..3).for_each(|_| broker.send(PUBLISH, r#"{"exchangeName":"e","message":[[]]}"#));
        assert!(broker.is_over_limit(), "{limits:?}");
    }
}

#[test]
fn the_login_expires_during_a_pause_and_nothing_is_delivered_afterwards() {
    let mut broker = Broker::stranger();
    broker.output.pause_reading();
    assert_eq!(broker.output.deadline(), Some(NOW * 2));
    broker.output.timed_out(NOW * 2);
    assert!(matches!(broker.receive(&[]), Err(Error::Silent)));
    assert!(broker.output.has_ended() && broker.output.deadline().is_none());
    let message: MessageDelivered<'_> = Object::new(r#"{"deliveryTag":"1"}"#).unwrap().deserialize().unwrap();
    assert!(broker.output.deliver(&message).is_err() && broker.output.transmit().is_empty());
}

#[test]
fn commands_beyond_the_limit_are_refused_but_messages_are_settled() {
    let mut broker = Broker::logged_in(SessionLimits::new().with_max_requests(1));
    let delete = r#"{"queueName":"q"}"#;
    broker.send(QUEUE_DELETE, delete);
    let Ok(Some(BrokerEvent::QueueDelete(first, _))) = broker.input.next(&mut broker.output) else {
        panic!()
    };
    assert_eq!((broker.output.fill().pending, broker.output.fill().stored_bytes), (1, delete.len()));
    broker.send(QUEUE_DELETE, delete);
    assert!(broker.outcome().contains("too many commands"));
    broker.send(ACK, r#"{"deliveryTag":"1"}"#);
    assert!(broker.outcome().starts_with("Ack("));
    broker.output.refuse(first, ERR_QUEUE_NOT_FOUND, "");
    assert_eq!(broker.output.fill().pending, 1);
}

#[test]
fn a_cancelled_consumer_makes_room_for_another() {
    let mut broker = Broker::logged_in(SessionLimits::new().with_max_subscriptions(1));
    // The last value is the error code of the application's answer.
    for (command, payload, is_admitted, code) in [
        (CONSUME, r#"{"queueName":"a"}"#, true, ""),
        (CONSUME, r#"{"queueName":"b"}"#, false, ""),
        (CONSUME, r#"{"queueName":" a"}"#, true, ""),
        (CANCEL, r#"{"consumerTag":"t"}"#, true, ERR_INTERNAL),
        (CONSUME, r#"{"queueName":"b"}"#, false, ""),
        (CANCEL, r#"{"consumerTag":"t"}"#, true, ERR_CONSUMER_NOT_FOUND),
        (CONSUME, r#"{"queueName":"b"}"#, true, ""),
        (CANCEL, r#"{"consumerTag":"t"}"#, true, ""),
        (CONSUME, r#"{"queueName":"c"}"#, true, ""),
        (QUEUE_DELETE, r#"{"queueName":"c"}"#, true, ERR_INTERNAL),
        (CONSUME, r#"{"queueName":"d"}"#, false, ""),
        (QUEUE_DELETE, r#"{"queueName":"c"}"#, true, ""),
        (CONSUME, r#"{"queueName":"d"}"#, true, ""),
    ] {
        broker.send(command, payload);
        let event = broker.input.next(&mut broker.output).unwrap();
        assert_eq!(event.is_some(), is_admitted, "{payload}");
        match event {
            Some(BrokerEvent::Consume(command, _)) => {
                let (queue_name, message) = Default::default();
                let response = ConsumeOk { consumer_tag: "t".into(), queue_name, prefetch_count: 1, message };
                broker.output.accept(command, &response);
            }
            Some(BrokerEvent::Cancel(command, _)) if code.is_empty() => {
                let (consumer_tag, queue_name, message) = Default::default();
                broker
                    .output
                    .accept(command, &CancelOk { consumer_tag, queue_name, cancelled: true, message });
            }
            Some(BrokerEvent::QueueDelete(command, _)) if code.is_empty() => {
                broker.output.accept(command, &QueueDeleteOk { queue_name: "c".into(), deleted: true });
            }
            Some(other) => other.refuse(&mut broker.output, code, ""),
            None => {}
        }
    }
}

#[test]
fn a_consumer_counts_from_its_command_and_ends_only_with_its_last_tag() {
    let consume = |broker: &mut Broker, queue: &str| {
        broker.send(CONSUME, &format!(r#"{{"queueName":"{queue}"}}"#));
        match broker.input.next(&mut broker.output).unwrap() {
            Some(BrokerEvent::Consume(command, _)) => Some(command),
            _ => None,
        }
    };
    let cancel_what_is_gone = |broker: &mut Broker| {
        broker.send(CANCEL, r#"{"consumerTag":"old"}"#);
        let event = broker.input.next(&mut broker.output).unwrap().unwrap();
        event.refuse(&mut broker.output, ERR_CONSUMER_NOT_FOUND, "");
    };
    let mut broker = Broker::logged_in(SessionLimits::new().with_max_subscriptions(1));
    for tag in ["old", "new"] {
        let command = consume(&mut broker, "a").unwrap();
        if tag == "old" {
            cancel_what_is_gone(&mut broker);
            assert!(consume(&mut broker, "b").is_none());
        }
        let (queue_name, message) = Default::default();
        let response = ConsumeOk { consumer_tag: tag.into(), queue_name, prefetch_count: 1, message };
        broker.output.accept(command, &response);
    }
    cancel_what_is_gone(&mut broker);
    assert!(consume(&mut broker, "b").is_none());
}

#[test]
fn only_a_cancel_with_the_exact_tag_makes_room() {
    let tags = ["t", " t", "t ", "\tt", "\u{feff}t"];
    for (tag, cancelled) in tags.into_iter().flat_map(|tag| tags.map(|cancelled| (tag, cancelled))) {
        let mut broker = Broker::logged_in(SessionLimits::new().with_max_subscriptions(1));
        broker.send(CONSUME, r#"{"queueName":"a"}"#);
        let Ok(Some(BrokerEvent::Consume(command, _))) = broker.input.next(&mut broker.output) else {
            panic!()
        };
        let (queue_name, message) = Default::default();
        let response = ConsumeOk { consumer_tag: tag.into(), queue_name, prefetch_count: 1, message };
        broker.output.accept(command, &response);

        broker.send(CANCEL, &serde_json::json!({"consumerTag": cancelled}).to_string());
        let cancel = broker.input.next(&mut broker.output).unwrap().unwrap();
        cancel.refuse(&mut broker.output, ERR_CONSUMER_NOT_FOUND, "");

        broker.send(CONSUME, r#"{"queueName":"b"}"#);
        let expected = if cancelled == tag { "Consume(" } else { "too many consumers" };
        assert!(broker.outcome().contains(expected), "{cancelled:?} for {tag:?}");
    }
}

#[test]
fn a_client_has_30_seconds_to_log_in_unless_the_timeout_is_zero() {
    for (login_timeout, seconds, is_ended) in
        [(None, 29, false), (None, 30, true), (Some(Duration::ZERO), 9999, false)]
    {
        let (mut input, mut output) = accept(Settings { connection_id: "c".into(), login_timeout }, NOW);
        output.timed_out(NOW + Duration::from_secs(seconds));
        assert_eq!(input.next(&mut output).is_err(), is_ended, "{login_timeout:?} after {seconds} s");
    }
}

#[test]
fn three_failed_logins_end_the_session() {
    for (max, code, expected) in [
        (None, ERR_AUTH_FAILED, 3),
        (Some(1), ERR_AUTH_FAILED, 1),
        (Some(0), ERR_AUTH_FAILED, 50),
        (None, ERR_AUTH_INTERNAL, 50),
    ] {
        let mut broker = Broker::stranger();
        if let Some(max) = max {
            broker.output.set_max_failed_logins(max);
        }
        broker.send(CONNECT, r#"{"clientName":"c"}"#);
        (0..50).for_each(|_| broker.send(AUTH, r#"{"username":"u","password":"p"}"#));
        let mut attempts = 0;
        while let Ok(Some(auth)) = broker.input.next(&mut broker.output) {
            auth.refuse(&mut broker.output, code, "");
            attempts += 1;
        }
        assert_eq!((attempts, broker.is_over_limit()), (expected, expected < 50));
        // The client gets each refusal.
        assert_eq!(String::from_utf8_lossy(&broker.output.transmit()).matches(code).count(), expected);
    }
}

#[test]
fn debug_escapes_the_request_id() {
    let mut broker = Broker::stranger();
    broker.send(CONNECT, r#"{"clientName":"c"}"#);
    let (payload, mut bytes) = (Object::new(r#"{"username":"u","password":"p"}"#).unwrap(), Vec::new());
    Command::new(AUTH, "\x1b[2J\n", payload).encode(&mut bytes, &LIMITS).unwrap();
    broker.feed(&bytes);
    assert!(broker.outcome().starts_with(r"Auth(AUTH \u{1b}[2J\n,"));
}

#[test]
fn a_length_alone_reserves_no_memory() {
    let mut broker = Broker::stranger();
    let space = broker.input.space().len();
    broker.receive(&(1u32 << 17).to_be_bytes()).unwrap();
    assert_eq!(broker.input.space().len(), space);
    broker.receive(&vec![b' '; space]).unwrap();
    broker.receive(&vec![b' '; space]).unwrap();
    assert!(broker.input.space().len() > space);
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
        let mut broker = Broker::stranger();
        assert!(broker.receive(&frame(text.as_bytes())).is_err(), "{text}");
        assert!(broker.output.transmit().is_empty());
    }
    let mut broker = Broker::stranger();
    let ignored = r#"{"version":1,"type":"RESPONSE","requestId":"r","success":true}"#;
    broker.receive(&frame(ignored.as_bytes())).unwrap();
    assert!(broker.output.transmit().is_empty());
}

proptest::proptest! {
    #[test]
    fn no_changed_byte_causes_a_panic(sample in 0..SAMPLES.len(), place: proptest::sample::Index, byte: u8) {
        let mut text = SAMPLES[sample].as_bytes().to_vec();
        text[place.index(SAMPLES[sample].len())] = byte;
        for mut broker in [Broker::stranger(), Broker::logged_in(SessionLimits::new())] {
            broker.feed(&frame(&text));
            let _ = broker.input.next(&mut broker.output);
        }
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
        let settings = Settings { connection_id: "c".into(), login_timeout: None };
        let (mut input, mut output) = accept(settings, NOW);
        let mut sent = Vec::new();
        for chunk in stream.chunks(1000) {
            codec_testkit::receive!(input, output, chunk, NOW);
            // Some recordings end with a deliberate error.
            while let Ok(Some(event)) = input.next(&mut output) {
                match event {
                    BrokerEvent::Auth(command, auth) if !session.starts_with("js-auth") => {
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
                        code.starts_with("ERR_INVALID") && code != ERR_INVALID_DELIVERY_TAG
                            || [ERR_MISSING_MESSAGE, ERR_AUTH_REQUIRED].contains(&&**code)
                    });
                    assert!(!is_ours, "{name} {request_id}: the official broker answers {expected:?}");
                }
                // The official broker accepts this message, although it is too long to deliver.
                Some(ERR_PUBLISH_FAILED) if session == "js-size-limit" => assert_eq!(*expected, None),
                code => assert_eq!(code, expected.as_deref(), "{name} {request_id}"),
            }
            compared += 1;
        }
    }
    assert!(compared > 100, "only {compared} responses in {}", folder.display());
}
