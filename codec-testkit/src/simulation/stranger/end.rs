//! One end of a connection: an application, its session and its socket.

use super::Application;
use crate::oracle::show_error;
use crate::simulation::trace::{self, Step, call};
use codec_common::session::{Connection, ConnectionError, Progress, Session};
use std::collections::VecDeque;
use std::io::Read;
use std::time::Duration;

#[derive(Default)]
pub(super) struct Socket {
    pub(super) unread: VecDeque<u8>,
    /// True if the other end's bytes, and its end, no longer arrive.
    pub(super) is_deaf: bool,
    /// True if nothing follows the unread bytes.
    is_at_end: bool,
    has_failed: bool,
    written: Vec<u8>,
}

pub(super) struct End<A: Application> {
    pub(super) application: A,
    pub(super) connection: Connection<A::Session>,
    pub(super) socket: Socket,
    has_ended: bool,
}

impl<A: Application> End<A> {
    pub(super) fn new(options: u8) -> Self {
        let connection = Connection::new(A::start(options));
        Self { application: A::default(), connection, socket: Socket::default(), has_ended: false }
    }

    pub(super) fn call(&mut self, choice: u8) {
        self.application.call(self.connection.session_mut(), choice);
    }

    pub(super) fn set_paused(&mut self, is_paused: bool) {
        let session = self.connection.session_mut();
        if is_paused { call!(session.pause_reading()) } else { call!(session.resume_reading()) }
    }

    pub(super) fn break_socket(&mut self, choice: u8, now: Duration) {
        match choice {
            0..32 => self.socket.has_failed = true,
            32..64 => self.socket.is_at_end = true,
            64..96 => call!(self.connection.lost(now)),
            _ => {}
        }
    }

    /// Returns true if the session continues on a new socket.
    pub(super) fn reconnect(&mut self, now: Duration) -> bool {
        let continues = call!(self.connection.reconnect(now));
        if continues {
            trace::report(Step::Connection(A::PROTOCOL));
            self.application.check_written(&self.socket.written);
            self.has_ended = false;
        }
        continues
    }

    /// Runs the loop once, and transfers at most `most` bytes in each direction. Returns true if something happened.
    pub(super) fn turn(&mut self, other: &mut Socket, most: usize, choice: u8, now: Duration) -> bool {
        let mut has_progress = self.transfer(other, most, now);
        for count in 0.. {
            let Some((event, session)) = self.connection.next_event() else { break };
            assert!(count < 100_000, "the events never end");
            has_progress = true;
            match event {
                Ok(event) => self.application.handle(session, event, choice),
                Err(error) => {
                    trace::report(Step::Event(&error));
                    show_error(&error);
                }
            }
        }
        assert!(
            !self.connection.has_room() || !self.connection.is_closing(),
            "a closing connection has room"
        );
        has_progress
    }

    fn transfer(&mut self, other: &mut Socket, most: usize, now: Duration) -> bool {
        let socket = &mut self.socket;
        let mut wait = match self.connection.wait(now) {
            Ok(Some(wait)) => wait,
            end => {
                if !std::mem::replace(&mut self.has_ended, true) {
                    trace::report(Step::Event(&end));
                }
                if let Err(ConnectionError::Session(error)) = &end {
                    assert!(A::Session::is_fatal(error), "{error} ended the connection");
                    show_error(error);
                }
                other.is_at_end |= !other.is_deaf;
                return false;
            }
        };
        let has_work = wait.shut_down || !wait.read.is_empty() || !wait.write.is_empty();
        assert!(!self.has_ended || !has_work, "a closed connection uses its socket: {wait:?}");
        if socket.has_failed && has_work {
            trace::report(Step::Call("the socket fails"));
            wait.report(Progress::Failed, now);
            return true;
        }
        let mut has_progress = wait.timeout.is_zero();
        if let written @ [_, ..] = trace::sent(&wait.write[..wait.write.len().min(most)]) {
            socket.written.extend(written);
            if !other.is_deaf && !other.is_at_end {
                other.unread.extend(written);
            }
            wait.report(Progress::Wrote(written.len()), now);
            has_progress = true;
        }
        if wait.shut_down {
            other.is_at_end |= !other.is_deaf;
            wait.report(Progress::ShutDown, now);
            has_progress = true;
        }
        if !wait.read.is_empty() && (socket.is_at_end || !socket.unread.is_empty()) {
            let most = most.min(wait.read.len());
            let len = socket.unread.read(&mut wait.read[..most]).unwrap();
            trace::report(Step::Received(&wait.read[..len], now));
            wait.report(Progress::Read(len), now);
            has_progress = true;
        }
        has_progress
    }

    /// Ends the stream that this end reads. The connection must then end, and each call must have its result.
    pub(super) fn finish(&mut self, other: &mut Socket, mut now: Duration) {
        self.socket.is_at_end = true;
        // A client that has lost its connection needs another turn after `disconnect`.
        let mut quiet_turns = 0;
        for turn in 0.. {
            assert!(turn < 1000, "the connection does not end: {:?}", self.connection);
            self.application.finish(self.connection.session_mut());
            if !self.turn(other, usize::MAX, 0, now) {
                now += Duration::from_secs(1);
                quiet_turns += usize::from(self.has_ended);
            }
            if quiet_turns == 2 {
                break;
            }
        }
        assert!(self.connection.is_closing() && !self.connection.has_room(), "{:?}", self.connection);
        self.application.check_written(&self.socket.written);
        assert_eq!(self.application.open_calls(), 0, "calls have no result");
        let fill = self.connection.session().fill();
        assert_eq!((fill.pending, fill.stored_bytes), (0, 0), "finished work still counts");
    }
}
