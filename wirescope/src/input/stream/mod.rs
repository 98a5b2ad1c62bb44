//! Splits a stream into frames.

mod framed;
mod search;
mod searching;

pub(super) use search::{After, Place, Search};

use super::{Context, Event, Shared};
use crate::model::Origin;
use crate::protocol::{Protocol, bmq::Bmq, fila::Fila, mx::MessageX};
use crate::time::Time;
use crate::{Layout, Line, Options};
use framed::Framed;

/// Converts one direction of a connection to lines. It needs memory for only one frame.
pub struct Stream {
    splitter: Box<dyn Splitter>,
    shared: Shared,
}

impl std::fmt::Debug for Stream {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Stream").finish_non_exhaustive()
    }
}

impl Stream {
    /// Creates a stream that begins with a frame.
    #[must_use]
    pub fn new(protocol: Protocol, options: &Options) -> Self {
        let shared = Shared::new(Options { from_offset: 0, ..options.clone() });
        Self { splitter: splitter(protocol, 0, Origin::default(), options), shared }
    }

    /// Reads the next bytes, and passes a line to `give` for each frame that ends in them.
    pub fn feed(&mut self, chunk: &[u8], give: &mut dyn FnMut(Line)) {
        self.read(chunk, &mut |event| give_line(event, give));
    }

    pub(crate) fn read(&mut self, chunk: &[u8], receive: &mut dyn FnMut(Event<'_>)) {
        self.splitter.feed(Part::Bytes(chunk), None, &mut self.shared.context(receive));
    }

    /// Ends the stream. If bytes are left, `give` gets a line for them.
    pub fn finish(&mut self, give: &mut dyn FnMut(Line)) {
        self.splitter.finish(&mut self.shared.context(&mut |event| give_line(event, give)));
    }

    /// Returns true if the stream is damaged. Later bytes are not read, but the last line contains them.
    #[must_use]
    pub fn is_broken(&self) -> bool {
        self.splitter.is_broken()
    }
}

fn give_line(event: Event<'_>, give: &mut dyn FnMut(Line)) {
    if let Event::Frame(frame) = event {
        give(frame.line());
    }
}

/// The next part of a stream.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Part<'a> {
    /// The next bytes.
    Bytes(&'a [u8]),
    /// The number of bytes that are missing.
    Gap(u64),
}

impl Part<'_> {
    /// Returns the number of bytes by which the stream advances.
    pub(super) const fn len(self) -> u64 {
        match self {
            Self::Bytes(bytes) => bytes.len() as u64,
            Self::Gap(len) => len,
        }
    }
}

/// Splits a stream of one protocol into frames. After gaps and damage, it searches for the next frame.
pub(super) trait Splitter: Send {
    /// Reads the next part, which was captured at `time`.
    fn feed(&mut self, part: Part<'_>, time: Option<Time>, cx: &mut Context<'_>);

    /// Searches for the next frame, because the stream does not start with one.
    fn search(&mut self);

    /// See [`FrameReader::share_layout`](crate::protocol::FrameReader::share_layout).
    fn share_layout(&mut self, other: Option<&'static Layout>) -> Option<&'static Layout>;

    /// Returns the offset in the stream of the next byte.
    fn position(&self) -> u64;

    /// Ends the stream.
    fn finish(&mut self, cx: &mut Context<'_>);

    /// Returns true if the stream is damaged and the rest is not read.
    fn is_broken(&self) -> bool;
}

/// Creates a stream whose first frame starts at `offset`.
pub(super) fn splitter(
    protocol: Protocol,
    offset: u64,
    origin: Origin,
    options: &Options,
) -> Box<dyn Splitter> {
    match protocol {
        Protocol::Bmq => Box::new(Framed::new(Bmq, offset, origin, options)),
        Protocol::Fila => Box::new(Framed::new(Fila::new(options), offset, origin, options)),
        Protocol::Mx => Box::new(Framed::new(MessageX, offset, origin, options)),
    }
}
