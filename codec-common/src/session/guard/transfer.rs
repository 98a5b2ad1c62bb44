//! Tells a client whether an overdue answer may still be in line after a slow transfer.
//!
//! A request waits after the client's earlier messages, and its answer after the server's deliveries. On a slow link, that
//! can take minutes although nothing is wrong, so the client must not give up its subscription. But moving bytes alone are
//! no reason to wait: another queue can be busy forever, and the request may be lost.
//!
//! Only a round trip tells the two apart. So when the request times out, the client sends a *probe*: any request that the
//! server answers at once. The probe's answer takes the same line, so the earlier request is lost if that answer comes first.

use core::time::Duration;

/// What a client has seen of the line of one connection.
#[derive(Debug)]
pub(super) struct Transfer {
    /// The last time at which a delivery, a part of a frame, or in Fila an answer arrived.
    downloaded_at: Option<Duration>,
    /// The last time at which the server took a part of a write. It can be after the session's time.
    uploaded_at: Option<Duration>,
    /// The highest number of a probe that the server has answered. Numbers rise with each probe, and start at 1.
    answered_probe: u64,
}

/// The number of the first probe after the timeout of a request. Each request starts with the default.
#[derive(Clone, Copy, Debug, Default)]
pub struct FirstProbe(Option<u64>);

impl Transfer {
    pub(super) const NONE: Self = Self { downloaded_at: None, uploaded_at: None, answered_probe: 0 };

    #[inline]
    pub(super) const fn downloaded(&mut self, now: Duration) {
        self.downloaded_at = Some(now);
    }

    #[inline]
    pub(super) const fn uploaded(&mut self, now: Duration) {
        self.uploaded_at = Some(now);
    }

    #[inline]
    pub(super) fn probe_answered(&mut self, number: u64) {
        self.answered_probe = self.answered_probe.max(number);
    }

    pub(super) fn time_left(
        &mut self,
        first: &mut FirstProbe,
        next_probe: u64,
        timeout: Duration,
        now: Duration,
    ) -> Option<Duration> {
        if first.0.is_some_and(|first| self.answered_probe >= first) {
            return None;
        }
        first.0.get_or_insert(next_probe);
        // A probe that was not sent yet has no answer. A higher number is from before the ids wrapped, or invented.
        self.answered_probe = self.answered_probe.min(next_probe.saturating_sub(1));
        let moved_at = self.downloaded_at.max(self.uploaded_at)?;
        let left = timeout.saturating_sub(now.saturating_sub(moved_at));
        (!left.is_zero()).then_some(left)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TIMEOUT: Duration = Duration::from_secs(30);

    /// Lets a delivery arrive, and returns true if the request may wait on.
    fn waits(transfer: &mut Transfer, first: &mut FirstProbe, next_probe: u64) -> bool {
        transfer.downloaded(Duration::ZERO);
        transfer.time_left(first, next_probe, TIMEOUT, Duration::ZERO).is_some()
    }

    #[test]
    fn only_the_answer_to_a_later_probe_ends_the_wait() {
        let mut transfer = Transfer::NONE;
        let mut first = FirstProbe::default();
        assert!(waits(&mut transfer, &mut first, 5));
        transfer.probe_answered(4);
        assert!(waits(&mut transfer, &mut first, 6));
        transfer.probe_answered(5);
        assert!(!waits(&mut transfer, &mut first, 7));
    }

    #[test]
    fn an_answer_from_before_the_ids_wrapped_ends_no_wait() {
        let mut transfer = Transfer::NONE;
        let mut first = FirstProbe::default();
        transfer.probe_answered(1 << 30);
        assert!(waits(&mut transfer, &mut first, 1) && waits(&mut transfer, &mut first, 2));
    }
}
