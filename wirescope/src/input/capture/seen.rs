//! The sequence numbers of a connection. Address translation (NAT) keeps them, so they identify it.

use super::packet::Segment;
use super::tracker::Ends;
use crate::model::Period;
use crate::time::Time;
use std::ops::Range;

/// Sequence numbers repeat after this many bytes.
const LAP: i64 = 1 << 32;

/// A longer jump of the sequence numbers belongs to another connection. It is the largest window of TCP.
pub(super) const MAX_JUMP: i64 = 1 << 30;

/// The number of gaps that each direction remembers, which limits the memory.
const MAX_GAPS: usize = 256;

/// The largest difference between the clocks of two hosts. Equal packets that are further apart are a replay.
const MAX_SKEW_NANOS: u64 = 600_000_000_000;

/// What the input has of a connection under one pair of addresses.
#[derive(Clone)]
pub(super) struct Seen {
    pub(super) ends: Ends,
    pub(super) times: Period,
    pub(super) last_bytes: Time,
    /// The file with its last packet.
    pub(super) file: usize,
    /// What the lower and the higher address have sent.
    sides: [Option<Sent>; 2],
    is_reset: bool,
}

/// The sequence numbers of one direction. They go on counting where those of TCP wrap around.
#[derive(Clone)]
struct Sent {
    /// The numbers that were captured or acknowledged.
    span: Range<i64>,
    /// The numbers that were captured, in order.
    captured: Vec<Range<i64>>,
    has_syn: bool,
}

/// What one copy of a connection lacks, and another has.
pub(super) struct Lack {
    /// The bytes after its start, in the direction that lacks more. A reset counts as one.
    pub(super) bytes: u64,
    start: bool,
    pub(super) direction: bool,
    /// True if the two are too far apart in time to be copies.
    pub(super) is_replay: bool,
}

impl Seen {
    pub(super) fn new(ends: Ends, file: usize, time: Option<Time>) -> Self {
        let times = Period { from: time.unwrap_or(Time(0)), until: Time(0) };
        Self { ends, times, last_bytes: Time(0), file, sides: [None, None], is_reset: false }
    }

    /// Returns the side that sent a segment. After a redirect, only one of its addresses is known.
    fn sender(&self, segment: &Segment<'_>) -> usize {
        usize::from(segment.from != self.ends.0 && segment.to != self.ends.1)
    }

    /// Returns how far the numbers of a segment are from those seen so far. A SYN must be the start.
    pub(super) fn distance(&self, segment: &Segment<'_>) -> i64 {
        let sender = self.sender(segment);
        let seq = match &self.sides[sender] {
            Some(sent) if segment.syn && !sent.starts_at(segment.seq) => LAP,
            None if segment.syn && self.is_reset => LAP,
            // A reset with an acknowledgement can have the number 0.
            Some(sent) if !segment.rst || segment.ack.is_none() => sent.distance(segment.seq),
            _ => 0,
        };
        self.sides[1 - sender].as_ref().zip(segment.ack).map_or(0, |(sent, ack)| sent.distance(ack)).max(seq)
    }

    pub(super) fn add(&mut self, file: usize, segment: &Segment<'_>, time: Option<Time>) {
        if time.is_none_or(|time| time >= self.times.until) {
            self.file = file;
        }
        self.times.extend(time.unwrap_or(self.times.from));
        if segment.rst {
            return self.is_reset = true;
        }
        let sender = self.sender(segment);
        let len = segment.payload.len() + usize::from(segment.syn || segment.fin && segment.cut == 0);
        if let (Some(time), 1..) = (time, len) {
            self.last_bytes = time.max(self.last_bytes);
        }
        Sent::add(&mut self.sides[sender], segment.seq, len, segment.cut, segment.syn);
        if let Some(ack) = segment.ack {
            Sent::add(&mut self.sides[1 - sender], ack, 0, 0, false);
        }
    }

    /// Like [`distance`](Self::distance), for the start of what another file has.
    pub(super) fn distance_of_part(&self, part: &Self) -> i64 {
        let sides = self.sides.iter().zip(&part.sides).filter_map(|(own, part)| {
            let (own, Sent { span, has_syn, .. }) = own.as_ref().zip(part.as_ref())?;
            let first = span.start as u32;
            Some(if *has_syn && !own.starts_at(first) { LAP } else { own.distance(first) })
        });
        // A lone reset is near to everything, but nothing follows it.
        sides.max().unwrap_or(if part.sides.iter().any(Option::is_some) && self.is_reset { LAP } else { 0 })
    }

    /// Adds a part that does not begin earlier.
    pub(super) fn join(&mut self, part: Self) {
        if part.times.until >= self.times.until {
            (self.file, self.times.until) = (part.file, part.times.until);
        }
        self.last_bytes = self.last_bytes.max(part.last_bytes);
        self.is_reset |= part.is_reset;
        for (own, part) in self.sides.iter_mut().zip(part.sides) {
            match (own.as_mut(), part) {
                (Some(own), Some(part)) => own.join(&part),
                (None, part) => *own = part,
                (_, None) => {}
            }
        }
    }

    /// Returns the number of bytes that were sent plus those that were captured.
    pub(super) fn size(&self) -> i64 {
        let ranges = self.sides.iter().flatten().flat_map(|sent| sent.captured.iter().chain([&sent.span]));
        ranges.map(|range| range.end - range.start).sum()
    }

    /// Returns the first number of each direction, the sum of the last ones, and the ports. A copy shares at least one.
    pub(super) fn marks(&self) -> Option<[u32; 5]> {
        let [Some(Sent { span: one, .. }), Some(Sent { span: other, .. })] = &self.sides else { return None };
        let [first, second, last] = [one.start, other.start, one.end + other.end].map(|at| at as u32);
        let marks = [first, second, last, self.ends.0.port().into(), self.ends.1.port().into()];
        // Programs that make up a capture start with small numbers. Our proxy starts both directions alike.
        (first != second && first.max(second) > 1 << 22).then_some(marks)
    }

    /// Returns true if another connection has the higher port of this one, which is usually that of the client.
    pub(super) fn shares_port(&self, other: &Self) -> bool {
        [other.ends.0.port(), other.ends.1.port()].contains(&self.ends.0.port().max(self.ends.1.port()))
    }

    pub(super) fn contains(&self, other: &Self) -> bool {
        self.lack(other).is_some_and(|lack| lack.bytes == 0 && !lack.start)
    }

    /// Returns what this connection lacks of another one, or `None` if that is no copy of it.
    pub(super) fn lack(&self, other: &Self) -> Option<Lack> {
        self.compare(other).filter(|lack| !lack.is_replay)
    }

    /// Like [`lack`](Self::lack), but also for a replay.
    pub(super) fn compare(&self, other: &Self) -> Option<Lack> {
        let [lower, higher] = [self.sides[0].as_ref()?, self.sides[1].as_ref()?];
        let [one, another] = [other.sides[0].as_ref()?, other.sides[1].as_ref()?];
        let align = |one, another| Some([(lower, lower.align(one)?), (higher, higher.align(another)?)]);
        // Translation can change which address is the lower one.
        let both = align(one, another).or_else(|| align(another, one))?;
        let have_syn = both.iter().any(|(own, copy)| own.has_syn && copy.has_syn);
        let until = |seen: &Self| if have_syn { seen.times.from } else { seen.times.until };
        let pause = self.times.from.since(until(other)).max(other.times.from.since(until(self)));
        // A long connection contains the numbers of others by chance, so a copy must have more in common with it.
        let is_alike = both.iter().any(|(own, copy)| own.span.start == copy.span.start)
            || both.iter().all(|(own, copy)| own.span.end == copy.span.end)
            || self.shares_port(other)
            || other.shares_port(self);
        let reset = u64::from(other.is_reset && !self.is_reset);
        is_alike.then(|| Lack {
            is_replay: pause > MAX_SKEW_NANOS,
            bytes: both.iter().map(|(own, copy)| own.lacking(copy)).fold(reset, u64::max),
            start: both.iter().any(|(own, copy)| copy.span.start < own.span.start),
            direction: both.iter().any(|(own, copy)| own.captured.is_empty() && !copy.captured.is_empty()),
        })
    }
}

impl Sent {
    /// Adds `len` captured numbers from `seq` on, and `cut` more that were not captured.
    fn add(sent: &mut Option<Self>, seq: u32, len: usize, cut: usize, has_syn: bool) {
        // Acknowledgements that do not fit the SYN are those of an earlier connection.
        sent.take_if(|sent| has_syn && sent.captured.is_empty() && !sent.starts_at(seq));
        let sent = sent.get_or_insert(Self { span: seq.into()..seq.into(), captured: Vec::new(), has_syn });
        let start = sent.span.end + i64::from(seq.wrapping_sub(sent.span.end as u32).cast_signed());
        if (start - sent.span.end).abs() > MAX_JUMP || sent.has_syn && start < sent.span.start {
            return;
        }
        let end = start + len as i64;
        sent.has_syn |= has_syn;
        sent.span = sent.span.start.min(start)..sent.span.end.max(end + cut as i64);
        sent.capture(start..end);
    }

    fn capture(&mut self, mut new: Range<i64>) {
        if let Some(last) = self.captured.last_mut().filter(|last| last.end == new.start) {
            last.end = new.end;
        } else if !new.is_empty() && self.captured.len() <= MAX_GAPS {
            let first = self.captured.partition_point(|known| known.end < new.start);
            let end = self.captured.partition_point(|known| known.start <= new.end);
            for touched in self.captured.drain(first..end) {
                new = new.start.min(touched.start)..new.end.max(touched.end);
            }
            self.captured.insert(first, new);
        }
    }

    /// Adds a part, in the last lap in which it can begin.
    fn join(&mut self, part: &Self) {
        let shift = (self.span.end + MAX_JUMP - part.span.start).div_euclid(LAP) * LAP;
        self.has_syn |= part.has_syn;
        self.span = self.span.start.min(part.span.start + shift)..self.span.end.max(part.span.end + shift);
        part.captured.iter().for_each(|range| self.capture(range.start + shift..range.end + shift));
    }

    fn distance(&self, number: u32) -> i64 {
        let ahead = i64::from(number.wrapping_sub(self.span.start as u32));
        (self.span.start + ahead - self.span.end).clamp(0, LAP - ahead)
    }

    /// Returns true if a SYN with this number is its start. Its acknowledgement may have been captured first.
    fn starts_at(&self, seq: u32) -> bool {
        (self.span.start as u32).wrapping_sub(seq) <= u32::from(!self.has_syn)
    }

    /// Returns `other` in the lap of this direction, if the two touch, and neither begins before the other's SYN.
    fn align(&self, other: &Self) -> Option<Self> {
        let inside = self.span.start + (other.span.start - self.span.start).rem_euclid(LAP);
        let start = if inside <= self.span.end { inside } else { inside - LAP };
        let shift = start - other.span.start;
        let shifted = |range: &Range<i64>| range.start + shift..range.end + shift;
        let is_before_syn = if start < self.span.start { self.has_syn } else { other.has_syn };
        if other.span.end + shift < self.span.start || is_before_syn && start != self.span.start {
            return None;
        }
        // After too many gaps, it may have any of the bytes.
        let is_known = other.captured.len() <= MAX_GAPS;
        let captured = if is_known { &other.captured[..] } else { std::slice::from_ref(&other.span) };
        Some(Self { span: shifted(&other.span), captured: captured.iter().map(shifted).collect(), ..*other })
    }

    /// Returns how many numbers after its start only a copy has, which is [aligned](Self::align).
    fn lacking(&self, copy: &Self) -> u64 {
        let lacking = copy.captured.iter().map(|part| {
            let start = part.start.max(self.span.start);
            let common = |own: &Range<i64>| (own.end.min(part.end) - own.start.max(start)).max(0);
            common(part) - self.captured.iter().map(common).sum::<i64>()
        });
        lacking.sum::<i64>().max(copy.span.end - self.span.end).unsigned_abs()
    }
}
