//! The oracle for the inspector's list of messages, and for merged captures.

use serde_json::{Map, Value};
use wirescope::messages::Ledger;
use wirescope::{Options, Session};

/// The text between two files of an input.
pub(crate) const SEPARATOR: &[u8] = b"--next--";

/// Checks that the rows for messages and clients do not depend on how the files are split into chunks.
///
/// The first byte chooses the chunks. The rest is one input of any format, or up to three captures to merge.
///
/// # Panics
/// Panics if a check fails.
pub fn wirescope_ledger(data: &[u8]) {
    let Some((&cut, mut rest)) = data.split_first() else { return };
    let mut files = Vec::new();
    while files.len() < 2
        && let Some(end) = rest.windows(SEPARATOR.len()).position(|window| window == SEPARATOR)
    {
        files.push(&rest[..end]);
        rest = &rest[end + SEPARATOR.len()..];
    }
    files.push(rest);
    assert_eq!(
        rows(&files, usize::MAX),
        rows(&files, usize::from(cut) + 16),
        "the rows depend on the chunks"
    );
}

/// Returns the rows of the messages, and those of the clients.
fn rows(files: &[&[u8]], size: usize) -> [Vec<Map<String, Value>>; 2] {
    let mut options = Options::default();
    options.max_inflated = 64 << 10;
    let mut ledger = Ledger::new();
    let mut chunks: Vec<_> = files.iter().map(|file| file.chunks(size)).collect();
    if let [only] = &mut chunks[..] {
        let mut session = Session::new(&options);
        only.for_each(|chunk| session.record(chunk, &mut ledger, &mut drop));
        session.finish_record(&mut ledger, &mut drop);
    } else {
        let mut session = Session::merging(&options, files.len());
        let mut has_ended = vec![false; files.len()];
        while let Some(file) = session.wanted_file() {
            let chunk = chunks[file].next().unwrap_or_default();
            assert!(
                !std::mem::replace(&mut has_ended[file], chunk.is_empty()),
                "it reads after the end of a file"
            );
            session.record(chunk, &mut ledger, &mut drop);
        }
        session.finish_record(&mut ledger, &mut drop);
    }
    let messages = ledger.take_messages();
    let row = |message: &wirescope::messages::Message| {
        let is_harmless = |text: String| text.chars().all(|char| char == '\n' || !char.is_control());
        assert!(message.readable_payload().is_none_or(is_harmless), "a payload can control the terminal");
        ledger.json(message)
    };
    let clients = ledger.clients();
    for consumer in clients.iter().filter_map(|client| client["consumers"].as_array()).flatten() {
        let [handed_back, stuck, all] =
            ["handedBack", "stuck", "deliveries"].map(|name| consumer[name].as_u64());
        assert!(handed_back <= stuck && stuck <= all, "the numbers of a consumer contradict each other");
    }
    [messages.iter().map(row).collect(), clients]
}
