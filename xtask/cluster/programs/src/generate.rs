//! Draws the program of a seed.

use fastrand::Rng;

use crate::program::{Call, Program, Setup, Step, USERS, Wish};

const DOMAINS: [(&str, u32); 5] = [
    ("persistent.priority", 2),
    ("persistent.priority.sc", 1),
    ("persistent.fanout", 1),
    ("persistent.fanout.sc", 1),
    ("mem.broadcast", 2),
];

const SETUPS: [(Setup, u32); 6] = [
    (Setup::Defaults, 6),
    (Setup::Compresses, 1),
    (Setup::InflatesLittle, 2),
    (Setup::HasLittleRoom, 1),
    (Setup::HasTimeouts, 1),
    (Setup::SharesRuntime, 1),
];

/// A guess of what a client holds, so that most calls apply.
#[derive(Clone, Copy, Default)]
struct Holds {
    producers: usize,
    consumers: usize,
    messages: usize,
}

pub fn program(seed: u64) -> Program {
    let mut random = Rng::with_seed(seed);
    let mut program = Program {
        domain: draw(&mut random, &DOMAINS),
        is_far: [false, random.bool(), true],
        setup: draw(&mut random, &SETUPS),
        is_hasty: random.u32(..4) == 0,
        has_witness: false,
        steps: Vec::new(),
    };
    program.has_witness = program.is_broadcast() && random.u32(..5) < 3;
    let users = random.usize(1..=USERS);
    // With expressions in a broadcast queue, a replica also serves consumers whose priority is too low. The documents advise against them.
    let has_expressions = random.u32(..5) == 0 && !program.is_broadcast();
    let mut holds = [Holds::default(); USERS];
    for _ in 0..random.usize(5..26) + 4 * (users - 1) {
        let user = random.usize(..users);
        let call = draw(&mut random, &holds[user].calls(&program, user == 0, has_expressions));
        holds[user].apply(call, program.is_fanout());
        program.steps.push(Step { user, call });
    }
    program
}

fn draw<T: Copy>(random: &mut Rng, weighted: &[(T, u32)]) -> T {
    let mut lot = random.u32(..weighted.iter().map(|(_, weight)| weight).sum::<u32>());
    for &(choice, weight) in weighted {
        if lot < weight {
            return choice;
        }
        lot -= weight;
    }
    unreachable!("the lot is below the sum of the weights")
}

impl Holds {
    fn is_free(self) -> bool {
        self.producers + self.consumers + self.messages == 0
    }

    // In a fan-out queue, producers and consumers have different URIs.
    fn can_open_both(self, is_fanout: bool) -> bool {
        self.is_free() && !is_fanout
    }

    fn can_open_producer(self, is_fanout: bool) -> bool {
        self.is_free() || (is_fanout && self.producers == 0)
    }

    fn can_open_consumer(self, is_fanout: bool) -> bool {
        self.is_free() || (is_fanout && self.consumers + self.messages == 0)
    }

    /// Returns each call with its weight. `open` and `consumer` subscribe with the priority 0, which belongs to the first client.
    fn calls(self, program: &Program, is_first: bool, has_expressions: bool) -> Vec<(Call, u32)> {
        let only = |applies: bool, weight: u32| if applies { weight } else { 0 };
        // An open that must fail is rare, but not impossible.
        let mostly = |applies: bool, weight: u32| if applies { weight } else { weight / 24 };
        let both = self.can_open_both(program.is_fanout());
        let writes = self.can_open_producer(program.is_fanout());
        let reads = self.can_open_consumer(program.is_fanout());
        let sends = self.producers > 0;
        let receives = self.consumers > 0;
        let works = self.messages > 0;
        let is_busy = !self.is_free();
        let is_limited = program.setup == Setup::InflatesLittle;
        vec![
            (Call::Open, only(is_first, mostly(both, 60))),
            (Call::OpenWith(Wish::Nothing), mostly(both, 30)),
            (Call::OpenWith(Wish::All), mostly(both, 24)),
            (Call::OpenWith(Wish::OneAtATime), mostly(both, 8)),
            (Call::CancelOpen, only(!is_busy, 5)),
            (Call::Producer, mostly(writes, 24)),
            (Call::SharedProducer, if writes { 12 } else { 3 }),
            (Call::Consumer, only(is_first, mostly(reads, 24))),
            (Call::ConsumerWith(Wish::Nothing), mostly(reads, 12)),
            (Call::ConsumerWith(Wish::All), mostly(reads, if is_first { 4 } else { 40 })),
            (Call::ConsumerWith(Wish::OneAtATime), mostly(reads, 6)),
            (Call::ConsumerWith(Wish::Even), only(has_expressions && reads, 40)),
            (Call::Send, only(sends, 26)),
            (Call::SendLong, only(sends, if is_limited { 60 } else { 6 })),
            (Call::Post(1), only(sends, 14)),
            (Call::Post(3), only(sends, 12)),
            (Call::TryPost, only(sends, 3)),
            (Call::AwaitReceipts, only(sends, 3)),
            (Call::Receive, only(receives, if is_limited { 60 } else { 30 })),
            (Call::Configure(Wish::Nothing), only(receives, 8)),
            (Call::Configure(Wish::All), only(receives, 7)),
            (Call::Configure(Wish::OneAtATime), only(receives, 2)),
            (Call::Configure(Wish::Even), only(has_expressions && receives, 10)),
            (Call::CancelConfigure(Wish::Nothing), only(receives, 2)),
            (Call::CancelConfigure(Wish::All), only(receives, 2)),
            (Call::Confirm, only(works, 24)),
            (Call::Discard, only(works && is_limited, 40)),
            (Call::DropMessage, only(works, 5)),
            (Call::CloneConsumer, only(receives, 1)),
            (Call::DropProducer, only(sends, 6)),
            (Call::DropConsumer, only(receives, 8)),
            (Call::CloseProducer, only(sends, 4)),
            (Call::CloseConsumer, only(receives, 4)),
            (Call::Flush, only(is_busy, 5)),
            (Call::Cut, only(is_busy, 12)),
            (Call::Drain, only(is_busy, 3)),
            (Call::Close, only(is_busy, 2)),
            (Call::DropClient, only(is_busy, 2)),
        ]
    }

    fn apply(&mut self, call: Call, is_fanout: bool) {
        match call {
            Call::Open | Call::OpenWith(_) if self.can_open_both(is_fanout) => {
                *self = Self { producers: 1, consumers: 1, messages: 0 };
            }
            Call::Producer if self.can_open_producer(is_fanout) => self.producers += 1,
            Call::SharedProducer if self.can_open_producer(is_fanout) || self.producers > 0 => {
                self.producers += 1;
            }
            Call::Consumer | Call::ConsumerWith(_) if self.can_open_consumer(is_fanout) => {
                self.consumers += 1
            }
            Call::CloneConsumer => self.consumers += 1,
            Call::Receive => self.messages += 1,
            Call::Confirm | Call::Discard | Call::DropMessage => self.messages -= 1,
            Call::DropProducer => self.producers -= 1,
            Call::DropConsumer => self.consumers -= 1,
            Call::CloseProducer if is_fanout => self.producers = 0,
            Call::CloseConsumer if is_fanout => *self = Self { consumers: 0, messages: 0, ..*self },
            Call::CloseProducer | Call::CloseConsumer | Call::Drain | Call::Close | Call::DropClient => {
                *self = Self::default();
            }
            _ => {}
        }
    }
}
