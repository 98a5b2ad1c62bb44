//! Runs a program on a new queue, and checks the laws that need no second run.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::time::Duration;

use bmq_tokio::{Consumer, Error};
use tokio::time::{sleep, timeout};

use crate::program::{Call, Program, Setup, Step, USERS};
use crate::reader::Reader;
use crate::user::{Outcome, Queue, User, number};

/// The time after which a call hangs. A message that is due gets half of it.
const PATIENCE: Duration = Duration::from_secs(20);

/// The addresses of a run.
#[derive(Clone, Copy)]
pub struct Nodes {
    pub near: SocketAddr,
    pub far: SocketAddr,
}

#[derive(Default)]
pub struct Trace {
    /// The outcomes of the steps, of each client's end, and of the audits.
    pub outcomes: Vec<Outcome>,
    /// The state after each step.
    pub moments: Vec<Moment>,
    /// The broken laws: no call hangs, and no acknowledged message is missing.
    pub faults: Vec<String>,
}

#[derive(Clone, Default)]
pub struct Moment {
    pub readers: [Reader; USERS],
    /// The numbers of the unconfirmed messages that each client has. If it has left the queue in this step, it had them until then.
    pub jobs: [BTreeSet<u32>; USERS],
}

/// `expected` has the outcomes of the reference. A receive waits long only if it has got something there.
pub async fn run(program: &Program, nodes: Nodes, rest: Duration, expected: &[Outcome]) -> Trace {
    let uri = format!("bmq://bmq.test.{}/program-{:x}", program.domain, fastrand::u64(..));
    let mut queue = Queue {
        consumer_uri: if program.is_fanout() { format!("{uri}?id=foo") } else { uri.clone() },
        uri,
        rest: if program.is_hasty { Duration::ZERO } else { rest },
        sent: 0,
        acknowledged: BTreeMap::new(),
        confirmed: BTreeSet::new(),
        finished: BTreeSet::new(),
    };
    let mut auditor = User::new(nodes.far, 0, Setup::Defaults);
    let mut trace = Trace::default();
    let checked = async {
        let witness = match program.has_witness {
            true => Some(open_consumer(&mut auditor, &queue.uri).await?),
            false => None,
        };
        trace = play(program, nodes, &mut queue, rest, expected).await;
        if trace.outcomes.contains(&Outcome::Hangs) {
            trace.faults.push("a call hangs".into());
        }
        let all: BTreeSet<u32> = queue.acknowledged.keys().copied().collect();
        if let Some(witness) = witness {
            trace.audit(witness, &all, rest).await;
        }
        if program.is_fanout() {
            let other_application = format!("{}?id=bar", queue.uri);
            trace.audit(open_consumer(&mut auditor, &other_application).await?, &all, rest).await;
        }
        if !program.is_broadcast() {
            let is_unconfirmed = |number: &u32| !queue.confirmed.contains(&queue.acknowledged[number]);
            let due = all.iter().copied().filter(is_unconfirmed).collect();
            trace.audit(open_consumer(&mut auditor, &queue.consumer_uri).await?, &due, rest).await;
        }
        Ok::<_, String>(())
    };
    if let Err(fault) = checked.await {
        trace.faults.push(fault);
    }
    if timeout(PATIENCE, auditor.end(&mut queue)).await.is_err() {
        trace.faults.push("the end of the audit hangs".into());
    }
    trace
}

async fn open_consumer(auditor: &mut User, uri: &str) -> Result<Consumer, String> {
    let opened = timeout(PATIENCE, async { auditor.client().await?.consumer(uri).await }).await;
    let opened: Result<Consumer, Error> = opened.map_err(|_| "the open of the audit hangs")?;
    opened.map_err(|error| format!("the audit has failed: {error}"))
}

/// Makes the calls and ends the clients. It stops at a call that hangs.
async fn play(
    program: &Program,
    nodes: Nodes,
    queue: &mut Queue,
    rest: Duration,
    expected: &[Outcome],
) -> Trace {
    let new_user = |(rank, is_far): (i32, bool)| {
        User::new(if is_far { nodes.far } else { nodes.near }, -rank, program.setup)
    };
    let mut users: Vec<User> = (0..).zip(program.is_far).map(new_user).collect();
    let has_company = program.steps.iter().any(|step| step.user > 0);
    let mut outcomes = Vec::new();
    let mut readers = [Reader::None; USERS];
    let mut jobs: [BTreeSet<u32>; USERS] = Default::default();
    let mut moments = Vec::new();
    for (index, &Step { user: number, call }) in program.steps.iter().enumerate() {
        let user = &mut users[number];
        let is_due = !program.is_hasty && expected.get(index).is_some_and(|it| *it != Outcome::Silence);
        let silence = if is_due { PATIENCE / 2 } else { rest * 4 };
        let step = async {
            let outcome = user.call(queue, call, silence).await.unwrap_or(Outcome::Skipped);
            // The other clients must not race with the reconnect. A single one makes its next call in the outage.
            if call == Call::Cut && has_company && !program.is_hasty {
                user.until_ready().await;
            }
            outcome
        };
        if *outcomes.push_mut(timeout(PATIENCE, step).await.unwrap_or(Outcome::Hangs)) == Outcome::Hangs {
            break;
        }
        if !program.is_hasty && user.is_ready() {
            sleep(rest).await;
        }
        readers[number] = user.reader(readers[number], queue, call, &outcomes[index]);
        for (other, jobs) in jobs.iter_mut().enumerate() {
            // The deliveries after a cut belong to the next connection, so they count from the next step.
            if other != number || call != Call::Cut {
                jobs.extend(users[other].take_deliveries());
            }
            jobs.retain(|job| !queue.finished.contains(job));
        }
        moments.push(Moment { readers, jobs: jobs.clone() });
        if call == Call::Cut || !readers[number].reads() {
            jobs[number].clear();
        }
    }
    for user in &mut users {
        if !outcomes.contains(&Outcome::Hangs) {
            outcomes.push(timeout(PATIENCE, user.end(queue)).await.unwrap_or(Outcome::Hangs));
        }
        user.abandon().await;
    }
    Trace { outcomes, moments, faults: Vec::new() }
}

impl Trace {
    /// Confirms all messages of a consumer. It waits long while one that is due is missing.
    async fn audit(&mut self, mut consumer: Consumer, due: &BTreeSet<u32>, rest: Duration) {
        let mut left = BTreeSet::new();
        loop {
            let silence = if due.is_subset(&left) { rest * 3 } else { PATIENCE / 2 };
            let Ok(Ok(message)) = timeout(silence, consumer.receive()).await else { break };
            left.insert(number(message.payload()));
            message.confirm();
        }
        if !due.is_subset(&left) {
            self.faults.push(format!("the messages {:?} are missing", due - &left));
        }
        self.outcomes.push(Outcome::Left(left));
    }
}
