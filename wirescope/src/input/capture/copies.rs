//! Finds the connections that the input has twice, before and after address translation (NAT). [`Seen::lack`] decides.
//!
//! After a [`Survey`] of several files, a copy that another one contains is not read. [`Copies`] reports the others.

use super::packet::Segment;
use super::seen::{MAX_JUMP, Seen};
use super::tracker::Ends;
use crate::input::Context;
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

/// The connections of all files, each as a whole: skipping only the part in one file would leave a gap.
#[derive(Clone, Default)]
pub(super) struct Survey {
    all: Vec<Seen>,
    /// The positions of the connections with these ends. There are several if a client uses its port again.
    by_ends: HashMap<Ends, Vec<usize>>,
    /// For each file, the time of its first segment, and the first of the rotated files that it continues.
    files: Vec<(Option<Time>, usize)>,
}

impl Survey {
    /// Returns the connection whose numbers are nearest to those of a segment, up to a distance.
    pub(super) fn find(&self, segment: &Segment<'_>, time: Option<Time>, max: i64) -> Option<usize> {
        let alike = self.by_ends.get(&segment.ends())?.iter().rev().take(MAX_ALIKE);
        let (distance, at) = alike.map(|at| (self.all[*at].distance(segment, time), *at)).min()?;
        (distance <= max).then_some(at)
    }

    pub(super) fn add(&mut self, file: usize, segment: &Segment<'_>, time: Option<Time>) {
        let at = self.find(segment, time, MAX_JUMP).unwrap_or(self.all.len());
        if at == self.all.len() && at < MAX_SURVEYED {
            self.push(Seen::new(segment.ends(), file, time));
        }
        self.files.extend((self.files.len()..=file).map(|file| (None, file)));
        self.files[file].0 = self.files[file].0.or(time);
        if let Some(seen) = self.all.get_mut(at) {
            if seen.file != file && self.files[file].0 >= Some(seen.times.until) {
                self.files[file].1 = self.files[seen.file].1;
            }
            seen.add(file, segment, time);
        }
    }

    fn push(&mut self, seen: Seen) {
        self.by_ends.entry(seen.ends).or_default().push(self.all.len());
        self.all.push(seen);
    }

    /// Returns the copies that a copy in another file contains, and their number.
    pub(super) fn contained(self) -> (Self, u64) {
        // The end and the size of each capture, by its first file.
        let mut captures = vec![(Time(0), 0); self.files.len()];
        for seen in &self.all {
            let (until, size) = &mut captures[self.files[seen.file].1];
            *until = seen.times.until.max(*until);
            *size += seen.size();
        }
        // Of equal copies, one with a much longer silence after it shows more: that a consumer hangs. Otherwise the
        // largest capture counts, so that as many connections as possible have the same clock and the same addresses.
        let rank = |seen: &Seen| {
            let capture = self.files[seen.file].1;
            let (until, size) = captures[capture];
            ((until.since(seen.last_bytes) / SECOND_NANOS).checked_ilog2(), size, capture, seen.file)
        };
        let mut is_contained = vec![false; self.all.len()];
        for (first, second) in pairs(&self.all) {
            let (one, other) = (&self.all[first], &self.all[second]);
            let is_better = one.file != other.file && (rank(one) > rank(other) || !other.contains(one));
            is_contained[second] |= is_better && one.contains(other);
        }
        let mut contained = Self::default();
        for (seen, _) in self.all.into_iter().zip(is_contained).filter(|(_, is_contained)| *is_contained) {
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
        for (first, second) in pairs(&ended) {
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
            cx.doubled(Doubled { conn, copy, lacking: lack.map_or(0, |lack| lack.bytes), is_contained });
        }
    }
}

/// Returns the positions of the connections that are one, with different addresses. Each pair comes in both orders.
fn pairs(all: &[Seen]) -> Vec<(usize, usize)> {
    let mut marks = Vec::new();
    for (at, seen) in all.iter().enumerate() {
        marks.extend(seen.marks().into_iter().flatten().map(|mark| (mark as usize, at)));
    }
    marks.sort_unstable();
    let mut pairs = Vec::new();
    for alike in marks.chunk_by(|one, other| one.0 == other.0).filter(|alike| alike.len() <= MAX_ALIKE) {
        for (count, &(_, at)) in alike.iter().enumerate() {
            let is_copy = |other: &Seen| other.ends != all[at].ends && other.lack(&all[at]).is_some();
            let copies = alike[..count].iter().filter(|(_, other)| is_copy(&all[*other]));
            pairs.extend(copies.take(MAX_COPIES).flat_map(|&(_, other)| [(other, at), (at, other)]));
        }
    }
    pairs.sort_unstable();
    pairs.dedup();
    pairs
}
