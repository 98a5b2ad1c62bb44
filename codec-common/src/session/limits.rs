//! Limits on what a peer can make a session store.

use core::time::Duration;

crate::limits::limits! {
    /// Limits on the memory and the time that a peer can take from a session.
    ///
    /// Every session accepts them with [`set_limits`](super::Session::set_limits). No handshake raises them.
    /// If the protocol or the session's settings have a lower limit, that one applies. Until a client is
    /// logged in, a server accepts at most 128 KiB in a frame and keeps at most 1 MiB of answers.
    ///
    /// ```
    /// use codec_common::session::SessionLimits;
    /// use core::time::Duration;
    ///
    /// const SMALL: SessionLimits = SessionLimits::new()
    ///     .with_max_frame(1 << 20)
    ///     .with_max_message(1 << 20)
    ///     .with_input_timeout(Duration::from_secs(30));
    /// assert_eq!(SMALL.max_requests(), 100_000);
    /// ```
    SessionLimits;

    /// The maximum length of a received frame or event. A longer one ends the session before it is stored. By
    /// default, only the limit of the protocol applies.
    max_frame, with_max_frame: usize = usize::MAX;

    /// The maximum length of a message as it is transmitted: the payload in BlazingMQ, the body of an operation
    /// in Fila, and the JSON text in MessageX. Default 64 MiB.
    max_message, with_max_message: usize = 64 << 20;

    /// The maximum length of a compressed message that the session itself inflates. Default 64 MiB.
    max_inflated, with_max_inflated: usize = 64 << 20;

    /// The maximum nesting of values in a message. By default, only the limit of the protocol applies.
    max_depth, with_max_depth: usize = usize::MAX;

    /// The maximum number of received bytes that wait after the current frame, and of those in Fila's
    /// unfinished operations. Default 128 MiB.
    max_buffered, with_max_buffered: usize = 128 << 20;

    /// The maximum number of bytes that wait for `transmit`. A server ends the session if it has to read while
    /// more are waiting. A client is full. Default 256 MiB.
    max_unsent, with_max_unsent: usize = 256 << 20;

    /// The maximum number of requests that wait for an answer. A server refuses further ones, and a client is
    /// full. Messages can still be settled. Default 100,000. The BlazingMQ and MessageX clients accept more
    /// messages than that unless you change the limit.
    max_requests, with_max_requests: usize = 100_000;

    /// The maximum number of subscriptions of a connection, and that of its open queues. Further ones are
    /// refused. Default 250,000.
    max_subscriptions, with_max_subscriptions: usize = 250_000;

    /// The time within which a peer must finish a frame or an operation that it has begun. Time in which this
    /// side does not read is not counted. 0 means forever. Default 10 minutes.
    input_timeout, with_input_timeout: Duration = Duration::from_secs(600);
}
