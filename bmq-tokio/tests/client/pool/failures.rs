//! The pool keeps working, or exits with the cause, when its jobs, its queue or its client fail.

use std::io::{Read, read_to_string};
use std::process::{Child, Stdio};
use std::thread::{self, JoinHandle};

use bmq_codec::schema::StatusCategory;
use bmq_tokio::{Error, Options};
use tokio::task::JoinSet;
use tokio::time::sleep;

use super::workers::supervise;
use super::{pool_command, terminate};
use crate::scripted::{A, Fault, SECOND, Scripted};
use crate::{soon, text};

/// A pool for the queue `A`. It is killed at the end of a test, also after a panic.
struct Pool {
    process: Child,
    outputs: Option<[JoinHandle<String>; 2]>,
}

struct End {
    status: Option<i32>,
    done: Vec<usize>,
    last_error: String,
}

impl Pool {
    fn start(address: &str) -> Self {
        let mut command = pool_command(address, A);
        let mut process = command.env("RUST_BACKTRACE", "0").stderr(Stdio::piped()).spawn().unwrap();
        let outputs = [collect(process.stdout.take().unwrap()), collect(process.stderr.take().unwrap())];
        Self { process, outputs: Some(outputs) }
    }

    async fn stop(self) -> End {
        terminate(&self.process);
        self.end().await
    }

    async fn end(mut self) -> End {
        until(|| self.process.try_wait().unwrap().is_some()).await;
        let [stdout, stderr] = self.outputs.take().unwrap().map(|output| output.join().unwrap());
        let jobs = stdout.lines().filter_map(|line| line.split_once("done b"));
        let mut done: Vec<_> = jobs.map(|(_, job)| job.trim_matches('"').parse().unwrap()).collect();
        done.sort_unstable();
        let last_error = stderr.lines().last().unwrap_or_default().to_owned();
        End { status: self.process.wait().unwrap().code(), done, last_error }
    }
}

impl Drop for Pool {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

fn collect(pipe: impl Read + Send + 'static) -> JoinHandle<String> {
    thread::spawn(|| read_to_string(pipe).unwrap())
}

async fn until(mut condition: impl FnMut() -> bool) {
    soon(async {
        while !condition() {
            sleep(SECOND / 100).await;
        }
    })
    .await;
}

/// Stores jobs, and lets the broker forget the disconnect of their producer.
async fn add_jobs(broker: &Scripted, jobs: impl IntoIterator<Item = impl ToString>) {
    let client = broker.connect(Options::new()).await.unwrap();
    let producer = client.producer(A).await.unwrap();
    for job in jobs {
        drop(producer.post(&[], job.to_string()).await.unwrap());
    }
    client.close().await.unwrap();
    broker.change(|state| state.disconnects = 0);
}

async fn pool_with_jobs(jobs: impl IntoIterator<Item = impl ToString>) -> (Scripted, Pool) {
    let broker = Scripted::default();
    add_jobs(&broker, jobs).await;
    let pool = Pool::start(&broker.listen(0).await);
    (broker, pool)
}

fn confirmed(broker: &Scripted) -> usize {
    broker.state().queue(A).confirmed.len()
}

async fn assert_drains_and_fails(broker: &Scripted, pool: Pool, cause: &str) {
    let end = pool.end().await;
    assert_eq!(end.status, Some(1));
    assert!(end.last_error.contains(cause), "{}", end.last_error);
    assert_eq!(confirmed(broker), end.done.len());
    assert_eq!(broker.state().disconnects, 1);
}

#[tokio::test]
async fn if_one_job_in_100_panics_it_stays_in_the_queue_and_the_others_run_once() {
    // These are more panics than workers.
    let works = |number: &usize| !number.is_multiple_of(100);
    let jobs = (0..2000).map(|number| if works(&number) { number.to_string() } else { "panic".into() });
    let (broker, pool) = pool_with_jobs(jobs).await;
    until(|| confirmed(&broker) >= 1980).await;
    let end = pool.stop().await;
    assert_eq!(end.status, Some(0));
    assert_eq!(end.done, Vec::from_iter((0..2000).filter(works)));

    let mut consumer = broker.connect(Options::new()).await.unwrap().consumer(A).await.unwrap();
    for _ in 0..20 {
        assert_eq!(text(&mut consumer).await, "panic");
    }
}

#[tokio::test]
async fn the_pool_fails_if_all_jobs_panic() {
    let (broker, pool) = pool_with_jobs(["panic"; 600]).await;
    assert_drains_and_fails(&broker, pool, "too many jobs have panicked").await;
    assert_eq!(confirmed(&broker), 0);
}

#[tokio::test]
async fn the_pool_fails_if_dropped_jobs_fill_the_limit() {
    let (broker, pool) = pool_with_jobs(["drop"; 900].into_iter().chain(["1"; 200])).await;
    assert_drains_and_fails(&broker, pool, "Stalled(").await;
    assert_eq!(confirmed(&broker), 100, "the jobs in progress must finish");
}

#[tokio::test]
async fn the_pool_fails_if_its_queue_does_not_open() {
    let broker = Scripted::default();
    broker.fail(A, Fault::RefusesOpen);
    let pool = Pool::start(&broker.listen(0).await);
    assert_drains_and_fails(&broker, pool, "too many consumers").await;
}

#[tokio::test]
async fn the_pool_fails_if_its_queue_is_not_restored() {
    let (broker, pool) = pool_with_jobs([1]).await;
    until(|| confirmed(&broker) == 1).await;
    broker.change(|state| {
        state.queue(A).exists = false;
        state.refuses_new_queues = Some(StatusCategory::E_NOT_SUPPORTED);
        state.cuts += 1;
    });
    assert_drains_and_fails(&broker, pool, "no new queue").await;
}

#[tokio::test]
async fn a_signal_before_the_answer_to_the_subscription_leads_to_a_disconnect() {
    let broker = Scripted::default();
    broker.change(|state| state.delays_configure = true);
    let pool = Pool::start(&broker.listen(0).await);
    until(|| !broker.state().queue(A).subscriptions.is_empty()).await;
    terminate(&pool.process);
    sleep(SECOND).await;
    broker.change(|state| state.delays_configure = false);
    assert_eq!(pool.end().await.status, Some(0));
    assert_eq!(broker.state().disconnects, 1);
}

#[tokio::test]
async fn an_outage_that_passes_does_not_end_the_pool() {
    let (broker, pool) = pool_with_jobs(0..50).await;
    until(|| confirmed(&broker) == 50).await;
    broker.go_down().await;
    broker.change(|state| state.is_down = false);
    add_jobs(&broker, 50..100).await;
    until(|| confirmed(&broker) == 100).await;
    let end = pool.stop().await;
    assert_eq!((end.status, end.done), (Some(0), Vec::from_iter(0..100)));
}

#[tokio::test]
async fn an_unreadable_message_does_not_end_the_pool() {
    let broker = Scripted::default();
    broker.fail(A, Fault::Damages);
    add_jobs(&broker, [1]).await;
    let pool = Pool::start(&broker.listen(0).await);
    until(|| broker.state().queue(A).deliveries == 1).await;
    broker.fail(A, Fault::None);
    add_jobs(&broker, [2]).await;
    until(|| confirmed(&broker) == 1).await;
    let end = pool.stop().await;
    assert_eq!((end.status, end.done), (Some(0), vec![2]));
    assert!(end.last_error.contains("cannot read message"), "{}", end.last_error);
}

#[tokio::test]
async fn the_pool_fails_if_unreadable_messages_fill_the_limit() {
    let broker = Scripted::default();
    broker.fail(A, Fault::Damages);
    add_jobs(&broker, 0..1100).await;
    let pool = Pool::start(&broker.listen(0).await);
    assert_drains_and_fails(&broker, pool, "Stalled(").await;
}

// The remaining tests need their own client, so they call `supervise`, whose result `main` returns.

#[tokio::test(start_paused = true)]
async fn the_pool_fails_if_its_client_gives_up() {
    let broker = Scripted::default();
    add_jobs(&broker, [1]).await;
    let client = broker.connect(Options::new().max_reconnects(2)).await.unwrap();
    let mut workers = JoinSet::new();
    let (result, ()) = tokio::join!(soon(supervise(&client, A, &mut workers)), async {
        until(|| confirmed(&broker) == 1).await;
        broker.go_down().await;
    });
    let error = result.unwrap_err();
    assert!(matches!(error.downcast_ref(), Some(Error::Io(cause)) if cause.to_string() == "down"), "{error}");
}

#[tokio::test(start_paused = true)]
async fn the_drain_of_another_task_is_no_failure() {
    let broker = Scripted::default();
    add_jobs(&broker, 0..200).await;
    let client = broker.connect(Options::new()).await.unwrap();
    let mut workers = JoinSet::new();
    let (result, drained) = tokio::join!(soon(supervise(&client, A, &mut workers)), async {
        sleep(SECOND / 20).await;
        client.drain().await
    });
    assert!(result.is_ok() && drained.is_ok(), "{result:?}, {drained:?}");
    client.drain().await.unwrap();
    assert_eq!(confirmed(&broker) as u64, client.counters().delivered);
}
