//! When the client tries to connect again: at once within a round of its addresses, and after a backoff between rounds.

use std::time::Duration;

use bmq_codec::schema::StatusCategory;

use crate::{Error, Options};

pub(crate) struct Attempts {
    addresses: usize,
    /// The number of addresses that the current round has yet to try.
    untried: usize,
    pub(crate) has_logged_in: bool,
    /// The failed rounds since the last login.
    failures: u32,
    /// The waits since a connection last worked. A broker may accept each login, and then close.
    waits: u32,
}

impl Attempts {
    pub(crate) const fn new(addresses: usize) -> Self {
        Self { addresses, untried: addresses - 1, has_logged_in: false, failures: 0, waits: 0 }
    }

    pub(crate) const fn logged_in(&mut self) {
        self.has_logged_in = true;
        self.failures = 0;
    }

    pub(crate) const fn reset_backoff(&mut self) {
        self.waits = 0;
    }

    /// Starts a round after a connection that has worked for some time. If the client `stays`, the round begins with the
    /// same address. A single address waits for the backoff either way.
    pub(crate) const fn start_round(&mut self, stays: bool) {
        self.reset_backoff();
        self.untried = if stays && self.addresses > 1 { self.addresses } else { self.addresses - 1 };
    }

    /// Starts a round that ends with the node that the client leaves. So leaving never costs it its last node.
    pub(crate) const fn start_search(&mut self) {
        self.reset_backoff();
        self.untried = self.addresses;
    }

    /// Returns the wait before the next attempt; `None` to give up.
    pub(crate) fn next(&mut self, error: &Error, is_searching: bool, options: &Options) -> Option<Duration> {
        let is_first_round = self.failures == 0 && (is_searching || !self.has_logged_in);
        let is_free = is_first_round && self.untried > 0;
        if !is_free && !self.may_retry(error, options) {
            return None;
        }
        if self.untried > 0 {
            self.untried -= 1;
            return Some(Duration::ZERO);
        }
        let delay = options.delay(self.waits);
        self.untried = self.addresses - 1;
        self.failures = self.failures.saturating_add(1);
        self.waits = self.waits.saturating_add(1);
        Some(delay)
    }

    fn may_retry(&self, error: &Error, options: &Options) -> bool {
        // Wrong credentials at the start are a mistake that waiting does not correct.
        let is_refused =
            matches!(error, Error::Login(refusal) if refusal.category != StatusCategory::E_NOT_READY);
        let is_allowed = |max| self.failures < max || (max > 0 && self.untried > 0);
        (self.has_logged_in || (options.retries_first_connection && !is_refused))
            && options.max_reconnects.is_none_or(is_allowed)
    }
}
