//! A law: an operation that has ended no longer counts towards the reassembler's limits.

use fila_codec::{LIMITS, Reassembler};

use crate::{raw, receive};

/// Returns the frames of an operation with this request id, and of its neighbours.
type Frames<'a> = &'a dyn Fn(u32) -> Vec<Vec<u8>>;

#[test]
fn more_failed_operations_than_any_limit_leave_room_for_others() {
    let limits =
        LIMITS.with_max_open_streams(2).with_max_fragments(3).with_max_message(60).with_max_buffered(100);
    let part = |id, len| raw(0x10, 1, id, &vec![0; len]);
    let last = |id| raw(0x10, 0, id, &[]);
    let troubles: [(&str, Frames<'_>); 8] = [
        ("message_too_large", &|id| vec![part(id, 40), part(id, 40), last(id)]),
        ("too_many_fragments", &|id| vec![part(id, 1), part(id, 1), part(id, 1), part(id, 1), last(id)]),
        ("buffer_full", &|id| vec![part(1, 60), part(id, 20), part(id, 30), last(id), last(1)]),
        ("too_many_streams", &|id| vec![part(1, 1), part(2, 1), part(id, 1), last(id), last(1), last(2)]),
        ("continuation_mismatch", &|id| vec![part(id, 40), raw(0x17, 0, id, &[]), last(id)]),
        ("reserved_flags", &|id| vec![part(id, 40), raw(0x10, 3, id, &[]), last(id)]),
        // The sender gives up with an `Error`, and the last frame never comes.
        ("0xfe", &|id| vec![part(id, 40), raw(0xFE, 0, id, &[])]),
        // The body of an unknown opcode is dropped.
        ("0x42", &|id| vec![raw(0x42, 1, id, &[0; 40]), raw(0x42, 0, id, &[])]),
    ];
    let rounds = Reassembler::MAX_POISONED + 2;
    for (name, trouble) in troubles {
        let mut stream = Vec::new();
        for id in (10..).take(rounds) {
            stream.extend(trouble(id).concat());
            // These two operations need all that the limits allow.
            stream.extend([part(3, 30), part(4, 40), part(3, 30), last(3), last(4)].concat());
        }
        let events = receive(&stream, limits);
        for expected in [name, "0x10 3", "0x10 4"] {
            let count = events.iter().filter(|event| event.starts_with(expected)).count();
            assert_eq!(count, rounds, "{expected} after {name}: {:?}", &events[..events.len().min(9)]);
        }
    }
}
