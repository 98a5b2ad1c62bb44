//! The CPU time and the memory of bmq-tokio, next to a plain socket, the bare session, and itself with more load.
//!
//! `cargo bench -p bmq-tokio --bench cpu [-- TEXT]` prints the rows whose names contain the text. `PEERS_PYTHON` names
//! a Python with the package `blazingmq`, which adds the official client. `OTHER_BENCH` names this program from
//! another version, which the first table then compares with.

mod bare;
mod client;
mod socket;
mod work;

use std::env;
use std::ffi::OsStr;
use std::process::Command;

use mini_broker::MiniBroker;
use work::{Figures, Result, Task, Work};

/// The name and the [`Work`] of the rows that are measured in each of the [`PLACES`].
const USES: &[[&str; 2]] = &[
    ["round trip 100 B", "echo n=2000"],
    ["round trip 1 KiB", "echo n=2000 size=1024"],
    ["round trip 64 KiB", "echo n=600 size=65536"],
    ["round trip 1 MiB", "echo n=64 size=1048576"],
    ["post 100 B", "produce n=100000 window=1000"],
    ["post 1 KiB", "produce n=50000 size=1024 window=1000"],
    ["post 64 KiB", "produce n=1500 size=65536 window=100"],
    ["post 1 MiB", "produce n=96 size=1048576 window=8"],
    ["receive 100 B", "consume n=100000 window=1000"],
    ["receive 1 KiB", "consume n=50000 size=1024 window=1000"],
    ["receive 64 KiB", "consume n=1500 size=65536 window=500"],
    ["receive 1 MiB", "consume n=96 size=1048576 window=32"],
];

/// The runtimes of [`client::run`].
const PLACES: [&str; 3] = ["main", "spawned", "one"];

/// The name of a row, our run, and the baseline. Each run is a client and its [`Work`].
#[rustfmt::skip]
const TIMES: &[[&str; 3]] = &[
    ["produce 100 B : socket", "one produce n=100000 window=1000", "socket"],
    ["produce 1 KiB : socket", "one produce n=50000 size=1024 window=1000", "socket"],
    ["produce 64 KiB : socket", "one produce n=1500 size=65536 window=100", "socket"],
    ["produce 1 MiB : socket", "one produce n=96 size=1048576 window=8", "socket"],
    ["produce 64 KiB, filling a new `Vec` : socket", "one produce n=1500 size=65536 window=100 fresh=1", "socket"],
    ["consume 100 B : socket", "one consume n=100000 window=1000", "socket"],
    ["consume 1 KiB : socket", "one consume n=50000 size=1024 window=1000", "socket"],
    ["consume 64 KiB : socket", "one consume n=1500 size=65536 window=500", "socket"],
    ["consume 1 MiB : socket", "one consume n=96 size=1048576 window=32", "socket"],
    ["round trip : bare session", "one echo n=2000", "bare"],
    ["round trip, 100 in flight : bare session", "one echo n=50000 window=100", "bare"],
    ["round trip : official Python client", "one echo n=2000", "python"],
    ["round trip, 100 in flight : official Python client", "one echo n=10000 window=100", "python"],
    ["round trip of 64 KiB, 10 in flight : official Python client", "one echo n=1000 size=65536 window=10", "python"],
    ["round trip of 1 MiB : official Python client", "one echo n=64 size=1048576", "python"],
    ["round trip, 1,000 waiting clones : 1", "one workers n=2000 tasks=1000", "one workers n=2000"],
    ["produce, 100 tasks : 1", "one produce n=50000 tasks=100", "one produce n=50000 window=100"],
    ["produce on two threads, 100 tasks : 1", "spawned produce n=50000 tasks=100", "spawned produce n=50000 window=100"],
    ["consume, 100 tasks : 1", "one consume n=100000 window=1000 tasks=100", "one consume n=100000 window=1000"],
    ["consume on two threads, 100 tasks : 1", "spawned consume n=100000 window=1000 tasks=100", "spawned consume n=100000 window=1000"],
    ["produce, 10,000 queues : 10", "one produce n=50000 window=1000 queues=10000", "one produce n=50000 window=1000 queues=10"],
    ["open and close, 10,000 queues : 1,000", "one open n=10000 queues=10000", "one open n=1000 queues=1000"],
];

/// A flood shares its thread with the client. On its own one, the client keeps up, and never reaches its limit.
#[rustfmt::skip]
const MEMORY: &[[&str; 3]] = &[
    ["1,000 consumers : 1,000 producers", "one consume n=1000 window=1000 queues=1000", "one produce n=1000 window=1000 queues=1000"],
    ["posting 64 KiB without waiting : the limit", "one+ flood n=3000 size=65536", "limit"],
    ["posting 1 KiB without waiting : the limit", "one+ flood n=150000 size=1024", "limit"],
    ["posting 100 B without waiting : the limit", "one+ flood n=600000", "limit"],
    ["posting 10 B without waiting : the limit", "one+ flood n=1200000 size=10", "limit"],
    ["500,000 round trips : 10,000", "one echo n=500000 window=1000", "one echo n=10000 window=1000"],
];

const ROUNDS: usize = 7;

fn main() -> Result<()> {
    let arguments: Vec<String> = env::args().skip(1).collect();
    if let [flag, client, address, work] = &arguments[..]
        && flag == "--client"
    {
        let Figures { seconds, mebibytes } = run(client, address, Work::parse(work)?)?;
        println!("{seconds} {mebibytes}");
        return Ok(());
    }
    let bench = Bench {
        is_check: !arguments.iter().any(|argument| argument == "--bench"),
        filter: arguments.into_iter().find(|argument| !argument.starts_with('-')).unwrap_or_default(),
    };
    bench.uses()?;
    bench.table("CPU time for one message", "µs", TIMES, ROUNDS, |figures, work| {
        figures.seconds * 1e6 / work.n as f64
    })?;
    if cfg!(target_os = "linux") {
        bench.table("peak resident memory", "MiB", MEMORY, 3, |figures, _| figures.mebibytes)?;
    }
    Ok(())
}

fn run(client: &str, address: &str, work: Work) -> Result<Figures> {
    match client {
        "socket" => socket::run(address, work),
        "bare" => bare::run(address, work),
        runtime => client::run(runtime, address, work),
    }
}

struct Bench {
    /// True under `cargo test`, which only checks that everything runs.
    is_check: bool,
    filter: String,
}

impl Bench {
    /// Prints the median times with the client's own thread and with `Options::runtime`, and their median ratios to another version.
    fn uses(&self) -> Result<()> {
        let this = env::current_exe()?.into_os_string();
        let other = env::var_os("OTHER_BENCH");
        let rows = USES
            .iter()
            .flat_map(|[name, work]| PLACES.map(|place| (format!("{name}, {place}"), place, work)));
        for (index, (name, place, work)) in rows.filter(|(name, ..)| name.contains(&self.filter)).enumerate()
        {
            if index == 0 {
                println!("\n| CPU time for one message, µs | default | with `runtime` |\n|---|---:|---:|");
            }
            let work = self.work(work)?;
            let time = |program: &OsStr, client: &str| -> Result<f64> {
                Ok(measure(program, client, work)?.seconds * 1e6 / work.n as f64)
            };
            let mut rounds = Vec::new();
            for _ in 0..self.rounds(ROUNDS) {
                let times = [time(&this, place)?, time(&this, &format!("{place}+"))?];
                rounds.push((times, other.as_ref().map(|other| time(other, place)).transpose()?));
            }
            let [default, shared] = [0, 1].map(|column| {
                let time = median(rounds.iter().map(|(times, _)| times[column])).unwrap_or_default();
                match median(rounds.iter().filter_map(|(times, other)| Some(times[column] / (*other)?))) {
                    Some(ratio) => format!("{time:.2} ({ratio:.2}×)"),
                    None => format!("{time:.2}"),
                }
            });
            println!("| {name} | {default} | {shared} |");
        }
        Ok(())
    }

    fn work(&self, text: &str) -> Result<Work> {
        Work::parse(text).map(|work| if self.is_check { work.shortened() } else { work })
    }

    fn rounds(&self, wanted: usize) -> usize {
        if self.is_check { 1 } else { wanted }
    }

    /// Prints the round with the median ratio of each row.
    fn table(
        &self,
        title: &str,
        unit: &str,
        rows: &[[&str; 3]],
        rounds: usize,
        figure: fn(Figures, Work) -> f64,
    ) -> Result<()> {
        let rows: Vec<_> = rows.iter().filter(|[name, ..]| name.contains(&self.filter)).collect();
        if rows.is_empty() {
            return Ok(());
        }
        println!("\n| {title} : baseline | ours, {unit} | baseline | ratio |\n|---|---:|---:|---:|");
        for [name, ours, baseline] in rows {
            if *baseline == "python" && env::var_os("PEERS_PYTHON").is_none() {
                println!("| {name} | left out: PEERS_PYTHON is not set | | |");
                continue;
            }
            let ours = ours.split_once(' ').ok_or("a run needs work")?;
            let baseline = baseline.split_once(' ').unwrap_or((baseline, ours.1));
            let measure = |(client, work): (&str, &str)| -> Result<f64> {
                let work = self.work(work)?;
                Ok(figure(measure(env::current_exe()?.as_ref(), client, work)?, work))
            };
            let pairs = (0..self.rounds(rounds)).map(|_| Ok((measure(ours)?, measure(baseline)?)));
            let mut pairs: Vec<_> = pairs.collect::<Result<_>>()?;
            pairs.sort_by(|a, b| (a.0 / a.1).total_cmp(&(b.0 / b.1)));
            let (ours, baseline) = pairs[pairs.len() / 2];
            println!("| {name} | {ours:.2} | {baseline:.2} | {:.2} |", ours / baseline);
        }
        Ok(())
    }
}

fn median(values: impl Iterator<Item = f64>) -> Option<f64> {
    let mut values: Vec<_> = values.collect();
    values.sort_by(f64::total_cmp);
    values.get(values.len() / 2).copied()
}

/// Runs a client against a new peer. It gets a new process, so that it inherits no memory from an earlier run.
fn measure(program: &OsStr, client: &str, work: Work) -> Result<Figures> {
    let ours = |client: &str, address: &str, work: Work| {
        figures(Command::new(program).args(["--client", client, address, &work.to_string()]))
    };
    match client {
        "limit" => return Ok(Figures { seconds: 0.0, mebibytes: (client::LIMIT >> 20) as f64 }),
        "socket" => return ours(client, &socket::serve(work)?.to_string(), work),
        _ => {}
    }
    let broker = MiniBroker::start()?;
    let address = broker.bmq_address().to_string();
    if client == "python" {
        let mut python = Command::new(env::var("PEERS_PYTHON")?);
        return figures(python.args([
            "benches/cpu/official.py",
            &address,
            &work.uri(0),
            &work.rounds().to_string(),
            &work.window.to_string(),
            &work.size.to_string(),
        ]));
    }
    if work.task == Task::Consume {
        ours("one", &address, Work { task: Task::Produce, tasks: 1, ..work })?;
    }
    ours(client, &address, work)
}

fn figures(command: &mut Command) -> Result<Figures> {
    let output = command.output()?;
    if !output.status.success() {
        return Err(format!("{command:?}: {}", String::from_utf8_lossy(&output.stderr)).into());
    }
    let text = String::from_utf8(output.stdout)?;
    let mut numbers = text.split_whitespace();
    let seconds = numbers.next().ok_or("no figures")?.parse()?;
    Ok(Figures { seconds, mebibytes: numbers.next().map_or(Ok(0.0), str::parse)? })
}
