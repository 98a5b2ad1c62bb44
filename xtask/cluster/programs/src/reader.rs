//! What a client is to the broker as a reader, which decides where a replica puts the jobs of another.

use crate::program::{Call, Wish};

#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub enum Reader {
    /// The queue is closed, or open only for writing.
    #[default]
    None,
    /// As `None`, but the first receive subscribes.
    Unused,
    /// The queue is open for reading, without a subscription.
    Idle,
    Subscribed,
}

impl Reader {
    /// Returns the state after a call that has worked, and has left the queue open.
    pub fn after(self, call: Call, has_consumer: bool) -> Self {
        match (call, call.wish()) {
            (Call::Open, _) => Self::Unused,
            (Call::Receive, _) if self == Self::Unused => Self::Subscribed,
            (Call::ConsumerWith(Wish::Nothing), _) => Self::Idle,
            (_, Some(Wish::Nothing)) => self.unsubscribed(),
            (_, Some(_)) => Self::Subscribed,
            _ if has_consumer => self,
            _ => self.unsubscribed(),
        }
    }

    pub fn reads(self) -> bool {
        matches!(self, Self::Idle | Self::Subscribed)
    }

    fn unsubscribed(self) -> Self {
        if self.reads() { Self::Idle } else { Self::None }
    }
}
