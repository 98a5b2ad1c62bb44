//! Operations in a capture with gaps.

use fila_codec::{LIMITS, Reassembler, Split, split_frame};

/// Adds a frame of an `Ack`. Returns the number of frames of the operation that it completes.
fn push(reassembler: &mut Reassembler, id: u32, continues: bool) -> Option<usize> {
    let mut bytes = vec![0, 0, 0, 10, 0x17, u8::from(continues)];
    bytes.extend(id.to_be_bytes());
    bytes.extend([0; 4]);
    let Ok(Split::Frame { frame, .. }) = split_frame(&bytes, &LIMITS) else { panic!("{bytes:?}") };
    reassembler.push(frame).unwrap().map(|operation| operation.frames())
}

#[test]
fn the_rest_of_an_interrupted_operation_is_ignored() {
    let mut reassembler = Reassembler::new(LIMITS);
    assert_eq!(push(&mut reassembler, 1, true), None);
    assert_eq!(reassembler.buffered(), 4);
    reassembler.skip_gap();
    assert_eq!((reassembler.open(), reassembler.buffered()), (0, 0));
    // Other operations are not affected. After the last frame, the id can be used again.
    assert_eq!(push(&mut reassembler, 3, false), Some(1));
    assert_eq!(push(&mut reassembler, 1, true), None);
    assert_eq!(push(&mut reassembler, 1, false), None);
    assert_eq!(push(&mut reassembler, 1, false), Some(1));
    assert_eq!(push(&mut reassembler, 1, true), None);
    assert_eq!(push(&mut reassembler, 1, false), Some(2));
}

#[test]
fn the_oldest_of_too_many_interrupted_operations_are_forgotten() {
    let mut reassembler = Reassembler::new(LIMITS);
    let most = u32::try_from(Reassembler::MAX_POISONED).unwrap();
    // The ids decrease, so their order is not that of the operations.
    let ids: Vec<u32> = (1..=most + 10).rev().collect();
    for id in &ids {
        assert_eq!(push(&mut reassembler, *id, true), None);
        reassembler.skip_gap();
    }
    let (forgotten, remembered) = ids.split_at(10);
    assert!(forgotten.iter().all(|id| push(&mut reassembler, *id, false) == Some(1)));
    assert!(remembered.iter().all(|id| push(&mut reassembler, *id, false).is_none()));
    assert!(remembered.iter().all(|id| push(&mut reassembler, *id, false) == Some(1)));
}
