//! The list of workloads, and the quick table.

use std::error::Error;
use std::time::{Duration, Instant};

use crate::meter::{Meter, Work};

pub struct Table {
    pub rows: Vec<Row>,
    /// The numbers of queues, subscriptions or requests in the rows about growth.
    pub sizes: &'static [usize],
    /// The limit of the next rows.
    pub max_allocations: Option<u64>,
}

pub struct Row {
    /// The work, and after a colon the baseline.
    pub name: String,
    /// Ours and the baseline.
    pub works: [Work; 2],
    /// The allocations that ours may need for each message, once it is warm.
    pub max_allocations: Option<u64>,
}

impl Table {
    pub fn time(&mut self, name: &str, ours: Work, baseline: Work) {
        self.rows.push(Row {
            name: name.into(),
            works: [ours, baseline],
            max_allocations: self.max_allocations,
        });
    }

    pub fn select(mut self, filter: &str) -> Result<Self, Box<dyn Error>> {
        let filter = regex_lite::Regex::new(filter)?;
        self.rows.retain(|row| filter.is_match(&row.name));
        if self.rows.is_empty() { Err(format!("no workload matches {filter}").into()) } else { Ok(self) }
    }

    /// Prints the best window of each work. It visits all rows again and again, so that a busy moment spoils none.
    pub fn print(mut self) {
        let end = Instant::now() + Duration::from_millis(400) * (self.rows.len() as u32 + 5);
        let mut best: Vec<_> =
            self.rows.iter_mut().map(|row| row.works.each_mut().map(Meter::window)).collect();
        while Instant::now() < end {
            for (row, best) in self.rows.iter_mut().zip(&mut best) {
                let visit = Instant::now();
                while visit.elapsed() < Duration::from_millis(5) {
                    for (work, best) in row.works.iter_mut().zip(&mut *best) {
                        let meter = Meter::window(work);
                        if meter.nanos_each() < best.nanos_each() {
                            *best = meter;
                        }
                    }
                }
            }
        }
        println!("| {:82} | ours, ns | floor or peer | ratio | allocations |", "work : baseline");
        println!("|{:-<84}|---------:|--------------:|------:|------------:|", "");
        for (Row { name, .. }, [ours, baseline]) in self.rows.iter().zip(best) {
            let allocations = ours.allocations as f64 / ours.units as f64;
            let (ours, baseline) = (ours.nanos_each(), baseline.nanos_each());
            println!(
                "| {name:82} | {ours:8.1} | {baseline:13.1} | {:5.2} | {allocations:11.2} |",
                ours / baseline
            );
        }
    }
}
