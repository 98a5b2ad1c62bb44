//! The loop around a session: with its own calls, or with a `Connection`.

use std::mem;
use std::ops::{Deref, DerefMut};
use std::time::Duration;

use codec_common::session::{Connection, Progress, Session};

use crate::link::{NOW, fill};

#[allow(clippy::large_enum_variant, reason = "a box would add to the measured time")]
pub enum Driver<S: Session> {
    /// With a buffer, the loop copies its bytes to the wire, as that of a `Connection` must.
    Plain(S::Input, S, Option<Vec<u8>>),
    Connection(Connection<S>),
    Changing,
}

impl<S: Session> Driver<S> {
    pub fn new((input, output): (S::Input, S)) -> Self {
        Self::Plain(input, output, None)
    }

    /// Makes the loop copy its bytes, and optionally use a `Connection`.
    pub fn copy_writes(&mut self, uses_connection: bool) {
        let Self::Plain(input, output, _) = mem::replace(self, Self::Changing) else {
            panic!("changed twice")
        };
        *self = match uses_connection {
            true => Self::Connection(Connection::new((input, output))),
            false => Self::Plain(input, output, Some(Vec::new())),
        };
    }

    pub fn parts(&mut self) -> (&mut S::Input, &mut S) {
        let Self::Plain(input, output, _) = self else { panic!("a connection has no parts") };
        (input, output)
    }

    /// Does one read. Returns the sum of what `handle` counts for the events.
    #[inline]
    pub fn read(
        &mut self,
        bytes: &mut &[u8],
        mut handle: impl FnMut(S::Event<'_>, &mut S) -> usize,
    ) -> usize {
        let mut count = 0;
        if let Self::Connection(connection) = self {
            let mut wait = connection.wait(NOW).unwrap().unwrap();
            let len = fill(wait.read, bytes);
            wait.report(Progress::Read(len), NOW);
            while let Some((event, output)) = connection.next_event() {
                count += handle(event.unwrap(), output);
            }
            return count;
        }
        let (input, output) = self.parts();
        let len = fill(S::space(input), bytes);
        output.received(input, len, NOW);
        while let Some(event) = output.next(input).unwrap() {
            count += handle(event, output);
        }
        count
    }

    /// Replaces `wire` with the bytes to send, and runs the timers that are due.
    #[inline]
    pub fn transmit(&mut self, wire: &mut Vec<u8>) {
        wire.clear();
        match self {
            Self::Connection(connection) => loop {
                let mut wait = connection.wait(NOW).unwrap().unwrap();
                if wait.write.is_empty() {
                    return;
                }
                wire.extend_from_slice(wait.write);
                wait.report(Progress::Wrote(wait.write.len()), NOW);
            },
            Self::Plain(_, output, Some(buffer)) => {
                buffer.clear();
                output.transmit_into(buffer);
                wire.extend_from_slice(buffer);
            }
            _ => self.transmit_into(wire),
        }
        if self.deadline().is_some_and(|deadline| deadline <= NOW) {
            self.timed_out(NOW);
        }
    }

    /// Lets a second pass, after which a session gives its buffers back.
    pub fn rest(&mut self) {
        let (input, output) = self.parts();
        output.timed_out(NOW + Duration::from_secs(1));
        assert!(output.next(input).unwrap().is_none());
    }
}

impl<S: Session> Deref for Driver<S> {
    type Target = S;

    #[inline]
    fn deref(&self) -> &S {
        match self {
            Self::Plain(_, output, _) => output,
            Self::Connection(connection) => connection.session(),
            Self::Changing => unreachable!(),
        }
    }
}

impl<S: Session> DerefMut for Driver<S> {
    #[inline]
    fn deref_mut(&mut self) -> &mut S {
        match self {
            Self::Plain(_, output, _) => output,
            Self::Connection(connection) => connection.session_mut(),
            Self::Changing => unreachable!(),
        }
    }
}

/// Implements the methods of `Side` that are the same for all sessions. The type has a `Driver` named `output`.
macro_rules! driven {
    () => {
        fn transmit(&mut self, wire: &mut Vec<u8>) {
            self.output.transmit(wire);
        }

        fn rest(&mut self) {
            self.output.rest();
        }

        fn copy_writes(&mut self, uses_connection: bool) {
            self.output.copy_writes(uses_connection);
        }
    };
}
pub(crate) use driven;
