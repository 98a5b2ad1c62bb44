//! Reads several captures as one, in the order of the times of their packets.

use super::ahead::Ahead;
use super::copies::Survey;
use super::file::Packet;
use super::packet::{self, Content};
use super::source::Source;
use super::tracker::Tracker;
use crate::input::{Context, EMPTY, Event, Session, format};
use crate::text::plain::count;
use crate::time::Time;
use crate::{Note, NoteKind};
use std::cmp::Reverse;
use std::collections::{BinaryHeap, HashMap};

/// Several captures. Only one at a time needs more bytes.
#[derive(Default)]
pub(crate) struct Merge {
    ahead: Ahead,
    tracker: Tracker,
    files: Vec<File>,
    /// The files that have not ended, by the time of their next packet.
    due: BinaryHeap<Reverse<(Time, usize)>>,
    /// The first pass and its open files, until the second one begins.
    survey: Option<(Survey, HashMap<usize, File>)>,
}

enum File {
    /// The first bytes, until they show the format.
    Unread(Vec<u8>),
    Open(Source),
    /// A file of another kind. It is read alone until that shows what it is.
    Other(Box<Session>),
    Skipped,
}

impl Merge {
    /// Creates a merge of files whose packets are not older than these times. A file is read only from its
    /// time on, so that few of many rotated files are open at once.
    pub(crate) fn new(starts: &[Time]) -> Self {
        let files = starts.iter().map(|_| File::Unread(Vec::new())).collect();
        let due = starts.iter().enumerate().map(|(file, start)| Reverse((*start, file))).collect();
        Self { files, due, survey: Some(Default::default()), ..Self::default() }
    }

    /// Returns a merge for another pass over the same files, which skips the same copies of connections.
    pub(crate) fn again(&self) -> Self {
        let mut merge = Self::new(&vec![Time(0); self.files.len()]);
        merge.survey = None;
        merge.tracker.unread.clone_from(&self.tracker.unread);
        merge
    }

    /// Reads the next bytes of a file in the first pass. No bytes mean that it has ended.
    pub(crate) fn survey(&mut self, index: usize, chunk: &[u8], cx: &mut Context<'_>) {
        let (Some((survey, files)), true) = (&mut self.survey, index < self.files.len()) else { return };
        let file = files.entry(index).or_insert(File::Unread(Vec::new()));
        file.push(chunk, cx);
        if let File::Open(source) = file {
            let mut add = |packet: &Packet<'_>, _: &mut Context<'_>| {
                if let Content::Segment(segment) = packet::parse(packet) {
                    survey.add(index, &segment, packet.time);
                }
            };
            source.read(Time(u64::MAX), &mut add, cx);
        }
    }

    fn skip_copies(&mut self, survey: Survey, cx: &mut Context<'_>) {
        let copies;
        (self.tracker.unread, copies) = survey.contained();
        if copies > 0 {
            let copies = count(copies, "copy of a connection", "copies of connections");
            let text = format!("skipped {copies} that another file contains with other addresses (NAT)");
            cx.note(Note::new(NoteKind::Format, text));
        }
    }

    /// Returns the file whose bytes are needed next.
    pub(crate) fn wanted(&self) -> Option<usize> {
        self.due.peek().map(|Reverse((_, file))| *file)
    }

    /// Reads the next bytes of the wanted file. No bytes mean that it has ended.
    pub(crate) fn feed(&mut self, chunk: &[u8], cx: &mut Context<'_>) {
        let Some(index) = self.wanted() else { return };
        cx.give(Event::File(index));
        if let Some((survey, _)) = self.survey.take() {
            self.skip_copies(survey, cx);
        }
        self.files[index].push(chunk, cx);
        if chunk.is_empty() {
            self.due.pop();
        }
        while let Some(Reverse((time, index))) = self.due.pop() {
            let until = self.due.peek().map_or(Time(u64::MAX), |Reverse((time, _))| *time);
            let mut next = None;
            if let File::Open(source) = &mut self.files[index] {
                cx.give(Event::File(index));
                next = source.read(until, &mut |packet, _| self.ahead.push(index, packet), cx);
            }
            self.due.push(Reverse((next.unwrap_or(time), index)));
            if next.is_none() {
                break;
            }
        }
        self.ahead.release(cx.options.max_unordered, &mut self.tracker, cx);
    }

    pub(crate) fn finish(&mut self, cx: &mut Context<'_>) {
        self.ahead.release(0, &mut self.tracker, cx);
        self.tracker.finish(cx);
    }
}

impl File {
    fn push(&mut self, chunk: &[u8], cx: &mut Context<'_>) {
        match self {
            Self::Open(source) if chunk.is_empty() => source.end(cx),
            Self::Open(source) => source.push(chunk),
            Self::Unread(head) => {
                head.extend_from_slice(chunk);
                if let Some(format) = format::capture(head) {
                    cx.note(Note::new(NoteKind::Format, format!("a capture of packets ({})", format.name())));
                    let mut source = Source::new(format, None);
                    source.push(head);
                    *self = Self::Open(source);
                } else if head.is_empty() {
                    cx.note(Note::new(NoteKind::Format, EMPTY));
                } else if head.len() >= 4 || chunk.is_empty() {
                    let head = std::mem::take(head);
                    *self = Self::Other(Box::new(Session::new(cx.options)));
                    self.push(&head, cx);
                    if chunk.is_empty() {
                        self.push(chunk, cx);
                    }
                }
            }
            Self::Other(session) => {
                if let Some(text) = why_skipped(session, chunk) {
                    cx.note(Note::new(NoteKind::Unrecognised, text));
                    *self = Self::Skipped;
                }
            }
            Self::Skipped => {}
        }
    }
}

/// Reads the next bytes of a file that cannot be merged, and returns the reason as soon as it is known.
fn why_skipped(session: &mut Session, chunk: &[u8]) -> Option<String> {
    let mut is_readable = false;
    let mut refusal = None;
    let mut receive = |event: Event<'_>| match event {
        Event::Note(note) if note.kind == NoteKind::Unrecognised => refusal = Some(note.text),
        Event::Frame(_) => is_readable = true,
        _ => {}
    };
    if chunk.is_empty() {
        session.end(&mut receive);
    } else {
        session.read(chunk, &mut receive);
    }
    if refusal.is_none() && (is_readable || chunk.is_empty()) {
        return Some("skipped a file that is not a pcap or pcapng file; open it alone".into());
    }
    refusal
}
