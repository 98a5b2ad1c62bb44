//! Statistics of an input: by type, queue, error and connection.
//!
//! [`Stats`] counts lines. [`Session::count`](crate::Session::count) gives the same results several times as
//! fast, because it creates no lines.

mod count;
mod keys;
mod queue;
mod report;
mod table;

pub use crate::pairing::spread::Spread;

use crate::Direction;
use crate::model::Period;
use crate::pairing::Pairing;
use crate::pairing::spread::Extent;
use crate::protocol::Protocol;
use keys::Keys;
use queue::Rows;
use std::collections::BTreeMap;

/// The maximum number of directions of connections that are counted separately.
const CONNECTIONS: usize = 10_000;

/// The type of frames that cannot be decoded.
const UNREADABLE: &str = "unreadable";

/// Statistics of an input. Their memory is limited.
///
/// ```
/// use wirescope::{Options, Stream, protocol::Protocol, stats::Stats};
/// let mut stats = Stats::new();
/// let mut stream = Stream::new(Protocol::Bmq, &Options::default());
/// stream.feed(&[0, 0, 0, 8, 0x4B, 2, 0, 0].repeat(3), &mut |line| stats.line(&line));
/// assert_eq!(stats.frames(), 3);
/// assert_eq!(stats.json()["types"][0]["type"], "HEARTBEAT_REQ");
/// ```
#[derive(Clone, Debug, Default)]
pub struct Stats {
    frames: u64,
    bytes: u64,
    /// Errors outside of frames, and the bytes that belong to no frame.
    unframed: u64,
    unread: u64,
    messages: u64,
    payloads: Extent,
    errors: u64,
    findings: u64,
    types: [Keys<Kind>; Protocol::ALL.len()],
    queues: Rows,
    /// The reasons of errors, prefixed with their layer, and of findings.
    reasons: [Keys<u64>; 2],
    connections: BTreeMap<(Option<u64>, Option<Direction>), Connection>,
    period: Option<Period>,
    pairing: Pairing,
}

/// Counts for one type of frame.
#[derive(Clone, Debug, Default)]
struct Kind {
    sizes: Spread,
    messages: u64,
    payloads: Extent,
    errors: u64,
    findings: u64,
    /// The names in frames or messages of this type: commands and statuses.
    names: Keys<u64>,
}

/// Counts for one direction of a connection.
#[derive(Clone, Debug, Default, PartialEq)]
struct Connection {
    protocols: Vec<Protocol>,
    frames: u64,
    bytes: u64,
    messages: u64,
    errors: u64,
    findings: u64,
}

impl Stats {
    /// Creates empty statistics.
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    /// Returns the number of complete frames, including malformed ones.
    #[must_use]
    pub const fn frames(&self) -> u64 {
        self.frames
    }

    /// Returns the number of complete frames and of errors outside of frames.
    #[must_use]
    pub const fn lines(&self) -> u64 {
        self.frames + self.unframed
    }

    /// Returns the number of errors: malformed frames, and streams that end unexpectedly.
    #[must_use]
    pub const fn errors(&self) -> u64 {
        self.errors
    }

    /// Returns the number of findings.
    #[must_use]
    pub const fn findings(&self) -> u64 {
        self.findings
    }

    /// Returns the requests and responses.
    #[must_use]
    pub const fn pairing(&self) -> &Pairing {
        &self.pairing
    }

    /// Returns the requests and responses, to pair frames that are not counted.
    pub const fn pairing_mut(&mut self) -> &mut Pairing {
        &mut self.pairing
    }

    /// Returns the counts of a direction. If there are too many, the rest share one entry without connection
    /// and direction.
    fn connection(&mut self, conn: Option<u64>, dir: Option<Direction>) -> &mut Connection {
        let full = self.connections.len() >= CONNECTIONS && !self.connections.contains_key(&(conn, dir));
        self.connections.entry(if full { (None, None) } else { (conn, dir) }).or_default()
    }
}
