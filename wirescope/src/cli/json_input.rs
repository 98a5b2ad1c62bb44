//! Reads the JSON values of a file: one on each line, indented, or as the items of an array.

use super::Failure;
use super::input::{open, unreadable};
use crate::text::encoding::Normalizer;
use serde_json::Value;
use std::io::{self, BufRead, Cursor, Read};
use std::path::Path;

/// A value or the reason why it is invalid, and the number of its first line.
type Numbered = (u64, Result<Value, String>);

pub(super) struct JsonInput<'p> {
    path: &'p Path,
    reader: Box<dyn Read>,
    normalizer: Normalizer,
    text: Cursor<Vec<u8>>,
    /// The current line, its number, and the position in it.
    line: Vec<u8>,
    number: u64,
    at: usize,
    is_in_array: bool,
    /// True if an unfinished value ends before a line that begins with the next one.
    resumes: bool,
}

impl<'p> JsonInput<'p> {
    pub(super) fn open(path: &'p Path, resumes: bool) -> Result<Self, Failure> {
        let (reader, (normalizer, text, line)) = (open(path)?.0, Default::default());
        Ok(Self { path, reader, normalizer, text, line, number: 0, at: 0, is_in_array: false, resumes })
    }

    fn value(&mut self) -> io::Result<Option<Numbered>> {
        loop {
            if self.at == self.line.len() {
                self.next_line()?;
            }
            match self.line[self.at..] {
                [] => {
                    let is_open = std::mem::take(&mut self.is_in_array);
                    return Ok(
                        is_open.then(|| (self.number, Err("invalid JSON: the array does not end".into())))
                    );
                }
                // Files that were joined have a byte order mark each.
                [0xEF, 0xBB, 0xBF, ..] => self.at += 2,
                [b'[', ..] if !self.is_in_array => self.is_in_array = true,
                [b']', ..] if self.is_in_array => self.is_in_array = false,
                [b' ' | b'\t' | b'\n' | b',', ..] => {}
                _ => break,
            }
            self.at += 1;
        }
        let first = self.number;
        let mut in_line = serde_json::Deserializer::from_slice(&self.line[self.at..]).into_iter();
        if let Some(Ok(value)) = in_line.next() {
            self.at += in_line.byte_offset();
            return Ok(Some((first, Ok(value))));
        }
        let value = serde_json::from_slice(self.lines_of_value()?.trim_ascii_end()).map_err(|error| {
            let line = first + (error.line() as u64).saturating_sub(1);
            super::invalid_json(&error)
                .replace(&format!(" at line {} ", error.line()), &format!(" at line {line} "))
        });
        Ok(Some((first, value)))
    }

    /// Returns the text of a value that is invalid or has several lines.
    fn lines_of_value(&mut self) -> io::Result<Vec<u8>> {
        let (mut text, mut depth, mut last) = (Vec::new(), 0_usize, 0);
        loop {
            let (mut is_string, mut is_escaped) = (false, false);
            while let Some(&byte) = self.line.get(self.at) {
                text.push(byte);
                self.at += 1;
                match byte {
                    _ if std::mem::take(&mut is_escaped) => {}
                    b'"' => is_string = !is_string,
                    _ if is_string => is_escaped = byte == b'\\',
                    b'{' | b'[' => depth += 1,
                    b'}' | b']' if depth == 1 => return Ok(text),
                    b'}' | b']' => depth = depth.saturating_sub(1),
                    _ => {}
                }
                last = if byte.is_ascii_whitespace() { last } else { byte };
            }
            if depth == 0 || !self.next_line()? {
                return Ok(text);
            }
            if self.line.starts_with(b"{") && (is_string || !b"[,:".contains(&last)) {
                text.extend((!self.resumes).then_some(b'{'));
                return Ok(text);
            }
        }
    }

    /// Reads the next line. Returns false at the end.
    fn next_line(&mut self) -> io::Result<bool> {
        self.line.clear();
        self.at = 0;
        self.text.read_until(b'\n', &mut self.line)?;
        while !self.line.ends_with(b"\n") {
            let mut chunk = vec![0; 1 << 16];
            let len = self.reader.read(&mut chunk)?;
            self.text = Cursor::new(self.normalizer.feed(&chunk[..len], len == 0));
            self.text.read_until(b'\n', &mut self.line)?;
            if len == 0 {
                break;
            }
        }
        self.number += u64::from(!self.line.is_empty());
        Ok(!self.line.is_empty())
    }
}

impl Iterator for JsonInput<'_> {
    type Item = Result<Numbered, Failure>;

    fn next(&mut self) -> Option<Self::Item> {
        self.value().map_err(|error| unreadable(self.path, &error)).transpose()
    }
}
