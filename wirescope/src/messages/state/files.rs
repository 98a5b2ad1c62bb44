//! Finds the time that the files of an input cover. Files that continue each other, as the parts that `tcpdump -C`
//! writes, count as one capture.
//!
//! A part may begin shortly before the earlier parts end. That overlap is limited to a tenth of the time that they cover, but the limit is
//! never below 1 ms or above 0.1 s. A file is the next part if one of these holds:
//!
//! - A connection continues in it, or is silent during it and continues in a later part.
//! - All its connections are new, and no earlier one is open.
//! - All its connections are new, it follows within a minute, and it seems to be of the same host: a known client address connects to the same server
//!   again, or the capture already has clients of several addresses at that server.

use super::clients::Clients;
use super::record::NEAR;
use crate::model::{CapturedFile, Period};
use std::collections::HashMap;
use std::net::{IpAddr, SocketAddr};

/// The bounds of the nanoseconds by which two parts may overlap, because tcpdump does not write packets strictly in
/// order of time.
const OVERLAP_NANOS: [u64; 2] = [1_000_000, 100_000_000];

/// The longest pause between two parts while a connection is open and silent. After a longer one, the file is taken
/// for a new capture: the connection may have gone on and ended between the two.
const PAUSE_NANOS: u64 = 60_000_000_000;

/// One file, or several that continue each other.
struct Capture {
    period: Period,
    /// True if a connection has its last bytes here, and stays open.
    has_open: bool,
    /// The files in which its connections continue.
    next: Vec<usize>,
    /// The address of the clients of each server, or `None` if they have several.
    client_of: HashMap<SocketAddr, Option<IpAddr>>,
}

/// The connections that have their first packet or their last bytes in a file.
#[derive(Clone, Default)]
struct Connections {
    /// True if one is older than the file.
    has_late: bool,
    /// True if one has its last bytes here, and stays open.
    has_open: bool,
    /// The client and the server of those that begin here.
    ends: Vec<[SocketAddr; 2]>,
}

/// The evidence that a file is the next part of a capture, from weak to strong.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Evidence {
    /// The open connections are silent from here on, but the file follows soon and seems to be of the same host.
    SameHost,
    /// No connection is open between them, as with clients that connect for each message.
    Idle,
    /// A connection is silent during the file, and continues after it.
    Enclosed,
    Continued,
}

fn precedes(earlier: Period, later: Period) -> bool {
    // Short files of two hosts can overlap by little time and still cover the same period.
    let [least, most] = OVERLAP_NANOS;
    let overlap = (earlier.until.since(earlier.from) / 10).clamp(least, most);
    earlier.until.since(later.from) <= overlap && earlier.until <= later.until
}

impl Capture {
    /// Returns `None` if a file is that of another host.
    fn evidence_for(&self, files: &[CapturedFile], file: usize, own: &Connections) -> Option<Evidence> {
        let period = files[file].period?;
        if !precedes(self.period, period) {
            return None;
        }
        match self.next.iter().copied().filter(|next| *next >= file).min() {
            Some(next) if next == file => Some(Evidence::Continued),
            Some(next) => precedes(period, files[next].period?).then_some(Evidence::Enclosed),
            None if own.has_late => None,
            None if !self.has_open => Some(Evidence::Idle),
            None => {
                let is_soon = period.from.since(self.period.until) <= PAUSE_NANOS;
                let fits = own.ends.is_empty() || own.ends.iter().any(|ends| self.would_see(*ends));
                (is_soon && fits).then_some(Evidence::SameHost)
            }
        }
    }

    /// Returns true if a connection passes the host of this capture. A client's host sees only its own connections,
    /// so a capture with clients of several addresses is that of their server.
    fn would_see(&self, [client, server]: [SocketAddr; 2]) -> bool {
        self.client_of.get(&server).is_some_and(|only| only.is_none_or(|only| only == client.ip()))
    }

    fn add(&mut self, connections: &Connections) {
        self.has_open |= connections.has_open;
        for [client, server] in &connections.ends {
            let only = self.client_of.entry(*server).or_insert(Some(client.ip()));
            if *only != Some(client.ip()) {
                *only = None;
            }
        }
    }
}

impl Clients {
    /// Tells each connection for how long it was observed. `files` are in the order of their first packets.
    pub(crate) fn cover(&mut self, files: &[CapturedFile]) {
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
        let mut connections = vec![Connections::default(); files.len()];
        for client in &self.all {
            if let Some([first, last]) = client.coverage.ends_in
                && first.max(last) < files.len()
            {
                connections[first].has_late |= client.is_late;
                connections[first].ends.extend(client.ends);
                connections[last].has_open |= client.ending.is_none();
            }
        }
        let mut captures: Vec<Capture> = Vec::new();
        let mut positions = Vec::new();
        for (file, CapturedFile { period, next }) in files.iter().enumerate() {
            let Some(period) = *period else {
                positions.push(None);
                continue;
            };
            let own = &connections[file];
            let evidence = |at: usize| Some((captures[at].evidence_for(files, file, own)?, at));
            let best = (0..captures.len()).rev().take(NEAR).filter_map(evidence).max();
            let position = best.map_or(captures.len(), |(_, at)| at);
            if position == captures.len() {
                captures.push(Capture {
                    period,
                    has_open: false,
                    next: Vec::new(),
                    client_of: HashMap::new(),
                });
            }
            let capture = &mut captures[position];
            capture.period.until = period.until;
            capture.add(own);
            capture.next.retain(|next| *next > file);
            capture.next.extend(next);
            positions.push(Some(position));
        }
        positions.into_iter().map(|position| Some(captures[position?].period)).collect()
    }

    /// Returns the time that all captures cover, unless there is only one. It is empty if `from` is after `until`.
    /// A capture does not count if it only repeats the bytes of another, or contains no connection to a broker.
    pub(crate) fn common_period(&self) -> Option<Period> {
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
