//! `cargo xtask cluster`: tests bmq-tokio with real BlazingMQ clusters. The scenarios are in `xtask/cluster`.

use std::num::NonZero;
use std::path::{PathBuf, absolute};

use anyhow::Result;

use crate::command::Cmd;
use crate::peers;
use crate::workspace::Workspace;

/// The folders in `xtask/cluster` with a program that uses bmq-tokio.
const CLIENTS: [&str; 2] = ["client", "programs"];

/// The command that builds those programs.
const BUILD: &str = "cargo build -p cluster-client -p cluster-programs";

/// Options of `cluster`.
#[derive(clap::Args)]
pub(crate) struct Args {
    /// A checkout of BlazingMQ, for its sample configuration
    checkout: PathBuf,
    /// The broker that you have built from it, usually bmqbrkr.tsk
    broker: PathBuf,
    /// Run only this scenario, `cases`, `legacy-cases` or `programs`; repeat for several. xtask/cluster/README.md lists them
    #[arg(long, value_name = "SCENARIO")]
    only: Vec<String>,
    /// The seeds of the random programs
    #[arg(long, value_name = "FIRST..END", default_value = "0..300")]
    seeds: String,
    /// The number of clusters that run side by side
    #[arg(long, value_name = "COUNT", default_value = "5")]
    clusters: NonZero<usize>,
    /// Test the bmq-tokio of this commit, from 0.3.0 on, instead of the current one
    #[arg(long)]
    commit: Option<String>,
}

/// Builds our clients, installs the official one, and runs the random programs and the scenarios.
pub(crate) fn run(ws: &Workspace, args: &Args) -> Result<()> {
    let python = peers::BLAZINGMQ.python(ws)?;
    let built = match &args.commit {
        Some(commit) => build_clients_of(ws, commit)?,
        None => {
            ws.cmd(BUILD).run()?;
            ws.target.join("debug")
        }
    };
    // `-B` keeps compiled files out of the repository.
    Cmd::program(&python)
        .arg("-B")
        .arg(ws.root.join("xtask/cluster/main.py"))
        .args([absolute(&args.checkout)?, absolute(&args.broker)?])
        .args(CLIENTS.map(|name| built.join(format!("cluster-{name}"))))
        .arg(format!("--seeds={}", args.seeds))
        .arg(format!("--clusters={}", args.clusters))
        .args(args.only.iter().map(|name| format!("--only={name}")))
        .exec()
}

/// Builds today's clients in the workspace of another commit, and returns their folder.
fn build_clients_of(ws: &Workspace, commit: &str) -> Result<PathBuf> {
    let hash = ws.cmd("git rev-parse --verify").arg(format!("{commit}^{{commit}}")).output()?;
    let tree = ws.target.join("cluster").join(hash.trim());
    ws.extract(hash.trim(), &tree)?;
    ws.cmd("cp -R xtask/cluster").arg(tree.join("xtask")).run()?;
    let target = tree.join("target");
    Cmd::new(BUILD).arg("--target-dir").arg(&target).dir(&tree).run()?;
    Ok(target.join("debug"))
}
