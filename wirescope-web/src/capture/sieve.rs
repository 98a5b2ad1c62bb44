//! Rules out frames for a filter without decoding them, so that the frames of one message are found at once.

use super::Capture;
use wirescope::filter::{Check, Comparison, Expr, Step, Value};
use wirescope::hex;
use wirescope::protocol::Protocol;

/// A condition that every frame meets that matches a filter.
#[derive(Debug)]
pub(super) enum Sieve {
    Any(Vec<Self>),
    All(Vec<Self>),
    Offset(f64),
    /// The frame contains the id of a message of this protocol.
    Id(Protocol, Vec<u8>),
}

impl Sieve {
    pub(super) fn of(expr: &Expr) -> Self {
        let sieve = match expr {
            Expr::Or(parts) => Some(Self::Any(parts.iter().map(Self::of).collect())),
            Expr::And(parts) => Some(Self::All(parts.iter().map(Self::of).collect())),
            Expr::Test(path, Check::Compare(Comparison::Equal, value)) => {
                match (path.first.as_str(), &path.steps[..], value) {
                    ("offset", [], Value::Integer(offset)) if path.anchored => {
                        u64::try_from(*offset).ok().map(|offset| Self::Offset(offset as f64))
                    }
                    ("guid", [], Value::Text(id)) => hex::decode(id).map(|id| Self::Id(Protocol::Bmq, id)),
                    // A UUID matches without its dashes too.
                    ("message_id", [], Value::Text(id))
                        if hex::decode(id).is_some_and(|id| id.len() == 16) =>
                    {
                        None
                    }
                    ("message_id", [], Value::Text(id)) => {
                        // One layout has ids as text, and the other as the bytes of a UUID.
                        let lower = id.to_ascii_lowercase().into_bytes();
                        let forms =
                            [Some(id.as_bytes().to_vec()), Some(lower), hex::decode(&id.replace('-', ""))];
                        let forms = forms.into_iter().flatten().map(|id| Self::Id(Protocol::Fila, id));
                        Some(Self::Any(forms.collect()))
                    }
                    ("payload", [Step::Name(name)], Value::Text(id))
                        if name == "messageId" || name == "deliveryTag" =>
                    {
                        Some(Self::Id(Protocol::Mx, id.as_bytes().into()))
                    }
                    _ => None,
                }
            }
            _ => None,
        };
        sieve.unwrap_or(Self::All(Vec::new()))
    }
}

impl Capture {
    /// Returns false if a frame that was not edited cannot match.
    pub(super) fn may_match(&self, sieve: &Sieve, index: usize) -> bool {
        match sieve {
            Sieve::Any(parts) => parts.iter().any(|part| self.may_match(part, index)),
            Sieve::All(parts) => parts.iter().all(|part| self.may_match(part, index)),
            Sieve::Offset(offset) => self.frames.offsets[index] == *offset,
            Sieve::Id(protocol, id) => {
                let bytes = self.frames.bytes(index).unwrap_or_default();
                // The members of other protocols can come from payloads, which may be compressed.
                self.frames.protocol(index) != Some(*protocol)
                    || match protocol {
                        // JSON and BER have GUIDs in other forms.
                        Protocol::Bmq => !self.frames.is_data(index) || contains(bytes, id, 4),
                        Protocol::Fila => self.frames.operation(index).len() > 1 || contains(bytes, id, 1),
                        _ => contains(bytes, id, 1) || bytes.contains(&b'\\'),
                    }
            }
        }
    }
}

/// Returns true if the id starts at a multiple of `step`. Iterators are slow in a module that is optimised for size.
fn contains(bytes: &[u8], id: &[u8], step: usize) -> bool {
    let Some(end) = id.len().checked_sub(1) else { return true };
    let mut at = end;
    while at < bytes.len() {
        if bytes[at] == id[end] && bytes[at - end] == id[0] && bytes[at - end..=at] == *id {
            return true;
        }
        at += step;
    }
    false
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::capture::Test;
    use codec_testkit::fixtures::read_testdata;

    #[test]
    fn rules_out_most_frames_but_none_that_matches() {
        let mut capture = Capture::new(r#"{"messages":true}"#).unwrap();
        capture.feed(&read_testdata("pcap/three-protocols.pcap")).unwrap();
        capture.finish().unwrap();
        for index in 0..capture.message_count().unwrap() {
            let row: serde_json::Value = serde_json::from_str(&capture.message(index).unwrap()).unwrap();
            let Some(id) = row["id"].as_str() else { continue };
            let member = match row["protocol"].as_str() {
                Some("bmq") => "guid",
                Some("fila") => "message_id",
                _ => "payload.messageId",
            };
            let find = |text: &str| capture.matches(&Test::parse(text).unwrap(), 0, capture.len()).unwrap();
            let filter = format!("{member} = \"{id}\"");
            assert_eq!(find(&filter), find(&format!("not not {filter}")), "{filter}");
            let sieve = Sieve::of(wirescope::filter::Filter::parse(&filter).unwrap().expr());
            assert!((0..capture.len()).any(|frame| !capture.may_match(&sieve, frame)), "{filter}");
        }
    }
}
