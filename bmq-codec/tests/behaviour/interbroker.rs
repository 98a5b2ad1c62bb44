//! Events between brokers.

use bmq_codec::build::{cluster_state_event, elector_event};
use bmq_codec::interbroker::{ClusterStateRecordType, NewClusterStateRecord};
use bmq_codec::schema::{ClusterMessage, ElectorMessage, LeaderPassive, ScoutingResponse, StateNotification};
use bmq_codec::{Body, Event, EventType};

/// An event of this type with this body.
fn event(event_type: EventType, body: &[u8]) -> Vec<u8> {
    let len = u8::try_from(8 + body.len()).unwrap();
    [&[0, 0, 0, len, 0x40 | event_type.0, 2, 0, 0][..], body].concat()
}

#[test]
fn refuses_messages_shorter_than_their_header() {
    for event_type in [EventType::STORAGE, EventType::PARTITION_SYNC, EventType::RECOVERY] {
        let words = if event_type == EventType::RECOVERY { 7 } else { 3 };
        for (message_words, header_words, is_valid) in [
            (0, words, false),
            (1, words, false),
            (words - 1, words, false),
            (words, words, true),
            (words, 0, false),
            (words, 1, false),
            (words + 1, words, false),
        ] {
            let mut body = vec![0; usize::from(words) * 4];
            body[3] = message_words;
            match event_type {
                EventType::RECOVERY => body[5] = header_words << 4 | 1,
                _ => body[4] = 0x10 | header_words,
            }
            let bytes = event(event_type, &body);
            let steps: Vec<_> = match Event::decode(&bytes).unwrap().body().unwrap() {
                Body::Storage(all) | Body::PartitionSync(all) => all.map(|one| one.map(drop)).collect(),
                Body::Recovery(all) => all.map(|one| one.map(drop)).collect(),
                other => panic!("{other:?}"),
            };
            let case = format!("{event_type} {message_words} {header_words}: {steps:?}");
            assert_eq!(steps.len(), 1, "{case}");
            let reason = steps[0].err().map(|error| error.reason().name());
            assert_eq!(reason, (!is_valid).then_some("bad_length"), "{case}");
        }
    }
}

#[test]
fn the_length_of_a_ledger_record_cannot_overflow() {
    for (words, reason) in [(0, "bad_length"), (1, "bad_length"), (0x0FFF_FFFF, "truncated")] {
        let mut body = [0; 36];
        body[0] = 0x82;
        body[4..8].copy_from_slice(&u32::to_be_bytes(words));
        let bytes = event(EventType::CLUSTER_STATE, &body);
        let error = Event::decode(&bytes).unwrap().body().unwrap_err();
        assert_eq!(error.reason().name(), reason, "{words}");
    }
}

#[test]
fn builds_and_checks_ledger_records() {
    let record = NewClusterStateRecord {
        record_type: ClusterStateRecordType::COMMIT,
        elector_term: 1,
        sequence_number: 2,
        timestamp: 3,
        message: ClusterMessage::from(StateNotification::from(LeaderPassive {})),
    };
    let mut out = Vec::new();
    cluster_state_event(&mut out, &record).unwrap();
    let header =
        [0x83, 0, 0, 0, 0, 0, 0, 7, 0, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 2, 0, 0, 0, 0, 0, 0, 0, 3];
    let ber = [
        0x30, 0x80, 0xA0, 0x80, 0xB7, 0x80, 0xA0, 0x80, 0xA0, 0x80, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 4, 4, 4, 4,
    ];
    assert_eq!(out[8..40], header);
    assert_eq!(out[40..64], ber);
    assert_eq!(out.len(), 68);
    let fault = |bytes: &[u8]| {
        let Body::ClusterState(record) = Event::decode(bytes).unwrap().body().unwrap() else { panic!() };
        record.crc_finding().map(|error| error.reason().name())
    };
    assert_eq!(fault(&out), None);
    out[50] ^= 1;
    assert_eq!(fault(&out), Some("checksum"));
}

#[test]
fn builds_election_messages() {
    let mut out = Vec::new();
    let vote = ScoutingResponse { will_vote: true };
    elector_event(&mut out, &ElectorMessage { term: 1, choice: vote.into() }).unwrap();
    let ber = [0x30, 0x80, 0x80, 1, 1, 0xA1, 0x80, 0xA6, 0x80, 0x80, 1, 1, 0, 0, 0, 0, 0, 0, 2, 2];
    assert_eq!(out[8..], ber);
    let Body::Elector(schema) = Event::decode(&out).unwrap().body().unwrap() else { panic!() };
    assert_eq!(schema.elector().unwrap().choice, vote.into());
}
