//! Oracles for the inspector's filters and statistics.

use crate::generate::bmq;
use crate::mx;
use serde_json::Value;
use std::collections::BTreeMap;
use std::sync::OnceLock;
use wirescope::filter::Filter;
use wirescope::protocol::Protocol;
use wirescope::stats::Stats;
use wirescope::{Direction, Format, Given, Line, Options, Session, Stream};

/// Checks that parsing any text returns a filter, or an error whose offset is inside the text. A filter must
/// parse again from its own text, and must work with every line.
///
/// # Panics
/// Panics if a check fails.
pub fn wirescope_filter(data: &[u8]) {
    let text = String::from_utf8_lossy(data);
    match Filter::parse(&text) {
        Ok(filter) => {
            let shown = filter.to_string();
            assert_eq!(Filter::parse(&shown).as_ref(), Ok(&filter), "{shown}");
            for line in samples() {
                std::hint::black_box(filter.matches(line));
            }
        }
        Err(error) => {
            assert!((1..=text.chars().count() + 1).contains(&error.column()), "{error}");
            assert!(!error.expected().is_empty(), "{error}");
        }
    }
}

/// Returns lines of all protocols, including one with an error.
fn samples() -> &'static [Line] {
    static SAMPLES: OnceLock<Vec<Line>> = OnceLock::new();
    SAMPLES.get_or_init(|| {
        let mut samples = Vec::new();
        let mut add = |protocol, bytes: &[u8]| samples.extend(lines(protocol, bytes, &Options::default()));
        // Miri is slow, and would take minutes for all lines.
        let most = if cfg!(miri) { 3 } else { usize::MAX };
        bmq::samples().iter().take(most).for_each(|(_, event)| add(Protocol::Bmq, event));
        mx::SAMPLES.iter().take(most).for_each(|known| add(Protocol::Mx, &mx::frame(known.as_bytes())));
        add(
            Protocol::Fila,
            b"\0\0\0\x21\x17\0\0\0\0\x06\0\0\0\x01\0\x05mails\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\x07",
        );
        add(Protocol::Fila, b"\0\0\0\x08\x17\0\0\0\0\x06\0\0");
        samples
    })
}

fn lines(protocol: Protocol, bytes: &[u8], options: &Options) -> Vec<Line> {
    let mut lines = Vec::new();
    let mut stream = Stream::new(protocol, options);
    stream.feed(bytes, &mut |line| lines.push(line));
    stream.finish(&mut |line| lines.push(line));
    lines
}

/// Checks that counting an input directly gives the same statistics as counting its lines, however the input
/// is split into chunks.
///
/// The first byte chooses the protocol and the options, the second the kind of input and the chunks.
///
/// # Panics
/// Panics if a check fails.
pub fn wirescope_stats(data: &[u8]) {
    let Some(([choice, cut], bytes)) = data.split_first_chunk::<2>() else { return };
    let mut options = Options::default();
    options.protocol = Protocol::ALL.get(usize::from(*choice) % 4).copied();
    options.format = (choice & 4 != 0).then_some(Format::Raw);
    options.resync = choice & 0x10 != 0;
    options.names = choice & 0x20 != 0;
    if choice & 0x40 != 0 {
        options.strictness = bmq_codec::Strictness::Official;
    }
    if choice & 0x80 != 0 {
        options.max_message = Some(64);
    }
    let session = || match choice & 8 {
        0 => Session::new(&options),
        _ => Session::one_direction(&options, Direction::ClientToServer),
    };
    let (mut stats, mut notes) = (Stats::new(), Vec::new());
    let mut connections = BTreeMap::new();
    let mut give = |given| match given {
        Given::Line(line) => {
            stats.line(&line);
            if let Some(conn) = line.json.get("conn").and_then(Value::as_u64) {
                connections.insert(conn, line);
            }
        }
        Given::Note(note) => notes.push(note),
    };
    let mut whole = session();
    whole.feed(bytes, &mut give);
    whole.finish(&mut give);

    let (mut counted, mut told) = (Stats::new(), Vec::new());
    let mut cut_up = session();
    for chunk in bytes.chunks(usize::from(*cut) + 1) {
        cut_up.count(chunk, &mut counted, &mut |note| told.push(note));
    }
    cut_up.finish_count(&mut counted, &mut |note| told.push(note));
    assert_eq!(told, notes, "{options:?}");

    // Lines do not show a peer that sends packets but no frames, so only `count` knows that it has not answered. An empty
    // line in each direction gives the most that this can add: nothing for a connection with frames in both.
    let (expected, least) = without_unpaired(&stats);
    for mut line in connections.into_values() {
        line.json.retain(|name, _| name == "conn");
        for direction in Direction::ALL {
            line.json.insert("dir".into(), direction.name().into());
            stats.line(&line);
        }
    }
    let (_, most) = without_unpaired(&stats);
    let (result, unpaired) = without_unpaired(&counted);
    assert_eq!(result, expected, "{options:?}");
    for name in most.keys().chain(unpaired.keys()) {
        let [least, count, most] = [&least, &unpaired, &most].map(|counts| counts.get(name).unwrap_or(&0));
        assert!((least..=most).contains(&count), "{name}: {count} is not in {least}..={most}, {options:?}");
    }
}

/// Returns the statistics without the counts of requests and responses that lack a counterpart, and those counts by name.
fn without_unpaired(stats: &Stats) -> (Value, BTreeMap<String, u64>) {
    let mut json = stats.json();
    let mut counts = BTreeMap::new();
    let kinds = json["pairs"].as_array_mut().expect("a list");
    for kind in &mut *kinds {
        for member in ["unanswered", "unasked"] {
            let count = kind[member].take().as_u64().expect("a count");
            counts.insert(format!("{} {} {member}", kind["protocol"], kind["kind"]), count);
        }
    }
    kinds.retain(|kind| kind["pairs"] != 0);
    (json, counts)
}
