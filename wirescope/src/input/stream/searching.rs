//! A search for the next frame of a stream.

use super::search::{After, Place};
use crate::input::context::{Context, Unread};
use crate::model::{Fault, Origin};
use crate::protocol::{Framing, Protocol};
use crate::time::Time;
use crate::{Note, NoteKind};
use codec_common::frame::FrameError;
use std::collections::VecDeque;

/// Why a search is needed.
#[derive(Clone, Copy, Debug)]
pub(super) enum Cause {
    /// Earlier bytes were not captured.
    Gap,
    /// The capture starts in the middle of the connection.
    MidStream,
    /// The stream has an invalid frame.
    Damage(FrameError),
}

/// A search. It starts at the first byte that is in no frame.
pub(super) struct Searching {
    cause: Cause,
    /// The offset in the stream where the search started.
    start: u64,
    /// The skipped bytes, if they are damaged and must be shown.
    passed: Unread,
    buffer: Vec<u8>,
    /// The position in the buffer.
    head: usize,
    /// The offset in the stream of the end of the buffer.
    end: u64,
    times: Times,
}

/// The times of the bytes in the buffer: for each piece, its end and its time.
#[derive(Debug, Default)]
pub(super) struct Times(VecDeque<(u64, Option<Time>)>);

impl Times {
    fn push(&mut self, end: u64, time: Option<Time>) {
        match self.0.back_mut() {
            Some(last) if last.1 == time => last.0 = end,
            _ => self.0.push_back((end, time)),
        }
    }

    /// Returns the time of the byte before `end`.
    pub(super) fn at(&mut self, end: u64) -> Option<Time> {
        while self.0.len() > 1 && self.0.front().is_some_and(|piece| piece.0 < end) {
            self.0.pop_front();
        }
        self.0.front().and_then(|piece| piece.1)
    }
}

impl Searching {
    pub(super) fn new(cause: Cause, start: u64) -> Self {
        Self {
            cause,
            start,
            passed: Unread::new(start, &[]),
            buffer: Vec::new(),
            head: 0,
            end: start,
            times: Times::default(),
        }
    }

    /// Adds bytes to the buffer.
    pub(super) fn push(&mut self, bytes: &[u8], time: Option<Time>) {
        // Each byte is moved once, on average.
        if self.head > self.buffer.len() / 2 {
            self.buffer.drain(..self.head);
            self.head = 0;
        }
        self.buffer.extend_from_slice(bytes);
        self.end += bytes.len() as u64;
        self.times.push(self.end, time);
    }

    /// Continues the search. If it finds a frame, it moves the position there.
    pub(super) fn find<F: Framing>(&mut self, after: After, cx: &mut Context<'_>) -> Place {
        // The frame that damaged the stream may look valid, so skip it.
        let first = matches!(self.cause, Cause::Damage(_)) && self.offset() == self.start;
        let from = (self.head + usize::from(first)).min(self.buffer.len());
        let place = cx.search.find::<F>(cx.options, &self.buffer, from, after);
        let (Place::Found(to) | Place::Open(to)) = place;
        if matches!(self.cause, Cause::Damage(_)) {
            self.passed.keep(&self.buffer[self.head..to]);
        }
        self.head = to;
        self.times.at(self.offset() + 1);
        place
    }

    /// Returns the position as an offset in the stream.
    pub(super) fn offset(&self) -> u64 {
        self.end - (self.buffer.len() - self.head) as u64
    }

    /// Returns the bytes from the position on, and their times.
    pub(super) fn parts(&mut self) -> (&[u8], &mut Times) {
        (&self.buffer[self.head..], &mut self.times)
    }

    /// Starts a new search at a later frame that is damaged too.
    pub(super) fn again(&mut self, error: FrameError) {
        let ahead = usize::try_from(error.offset().saturating_sub(self.offset())).unwrap_or(usize::MAX);
        self.head = self.head.saturating_add(ahead).min(self.buffer.len());
        self.cause = Cause::Damage(error);
        self.start = self.offset();
        self.passed = Unread::new(self.start, &[]);
    }

    /// Reports the result of the search: damage as a line, everything else as a note.
    pub(super) fn report(&mut self, found: bool, protocol: Protocol, origin: Origin, cx: &mut Context<'_>) {
        let origin = origin.at(self.times.at(self.offset()));
        let to = if found { self.offset() } else { self.end };
        let (start, searched) = (self.start, to - self.start);
        if let Cause::Damage(error) = &self.cause {
            if !found {
                self.passed.keep(&self.buffer[self.head..]);
            }
            let error = Fault { is_fatal: error.is_fatal() && !found, ..Fault::from(*error) };
            cx.unframed(protocol, &self.passed, error, origin);
        }
        let after = match self.cause {
            Cause::Gap => "after the gap",
            Cause::MidStream => "because the start was not captured",
            Cause::Damage(_) => "after the damage",
        };
        let (kind, length, text) = match (found, searched) {
            (false, 0) => return,
            // Another note already says that the start was not captured.
            (true, 0) if matches!(self.cause, Cause::MidStream) => return,
            (true, 0) => (NoteKind::Resync, 0, format!("resumed at {start} {after}")),
            (true, _) => {
                let text = format!("skipped {searched} bytes at {start} {after}, resumed at {to}");
                (NoteKind::Resync, searched, text)
            }
            (false, _) => {
                let text = format!("skipped {searched} bytes at {start} {after}, found no other frame");
                (NoteKind::Lost, searched, text)
            }
        };
        cx.note(Note::new(kind, text).at(start, length).of(origin));
    }
}
