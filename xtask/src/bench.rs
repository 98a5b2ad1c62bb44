//! `cargo xtask bench`: prints the table of all workloads, and optionally records it. Then it measures bmq-tokio under load.

use std::fs;

use anyhow::{Context, Result};

use crate::record;
use crate::workspace::Workspace;

/// Options of `bench`.
#[derive(clap::Args)]
pub(crate) struct Args {
    /// Run only the workloads of the codecs and sessions whose names match this regular expression
    filter: Option<String>,
    /// Update the rows and the plot of docs/project/performance.md
    #[arg(long, conflicts_with = "filter")]
    record: bool,
    /// Record the results of the last run, without a new one
    #[arg(long, requires = "record")]
    no_run: bool,
}

/// Runs the benchmarks.
pub(crate) fn run(ws: &Workspace, args: &Args) -> Result<()> {
    let saved = ws.target.join("bench.md");
    if !args.no_run {
        let cmd = ws.cmd("cargo bench -p benches --bench workloads -- --table");
        fs::write(&saved, cmd.arg(args.filter.as_deref().unwrap_or(".")).output()?)?;
    }
    let table = fs::read_to_string(&saved).context("there is no earlier run")?;
    print!("{table}");
    if args.record {
        record::write(ws, &table)?;
    }
    if args.filter.is_none() && !args.no_run {
        ws.cmd("cargo bench -p bmq-tokio --bench load").run()?;
    }
    Ok(())
}
