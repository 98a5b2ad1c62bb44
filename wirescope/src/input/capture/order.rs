//! Keeps the two directions of a connection in order while one of them waits for a missing segment. Otherwise
//! the other one would run ahead, and responses would precede their requests.

use super::tcp::Take;
use crate::Direction;
use crate::input::stream::Part;
use crate::time::Time;
use std::collections::VecDeque;

/// A part of a stream that is not passed on yet.
struct Held {
    bytes: Vec<u8>,
    gap: Option<u64>,
    time: Option<Time>,
    /// The number of the packet that brought it.
    packet: u64,
}

/// The parts of both directions that wait.
#[derive(Default)]
pub(super) struct Order {
    held: [VecDeque<Held>; 2],
    cost: usize,
}

impl Order {
    /// Returns the memory used.
    pub(super) const fn cost(&self) -> usize {
        self.cost
    }

    pub(super) fn hold(&mut self, direction: Direction, part: Part<'_>, time: Option<Time>, packet: u64) {
        let (bytes, gap) = match part {
            Part::Bytes(bytes) => (bytes.to_vec(), None),
            Part::Gap(len) => (Vec::new(), Some(len)),
        };
        self.cost += bytes.len() + size_of::<Held>();
        self.held[direction as usize].push_back(Held { bytes, gap, time, packet });
    }

    /// Passes on the parts that arrived before a packet, in the order of their arrival.
    pub(super) fn release(&mut self, before: u64, take: Take<'_>) {
        while self.cost > 0 {
            let [client, server] =
                self.held.each_ref().map(|held| held.front().map_or(u64::MAX, |held| held.packet));
            let direction = Direction::ALL[usize::from(server < client)];
            if client.min(server) >= before {
                return;
            }
            let Some(held) = self.held[direction as usize].pop_front() else { return };
            self.cost -= held.bytes.len() + size_of::<Held>();
            take(direction, held.gap.map_or(Part::Bytes(&held.bytes), Part::Gap), held.time);
        }
    }
}
