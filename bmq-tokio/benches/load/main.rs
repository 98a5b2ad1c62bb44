//! The growth of bmq-tokio's CPU time with its number of queues, and its memory for each message and queue.
//!
//! `cargo xtask bench` runs this. The clock is paused, so waits take no time, and each run takes the same steps.

mod broker;
mod growth;
mod memory;

use std::env;
use std::process::Command;

type Result<T> = std::result::Result<T, Box<dyn std::error::Error + Send + Sync>>;

codec_testkit::count_allocations!();

/// The name of a work, and its row.
const GROWTH: [(&str, &str); 5] = [
    ("full", "send 16 KiB through a full client"),
    ("close", "close all queues at once"),
    ("flush", "post and flush in a task for each queue"),
    ("drain", "drop all producers during a drain"),
    ("refused", "restore all queues while the broker is not ready"),
];

/// The name of a work, its size, and its row. The work `waiting` reads `/proc`.
const MEMORY: &[(&str, usize, &str)] = &[
    #[cfg(target_os = "linux")]
    ("waiting", 10, "a waiting message of 10 B"),
    #[cfg(target_os = "linux")]
    ("waiting", 100, "a waiting message of 100 B"),
    #[cfg(target_os = "linux")]
    ("waiting", 1024, "a waiting message of 1024 B"),
    ("idle", 300, "an idle queue after a burst"),
];

const ROUNDS: usize = 5;

fn main() -> Result<()> {
    let arguments: Vec<String> = env::args().skip(1).collect();
    if let [flag, work, size, scale] = &arguments[..]
        && flag == "--work"
    {
        println!("{}", run(work, size.parse()?, scale.parse()?)?);
        return Ok(());
    }
    // `cargo test` only checks that everything runs.
    let is_check = !arguments.iter().any(|argument| argument == "--bench");
    let (scale, rounds) = if is_check { (100, 1) } else { (1, ROUNDS) };
    let filter = arguments.iter().find(|argument| !argument.starts_with('-')).map_or("", String::as_str);

    let rows: Vec<_> = GROWTH.into_iter().filter(|(_, name)| name.contains(filter)).collect();
    if !rows.is_empty() {
        println!(
            "\n| bmq-tokio: CPU time for one message or queue | 1,000 queues, µs | 10,000 queues, µs | ratio |"
        );
        println!("|---|---:|---:|---:|");
    }
    for (work, name) in rows {
        let pair = |_| Ok((measure(work, 1000, scale)?, measure(work, 10_000, scale)?));
        let mut pairs: Vec<(f64, f64)> = (0..rounds).map(pair).collect::<Result<_>>()?;
        pairs.sort_by(|a, b| (a.1 / a.0).total_cmp(&(b.1 / b.0)));
        let (few, many) = pairs[rounds / 2];
        println!("| {name} | {few:.1} | {many:.1} | {:.2} |", many / few);
    }

    let rows: Vec<_> = MEMORY.iter().filter(|(.., name)| name.contains(filter)).collect();
    if !rows.is_empty() {
        println!("\n| bmq-tokio: memory | bytes |\n|---|---:|");
    }
    for (work, size, name) in rows {
        println!("| {name} | {:.0} |", measure(work, *size, scale)?);
    }
    Ok(())
}

/// Runs a work in a new process, so that it inherits no memory from an earlier one.
fn measure(work: &str, size: usize, scale: usize) -> Result<f64> {
    let arguments = ["--work", work, &size.to_string(), &scale.to_string()];
    let output = Command::new(env::current_exe()?).args(arguments).output()?;
    if !output.status.success() {
        return Err(format!("{work}: {}", String::from_utf8_lossy(&output.stderr)).into());
    }
    Ok(String::from_utf8(output.stdout)?.trim().parse()?)
}

/// Returns the figure of a work. `size` is a length or a number of queues, and `scale` divides the amount of work.
fn run(work: &str, size: usize, scale: usize) -> Result<f64> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build()?;
    match work {
        "waiting" => runtime.block_on(memory::waiting_message(size, (64 << 20) / scale)),
        "idle" => memory::idle_queue(runtime, size / scale),
        _ => runtime.block_on(growth::run(work, size / scale, 20_000 / scale)),
    }
}
