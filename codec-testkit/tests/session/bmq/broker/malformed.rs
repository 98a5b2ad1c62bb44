//! PUT events with a malformed message among others.

use super::*;

/// The offset of the second message, and the length of each.
const SECOND_PUT: usize = 8 + LEN;
const LEN: usize = 40;

/// Returns the answers to three messages for a queue, after a change to the second one, and the number of errors.
fn answers(queue_id: u32, change: impl FnOnce(&mut [u8])) -> (Vec<String>, usize) {
    let mut event = PutBuilder::new(Vec::new());
    for number in 1..=3 {
        let guid = MessageGuid([0x40 | number; 16]);
        let flags = bmq_codec::PutFlags::ACK_REQUESTED;
        event.push(&NewPut { queue_id, guid, flags, payload: b"abc", ..NewPut::default() }).unwrap();
    }
    let mut event = event.into_buffer();
    change(&mut event[SECOND_PUT..SECOND_PUT + LEN]);
    let mut broker = Broker::opened(official(), 4);
    let mut result = broker.receive(&event);
    let mut errors = 0;
    while let Err(error) = result {
        assert!(!error.is_fatal(), "{error}");
        errors += 1;
        result = broker.receive(&[]);
    }
    (summary(&broker.sent()), errors)
}

#[test]
fn each_message_is_answered_if_the_lengths_are_valid() {
    let changes: [fn(&mut [u8]); 4] = [
        |message| message[LEN - 1] = 9,
        // No application data.
        |message| message[LEN - 4..].fill(4),
        // An unknown compression.
        |message| message[7] |= 0x40,
        // A schema id without properties.
        |message| message[33] = 1,
    ];
    for change in changes {
        let (open, errors) = answers(1, change);
        assert_eq!(open, ["ack 0 SUCCESS", "ack 0 STORAGE_FAILURE", "ack 0 SUCCESS"]);
        assert_eq!(errors, 1);
        assert_eq!(answers(2, change).0, ["ack 0 UNKNOWN"; 3], "the queue is not open");
    }
}

#[test]
fn a_wrong_length_ends_the_event() {
    // The words of the message, of its options, and of its header.
    for (offset, words) in [(3, 0), (3, 21), (6, 2), (7, 1), (7, 11)] {
        assert_eq!(answers(1, |message| message[offset] = words), (vec!["ack 0 SUCCESS".into()], 1));
    }
}
