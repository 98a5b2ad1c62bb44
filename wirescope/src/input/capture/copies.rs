//! Finds the connections that the input has twice, before and after address translation (NAT). [`Seen::lack`] decides.
//!
//! After a [`Survey`] of several files, a copy that another one contains is not read. [`Copies`] reports the others.

use super::packet::Segment;
use super::seen::{MAX_JUMP, Seen};
use super::tracker::Ends;
use crate::input::{Context, Event};
use crate::model::{Doubled, Origin};
use crate::time::Time;
use crate::{Note, NoteKind};
use std::collections::{HashMap, VecDeque};

/// The number of connections with which the first data is compared. A copy follows its original at once.
const RECENT: usize = 16;

/// The numbers of connections that are compared in a survey, and while reading. They limit the memory.
const MAX_SURVEYED: usize = 1 << 19;
const MAX_ENDED: usize = 1 << 16;

/// The most connections that are compared because of the same addresses or mark, which keeps the time linear.
const MAX_ALIKE: usize = 64;

/// The number of earlier copies with which a connection is paired.
const MAX_COPIES: usize = 3;

const SECOND_NANOS: u64 = 1_000_000_000;

/// The connections of all files. Each is judged as a whole: skipping only the part in one file would leave a gap.
#[derive(Clone, Default)]
pub(super) struct Survey {
    all: Vec<Seen>,
    /// The positions of the connections with these ends. There are several if a client uses its port again.
    by_ends: HashMap<Ends, Vec<usize>>,
    /// For each file, the time of its first segment.
    starts: Vec<Option<Time>>,
}

impl Survey {
    /// Returns the nearest connection with these ends, up to a distance. Of equally near ones, it is the latest.
    fn find(&self, ends: Ends, max: i64, distance: &dyn Fn(&Seen) -> i64) -> Option<usize> {
        let alike = self.by_ends.get(&ends)?.iter().rev().take(MAX_ALIKE);
        let (distance, at) = alike.map(|at| (distance(&self.all[*at]), *at)).min_by_key(|found| found.0)?;
        (distance <= max).then_some(at)
    }

    pub(super) fn has(&self, segment: &Segment<'_>) -> bool {
        !self.all.is_empty() && self.find(segment.ends(), 0, &|seen| seen.distance(segment)).is_some()
    }

    /// Files come in any order, so each has its own part of a connection while there is room.
    pub(super) fn add(&mut self, file: usize, segment: &Segment<'_>, time: Option<Time>) {
        let is_full = self.all.len() >= MAX_SURVEYED;
        let distance =
            |seen: &Seen| if seen.file == file || is_full { seen.distance(segment) } else { i64::MAX };
        let at = self.find(segment.ends(), MAX_JUMP, &distance).unwrap_or(self.all.len());
        if at == self.all.len() && !is_full {
            self.push(Seen::new(segment.ends(), file, time));
        }
        self.starts.resize(self.starts.len().max(file + 1), None);
        self.starts[file] = self.starts[file].or(time);
        if let Some(seen) = self.all.get_mut(at) {
            seen.add(file, segment, time);
        }
    }

    /// Joins the parts in the order of their times, because only that tells the connections of one port apart. Also returns,
    /// for each file, the first of the rotated files that it continues.
    fn joined(mut self) -> (Vec<Seen>, Vec<usize>) {
        let mut firsts: Vec<_> = (0..self.starts.len()).collect();
        // The parts move to the front of the same list, because a second one would double the memory.
        self.all.sort_unstable_by_key(|part| (part.times.from, part.file));
        self.by_ends.values_mut().for_each(Vec::clear);
        let mut count = 0;
        for next in 0..self.all.len() {
            let part = self.all[next].clone();
            if let Some(at) = self.find(part.ends, MAX_JUMP, &|seen| seen.distance_of_part(&part)) {
                if self.starts[part.file] >= Some(self.all[at].times.until) {
                    firsts[part.file] = firsts[self.all[at].file];
                }
                self.all[at].join(part);
            } else {
                self.by_ends.entry(part.ends).or_default().push(count);
                self.all.swap(count, next);
                count += 1;
            }
        }
        self.all.truncate(count);
        (self.all, firsts)
    }

    fn push(&mut self, seen: Seen) {
        self.by_ends.entry(seen.ends).or_default().push(self.all.len());
        self.all.push(seen);
    }

    /// Returns the copies that a copy in another file contains, and their number.
    pub(super) fn contained(self) -> (Self, u64) {
        // The end, the size and the start of each capture, by its first file. Unlike an index, a start depends on no order.
        let mut captures: Vec<_> = self.starts.iter().map(|start| (Time(0), 0, *start)).collect();
        let (all, firsts) = self.joined();
        for seen in &all {
            let (until, size, _) = &mut captures[firsts[seen.file]];
            *until = seen.times.until.max(*until);
            *size += seen.size();
        }
        // Of equal copies, one with a much longer silence after it shows more: that a consumer hangs. Otherwise the
        // largest capture counts, so that as many connections as possible have the same clock and the same addresses.
        let rank = |seen: &Seen| {
            let capture = firsts[seen.file];
            let (until, size, start) = captures[capture];
            ((until.since(seen.last_bytes) / SECOND_NANOS).checked_ilog2(), size, start, capture, seen.file)
        };
        let mut is_contained = vec![false; all.len()];
        for (first, second) in pairs(&all).0 {
            let (one, other) = (&all[first], &all[second]);
            let is_better = one.file != other.file && (rank(one) > rank(other) || !other.contains(one));
            is_contained[second] |= is_better && one.contains(other);
        }
        let mut contained = Self::default();
        for (seen, _) in all.into_iter().zip(is_contained).filter(|(_, is_contained)| *is_contained) {
            contained.push(seen);
        }
        let count = contained.all.len() as u64;
        (contained, count)
    }
}

/// Compares the connections that are read.
#[derive(Default)]
pub(super) struct Copies {
    /// The latest connections at their first data, with their numbers, and the position and checksum of that data.
    recent: VecDeque<(Seen, u64, [u32; 2])>,
    ended: Vec<Seen>,
    /// For each of them, its number, and whether it has an [`original`](Self::original).
    numbers: Vec<(u64, bool)>,
}

impl Copies {
    /// Adds a connection at its first segment with data. Returns the number of a copy that began with the same one.
    pub(super) fn original(&mut self, number: u64, seen: &Seen, segment: &Segment<'_>) -> Option<u64> {
        let data = [segment.seq, bmq_codec::crc32c(segment.payload)];
        let original = self.recent.iter().find(|(other, other_number, other_data)| {
            let is_identified = || seen.marks().is_some() || segment.seq > 2 && seen.shares_port(other);
            *other_data == data && *other_number != number && is_identified() && other.lack(seen).is_some()
        });
        let original = original.map(|(_, number, _)| *number);
        self.recent.truncate(RECENT);
        self.recent.push_front((seen.clone(), number, data));
        original
    }

    /// Adds a connection that has ended.
    pub(super) fn end(&mut self, number: u64, seen: Seen, has_original: bool, cx: &mut Context<'_>) {
        self.ended.push(seen);
        self.numbers.push((number, has_original));
        if self.ended.len() >= MAX_ENDED {
            self.report(cx);
        }
    }

    /// Reports the copies among the ended connections, and forgets them all.
    pub(super) fn report(&mut self, cx: &mut Context<'_>) {
        let ended = std::mem::take(&mut self.ended);
        let numbers = std::mem::take(&mut self.numbers);
        let (pairs, replay) = pairs(&ended);
        if let Some([earlier, later]) = replay.map(|both| both.map(|at| numbers[at].0)) {
            let text = format!(
                "counts as a replay of connection {earlier}, because they are over ten minutes apart; if the clocks of \
                 the captures differ, frames and messages count twice, and `editcap -t` corrects a clock"
            );
            cx.note(
                Note::new(NoteKind::Ambiguous, text).of(Origin { conn: Some(later), ..Origin::default() }),
            );
        }
        for (first, second) in pairs {
            let (own, other) = (&ended[first], &ended[second]);
            let ((conn, is_copy), (copy, has_original)) = (numbers[first], numbers[second]);
            if conn > copy && !is_copy && !has_original {
                let text = format!("seems to be connection {copy} after NAT, so frames appear twice");
                let origin = Origin { conn: Some(conn), ..Origin::default() };
                cx.note(Note::new(NoteKind::Duplicate, text).of(origin));
            }
            // Dropped packets hit all interfaces of a capture, and have their own note.
            let is_alongside =
                own.file == other.file && other.times.until.since(own.times.until) < SECOND_NANOS;
            let lack = own.lack(other).filter(|lack| lack.direction || !is_alongside || !has_original);
            let is_contained = other.contains(own) && !own.contains(other);
            let lacking = lack.map_or(0, |lack| lack.bytes);
            cx.give(Event::Doubled(Doubled { conn, copy, lacking, is_contained }));
        }
    }
}

/// Returns the positions of the connections that are one, with different addresses. Each pair comes in both orders.
/// Also returns a replay in another file, which a wrong clock would explain as well.
fn pairs(all: &[Seen]) -> (Vec<(usize, usize)>, Option<[usize; 2]>) {
    let mut marks = Vec::new();
    for (at, seen) in all.iter().enumerate() {
        marks.extend(seen.marks().into_iter().flatten().map(|mark| (mark as usize, at)));
    }
    marks.sort_unstable();
    let (mut pairs, mut replay) = (Vec::new(), None);
    for alike in marks.chunk_by(|one, other| one.0 == other.0).filter(|alike| alike.len() <= MAX_ALIKE) {
        for (count, &(_, at)) in alike.iter().enumerate() {
            let copies = alike[..count].iter().filter(|&&(_, other)| {
                let lack = (all[other].ends != all[at].ends).then(|| all[other].compare(&all[at])).flatten();
                if lack.as_ref().is_some_and(|lack| lack.is_replay) && all[other].file != all[at].file {
                    replay.get_or_insert([other, at]);
                }
                lack.is_some_and(|lack| !lack.is_replay)
            });
            pairs.extend(copies.take(MAX_COPIES).flat_map(|&(_, other)| [(other, at), (at, other)]));
        }
    }
    pairs.sort_unstable();
    pairs.dedup();
    (pairs, replay)
}
