//! Compares the outcomes at a real node with those of mini-broker.
//!
//! The first difference decides, because later calls meet other messages. Only a receive can be excused.

use std::fmt;
use std::iter::zip;

use crate::program::{Call, Program, Step, USERS, Wish};
use crate::run::Trace;
use crate::user::Outcome;

/// The verdict on a program, from the best to the worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Verdict {
    Same,
    Hasty,
    OrderOfRedeliveries,
    SharedWindow,
    StopWithExpressions,
    Differs,
    Fault,
}

impl Verdict {
    pub fn is_failure(self) -> bool {
        self >= Self::Differs
    }
}

impl fmt::Display for Verdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Same => "the same results",
            Self::Hasty => "no pauses, so checked only for hangs and losses",
            Self::OrderOfRedeliveries => "excused: the order of redeliveries",
            Self::SharedWindow => "excused: a replica's consumers share one window",
            Self::StopWithExpressions => "excused: the stop with expressions",
            Self::Differs => "FAILED: other results",
            Self::Fault => "FAILED: a hang or a loss",
        })
    }
}

pub fn compare(program: &Program, reference: &Trace, real: &Trace, is_at_replica: [bool; USERS]) -> Verdict {
    if !reference.faults.is_empty() || !real.faults.is_empty() {
        return Verdict::Fault;
    }
    if program.is_hasty {
        return Verdict::Hasty;
    }
    let Some(index) = zip(&reference.outcomes, &real.outcomes).position(|(a, b)| a != b) else {
        return Verdict::Same;
    };
    // A broadcast queue has neither redeliveries nor a window.
    if program.is_broadcast() || program.steps.get(index).is_none_or(|step| step.call != Call::Receive) {
        return Verdict::Differs;
    }
    let has_worked =
        |(_, outcome): &(&Step, &Outcome)| !matches!(outcome, Outcome::Skipped | Outcome::Failed(_));
    let earlier: Vec<&Step> =
        zip(&program.steps[..index], &real.outcomes).filter(has_worked).map(|(step, _)| step).collect();
    let has_narrow_window = |user: usize| {
        let last_wish =
            earlier.iter().rev().filter(|step| step.user == user).find_map(|step| step.call.wish());
        is_at_replica[user] && last_wish == Some(Wish::OneAtATime)
    };
    let is_delivery = |outcome: &Outcome| matches!(outcome, Outcome::Message(_) | Outcome::Unreadable);
    let is_ordinary =
        |outcome: &Outcome| is_delivery(outcome) || matches!(outcome, Outcome::Silence | Outcome::Stalled);
    let expected = &reference.outcomes[index];
    let found = &real.outcomes[index];
    if !is_ordinary(expected) || !is_ordinary(found) {
        Verdict::Differs
    } else if is_delivery(expected)
        && is_delivery(found)
        && earlier.iter().any(|step| can_return_messages(step.call))
    {
        Verdict::OrderOfRedeliveries
    } else if (0..USERS).any(has_narrow_window) {
        Verdict::SharedWindow
    } else if is_delivery(expected) && earlier.iter().any(|step| step.call.wish() == Some(Wish::Even)) {
        Verdict::StopWithExpressions
    } else {
        Verdict::Differs
    }
}

/// Returns true if a call can close a queue, whose unconfirmed messages the broker then delivers again.
fn can_return_messages(call: Call) -> bool {
    use Call::*;
    // A message keeps its queue open, so it can be the last handle too.
    let drops = matches!(call, DropProducer | DropConsumer | DropMessage | Confirm | DropClient);
    drops || matches!(call, CloseProducer | CloseConsumer | Cut | Drain | Close)
}

#[cfg(test)]
mod tests {
    use super::*;
    use Outcome::{Failed, Message, Silence};

    /// Judges a program whose last call has these outcomes.
    fn verdict(calls: &[Call], expected: Outcome, found: Outcome, is_at_replica: bool) -> Verdict {
        let steps = calls.iter().map(|&call| Step { user: 0, call }).collect();
        let program =
            Program { domain: "persistent.priority", is_hasty: false, steps, ..crate::generate::program(0) };
        let trace = |last| Trace {
            outcomes: [vec![Outcome::Ok; calls.len() - 1], vec![last]].concat(),
            faults: Vec::new(),
        };
        compare(&program, &trace(expected), &trace(found), [is_at_replica; USERS])
    }

    #[test]
    fn each_excuse_needs_its_cause() {
        let plain = [Call::Open, Call::Receive];
        assert_eq!(verdict(&plain, Message(1), Message(1), true), Verdict::Same);
        assert_eq!(verdict(&plain, Message(1), Message(2), true), Verdict::Differs);
        assert_eq!(verdict(&plain, Message(1), Silence, true), Verdict::Differs);

        let cut = [Call::Open, Call::Cut, Call::Receive];
        assert_eq!(verdict(&cut, Message(1), Message(2), true), Verdict::OrderOfRedeliveries);
        assert_eq!(verdict(&cut, Message(1), Silence, true), Verdict::Differs);

        let narrow = [Call::OpenWith(Wish::OneAtATime), Call::Receive];
        assert_eq!(verdict(&narrow, Message(1), Silence, true), Verdict::SharedWindow);
        assert_eq!(verdict(&narrow, Message(1), Silence, false), Verdict::Differs);
        assert_eq!(verdict(&narrow, Message(1), Failed("Closed".into()), true), Verdict::Differs);
        let widened = [Call::OpenWith(Wish::OneAtATime), Call::Configure(Wish::All), Call::Receive];
        assert_eq!(verdict(&widened, Message(1), Silence, true), Verdict::Differs);

        let even = [Call::ConsumerWith(Wish::Even), Call::Receive];
        assert_eq!(verdict(&even, Message(2), Silence, false), Verdict::StopWithExpressions);
        assert_eq!(verdict(&even, Silence, Message(1), false), Verdict::Differs);
    }

    #[test]
    fn only_a_receive_is_excused() {
        let calls = [Call::OpenWith(Wish::OneAtATime), Call::Configure(Wish::Even), Call::Cut, Call::Send];
        assert_eq!(verdict(&calls, Outcome::Ok, Failed("Io".into()), true), Verdict::Differs);
    }

    #[test]
    fn a_fault_fails_even_a_hasty_program() {
        let program = Program { is_hasty: true, ..crate::generate::program(0) };
        let faulty = Trace { outcomes: Vec::new(), faults: vec!["a call hangs".into()] };
        assert_eq!(compare(&program, &Trace::default(), &faulty, [false; USERS]), Verdict::Fault);
    }
}
