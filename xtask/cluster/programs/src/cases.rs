//! Aimed cases for faults that the random programs cannot see, because their audit starts after all clients have ended.

use std::collections::BTreeMap;
use std::error::Error;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use bmq_tokio::{Client, connect};
use tokio::time::{sleep, timeout};

use crate::ends::{self, End, Exchange};
use crate::user::{number, until};

/// The time after which a case hangs.
const PATIENCE: Duration = Duration::from_secs(300);

/// The time in which a broker comes to rest.
const REST: Duration = Duration::from_secs(1);

type Checked = Result<(), Box<dyn Error + Send + Sync>>;

/// Prints the result of each case, and returns true if all have passed.
pub async fn run(leader: SocketAddr, replica: SocketAddr) -> bool {
    let mut has_passed =
        report("a worker restarts next to an idle `open`", restart_worker(leader, replica)).await;
    has_passed &= report("a sender calls `open` for each job", open_for_each_job(leader, replica)).await;
    for end in [End::InOrder, End::Reset] {
        for exchange in Exchange::ALL {
            for (name, node) in [("replica", replica), ("leader", leader)] {
                let name = format!("{end:?} during {exchange:?} at the {name}");
                // The known crash needs a reset at a replica, and can take hundreds of tries.
                let tries = if matches!(end, End::Reset) && node == replica { 600 } else { 60 };
                // Without that node, no later case means anything.
                if !report(&name, ends::run(node, exchange, end, tries)).await {
                    return false;
                }
            }
        }
    }
    has_passed
}

async fn report(name: &str, case: impl Future<Output = Checked>) -> bool {
    let result = timeout(PATIENCE, case).await.unwrap_or_else(|_| Err("it hangs".into()));
    match &result {
        Ok(()) => println!("{name}: no fault"),
        Err(error) => println!("{name}: FAILED: {error}"),
    }
    result.is_ok()
}

/// A new queue, and the workers that have run each of its jobs.
struct Jobs {
    uri: String,
    runs: Arc<Mutex<BTreeMap<u32, Vec<usize>>>>,
    duration: Duration,
}

impl Jobs {
    fn new(duration: Duration) -> Self {
        let uri = format!("bmq://bmq.test.persistent.priority/case-{:x}", fastrand::u64(..));
        Self { uri, runs: Arc::default(), duration }
    }

    async fn start_worker(&self, worker: usize, node: SocketAddr) -> Result<Client, bmq_tokio::Error> {
        let client = connect(node).await?;
        let mut consumer = client.consumer(&self.uri).await?;
        let runs = self.runs.clone();
        let duration = self.duration;
        tokio::spawn(async move {
            while let Ok(job) = consumer.receive().await {
                sleep(duration).await;
                runs.lock().unwrap().entry(number(job.payload())).or_default().push(worker);
                job.confirm();
            }
        });
        Ok(client)
    }

    /// Waits until this many jobs have run, and no further one runs. Returns the worker of each run.
    async fn finish(&self, count: usize) -> Vec<usize> {
        until(|| self.runs.lock().unwrap().len() >= count).await;
        let mut runs = Vec::new();
        loop {
            sleep(REST).await;
            let latest: Vec<usize> = self.runs.lock().unwrap().values().flatten().copied().collect();
            if latest == runs {
                return runs;
            }
            runs = latest;
        }
    }
}

/// A replica with an idle reader keeps its copies of a closed worker's jobs, and delivers them although others have run them.
async fn restart_worker(leader: SocketAddr, replica: SocketAddr) -> Checked {
    const COUNT: usize = 300;
    let jobs = Jobs::new(Duration::from_millis(30));
    let far = jobs.start_worker(0, leader).await?;
    let old = jobs.start_worker(1, replica).await?;
    let sender = connect(replica).await?;
    let (producer, _ignored) = sender.open(&jobs.uri).await?;
    for job in 0..COUNT {
        drop(producer.post(&[], job.to_string()).await?);
    }
    sender.flush().await?;
    old.drain().await?;
    sleep(REST).await;
    let new = jobs.start_worker(2, replica).await?;
    let repeated = jobs.finish(COUNT).await.len() - COUNT;
    tokio::try_join!(far.close(), new.close(), sender.close())?;
    if repeated == 0 { Ok(()) } else { Err(format!("{repeated} of {COUNT} jobs ran twice").into()) }
}

/// Each change of a queue's readers makes the broker start its round of the workers again.
async fn open_for_each_job(leader: SocketAddr, replica: SocketAddr) -> Checked {
    const SHARE: usize = 20;
    const WORKERS: [usize; 3] = [0, 1, 2];
    let jobs = Jobs::new(Duration::ZERO);
    let mut clients = Vec::new();
    for worker in WORKERS {
        clients.push(jobs.start_worker(worker, leader).await?);
    }
    let sender = clients.push_mut(connect(replica).await?);
    for job in 0..SHARE * WORKERS.len() {
        let (producer, _ignored) = sender.open(&jobs.uri).await?;
        producer.send(job.to_string()).await?;
        producer.close().await;
    }
    let runs = jobs.finish(SHARE * WORKERS.len()).await;
    for client in clients {
        client.close().await?;
    }
    let shares = WORKERS.map(|worker| runs.iter().filter(|run| **run == worker).count());
    if shares == [SHARE; 3] { Ok(()) } else { Err(format!("the workers got {shares:?} jobs").into()) }
}
