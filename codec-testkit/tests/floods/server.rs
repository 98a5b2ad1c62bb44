//! A server in memory. Its clock never advances, so it keeps all buffers of a busy connection.

use std::io::Read;
use std::time::Duration;

use codec_common::session::{Connection, Progress, Session, SessionLimits};
use codec_testkit::alloc_count::{count, uncounted};

use crate::MIB;

pub const NOW: Duration = Duration::ZERO;

/// An answer that the application gives as late as possible.
pub type Answer<S> = Box<dyn FnOnce(&mut S)>;

type Application<S> = fn(<S as Session>::Event<'_>, &mut S) -> Option<Answer<S>>;

pub struct Server<S: Session> {
    connection: Connection<S>,
    application: Application<S>,
    answers: Vec<Answer<S>>,
    /// The number of writes after which the client stops reading.
    writes_to_read: usize,
}

/// Runs a flood, and returns the server's peak in MiB.
pub fn measure<S: Session>(
    session: (S::Input, S),
    limits: SessionLimits,
    application: Application<S>,
    flood: impl FnOnce(&mut Server<S>),
) -> usize {
    let mut connection = Connection::new(session);
    connection.session_mut().set_limits(limits);
    let mut server = Server { connection, application, answers: Vec::new(), writes_to_read: usize::MAX };
    let ((), allocations) = count(|| flood(&mut server));
    usize::try_from(allocations.peak).unwrap().div_ceil(MIB)
}

impl<S: Session> Server<S> {
    /// Sends as many bytes as the server reads. Returns the number of events that its application gets.
    pub fn send(&mut self, make_bytes: impl FnOnce() -> Vec<u8>) -> usize {
        let bytes = uncounted(make_bytes);
        let mut unread = &bytes[..];
        let mut events = 0;
        loop {
            while let Some((event, session)) = self.connection.next_event() {
                if let Ok(event) = event {
                    self.answers.extend((self.application)(event, session));
                    events += 1;
                }
            }
            let mut wait = self.connection.wait(NOW).unwrap().unwrap();
            if self.writes_to_read > 0 && !wait.write.is_empty() {
                self.writes_to_read -= 1;
                wait.report(Progress::Wrote(wait.write.len()), NOW);
            } else if let len @ 1.. = unread.read(wait.read).unwrap() {
                wait.report(Progress::Read(len), NOW);
            } else {
                break;
            }
        }
        uncounted(|| drop(bytes));
        events
    }

    /// Sends requests, numbered from 0, until one does not reach the application. Returns the number of the others.
    pub fn fill(&mut self, request: impl Fn(usize) -> Vec<u8>) -> usize {
        (0..).take_while(|number| self.send(|| request(*number)) > 0).count()
    }

    /// Sends a request that the application answers at once.
    pub fn call(&mut self, request: impl FnOnce() -> Vec<u8>) {
        assert!(self.send(request) > 0);
        self.answer_all();
    }

    /// Sends the longest frames, several in a row, and then after shorter ones. Returns the number of events.
    pub fn send_long_frames(&mut self, longest: usize, frame: impl Fn(usize) -> Vec<u8>) -> usize {
        let mut events = self.send(|| frame(longest).repeat(3));
        // A frame that starts in the first half of the receive buffer is not moved. So each pair grows that buffer.
        for percent in [49, 73, 85, 91, 95] {
            events += self.send(|| [frame(longest / 100 * percent), frame(longest)].concat());
        }
        events
    }

    fn answer_all(&mut self) {
        // A short answer after the longest one doubles the send buffer.
        if !self.answers.is_empty() {
            self.answers.rotate_left(1);
        }
        for answer in self.answers.drain(..) {
            answer(self.connection.session_mut());
        }
    }

    /// Runs rounds of requests, between which the client reads only one write. Two rounds fill the write buffer and the session's
    /// send buffer, and the peak comes while the requests of a third one wait next to both buffers.
    pub fn fill_send_buffers(&mut self, round: impl Fn(&mut Self)) {
        for writes in [0, 1, 1] {
            self.writes_to_read = writes;
            round(self);
            self.answer_all();
        }
    }
}
