//! Stopping and continuing the deliveries.

use super::Output;

/// # Pausing deliveries
impl Output {
    /// Stops the deliveries of all consumers, also after a reconnect. Messages that are on their way still arrive,
    /// and you can settle all of them.
    ///
    /// The session sends `CANCEL` for each consumer, before the settlements that were not transmitted: each of those
    /// would bring another message. A `CONSUME` during the pause is sent and then cancelled, so it can bring one.
    /// Your own `CANCEL` of a paused consumer ends it, although the broker responds `ERR_CONSUMER_NOT_FOUND`.
    ///
    /// To [end cleanly](super#ending-cleanly), pause first. A pause [can cost one delivery](crate::manual#traps-of-the-broker), so
    /// declare queues with a `maxDeliveryCount` of at least 2.
    ///
    /// [`pause_reading`](Self::pause_reading) is different: it leaves the consumers alone and stops all reading, also of
    /// responses.
    pub fn pause(&mut self) {
        self.is_paused = true;
        self.consumers.set_stopping(true);
        self.proceed();
    }

    /// Ends a [pause](Self::pause). The consumers are restored as [after a reconnect](super#after-a-lost-connection).
    ///
    /// If the broker does not respond to that in time, or to the `CANCEL` of a pause, nobody knows whether the consumer
    /// exists. The connection then ends with [`Silent`](crate::session::Error::Silent), and a reconnect restores the consumer.
    /// The same happens if a pause [would overlap an overdue `CONSUME`](super#the-order-of-commands).
    pub fn resume(&mut self) {
        self.is_paused = false;
        self.consumers.set_stopping(self.has_disconnected);
        self.proceed();
    }

    /// Returns true from [`pause`](Self::pause) until [`resume`](Self::resume).
    /// [`pause_reading`](Self::pause_reading) does not change it.
    #[must_use]
    pub const fn is_paused(&self) -> bool {
        self.is_paused
    }

    /// Returns true if a [pause](Self::pause) has taken effect, so that no further message is on its way.
    ///
    /// No event tells that: ask when [`next_event`](crate::session::Connection::next_event) has returned `None`.
    #[must_use]
    pub fn is_drained(&self) -> bool {
        self.is_paused && (!self.link.is_up() || self.consumers.is_steady())
    }
}
