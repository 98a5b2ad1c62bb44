//! Finds the time that the files of an input cover. Files that continue each other, as the parts that `tcpdump -C`
//! writes, count as one capture.

use super::clients::Clients;
use super::record::NEAR;
use crate::model::{CapturedFile, Period};

/// The nanoseconds by which two parts may overlap, because tcpdump does not write packets strictly in order of time.
const OVERLAP_NANOS: u64 = 1_000_000;

/// One file, or several that continue each other.
struct Capture {
    period: Period,
    /// True if a connection has its last bytes here, and stays open.
    has_open: bool,
    /// The files in which its connections continue.
    next: Vec<usize>,
}

/// The evidence that a file is the next part of a capture, from weak to strong.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Evidence {
    /// No connection is open between them, as with clients that connect for each message.
    Idle,
    /// A connection is silent during the file, and continues after it.
    Enclosed,
    Continued,
}

fn precedes(earlier: Period, later: Period) -> bool {
    earlier.until.since(later.from) <= OVERLAP_NANOS && earlier.until <= later.until
}

impl Capture {
    /// Returns `None` if a file is that of another host. It `has_late` if a connection is older than the file.
    fn evidence_for(&self, files: &[CapturedFile], file: usize, has_late: bool) -> Option<Evidence> {
        let period = files[file].period?;
        if !precedes(self.period, period) {
            return None;
        }
        match self.next.iter().copied().filter(|next| *next >= file).min() {
            Some(next) if next == file => Some(Evidence::Continued),
            Some(next) => precedes(period, files[next].period?).then_some(Evidence::Enclosed),
            None => (!self.has_open && !has_late).then_some(Evidence::Idle),
        }
    }
}

impl Clients {
    /// Tells each connection for how long it was observed. `files` are in the order of their first packets.
    pub(super) fn cover(&mut self, files: &[CapturedFile]) {
        let captures = self.captures(files);
        // An earlier part of the input, such as a dump, has its own files.
        for client in self.all.iter_mut().filter(|client| client.coverage.last_capture.is_none()) {
            let coverage = &mut client.coverage;
            let Some([first, last]) = coverage.ends_in else { continue };
            let capture = |file: usize| captures.get(file).copied().flatten();
            coverage.from = capture(first).map(|period| period.from);
            coverage.last_capture = capture(last);
        }
    }

    /// Returns the period of the capture that each file belongs to.
    fn captures(&self, files: &[CapturedFile]) -> Vec<Option<Period>> {
        let mut has_late = vec![false; files.len()];
        let mut has_open = vec![false; files.len()];
        for client in &self.all {
            if let Some([first, last]) = client.coverage.ends_in
                && first.max(last) < files.len()
            {
                has_late[first] |= client.is_late;
                has_open[last] |= client.ending.is_none();
            }
        }
        let mut captures: Vec<Capture> = Vec::new();
        let mut positions = Vec::new();
        for (file, CapturedFile { period, next }) in files.iter().enumerate() {
            let Some(period) = *period else {
                positions.push(None);
                continue;
            };
            let evidence = |at: usize| Some((captures[at].evidence_for(files, file, has_late[file])?, at));
            let best = (0..captures.len()).rev().take(NEAR).filter_map(evidence).max();
            let position = best.map_or(captures.len(), |(_, at)| at);
            if position == captures.len() {
                captures.push(Capture { period, has_open: false, next: Vec::new() });
            }
            let capture = &mut captures[position];
            capture.period.until = period.until;
            capture.has_open |= has_open[file];
            capture.next.retain(|next| *next > file);
            capture.next.extend(next);
            positions.push(Some(position));
        }
        positions.into_iter().map(|position| Some(captures[position?].period)).collect()
    }

    /// Returns the time that all captures cover, unless there is only one. It is empty if `from` is after `until`.
    /// A capture does not count if it only repeats the bytes of another, or contains no connection to a broker.
    pub(super) fn common_period(&self) -> Option<Period> {
        let originals = self.all.iter().filter(|client| !client.is_copy);
        let mut periods = originals.filter_map(|client| client.coverage.last_capture);
        let first = periods.next()?;
        let others = periods.filter(|period| *period != first);
        let common = |one: Period, other: Period| Period {
            from: one.from.max(other.from),
            until: one.until.min(other.until),
        };
        others.reduce(common).map(|others| common(first, others))
    }
}
