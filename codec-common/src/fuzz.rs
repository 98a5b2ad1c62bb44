//! The part of each codec's `generate::fuzz_handler` that does not depend on the protocol.

use crate::session::Session;
use alloc::collections::VecDeque;
use alloc::vec::Vec;
use arbitrary::Unstructured;
use core::time::Duration;
use thiserror::Error;

/// Why a handler could not be fuzzed. Without this error, a fuzzer could run for hours and reach nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
#[non_exhaustive]
pub enum FuzzError {
    /// The login was refused, or had no answer when the handler returned.
    #[error("the login was not accepted: the handler must accept it before it returns")]
    LoginNotAccepted,
    /// BlazingMQ's `Open` for writing was refused, or an `Open` or `Configure` had no answer when the handler returned.
    #[error(
        "the queue was not accepted: the handler must accept a writer, and answer a reader, before it returns"
    )]
    QueueNotAccepted,
    /// No request of the protocol can name the queue.
    #[error(
        "invalid queue: expected a URI without an application for BlazingMQ, and a name for Fila and MessageX"
    )]
    InvalidQueue,
}

/// The time of all sessions. It never advances, so that an input always has the same result.
#[doc(hidden)]
pub const NOW: Duration = Duration::ZERO;

/// The last ids of one kind that a server has sent, so that requests can name them.
#[doc(hidden)]
#[derive(Debug)]
pub struct SentIds<T> {
    newest_first: VecDeque<T>,
}

impl<T> Default for SentIds<T> {
    fn default() -> Self {
        Self { newest_first: VecDeque::new() }
    }
}

impl<T> SentIds<T> {
    /// The number of fixed ids from which a generator draws. Older ids would mostly be those of settled messages.
    const CHOICES: usize = 8;

    /// Remembers an id.
    pub fn add(&mut self, id: T) {
        self.newest_first.push_front(id);
        self.newest_first.truncate(Self::CHOICES);
    }

    /// Returns the id that replaces a generator's fixed id with this number, if any.
    ///
    /// The fixed id 1 always stays, so that a request can also name a message that is stored, but was never delivered.
    #[must_use]
    pub fn instead_of(&self, number: u8) -> Option<&T> {
        if number == 1 {
            return None;
        }
        self.newest_first.get(usize::from(number).checked_rem(self.newest_first.len())?)
    }
}

/// A session without a socket, and the handler of its events.
#[doc(hidden)]
#[derive(Debug)]
pub struct Side<S: Session, H> {
    input: S::Input,
    session: S,
    handle: H,
}

impl<S: Session, H: FnMut(S::Event<'_>, &mut S)> Side<S, H> {
    /// Takes a new session.
    pub fn new((input, session): (S::Input, S), handle: H) -> Self {
        Self { input, session, handle }
    }

    /// Passes bytes to the session, and its events to the handler. Returns the bytes that the session sends.
    pub fn feed(&mut self, mut bytes: &[u8]) -> Vec<u8> {
        let mut sent = Vec::new();
        loop {
            self.handle_events(&mut sent);
            if bytes.is_empty() || self.session.has_ended() {
                return sent;
            }
            let space = S::space(&mut self.input);
            let len = space.len().min(bytes.len());
            space.iter_mut().zip(bytes).for_each(|(to, from)| *to = *from);
            bytes = bytes.get(len..).unwrap_or_default();
            self.session.received(&mut self.input, len, NOW);
        }
    }

    fn handle_events(&mut self, sent: &mut Vec<u8>) {
        loop {
            // A server with too many unsent bytes returns no event.
            self.session.transmit_into(sent);
            match self.session.next(&mut self.input) {
                Ok(Some(event)) => (self.handle)(event, &mut self.session),
                Err(error) if !S::is_fatal(&error) => {}
                Ok(None) | Err(_) => return self.session.transmit_into(sent),
            }
        }
    }

    /// Lets a client talk to this server until it has nothing more to say.
    pub fn serve<C: Session>(&mut self, mut client: Side<C, impl FnMut(C::Event<'_>, &mut C)>) {
        let mut requests = client.feed(&[]);
        while !requests.is_empty() {
            requests = client.feed(&self.feed(&requests));
        }
    }

    /// Sends the requests that `draw` makes of `source`, until that is used up or the session has ended. `draw` also gets the
    /// frames that the session has sent since its last call.
    ///
    /// # Errors
    /// If `draw` fails, which only the name of the queue can cause.
    pub fn send_requests(
        &mut self,
        mut source: Unstructured<'_>,
        mut draw: impl FnMut(&[u8], &mut Unstructured<'_>) -> Option<Vec<u8>>,
    ) -> Result<(), FuzzError> {
        let mut sent = Vec::new();
        while !source.is_empty() && !self.session.has_ended() {
            sent = self.feed(&draw(&sent, &mut source).ok_or(FuzzError::InvalidQueue)?);
        }
        Ok(())
    }
}
