//! Values of fields.

use crate::{decodes, encoded, error, frame, whole};
use codec_common::FieldRef;
use fila_codec::inspect::{self, Visitor};
use fila_codec::message::*;
use fila_codec::types::*;
use fila_codec::{Capabilities, Opcode, Validate};
use std::ops::Range;

#[test]
fn refuses_a_bool_other_than_0_or_1() {
    assert_eq!(error(0xDB, &[0, 0, 0, 0, 0, 0, 0, 1, 2]).reason().name(), "bad_bool");
    assert_eq!(error(0x01, &[0, 1, 7, 0, 0, 0, 1]).reason().name(), "bad_presence");
}

#[test]
fn text_must_be_utf8() {
    assert_eq!(error(0x13, b"\0\x02a\xFF").reason().name(), "utf8");
    for id in ["", "\0", "\u{FEFF}", "\u{10FFFF}"] {
        let bytes = encoded(ConsumeOk { consumer_id: id.into() });
        let (Message::ConsumeOk(ok), _) = whole(&bytes).decode().unwrap() else { panic!() };
        assert_eq!(ok.consumer_id, id);
    }
}

#[test]
fn maps_keep_their_order_and_repeated_keys() {
    let body = b"\x0C\0\0\0\x03\0\x01k\0\x01a\0\x01b\0\x01c\0\x01k\0\x01d";
    let Message::Error(error) = decodes(0xFE, body) else { panic!() };
    let keys: Vec<_> = error.metadata.iter().map(|(key, value)| format!("{key}{value}")).collect();
    assert_eq!(keys, ["ka", "bc", "kd"]);
    assert_eq!(error.metadata.get("k").unwrap(), "d");
    assert_eq!(&encoded(error)[10..], body);
}

#[test]
fn keeps_unknown_values() {
    let Message::AckResult(result) = decodes(0x18, &[0, 0, 0, 2, 0x42, 0xFF]) else { panic!() };
    assert_eq!(result.results.iter().collect::<Vec<_>>(), [ErrorCode(0x42), ErrorCode::InternalError]);
    // Codes that the specification does not expect in these messages.
    let Message::Error(error) = decodes(0xFE, &[0; 5]) else { panic!() };
    assert!(error.error_code.is_ok());
    let Message::UpdateQueueResult(result) = decodes(0xDE, &[0x1A]) else { panic!() };
    assert_eq!(result.error_code, ErrorCode::ImmutableSetting);
    // Any UUID, and fields that contradict each other.
    let item = [&[0, 0, 0, 1, 0x13][..], &[0xFF; 16], &[1, 0, 0]].concat();
    let Message::EnqueueResult(result) = decodes(0x11, &item) else { panic!() };
    assert_eq!(&encoded(result)[10..], item);
    // An unknown kind with a name.
    let parts = [KeyPart { kind: KeyKind(9), name: "x".into() }];
    let Message::CreateQueue(zeros) = decodes(0xFD, &[0; 61]) else { panic!() };
    let queue = CreateQueue { dedup_key: parts[..].into(), ..zeros };
    let bytes = encoded(queue);
    let (decoded, _) = whole(&bytes).decode().unwrap();
    assert_eq!(decoded, queue.into());
    assert_eq!(queue.validate().unwrap_err().to_string(), "dedup_key[0].kind is unknown");
}

#[test]
fn returns_the_bytes_after_the_last_field() {
    let (message, trailing) = Message::decode(Opcode::LIST_QUEUES, &[1, 2, 3]).unwrap();
    assert_eq!((message, trailing), (Message::ListQueues(ListQueues {}), &[1, 2, 3][..]));
}

#[test]
fn reads_the_error_code_of_an_incomplete_reply() {
    let bytes = frame(0xE2, &[0x18]);
    let operation = whole(&bytes);
    let error = operation.decode().unwrap_err();
    assert_eq!(error.to_string(), "fila ThrottleSummary.name at byte 11: needs 2 more bytes, 0 left");
    assert_eq!(operation.error_code(), Some(ErrorCode::ThrottleNotFound));
    assert_eq!(whole(&frame(0x18, &[0, 0, 0, 0])).error_code(), None);
}

#[test]
fn debug_shows_no_payloads_and_no_secrets() {
    let key = CreateApiKeyResult {
        error_code: ErrorCode::Ok,
        key_id: "id".into(),
        key: Secret("s3cret".into()),
        is_superadmin: false,
    };
    let bytes = encoded(key);
    let texts = format!("{key:?} {:?} {:?}", Message::from(key), whole(&bytes));
    assert!(!texts.contains("s3cret") && texts.contains("<redacted>"), "{texts}");
    let bytes = encoded(Message::Unknown { opcode: Opcode(0x42), body: b"payload"[..].into() });
    assert!(!format!("{:?} {:?}", whole(&bytes), whole(&bytes).decode()).contains("112"));
}

#[test]
#[cfg(feature = "alloc")]
fn debug_of_an_owned_message_shows_no_payload() {
    let delivered = DeliveredMessage { payload: b"s3cret"[..].into(), ..Default::default() };
    assert!(!format!("{:?}", fila_codec::OwnedMessage::from(delivered)).contains("s3cret"));
}

#[test]
fn validate_reports_all_problems() {
    let problems = |message: Message<'_>| {
        let mut found = Vec::new();
        message.problems(&mut |problem| found.push(format!("{problem}: {}", problem.code)));
        found
    };
    let Message::CreateQueue(zeros) = decodes(0xFD, &[0; 61]) else { panic!() };
    assert_eq!(problems(zeros.into()), [""; 0]);
    // The server's default can be exponential.
    assert_eq!(problems(CreateQueue { backoff_max_ms: 1, ..zeros }.into()), [""; 0]);
    let parts = [KeyPart::header("tenant"), KeyPart::unnamed(KeyKind::PayloadHash)];
    let queue = CreateQueue {
        name: "a.dlq".into(),
        ordering_key: parts[..].into(),
        dedup_key: parts[..].into(),
        backoff: Backoff::Fixed,
        backoff_max_ms: 1,
        reclaim_grace_ms: 1,
        ..zeros
    };
    assert_eq!(
        problems(queue.into()),
        [
            "ordering_key must be empty unless ordering = 2: InvalidFrame",
            "backoff_max_ms is for backoff = 3 only: InvalidFrame",
            "reclaim_grace_ms is for delivery_durability = 1 only: InvalidFrame",
            "ordering_key[1].kind is for deduplication keys only: InvalidFrame",
            "name ends in .dlq: ReservedQueueName",
        ]
    );
    let permissions = [Permission { kind: "read".into(), pattern: "*".into() }];
    let acl = SetAcl { key_id: "k".into(), permissions: permissions[..].into() };
    let rule = "permissions[0].kind must be produce, consume or admin: InvalidConfigValue";
    assert_eq!(problems(acl.into()), [rule]);
    let body = [b"\0\x01q\0\0\0\0\0\x02", &[0; 14][..]].concat();
    let consume = decodes(0x12, &body);
    assert_eq!(
        problems(consume),
        [
            "throttles[0].name is empty: InvalidThrottle",
            "throttles[0].limits needs at least 1: InvalidThrottle",
            "throttles[1].name is empty: InvalidThrottle",
            "throttles[1].limits needs at least 1: InvalidThrottle",
            "throttles[1].name is used twice: InvalidThrottle",
        ]
    );
}

#[test]
fn inspect_reports_the_bytes_of_every_field() {
    struct Spans(Vec<(&'static str, Range<usize>, Option<usize>)>);
    impl Visitor for Spans {
        fn value(&mut self, at: FieldRef, span: Range<usize>, value: inspect::Value<'_>) {
            let secret = if let inspect::Value::Secret(len) = value { Some(len) } else { None };
            self.0.push((at.field, span, secret));
        }
    }
    let walk = |bytes: &[u8]| {
        let mut spans = Spans(Vec::new());
        Opcode(bytes[4]).shape().inspect(&bytes[10..], &mut spans).unwrap();
        spans.0
    };
    let hello = Handshake {
        protocol_version: 1,
        api_key: Some(Secret("s3cret".into())),
        client_capabilities: Capabilities::empty(),
    };
    assert_eq!(
        walk(&encoded(hello)),
        [
            ("protocol_version", 10..12, None),
            ("api_key", 12..21, Some(6)),
            ("client_capabilities", 21..25, None),
        ]
    );
    let items =
        [NackItem { queue: "q".into(), message_id: Uuid::nil(), error: "".into(), retry_after_ms: Some(9) }];
    let spans = walk(&encoded(Nack { items: items[..].into() }));
    assert_eq!(spans.last(), Some(&("retry_after_ms", 35..44, None)));
}

#[test]
fn validate_reports_fields_that_contradict_each_other() {
    let problems = |message: Message<'_>| {
        let mut found = Vec::new();
        message.problems(&mut |problem| found.push(problem.to_string()));
        found
    };
    let Message::UpdateQueue(unchanged) = decodes(0xDF, &[0; 21]) else { panic!() };
    let update = UpdateQueue { backoff_max_ms: Some(1), reclaim_grace_ms: Some(1), ..unchanged };
    assert_eq!(problems(update.into()), [""; 0]);
    let fixed = UpdateQueue { backoff: Some(Backoff::Fixed), ..update };
    assert_eq!(problems(fixed.into()), ["backoff_max_ms is for backoff = 3 only"]);
    let durability = Some(DeliveryDurability::Committed);
    let committed = UpdateQueue { delivery_durability: durability, ..update };
    assert_eq!(problems(committed.into()), ["reclaim_grace_ms is for delivery_durability = 1 only"]);

    let values = [Str::new("tenant")];
    let keyed =
        GetThrottleBucket { name: "t".into(), bucket_kind: BucketKind::Keyed, values: values[..].into() };
    assert_eq!(problems(keyed.into()), [""; 0]);
    let shared = GetThrottleBucket { bucket_kind: BucketKind::Shared, ..keyed };
    assert_eq!(problems(shared.into()), ["values must be empty for bucket_kind = 1"]);
}

#[test]
fn validate_finds_repeated_throttles() {
    let limits = [ThrottleLimit { max_deliveries: 1, window_ms: 1 }];
    let names: Vec<_> = (0..1449).map(|number| number.to_string()).collect();
    let throttle = |name| Throttle {
        name: Str::new(name),
        key: Key::default(),
        when_key_missing: WhenThrottleKeyMissing(0),
        limits: limits[..].into(),
    };
    for count in [15, 16, 64, 65, 1000, 1449] {
        let mut throttles: Vec<_> = names[..count].iter().map(|name| throttle(name)).collect();
        throttles.push(throttles[count - 2]);
        let consume = Consume { queue: "q".into(), credit: 0, throttles: throttles[..count].into() };
        assert_eq!(consume.validate(), Ok(()), "{count}");
        let consume = Consume { throttles: throttles[..].into(), ..consume };
        let rule = format!("throttles[{count}].name is used twice");
        assert_eq!(consume.validate().unwrap_err().to_string(), rule);
    }
}

// If each comparison of names decoded the earlier throttles again, this would take a quarter of an hour.
#[test]
#[ignore = "slow: cargo xtask test --only long"]
fn slow_validate_reads_long_throttles_once() {
    let long = [&b"\0\x01a\0\0\xFF\xFF"[..], &[0; 3 * 65_535 + 1]].concat();
    let short = b"\0\x01b\0\0\0\0\0";
    let body = [&b"\0\x01q\0\0\0\0\xFF\xFF"[..], &long.repeat(64), &short.repeat(65_535 - 64)].concat();
    let mut repeated = 0;
    decodes(0x12, &body).problems(&mut |problem| repeated += usize::from(problem.rule == "is used twice"));
    assert_eq!(repeated, 65_535 - 2);
}

/// Returns all problems of a message.
fn problems(message: impl Into<Message<'static>>) -> String {
    let mut problems = String::new();
    message.into().problems(&mut |problem| problems += &format!("{problem}; "));
    problems
}

fn redrive(reclassify: Reclassify) -> Redrive<'static> {
    Redrive { dlq_queue: "orders.dlq".into(), count: 0, reclassify }
}

#[test]
fn validates_a_redrive() {
    for known in Reclassify::ALL {
        assert_eq!(problems(redrive(*known)), "");
    }
    assert_eq!(problems(redrive(Reclassify(3))), "reclassify is unknown; ");
    assert_eq!(redrive(Reclassify(3)).validate().unwrap_err().to_string(), "reclassify is unknown");
}

#[test]
fn validates_a_change_of_rebalancing() {
    let set = |mode, pause_ms| problems(SetRebalancing { mode, pause_ms });
    assert_eq!(
        set(Rebalancing::Paused, 1) + &set(Rebalancing::Enabled, 0) + &set(Rebalancing::Disabled, 0),
        ""
    );
    assert_eq!(set(Rebalancing::Paused, 0), "pause_ms is zero although mode = 1; ");
    assert_eq!(set(Rebalancing::Enabled, 1), "pause_ms must be zero unless mode = 1; ");
    assert_eq!(set(Rebalancing(3), 1), "mode is unknown; ");
}

#[test]
fn validates_a_handshake() {
    let hello = |protocol_version| Handshake {
        protocol_version,
        api_key: None,
        client_capabilities: Capabilities::empty(),
    };
    assert_eq!(problems(hello(1)), "");
    assert_eq!(problems(hello(0)), "protocol_version must be at least 1; ");
}
