//! Restores the rows of a dump that a log has put on one line, or into strings.

use super::clean;
use super::table::{has_row, is_row};
use memchr::memmem;

/// A line end, as syslog writes it.
const SYSLOG_END: &str = "#012";

/// The number of bytes before a string that are compared as its key.
const MAX_KEY_BYTES: usize = 64;

/// The records of a log so far.
#[derive(Default)]
pub(super) struct Records {
    /// The text before the last string with a row, such as `"msg":`. Only it tells a short row from other values.
    key: Option<Vec<u8>>,
}

impl Records {
    /// Returns the lines in a record of syslog, or in the strings of JSON or logfmt. `has_bytes` means that a dump has begun.
    pub(super) fn unfold(&mut self, line: &[u8], has_bytes: bool) -> Option<String> {
        let has = |part: &str| memmem::find(line, part.as_bytes()).is_some();
        // The same escapes appear in payloads.
        let has_rows = |text: &String| text.split('\n').skip(1).any(|row| is_row(&clean(row.as_bytes())));
        let syslog =
            has(SYSLOG_END).then(|| String::from_utf8_lossy(line).replace(SYSLOG_END, "\n")).filter(has_rows);
        if syslog.is_some() {
            return syslog;
        }
        // An offset is a multiple of 16. The quotes in the text of a plain row belong to its bytes.
        let may_be_row = self.key.is_some()
            || !has_bytes && has("\"") && (has("0: ") || has("00 ")) && !is_row(&clean(line));
        if !may_be_row && !has("\\n") {
            return None;
        }
        // A record can have several dumps, and other text with several lines, such as a stack trace.
        let mut lines = String::new();
        let (mut start, mut is_escaped) = (None, false);
        for (at, byte) in line.iter().enumerate() {
            match byte {
                _ if std::mem::take(&mut is_escaped) => {}
                b'\\' => is_escaped = true,
                b'"' if start.is_none() => start = Some(at),
                b'"' => {
                    let start = start.take()?;
                    let Ok(text) = serde_json::from_slice::<String>(&line[start..=at]) else { continue };
                    let before = line[start.saturating_sub(MAX_KEY_BYTES)..start].trim_ascii_end();
                    let key = before.rsplit(|byte| b" ,{".contains(byte)).next()?;
                    if line.starts_with(b"{\"") && text.contains('\n') || has_rows(&text) {
                        lines.extend([text.as_str(), "\n"]);
                    } else if self.key.as_deref() == Some(key)
                        || may_be_row && has_row(&clean(text.as_bytes()))
                    {
                        self.key = Some(key.into());
                        lines.extend([text.as_str(), "\n"]);
                    }
                }
                _ => {}
            }
        }
        (!lines.is_empty()).then_some(lines)
    }
}
