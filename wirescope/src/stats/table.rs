//! Statistics as tables for people.

use super::queue::Row;
use super::{Extent, Period, Stats, UNREADABLE};
use crate::pairing::Summary;
use crate::text::plain::count;
use crate::time::span;
use std::fmt;

/// The maximum number of rows of a table. JSON contains all.
const SHOWN: usize = 50;

/// A table with a limited number of rows.
struct Table {
    table: crate::text::table::Table,
    rows: usize,
}

impl Table {
    fn new(texts: usize, head: &[&str]) -> Self {
        Self { table: crate::text::table::Table::new(texts, head), rows: 0 }
    }

    /// Adds a row. It is not made if it would not be shown.
    fn add(&mut self, row: impl FnOnce() -> Vec<String>) {
        if self.rows < SHOWN {
            self.table.row(&row());
        }
        self.rows += 1;
    }

    fn fmt(mut self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.table.has_rows() {
            write!(f, "\n{}", self.table.take())?;
        }
        if self.rows > SHOWN {
            writeln!(f, "and {} more, with --json", self.rows - SHOWN)?;
        }
        Ok(())
    }
}

fn decimal(value: f64) -> String {
    if value.fract() == 0.0 || value >= 1e6 { format!("{value:.0}") } else { format!("{value:.1}") }
}

/// Returns the minimum, mean and maximum payload, or empty cells if there are none.
fn extent(payloads: &Extent) -> [String; 3] {
    if payloads.count == 0 {
        return Default::default();
    }
    [payloads.min.to_string(), decimal(payloads.mean()), payloads.max.to_string()]
}

impl fmt::Display for Stats {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.totals(f)?;
        self.type_table().fmt(f)?;
        self.name_table().fmt(f)?;
        self.queue_table().fmt(f)?;
        self.reason_table().fmt(f)?;
        self.connection_table().fmt(f)?;
        pair_table(&self.pairing.summary()).fmt(f)
    }
}

impl Stats {
    fn totals(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { frames, bytes, messages, errors, findings, unread, .. } = self;
        let (frames_text, messages) =
            (count(*frames, "frame", "frames"), count(*messages, "message", "messages"));
        let findings = count(*findings, "finding", "findings");
        write!(f, "{frames_text}, {bytes} bytes; {messages}, {} bytes of payload", self.payloads.sum)?;
        writeln!(f, "; {errors} malformed, {findings}")?;
        if *unread > 0 {
            writeln!(f, "{unread} bytes in no frame")?;
        }
        if let Some(Period { from, until }) = self.period {
            write!(f, "{from} to {until}")?;
            if let Some((frames, bytes)) = self.rate(*frames, u128::from(*bytes)) {
                write!(f, "; {} frames, {} bytes a second", decimal(frames), decimal(bytes))?;
            }
            writeln!(f)?;
        }
        Ok(())
    }

    fn type_table(&self) -> Table {
        let timed = self.rate(0, 0).is_some();
        let mut table = Table::new(
            2,
            &[
                "protocol",
                "type",
                "frames",
                "bytes",
                "share",
                if timed { "bytes/s" } else { "" },
                "min",
                "mean",
                "p50",
                "p99",
                "max",
                "messages",
                "payload min",
                "mean",
                "max",
                "malformed",
                "findings",
            ],
        );
        for (protocol, name, kind) in self.kinds() {
            table.add(|| {
                let sizes = &kind.sizes;
                let share = sizes.sum() as f64 / self.bytes.max(1) as f64 * 100.0;
                let rate = self.rate(0, sizes.sum()).map_or_else(String::new, |(_, bytes)| decimal(bytes));
                let mut row = vec![
                    protocol.name().to_owned(),
                    name.unwrap_or("other").to_owned(),
                    sizes.count().to_string(),
                    sizes.sum().to_string(),
                    format!("{share:.1}%"),
                    rate,
                    sizes.min().to_string(),
                    decimal(sizes.mean()),
                    sizes.percentile(50.0).to_string(),
                    sizes.percentile(99.0).to_string(),
                    sizes.max().to_string(),
                    kind.messages.to_string(),
                ];
                row.extend(extent(&kind.payloads));
                row.extend([kind.errors.to_string(), kind.findings.to_string()]);
                row
            });
        }
        table
    }

    /// Returns the table of commands and statuses.
    fn name_table(&self) -> Table {
        let mut table = Table::new(3, &["protocol", "type", "name", "count"]);
        for (protocol, kind, counts) in self.kinds() {
            for (name, count) in counts.names.sorted() {
                let (kind, name) = (kind.unwrap_or(UNREADABLE), name.unwrap_or("others"));
                table.add(|| [protocol.name(), kind, name, &count.to_string()].map(str::to_owned).into());
            }
        }
        table
    }

    fn queue_table(&self) -> Table {
        let mut table = Table::new(2, &["queue", "type", "messages", "payload bytes", "min", "mean", "max"]);
        for queue in self.sorted_queues() {
            for (kind, messages, payloads) in &queue.types {
                table.add(|| {
                    let mut row =
                        vec![label(queue), kind.to_string(), messages.to_string(), payloads.sum.to_string()];
                    row.extend(extent(payloads));
                    row
                });
            }
        }
        table
    }

    fn reason_table(&self) -> Table {
        let mut table = Table::new(3, &["malformed", "layer", "reason", "count"]);
        for (name, count) in self.reasons[0].sorted() {
            let (layer, reason) = name.and_then(|name| name.split_once(' ')).unwrap_or(("", "others"));
            table.add(|| vec!["error".into(), layer.to_owned(), reason.to_owned(), count.to_string()]);
        }
        for (name, count) in self.reasons[1].sorted() {
            let reason = name.unwrap_or("others").to_owned();
            table.add(|| vec!["finding".into(), String::new(), reason, count.to_string()]);
        }
        table
    }

    fn connection_table(&self) -> Table {
        let head =
            ["connection", "direction", "protocol", "frames", "bytes", "messages", "malformed", "findings"];
        let mut table = Table::new(3, &head);
        for (conn, dir, counts) in self.connection_list() {
            table.add(|| {
                let protocols: Vec<_> = counts.protocols.iter().map(|protocol| protocol.name()).collect();
                let mut row = vec![
                    conn.map_or_else(String::new, |conn| conn.to_string()),
                    dir.unwrap_or_default().to_owned(),
                    protocols.join(" "),
                ];
                let numbers = [counts.frames, counts.bytes, counts.messages, counts.errors, counts.findings];
                row.extend(numbers.map(|number| number.to_string()));
                row
            });
        }
        table
    }
}

fn label(queue: &Row) -> String {
    match (&queue.name, queue.number) {
        (Some(name), _) => name.to_string(),
        (None, Some((None, number))) => format!("queue {number}"),
        (None, Some((Some(conn), number))) => format!("queue {number} of connection {conn}"),
        (None, None) => "others".into(),
    }
}

fn pair_table(pairs: &[Summary]) -> Table {
    let head =
        ["protocol", "request", "answered", "unanswered", "unasked", "min", "mean", "p50", "p99", "max"];
    let mut table = Table::new(2, &head);
    for pair in pairs {
        table.add(|| {
            let latency = &pair.latency;
            let mut row = vec![pair.protocol.clone(), pair.kind.clone()];
            row.extend([pair.pairs, pair.unanswered, pair.unasked].map(|count| count.to_string()));
            if latency.count() > 0 {
                let (mean, [half, most]) =
                    (latency.mean() as u64, [50.0, 99.0].map(|percent| latency.percentile(percent)));
                row.extend([latency.min(), mean, half, most, latency.max()].map(span));
            }
            row
        });
    }
    table
}
