//! Runs random programs of bmq-tokio with mini-broker, at a cluster's leader and at a replica.
//!
//! The arguments are the addresses of the leader and the replica, and a range of seeds such as `0..300`, or `cases` for the aimed cases.
//! `xtask/cluster/README.md` states the law that the programs check.

mod cases;
mod compare;
mod deliveries;
mod ends;
mod generate;
mod program;
mod reader;
mod run;
mod user;

use std::collections::BTreeMap;
use std::error::Error;
use std::net::SocketAddr;
use std::process::ExitCode;
use std::sync::Arc;
use std::time::Duration;

use compare::{Verdict, compare};
use mini_broker::MiniBroker;
use run::{Nodes, run};
use tokio::sync::Semaphore;
use tokio::task::JoinSet;

const PROGRAMS_AT_ONCE: usize = 12;

/// The time after each call. If the results differ, the program runs again with the next of these, because a broker may only have been slow.
const RESTS_MILLIS: [u64; 3] = [80, 250, 1000];

#[derive(Clone, Copy)]
struct Brokers {
    mini: SocketAddr,
    leader: SocketAddr,
    replica: SocketAddr,
}

#[tokio::main]
async fn main() -> Result<ExitCode, Box<dyn Error>> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let [leader, replica, seeds] = &arguments[..] else {
        return Err("expected the addresses of the leader and a replica, and a range of seeds".into());
    };
    if seeds == "cases" {
        let has_passed = cases::run(leader.parse()?, replica.parse()?).await;
        return Ok(ExitCode::from(u8::from(!has_passed)));
    }
    let (first, end) = seeds.split_once("..").ok_or("expected a range of seeds, such as 0..300")?;
    let mini = MiniBroker::start()?;
    let brokers = Brokers { mini: mini.bmq_address(), leader: leader.parse()?, replica: replica.parse()? };
    let room = Arc::new(Semaphore::new(PROGRAMS_AT_ONCE));
    let mut tasks = JoinSet::new();
    for seed in first.parse::<u64>()?..end.parse()? {
        let place = room.clone().acquire_owned().await?;
        tasks.spawn(async move {
            let _place = place;
            judge(seed, brokers).await
        });
    }
    let mut counts: BTreeMap<Verdict, usize> = BTreeMap::new();
    for verdict in tasks.join_all().await {
        *counts.entry(verdict).or_default() += 1;
    }
    for (verdict, count) in &counts {
        println!("{count:5} {verdict}");
    }
    Ok(ExitCode::from(u8::from(counts.keys().any(|verdict| verdict.is_failure()))))
}

/// Runs the program of a seed everywhere, and prints its results if it fails. A fault gets no second run.
async fn judge(seed: u64, brokers: Brokers) -> Verdict {
    let Brokers { mini, leader, replica } = brokers;
    let program = generate::program(seed);
    let mut verdict = Verdict::Differs;
    let mut report = String::new();
    for rest in RESTS_MILLIS.map(Duration::from_millis) {
        let reference = run(&program, Nodes { near: mini, far: mini }, rest, &[]).await;
        let (at_leader, at_replica) = tokio::join!(
            run(&program, Nodes { near: leader, far: replica }, rest, &reference.outcomes),
            run(&program, Nodes { near: replica, far: leader }, rest, &reference.outcomes),
        );
        verdict = compare(&program, &reference, &at_leader, program.is_far).max(compare(
            &program,
            &reference,
            &at_replica,
            program.is_far.map(|is_far| !is_far),
        ));
        report = format!("seed {seed}: {verdict}\n  {program:?}\n");
        for (name, trace) in [("mini-broker", reference), ("leader", at_leader), ("replica", at_replica)] {
            report += &format!("  {name}: {:?} {}\n", trace.outcomes, trace.faults.join("; "));
        }
        if verdict != Verdict::Differs {
            break;
        }
    }
    if verdict.is_failure() {
        print!("{report}");
    }
    verdict
}
