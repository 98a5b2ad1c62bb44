//! Long messages in steady traffic, with the allocator as an embedder has it.

use std::error::Error;
use std::process::Command;
use std::{env, fs};

use crate::link::{CASES, CLIENT, FLOWS, Link, Pair, SIDES};
use crate::meter::Meter;
use crate::table::{Row, Table};

const ROUNDS: usize = 40;

/// Compares a session with the bare codec.
pub fn rows(table: &mut Table, name: &str, ours: fn() -> Pair, bare: fn() -> Pair) {
    for (flow, side) in CASES {
        for (batch, len, size) in [(16, 64 << 10, "64 KiB"), (1, 1_000_000, "1 MB")] {
            let works = [ours, bare].map(|pair| Link::new(1, pair).work(flow, side, batch, len));
            // BlazingMQ's `put` must keep a copy of each message.
            let copies = name == "bmq" && (flow, side) == (CLIENT, CLIENT);
            let name = format!("long {name} {} {}, {batch} × {size} : bare codec", SIDES[side], FLOWS[flow]);
            table.rows.push(Row { name, works, max_allocations: table.max_allocations.filter(|_| !copies) });
        }
    }
}

/// Runs each row in a new process, because glibc adapts its thresholds to the blocks that were freed before.
pub fn print(names: &[String]) -> Result<(), Box<dyn Error>> {
    println!("\n| {:82} | ours, µs | bare codec | ratio | page faults |", "work : baseline");
    println!("|{:-<84}|---------:|-----------:|------:|------------:|", "");
    for name in names {
        let status = Command::new(env::current_exe()?).args(["--long-row", name]).status()?;
        assert!(status.success(), "{name}");
    }
    Ok(())
}

/// Prints the median time of both works, and the page faults for one message. These include the session of the peer.
pub fn print_row(Row { name, works, .. }: Row) {
    let [(ours, faults), (bare, _)] = works.map(|mut work| {
        Meter::warm(&mut work, 8);
        let mut meters: [Meter; ROUNDS] = std::array::from_fn(|_| Meter::default());
        let before = page_faults();
        meters.iter_mut().for_each(&mut work);
        let faults = (page_faults() - before) / (ROUNDS * meters[0].units) as f64;
        meters.sort_by(|one, other| one.nanos_each().total_cmp(&other.nanos_each()));
        (meters[ROUNDS / 2].nanos_each() / 1000.0, faults)
    });
    println!("| {name:82} | {ours:8.1} | {bare:10.1} | {:5.2} | {faults:11.1} |", ours / bare);
}

/// Returns the minor page faults of this process, or NaN on a system other than Linux.
fn page_faults() -> f64 {
    let status = fs::read_to_string("/proc/self/stat").unwrap_or_default();
    let after_name = status.rsplit(')').next().unwrap_or_default();
    after_name.split_whitespace().nth(7).and_then(|count| count.parse().ok()).unwrap_or(f64::NAN)
}
