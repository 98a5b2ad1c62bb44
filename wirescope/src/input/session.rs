//! Detects the format of an input, and passes its bytes to the reader of that format.

use super::capture::Capture;
use super::connection::Connection;
use super::format::{self, Detected};
use super::hexdump::HexDump;
use super::stream::Part;
use super::{Context, Event, Shared};
use crate::{Direction, Format, Line, Note, NoteKind, Options};

/// An item that a session yields.
#[derive(Clone, Debug, PartialEq)]
pub enum Given {
    /// A frame, or bytes that are not a valid frame.
    Line(Line),
    /// Information about the input.
    Note(Note),
}

impl Event<'_> {
    fn given(self) -> Given {
        match self {
            Self::Frame(frame) => Given::Line(frame.line()),
            Self::Note(note) => Given::Note(note),
        }
    }
}

/// Detects the format of an input and the protocols in it, and converts it to lines and notes.
///
/// It needs memory for the longest frame. For captures, [`Options`] limit the memory. The result does not
/// depend on the size of the chunks.
///
/// ```
/// use wirescope::{Given, Options, Session};
/// let mut session = Session::new(&Options::default());
/// let mut given = Vec::new();
/// session.feed(b"00000000: 0000 0008 4b02 0000  ....K...\n", &mut |what| given.push(what));
/// session.finish(&mut |what| given.push(what));
/// let [Given::Note(format), Given::Note(protocol), Given::Line(line)] = &given[..] else { panic!("{given:?}") };
/// assert_eq!(format.text, "a hex dump");
/// assert_eq!(protocol.text, "bmq: begins with an event header: HEARTBEAT_REQ of 8 bytes, protocol version 1");
/// assert_eq!(line.json["type"], "HEARTBEAT_REQ");
/// ```
pub struct Session {
    shared: Shared,
    files: Files,
}

/// Reads one file after the other.
struct Files {
    /// The format that the user chose.
    format: Option<Format>,
    direction: Option<Direction>,
    input: Input,
    /// The captures so far, whose connections may continue in the next file.
    captures: Option<Box<Capture>>,
}

impl std::fmt::Debug for Session {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let format = match self.files.input {
            Input::Unknown(_) => "unknown",
            Input::Raw(..) => "raw",
            Input::Capture(_) => "capture",
            Input::HexDump(..) => "hex dump",
        };
        f.debug_struct("Session").field("input", &format).finish_non_exhaustive()
    }
}

enum Input {
    /// The first bytes, while the format is unknown.
    Unknown(Vec<u8>),
    /// A raw stream, and the number of bytes that must still be skipped.
    Raw(Box<Connection>, u64),
    Capture(Box<Capture>),
    HexDump(HexDump, Box<Files>),
}

impl Session {
    /// Creates a session.
    #[must_use]
    pub fn new(options: &Options) -> Self {
        Self { shared: Shared::new(options.clone()), files: Files::new(options.format, None) }
    }

    /// Creates a session for one direction of a connection, which is a raw stream or a hex dump. All lines
    /// and notes contain the direction.
    #[must_use]
    pub fn one_direction(options: &Options, direction: Direction) -> Self {
        Self { files: Files::new(options.format, Some(direction)), ..Self::new(options) }
    }

    /// Reads the next bytes of the input.
    pub fn feed(&mut self, chunk: &[u8], give: &mut dyn FnMut(Given)) {
        self.read(chunk, &mut |event| give(event.given()));
    }

    /// Ends the input.
    pub fn finish(&mut self, give: &mut dyn FnMut(Given)) {
        self.end(&mut |event| give(event.given()));
    }

    pub(crate) fn read(&mut self, chunk: &[u8], receive: &mut dyn FnMut(Event<'_>)) {
        self.files.read(chunk, &mut self.shared.context(receive));
    }

    /// Ends one of several files. Connections of a capture may continue in the next file.
    #[cfg(feature = "cli")]
    pub(crate) fn end_file(&mut self, receive: &mut dyn FnMut(Event<'_>)) {
        let (files, cx) = (&mut self.files, &mut self.shared.context(receive));
        if !matches!(files.input, Input::Capture(_)) {
            files.end_input(cx);
        }
        if let Input::Capture(mut capture) = std::mem::replace(&mut files.input, Input::Unknown(Vec::new())) {
            capture.end_file(cx);
            files.captures = Some(capture);
        }
    }

    pub(crate) fn end(&mut self, receive: &mut dyn FnMut(Event<'_>)) {
        let cx = &mut self.shared.context(receive);
        self.files.end_input(cx);
        if let Some(mut captures) = self.files.captures.take() {
            captures.finish(cx);
        }
    }
}

impl Files {
    fn new(format: Option<Format>, direction: Option<Direction>) -> Self {
        Self { format, direction, input: Input::Unknown(Vec::new()), captures: None }
    }

    fn read(&mut self, chunk: &[u8], cx: &mut Context<'_>) {
        if chunk.is_empty() {
            return;
        }
        match &mut self.input {
            Input::Unknown(head) => {
                head.extend_from_slice(chunk);
                if let Some(detected) = format::detect(head, self.format, self.direction, false) {
                    let head = std::mem::take(head);
                    self.begin(detected, &head, cx);
                }
            }
            Input::Raw(connection, skip) => {
                let skipped = chunk.len().min(usize::try_from(*skip).unwrap_or(usize::MAX));
                *skip -= skipped as u64;
                let direction = self.direction.unwrap_or(Direction::ClientToServer);
                connection.feed(direction, Part::Bytes(&chunk[skipped..]), None, cx);
            }
            Input::Capture(capture) => capture.feed(chunk, cx),
            Input::HexDump(dump, inner) => dump.feed(chunk, &mut |bytes| inner.read(bytes, cx)),
        }
    }

    fn end_input(&mut self, cx: &mut Context<'_>) {
        if let Input::Unknown(head) = &mut self.input {
            let head = std::mem::take(head);
            if head.is_empty() {
                let note = Note::new(NoteKind::Format, "the input is empty");
                return cx.note(Note { dir: self.direction, ..note });
            }
            let detected = format::detect(&head, self.format, self.direction, true);
            self.begin(detected.unwrap_or(Detected::RAW), &head, cx);
        }
        match &mut self.input {
            Input::Unknown(_) => {}
            Input::Raw(connection, _) => connection.finish(cx),
            Input::Capture(capture) => capture.finish(cx),
            Input::HexDump(dump, inner) => {
                let note = dump.finish(&mut |bytes| inner.read(bytes, cx));
                let has_bytes = !matches!(&inner.input, Input::Unknown(head) if head.is_empty());
                // An invalid dump is not an empty input.
                let has_end = note.is_none() || has_bytes;
                note.into_iter().for_each(|note| cx.note(note));
                if has_end {
                    inner.end_input(cx);
                }
            }
        }
    }

    /// Starts to read the detected format.
    fn begin(&mut self, detected: Detected, head: &[u8], cx: &mut Context<'_>) {
        if let Some(text) = detected.why {
            cx.note(Note { dir: self.direction, ..Note::new(NoteKind::Format, text) });
        }
        self.input = match detected.format {
            Format::Raw => {
                let connection = Connection::raw(self.direction, cx.options);
                Input::Raw(Box::new(connection), cx.options.from_offset)
            }
            Format::Pcap | Format::PcapNg => {
                let mut capture = self.captures.take().unwrap_or_else(|| Box::new(Capture::new()));
                capture.begin_file(detected.format);
                Input::Capture(capture)
            }
            Format::HexDump => Input::HexDump(HexDump::new(), Box::new(Self::new(None, self.direction))),
        };
        self.read(head, cx);
    }
}
