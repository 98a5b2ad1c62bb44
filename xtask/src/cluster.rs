//! `cargo xtask cluster`: tests bmq-tokio with real BlazingMQ clusters. The scenarios are in `xtask/cluster`.

use std::fs;
use std::num::NonZero;
use std::path::{Path, PathBuf, absolute};

use anyhow::Result;

use crate::command::Cmd;
use crate::peers;
use crate::workspace::Workspace;

/// Options of `cluster`.
#[derive(clap::Args)]
pub(crate) struct Args {
    /// A checkout of BlazingMQ, for its sample configuration
    checkout: PathBuf,
    /// The broker that you have built from it, usually bmqbrkr.tsk
    broker: PathBuf,
    /// Run only this scenario; repeat for several. xtask/cluster/README.md lists them
    #[arg(long, value_name = "SCENARIO")]
    only: Vec<String>,
    /// The number of clusters that run side by side
    #[arg(long, value_name = "COUNT", default_value = "5")]
    clusters: NonZero<usize>,
    /// Test the bmq-tokio of this commit instead of the current one
    #[arg(long)]
    commit: Option<String>,
}

/// Builds our client, installs the official one, and runs the scenarios.
pub(crate) fn run(ws: &Workspace, args: &Args) -> Result<()> {
    let python = peers::BLAZINGMQ.python(ws)?;
    let client = match &args.commit {
        Some(commit) => build_client_of(ws, commit)?,
        None => {
            ws.cmd("cargo build -p cluster-client").run()?;
            ws.target.join("debug/cluster-client")
        }
    };
    // `-B` keeps compiled files out of the repository.
    Cmd::program(&python)
        .arg("-B")
        .arg(ws.root.join("xtask/cluster/main.py"))
        .args([absolute(&args.checkout)?, absolute(&args.broker)?, client])
        .arg(format!("--clusters={}", args.clusters))
        .args(args.only.iter().map(|name| format!("--only={name}")))
        .exec()
}

/// Builds today's client as an example of another commit's bmq-tokio, and returns its path.
fn build_client_of(ws: &Workspace, commit: &str) -> Result<PathBuf> {
    let hash = ws.cmd("git rev-parse --verify").arg(format!("{commit}^{{commit}}")).output()?;
    let tree = ws.target.join("cluster").join(hash.trim());
    ws.extract(hash.trim(), &tree)?;
    let example = Path::new("bmq-tokio/examples/cluster_client.rs");
    fs::copy(ws.root.join("xtask/cluster/client/src/main.rs"), tree.join(example))?;
    let target = tree.join("target");
    let build = Cmd::new("cargo build -p bmq-tokio --example cluster_client --target-dir");
    build.arg(&target).dir(&tree).run()?;
    Ok(target.join("debug/examples/cluster_client"))
}
