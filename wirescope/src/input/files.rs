//! Passes the bytes of each file to the reader of its format.

use super::capture::{Capture, Merge};
use super::connection::Connection;
use super::dump::Dump;
use super::stream::Part;
use super::{Context, EMPTY, format};
use crate::time::Time;
use crate::{Direction, Format, Note, NoteKind};

/// Reads one file after the other.
pub(super) struct Files {
    direction: Option<Direction>,
    /// True for the bytes of a dump. They are not read as another dump, which limits the recursion.
    is_in_dump: bool,
    reader: Reader,
    /// The captures so far, whose connections may continue in the next file.
    captures: Option<Box<Capture>>,
    /// The start of another pass, after a merge has ended.
    next_merge: Option<Box<Merge>>,
}

enum Reader {
    /// The first bytes, while the format is unknown.
    Unknown(Vec<u8>),
    /// A raw stream, and the number of bytes that must still be skipped.
    Raw(Box<Connection>, u64),
    Capture(Box<Capture>),
    Merge(Box<Merge>),
    Dump(Box<Dump>),
    /// The file cannot be read, or the input has ended.
    None,
}

impl Files {
    pub(super) fn new(direction: Option<Direction>) -> Self {
        Self {
            direction,
            is_in_dump: false,
            reader: Reader::Unknown(Vec::new()),
            captures: None,
            next_merge: None,
        }
    }

    pub(super) fn in_dump(direction: Option<Direction>) -> Self {
        Self { is_in_dump: true, ..Self::new(direction) }
    }

    pub(super) fn merged(starts: &[Time]) -> Self {
        Self { reader: Reader::Merge(Box::new(Merge::new(starts))), ..Self::new(None) }
    }

    /// Returns a reader for another pass over the same input.
    pub(super) fn again(&self) -> Self {
        let merge =
            if let Reader::Merge(merge) = &self.reader { Some(merge) } else { self.next_merge.as_ref() };
        let mut files = Self::new(self.direction);
        if let Some(merge) = merge {
            files.reader = Reader::Merge(Box::new(merge.again()));
        }
        files
    }

    /// Returns the merged file whose bytes are needed next.
    pub(super) fn wanted(&self) -> Option<usize> {
        if let Reader::Merge(merge) = &self.reader { merge.wanted() } else { None }
    }

    pub(super) fn survey(&mut self, file: usize, chunk: &[u8], cx: &mut Context<'_>) {
        if let Reader::Merge(merge) = &mut self.reader {
            merge.survey(file, chunk, cx);
        }
    }

    pub(super) fn read(&mut self, chunk: &[u8], cx: &mut Context<'_>) {
        match &mut self.reader {
            Reader::Unknown(head) => {
                head.extend_from_slice(chunk);
                self.begin(false, cx);
            }
            Reader::Raw(connection, skip) => {
                let skipped = chunk.len().min(usize::try_from(*skip).unwrap_or(usize::MAX));
                *skip -= skipped as u64;
                let direction = self.direction.unwrap_or(Direction::ClientToServer);
                connection.feed(direction, Part::Bytes(&chunk[skipped..]), None, cx);
            }
            Reader::Capture(capture) => capture.feed(chunk, cx),
            Reader::Merge(merge) => merge.feed(chunk, cx),
            Reader::Dump(dump) => dump.feed(chunk, cx),
            Reader::None => {}
        }
    }

    /// Handles bytes of a stream that a dump leaves out.
    pub(super) fn gap(&mut self, len: u64, cx: &mut Context<'_>) {
        self.begin(true, cx);
        if let Reader::Raw(connection, _) = &mut self.reader {
            connection.feed(self.direction.unwrap_or(Direction::ClientToServer), Part::Gap(len), None, cx);
        }
    }

    /// Ends a file. Connections of a capture may continue in the next one.
    pub(super) fn end_file(&mut self, cx: &mut Context<'_>) {
        self.begin(true, cx);
        match std::mem::replace(&mut self.reader, Reader::Unknown(Vec::new())) {
            Reader::Unknown(_) => self.note(NoteKind::Format, EMPTY, cx),
            Reader::Raw(mut connection, _) => connection.finish(cx),
            Reader::Capture(capture) => self.captures.insert(capture).end_file(cx),
            Reader::Merge(mut merge) => {
                merge.finish(cx);
                self.next_merge = Some(Box::new(merge.again()));
            }
            Reader::Dump(mut dump) => {
                let Some(stream) = dump.finish(cx) else { return };
                self.reader = self.raw(cx);
                self.read(&stream, cx);
                self.end_file(cx);
            }
            Reader::None => {}
        }
    }

    /// Ends the last file.
    pub(super) fn finish(&mut self, cx: &mut Context<'_>) {
        self.end_file(cx);
        self.reader = Reader::None;
        if let Some(mut captures) = self.captures.take() {
            captures.finish(cx);
        }
    }

    /// Starts to read the file if its format can be detected. With `end`, it does not wait for more bytes.
    fn begin(&mut self, end: bool, cx: &mut Context<'_>) {
        let Reader::Unknown(head) = &mut self.reader else { return };
        let chosen = cx.options.format.filter(|_| !self.is_in_dump);
        let format = chosen.map(Ok).or_else(|| format::detect(head, cx.options, end));
        let Some(format) = format.filter(|_| !head.is_empty()) else { return };
        let head = std::mem::take(head);
        self.reader = match format {
            Ok(format @ (Format::Pcap | Format::PcapNg)) if chosen.is_some() || self.direction.is_none() => {
                if chosen.is_none() {
                    self.note(NoteKind::Format, &format!("a capture of packets ({})", format.name()), cx);
                }
                let mut capture = self.captures.take().unwrap_or_default();
                capture.begin_file(format);
                Reader::Capture(capture)
            }
            Ok(Format::HexDump) if !self.is_in_dump => {
                Reader::Dump(Box::new(Dump::new(self.direction, chosen.is_some())))
            }
            Ok(_) => self.raw(cx),
            // The user expects a stream, which may begin with any bytes. But an archive would give plausible, wrong frames.
            Err(why)
                if cx.options.from_offset > 0
                    || (cx.options.protocol.is_some() || cx.options.resync)
                        && format::other_kind(&head).is_none() =>
            {
                self.note(NoteKind::Format, &why, cx);
                self.raw(cx)
            }
            Err(why) => {
                self.note(NoteKind::Unrecognised, &why, cx);
                Reader::None
            }
        };
        self.read(&head, cx);
    }

    fn raw(&self, cx: &Context<'_>) -> Reader {
        Reader::Raw(Box::new(Connection::raw(self.direction, cx.options)), cx.options.from_offset)
    }

    fn note(&self, kind: NoteKind, text: &str, cx: &mut Context<'_>) {
        cx.note(Note { dir: self.direction, ..Note::new(kind, text) });
    }
}
