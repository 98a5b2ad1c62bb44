//! Orders the packets of a connection that several captures contain. Their clocks may differ, so only the sequence
//! numbers show which packet comes first. Otherwise bytes that one capture has would count as missing, or twice.
//!
//! For this, the merge reads ahead. The oldest packet that waits here is *due*, and [`overlap`] decides which others
//! are passed on with it.

mod overlap;
mod position;

use super::file::Packet;
use super::packet::{self, Content};
use super::tracker::{Ends, Tracker};
use crate::input::{Context, Event};
use crate::time::{Time, span};
use crate::{Note, NoteKind};
use overlap::Overlap;
use position::Position;
use std::collections::{HashMap, VecDeque};

/// The approximate memory of a waiting packet, without its bytes.
const OVERHEAD_BYTES: usize = 256;

/// The nanoseconds by which the times of a packet may differ without a note.
const SAME_CLOCK_NANOS: u64 = 1_000_000;

/// The packets that were read, and not passed on yet.
#[derive(Default)]
pub(super) struct Ahead {
    /// In the order of their times. A packet that was passed on early leaves `None`.
    packets: VecDeque<Option<Waiting>>,
    /// The number of the first of them. Runs are ordered by such numbers, so they must not wrap on 32-bit targets.
    first: u64,
    connections: HashMap<Ends, Overlap>,
    /// The number of packets of each file so far.
    sizes: Vec<u64>,
    cost: usize,
    /// True after the note that the clocks differ.
    has_told: bool,
}

struct Waiting {
    file: usize,
    time: Option<Time>,
    link: i32,
    data: Box<[u8]>,
    is_cut: bool,
    ends: Option<Ends>,
}

impl Ahead {
    pub(super) fn push(&mut self, file: usize, packet: &Packet<'_>) {
        self.sizes.resize(self.sizes.len().max(file + 1), 0);
        self.sizes[file] += 1;
        let mut ends = None;
        if let Content::Segment(segment) = packet::parse(packet) {
            let number = self.first + self.packets.len() as u64;
            let overlap = self.connections.entry(*ends.insert(segment.ends())).or_default();
            overlap.push(Position::new(number, file, &segment));
        }
        let Packet { time, link, data, is_cut } = *packet;
        self.cost += OVERHEAD_BYTES + data.len();
        self.packets.push_back(Some(Waiting { file, time, link, data: data.into(), is_cut, ends }));
    }

    /// Passes on packets until the others take at most this much memory.
    pub(super) fn release(&mut self, room: usize, tracker: &mut Tracker, cx: &mut Context<'_>) {
        while self.cost > room
            && let Some(due) = self.packets.front()
        {
            if let Some(Waiting { ends: Some(ends), time, file, .. }) = *due
                && let Some(overlap) = self.connections.get_mut(&ends)
            {
                let all = overlap.take(self.first, &self.sizes);
                if overlap.is_empty() {
                    self.connections.remove(&ends);
                }
                let own = all.iter().find(|one| one.file == file).copied();
                for one in all {
                    let other = self.pass(one.packet, tracker, cx);
                    let is_copy = own.is_some_and(|own| one.length > 0 && one.after(&own) == [Some(0); 2]);
                    if is_copy {
                        self.compare_clocks(time.zip(other), cx);
                    }
                }
            }
            self.pass(self.first, tracker, cx);
            self.packets.pop_front();
            self.first += 1;
            self.cost -= OVERHEAD_BYTES;
        }
    }

    /// Passes on a packet unless it has been, and returns its time.
    fn pass(&mut self, packet: u64, tracker: &mut Tracker, cx: &mut Context<'_>) -> Option<Time> {
        let Waiting { file, time, link, data, is_cut, .. } =
            self.packets.get_mut(packet.wrapping_sub(self.first) as usize)?.take()?;
        self.cost -= data.len();
        cx.give(Event::File(file));
        tracker.packet(file, &Packet { time, link, data: &data, is_cut }, cx);
        time
    }

    fn compare_clocks(&mut self, times: Option<(Time, Time)>, cx: &mut Context<'_>) {
        let difference = times.map_or(0, |(one, other)| one.0.abs_diff(other.0));
        if difference > SAME_CLOCK_NANOS && !std::mem::replace(&mut self.has_told, true) {
            let text = format!(
                "two captures have the same packet with times {} apart, so their clocks may differ; \
                 `editcap -t` corrects a clock",
                span(difference)
            );
            cx.note(Note::new(NoteKind::Order, text));
        }
    }
}
