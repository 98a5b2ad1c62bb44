//! `wirescope stats`.

use super::args::StatsArgs;
use super::frames::counted;
use super::output::{self, plain};
use super::{Failure, Outcome, interrupt};
use crate::stats::Stats;
use std::io::{self, Write};
use std::time::Duration;

pub(super) fn run(args: &StatsArgs) -> Result<Outcome, Failure> {
    if args.input.follow {
        return Err(Failure::Usage(
            "`stats` does not support --follow; pipe the input into it, and press Ctrl-C".into(),
        ));
    }
    interrupt::watch(Duration::from_secs(10), || ())?;
    let (stats, outcome) = counted(&args.input, args.filter.selection()?)?;
    if interrupt::is_requested() {
        say!("interrupted; the numbers cover the input so far");
    }
    write(&stats, args.json)?;
    outcome
}

fn write(stats: &Stats, json: bool) -> io::Result<()> {
    if json {
        let mut out = plain();
        output::json(&stats.json(), &mut out)?;
        return out.flush();
    }
    let mut out = plain();
    write!(out, "{stats}")?;
    out.flush()
}
