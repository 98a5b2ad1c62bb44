//! Long messages: shared payloads, vectored writes, and the memory of a burst.

use super::rig::{Rig, SECOND};
use bmq_codec::compression::Inflater;
use bmq_codec::session::client::{ClientEvent, PutOptions};
use bmq_codec::session::{Error, Handle, Transmission};
use bmq_codec::{MessageGuid, NewProperty, NewPush, OwnedMessage, PushBuilder, PushMessage};
use bytes::{Buf, Bytes};
use codec_testkit::alloc_count::{count, owned_by};
use std::io::IoSlice;

fn ready() -> (Rig, Handle) {
    let (mut rig, queue) = Rig::with("bmq://d/q");
    rig.output.set_max_stored_bytes(64 << 20);
    (rig, queue)
}

fn payload(len: usize) -> Bytes {
    (0..len).map(|n| (n % 251) as u8).collect()
}

/// Writes at most `most` bytes from at most three pieces.
fn write(transmission: &mut Transmission, most: usize, wire: &mut Vec<u8>) {
    let mut slices = [IoSlice::new(&[]); 3];
    let count = transmission.chunks_vectored(&mut slices);
    assert_eq!(transmission.chunk(), &*slices[0]);
    assert!(slices[..count].iter().all(|slice| !slice.is_empty()));
    let before = wire.len();
    wire.extend(slices[..count].iter().flat_map(|slice| slice.iter()).take(most));
    transmission.advance(wire.len() - before);
}

/// Sends payloads with each padding, on both sides of each threshold, between confirmations.
fn send_all(is_shared: bool, mut after_each: impl FnMut(&mut Rig)) -> Rig {
    let (mut rig, queue) = ready();
    let lengths =
        [1, 300, 1023, 1024, 1025, 1026, 1027, 40_000, 7, 70_000, 2000, 1 << 20, 255, 256, 257, 3000];
    lengths.iter().for_each(|_| _ = rig.push(0));
    for (number, len) in lengths.into_iter().enumerate() {
        let properties = &[NewProperty::new("region", "eu".into())][..number % 2];
        let options = PutOptions::default().compress(len == 2000);
        let options = if len == 3000 { options.without_ack() } else { options };
        if is_shared {
            rig.output.put_shared(queue, properties, &payload(len), options).unwrap();
        } else {
            rig.output.put_with(queue, properties, &payload(len), options).unwrap();
        }
        if number % 5 == 4 {
            rig.output.confirm(rig.unconfirmed.pop().unwrap());
        }
        after_each(&mut rig);
    }
    rig
}

#[test]
fn shared_payloads_give_the_bytes_of_copied_ones() {
    let mut copied = send_all(false, |_| {});
    let mut shared = send_all(true, |_| {});
    assert_eq!(shared.output.fill(), copied.output.fill());
    let expected = copied.output.transmit();
    assert!(shared.output.transmit() == expected);
    for most in [7, 1024, usize::MAX] {
        let (mut transmission, mut wire) = (Transmission::default(), Vec::new());
        send_all(true, |_| {}).output.transmit_vectored(&mut transmission);
        while transmission.has_remaining() {
            write(&mut transmission, most, &mut wire);
            assert_eq!(transmission.remaining() + wire.len(), expected.len());
        }
        assert!(wire == expected, "{most}");
    }
}

#[test]
fn a_transmission_grows_while_it_is_written() {
    let mut expected = Vec::new();
    send_all(false, |rig| rig.output.transmit_into(&mut expected));
    for most in [0, 30, 1500, usize::MAX] {
        let (mut transmission, mut wire) = (Transmission::default(), Vec::new());
        send_all(true, |rig| {
            rig.output.transmit_vectored(&mut transmission);
            write(&mut transmission, most, &mut wire);
        });
        wire.extend(transmission.copy_to_bytes(transmission.remaining()));
        assert!(wire == expected, "{most}");
    }
}

#[test]
fn a_transmission_that_is_never_empty_stays_small() {
    let (mut rig, queue) = ready();
    let mut transmission = Transmission::default();
    for _ in 0..2000 {
        for len in [200, 2000] {
            rig.output.put_shared(queue, &[], &payload(len), PutOptions::default().without_ack()).unwrap();
        }
        rig.output.transmit_vectored(&mut transmission);
        transmission.advance(transmission.remaining().saturating_sub(5000));
    }
    let kept = owned_by(transmission);
    assert!((5000..20_000).contains(&kept), "{kept}");
}

#[test]
fn a_short_payload_does_not_keep_long_properties_alive() {
    let long = "x".repeat(4000);
    let properties = [NewProperty::new("long", long.as_str().into())];
    let mut event = PushBuilder::new(Vec::new());
    event.push(&NewPush { properties: &properties, payload: b"ok", ..NewPush::default() }).unwrap();
    let bytes = Bytes::from(event.into_buffer()).slice(8..);
    let payload = OwnedMessage::from_push(bytes.clone(), &mut Inflater::new(), 0).unwrap().payload().clone();
    assert!(payload == "ok" && bytes.is_unique());
}

#[test]
fn a_shared_payload_is_sent_again_and_then_released() {
    let (mut rig, queue) = ready();
    let payload = payload(1 << 20);
    let mut transmission = Transmission::default();
    let ((), allocations) = count(|| {
        rig.output.put_shared(queue, &[], &payload, PutOptions::default()).unwrap();
        rig.output.transmit_vectored(&mut transmission);
    });
    assert!((1..4096).contains(&allocations.bytes), "{allocations:?}");
    transmission.advance(44);
    assert_eq!(transmission.chunk().as_ptr_range(), payload.as_ptr_range());
    transmission.advance(payload.len());
    assert!(!payload.is_unique());
    rig.reconnect(1).answer().expect("open configure put", "Connected Opened Ack");
    assert!(payload.is_unique());
}

#[test]
fn the_limit_counts_a_shared_payload() {
    let (mut rig, queue) = Rig::with("bmq://d/q");
    let payloads = [payload(3000), payload(3000)];
    let results =
        payloads.each_ref().map(|payload| rig.output.put_shared(queue, &[], payload, PutOptions::default()));
    assert_eq!(results, [Ok(0), Err(Error::Full)]);
    assert_eq!((rig.output.fill().stored_bytes, rig.output.refused_len()), (3048, 3048));
    assert!(payloads[1].is_unique());
}

#[test]
fn confirmations_between_shared_payloads_are_recalled() {
    for written in [None, Some(0), Some(3000), Some(usize::MAX)] {
        let (mut rig, queue) = ready();
        for guid in 1..=3 {
            rig.peer.push(0, MessageGuid([guid; 16]), 0);
        }
        rig.turn();
        for message in rig.unconfirmed.drain(..) {
            for len in [2001, 5, 1024] {
                rig.output.put_shared(queue, &[], &payload(len), PutOptions::default()).unwrap();
            }
            rig.output.confirm(message);
        }
        if let Some(written) = written {
            let mut transmission = Transmission::default();
            rig.output.transmit_vectored(&mut transmission);
            transmission.advance(written);
            rig.output.recall_transmission(&transmission);
        }
        assert_eq!(rig.lose().output.held_confirmations(), 3, "{written:?}");
    }
}

#[test]
fn an_owned_message_shares_the_bytes_of_a_push() {
    let properties = [NewProperty::new("region", "eu".into())];
    for (compresses, count) in [(false, 0), (false, 1), (true, 1)] {
        let push = NewPush { properties: &properties[..count], payload: &[5; 4000], ..NewPush::default() };
        let mut event = PushBuilder::new(Vec::new());
        if compresses { event.push_compressed(&push, &mut Default::default()) } else { event.push(&push) }
            .unwrap();
        let bytes = Bytes::from(event.into_buffer()).slice(8..);
        let message = OwnedMessage::from_push(bytes.clone(), &mut Inflater::new(), 4000).unwrap();
        assert_eq!(
            (message.property("region"), &**message.payload()),
            ((count == 1).then(|| "eu".into()), push.payload)
        );
        assert_eq!(bytes.as_ptr_range().contains(&message.payload().as_ptr()), !compresses);
        assert!(OwnedMessage::from_push(bytes.slice(..20), &mut Inflater::new(), 4000).is_err());
    }
}

/// Returns an event with a long message for the rig's consumer.
fn long_push(rig: &mut Rig, len: usize) -> Vec<u8> {
    rig.peer.push(0, MessageGuid([7; 16]), 0);
    let short: Vec<u8> = rig.peer.connection.wire.drain(..).collect();
    let short = PushMessage::decode(&short[8..]).unwrap();
    let options: Vec<_> = short.options().map(|option| option.unwrap().value().unwrap()).collect();
    let mut event = PushBuilder::new(Vec::new());
    let (queue_id, guid) = (short.queue_id(), short.guid());
    event
        .push(&NewPush { queue_id, guid, options: &options, payload: &payload(len), ..NewPush::default() })
        .unwrap();
    event.into_buffer()
}

/// Receives an event, and copies its message. Returns the number of reads.
fn receive(rig: &mut Rig, event: &[u8]) -> usize {
    let (mut unread, mut reads, mut copies) = (event, 0, 0);
    while !unread.is_empty() {
        let space = rig.input.space();
        let len = space.len().min(unread.len());
        unread.copy_to_slice(&mut space[..len]);
        rig.input.received(len, rig.now, &mut rig.output);
        reads += 1;
        while let Some(ClientEvent::Delivered(_, message)) = rig.input.next(&mut rig.output).unwrap() {
            assert!(rig.output.copy_message(&message) == event[8..]);
            copies += 1;
        }
    }
    assert_eq!(copies, 1);
    reads
}

#[test]
fn a_burst_reuses_its_memory_and_then_gives_it_back() {
    for (len, reads) in [(16 << 10, 1), (64 << 10, 1), (1 << 20, 2), (8 << 20, 2)] {
        let (mut rig, _) = ready();
        let event = long_push(&mut rig, len);
        let short = long_push(&mut rig, 9000);
        (0..2).for_each(|_| _ = receive(&mut rig, &event));
        for _ in 0..3 {
            rig.now += SECOND / 2;
            let (made, allocations) = count(|| receive(&mut rig, &event));
            assert_eq!((made, allocations.count), (reads, 0), "{len}");
        }
        assert_eq!(rig.output.deadline(), Some(rig.now + SECOND));
        // A stream of shorter messages does not keep the memory of the long ones.
        for _ in 0..3 {
            rig.now += SECOND / 2;
            receive(&mut rig, &short);
        }
        let kept = owned_by((rig.input, rig.output));
        assert!((1..200_000).contains(&kept), "{len}: {kept}");
    }
}
