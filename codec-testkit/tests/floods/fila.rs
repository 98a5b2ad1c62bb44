//! The floods of a Fila client, in the layout that costs more.

use codec_common::session::{LOGIN_FRAME, SessionLimits};
use codec_testkit::alloc_count::uncounted;
use fila_codec::message::{AckResult, ConsumeOk, EnqueueItemResult, EnqueueResult};
use fila_codec::session::server::{Output, ServerEvent, Settings, accept};
use fila_codec::shape::Shape;
use fila_codec::{Layout, Opcode, Uuid};

use crate::server::{Answer, NOW, Server, measure};
use crate::{Floods, MIB};

pub const FLOODS: Floods = Floods { protocol: "Fila", before_login, after_login };

const HEADER_BYTES: usize = 6;
const LONGEST_BODY_BYTES: usize = 16 * MIB - HEADER_BYTES;

/// The most unfinished operations that leave room for one more.
const UNFINISHED: usize = 63;

/// The id of most requests. Those of unfinished operations follow it, and those of subscriptions precede it.
const ID: usize = 1 << 30;

fn application(event: ServerEvent<'_>, session: &mut Output) -> Option<Answer<Output>> {
    match event {
        ServerEvent::Connect(request, _) => return Some(Box::new(|session| session.welcome(request))),
        ServerEvent::Ack(request, _) => {
            return Some(Box::new(|session| session.accept(request, &AckResult::default())));
        }
        ServerEvent::Consume(request, _) => session.accept(request, &ConsumeOk::default()),
        ServerEvent::Enqueue(request, batch) => {
            let result = EnqueueItemResult { message_id: Uuid::max(), ..EnqueueItemResult::default() };
            let results = uncounted(|| vec![result; batch.messages.len()]);
            session.accept(request, &EnqueueResult { results: results[..].into(), ..Default::default() });
            uncounted(|| drop(results));
        }
        ServerEvent::Cancel(_) => {}
        other => panic!("{other:?}"),
    }
    None
}

fn in_each_layout(limits: SessionLimits, flood: impl Fn(&mut Server<Output>, &Layout)) -> usize {
    let peak = |layout| {
        measure::<Output>(accept(Settings::default(), NOW), limits, application, |server| {
            flood(server, layout)
        })
    };
    peak(Layout::DEPLOYED).max(peak(Layout::SPECIFIED))
}

fn before_login(limits: SessionLimits) -> usize {
    let longest = || frame(Opcode::HANDSHAKE, 0, false, &vec![0; LOGIN_FRAME - HEADER_BYTES]).repeat(100);
    let refused = in_each_layout(limits, |server, _| assert_eq!(server.send(longest), 0));
    let waiting = in_each_layout(limits, |server, layout| {
        assert_eq!(server.send(|| [handshake(layout), longest()].concat()), 1);
    });
    refused.max(waiting)
}

fn after_login(limits: SessionLimits) -> usize {
    let longest_body = LONGEST_BODY_BYTES.min(limits.max_frame() - HEADER_BYTES);
    // A batch of several frames needs its share of `max_buffered`.
    let reserved = if limits.max_message() > longest_body { limits.max_message() } else { 0 };
    let unfinished_len = (limits.max_buffered() - reserved) / UNFINISHED;
    in_each_layout(limits, |server, layout| {
        server.call(|| handshake(layout));
        for id in 1..=limits.max_subscriptions() {
            server.call(|| request(layout, Opcode::CONSUME, id, b"\0\x01q", 1));
        }
        for id in ID + 1..=ID + UNFINISHED {
            server.send(|| frame(Opcode::ENQUEUE, id, true, &vec![0; unfinished_len]));
        }
        for longest in [longest_body, limits.max_message()] {
            server.send_long_frames(longest, |len| empty_messages(layout, len));
        }
        let ack = layout.opcodes().iter().find(|info| info.name == "Ack").unwrap().opcode;
        server.fill_send_buffers(|server| {
            assert_eq!(server.send(|| empty_messages(layout, 100)), 1);
            // With one more `Ack`, the session would refuse the next batch, which takes far more memory than the `Ack`s.
            let acks = limits.max_requests() - 1;
            assert_eq!(server.send(|| request(layout, ack, ID, &[], 0).repeat(acks)), acks);
            assert_eq!(server.send(|| empty_messages(layout, limits.max_message())), 1);
        });
    })
}

fn frame(opcode: Opcode, id: usize, continues: bool, body: &[u8]) -> Vec<u8> {
    [&number(HEADER_BYTES + body.len())[..], &[opcode.0, continues.into()], &number(id), body].concat()
}

fn number(value: usize) -> [u8; 4] {
    u32::try_from(value).unwrap().to_be_bytes()
}

/// Returns the frames of a request that has only zeros after `start`, and `extra_len` bytes more than the shortest one.
fn request(layout: &Layout, opcode: Opcode, id: usize, start: &[u8], extra_len: usize) -> Vec<u8> {
    let mut body = vec![0; layout.shape(opcode).min_len() + extra_len];
    body[..start.len()].copy_from_slice(start);
    let mut parts = body.chunks(LONGEST_BODY_BYTES);
    let mut frames = Vec::new();
    while let Some(part) = parts.next() {
        frames.extend(frame(opcode, id, parts.len() > 0, part));
    }
    frames
}

fn handshake(layout: &Layout) -> Vec<u8> {
    request(layout, Opcode::HANDSHAKE, 0, &1_u16.to_be_bytes(), 0)
}

/// Returns an `Enqueue` whose results are several times as long as its body.
fn empty_messages(layout: &Layout, body_len: usize) -> Vec<u8> {
    let Shape::Record { fields: [messages], .. } = layout.shape(Opcode::ENQUEUE) else { unreachable!() };
    let Shape::List { prefix, item } = messages.shape else { unreachable!() };
    let count = (body_len - prefix) / item.min_len();
    request(layout, Opcode::ENQUEUE, ID, &number(count), count * item.min_len())
}
