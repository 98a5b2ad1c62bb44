//! Two laws for a client with its server: finished or failed work no longer counts towards a limit,
//! and a long message keeps the high bits of its length.

use codec_common::session::{Session, SessionLimits};

use crate::pair::{Pair, Protocol, TIMEOUT};
use crate::{LIMITS, SECOND};

#[derive(Clone, Copy, Debug, PartialEq)]
enum Limit {
    /// `max_requests`, filled with messages.
    Messages,
    /// `max_requests`, filled with new consumers.
    Requests,
    /// `max_subscriptions`.
    Consumers,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Trouble {
    /// The client asks for more than the limit allows.
    Excess,
    Refusal,
    /// The server accepts the first step of a consumer, and refuses the next one, if the protocol has two.
    SecondRefusal,
    /// The client ends a consumer before the answer.
    EarlyCancel,
    LateSuccess,
    LateRefusal,
    LostConnection,
}

const TROUBLES: [Trouble; 7] = [
    Trouble::Excess,
    Trouble::Refusal,
    Trouble::SecondRefusal,
    Trouble::EarlyCancel,
    Trouble::LateSuccess,
    Trouble::LateRefusal,
    Trouble::LostConnection,
];

/// A pair of which one side has a limit.
struct Limited<P: Protocol> {
    pair: Pair<P>,
    limit: Limit,
    max: usize,
    server_limits: SessionLimits,
    /// Each consumer has a new queue, so that it cannot take the place of an old one.
    queues: usize,
}

impl<P: Protocol> Limited<P> {
    fn new(limit: Limit, max: usize, is_for_server: bool) -> Self {
        let limits = match limit {
            Limit::Messages | Limit::Requests => LIMITS.with_max_requests(max),
            Limit::Consumers => LIMITS.with_max_subscriptions(max + P::PRODUCERS),
        };
        let (client_limits, server_limits) = if is_for_server { (LIMITS, limits) } else { (limits, LIMITS) };
        let mut pair = Pair::<P>::new();
        pair.client.1.set_limits(client_limits);
        pair.server.1.set_limits(server_limits);
        Self { pair, limit, max, server_limits, queues: 0 }
    }

    /// Makes `count` requests. Exactly as many as the limit allows must reach the server's application.
    fn start(&mut self, count: usize) -> Vec<P::Consumer> {
        let mut consumers = Vec::new();
        for _ in 0..count {
            self.queues += 1;
            if self.limit == Limit::Messages {
                P::send(&mut self.pair.client.1, "job");
            } else {
                consumers.extend(P::consume(&mut self.pair.client.1, self.queues));
            }
        }
        self.pair.talk();
        assert_eq!(self.pair.unanswered.len(), self.max, "the room has changed");
        self.pair.seen.results.clear();
        consumers.truncate(self.max);
        consumers
    }

    fn cancel(&mut self, consumers: Vec<P::Consumer>) {
        for consumer in consumers {
            P::cancel(&mut self.pair.client.1, consumer);
            self.pair.talk();
        }
    }

    fn assert_results(&self, is_ok: bool) {
        assert_eq!(self.pair.seen.results, vec![is_ok; self.max]);
    }

    /// Fills the limit with requests that meet a trouble. Only those that may have succeeded are cancelled.
    fn suffer(&mut self, trouble: Trouble) {
        let consumers = self.start(self.max + usize::from(trouble == Trouble::Excess));
        match trouble {
            Trouble::Excess => {
                self.pair.answer_all(true);
                self.assert_results(true);
                self.cancel(consumers);
            }
            Trouble::Refusal => {
                self.pair.answer_all(false);
                self.assert_results(false);
            }
            Trouble::SecondRefusal => {
                self.pair.answer(true);
                self.pair.answer_all(false);
                if self.pair.seen.results.contains(&true) {
                    self.cancel(consumers);
                }
            }
            Trouble::EarlyCancel => self.cancel(consumers),
            Trouble::LateSuccess | Trouble::LateRefusal => {
                self.pair.wait(TIMEOUT + 2 * SECOND);
                self.assert_results(false);
                self.pair.answer_all(trouble == Trouble::LateSuccess);
                if trouble == Trouble::LateSuccess {
                    self.cancel(consumers);
                }
            }
            Trouble::LostConnection => {
                self.pair.reconnect(self.server_limits);
                self.pair.answer_all(true);
                self.cancel(consumers);
            }
        }
        self.pair.answer_all(true);
    }

    /// Checks that the whole limit can be used, and that nothing is counted afterwards.
    fn recover(&mut self) {
        let consumers = self.start(self.max);
        self.pair.answer_all(true);
        self.assert_results(true);
        self.cancel(consumers);
        for fill in [self.pair.client.1.fill(), self.pair.server.1.fill()] {
            assert_eq!(fill, Default::default());
        }
        assert!(!self.pair.has_ended());
    }
}

fn limits_come_back_after_each_trouble<P: Protocol>() {
    const MAX: usize = 3;
    for limit in [Limit::Messages, Limit::Requests, Limit::Consumers] {
        for is_for_server in [false, true] {
            for trouble in TROUBLES {
                let is_unlimited = is_for_server && limit == Limit::Messages && !P::COUNTS_MESSAGES;
                if (trouble == Trouble::Excess && is_unlimited)
                    || (trouble == Trouble::EarlyCancel && !P::CANCELS_EARLY)
                {
                    continue;
                }
                println!("{limit:?} of the {}: {trouble:?}", if is_for_server { "server" } else { "client" });
                let mut limited = Limited::<P>::new(limit, MAX, is_for_server);
                for _ in 0..2 * MAX {
                    limited.suffer(trouble);
                    limited.recover();
                }
            }
        }
    }
}

/// The clients remember requests that have timed out, up to fixed limits. The highest is BlazingMQ's, of 16,384 queues.
fn late_answers_free_the_memory_of_timeouts<P: Protocol>() {
    let mut limited = Limited::<P>::new(Limit::Consumers, 200, false);
    for _ in 0..83 {
        limited.suffer(Trouble::LateRefusal);
    }
    limited.suffer(Trouble::LateSuccess);
    limited.recover();
}

fn a_sign_of_life_starts_the_count_of_silence_again<P: Protocol>() {
    let mut pair = Pair::<P>::new();
    // BlazingMQ has the highest limit, of ten heartbeats.
    for round in 0..12 {
        pair.is_silent = true;
        pair.wait(P::SILENCE);
        assert!(pair.client.1.fill().unsent_bytes > 0, "the client asks for a sign of life");
        pair.is_silent = false;
        pair.talk();
        assert!(!pair.has_ended(), "round {round}");
    }
    pair.is_silent = true;
    pair.wait(2 * P::SILENCE);
    assert!(pair.client.1.has_ended());
}

fn a_long_message_arrives_in_both_directions<P: Protocol>() {
    let mut payload = "abcdefg".repeat(P::LONG_PAYLOAD.div_ceil(7));
    payload.truncate(P::LONG_PAYLOAD);
    let mut pair = Pair::<P>::new();
    let consumer = P::consume(&mut pair.client.1, 0).unwrap();
    assert!(P::send(&mut pair.client.1, &payload));
    pair.answer_all(true);
    assert_eq!(pair.seen.results, [true; 2]);
    assert!(std::mem::take(&mut pair.seen.received) == [payload.as_bytes()]);
    P::deliver(&mut pair.server.1, &consumer, &payload);
    pair.talk();
    assert!(pair.seen.delivered == [payload.as_bytes()]);
}

/// Only BlazingMQ can change the subscriptions of a consumer that stays open.
#[test]
fn a_refused_change_of_subscriptions_frees_their_places() {
    use crate::pair::bmq::Bmq;
    use bmq_codec::session::Subscription;

    let mut pair = Pair::<Bmq>::new();
    pair.client.1.set_limits(LIMITS.with_max_subscriptions(4));
    pair.server.1.set_limits(LIMITS.with_max_subscriptions(4));
    let consumers = [0, 1].map(|number| Bmq::consume(&mut pair.client.1, number).unwrap());
    pair.answer_all(true);
    // Three subscriptions fit only while the other consumer has one.
    for consumer in consumers.repeat(5) {
        let subscriptions = [0, 1, 2].map(|id| Subscription { id, ..Subscription::default() });
        pair.client.1.configure(consumer, &subscriptions).unwrap();
        pair.talk();
        assert_eq!(pair.unanswered.len(), 1, "the room has changed");
        pair.answer_all(false);
    }
}

macro_rules! laws {
    ($($module:ident $protocol:ident),*: $laws:tt) => { $(laws!(@ $module $protocol $laws);)* };
    (@ $module:ident $protocol:ident [$($law:ident)*]) => {
        mod $module {
            $(
                #[test]
                fn $law() {
                    super::$law::<crate::pair::$module::$protocol>();
                }
            )*
        }
    };
}

laws!(bmq Bmq, fila Fila, mx Mx: [
    limits_come_back_after_each_trouble
    late_answers_free_the_memory_of_timeouts
    a_sign_of_life_starts_the_count_of_silence_again
    a_long_message_arrives_in_both_directions
]);
