//! A program: the calls of up to three clients on one queue.

use std::fmt;

/// The number of clients. Each has a lower priority than the one before, so that the broker has no choice between them.
pub const USERS: usize = 3;

#[derive(Debug)]
pub struct Program {
    /// A domain of BlazingMQ's sample configuration, without `bmq.test.`.
    pub domain: &'static str,
    /// True for each client that uses the other node.
    pub is_far: [bool; USERS],
    pub setup: Setup,
    /// True if no time passes between the calls. The results then depend on chance.
    pub is_hasty: bool,
    /// True if a consumer at the other node must get each broadcast.
    pub has_witness: bool,
    pub steps: Vec<Step>,
}

impl Program {
    pub fn is_fanout(&self) -> bool {
        self.domain.contains("fanout")
    }

    pub fn is_broadcast(&self) -> bool {
        self.domain.contains("broadcast")
    }
}

/// The `Options` of all clients.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub enum Setup {
    #[default]
    Defaults,
    Compresses,
    /// Compresses, and cannot inflate a long message, which is then `Error::Unreadable`.
    InflatesLittle,
    /// Has room for only one unacknowledged message.
    HasLittleRoom,
    /// Has the `send_timeout` and the `stall_timeout` that the documents advise.
    HasTimeouts,
    SharesRuntime,
}

#[derive(Clone, Copy)]
pub struct Step {
    pub user: usize,
    pub call: Call,
}

impl fmt::Debug for Step {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{:?}", self.user, self.call)
    }
}

/// A call uses the client's newest handle, or its oldest message.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Call {
    Open,
    OpenWith(Wish),
    CancelOpen,
    Producer,
    SharedProducer,
    Consumer,
    ConsumerWith(Wish),
    Send,
    /// Sends a payload that is long enough to be compressed.
    SendLong,
    /// Posts this many messages, with their number as the property `n`.
    Post(u8),
    TryPost,
    AwaitReceipts,
    Receive,
    Configure(Wish),
    CancelConfigure(Wish),
    Confirm,
    Discard,
    DropMessage,
    CloneConsumer,
    DropProducer,
    DropConsumer,
    CloseProducer,
    CloseConsumer,
    Flush,
    /// Breaks the connection.
    Cut,
    Drain,
    Close,
    DropClient,
}

impl Call {
    pub fn wish(self) -> Option<Wish> {
        match self {
            Self::OpenWith(wish)
            | Self::ConsumerWith(wish)
            | Self::Configure(wish)
            | Self::CancelConfigure(wish) => Some(wish),
            Self::Open | Self::Consumer => Some(Wish::All),
            _ => None,
        }
    }
}

/// The subscriptions of a consumer.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Wish {
    Nothing,
    All,
    /// All messages, with a window of 1.
    OneAtATime,
    /// The messages whose property `n` is even.
    Even,
}
