//! Reads an input for an index of its frames. Making the line of each frame would take most of the time.

use crate::input::Event;
use crate::messages::Ledger;
use crate::model::{Origin, Protocol};
use crate::pairing::{Pair, Pairing};
use crate::protocol::ReadFrame;
use crate::sink::Sink;
use crate::time::Time;
use crate::{Direction, Line, Note, Session};
use bmq_codec::MessageGuid;
use serde_json::Value;

/// The values of a frame that a list needs.
#[non_exhaustive]
pub struct Outline<'f> {
    /// The bytes, including credentials.
    pub bytes: &'f [u8],
    /// The offset in its stream.
    pub offset: u64,
    /// Its connection.
    pub conn: Option<u64>,
    /// Its direction.
    pub dir: Option<Direction>,
    /// The time when it was complete.
    pub time: Option<Time>,
    /// Its protocol.
    pub protocol: Protocol,
    /// The name of its type, or its number. Empty if it cannot be read.
    pub kind: &'f str,
    /// True for Fila's deployed layout.
    pub is_deployed: bool,
    /// True if it contains a compressed message.
    pub is_compressed: bool,
    /// The pairs that it completes.
    pub pairs: Vec<Pair>,
    /// Its line, if it has an error or findings, opens a queue, or is a part of an operation.
    pub line: Option<Line>,
}

// `Debug` must not show the bytes.
impl std::fmt::Debug for Outline<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Outline").field("offset", &self.offset).finish_non_exhaustive()
    }
}

/// Receives a frame or a note, with the index of the merged file that was being read.
pub type Outlined<'g> = &'g mut dyn FnMut(Result<Outline<'_>, Note>, Option<usize>);

impl Session {
    /// Like [`record`](Self::record), or without a chunk like [`finish_record`](Self::finish_record). This is for
    /// `wirescope-web`, and may change. `linked` gets a connection, its copy after NAT, and its first sequence numbers.
    #[doc(hidden)]
    pub fn outline(
        &mut self,
        chunk: Option<&[u8]>,
        ledger: Option<&mut Ledger>,
        pairing: &mut Pairing,
        linked: &mut dyn FnMut(u64, Option<u64>, [Option<u32>; 2]),
        give: Outlined<'_>,
    ) {
        let mut file = None;
        self.pass(chunk, ledger, &mut |event| match event {
            Event::Frame(frame) => give(Ok(outline(frame, pairing)), file),
            Event::Note(note) => give(Err(note), file),
            Event::Link(link) => {
                pairing.link(&link);
                linked(link.conn, link.copy_of, link.seqs);
            }
            Event::Doubled(doubled) => linked(doubled.conn, Some(doubled.copy), [None; 2]),
            Event::File(index) => file = Some(index),
            // All files have ended, so later notes are about the whole input.
            Event::Periods(_) => file = None,
        });
    }
}

fn outline<'f>(frame: &ReadFrame<'f>, pairing: &mut Pairing) -> Outline<'f> {
    let facts = frame.facts;
    let Origin { conn, dir, time } = facts.origin;
    let mut pairs = Vec::new();
    pairing.frame(facts, &mut |pair| pairs.push(pair));
    let mut members = Members::default();
    if let Some(decoded) = frame.decoded
        && (frame.protocol == Protocol::Fila || matches!(&*facts.kind, "PUT" | "PUSH"))
    {
        decoded.write(&mut members);
    }
    let is_usual = facts.has_message && facts.error.is_none() && facts.findings.is_empty();
    let needs_line = !is_usual || facts.opened.is_some() || members.ends_operation;
    Outline {
        bytes: frame.bytes,
        offset: facts.offset,
        conn,
        dir,
        time,
        protocol: frame.protocol,
        kind: &facts.kind,
        is_deployed: members.is_deployed,
        is_compressed: members.is_compressed,
        pairs,
        line: needs_line.then(|| frame.line()),
    }
}

/// Notices the members of a line that the facts leave out.
#[derive(Default)]
struct Members {
    is_deployed: bool,
    is_compressed: bool,
    ends_operation: bool,
}

impl Sink for Members {
    fn text(&mut self, name: &str, text: &str) {
        self.is_deployed |= name == "layout";
        self.is_compressed |= name == "compression" && text == "ZLIB";
    }

    fn number(&mut self, name: &str, _: u64) {
        self.ends_operation |= name == "frames";
    }

    fn object(&mut self, _: &str) {}
    fn list(&mut self, _: &str) {}
    fn end(&mut self) {}
    fn bytes(&mut self, _: &str, _: &[u8]) {}
    fn guid(&mut self, _: &str, _: MessageGuid) {}
    fn value(&mut self, _: &str, _: Value) {}
}
