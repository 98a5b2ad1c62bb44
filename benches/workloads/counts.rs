//! Checks that need no clock: allocations, kept memory, and the growth of instructions.

use std::error::Error;
use std::process::Command;
use std::{env, fs};

use crate::meter::Meter;
use crate::table::Table;
use crate::{bmq, fila, link, mx};

/// A loop over all queues, subscriptions or requests exceeds this; a search in a tree does not.
const MAX_GROWTH: f64 = 1.5;

/// Runs every workload, which checks its results.
pub fn check_memory(table: Table) {
    let count = table.rows.len();
    for mut row in table.rows {
        let [ours, _] = row.works.each_mut().map(|work| Meter::warm(work, 8));
        let is_allowed = row.max_allocations.is_none_or(|max| ours.allocations <= max * ours.units as u64);
        assert!(is_allowed, "{}: {} allocations for {} messages", row.name, ours.allocations, ours.units);
    }
    for pair in [bmq::session::ONE.pair(), fila::session::pair(true, 1, 0), mx::session::pair(0)] {
        let kept = link::kept_after(pair, 1_000_000);
        assert!(kept <= 128 << 10, "a client keeps {kept} bytes after one long message");
    }
    println!("{count} workloads ran within their limits on allocations");
}

/// Runs each work for callgrind, and prints its number of messages.
pub fn profile(table: Table) {
    for mut work in table.rows.into_iter().flat_map(|row| row.works) {
        println!("{}", Meter::warm(&mut work, 3).units);
    }
}

/// Compares the instructions for one message with many queues, subscriptions or requests, and with few.
pub fn check_growth(table: &Table) -> Result<(), Box<dyn Error>> {
    let folder = tempfile::tempdir()?;
    let options =
        "--tool=callgrind --callgrind-out-file=part --toggle-collect=profiled --dump-before=profile_done";
    let mut valgrind = Command::new("valgrind");
    valgrind.args(options.split(' ')).arg(env::current_exe()?).args(["--once", "^growth"]);
    let output = valgrind.current_dir(&folder).output().map_err(|error| format!("valgrind: {error}"))?;
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let mut costs = Vec::new();
    for (number, messages) in (1..).zip(String::from_utf8(output.stdout)?.lines()) {
        let part = fs::read_to_string(folder.path().join(format!("part.{number}")))?;
        let total = part.lines().find_map(|line| line.strip_prefix("totals: ")).ok_or("no totals")?;
        costs.push(total.parse::<f64>()? / messages.parse::<f64>()?);
    }
    assert_eq!(costs.len(), 2 * table.rows.len());
    for (row, [many, few]) in table.rows.iter().zip(costs.as_chunks().0) {
        println!("{:5.2} times {few:6.0} instructions: {}", many / few, row.name);
        assert!(many / few <= MAX_GROWTH, "the cost of a message grows");
    }
    Ok(())
}
