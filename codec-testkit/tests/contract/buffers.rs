//! A busy connection keeps its buffers, and gives them back a second later.

use std::time::Duration;

use codec_testkit::alloc_count;

use crate::SECOND;
use crate::sides::{End, Seen, Server, Side};

/// The lengths of the messages in a batch.
const BATCHES: [&[usize]; 4] =
    [&[64 << 10; 16], &[300_000], &[1_000_000], &[700_000, 100, 150_000, 20_000, 150_000]];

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
fn exchange<S: Side>(sender: &mut Looped<S>, receiver: &mut Looped<S::Peer>, batch: &[usize]) -> [u64; 2] {
    let mut allocated = [0; 2];
    receiver.end.seen.clear();
    for _ in 0..ROUNDS {
        let (_, sent) = alloc_count::count(|| {
            batch.iter().for_each(|len| sender.end.output.send_message(*len));
            sender.turn(&[]);
        });
        allocated = [sent.bytes, 0];
        while !sender.wire.is_empty() {
            allocated[1] += alloc_count::count(|| receiver.turn(&sender.wire)).1.bytes;
            allocated[0] += alloc_count::count(|| sender.turn(&receiver.wire)).1.bytes;
        }
    }
    assert_eq!(receiver.end.seen, vec![Seen::Message; ROUNDS * batch.len()]);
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

pub fn neither_a_short_transmission_nor_an_empty_read_keeps_buffers<S: Server>() {
    let (mut end, mut peer) = End::<S>::ready();
    end.feed(&peer.message(30_000)[..20_000]);
    end.wait(SECOND, true);
    end.read(&mut &[][..]);
    end.message(30_000);
    end.wait(Duration::ZERO, true);
    assert!(end.output.deadline().unwrap() > end.now + SECOND);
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

pub fn a_paused_sender_gives_its_buffers_back<S: Side>() {
    let (mut sender, mut receiver) = pair::<S>();
    exchange(&mut sender, &mut receiver, &[1_000_000; 2]);
    sender.end.output.pause_reading();
    sender.end.wait(SECOND, false);
    sender.end.transmit();
    let kept = alloc_count::owned_by(sender.end);
    assert!(kept < 300_000, "{kept}");
}

#[test]
fn filas_operations_in_several_frames_keep_their_buffers_too() {
    let mut server = End::<fila_codec::session::server::Output>::new();
    server.output.set_limits(server.output.limits().with_max_frame(64 << 10));
    let mut client = End::new();
    server.talk(&mut client);
    let mut server = Looped { end: server, wire: Vec::new() };
    let mut client = Looped { end: client, wire: Vec::new() };
    assert!(exchange(&mut client, &mut server, &[1_000_000])[1] < 20_000);
    assert!(exchange(&mut server, &mut client, &[1_000_000])[1] < 20_000);
    assert_given_back(server.end);
    assert_given_back(client.end);
}
