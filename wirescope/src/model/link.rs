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
    /// The end of the captures that contain it, once that is known.
    pub(crate) seen_until: Option<Time>,
}

/// The first FIN or RST of a connection.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Ending {
    pub(crate) by: Direction,
    pub(crate) is_reset: bool,
    pub(crate) time: Option<Time>,
}
