//! One set of workloads for Criterion, for a quick table, and for checks of what can be counted. See README.md.

mod bmq;
mod bridge;
mod counts;
mod driver;
mod fila;
mod job;
mod link;
mod long;
mod meter;
mod mx;
mod table;

use std::time::Duration;

use criterion::Criterion;
use meter::Meter;
use table::Table;

codec_testkit::count_allocations!();

/// Returns all workloads. Those about growth compare each of `sizes` with 10.
fn workloads(sizes: &'static [usize]) -> Table {
    let mut table = Table { rows: Vec::new(), sizes, max_allocations: None };
    let mut add = |parts: &[fn(&mut Table)], max_allocations| {
        table.max_allocations = max_allocations;
        parts.iter().for_each(|part| part(&mut table));
    };
    add(&[bmq::codec::rows, fila::codec::rows, mx::codec::rows], Some(0));
    add(&[bmq::session::rows, fila::session::rows], Some(0));
    add(&[mx::session::rows], Some(2));
    add(&[bmq::job::rows, fila::job::rows, mx::job::rows], None);
    add(&[bmq::session::growth, fila::session::growth, mx::session::growth, bridge::rows], None);
    table
}

fn main() -> Result<(), Box<dyn std::error::Error>> {
    // Counts are exact, so a smaller size shows growth. That keeps them quick without optimisation.
    let (timed, counted) = (&[1000, 10_000], &[300]);
    let arguments: Vec<_> = std::env::args().skip(1).collect();
    match arguments.iter().map(String::as_str).collect::<Vec<_>>()[..] {
        [] => counts::check_memory(workloads(counted)),
        ["--growth", ..] => counts::check_growth(&workloads(counted).select("^growth")?)?,
        ["--once", filter, ..] => counts::profile(workloads(counted).select(filter)?),
        ["--table", filter, ..] => print_tables(workloads(timed).select(filter)?)?,
        ["--long-row", name] => {
            workloads(counted).rows.into_iter().filter(|row| row.name == name).for_each(long::print_row)
        }
        _ => criterion(workloads(timed)),
    }
    Ok(())
}

/// glibc adapts its thresholds to the largest freed block. Do that now, so that rows do not affect each other.
fn settle_allocator() {
    drop(std::hint::black_box(Vec::<u8>::with_capacity(24 << 20)));
}

fn print_tables(mut table: Table) -> Result<(), Box<dyn std::error::Error>> {
    let long: Vec<_> =
        table.rows.extract_if(.., |row| row.name.starts_with("long ")).map(|row| row.name).collect();
    if !table.rows.is_empty() {
        settle_allocator();
        table.print();
    }
    if long.is_empty() { Ok(()) } else { long::print(&long) }
}

/// One iteration is one message.
fn criterion(table: Table) {
    settle_allocator();
    let short = Criterion::default().warm_up_time(Duration::from_millis(200));
    let mut criterion = short.measurement_time(Duration::from_secs(1)).sample_size(20).configure_from_args();
    for row in table.rows {
        let mut group = criterion.benchmark_group(row.name);
        for (name, mut work) in ["ours", "baseline"].into_iter().zip(row.works) {
            group.bench_function(name, |bencher| {
                work(&mut Meter::default());
                bencher.iter_custom(|messages| {
                    let mut meter = Meter::default();
                    while (meter.units as u64) < messages {
                        work(&mut meter);
                    }
                    Duration::from_nanos((meter.nanos_each() * messages as f64).ceil() as u64)
                });
            });
        }
    }
    criterion.final_summary();
}
