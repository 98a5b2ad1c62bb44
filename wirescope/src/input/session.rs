//! The public way to read an input.

use super::files::Files;
use super::{Copier, Event, Shared};
use crate::time::Time;
use crate::{Direction, Line, Note, Options};

/// An item that a session yields.
#[derive(Clone, Debug, PartialEq)]
pub enum Given {
    /// A frame, or bytes that are not a valid frame.
    Line(Line),
    /// Information about the input.
    Note(Note),
}

impl Event<'_> {
    pub(crate) fn give(self, give: &mut dyn FnMut(Given)) {
        match self {
            Self::Frame(frame) => give(Given::Line(frame.line())),
            Self::Note(note) => give(Given::Note(note)),
            Self::Link(_) | Self::Doubled(_) | Self::Periods(_) | Self::File(_) => {}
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

impl std::fmt::Debug for Session {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Session").finish_non_exhaustive()
    }
}

impl Session {
    /// Creates a session.
    #[must_use]
    pub fn new(options: &Options) -> Self {
        Self { shared: Shared::new(options.clone()), files: Files::new(None) }
    }

    /// Creates a session for one direction of a connection, which is a raw stream or a hex dump. All lines
    /// and notes contain the direction.
    #[must_use]
    pub fn one_direction(options: &Options, direction: Direction) -> Self {
        Self { files: Files::new(Some(direction)), ..Self::new(options) }
    }

    /// Creates a session that reads several pcap or pcapng files as one, in the order of the times of their
    /// packets. Feed it the next bytes of the [`wanted_file`](Self::wanted_file), and no bytes at the end of that file.
    #[must_use]
    pub fn merging(options: &Options, files: usize) -> Self {
        Self::merging_from(options, &vec![Time(0); files])
    }

    /// Like [`merging`](Self::merging), but a file is not wanted before the time of its first packet.
    pub(crate) fn merging_from(options: &Options, starts: &[Time]) -> Self {
        Self { files: Files::merged(starts), ..Self::new(options) }
    }

    /// Reads the next bytes of a file of a [merging](Self::merging) session in a first pass. Pass all files to this before
    /// you feed any, each followed by no bytes.
    ///
    /// If two files contain a connection under different addresses (NAT), the session then reads only the longer copy.
    /// Without this pass, its frames appear twice.
    pub fn survey(&mut self, file: usize, chunk: &[u8]) {
        // The second pass has the same notes.
        self.files.survey(file, chunk, &mut self.shared.context(&mut |_| {}));
    }

    /// Returns the index of the file whose next bytes a [merging](Self::merging) session needs, or `None` if all
    /// files have ended.
    #[must_use]
    pub fn wanted_file(&self) -> Option<usize> {
        self.files.wanted()
    }

    /// Reads the next bytes of the input.
    pub fn feed(&mut self, chunk: &[u8], give: &mut dyn FnMut(Given)) {
        self.read(chunk, &mut |event| event.give(give));
    }

    /// Ends one of several files that are read one after the other. Connections of a capture may continue in the next file.
    pub fn next_file(&mut self, give: &mut dyn FnMut(Given)) {
        self.end_file(&mut |event| event.give(give));
    }

    /// Ends the input.
    pub fn finish(&mut self, give: &mut dyn FnMut(Given)) {
        self.end(&mut |event| event.give(give));
    }

    /// Returns a session that reads the input of this one again. It needs no [survey](Self::survey).
    #[doc(hidden)]
    #[must_use]
    pub fn again(&self) -> Self {
        Self { files: self.files.again(), ..Self::new(&self.shared.options) }
    }

    /// Reads the next bytes, or without a chunk ends the input, and passes what it finds to `saver`.
    pub(crate) fn copy(&mut self, chunk: Option<&[u8]>, saver: &mut dyn Copier) {
        let mut ignore = |_: Event<'_>| {};
        let mut cx = self.shared.context(&mut ignore);
        cx.saver = Some(saver);
        match chunk {
            Some(chunk) => self.files.read(chunk, &mut cx),
            None => self.files.finish(&mut cx),
        }
    }

    pub(crate) fn read(&mut self, chunk: &[u8], receive: &mut dyn FnMut(Event<'_>)) {
        self.files.read(chunk, &mut self.shared.context(receive));
    }

    pub(crate) fn end_file(&mut self, receive: &mut dyn FnMut(Event<'_>)) {
        self.files.end_file(&mut self.shared.context(receive));
    }

    pub(crate) fn end(&mut self, receive: &mut dyn FnMut(Event<'_>)) {
        self.files.finish(&mut self.shared.context(receive));
    }
}
