//! Ending, reconnecting, credit, limits and timers.

use super::{Client, SECOND, START, delivery, hello};
use crate::{deployed, operations, specified};
use codec_testkit::fila::vectors;
use fila_codec::message::{self, *};
use fila_codec::session::client::{NackOptions, Settings, Unsettled};
use fila_codec::session::{Error, Refusal, server};
use fila_codec::{ErrorCode, Layout, Opcode, RequestId, Uuid};
use std::time::Duration;

pub(super) const NOTHING: [&str; 0] = [];

pub(super) fn consume() -> Consume<'static> {
    Consume { queue: "orders".into(), credit: 5, ..Default::default() }
}

/// A client whose subscription 1 has received the messages 1 to `N`.
pub(super) fn consumer<const N: usize>() -> (Client, [Unsettled; N]) {
    let mut client = Client::connected(0);
    client.output.send(&consume()).unwrap();
    client.sent();
    client.receive(&specified(ConsumeOk::default(), 1)).unwrap();
    client.answer(&delivery(1, &(1..=N as u128).collect::<Vec<_>>()));
    let messages = std::mem::take(&mut client.unsettled).try_into().unwrap();
    (client, messages)
}

pub(super) fn deployed_client(max_frame_size: u32) -> Client {
    let mut client = Client::new(Settings::default());
    assert_eq!(client.output.layout(), None);
    client.sent();
    client.answer(&deployed(deployed::HandshakeOk { negotiated_version: 1, node_id: 0, max_frame_size }, 0));
    assert_eq!(client.output.layout(), Some(Layout::DEPLOYED));
    client
}

impl Client {
    pub(super) fn answer(&mut self, bytes: &[u8]) -> Vec<String> {
        self.receive(bytes).unwrap();
        self.take().unwrap();
        self.events()
    }

    pub(super) fn enqueue(&mut self, len: usize) -> Result<RequestId, Error> {
        let payload = vec![0; len];
        let message = EnqueueMessage { payload: payload[..].into(), ..Default::default() };
        self.output.send(&Enqueue { messages: [message][..].into() })
    }

    pub(super) fn fill(&self) -> [usize; 3] {
        let fill = self.output.fill();
        [fill.pending, fill.stored_bytes, fill.unsent_bytes]
    }
}

pub(super) fn error(error_code: ErrorCode, id: u32) -> Vec<u8> {
    specified(message::Error { error_code, ..Default::default() }, id)
}

pub(super) fn credit(additional_credit: u32) -> Vec<u8> {
    specified(Credit { additional_credit }, 1)
}

pub(super) fn not_settled(id: u128) -> String {
    format!("NotSettled({}, None)", Uuid::from_u128(id))
}

#[test]
fn an_early_disconnect_waits_for_the_handshake_and_the_answers() {
    let mut client = Client::new(Settings::default());
    client.enqueue(1).unwrap();
    client.output.disconnect();
    assert!(client.enqueue(1).is_err_and(|error| !error.is_fatal()));
    assert_eq!(client.sent_opcodes(), ["0 0x01 Handshake"]);
    assert_eq!(client.answer(&hello(0)), ["connected"]);
    assert_eq!(client.sent_opcodes(), ["1 0x10 Enqueue", "0 0x05 Disconnect"]);
    assert!(!client.output.has_ended());
    let results = [EnqueueItemResult::default()];
    assert_eq!(
        client.answer(&specified(EnqueueResult { results: results[..].into(), ..Default::default() }, 1)),
        ["1: 0x11 EnqueueResult", "Disconnected"]
    );
    assert!(client.output.has_ended() && client.output.deadline().is_none());
}

#[test]
fn a_disconnect_waits_for_the_last_acknowledgement_and_nothing_follows_it() {
    let (mut client, [first, second]) = consumer();
    client.output.ack(first);
    client.output.disconnect();
    client.output.disconnect();
    assert!(!client.output.can_settle(&second));
    client.output.ack(second);
    assert_eq!(
        client.answer(&[delivery(1, &[3]), specified(Ping {}, 0x8000_0001)].concat()),
        [not_settled(2)]
    );
    assert_eq!(client.sent_opcodes(), ["2 0x17 Ack", "0 0x05 Disconnect"]);
    assert_eq!(
        client.answer(&specified(AckResult { results: [ErrorCode::Ok][..].into() }, 2)),
        ["Disconnected"]
    );
}

#[test]
fn an_idle_client_is_disconnected_once_it_has_transmitted() {
    let mut client = Client::connected(0);
    client.output.disconnect();
    assert_eq!(client.answer(&[]), NOTHING);
    client.sent();
    assert_eq!(client.output.deadline(), Some(START));
    assert_eq!(client.answer(&[]), ["Disconnected"]);
}

#[test]
fn requests_leave_in_the_order_of_the_calls() {
    let (mut client, [first, second, third]) = consumer();
    client.output.ack(first);
    client.output.ack(second);
    client.output.send(&GetStats::default()).unwrap();
    client.output.nack(third, "");
    client.output.cancel(RequestId(1));
    assert_eq!(
        client.sent_opcodes(),
        ["2 0x17 Ack", "1 0x15 Credit", "3 0xf9 GetStats", "4 0x19 Nack", "1 0x16 CancelConsume"]
    );
}

#[test]
fn rejections_share_frames_of_a_limited_length_and_do_not_fill_the_session() {
    let (mut client, messages) = consumer::<2000>();
    messages.into_iter().for_each(|message| client.output.nack(message, &"x".repeat(1000)));
    assert_eq!(client.output.fill().pending, 8);
    client.enqueue(1).unwrap();
    assert_eq!(client.answer(&specified(NackResult::default(), 2))[0], not_settled(1), "a result is missing");
}

#[test]
fn settling_by_a_request_returns_credit_once() {
    let (mut client, [first, second]) = consumer();
    assert_eq!((first.queue(), first.id().as_u128(), first.subscription().0), ("orders", 1, 1));
    let item = NackItem { message_id: first.id(), retry_after_ms: Some(5), ..Default::default() };
    client.output.send(&Nack { items: [item; 2][..].into() }).unwrap();
    assert!(client.sent().ends_with(&credit(1)));
    client
        .output
        .send(&Ack { items: [AckItem { message_id: second.id(), ..Default::default() }][..].into() })
        .unwrap();
    assert!(client.sent().ends_with(&credit(1)));
    client.output.ack(second);
    client.output.grant(RequestId(1), 0);
    client.output.grant(RequestId(9), 1);
    assert_eq!(client.sent_opcodes(), ["4 0x17 Ack"]);
}

#[test]
fn each_delivery_of_a_message_returns_its_credit() {
    let (mut client, [first]) = consumer();
    client.answer(&delivery(1, &[1]));
    client.output.ack(first);
    client.output.ack(client.unsettled.remove(0));
    assert!(client.sent().ends_with(&credit(2)));
}

#[test]
fn a_full_session_can_extend_a_lease_delay_a_retry_and_report_an_acknowledgement() {
    let (mut client, [first, second]) = consumer();
    while client.enqueue(1).is_ok() {}
    client.sent();
    let (queue, message_id) = ("orders".into(), first.id());
    let id = client.output.extend_lease(&first, SECOND).unwrap();
    let items = [ExtendLeaseItem { queue, message_id, extend_by_ms: 1000 }];
    assert_eq!(client.sent(), specified(ExtendLease { items: items[..].into() }, id.0));
    let id = client.output.nack_with(&first, NackOptions::new("busy").retry_after(SECOND * 2)).unwrap();
    let items = [NackItem { queue, message_id, error: "busy".into(), retry_after_ms: Some(2000) }];
    assert_eq!(client.sent(), [specified(Nack { items: items[..].into() }, id.0), credit(1)].concat());
    let id = client.output.ack_with_result(&second).unwrap();
    assert_eq!(client.sent_opcodes(), ["7 0x17 Ack", "1 0x15 Credit"]);
    let result = specified(AckResult { results: [ErrorCode::Ok][..].into() }, id.0);
    assert_eq!(client.answer(&result), ["7: 0x18 AckResult"]);
}

#[test]
fn a_message_of_another_session_is_settled_without_credit() {
    let ((_, [old]), (mut client, [_new])) = (consumer(), consumer());
    client.output.ack(old);
    assert_eq!(client.sent_opcodes(), ["2 0x17 Ack"]);
}

#[test]
fn a_subscription_survives_exhausted_credit_and_unknown_opcodes() {
    let (mut client, []) = consumer();
    assert_eq!(client.answer(&error(ErrorCode::CreditExhausted, 1)), ["1: CreditExhausted "]);
    assert_eq!(
        client.answer(&specified(Message::Unknown { opcode: Opcode(0x42), body: b"?"[..].into() }, 1)),
        NOTHING
    );
    client.output.grant(RequestId(1), 7);
    assert_eq!(client.sent(), credit(7));
    assert_eq!(client.answer(&delivery(1, &[1])).len(), 1);
    client.answer(&error(ErrorCode::InternalError, 1));
    assert_eq!(client.sent_opcodes(), ["1 0x16 CancelConsume"]);
}

#[test]
fn sends_only_messages_that_it_could_receive() {
    let (mut client, []) = consumer();
    assert!(matches!(client.enqueue(64 << 20), Err(Error::Encode(_))));
    client.output.set_limits(client.output.limits().with_max_message(1000));
    // 256 bytes are reserved, and an empty message has 12.
    assert_eq!([client.enqueue(732).is_ok(), client.enqueue(733).is_ok()], [true, false]);
    assert_eq!(client.answer(&delivery(1, &[1; 10])).len(), 10);
    assert!(client.receive(&delivery(1, &[1; 20])).unwrap_err().is_fatal());

    let (mut client, []) = consumer();
    client.output.set_limits(client.output.limits().with_max_message(66 << 20));
    client.enqueue(65 << 20).unwrap();
    assert!(client.output.is_full());
    assert_eq!(client.receive(&(65_u32 << 20).to_be_bytes()), Ok(()));
}

#[test]
fn stored_bytes_are_visible_and_limited() {
    let mut client = Client::new(Settings::default());
    client.output.set_max_stored_bytes(200);
    assert_eq!([84; 3].map(|len| client.enqueue(len).err()), [None, None, Some(Error::Full)]);
    assert_eq!(client.fill(), [2, 200, 17]);
    let mut buffer = client.sent();
    client.answer(&hello(0));
    assert_eq!(client.fill(), [2, 220, 220]);
    client.output.transmit_into(&mut buffer);
    assert_eq!((buffer.len(), client.fill(), client.output.is_full()), (237, [2, 0, 0], false));
}

#[test]
fn a_request_times_out_while_bytes_keep_arriving() {
    let mut client = Client::connected(0);
    client.enqueue(1).unwrap();
    for second in 0..=30 {
        assert_eq!(client.events(), NOTHING);
        client.receive_at(&specified(Ping {}, 0x8000_0001), START + SECOND * second).unwrap();
    }
    assert_eq!(client.events(), ["Unanswered(RequestId(1))"]);
}

#[test]
fn a_timeout_of_zero_means_never() {
    let mut client = Client::new(Settings {
        timeout: Duration::ZERO,
        ping_interval: Duration::ZERO,
        ..Settings::default()
    });
    client.enqueue(1).unwrap();
    client.output.timed_out(START * 100);
    assert_eq!(client.answer(&hello(0)), ["connected"]);
    client.output.timed_out(Duration::MAX);
    assert!(client.answer(&[]).is_empty() && client.output.deadline().is_none());
}

#[test]
fn open_requests_are_reported_before_the_server_disconnects() {
    let (mut client, [message]) = consumer();
    client.enqueue(1).unwrap();
    client.output.ack(message);
    assert_eq!(
        client.answer(&specified(Disconnect {}, 0)),
        ["Unanswered(RequestId(2))", &not_settled(1), "Disconnected"]
    );
}

#[test]
fn reads_nothing_after_the_end_of_the_session() {
    let (mut client, [_message]) = consumer();
    let bytes = [specified(Disconnect {}, 0), delivery(1, &[2]), error(ErrorCode::InternalError, 0)].concat();
    assert_eq!(client.answer(&bytes), ["Disconnected"]);
    assert!(client.output.has_ended());
}

#[test]
fn a_reconnect_restores_subscriptions_and_repeats_nothing_else() {
    let (mut client, [old]) = consumer();
    let sent = client.enqueue(1).unwrap();
    client.sent();
    let unsent = client.enqueue(1).unwrap();
    client.input.reconnect(START, &mut client.output);
    let waiting = client.enqueue(1).unwrap();
    client.input.reconnect(START, &mut client.output);
    assert_eq!(client.answer(&[]), [sent, unsent, waiting].map(|id| format!("Unanswered({id:?})")));
    assert_eq!([sent, unsent, waiting].map(|id| client.output.was_never_sent(id)), [false, true, true]);
    assert_eq!(client.sent_opcodes(), ["0 0x01 Handshake"]);
    client.answer(&hello(0));
    assert_eq!(client.sent(), specified(consume(), 1));
    assert_eq!(client.answer(&specified(ConsumeOk::default(), 1)), NOTHING);
    assert_eq!(client.answer(&delivery(1, &[1])).len(), 1);
    client.output.ack(old);
    assert_eq!(client.sent_opcodes(), ["5 0x17 Ack"]);
}

#[test]
fn a_key_that_cannot_be_sent_ends_the_session() {
    let mut client = Client::new(Settings { api_key: Some("k".repeat(70_000)), ..Settings::default() });
    assert!(!client.output.has_ended());
    assert!(client.answer(&[])[0].starts_with("refused: InvalidFrame"));
    assert!(client.output.has_ended() && client.sent().is_empty());
}

#[test]
fn a_refusal_outlives_its_buffer() {
    fn refused(text: &str) -> Result<(), Box<dyn std::error::Error + Send + Sync>> {
        Err(message::Error { error_code: ErrorCode::Forbidden, message: text.into(), ..Default::default() })?
    }
    let refusal = refused("no").unwrap_err().downcast::<Refusal>().unwrap();
    assert_eq!((refusal.code(), &*refusal.to_string()), (ErrorCode::Forbidden, "Forbidden: no"));
}

#[test]
fn a_deployed_server_gets_a_delay_of_zero_but_no_field_is_dropped() {
    let (mut client, plain) = (deployed_client(16), EnqueueMessage::default());
    let mut send = |message| client.output.send(&Enqueue { messages: [message][..].into() });
    send(EnqueueMessage { fairness_key: Some("a".into()), ..plain }).unwrap_err();
    send(EnqueueMessage { weight: Some(2), ..plain }).unwrap_err();
    send(EnqueueMessage { idempotency_key: Some("a".into()), ..plain }).unwrap_err();
    send(EnqueueMessage { delay_ms: Some(0), ..plain }).unwrap();
    let (_, [message]) = consumer();
    client.output.nack_with(&message, NackOptions::new("").retry_after(SECOND)).unwrap_err();
    client.output.send(&CreateQueue { backoff_max_ms: 1, ..Default::default() }).unwrap_err();
    let mut lengths = Vec::new();
    operations(&client.sent(), |operation| lengths.push(operation.body().len()));
    assert_eq!(lengths, [10, 2]);
}

// A server session reads each recorded request, and a client session must write the same bytes and read the recorded answer.
#[test]
fn replays_the_official_command_line() {
    let mut count = 0;
    for (name, requests) in vectors::recorded() {
        let Some(name) = name.strip_suffix(".c2s").filter(|name| name.starts_with("cli-")) else { continue };
        let mut client = Client::new(Settings::default());
        client.sent();
        // The recorded requests have the id 2.
        let unused = client.output.send(&consume()).unwrap();
        client.output.cancel(unused);
        let (mut input, mut output) = server::accept(server::Settings::default(), START);
        codec_testkit::receive!(input, output, requests, START);
        while let Some(event) = input.next(&mut output).unwrap() {
            use server::ServerEvent as Event;
            match event {
                Event::Connect(request, _) => output.welcome(request),
                Event::CreateQueue(_, request) => _ = client.output.send(&request).unwrap(),
                Event::DeleteQueue(_, request) => _ = client.output.send(&request).unwrap(),
                Event::GetStats(_, request) => _ = client.output.send(&request).unwrap(),
                Event::ListQueues(_, request) => _ = client.output.send(&request).unwrap(),
                Event::GetConfig(_, request) => _ = client.output.send(&request).unwrap(),
                Event::SetConfig(_, request) => _ = client.output.send(&request).unwrap(),
                Event::ListConfig(_, request) => _ = client.output.send(&request).unwrap(),
                Event::Redrive(_, request) => _ = client.output.send(&request).unwrap(),
                Event::Disconnect => client.output.disconnect(),
                other => panic!("{name}: {other:?}"),
            }
        }
        let events = client.answer(&vectors::recording(&format!("{name}.s2c")));
        assert!(events[1].starts_with("2: ") && !events[1].contains("InvalidFrame"), "{name}: {events:?}");
        assert_eq!(client.sent(), requests[13..], "{name}");
        count += 1;
    }
    assert_eq!(count, 11);
}

#[test]
fn a_disconnect_that_cannot_be_written_ends_with_an_error() {
    let mut client = Client::connected(0);
    client.output.disconnect();
    for _ in 0..2 {
        client.output.timed_out(client.output.deadline().unwrap());
    }
    assert_eq!(client.take(), Err(Error::Silent));
}

#[test]
fn a_disconnect_restores_no_subscription() {
    let (mut client, [_]) = consumer();
    client.input.reconnect(START, &mut client.output);
    client.output.disconnect();
    client.answer(&hello(0));
    assert_eq!(client.sent_opcodes(), ["0 0x01 Handshake", "0 0x05 Disconnect"]);
}

#[test]
fn a_full_session_has_a_limited_reserve_for_settlements_and_pongs() {
    let mut client = Client::connected(0);
    client.output.set_max_stored_bytes(1);
    let reason = "x".repeat(65_535);
    let items = [NackItem { error: reason.as_str().into(), ..Default::default() }];
    assert_eq!((0..70).filter(|_| client.output.send(&Nack { items: items[..].into() }).is_ok()).count(), 64);
    let fill = client.fill();
    client.answer(&specified(Ping {}, 0x8000_0001));
    assert_eq!(client.fill(), fill);
}
