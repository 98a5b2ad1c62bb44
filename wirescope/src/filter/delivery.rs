//! Applies conditions on a consumer and on an outcome to the same delivery of a message.
//!
//! Each condition is evaluated once, to the deliveries that satisfy it. An `and` then compares these sets.

use super::compare::{self, Form};
use super::resolve::{Condition, Resolved};
use super::{Path, Step};
use serde_json::Value;

/// The outcome of a delivery, and the members that name its consumer.
const MEMBERS: [&str; 5] = ["outcome", "conn", "app", "address", "process"];

/// A set of [`MEMBERS`], with a bit for each index.
type Members = u8;

const OUTCOME: Members = 1;

/// A condition that a message satisfies, with the deliveries that do.
pub(crate) struct Matched {
    members: Members,
    /// For each delivery, whether it satisfies the condition. `None` if only the producer does, which binds nothing.
    deliveries: Option<Vec<bool>>,
    /// True if its own parentheses have both a consumer and an outcome.
    is_paired: bool,
}

impl Matched {
    /// Creates the result of a condition on one of [`MEMBERS`].
    pub(crate) fn new(member: &str, deliveries: Vec<bool>) -> Self {
        let deliveries = deliveries.contains(&true).then_some(deliveries);
        Self { members: bit(member), deliveries, is_paired: false }
    }

    fn has(&self, delivery: usize) -> bool {
        self.deliveries.as_ref().is_some_and(|all| all.get(delivery) == Some(&true))
    }

    /// Returns true if it restricts the deliveries by one of these members.
    fn binds(&self, members: Members) -> bool {
        self.deliveries.is_some() && self.members & members != 0
    }
}

/// A message under test.
pub(super) struct Subject<'s> {
    /// Tests the message as a whole.
    pub(super) test: &'s dyn Fn(&Path, &Condition) -> bool,
    /// Returns the deliveries of its row.
    pub(super) deliveries: &'s dyn Fn() -> &'s [Value],
    /// Returns the producer of its row, or `null`.
    pub(super) producer: &'s dyn Fn() -> &'s Value,
}

impl Subject<'_> {
    /// Returns true if the message satisfies a filter. `found` has the conditions that `and` joins with it.
    pub(super) fn satisfies(&self, filter: &Resolved, mut found: Vec<Matched>) -> bool {
        match filter {
            Resolved::Not(part) => !self.satisfies(part, Vec::new()),
            // Without other conditions, the first true part decides.
            Resolved::Or(parts) if found.is_empty() => {
                parts.iter().any(|part| self.satisfies(part, Vec::new()))
            }
            _ => self.collect(filter, &mut found) && self.pair(&mut found),
        }
    }

    /// Returns true if the message satisfies a part of a filter, and adds its conditions on deliveries to `found`.
    fn collect(&self, filter: &Resolved, found: &mut Vec<Matched>) -> bool {
        match filter {
            Resolved::Not(_) => self.satisfies(filter, Vec::new()),
            Resolved::And(parts) => {
                let start = found.len();
                parts.iter().all(|part| self.collect(part, found)) && self.pair(&mut found[start..])
            }
            Resolved::Or(parts) => self.collect_any(parts, members(filter), found),
            Resolved::Test(path, condition) => {
                let Some(name) = member(path) else { return (self.test)(path, condition) };
                let holds =
                    |one: &Value| one.get(name).is_some_and(|own| compare::any(own, Form::Text, condition));
                let matched = Matched::new(name, (self.deliveries)().iter().map(holds).collect());
                let is_true =
                    matched.deliveries.is_some() || path.steps.is_empty() && holds((self.producer)());
                found.push(matched);
                is_true
            }
        }
    }

    /// Does the same as [`collect`](Self::collect) for the parts of an `or`, which count as one condition.
    fn collect_any(&self, parts: &[Resolved], members: Members, found: &mut Vec<Matched>) -> bool {
        let mut any = Matched { members, deliveries: None, is_paired: true };
        let mut is_true = false;
        let mut own = Vec::new();
        for part in parts {
            own.clear();
            if !self.collect(part, &mut own) {
                continue;
            }
            // This part is true of the whole message, as a condition on `fate` is.
            if own.is_empty() {
                return true;
            }
            is_true = true;
            any.is_paired &= own.iter().all(|one| one.is_paired);
            if own.iter().any(|one| one.deliveries.is_some()) {
                let all = any.deliveries.get_or_insert_with(|| vec![false; (self.deliveries)().len()]);
                for (delivery, holds) in all.iter_mut().enumerate() {
                    *holds |= fits(&own, delivery);
                }
            }
        }
        found.push(any);
        is_true
    }

    /// Returns true if each condition on an outcome shares a delivery with each one on a consumer.
    fn pair(&self, joined: &mut [Matched]) -> bool {
        let members = joined.iter().fold(0, |all, one| all | one.members);
        if members & OUTCOME == 0 || members == OUTCOME {
            return true;
        }
        let fitting: Vec<_> = (0..(self.deliveries)().len()).map(|one| fits(joined, one)).collect();
        for outcome in joined.iter().filter(|one| one.binds(OUTCOME)) {
            for consumer in joined.iter().filter(|one| one.binds(!OUTCOME)) {
                // `(app = a and outcome = confirmed) and (app = b and outcome = rejected)` asks for two deliveries.
                let is_apart = outcome.is_paired && consumer.is_paired || std::ptr::eq(outcome, consumer);
                let is_shared = |one: usize| fitting[one] && outcome.has(one) && consumer.has(one);
                if !is_apart && !(0..fitting.len()).any(is_shared) {
                    return false;
                }
            }
        }
        for one in joined {
            one.is_paired = true;
        }
        true
    }
}

/// Returns true if a delivery satisfies a condition on each member that is tested. So `conn` and `app` name one consumer,
/// but `app = a and app = b` can name two.
fn fits(joined: &[Matched], delivery: usize) -> bool {
    let mut tested = 0;
    let mut satisfied = 0;
    for one in joined.iter().filter(|one| one.deliveries.is_some()) {
        tested |= one.members;
        if one.has(delivery) {
            satisfied |= one.members;
        }
    }
    satisfied == tested
}

/// Returns the one of [`MEMBERS`] that a path names in all deliveries.
fn member(path: &Path) -> Option<&str> {
    let name = match &path.steps[..] {
        [] if !path.anchored => &path.first,
        [Step::Name(name)] | [Step::Each, Step::Name(name)] if path.first == "deliveries" => name,
        _ => return None,
    };
    (bit(name) != 0).then_some(name)
}

fn bit(member: &str) -> Members {
    MEMBERS.iter().position(|known| *known == member).map_or(0, |index| 1 << index)
}

/// Returns the members that a filter tests outside of `not`.
fn members(filter: &Resolved) -> Members {
    match filter {
        Resolved::Or(parts) | Resolved::And(parts) => parts.iter().fold(0, |all, part| all | members(part)),
        Resolved::Not(_) => 0,
        Resolved::Test(path, _) => member(path).map_or(0, bit),
    }
}
