//! Restores the rows of a dump that a log has put on one line, or into strings.

use super::table::{has_row, is_row};
use memchr::memmem;

/// A line end, as syslog writes it.
const SYSLOG_END: &str = "#012";

/// The records of a log so far.
#[derive(Default)]
pub(super) struct Records {
    /// The text before the last string with a row, such as `"msg":`. Only it tells a short row from other values.
    key: Option<Vec<u8>>,
}

impl Records {
    /// Returns the lines in a record of syslog, or in a string of JSON or logfmt. `has_bytes` means that a dump has begun.
    pub(super) fn unfold(&mut self, line: &[u8], has_bytes: bool) -> Option<String> {
        let has = |part: &str| memmem::find(line, part.as_bytes()).is_some();
        // The same escapes appear in payloads.
        let has_rows = |text: &String| text.split('\n').skip(1).any(is_row);
        let syslog =
            has(SYSLOG_END).then(|| String::from_utf8_lossy(line).replace(SYSLOG_END, "\n")).filter(has_rows);
        if syslog.is_some() {
            return syslog;
        }
        // An offset is a multiple of 16. The quotes in the text of a plain row belong to its bytes.
        let may_be_row = self.key.is_some()
            || !has_bytes
                && has("\"")
                && (has("0: ") || has("00 "))
                && !is_row(&String::from_utf8_lossy(line));
        if !may_be_row && !has("\\n") {
            return None;
        }
        let mut keyed = None;
        let (mut start, mut is_escaped) = (None, false);
        for (at, byte) in line.iter().enumerate() {
            match byte {
                _ if std::mem::take(&mut is_escaped) => {}
                b'\\' => is_escaped = true,
                b'"' if start.is_none() => start = Some(at),
                b'"' => {
                    let start = start.take()?;
                    let Ok(text) = serde_json::from_slice::<String>(&line[start..=at]) else { continue };
                    let key = line[..start].trim_ascii_end().rsplit(|byte| b" ,{".contains(byte)).next()?;
                    if has_rows(&text) || line.starts_with(b"{\"") && text.contains('\n') {
                        return Some(text);
                    } else if may_be_row && has_row(&text) {
                        self.key = Some(key.into());
                        return Some(text);
                    } else if self.key.as_deref() == Some(key) {
                        keyed = Some(text);
                    }
                }
                _ => {}
            }
        }
        keyed
    }
}
