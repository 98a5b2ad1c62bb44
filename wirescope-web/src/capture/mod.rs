//! An index of the frames in a capture. It stores the bytes and, for each frame, only the values that a list shows.
//! Lines and fields are decoded again when they are needed.

mod copies;
mod edit;
mod filter;
mod frames;
mod joins;
mod messages;
mod operations;
mod pairs;
mod save;
mod sieve;
mod sorted;

use crate::Failure;
use crate::codec::{explained, text_of};
use crate::options::{self, object};
use copies::Copies;
pub use filter::Test;
use frames::Frames;
use messages::Messages;
use pairs::Pairs;
pub use save::Saver;
use serde_json::{Map, Value};
use sorted::Sorted;
use wasm_bindgen::prelude::wasm_bindgen;
use wirescope::pairing::Pairing;
use wirescope::protocol::Protocol;
use wirescope::{Line, Note, NoteKind, Options, Session, spans};

/// The number of bytes to read before complete messages are collected.
const PIECE: usize = 1 << 20;

/// The bits of a frame's marks.
pub mod mark {
    /// The line has an error.
    pub const ERROR: u8 = 1;
    /// The line has findings.
    pub const FINDING: u8 = 2;
    /// The server sent the frame.
    pub const SERVER_TO_CLIENT: u8 = 4;
    /// The frame was edited.
    pub const EDITED: u8 = 8;
}

/// A capture, and the edits of its frames.
#[wasm_bindgen]
pub struct Capture {
    session: Session,
    options: Options,
    /// True if bytes of a stream were not captured.
    has_gaps: bool,
    pub(crate) frames: Frames,
    pairing: Pairing,
    pairs: Pairs,
    /// Present only with the option `messages`, because they cost time and memory.
    messages: Option<Messages>,
    /// The new bytes of edited frames.
    edits: Sorted<usize, Vec<u8>>,
    copies: Copies,
    /// The notes since the last call of [`Self::notes`], as JSON lines.
    notes: String,
    /// The first error that prevented a frame from being stored.
    full: Option<Failure>,
}

// `Debug` must not show the frames, as they contain payloads and credentials.
impl std::fmt::Debug for Capture {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Capture").field("len", &self.len()).finish_non_exhaustive()
    }
}

#[wasm_bindgen]
impl Capture {
    /// Creates an empty capture. `options` is the JSON text of the TypeScript type `CaptureOptions`, or empty.
    ///
    /// # Errors
    /// Returns an error if an option is unknown.
    #[wasm_bindgen(constructor)]
    pub fn new(options: &str) -> Result<Self, Failure> {
        let (options, recording) = options::parse_for_capture(options)?;
        Ok(Self {
            session: Session::new(&options),
            options,
            has_gaps: false,
            frames: Frames::new(recording.file_names),
            pairing: Pairing::new(),
            pairs: Pairs::default(),
            messages: recording.has_messages.then(|| Messages::new(recording.is_for_page)),
            edits: Sorted::default(),
            copies: Copies::default(),
            notes: String::new(),
            full: None,
        })
    }

    /// Reserves memory for a capture of this size. This is faster than growing step by step.
    ///
    /// # Errors
    /// Returns an error if there is not enough memory.
    pub fn reserve(&mut self, bytes: usize) -> Result<(), Failure> {
        self.frames.reserve(bytes)
    }

    /// Prepares to read several packet captures, merged by time. Call this first. Then feed the next bytes of the
    /// [`wanted_file`](Self::wanted_file), and no bytes at the end of that file.
    pub fn merge(&mut self, files: usize) {
        self.session = Session::merging(&self.options, files);
    }

    /// Reads the next bytes of a merged file in a first pass, as [`Session::survey`] does.
    pub fn survey(&mut self, file: usize, chunk: &[u8]) {
        self.session.survey(file, chunk);
    }

    /// Returns the merged file whose next bytes are needed, or `None` if all have ended.
    #[wasm_bindgen(js_name = wantedFile)]
    #[must_use]
    pub fn wanted_file(&self) -> Option<usize> {
        self.session.wanted_file()
    }

    /// Reads the next bytes.
    ///
    /// # Errors
    /// Returns an error if there is not enough memory. Earlier frames remain available.
    pub fn feed(&mut self, chunk: &[u8]) -> Result<(), Failure> {
        // The limit on memory applies only between pieces. A merge needs its chunk whole, even an empty one.
        let size = if self.wanted_file().is_some() { usize::MAX } else { PIECE };
        chunk
            .chunks(size)
            .chain(chunk.is_empty().then_some(chunk))
            .try_for_each(|piece| self.read(Some(piece)))
    }

    /// Reads the next bytes, or ends the input.
    fn read(&mut self, chunk: Option<&[u8]>) -> Result<(), Failure> {
        let Self { session, frames, pairing, pairs, messages, notes, full, has_gaps, .. } = self;
        let ledger = messages.as_mut().map(|messages| &mut messages.ledger);
        let linked = &mut |conn, copy, starts| self.copies.add(conn, copy, starts);
        session.outline(chunk, ledger, pairing, linked, &mut |given, file| match given {
            Ok(mut frame) if full.is_none() => match frames.push(&mut frame, file) {
                Ok(()) => pairs.take(frames.len() - 1, frame.pairs),
                Err(failure) => *full = Some(failure),
            },
            Ok(_) => {}
            Err(note) => {
                *has_gaps |= note.kind == NoteKind::Gap;
                push_note(&note, file, notes);
            }
        });
        messages.iter_mut().for_each(|messages| messages.collect(chunk.is_none()));
        full.clone().map_or(Ok(()), Err)
    }

    /// Ends the capture, and all merged files.
    ///
    /// # Errors
    /// See [`Self::feed`].
    pub fn finish(&mut self) -> Result<(), Failure> {
        // A merge holds packets back until the other files have ended.
        while self.wanted_file().is_some() {
            self.feed(&[])?;
        }
        self.read(None)
    }

    /// Returns the number of frames. Bytes that could not be read as a frame count as one.
    #[wasm_bindgen(getter = length)]
    #[expect(clippy::len_without_is_empty, reason = "JavaScript needs only the length")]
    #[must_use]
    pub fn len(&self) -> usize {
        self.frames.len()
    }

    /// Returns the length of each frame from `from` on, including edits.
    #[must_use]
    pub fn lengths(&self, from: usize) -> Vec<u32> {
        let mut lengths = self.frames.lengths(from);
        for (index, bytes) in self.edits.iter().filter(|(index, _)| *index >= from) {
            lengths[index - from] = u32::try_from(bytes.len()).unwrap_or(u32::MAX);
        }
        lengths
    }

    /// Returns the notes since the last call, such as the detected format and gaps. Each note is a JSON object on its
    /// own line.
    pub fn notes(&mut self) -> String {
        std::mem::take(&mut self.notes)
    }

    /// Returns the bytes of a frame, including edits and credentials, or an error if it does not exist.
    pub(crate) fn bytes(&self, index: usize) -> Result<&[u8], Failure> {
        self.edits.get(&index).map_or_else(|| self.frames.bytes(index), |bytes| Ok(bytes))
    }

    /// Returns the bytes of a frame for display, including edits. Bytes that may be a credential are replaced by `*`,
    /// unless the option `showSecrets` is set.
    ///
    /// # Errors
    /// Returns an error if the frame does not exist.
    #[wasm_bindgen(js_name = bytes)]
    pub fn shown(&self, index: usize) -> Result<Vec<u8>, Failure> {
        self.cover(self.object(index)?, self.bytes(index)?)
    }

    /// Like [`shown`](Self::shown), but without edits.
    ///
    /// # Errors
    /// Returns an error if the frame does not exist.
    #[wasm_bindgen(js_name = original)]
    pub fn shown_original(&self, index: usize) -> Result<Vec<u8>, Failure> {
        let json = match self.frames.kept(index) {
            Some(text) => object(text)?,
            None => self.object(index)?,
        };
        self.cover(json, self.frames.bytes(index)?)
    }

    fn cover(&self, json: Map<String, Value>, bytes: &[u8]) -> Result<Vec<u8>, Failure> {
        let line = Line { json, bytes: bytes.to_vec(), is_error: false, findings: 0 };
        Ok(line.shown_bytes(&self.options))
    }

    /// Returns the line of a frame as JSON text.
    ///
    /// # Errors
    /// Returns an error if the frame does not exist.
    pub fn line(&self, index: usize) -> Result<String, Failure> {
        match self.kept(index) {
            Some(text) => Ok(text.to_owned()),
            None => Ok(text_of(&self.made(index)?)),
        }
    }

    /// Describes a frame in a few words, like the list of the command line. A BlazingMQ queue has its
    /// name if this frame or an earlier one opened it.
    ///
    /// # Errors
    /// Returns an error if the frame does not exist.
    pub fn summary(&self, index: usize) -> Result<String, Failure> {
        Ok(self.line_of(index)?.summary(&|id| self.frames.queue(index, id)))
    }

    /// Returns true if a frame contains a compressed message. Only an edited frame is decoded for this.
    #[wasm_bindgen(js_name = isCompressed)]
    #[must_use]
    pub fn is_compressed(&self, index: usize) -> bool {
        match self.edits.get(&index) {
            Some(_) => self.made(index).is_ok_and(|line| frames::is_compressed(&line)),
            None => self.frames.is_compressed.get(index) == Some(&true),
        }
    }

    /// Returns the fields of a frame with their bytes, in the form of [`crate::codec::explain`]. Bytes outside of
    /// frames have no fields.
    ///
    /// # Errors
    /// Returns an error if the frame does not exist.
    pub fn explain(&self, index: usize) -> Result<String, Failure> {
        let bytes = self.bytes(index)?;
        let line = self.object(index)?;
        // Only its line names the protocol of a frame whose end is missing.
        let truncated = || line.get("partial").and(Protocol::from_name(line.get("protocol")?.as_str()?));
        match self.frames.protocol(index).or_else(truncated) {
            Some(protocol) => Ok(explained(spans::explain_line(protocol, &line, bytes, &self.options))),
            None => Ok(r#"{"fields":[]}"#.to_owned()),
        }
    }

    /// Returns the text of a line that cannot be decoded again from its bytes.
    fn kept(&self, index: usize) -> Option<&str> {
        if self.edits.get(&index).is_some() { None } else { self.frames.kept(index) }
    }

    /// Decodes the line of a frame from its bytes.
    pub(crate) fn made(&self, index: usize) -> Result<Line, Failure> {
        let parts = self.frames.operation(index);
        let parts: Result<Vec<_>, _> = parts.into_iter().map(|part| self.bytes(part)).collect();
        let (parts, mut options) = (parts?, self.options.clone());
        // One frame can mislead the guess, so an error is checked with the old layout.
        let guessed =
            self.may_change_layout(index).then(|| self.frames.make(index, &parts, &options)).transpose()?;
        options.layout = Some(self.frames.layout(index));
        let mut line = match guessed {
            Some(line) if !line.is_error || joins::has_reserved_flags(self.bytes(index)?) => line,
            _ => self.frames.make(index, &parts, &options)?,
        };
        self.pairs.write(index, &mut line);
        self.frames.name_file(index, &mut line);
        Ok(line)
    }

    /// Returns the line of a frame, which may be stored.
    fn line_of(&self, index: usize) -> Result<Line, Failure> {
        if self.kept(index).is_none() {
            return self.made(index);
        }
        let is_error = self.frames.marks[index] & mark::ERROR != 0;
        Ok(Line { json: self.object(index)?, bytes: self.bytes(index)?.to_vec(), is_error, findings: 0 })
    }

    /// Returns the line of a frame as a JSON object.
    fn object(&self, index: usize) -> Result<Map<String, Value>, Failure> {
        match self.kept(index) {
            Some(text) => Ok(object(text)?),
            None => Ok(self.made(index)?.json),
        }
    }
}

/// Adds a note as a line of JSON. `file` is the merged file that was being read.
fn push_note(note: &Note, file: Option<usize>, notes: &mut String) {
    let mut json = note.json();
    json.insert("shown".into(), note.to_string().into());
    if note.kind.is_damage() {
        json.insert("isDamage".into(), true.into());
    }
    if note.may_need_protocol() {
        json.insert("mayNeedProtocol".into(), true.into());
    }
    // A connection can be in several files.
    if let (Some(file), None) = (file, note.conn) {
        json.insert("file".into(), file.into());
    }
    // Only the command line has that option.
    notes.push_str(&Value::Object(json).to_string().replace(" (--max-memory)", ""));
    notes.push('\n');
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;
    use wirescope::Encoder;

    #[test]
    fn hides_credentials_for_display_but_not_for_saving() {
        let key = "SUPERSECRETKEY42";
        let handshake = [b"\0\0\0\x1F\x01\0\0\0\0\0\0\x01\x01\0\x10", key.as_bytes(), b"\0\0\0\0"].concat();
        // A damaged frame that contains the same bytes.
        let bytes = [&handshake[..], &[0, 0, 0, 1], &handshake].concat();
        for (options, is_hidden) in [(r#"{"protocol":"fila"}"#, true), (r#"{"showSecrets":true}"#, false)] {
            let mut capture = Capture::new(options).unwrap();
            capture.feed(&bytes).unwrap();
            capture.finish().unwrap();
            assert_eq!(capture.len(), 2);
            for index in 0..capture.len() {
                let pane = String::from_utf8_lossy(&capture.shown(index).unwrap()).into_owned();
                let original = String::from_utf8_lossy(&capture.shown_original(index).unwrap()).into_owned();
                let (line, fields) = (capture.line(index).unwrap(), capture.explain(index).unwrap());
                let summary = capture.summary(index).unwrap();
                for text in [pane, original] {
                    assert_eq!(text.contains(key), !is_hidden, "{text}");
                }
                for text in [line, fields, summary] {
                    assert!(!is_hidden || !text.contains(key), "{text}");
                }
                assert!(String::from_utf8_lossy(capture.bytes(index).unwrap()).contains(key));
            }
            assert!(!format!("{capture:?}").contains("83, 85"));
        }
    }

    #[test]
    fn hides_edited_credentials_in_summaries() {
        let handshake = b"\0\0\0\x14\x01\0\0\0\0\0\0\x01\x01\0\x05hello\0\0\0\0";
        let mut capture = Capture::new(r#"{"protocol":"fila"}"#).unwrap();
        capture.feed(handshake).unwrap();
        capture.edit(0, r#"["message","api_key"]"#, r#""SUPERSECRET""#).unwrap();
        assert!(String::from_utf8_lossy(capture.bytes(0).unwrap()).contains("SUPERSECRET"));
        assert_eq!(capture.summary(0).unwrap(), "protocol_version 1, client_capabilities 0");
    }

    #[test]
    fn summaries_name_the_queue_that_was_open_at_the_frame() {
        let open = |name: &str| {
            let queue = json!({"uri": format!("bmq://bmq.test/{name}"), "qId": 3, "readCount": 0, "writeCount": 0, "adminCount": 0});
            let control = json!({"rId": 1, "openQueue": {"handleParameters": queue}});
            json!({"type": "CONTROL", "message": {"encoding": "JSON", "control": control}})
        };
        let confirm = || {
            let message = json!({"queueId": 3, "guid": "40000000000000711162E23AD5B4A14A", "subQueueId": 0});
            json!({"type": "CONFIRM", "message": {"messages": [message]}})
        };
        let mut capture = Capture::new(r#"{"protocol":"bmq"}"#).unwrap();
        for mut line in [confirm(), open("orders"), confirm(), open("bills"), confirm()] {
            line["protocol"] = "bmq".into();
            capture.feed(&Encoder::new().encode(line.as_object().unwrap()).unwrap()).unwrap();
        }
        let summaries = |capture: &Capture| [4, 3, 2, 1, 0].map(|index| capture.summary(index).unwrap());
        let expected = ["bills", "openQueue bills", "orders", "openQueue orders", "queue 3"];
        assert_eq!(summaries(&capture), expected);
        capture.edit(2, r#"["message","messages",0,"queueId"]"#, "4").unwrap();
        assert_eq!(summaries(&capture)[2], "queue 4");
        capture.revert(2);
        assert_eq!(summaries(&capture), expected);
    }
}
