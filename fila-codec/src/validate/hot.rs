//! Rules for control messages, publishing and consuming.

use super::{Path, Problem, Report, Step, UNKNOWN, Validate, check_key, invalid};
use crate::message::{Consume, Handshake};
use crate::types::{ErrorCode, Throttle};

impl Validate for Handshake<'_> {
    fn problems(&self, report: Report<'_>) {
        if self.protocol_version == 0 {
            report(Problem {
                path: Path::field("protocol_version"),
                rule: "must be at least 1",
                code: ErrorCode::UnsupportedVersion,
            });
        }
    }
}

/// The time depends only on the length of the message: a name is looked up among the first 1,448 names.
impl Validate for Consume<'_> {
    fn problems(&self, report: Report<'_>) {
        // The long table takes 26 KB of stack, which a real request does not need.
        if self.throttles.len() <= 16 {
            check_throttles::<16>(self, report);
        } else {
            check_throttles::<1448>(self, report);
        }
    }
}

#[inline(never)]
fn check_throttles<const N: usize>(consume: &Consume<'_>, report: Report<'_>) {
    let mut names = Names { names: &mut [&[][..]; N], order: &mut [0; N], len: 0 };
    for (index, throttle) in consume.throttles.iter().enumerate() {
        let path = Path::item("throttles", index);
        check_throttle(&throttle, path, report);
        if !names.insert(throttle.name.as_bytes()) {
            report(Problem {
                path: path.then(Step::field("name")),
                rule: "is used twice",
                code: ErrorCode::InvalidThrottle,
            });
        }
    }
}

/// A set of names without an allocator. It is sorted, because a peer could make hashes collide.
struct Names<'t, 'a> {
    names: &'t mut [&'a [u8]],
    /// The indexes of the names, in the order of the names. They are cheaper to move than the names.
    order: &'t mut [u16],
    len: u16,
}

impl<'a> Names<'_, 'a> {
    /// Adds a name if there is room. Returns false if the set already contains it.
    fn insert(&mut self, name: &'a [u8]) -> bool {
        let len = usize::from(self.len);
        let order = self.order.get(..len).unwrap_or_default();
        let found = order.binary_search_by_key(&Some(name), |at| self.names.get(usize::from(*at)).copied());
        let Err(place) = found else { return false };
        if let Some(free) = self.names.get_mut(len)
            && let Some(later) = self.order.get_mut(place..=len)
        {
            // `rotate_right` and `copy_within` would link a panic.
            later.iter_mut().fold(self.len, |moved, slot| core::mem::replace(slot, moved));
            *free = name;
            self.len = self.len.saturating_add(1);
        }
        true
    }
}

fn check_throttle(throttle: &Throttle<'_>, path: Path, report: Report<'_>) {
    let mut problem = |path, rule| report(Problem { path, rule, code: ErrorCode::InvalidThrottle });
    if throttle.name.is_empty() {
        problem(path.then(Step::field("name")), "is empty");
    }
    if throttle.limits.is_empty() {
        problem(path.then(Step::field("limits")), "needs at least 1");
    }
    for (index, limit) in throttle.limits.iter().enumerate() {
        let path = path.then(Step::item("limits", index));
        if limit.max_deliveries == 0 {
            problem(path.then(Step::field("max_deliveries")), "is zero");
        }
        if limit.window_ms == 0 {
            problem(path.then(Step::field("window_ms")), "is zero");
        }
    }
    check_key(throttle.key, false, |part| path.then(Step::item("key", part)), report);
    if throttle.when_key_missing.name().is_none() {
        invalid(report, path.then(Step::field("when_key_missing")), UNKNOWN);
    }
}
