//! Restores the rows of a dump that a log has put on one line.

use super::table::is_row;
use serde_json::Value;

/// The maximum length of such a line.
const LONGEST_RECORD: usize = 1 << 20;

/// A line end, as syslog writes it.
const SYSLOG_END: &str = "#012";

/// Returns the lines in a record of syslog, or in a string of JSON or logfmt.
pub(super) fn unfold(line: &[u8]) -> Option<String> {
    let has = |end: &str| line.len() < LONGEST_RECORD && memchr::memmem::find(line, end.as_bytes()).is_some();
    // The same escapes appear in payloads.
    let has_rows = |text: &String| text.split('\n').skip(1).any(is_row);
    let syslog =
        has(SYSLOG_END).then(|| String::from_utf8_lossy(line).replace(SYSLOG_END, "\n")).filter(has_rows);
    if syslog.is_some() || !has("\\n") {
        return syslog;
    }
    let (mut start, mut is_escaped) = (None, false);
    for (at, byte) in line.iter().enumerate() {
        match byte {
            _ if std::mem::take(&mut is_escaped) => {}
            b'\\' => is_escaped = true,
            b'"' if start.is_none() => start = Some(at),
            b'"' => {
                if let Ok(Value::String(text)) = serde_json::from_slice(&line[start.take()?..=at])
                    && (has_rows(&text) || line.starts_with(b"{\"") && text.contains('\n'))
                {
                    return Some(text);
                }
            }
            _ => {}
        }
    }
    None
}
