//! A frame that was read, and the members that the lines of all protocols have in common.

use super::secrets::{Secrets, redacted};
use super::spans::Structure;
use super::{Buffers, FrameReader, Protocol, truncated};
use crate::model::{Facts, Fault, Origin};
use crate::sink::{Sink, Values};
use crate::{Layout, Line, Options};
use fila_codec::shape::Style;
use serde_json::{Map, Value};

/// The codec's view of a frame.
pub(crate) trait Decoded {
    /// Writes the members of the protocol, from `type` on. It cannot fail, because reading has found all errors.
    fn write(&self, sink: &mut dyn Sink);

    /// Returns whether the members of a valid frame encode to its bytes, or `None` if only trying can tell, which is slow.
    fn is_canonical(&self, facts: &Facts) -> Option<bool>;

    /// Returns true if credentials within a text are replaced, which the members do not show.
    fn is_masked(&self) -> bool {
        false
    }

    /// Returns the payload of a MessageX message, unless it has credentials.
    fn json_payload(&self) -> Option<mx_codec::json::Object<'_>> {
        None
    }

    fn structure(&self) -> Structure {
        Structure::Frame(Layout::SPECIFIED)
    }
}

/// How much of a truncated frame is written.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Detail {
    /// Only its type, which is all that a summary shows. Finding its other members is slow.
    #[cfg(feature = "cli")]
    Summary,
    Full,
}

/// A frame that was read, or bytes outside of frames. Its line is written only on demand.
pub(crate) struct ReadFrame<'f> {
    pub(crate) protocol: Protocol,
    pub(crate) facts: &'f Facts,
    /// Of many bytes outside of frames, only the first ones.
    pub(crate) bytes: &'f [u8],
    pub(crate) decoded: Option<&'f dyn Decoded>,
    pub(crate) options: &'f Options,
}

impl ReadFrame<'_> {
    pub(crate) fn line(&self) -> Line {
        let mut json = Values::collect(|sink| self.write(sink));
        json.extend(Values::collect(|sink| self.write_bytes(Some(&json), sink)));
        let Facts { error, findings, .. } = self.facts;
        Line { json, bytes: self.bytes.to_vec(), is_error: error.is_some(), findings: findings.len() }
    }

    /// Writes the members of the line that people see.
    pub(crate) fn write(&self, sink: &mut dyn Sink) {
        self.write_with(Detail::Full, sink);
    }

    pub(crate) fn write_with(&self, detail: Detail, sink: &mut dyn Sink) {
        let Facts { origin: Origin { conn, dir, time }, findings, error, .. } = self.facts;
        sink.number("offset", self.facts.offset);
        if !self.facts.is_unframed {
            sink.number("length", self.facts.length);
        }
        conn.iter().for_each(|conn| sink.number("conn", *conn));
        dir.iter().for_each(|dir| sink.text("dir", dir.name()));
        time.iter().for_each(|time| sink.text("time", &time.to_string()));
        sink.text("protocol", self.protocol.name());
        self.decoded.iter().for_each(|decoded| decoded.write(sink));
        if let Some(error) = error.as_ref().filter(|error| error.is_truncation()) {
            let layout = self.layout();
            if self.protocol == Protocol::Fila && layout != Layout::SPECIFIED {
                sink.text("layout", layout.name());
            }
            let shown = self.shown_start(error);
            if let Some(kind) = truncated::kind(self, shown) {
                sink.object("partial");
                sink.text("type", &kind);
                if detail == Detail::Full {
                    let style = Style { secrets: !self.secrets().are_hidden(), names: self.options.names };
                    truncated::write(self, &kind, shown, style, sink);
                }
                sink.end();
            }
        }
        if !findings.is_empty() {
            sink.list("findings");
            findings.iter().for_each(|finding| sink.value("", finding.json()));
            sink.end();
        }
        error.iter().for_each(|error| sink.value("error", error.json()));
    }

    /// Returns the facts of a truncated frame with the type that its line has, without making that line.
    #[cfg(feature = "cli")]
    pub(crate) fn facts_with_type(&self, error: &Fault) -> Facts {
        let mut facts = self.facts.clone();
        facts.kind = truncated::kind(self, self.shown_start(error)).unwrap_or_default();
        facts
    }

    /// Returns the layout in which a truncated Fila frame is read.
    fn layout(&self) -> &'static Layout {
        self.facts.layout.unwrap_or(Layout::DEPLOYED)
    }

    fn shown_start(&self, error: &Fault) -> Option<&'static Layout> {
        self.secrets().shown_start(Structure::start(self.layout(), &error.reason))
    }

    /// Writes the original bytes if the line cannot be encoded without them. Pass the `members` if you have them.
    pub(crate) fn write_bytes(&self, members: Option<&Map<String, Value>>, sink: &mut dyn Sink) {
        let name = match self.decoded {
            _ if self.facts.error.is_some() => "bytes",
            Some(decoded) if decoded.is_masked() => return sink.value("bytes", redacted(self.bytes.len())),
            Some(decoded) if self.options.raw && self.needs_raw(decoded, members) => "raw",
            _ => return,
        };
        let structure = match self.decoded {
            Some(decoded) => decoded.structure(),
            None if self.facts.is_unframed => Structure::Unread,
            None => Structure::Frame(Layout::SPECIFIED),
        };
        if self.secrets().ranges(structure).is_empty() {
            sink.bytes(name, self.bytes);
        } else {
            // Unlike `raw`, this member keeps the line from being encoded to other bytes.
            sink.value("bytes", redacted(self.bytes.len()));
        }
        if let omitted @ 1.. = self.facts.length - self.bytes.len() as u64 {
            sink.number("omitted", omitted);
        }
    }

    fn needs_raw(&self, decoded: &dyn Decoded, members: Option<&Map<String, Value>>) -> bool {
        let built = match (decoded.is_canonical(self.facts), members) {
            (Some(is_canonical), _) => return !is_canonical,
            (None, Some(members)) => super::build(self.protocol, members),
            (None, None) => super::build(self.protocol, &Values::collect(|sink| decoded.write(sink))),
        };
        match built {
            Ok(built) => built != self.bytes,
            Err(error) => !(error.is_redacted() && self.secrets().are_hidden()),
        }
    }

    fn secrets(&self) -> Secrets<'_> {
        Secrets::new(self.protocol, self.bytes, self.options)
    }
}

/// Returns the protocol's members for a single frame, with its secrets, or `None` if it is malformed.
pub(super) fn members_of(
    mut reader: impl FrameReader,
    frame: &[u8],
    options: Options,
) -> Option<Map<String, Value>> {
    let options = Options { show_secrets: true, ..options };
    let (mut buffers, mut facts) = (Buffers::default(), Facts::default());
    let decoded = reader.read(frame, &options, &mut buffers, &mut facts)?;
    facts.error.is_none().then(|| Values::collect(|sink| decoded.write(sink)))
}
