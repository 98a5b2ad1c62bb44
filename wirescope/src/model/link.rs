//! The facts about a connection that its frames do not contain.

use super::Direction;
use crate::time::Time;
use std::net::SocketAddr;

/// A connection of a known protocol.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Link {
    pub(crate) conn: u64,
    /// The client and the server.
    pub(crate) ends: [SocketAddr; 2],
    pub(crate) is_server_guessed: bool,
    /// For each direction, whether any packet was captured, even one without data.
    pub(crate) is_seen: [bool; 2],
    pub(crate) ending: Option<Ending>,
    pub(crate) coverage: Coverage,
}

/// The captures that contain a connection.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Coverage {
    /// The start of the first one, and the end of the last one once that is known.
    pub(crate) from: Option<Time>,
    pub(crate) until: Option<Time>,
    /// A bit for each. Only the rotated files of one host are so many that they share bits.
    pub(crate) files: u64,
}

impl Coverage {
    pub(crate) fn add_file(&mut self, file: usize, start: Option<Time>) {
        self.from = self.from.or(start);
        self.files |= 1 << (file % 64);
    }
}

/// The first FIN or RST of a connection.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Ending {
    pub(crate) by: Direction,
    pub(crate) is_reset: bool,
    pub(crate) time: Option<Time>,
}
