//! Compares the outcomes at a real node with those of mini-broker.
//!
//! The first difference decides, because later calls meet other messages. Only a receive can be excused.

use std::fmt;
use std::iter::zip;

use crate::program::{Call, Program, Step, USERS, Wish};
use crate::reader::Reader;
use crate::run::{Moment, Trace};
use crate::user::Outcome;

/// The verdict on a program, from the best to the worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Verdict {
    Same,
    Hasty,
    OrderOfRedeliveries,
    SharedWindow,
    OwnConsumerFirst,
    IdleReader,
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
            Self::OwnConsumerFirst => "excused: a replica gives a closed worker's jobs to its own consumer",
            Self::IdleReader => "excused: a replica with an idle reader repeats a closed worker's jobs",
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
    let has_worked = |(_, outcome): &(&Step, &Outcome)| outcome.has_worked();
    let earlier: Vec<&Step> =
        zip(&program.steps[..index], &real.outcomes).filter(has_worked).map(|(step, _)| step).collect();
    let has_filled_narrow_window = |user: usize| {
        let is_wish = |at: &usize| {
            let step = program.steps[*at];
            step.user == user && step.call.wish().is_some() && real.outcomes[*at].has_worked()
        };
        let Some(last_wish) = (0..index).rfind(is_wish) else { return false };
        is_at_replica[user]
            && program.steps[last_wish].call.wish() == Some(Wish::OneAtATime)
            && real.moments[last_wish..index].iter().any(|moment| !moment.jobs[user].is_empty())
    };
    let is_delivery = |outcome: &Outcome| matches!(outcome, Outcome::Message(_) | Outcome::Unreadable);
    let is_ordinary =
        |outcome: &Outcome| is_delivery(outcome) || matches!(outcome, Outcome::Silence | Outcome::Stalled);
    let expected = &reference.outcomes[index];
    let found = &real.outcomes[index];
    let receiver = program.steps[index].user;
    let is_missing = is_delivery(expected) && *found == Outcome::Silence;
    let is_extra = *expected == Outcome::Silence && is_delivery(found);
    // An unreadable message does not show its number.
    let is_the_job = |job: &u32| match if is_missing { expected } else { found } {
        Outcome::Message(number) => job == number,
        _ => true,
    };
    let neighbours = neighbours_of_closed_workers(&program.steps[..index], real, is_at_replica, is_the_job);
    let has_passed_over = |&(neighbour, Moment { readers, .. }): &(usize, &Moment)| {
        // A client with a lower number has a higher priority.
        let is_better =
            |user: usize| user < neighbour && !is_at_replica[user] && readers[user] == Reader::Subscribed;
        readers[neighbour] == Reader::Subscribed
            && ((is_missing && is_better(receiver))
                || (is_extra && receiver == neighbour && (0..USERS).any(is_better)))
    };
    let has_kept_copies = |&(neighbour, close): &(usize, &Moment)| {
        let is_subscribed = real.moments[index].readers[receiver] == Reader::Subscribed;
        close.readers[neighbour] == Reader::Idle && is_extra && is_at_replica[receiver] && is_subscribed
    };
    if !is_ordinary(expected) || !is_ordinary(found) {
        Verdict::Differs
    } else if is_delivery(expected)
        && is_delivery(found)
        && earlier.iter().any(|step| can_return_messages(step.call))
    {
        Verdict::OrderOfRedeliveries
    } else if neighbours.iter().any(has_passed_over) {
        Verdict::OwnConsumerFirst
    } else if neighbours.iter().any(has_kept_copies) {
        Verdict::IdleReader
    } else if (0..USERS).any(has_filled_narrow_window) {
        Verdict::SharedWindow
    } else if is_delivery(expected) && earlier.iter().any(|step| step.call.wish() == Some(Wish::Even)) {
        Verdict::StopWithExpressions
    } else {
        Verdict::Differs
    }
}

/// Finds each step in which a reader has left the replica with a job. Returns the other clients there, each with that moment.
fn neighbours_of_closed_workers<'t>(
    steps: &[Step],
    real: &'t Trace,
    is_at_replica: [bool; USERS],
    is_the_job: impl Fn(&u32) -> bool,
) -> Vec<(usize, &'t Moment)> {
    let mut neighbours = Vec::new();
    let mut before = [Reader::None; USERS];
    for (&Step { user, call }, after) in zip(steps, &real.moments) {
        let has_left = before[user].reads() && (call == Call::Cut || !after.readers[user].reads());
        if is_at_replica[user] && has_left && after.jobs[user].iter().any(&is_the_job) {
            let others = (0..USERS).filter(|other| *other != user && is_at_replica[*other]);
            neighbours.extend(others.map(|other| (other, after)));
        }
        before = after.readers;
    }
    neighbours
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

    /// Judges a program whose client has a job, and whose last call has these outcomes.
    fn verdict(calls: &[Call], expected: Outcome, found: Outcome, is_at_replica: bool) -> Verdict {
        verdict_with(&[0], calls, [expected, found], is_at_replica)
    }

    fn verdict_with(jobs: &[u32], calls: &[Call], outcomes: [Outcome; 2], is_at_replica: bool) -> Verdict {
        let [expected, found] = outcomes;
        let mut moment = Moment::default();
        moment.jobs[0].extend(jobs);
        let steps = calls.iter().map(|&call| Step { user: 0, call }).collect();
        let program =
            Program { domain: "persistent.priority", is_hasty: false, steps, ..crate::generate::program(0) };
        let trace = |last| Trace {
            outcomes: [vec![Outcome::Ok; calls.len() - 1], vec![last]].concat(),
            moments: vec![moment.clone(); calls.len()],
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
        assert_eq!(verdict_with(&[], &narrow, [Message(1), Silence], true), Verdict::Differs);
        let widened = [Call::OpenWith(Wish::OneAtATime), Call::Configure(Wish::All), Call::Receive];
        assert_eq!(verdict(&widened, Message(1), Silence, true), Verdict::Differs);

        let even = [Call::ConsumerWith(Wish::Even), Call::Receive];
        assert_eq!(verdict(&even, Message(2), Silence, false), Verdict::StopWithExpressions);
        assert_eq!(verdict(&even, Silence, Message(1), false), Verdict::Differs);
    }

    /// Judges a receive after the client 1 has closed at the replica with the job 1, and returned. The client 0 is a subscribed one at the leader.
    /// The job 2 is unconfirmed too, but the other clients have it.
    fn after_a_close(
        neighbour: Reader,
        is_at_replica: bool,
        receiver: usize,
        outcomes: [Outcome; 2],
    ) -> Verdict {
        after_a_close_of(Wish::All, neighbour, is_at_replica, receiver, outcomes)
    }

    fn after_a_close_of(
        wish: Wish,
        neighbour: Reader,
        is_at_replica: bool,
        receiver: usize,
        outcomes: [Outcome; 2],
    ) -> Verdict {
        let steps = [(1, Call::ConsumerWith(wish)), (1, Call::Close), (receiver, Call::Receive)];
        let steps = steps.map(|(user, call)| Step { user, call }).into();
        let program =
            Program { domain: "persistent.priority", is_hasty: false, steps, ..crate::generate::program(0) };
        let [reference, real] = outcomes.map(|last| Trace {
            outcomes: vec![Outcome::Ok, Outcome::Ok, last],
            moments: [Reader::Subscribed, Reader::None, Reader::Subscribed]
                .map(|worker| Moment {
                    readers: [Reader::Subscribed, worker, neighbour],
                    jobs: [[2].into(), [1].into(), [2].into()],
                })
                .into(),
            faults: Vec::new(),
        });
        compare(&program, &reference, &real, [false, true, is_at_replica])
    }

    #[test]
    fn the_jobs_of_a_closed_worker_need_another_reader_at_its_replica_for_an_excuse() {
        use Reader::{Idle, Subscribed, Unused};
        let missing = || [Message(1), Silence];
        let extra = || [Silence, Message(1)];
        assert_eq!(after_a_close(Subscribed, true, 0, missing()), Verdict::OwnConsumerFirst);
        assert_eq!(after_a_close(Subscribed, true, 2, extra()), Verdict::OwnConsumerFirst);
        assert_eq!(after_a_close(Subscribed, false, 0, missing()), Verdict::Differs);
        assert_eq!(after_a_close(Subscribed, true, 0, extra()), Verdict::Differs);
        assert_eq!(after_a_close(Subscribed, true, 2, missing()), Verdict::Differs);

        assert_eq!(after_a_close(Idle, true, 1, extra()), Verdict::IdleReader);
        assert_eq!(after_a_close(Idle, false, 1, extra()), Verdict::Differs);
        assert_eq!(after_a_close(Idle, true, 0, extra()), Verdict::Differs);
        assert_eq!(after_a_close(Idle, true, 0, missing()), Verdict::Differs);
        assert_eq!(after_a_close(Unused, true, 1, extra()), Verdict::Differs);
        assert_eq!(after_a_close(Idle, true, 2, extra()), Verdict::Differs);

        assert_eq!(after_a_close(Subscribed, true, 0, [Message(2), Silence]), Verdict::Differs);
        assert_eq!(after_a_close(Idle, true, 1, [Silence, Message(2)]), Verdict::Differs);
    }

    #[test]
    fn the_shared_window_explains_only_what_no_closed_worker_explains() {
        let verdict =
            |job| after_a_close_of(Wish::OneAtATime, Reader::Subscribed, true, 0, [Message(job), Silence]);
        assert_eq!([verdict(1), verdict(2)], [Verdict::OwnConsumerFirst, Verdict::SharedWindow]);
    }

    #[test]
    fn only_a_receive_is_excused() {
        let calls = [Call::OpenWith(Wish::OneAtATime), Call::Configure(Wish::Even), Call::Cut, Call::Send];
        assert_eq!(verdict(&calls, Outcome::Ok, Failed("Io".into()), true), Verdict::Differs);
    }

    #[test]
    fn a_fault_fails_even_a_hasty_program() {
        let program = Program { is_hasty: true, ..crate::generate::program(0) };
        let faulty = Trace { faults: vec!["a call hangs".into()], ..Trace::default() };
        assert_eq!(compare(&program, &Trace::default(), &faulty, [false; USERS]), Verdict::Fault);
    }
}
