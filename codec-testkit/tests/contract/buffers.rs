//! A busy connection keeps its buffers, and gives them back a second later.

use std::time::Duration;

use codec_testkit::alloc_count;

use crate::SECOND;
use crate::sides::{End, Seen, Server, Side};

/// The number of messages in a batch, and their length.
const BATCHES: [(usize, usize); 2] = [(16, 64 << 10), (1, 1_000_000)];

const ROUNDS: usize = 12;

/// A session with the send buffer of its loop.
struct Looped<S: Side> {
    end: End<S>,
    wire: Vec<u8>,
}

impl<S: Side> Looped<S> {
    /// Handles the bytes of the peer, and replaces `wire` with the answers.
    fn turn(&mut self, received: &[u8]) {
        self.end.wait(Duration::from_millis(10), true);
        self.end.feed(received);
        self.wire.clear();
        self.end.output.transmit_into(&mut self.wire);
    }
}

/// Sends batches, and returns the bytes that the sender and the receiver have allocated for the last one.
fn exchange<S: Side>(
    sender: &mut Looped<S>,
    receiver: &mut Looped<S::Peer>,
    batch: (usize, usize),
) -> [u64; 2] {
    let (count, len) = batch;
    let mut allocated = [0; 2];
    for _ in 0..ROUNDS {
        let (_, sent) = alloc_count::count(|| {
            (0..count).for_each(|_| sender.end.output.send_message(len));
            sender.turn(&[]);
        });
        allocated = [sent.bytes, 0];
        while !sender.wire.is_empty() {
            allocated[1] += alloc_count::count(|| receiver.turn(&sender.wire)).1.bytes;
            allocated[0] += alloc_count::count(|| sender.turn(&receiver.wire)).1.bytes;
        }
    }
    assert_eq!(receiver.end.seen, vec![Seen::Message; ROUNDS * count]);
    allocated
}

fn pair<S: Side>() -> (Looped<S>, Looped<S::Peer>) {
    let (end, peer) = End::<S>::ready();
    (Looped { end, wire: Vec::new() }, Looped { end: peer, wire: Vec::new() })
}

/// Checks that a session asks to be woken after a second, and then keeps little memory.
#[track_caller]
fn assert_given_back<S: Side>(mut end: End<S>) {
    assert!(end.output.deadline().is_some_and(|deadline| deadline <= end.now + SECOND));
    end.wait(SECOND, true);
    let kept = alloc_count::owned_by(end);
    assert!(kept < 300_000, "{kept}");
}

pub fn a_busy_sender_keeps_its_buffers_for_a_second<S: Side>() {
    for batch in BATCHES {
        let (mut sender, mut receiver) = pair::<S>();
        let [allocated, _] = exchange(&mut sender, &mut receiver, batch);
        let copies = if S::COPIES_MESSAGES { 1_050_000 } else { 0 };
        assert!(allocated < copies + 20_000, "{allocated} bytes for {batch:?}");
        assert_given_back(sender.end);
    }
}

pub fn a_busy_receiver_keeps_its_buffers_for_a_second<S: Side>() {
    for batch in BATCHES {
        let (mut sender, mut receiver) = pair::<S::Peer>();
        let [_, allocated] = exchange(&mut sender, &mut receiver, batch);
        assert!(allocated < 20_000, "{allocated} bytes for {batch:?}");
        assert_given_back(receiver.end);
    }
}

pub fn a_stranger_gets_no_kept_buffers<S: Server>() {
    let mut end = End::<S>::new();
    let mut wire = Vec::new();
    for _ in 0..4 {
        end.feed(&S::PING.repeat(300_000 / S::PING.len()));
        wire.clear();
        end.output.transmit_into(&mut wire);
    }
    assert!(end.output.deadline().is_none_or(|deadline| deadline > end.now + SECOND));
    let kept = alloc_count::owned_by(end);
    assert!(kept < 100_000, "{kept}");
}
