//! What the bytes on the network prove, whatever the sessions say.

use std::collections::VecDeque;

use super::network::Network;

#[derive(Default)]
pub struct Evidence {
    /// True if no socket fails or is replaced.
    pub has_one_socket: bool,
    /// True after the server's `close`.
    pub is_closed: bool,
    /// The messages that the server's application has yet to answer.
    pub unanswered: VecDeque<u32>,
    /// The messages whose answer or delivery is in the server's session.
    unsent: Vec<u32>,
    /// Those that it has offered, each with an offset in the stream by which it ends.
    on_the_way: VecDeque<(usize, u32)>,
    /// Those that the client has read completely.
    pub arrived: Vec<u32>,
    /// The messages that the client has settled since it last finished a transmission.
    pub unwritten_settlements: Vec<u32>,
    transmissions: usize,
}

impl Evidence {
    pub fn answered(&mut self, is_sent: bool) {
        let number = self.unanswered.pop_front();
        if is_sent {
            self.unsent.extend(number);
        }
    }

    pub fn sent(&mut self, number: u32) {
        self.unsent.push(number);
    }

    /// Records that the server has offered all its bytes, which end at this offset.
    pub fn offered(&mut self, end: usize) {
        self.on_the_way.extend(self.unsent.drain(..).map(|number| (end, number)));
    }

    pub fn transferred(&mut self, network: &Network) {
        while let Some(&(end, number)) = self.on_the_way.front()
            && end <= network.down.read
        {
            self.on_the_way.pop_front();
            self.arrived.push(number);
        }
        if self.transmissions != network.up.transmissions {
            self.transmissions = network.up.transmissions;
            self.unwritten_settlements.clear();
        }
    }

    pub fn reconnected(&mut self) {
        self.is_closed = false;
        self.unanswered.clear();
        self.unsent.clear();
        self.on_the_way.clear();
        self.transmissions = 0;
    }
}
