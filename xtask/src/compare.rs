//! `cargo xtask compare`: times wirescope next to that of another commit.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail};

use crate::command::Cmd;
use crate::workspace::Workspace;

/// The timed commands.
const COMMANDS: [&str; 4] = ["stats", "stats --queue test-queue", "decode --json", "decode"];

/// How often each command runs. The shortest time counts.
const ROUNDS: usize = 5;

/// The minimum size of the recorded traffic in bytes. It is repeated until it is that long.
const RECORDED: usize = 8 << 20;

/// Options of `compare`.
#[derive(clap::Args)]
pub(crate) struct Args {
    /// The commit to compare with
    commit: String,
    /// Inputs, such as captures. By default, recorded and generated traffic
    files: Vec<PathBuf>,
}

/// Builds both programs, and prints how many times as fast the current one is.
pub(crate) fn run(ws: &Workspace, args: &Args) -> Result<()> {
    let folder = ws.target.join("compare");
    fs::create_dir_all(&folder)?;
    let commit = ws.cmd("git rev-parse --verify").arg(format!("{}^{{commit}}", args.commit)).output()?;
    let old = build(ws, &folder, commit.trim())?;
    ws.cmd("cargo build --release -p wirescope").run()?;
    let new = ws.target.join("release/wirescope");
    let files = if args.files.is_empty() { inputs(ws, &folder, &new)? } else { args.files.clone() };
    println!("\n{:40} {}", "times as fast", COMMANDS.map(|command| format!("{command:>26}")).concat());
    for file in &files {
        let mut row = format!("{:40} ", file.file_name().unwrap_or_default().to_string_lossy());
        for command in COMMANDS {
            let mut best = [Duration::MAX; 2];
            for _ in 0..ROUNDS {
                for (best, program) in best.iter_mut().zip([&old, &new]) {
                    *best = time(program, command, file)?.min(*best);
                }
            }
            row += &format!("{:26.2}", best[0].as_secs_f64() / best[1].as_secs_f64());
        }
        println!("{row}");
    }
    Ok(())
}

/// Builds the program of another commit in its own folder, and returns its path.
fn build(ws: &Workspace, folder: &Path, commit: &str) -> Result<PathBuf> {
    let tree = folder.join("tree");
    if tree.is_dir() {
        Cmd::new("git checkout --quiet --detach").arg(commit).dir(&tree).run()?;
    } else {
        ws.cmd("git worktree prune").run()?;
        ws.cmd("git worktree add --quiet --detach").arg(&tree).arg(commit).run()?;
    }
    let target = folder.join("target");
    Cmd::new("cargo build --release -p wirescope --target-dir").arg(&target).dir(&tree).run()?;
    Ok(target.join("release/wirescope"))
}

/// Creates the default inputs: recorded traffic of BlazingMQ, and generated messages of every type.
fn inputs(ws: &Workspace, folder: &Path, wirescope: &Path) -> Result<Vec<PathBuf>> {
    let mut recorded = Vec::new();
    let mut files: Vec<_> =
        fs::read_dir(ws.root.join("testdata/bmq/cpp"))?.collect::<std::io::Result<_>>()?;
    files.sort_by_key(fs::DirEntry::path);
    for file in files.iter().filter(|file| file.file_name().to_string_lossy().ends_with(".c2b.bin")) {
        recorded.extend(fs::read(file.path())?);
    }
    if recorded.is_empty() {
        bail!("testdata/bmq/cpp has no recordings of clients");
    }
    let path = folder.join("recorded-bmq.bin");
    fs::write(&path, recorded.repeat(RECORDED.div_ceil(recorded.len())))?;
    let mut inputs = vec![path];
    for protocol in ["bmq", "fila", "mx"] {
        let path = folder.join(format!("generated-{protocol}.bin"));
        let command = Cmd::program(wirescope).arg("gen").arg("--protocol").arg(protocol);
        command.arg("--count").arg("20000").arg("--output").arg(&path).run()?;
        inputs.push(path);
    }
    Ok(inputs)
}

/// Returns how long a command takes. Its output is discarded, and malformed frames are no error.
fn time(program: &Path, command: &str, file: &Path) -> Result<Duration> {
    let mut process = Command::new(program);
    process.args(command.split(' ')).arg(file).stdout(Stdio::null()).stderr(Stdio::null());
    let start = Instant::now();
    let status = process.status().context("cannot start wirescope")?;
    let elapsed = start.elapsed();
    if !matches!(status.code(), Some(0 | 1)) {
        bail!("{} cannot read {}: run `wirescope {command}` to see why", program.display(), file.display());
    }
    Ok(elapsed)
}
