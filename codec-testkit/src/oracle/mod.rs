//! Oracles: functions that take any bytes, use a codec with them, and panic if the codec violates a rule.
//!
//! Each fuzz target runs one oracle. Tests run the same oracles with fixtures and seeds. A protocol has five:
//!
//! - `<protocol>_decode`: decoding does not panic or allocate, and errors point at the invalid bytes;
//! - `<protocol>_inspect`: the same with costly checks: spans cover the input, `Debug` hides payloads and
//!   secrets, and all ways to decode agree;
//! - `<protocol>_roundtrip`: decoded frames encode to the same bytes;
//! - `<protocol>_stream`: frames do not depend on how the stream is split into chunks;
//! - `<protocol>_structured`: built frames decode to the values that they were built from.
//!
//! [`ALL`] also has those for other parts of BlazingMQ, and for the bridge. The feature `inspector` adds those of the
//! inspector.

pub mod bmq;
pub mod bridge;
pub mod bridge_readers;
pub mod fila;
#[cfg(feature = "inspector")]
pub mod ledger;
pub mod mx;
#[cfg(feature = "inspector")]
pub mod query;
pub mod spans;
pub mod stream;
#[cfg(feature = "inspector")]
pub mod wirescope;

pub use bmq::{
    bmq_ber, bmq_control_json, bmq_control_roundtrip, bmq_decode, bmq_expression, bmq_inflate, bmq_inspect,
    bmq_interbroker, bmq_roundtrip, bmq_stream, bmq_structured,
};
pub use bridge::{bridge_amqp_sections, bridge_map_any, bridge_mqtt_publish};
pub use bridge_readers::bridge_readers;
pub use fila::{fila_decode, fila_inspect, fila_roundtrip, fila_stream, fila_structured};
pub use mx::{mx_decode, mx_inspect, mx_roundtrip, mx_stream, mx_structured};

#[cfg(feature = "inspector")]
pub use ledger::wirescope_ledger;
#[cfg(feature = "inspector")]
pub use query::{wirescope_filter, wirescope_stats};
#[cfg(feature = "inspector")]
pub use wirescope::wirescope_capture;

use crate::{alloc_count, simulation};
use codec_common::{DecodeError, Reason};
use core::fmt;
use std::cell::RefCell;

/// A function that panics if a codec violates a rule for these bytes.
pub type Oracle = fn(&[u8]);

/// All oracles, by the names of their fuzz targets.
pub const ALL: &[(&str, Oracle)] = &[
    ("bmq_ber", bmq_ber),
    ("bmq_control_json", bmq_control_json),
    ("bmq_control_roundtrip", bmq_control_roundtrip),
    ("bmq_decode", bmq_decode),
    ("bmq_expression", bmq_expression),
    ("bmq_inflate", bmq_inflate),
    ("bmq_interbroker", bmq_interbroker),
    ("bmq_inspect", bmq_inspect),
    ("bmq_roundtrip", bmq_roundtrip),
    ("bmq_stream", bmq_stream),
    ("bmq_structured", bmq_structured),
    ("bridge_amqp_sections", bridge_amqp_sections),
    ("bridge_map_any", bridge_map_any),
    ("bridge_mqtt_publish", bridge_mqtt_publish),
    ("bridge_readers", bridge_readers),
    ("fila_decode", fila_decode),
    ("fila_inspect", fila_inspect),
    ("fila_roundtrip", fila_roundtrip),
    ("fila_stream", fila_stream),
    ("fila_structured", fila_structured),
    ("mx_decode", mx_decode),
    ("mx_inspect", mx_inspect),
    ("mx_roundtrip", mx_roundtrip),
    ("mx_stream", mx_stream),
    ("mx_structured", mx_structured),
    ("session_bytes", simulation::stranger::run),
    #[cfg(feature = "inspector")]
    ("wirescope_capture", wirescope_capture),
    #[cfg(feature = "inspector")]
    ("wirescope_filter", wirescope_filter),
    #[cfg(feature = "inspector")]
    ("wirescope_ledger", wirescope_ledger),
    #[cfg(feature = "inspector")]
    ("wirescope_stats", wirescope_stats),
];

/// The simulations of the sessions, by the names of their fuzz targets. The tests `session` and `connection` run them.
pub const SIMULATIONS: &[(&str, Oracle)] = &[
    ("connection", simulation::connection::run),
    ("session_bmq_broker", simulation::bmq::broker::run),
    ("session_bmq_client", simulation::bmq::client::run),
    ("session_fila_client", simulation::fila::client::run),
    ("session_fila_server", simulation::fila::server::run),
    ("session_mx_broker", simulation::mx::broker::run),
    ("session_mx_client", simulation::mx::client::run),
];

thread_local! {
    /// The formatted text, while [`shown`] collects it.
    static SHOWN: RefCell<Option<String>> = const { RefCell::new(None) };
}

/// Formats a value with `Debug`, and drops the text. This does not allocate.
pub fn show(value: &dyn fmt::Debug) {
    write_nowhere(format_args!("{value:?}\n"));
}

/// Formats an error with `Display` and `Debug`, and drops the text.
pub fn show_error(error: &dyn core::error::Error) {
    write_nowhere(format_args!("{error} {error:?}\n"));
}

fn write_nowhere(arguments: fmt::Arguments<'_>) {
    struct Nowhere;
    impl fmt::Write for Nowhere {
        fn write_str(&mut self, text: &str) -> fmt::Result {
            core::hint::black_box(text);
            alloc_count::uncounted(|| {
                SHOWN.with_borrow_mut(|shown| shown.iter_mut().for_each(|shown| shown.push_str(text)));
            });
            Ok(())
        }
    }
    assert!(fmt::write(&mut Nowhere, arguments).is_ok(), "formatting failed");
}

/// Returns the text that `work` passes to [`show`] and [`show_error`].
fn shown(work: impl FnOnce()) -> String {
    SHOWN.set(Some(String::new()));
    work();
    SHOWN.take().unwrap_or_default()
}

/// Checks that `Debug` shows neither payloads nor secrets. `data` and `other` differ only in such bytes, so
/// `read` must show the same text for both.
fn hides(data: &[u8], other: &[u8], read: impl Fn(&[u8])) {
    if data == other {
        return;
    }
    let (text, same) = (shown(|| read(data)), shown(|| read(other)));
    if let Some((line, _)) = text.lines().zip(same.lines()).find(|(line, same)| line != same) {
        panic!("shows a payload or a secret: {line}");
    }
    assert_eq!(text, same, "shows more of another payload or secret");
}

/// Replaces each byte by another letter, so that text stays text. The lowest bits of these letters are zero
/// in Base64, as they must be before padding.
fn change(bytes: &mut [u8]) {
    bytes.iter_mut().for_each(|byte| *byte = if *byte == b'w' { b'g' } else { b'w' });
}

/// Replaces letters in the strings of a JSON value and digits in its numbers. Its structure stays the same.
fn change_json(text: &mut [u8]) {
    let mut in_string = false;
    let mut place = 0;
    while let [byte, rest @ ..] = &mut text[place..] {
        place += match byte {
            b'\\' if rest[0] == b'u' => 6,
            b'\\' => 2,
            _ => 1,
        };
        match byte {
            b'"' => in_string = !in_string,
            _ if in_string && byte.is_ascii_alphanumeric() => change(std::slice::from_mut(byte)),
            b'1' => *byte = b'2',
            b'2'..=b'9' => *byte = b'1',
            _ => {}
        }
    }
}

/// Checks that the offset of an error is that of the invalid bytes.
fn points_at_the_fault(error: &DecodeError, bytes: &[u8]) {
    let Some(rest) = bytes.get(error.offset()..) else { panic!("{error}: outside of {} bytes", bytes.len()) };
    let first = rest.first().copied();
    let holds = match error.reason() {
        Reason::Truncated { needed, left } => needed > left && left as usize <= rest.len(),
        Reason::Trailing { left } => left as usize <= rest.len(),
        Reason::CountTooLarge { count, .. } => {
            let count = count.to_be_bytes();
            rest.starts_with(&count) || rest.starts_with(&count[2..])
        }
        Reason::BadBool { value } | Reason::BadPresence { value } | Reason::Padding { value } => {
            first == Some(value)
        }
        Reason::Checksum { found, .. } => rest.starts_with(&found.to_be_bytes()),
        Reason::Utf8 | Reason::InvalidUtf8 => first.is_some_and(|byte| !byte.is_ascii()),
        Reason::MissingField => first == Some(b'}'),
        _ => true,
    };
    assert!(holds, "{error}, but the bytes there are {:02x?}", &rest[..rest.len().min(8)]);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn accepts_output_that_shows_only_the_length() {
        hides(b"secret", b"public", |data| show(&data.len()));
    }

    #[test]
    #[should_panic(expected = "shows a payload or a secret: 115")]
    fn detects_a_single_byte_of_a_secret() {
        hides(b"secret", b"public", |data| show(&data[0]));
    }

    #[test]
    fn changing_json_keeps_its_structure() {
        let mut text = br#"{"a\u00e9\n1": [10.5e3, true, "YQ=="]}"#.to_vec();
        change_json(&mut text);
        assert_eq!(text, br#"{"w\u00e9\nw": [20.1e1, true, "ww=="]}"#);
    }
}
