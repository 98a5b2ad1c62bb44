//! The worker pool of the README, as a process that gets SIGTERM.

/// Replaces the pool's `println!`, so that a job fails if its payload asks for that.
macro_rules! println {
    ($format:literal, $payload:expr) => {
        match &$payload[..] {
            b"panic" => panic!("the job asks for a panic"),
            b"drop" => continue,
            _ => std::println!($format, $payload),
        }
    };
}

mod failures;
#[path = "../../examples/workers.rs"]
mod workers;

use std::collections::BTreeSet;
use std::io::{BufRead, BufReader};
use std::process::{Child, Command, ExitCode, Stdio, Termination};
use std::time::Instant;

use crate::scripted::{A, Fault, SECOND, Scripted};
use crate::{Broker, PRIORITY, text, uri};

const TEST: &str = "pool::no_job_is_lost_or_repeated_in_100_stops_under_load";

fn pool_command(address: &str, uri: &str) -> Command {
    let mut command = Command::new(std::env::current_exe().unwrap());
    command.args(["--exact", TEST, "--nocapture"]).stdout(Stdio::piped());
    command.env("IS_POOL", "1").env("BMQ_BROKER", address).env("BMQ_QUEUE", uri);
    command
}

fn start_pool(address: &str, uri: &str) -> Child {
    pool_command(address, uri).spawn().unwrap()
}

fn terminate(pool: &Child) {
    let kill = format!("kill -TERM {}", pool.id());
    assert!(Command::new("sh").args(["-c", &kill]).status().unwrap().success());
}

/// Runs the pool until it has done `count` jobs, stops it, and returns all that it did.
fn run_pool(address: &str, uri: &str, count: usize) -> Vec<String> {
    let mut pool = start_pool(address, uri);
    let lines = BufReader::new(pool.stdout.take().unwrap()).lines().map(Result::unwrap);
    let mut jobs = lines.filter_map(|line| Some(line.split_once("done b")?.1.trim_matches('"').to_owned()));
    let mut done: Vec<_> = jobs.by_ref().take(count).collect();
    terminate(&pool);
    done.extend(jobs);
    assert!(pool.wait().unwrap().success());
    done
}

#[test]
fn no_job_is_lost_or_repeated_in_100_stops_under_load() {
    if std::env::var_os("IS_POOL").is_some() {
        // Like a real program, this ends its runtime and all tasks when `main` returns.
        let code = workers::main().report();
        std::process::exit(i32::from(code != ExitCode::SUCCESS));
    }
    let broker = Broker::new();
    let uri = uri(PRIORITY);
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let client = runtime.block_on(broker.client());
    let producer = runtime.block_on(client.producer(&uri)).unwrap();
    let mut waiting = BTreeSet::new();
    let mut jobs = (0_u32..).map(|number| number.to_string());
    for round in 0..100 {
        for job in jobs.by_ref().take(200 - waiting.len()) {
            drop(producer.try_post(&[], job.clone()).unwrap());
            waiting.insert(job);
        }
        runtime.block_on(client.flush()).unwrap();
        for job in run_pool(&broker.address, &uri, 1 + round % 24) {
            assert!(waiting.remove(&job), "job {job} ran twice");
        }
    }
    runtime.block_on(async {
        let mut consumer = broker.client().await.consumer(&uri).await.unwrap();
        while !waiting.is_empty() {
            assert!(waiting.remove(&text(&mut consumer).await), "a finished job is still in the queue");
        }
    });
}

#[tokio::test]
async fn the_pool_stops_while_it_waits_for_its_queue() {
    let broker = Scripted::default();
    broker.fail(A, Fault::IgnoresOpen);
    let mut pool = start_pool(&broker.listen(0).await, A);
    while broker.state().queue(A).opens == 0 {
        tokio::time::sleep(SECOND / 100).await;
    }
    terminate(&pool);
    let start = Instant::now();
    while pool.try_wait().unwrap().is_none() && start.elapsed() < SECOND * 30 {
        tokio::time::sleep(SECOND / 100).await;
    }
    // This ends a pool that has ignored the signal, so that the test fails instead of waiting forever.
    pool.kill().unwrap();
    assert!(pool.wait().unwrap().success());
}

#[test]
fn the_readme_shows_this_pool() {
    let (_, code) = include_str!("../../examples/workers.rs").split_once("\n\n").unwrap();
    assert!(include_str!("../../README.md").contains(&code.replace("pub(crate) ", "")));
}
