//! Failed sends whose receipts were dropped, before or after the failure.

use std::sync::{Arc, Weak};
use std::time::Duration;

use tokio::time::Instant;

use crate::PutError;
use crate::losses::Cause;
use crate::session::Session;
use crate::shared::Shared;

/// The time without a log line after which the next failure is always logged.
const QUIET: Duration = Duration::from_secs(10);

/// The result of a failed send, with all that is needed to report it if nobody takes it from the receipt.
#[derive(Debug)]
pub(crate) struct Failure {
    pub(crate) error: PutError,
    pub(crate) uri: Arc<str>,
    /// True if the client gave the message up, and has not counted that yet.
    pub(crate) fails_drain: bool,
    pub(crate) client: Weak<Shared>,
}

#[derive(Default)]
pub(crate) struct Unheard {
    total: u64,
    logged_at: Option<Instant>,
}

impl Session {
    pub(crate) fn report_unheard(&mut self, failure: Failure) {
        let Failure { error, uri, fails_drain, .. } = failure;
        self.losses.gave_up(fails_drain.into(), Cause::Unheard);
        let unheard = &mut self.unheard;
        unheard.total += 1;
        let total = unheard.total;
        if total.is_power_of_two() || unheard.logged_at.is_none_or(|at| at.elapsed() >= QUIET) {
            unheard.logged_at = Some(Instant::now());
            self.log.push(Box::new(move |client| {
                tracing::warn!(client, uri = &*uri, %error, total, "a send failed, and its receipt was dropped");
            }));
        }
    }
}
