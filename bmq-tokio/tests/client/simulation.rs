//! Random calls, dropped futures and handles, outages, and refused and ignored reopens, with a paused clock.
//!
//! A seed fixes the steps, but not the client's own random waits. `SEEDS=100000` runs more of them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};

use bmq_tokio::*;
use fastrand::Rng;
use tokio::task::{AbortHandle, JoinSet, yield_now};
use tokio::time::{Instant, sleep, timeout};

use crate::now;
use crate::scripted::{Fault, SECOND, Scripted};

const URIS: [&str; 3] = ["bmq://d/0", "bmq://d/1", "bmq://d/2"];
const HEALTHY: &str = "bmq://d/healthy";

/// What the application was told.
#[derive(Default)]
struct Record {
    /// The result of each accepted message, by its payload; `None` if its receipt was dropped.
    sends: BTreeMap<String, Option<Result<MessageGuid, Error>>>,
    /// The payloads of the calls that failed before they were accepted.
    rejected: BTreeSet<String>,
    confirmed: BTreeSet<MessageGuid>,
}

struct World {
    random: Rng,
    broker: Scripted,
    client: Client,
    healthy: (Producer, Consumer),
    producers: Vec<Producer>,
    consumers: Vec<Consumer>,
    jobs: Vec<Message>,
    tasks: JoinSet<()>,
    aborts: Vec<AbortHandle>,
    record: Arc<Mutex<Record>>,
    payloads: usize,
}

#[test]
fn every_send_and_confirmation_is_written_or_reported() {
    let seeds = std::env::var("SEEDS").map_or(200, |seeds| seeds.parse().unwrap());
    for seed in 0..seeds {
        println!("seed {seed}");
        let runtime = tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build();
        runtime.unwrap().block_on(async {
            let mut world = World::new(seed).await;
            for _ in 0..world.random.usize(..150) {
                world.step().await;
            }
            timeout(SECOND * 600, world.end()).await.expect("a call has no result");
        });
    }
}

/// Returns a random element.
fn pick<'i, T>(random: &mut Rng, items: &'i mut [T]) -> Option<&'i mut T> {
    random.choice(items)
}

/// Removes a random element.
fn take<T>(random: &mut Rng, items: &mut Vec<T>) -> Option<T> {
    random.choice(0..items.len()).map(|index| items.swap_remove(index))
}

impl World {
    async fn new(seed: u64) -> Self {
        let mut random = Rng::with_seed(seed);
        let options = Options::new()
            .request_timeout(SECOND * 8)
            .close_timeout(SECOND * 20)
            .send_timeout(SECOND * 40 * random.u32(..2))
            .max_unacknowledged_bytes(random.usize(1..2000));
        let broker = Scripted::default();
        let client = broker.connect(options).await.unwrap();
        Self {
            healthy: client.open(HEALTHY).await.unwrap(),
            random,
            broker,
            client,
            producers: Vec::new(),
            consumers: Vec::new(),
            jobs: Vec::new(),
            tasks: JoinSet::new(),
            aborts: Vec::new(),
            record: Arc::default(),
            payloads: 0,
        }
    }

    async fn step(&mut self) {
        let random = &mut self.random;
        let uri = URIS[random.usize(..URIS.len())];
        let patience = SECOND / 10 * random.u32(..30);
        match random.u32(..32) {
            0..3 => {
                if let Ok(Ok((producer, consumer))) = timeout(patience, self.client.open(uri)).await {
                    self.producers.push(producer);
                    self.consumers.extend([consumer.clone(), consumer]);
                }
            }
            3 if uri == URIS[0] => {
                self.producers
                    .extend(timeout(patience, self.client.shared_producer(uri)).await.into_iter().flatten());
            }
            4..11 => self.send(),
            11..16 => {
                if let Some(consumer) = pick(random, &mut self.consumers) {
                    self.jobs.extend(timeout(patience, consumer.receive()).await.into_iter().flatten());
                }
            }
            16..19 => self.confirm(),
            19 => match random.u32(..5) {
                0 => drop(take(random, &mut self.producers)),
                1 => drop(take(random, &mut self.consumers)),
                2 => drop(take(random, &mut self.jobs)),
                3 => take(random, &mut self.aborts).iter().for_each(AbortHandle::abort),
                _ => {
                    self.producers.retain(|producer| producer.uri() != uri);
                    self.consumers.retain(|consumer| consumer.uri() != uri);
                }
            },
            20 => {
                if let Some(consumer) = pick(random, &mut self.consumers) {
                    let subscription =
                        Subscription { max_unconfirmed_messages: random.i64(1..9), ..Default::default() };
                    if random.u32(..3) == 0 {
                        now(consumer.close()).await;
                    } else {
                        let _ = timeout(patience, consumer.configure(&[subscription])).await;
                    }
                }
            }
            21 | 22 => self.broker.change(|state| {
                state.cuts += 1;
                state.is_down = random.bool();
            }),
            23 => self.broker.change(|state| state.is_down = false),
            24 | 25 => {
                let faults =
                    [Fault::None, Fault::None, Fault::RefusesOpen, Fault::IgnoresOpen, Fault::Swallows];
                self.broker.fail(uri, faults[random.usize(..faults.len())]);
            }
            26 => sleep(patience * 5).await,
            27 => self.flush(patience).await,
            28 => self.assert_progress().await,
            _ => yield_now().await,
        }
    }

    fn payload(&mut self) -> String {
        self.payloads += 1;
        format!("{} {}", self.payloads, "x".repeat(self.random.usize(..400)))
    }

    fn send(&mut self) {
        let payload = self.payload();
        let Some(producer) = pick(&mut self.random, &mut self.producers).cloned() else { return };
        let record = self.record.clone();
        let waits = self.random.bool();
        let keeps_receipt = self.random.u32(..4) > 0;
        self.aborts.push(self.tasks.spawn(async move {
            let bytes = payload.clone();
            let receipt = if waits { producer.post(&[], bytes).await } else { producer.try_post(&[], bytes) };
            drop(producer);
            let Ok(receipt) = receipt else {
                record.lock().unwrap().rejected.insert(payload);
                return;
            };
            record.lock().unwrap().sends.insert(payload.clone(), None);
            if keeps_receipt {
                let result = receipt.await;
                record.lock().unwrap().sends.insert(payload, Some(result));
            }
        }));
    }

    fn confirm(&mut self) {
        if let Some(job) = take(&mut self.random, &mut self.jobs) {
            self.record.lock().unwrap().confirmed.insert(job.guid());
            job.confirm();
        }
    }

    /// Returns the number of confirmations that the broker lacks.
    fn missing_confirmations(&self) -> u64 {
        let state = self.broker.state();
        let is_missing = |guid: &&_| state.queues.values().all(|queue| !queue.confirmed.contains(*guid));
        self.record.lock().unwrap().confirmed.iter().filter(is_missing).count() as u64
    }

    async fn flush(&mut self, patience: std::time::Duration) {
        let before = self.client.counters();
        if timeout(patience, self.client.flush()).await.is_ok() {
            let after = self.client.counters();
            assert!(after.acknowledged + after.unknown + after.never_sent >= before.sent);
            // The broker reads what is written.
            sleep(SECOND / 100).await;
            assert!(self.missing_confirmations() <= after.lost_confirmations);
        }
    }

    async fn assert_progress(&mut self) {
        self.broker.change(|state| state.is_down = false);
        let payload = self.payload();
        let (producer, consumer) = &mut self.healthy;
        let round_trip = async {
            let guid = producer.send(payload).await.unwrap();
            let job = consumer.receive().await.unwrap();
            assert_eq!(job.guid(), guid, "a confirmed message came again");
            job.confirm();
            self.record.lock().unwrap().confirmed.insert(guid);
        };
        timeout(SECOND * 2, round_trip).await.expect("the healthy queue makes no progress");
    }

    async fn end(mut self) {
        let is_repaired = self.random.bool();
        if is_repaired {
            URIS.iter().for_each(|uri| self.broker.fail(uri, Fault::None));
            // A new connection brings the acknowledgements that were swallowed.
            self.broker.go_down().await;
            self.broker.come_up().await;
        }
        let client = self.client.clone();
        let before = client.counters();
        let start = Instant::now();
        let drain = async { (client.drain().await, start.elapsed()) };
        let work = async {
            while !self.jobs.is_empty() {
                self.send();
                sleep(SECOND / 10).await;
                self.confirm();
            }
        };
        let ((result, time), ()) = tokio::join!(biased; drain, work);
        assert!(time < SECOND * 20 + SECOND / 5, "{time:?}");
        assert!(!is_repaired || time < SECOND * 20, "{result:?}");
        while let Some(joined) = self.tasks.join_next().await {
            assert!(joined.err().is_none_or(|error| error.is_cancelled()));
        }
        sleep(SECOND).await;

        let after = client.counters();
        assert!(self.missing_confirmations() <= after.lost_confirmations && after.in_work == 0);
        let failures = |counters: Counters| counters.unknown + counters.never_sent;
        let has_lost = after.lost_confirmations > 0 || failures(after) > failures(before);
        assert!(!has_lost || result.is_err(), "{after:?}");
        self.assert_sends(failures(after));
    }

    fn assert_sends(&self, failures: u64) {
        let payloads: Vec<_> =
            self.broker.state().queues.values().flat_map(|queue| queue.payloads()).collect();
        let stored: BTreeSet<_> = payloads.iter().collect();
        assert_eq!(stored.len(), payloads.len(), "a message was stored twice");
        let record = self.record.lock().unwrap();
        assert!(record.rejected.iter().all(|payload| !stored.contains(payload)));
        for (payload, result) in &record.sends {
            match result {
                Some(Ok(_)) => assert!(stored.contains(payload)),
                Some(Err(Error::Put(PutError::NeverSent))) => assert!(!stored.contains(payload)),
                Some(Err(Error::Put(PutError::Unknown))) | None => {}
                Some(Err(error)) => panic!("{error}"),
            }
        }
        assert!(record.sends.keys().filter(|payload| !stored.contains(payload)).count() as u64 <= failures);
    }
}
