//! Oracles for control messages in BER and JSON, and for events between brokers.

use super::super::{points_at_the_fault, show, show_error};
use super::{decode, each_frame};
use crate::alloc_count;
use crate::generate::control;
use bmq_codec::build::{RecoveryBuilder, StorageBuilder, cluster_state_event, replication_receipt_event};
use bmq_codec::interbroker::NewClusterStateRecord;
use bmq_codec::schema::{
    AdminCommand, AuthenticationMessage, ClusterMessage, ControlMessage, ElectorMessage, NegotiationMessage,
    Schema, Style,
};
use bmq_codec::{Body, EncodingType, Event, EventHeader, EventType, Features, SchemaMessage};

/// Checks that a message stays the same after encoding and decoding, in both encodings.
macro_rules! laws {
    ($message:expr, $type:ident) => {{
        let message = $message;
        show(message);
        let ber = message.to_ber().expect("BER carries every value");
        assert_eq!($type::from_ber(&ber).as_ref(), Ok(message), "from BER");
        let mut space = Vec::new();
        match message.to_json() {
            Ok(json) => {
                let again = $type::from_json(json.as_bytes(), &mut space).expect("what is written is read");
                assert_eq!(again, *message, "from JSON");
                assert_eq!(again.to_ber().as_ref(), Ok(&ber), "BER of JSON");
                assert!(serde_json::from_str::<serde_json::Value>(&json).expect("it is JSON").is_object());
            }
            Err(error) => {
                show_error(&error);
                assert_eq!(error.reason().name(), "utf8", "{error}");
            }
        }
        let style = Style::ShownWithSecrets;
        let shown = message.to_json_styled(style).expect("every value can be shown");
        let again = $type::from_json_styled(shown.as_bytes(), style, &mut space);
        assert_eq!(again, Ok(*message), "from what is shown");
    }};
}

/// Reads all types of messages from the bytes.
macro_rules! each_type {
    ($body:expr, $encoding:ident) => {{
        each_type! {
            $body, $encoding;
            ControlMessage NegotiationMessage AuthenticationMessage ElectorMessage ClusterMessage
        }
    }};
    ($body:expr, ber; $($type:ident)*) => {$(
        match alloc_count::none("decoding a message", || $type::from_ber($body)) {
            Ok(message) => laws!(&message, $type),
            Err(error) => refused(&error, $body),
        }
    )*};
    ($body:expr, json; $($type:ident)*) => {$({
        let mut space = Vec::new();
        // The converted message and the current string may both have grown to twice their length.
        let limit = 8 * $body.len() + 1024;
        match alloc_count::at_most("converting a message", limit, || $type::from_json($body, &mut space)) {
            Ok(message) => laws!(&message, $type),
            Err(error) => refused(&error, $body),
        }
    })*};
}

fn refused(error: &bmq_codec::DecodeError, body: &[u8]) {
    decode::fault(error, body.len());
    points_at_the_fault(error, body);
}

/// Calls `check` with all of the bytes, and with the body of each event.
fn bodies(data: &[u8], check: &mut dyn FnMut(&[u8])) {
    check(data);
    each_frame(data, &mut |frame| {
        if let Ok(event) = frame.decode() {
            check(event.body_bytes());
        }
    });
}

/// Checks decoding any bytes as BER.
///
/// # Panics
/// Panics if a check fails.
pub fn bmq_ber(data: &[u8]) {
    bodies(data, &mut |body| each_type!(body, ber));
}

/// Checks decoding any bytes as JSON, as the inside of a JSON string, and as the text of features.
///
/// # Panics
/// Panics if a check fails.
pub fn bmq_control_json(data: &[u8]) {
    bodies(data, &mut |body| each_type!(body, json));
    if let Ok(text) = std::str::from_utf8(data) {
        escapes(text);
        alloc_count::none("features", || {
            let features = Features::new(text);
            show(&features.encoding());
            for field in features.fields() {
                match field {
                    Ok(field) => {
                        assert!(!field.name().is_empty());
                        assert!(field.values().all(|value| !value.is_empty()));
                    }
                    Err(error) => assert!(error.offset() <= text.len(), "{error}"),
                }
            }
        });
    }
}

/// Checks that each string which serde_json reads gives the same text in a control message.
fn escapes(inside: &str) {
    let string = format!(r#""{inside}""#);
    let Ok(text) = serde_json::from_str::<String>(&string) else { return };
    let json = format!(r#"{{"rId":1,"adminCommand":{{"command":{string}}}}}"#);
    let expected = ControlMessage::new(1, AdminCommand { command: text.as_str().into() });
    assert_eq!(
        ControlMessage::from_json(json.as_bytes(), &mut Vec::new()),
        Ok(expected),
        "the text of {string}"
    );
}

/// Generates control messages, and checks them in events of both encodings.
///
/// # Panics
/// Panics if a check fails.
pub fn bmq_control_roundtrip(data: &[u8]) {
    control::each_message(data, &mut |message| {
        match message {
            SchemaMessage::Control(message) => laws!(message, ControlMessage),
            SchemaMessage::Negotiation(message) => laws!(message, NegotiationMessage),
            SchemaMessage::Authentication(message) => laws!(message, AuthenticationMessage),
            SchemaMessage::Elector(message) => laws!(message, ElectorMessage),
        }
        for encoding in [EncodingType::BER, EncodingType::JSON] {
            let mut out = Vec::new();
            if message.build(&mut out, encoding).is_err() {
                assert!(encoding == EncodingType::JSON && message.event_type() == EventType::ELECTOR);
                assert!(out.is_empty());
                continue;
            }
            let event = Event::decode(&out).expect("what is built is an event");
            match event.body() {
                Ok(Body::Control(schema) | Body::Authentication(schema) | Body::Elector(schema)) => {
                    assert_eq!(schema.encoding(), encoding);
                    assert_eq!(schema.padding_finding(), None);
                    // Values of enumerations may be unknown.
                    let found = &mut |finding: bmq_codec::DecodeError| {
                        assert_eq!(finding.reason().name(), "bad_value", "{finding}");
                    };
                    assert_eq!(schema.message(&mut Vec::new(), found), Ok(*message));
                }
                other => panic!("{other:?}"),
            }
        }
    });
}

/// The types of events between brokers.
const BETWEEN: [EventType; 5] = [
    EventType::CLUSTER_STATE,
    EventType::STORAGE,
    EventType::RECOVERY,
    EventType::PARTITION_SYNC,
    EventType::REPLICATION_RECEIPT,
];

/// Checks decoding any bytes as the body of an event between brokers. The first byte chooses the type.
///
/// # Panics
/// Panics if a check fails.
pub fn bmq_interbroker(data: &[u8]) {
    each_frame(data, &mut |frame| rebuild(frame.bytes()));
    let Some((first, body)) = data.split_first() else { return };
    let kind = BETWEEN[usize::from(*first) % BETWEEN.len()];
    let Ok(length) = u32::try_from(body.len() + EventHeader::LEN) else { return };
    let event = [&EventHeader::new(kind, length).to_bytes().expect("they fit")[..], body].concat();
    decode::event(&event);
    rebuild(&event);
}

/// Checks that an event built from decoded values reads the same.
fn rebuild(bytes: &[u8]) {
    let Ok(Ok(body)) = Event::decode(bytes).map(|event| event.body()) else { return };
    let mut out = Vec::new();
    match body {
        Body::Storage(messages) => {
            let mut event = StorageBuilder::new(&mut out);
            for message in messages.map_while(Result::ok) {
                event.push(&message.into()).expect("what was read fits");
            }
        }
        Body::Recovery(messages) => {
            let mut event = RecoveryBuilder::new(&mut out);
            for message in messages.map_while(Result::ok) {
                event.push(&message.into()).expect("what was read fits");
            }
        }
        Body::ReplicationReceipt(receipt) => {
            replication_receipt_event(&mut out, &receipt).unwrap();
            assert_eq!(out[8..], bytes[Event::decode(bytes).unwrap().body_offset()..]);
        }
        Body::ClusterState(record) => {
            let Ok(message) = record.message(&mut |_| {}) else { return };
            laws!(&message, ClusterMessage);
            let new = NewClusterStateRecord {
                record_type: record.record_type(),
                elector_term: record.elector_term(),
                sequence_number: record.sequence_number(),
                timestamp: record.timestamp(),
                message,
            };
            cluster_state_event(&mut out, &new).expect("what was read fits");
            let event = Event::decode(&out).unwrap();
            let Ok(Body::ClusterState(again)) = event.body() else { panic!("a record is read") };
            assert_eq!(again.message(&mut |_| {}), Ok(message));
            assert_eq!(again.crc_finding(), None);
            assert_eq!(
                (again.elector_term(), again.timestamp()),
                (record.elector_term(), record.timestamp())
            );
        }
        _ => return,
    }
    if !out.is_empty() {
        decode::event(&out);
    }
}
