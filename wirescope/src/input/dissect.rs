//! Dissects a complete input.

use super::{Given, Session};
use crate::spans::Span;
use crate::{Line, Note, Options};

/// A frame and its fields.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct Frame {
    /// The frame as a line.
    pub line: Line,
    /// The fields, with ranges in the frame.
    pub spans: Vec<Span>,
}

/// The contents of an input.
#[derive(Clone, Debug, Default, PartialEq)]
#[non_exhaustive]
pub struct Dissection {
    /// The frames, and lines for bytes that do not form a valid frame.
    pub frames: Vec<Frame>,
    /// Notes about what was detected and what is missing.
    pub notes: Vec<Note>,
}

/// Dissects a complete input of any format and protocol.
///
/// This stores the lines of all frames, each of which can take as much memory as [`Options::max_inflated`]
/// allows. For long or untrusted input, use a [`Session`], which returns one line at a time.
///
/// ```
/// use wirescope::{Options, dissect};
/// let dissection = dissect(&[0, 0, 0, 8, 0x4B, 2, 0, 0], &Options::default());
/// assert_eq!(dissection.frames[0].line.json["type"], "HEARTBEAT_REQ");
/// let kind = dissection.frames[0].spans.iter().find(|span| span.name == "type").unwrap();
/// assert_eq!(kind.range, 4..5);
/// ```
#[must_use]
pub fn dissect(bytes: &[u8], options: &Options) -> Dissection {
    let mut dissection = Dissection::default();
    let mut take = |given| match given {
        Given::Line(line) => {
            let spans = line.spans(options).0;
            dissection.frames.push(Frame { line, spans });
        }
        Given::Note(note) => dissection.notes.push(note),
    };
    let mut session = Session::new(options);
    session.feed(bytes, &mut take);
    session.finish(&mut take);
    dissection
}
