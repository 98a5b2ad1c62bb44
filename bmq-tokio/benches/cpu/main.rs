//! The CPU time and the memory of bmq-tokio, next to a plain socket, the bare session, and itself with more load.
//!
//! `cargo bench -p bmq-tokio --bench cpu [-- TEXT]` prints the rows whose names contain the text. `PEERS_PYTHON` names
//! a Python with the package `blazingmq`, which adds the official client.

mod bare;
mod client;
mod socket;
mod work;

use std::env;
use std::process::Command;

use mini_broker::MiniBroker;
use work::{Figures, Result, Task, Work};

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
    ["produce 64 KiB, `main` : one thread", "main produce n=1500 size=65536 window=100", "one"],
    ["produce 1 MiB, `main` : one thread", "main produce n=96 size=1048576 window=8", "one"],
    ["consume 64 KiB, `main` : one thread", "main consume n=1500 size=65536 window=500", "one"],
    ["consume 1 MiB, `main` : one thread", "main consume n=96 size=1048576 window=32", "one"],
    ["consume 64 KiB, spawned : one thread", "spawned consume n=1500 size=65536 window=500", "one"],
    ["consume 1 MiB, spawned : one thread", "spawned consume n=96 size=1048576 window=32", "one"],
    ["round trip, `main` : one thread", "main echo n=2000", "one"],
    ["round trip, spawned : one thread", "spawned echo n=2000", "one"],
    ["round trip : bare session", "one echo n=2000", "bare"],
    ["round trip, 100 in flight : bare session", "one echo n=50000 window=100", "bare"],
    ["round trip, 100 in flight : official Python client", "one echo n=10000 window=100", "python"],
    ["round trip, 1,000 waiting clones : 1", "one workers n=2000 tasks=1000", "one workers n=2000"],
    ["produce, 100 tasks : 1", "one produce n=50000 tasks=100", "one produce n=50000 window=100"],
    ["produce, 10,000 queues : 10", "one produce n=50000 window=1000 queues=10000", "one produce n=50000 window=1000 queues=10"],
    ["open and close, 10,000 queues : 1,000", "one open n=10000 queues=10000", "one open n=1000 queues=1000"],
];

#[rustfmt::skip]
const MEMORY: &[[&str; 3]] = &[
    ["1,000 consumers : 1,000 producers", "one consume n=1000 window=1000 queues=1000", "one produce n=1000 window=1000 queues=1000"],
    ["posting 64 KiB without waiting : the limit", "one flood n=3000 size=65536", "limit"],
    ["posting 1 KiB without waiting : the limit", "one flood n=150000 size=1024", "limit"],
    ["posting 100 B without waiting : the limit", "one flood n=600000", "limit"],
    ["posting 10 B without waiting : the limit", "one flood n=1200000 size=10", "limit"],
    ["500,000 round trips : 10,000", "one echo n=500000 window=1000", "one echo n=10000 window=1000"],
];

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
    bench.table("CPU time for one message", "µs", TIMES, 15, |figures, work| {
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
                let work = Work::parse(work)?;
                let work = if self.is_check { work.shortened() } else { work };
                Ok(figure(measure(client, work)?, work))
            };
            let pairs =
                (0..if self.is_check { 1 } else { rounds }).map(|_| Ok((measure(ours)?, measure(baseline)?)));
            let mut pairs: Vec<_> = pairs.collect::<Result<_>>()?;
            pairs.sort_by(|a, b| (a.0 / a.1).total_cmp(&(b.0 / b.1)));
            let (ours, baseline) = pairs[pairs.len() / 2];
            println!("| {name} | {ours:.2} | {baseline:.2} | {:.2} |", ours / baseline);
        }
        Ok(())
    }
}

/// Runs a client against a new peer. It gets a new process, so that it inherits no memory from an earlier run.
fn measure(client: &str, work: Work) -> Result<Figures> {
    let ours = |client: &str, address: &str, work: Work| {
        figures(Command::new(env::current_exe()?).args(["--client", client, address, &work.to_string()]))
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
        ]));
    }
    if work.task == Task::Consume {
        ours("one", &address, Work { task: Task::Produce, ..work })?;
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
