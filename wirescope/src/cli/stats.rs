//! `wirescope stats`.

use super::args::StatsArgs;
use super::output::{self, plain};
use super::{Failure, Outcome, frames, interrupt};
use std::io::Write;
use std::time::Duration;

pub(super) fn run(args: &StatsArgs) -> Result<Outcome, Failure> {
    if args.input.follow {
        return Err(Failure::Usage(
            "`stats` does not support --follow; pipe the input into it, and press Ctrl-C".into(),
        ));
    }
    interrupt::watch(Duration::from_secs(10), || ())?;
    let (stats, outcome) = frames::run(&args.input, args.filter.selection()?, None)?;
    if interrupt::is_requested() {
        say!("interrupted; the numbers cover the input so far");
    }
    let mut out = plain();
    if args.json {
        output::json(&stats.json(), &mut out)?;
    } else {
        write!(out, "{stats}")?;
    }
    out.flush()?;
    outcome
}
