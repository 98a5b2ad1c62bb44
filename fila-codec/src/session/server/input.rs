//! Received bytes to events.

use super::output::State;
use super::{Output, ServerEvent};
use crate::connection::Role;
use crate::session::Error;
use crate::session::incoming::Incoming;
use codec_common::session::space;
use core::time::Duration;

/// The maximum number of bytes that wait for the answer to the handshake.
const MAX_EARLY: usize = 1 << 20;

/// The receive buffer of a connection.
#[derive(Debug)]
pub struct Input {
    incoming: Incoming,
}

/// # The loop
impl Input {
    pub(super) fn new() -> Self {
        Self { incoming: Incoming::new(Role::Server) }
    }

    /// Returns the buffer to read into.
    pub fn space(&mut self) -> &mut [u8] {
        space(&mut self.incoming.frames)
    }

    /// Adds the first `len` bytes of the last [`space`](Self::space).
    pub fn received(&mut self, len: usize, now: Duration, output: &mut Output) {
        if output.state.is_open() {
            self.incoming.frames.advance(len);
            output.has_input = self.incoming.has_frame();
        }
        // Bytes do not extend the time for the handshake.
        if len > 0 && output.state == State::Ready {
            output.heartbeat.heard(now);
        }
        output.timed_out(now);
    }

    /// Returns the next event; `None` if more bytes are needed.
    ///
    /// # Errors
    /// If the client sent something invalid that ends the session, or does not respond. Transmit the pending
    /// bytes, then close the connection.
    pub fn next(&mut self, output: &mut Output) -> Result<Option<ServerEvent<'_>>, Error> {
        loop {
            if let Some(event) = output.events.pop_front() {
                return Ok(Some(event));
            }
            match output.state {
                State::Failing(error) | State::Failed(error) => {
                    output.state = State::Failed(error);
                    return Err(error);
                }
                State::ClientLeft | State::Ended => return Ok(None),
                State::Deciding if self.incoming.frames.buffered() <= MAX_EARLY => return Ok(None),
                _ => {}
            }
            match self.read(output) {
                Ok(None) => return Ok(None),
                Ok(Some(true)) => break,
                Ok(Some(false)) => {}
                Err(error) => {
                    output.unreadable(&self.incoming.message, &error);
                    output.end(State::Failing(error));
                }
            }
        }
        let message = &self.incoming.message;
        let event = ServerEvent::read(message.decode()?, message.header.request_id);
        debug_assert!(event.is_some(), "the session handles all messages that are not requests");
        Ok(event)
    }

    /// Handles the next message, if it is complete. Returns true if it is for the application.
    fn read(&mut self, output: &mut Output) -> Result<Option<bool>, Error> {
        match output.state {
            State::Deciding => {
                return Err(Error::Ended("the client sent more than 1 MiB before it was accepted"));
            }
            State::Ready => self.incoming.set_ready(output.max_frame(), output.max_message),
            _ => {}
        }
        let result = self.incoming.next()?;
        output.has_input = self.incoming.has_frame();
        let message = &mut self.incoming.message;
        match (result, output.state) {
            (None, _) => Ok(None),
            (Some(result), State::New) => {
                result?;
                output.connect(message, self.incoming.layout).map(|()| Some(true))
            }
            (Some(Ok(())), _) => output.take(message).map(Some),
            (Some(Err(error)), _) => {
                output.unreadable(message, &error);
                Ok(Some(false))
            }
        }
    }
}
