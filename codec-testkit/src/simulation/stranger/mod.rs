//! Passes arbitrary bytes to any of the six sessions, in arbitrary pieces, before and after its login.
//!
//! The session talks to our own counterpart, so that it gets far. A stranger can add bytes at any moment. No model can
//! predict the events then, so only the laws that hold for every peer are checked: the session writes valid frames,
//! each call gets one result, a server serves nobody before the login, memory is limited, and the connection ends.
//!
//! The first byte chooses the session, and the second its options. The stranger's bytes follow. Steps of two bytes
//! are taken from the end of the input, so that a longer frame does not change them. A seventh choice runs `shared`.

mod bmq;
mod end;
mod fila;
mod mx;
mod shared;

use super::trace::{self, Step};
use crate::alloc_count;
use codec_common::session::{Session, SessionLimits};
use end::End;
use std::fmt::Debug;
use std::time::Duration;

/// A program that uses one side of a protocol.
trait Application: Default {
    type Session: Session + Debug;
    const PROTOCOL: &'static str;

    /// Starts a session. The lowest four bits of `options` choose its settings.
    fn start(options: u8) -> (<Self::Session as Session>::Input, Self::Session);
    /// Makes a call, or gives an answer that was put off.
    fn call(&mut self, session: &mut Self::Session, choice: u8);
    /// Handles an event. A server answers requests at once if `choice` is 0.
    fn handle(&mut self, session: &mut Self::Session, event: Event<'_, Self>, choice: u8);
    /// Disconnects a client, or gives all answers that a server owes.
    fn finish(&mut self, session: &mut Self::Session);
    /// Checks the bytes that the session has written to one socket. The last frame may be incomplete.
    fn check_written(&mut self, bytes: &[u8]);
    /// Returns the number of calls that wait for their results.
    fn open_calls(&self) -> usize;
}

type Event<'i, A> = <<A as Application>::Session as Session>::Event<'i>;

/// An answer that a server can give now or later.
type Answer<S> = Box<dyn FnOnce(&mut S)>;

/// The step that lets both sides exchange all their bytes. Its argument chooses the answers.
const EXCHANGE: u8 = 0;
/// The step that passes on the stranger's next frame.
const FRAME: u8 = 3;
/// The step with a call of the session under test.
const CALL: u8 = 6;

const MAX_STEPS: usize = 200;

/// Runs the connection that the bytes describe, and panics if the session breaks a law.
pub fn run(bytes: &[u8]) {
    let Some((&[side, options], script)) = bytes.split_first_chunk() else { return };
    // A step can send a long message, and both sides keep copies of it.
    alloc_count::at_most("two sessions", (4 << 20) + (16 << 10) * script.len(), || match side % 7 {
        0 => simulate::<bmq::Broker, bmq::Client>(options, script),
        1 => simulate::<bmq::Client, bmq::Broker>(options, script),
        2 => simulate::<fila::Server, fila::Client>(options, script),
        3 => simulate::<fila::Client, fila::Server>(options, script),
        4 => simulate::<mx::Broker, mx::Client>(options, script),
        5 => simulate::<mx::Client, mx::Broker>(options, script),
        _ => shared::compare(options, script),
    });
}

/// Returns an input that passes frames to one side of a protocol, in place of its counterpart or after the login.
pub(crate) fn input(protocol: &str, is_client: bool, is_logged_in: bool, frames: &[u8]) -> Vec<u8> {
    let (server, stream) = match protocol {
        "bmq" => (0, frames.to_vec()),
        "fila" => (2, frames.to_vec()),
        _ => (4, [frames.get(4..).unwrap_or_default(), b"\n"].concat()),
    };
    let mut steps = if is_logged_in { vec![EXCHANGE, CALL, EXCHANGE] } else { vec![CALL] };
    let mut rest = &stream[..];
    while !take_frame(protocol, &mut rest).is_empty() {
        steps.extend([FRAME, EXCHANGE]);
        steps.extend((!is_client).then_some(CALL));
    }
    let steps = steps.iter().rev().flat_map(|step| [*step, 0]);
    [server + u8::from(is_client), 0].into_iter().chain(stream).chain(steps).collect()
}

fn simulate<A: Application, B: Application>(options: u8, mut script: &[u8]) {
    let limits = SessionLimits::new().with_max_inflated(64 << 10);
    let limits = match options >> 4 & 3 {
        1 => limits.with_max_frame(600).with_max_message(200).with_max_inflated(1500).with_max_depth(4),
        2 => limits.with_max_requests(2).with_max_subscriptions(1).with_input_timeout(Duration::from_secs(5)),
        3 => limits.with_max_buffered(300).with_max_unsent(2000),
        _ => limits,
    };
    trace::report(Step::Connection(A::PROTOCOL));
    let mut world =
        World::<A, B> { own: End::new(options), peer: End::new(options), options, now: Duration::ZERO };
    world.own.connection.session_mut().set_limits(limits);
    world.peer.connection.session_mut().set_limits(SessionLimits::new().with_max_inflated(64 << 10));
    for _ in 0..MAX_STEPS {
        let Some((rest, &[step, choice])) = script.split_last_chunk() else { break };
        script = rest;
        world.step(step, choice, &mut script);
    }
    world.finish();
}

struct World<A: Application, B: Application> {
    own: End<A>,
    peer: End<B>,
    options: u8,
    now: Duration,
}

impl<A: Application, B: Application> World<A, B> {
    fn step(&mut self, step: u8, choice: u8, stranger: &mut &[u8]) {
        let most = usize::from(choice) + 1;
        match step % 20 {
            EXCHANGE..FRAME => self.exchange(choice),
            FRAME | 4 => self.inject(&take_frame(A::PROTOCOL, stranger)),
            5 => self.inject(take(stranger, most)),
            CALL..=9 => self.own.call(choice),
            10 | 11 => trace::muted(|| self.peer.call(choice)),
            12 | 13 => _ = self.own.turn(&mut self.peer.socket, most, step, self.now),
            14 => _ = trace::muted(|| self.peer.turn(&mut self.own.socket, most, step, self.now)),
            15 => self.now += Duration::from_millis(u64::from(choice).pow(2)),
            16 => self.own.set_paused(choice < 128),
            17 => self.own.break_socket(choice, self.now),
            18 if self.own.reconnect(self.now) => {
                trace::muted(|| self.peer.finish(&mut self.own.socket, self.now));
                self.own.socket = end::Socket::default();
                self.peer = End::new(self.options ^ choice & 15);
            }
            19 if choice < 32 => self.own.application.finish(self.own.connection.session_mut()),
            _ => {}
        }
    }

    fn inject(&mut self, bytes: &[u8]) {
        self.own.socket.unread.extend(bytes);
        // Our counterpart would soon end a connection with answers that it has not asked for.
        self.peer.socket.is_deaf = self.options & 0x40 == 0;
    }

    /// Runs both loops until neither gets further.
    fn exchange(&mut self, choice: u8) {
        // A client may subscribe again for as long as a server refuses.
        for _ in 0..40 {
            let own = self.own.turn(&mut self.peer.socket, usize::MAX, choice, self.now);
            let peer = trace::muted(|| self.peer.turn(&mut self.own.socket, usize::MAX, choice, self.now));
            if !own && !peer {
                break;
            }
        }
    }

    fn finish(mut self) {
        self.exchange(0);
        self.own.set_paused(false);
        self.own.application.finish(self.own.connection.session_mut());
        if self.options & 0x80 == 0 {
            trace::muted(|| self.peer.application.finish(self.peer.connection.session_mut()));
            self.exchange(0);
        }
        self.own.finish(&mut self.peer.socket, self.now);
        trace::muted(|| self.peer.finish(&mut self.own.socket, self.now));
    }
}

/// Removes up to `len` bytes from the start.
fn take<'b>(bytes: &mut &'b [u8], len: usize) -> &'b [u8] {
    bytes.split_off(..len.min(bytes.len())).unwrap_or_default()
}

/// Removes a frame from the start. For MessageX that is a line, so that a longer text needs no change of its length.
fn take_frame(protocol: &str, bytes: &mut &[u8]) -> Vec<u8> {
    let prefix = bytes.first_chunk().map_or(0, |prefix| u32::from_be_bytes(*prefix) as usize);
    match protocol {
        "bmq" => take(bytes, prefix).to_vec(),
        "fila" => take(bytes, prefix.saturating_add(4)).to_vec(),
        _ if bytes.is_empty() => Vec::new(),
        _ => {
            let len = bytes.iter().position(|byte| *byte == b'\n').map_or(bytes.len(), |end| end + 1);
            crate::mx::frame(take(bytes, len))
        }
    }
}

/// Gives an answer at once, or keeps it for later.
fn answer<S>(later: &mut Vec<Answer<S>>, session: &mut S, choice: u8, answer: impl FnOnce(&mut S) + 'static) {
    if choice & 1 == 0 { answer(session) } else { later.push(Box::new(answer)) }
}

/// Removes one of the items, if there is any.
fn pick<T>(items: &mut Vec<T>, choice: u8) -> Option<T> {
    usize::from(choice).checked_rem(items.len()).map(|index| items.remove(index))
}
