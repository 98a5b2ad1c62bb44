//! Saves a capture with its edits.

use super::Capture;
use crate::Failure;
use wasm_bindgen::prelude::wasm_bindgen;
use wirescope::{Direction, Format, Session};

/// The length of the length at the start of a frame, by which a reader finds the next one.
const LENGTH_LEN: usize = 4;

/// Reads the input of a capture a second time, and writes it with the edits.
#[wasm_bindgen]
#[derive(Debug)]
pub struct Saver {
    session: Session,
    saver: wirescope::Saver,
    format: Format,
}

#[wasm_bindgen]
impl Capture {
    /// Returns a saver with the current edits.
    #[must_use]
    pub fn saver(&self) -> Saver {
        let frames = &self.frames;
        // A packet capture can also hold an input without frames, whose format the index does not know.
        let format = if frames.len() == 0 || frames.conns.iter().any(|conn| *conn > 0) {
            Format::PcapNg
        } else if self.has_gaps {
            Format::HexDump
        } else {
            Format::Raw
        };
        let mut saver = wirescope::Saver::new(format);
        for index in 0..frames.len() {
            let ((conn, side), offset) = (self.stream(index), frames.offset(index));
            let old = frames.bytes(index).unwrap_or_default();
            let edit = self.edits.get(&index).map(|bytes| (old.len(), &bytes[..]));
            saver.frame((conn, Direction::ALL[side]), frames.kind(index).protocol, offset, edit);
            let Some((len, new)) = edit else { continue };
            // A copy that has only a part of the frame cannot take the edit, and must not keep the old value either.
            let same = old.iter().zip(new).skip(LENGTH_LEN).take_while(|(old, new)| old == new).count();
            for ((conn, side), shift) in self.copies.of((conn, side)) {
                let at = |index: usize| offset.cast_signed() + shift + index.min(len) as i64;
                saver
                    .erased
                    .entry((conn, Direction::ALL[side]))
                    .or_default()
                    .push(at(LENGTH_LEN + same)..at(len));
            }
        }
        Saver { session: self.session.again(), saver, format }
    }
}

#[wasm_bindgen]
impl Saver {
    /// Returns the usual extension for the saved file.
    #[must_use]
    pub fn extension(&self) -> String {
        match self.format {
            Format::Raw => "bin".into(),
            Format::HexDump => "txt".into(),
            _ => "pcapng".into(),
        }
    }

    /// See [`Capture::wanted_file`].
    #[wasm_bindgen(js_name = wantedFile)]
    #[must_use]
    pub fn wanted_file(&self) -> Option<usize> {
        self.session.wanted_file()
    }

    /// Reads the next bytes of the input, and returns the next bytes of the saved file.
    ///
    /// # Errors
    /// Returns an error if the input is not that of the capture.
    pub fn feed(&mut self, chunk: &[u8]) -> Result<Vec<u8>, Failure> {
        Ok(self.saver.save(&mut self.session, Some(chunk))?)
    }

    /// Ends the input, and returns the last bytes of the saved file.
    ///
    /// # Errors
    /// See [`Self::feed`].
    pub fn finish(&mut self) -> Result<Vec<u8>, Failure> {
        let mut bytes = Vec::new();
        while self.wanted_file().is_some() {
            bytes.extend(self.feed(&[])?);
        }
        bytes.extend(self.saver.save(&mut self.session, None)?);
        Ok(bytes)
    }
}
