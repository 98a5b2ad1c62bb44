//! `cargo xtask mutants`: plants bugs in the sessions with cargo-gamma, and lists those that no test notices.
//!
//! `gamma.toml` says which files and which kinds of bugs.

use std::fs;
use std::io::{self, IsTerminal};

use anyhow::{Context, Result, ensure};

use crate::tools;
use crate::workspace::Workspace;

/// Runs the command that follows with a limit of 4 GB, because a mutant can allocate without end. A limit on virtual
/// memory would crash the tool.
const WITH_MEMORY_LIMIT: &str = r#"ulimit -d 4000000 && exec "$@""#;

/// Tells the user what to wait for.
const PHASES: &str = "\
building the optimised tests of all sessions with the planted bugs, which can take 15 minutes the first time
the tests then run once without a bug, and once for each bug; target/cargo-gamma/cache/*/gamma-progress.log gets each verdict";

/// The environment of the tests.
const ENVIRONMENT: [(&str, &str); 4] = [
    // With fewer threads, sleeps add up, and a test that hangs hides those that would fail.
    ("RUST_TEST_THREADS", "8"),
    // A failure needs no explanation.
    ("RUST_BACKTRACE", "0"),
    ("PROPTEST_MAX_SHRINK_ITERS", "0"),
    ("PROPTEST_DISABLE_FAILURE_PERSISTENCE", "1"),
];

/// Options of `mutants`.
#[derive(clap::Args)]
pub(crate) struct Args {
    /// Plant bugs in these files or folders, from the root of the repository, instead of the changed lines
    paths: Vec<String>,
    /// Plant bugs in the lines that have changed since this commit
    #[arg(long, value_name = "COMMIT", default_value = "main", conflicts_with = "paths")]
    since: String,
    /// Further options of `cargo gamma run`, such as --only-survivors
    #[arg(last = true, value_name = "OPTION")]
    options: Vec<String>,
}

/// Installs the tool, and runs it.
pub(crate) fn run(ws: &Workspace, args: &Args) -> Result<()> {
    let selection =
        if args.paths.is_empty() { changed_lines(ws, &args.since)? } else { files(ws, &args.paths)? };
    tools::ensure_tool(ws, &tools::GAMMA)?;
    // The tool builds offline.
    ws.cmd("cargo fetch --locked").run()?;
    anstream::println!("{PHASES}");
    let cmd = ws.cmd("sh -c").arg(WITH_MEMORY_LIMIT).args(["sh", "cargo", "gamma", "run", "--no-relaunch"]);
    // The tool shows its own progress only in a terminal, so a log would stay empty for the whole build.
    let cmd = if io::stderr().is_terminal() { cmd } else { cmd.arg("--show-build") };
    let cmd = ENVIRONMENT.iter().fold(cmd, |cmd, (name, value)| cmd.env(name, value));
    cmd.args(selection).args(&args.options).exec()
}

/// Returns the options that select the lines which have changed since a commit.
fn changed_lines(ws: &Workspace, commit: &str) -> Result<Vec<String>> {
    // The tool refuses a diff that has files of another workspace, such as the firmware.
    let cmd = ws.cmd("git diff --no-ext-diff --no-color --merge-base").args([commit, "--"]);
    let diff = cmd.args(patterns(ws)?).output()?;
    ensure!(
        !diff.is_empty(),
        "no session and no file of bmq-tokio has changed since {commit}; name files, or an earlier commit with --since"
    );
    let path = ws.target.join("mutants.diff");
    fs::write(&path, diff)?;
    Ok(vec![format!("--in-diff={}", path.display())])
}

/// Returns the patterns of the files that can get bugs. Git understands them too.
fn patterns(ws: &Workspace) -> Result<Vec<String>> {
    let mut settings: toml::Table = fs::read_to_string(ws.root.join("gamma.toml"))?.parse()?;
    Ok(settings.remove("files").context("gamma.toml has no `files`")?.try_into()?)
}

/// Returns the options that select files. The tool's `--file` would only add to those of `gamma.toml`.
fn files(ws: &Workspace, paths: &[String]) -> Result<Vec<String>> {
    let mut options = Vec::new();
    for path in paths {
        let path = path.trim_start_matches("./").trim_end_matches('/');
        ensure!(
            ws.root.join(path).exists() && !path.starts_with(['.', '/']),
            "cannot find {path}; expected a path from the root of the repository"
        );
        // The name of a mutant starts with its file and a colon.
        options.push(format!("--re=^{}[/:]", path.replace('.', r"\.")));
    }
    Ok(options)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_patterns_select_the_sessions_and_no_other_workspace() {
        let ws = Workspace::open().unwrap();
        let files = ws.cmd("git ls-files --").args(patterns(&ws).unwrap()).output().unwrap();
        for file in ["bmq-tokio/src/lib.rs", "mx-codec/src/session/client/timers.rs"] {
            assert!(files.lines().any(|listed| listed == file), "{file}");
        }
        for folder in ws.other_workspaces() {
            assert!(!files.contains(folder), "{folder}");
        }
    }

    #[test]
    fn selects_whole_names_of_files_and_folders_that_exist() {
        let ws = Workspace::open().unwrap();
        let options = files(&ws, &["./bmq-tokio/src/".into(), "xtask/src/main.rs".into()]).unwrap();
        assert_eq!(options, ["--re=^bmq-tokio/src[/:]", r"--re=^xtask/src/main\.rs[/:]"]);
        for wrong in ["driver.rs", ".", "/usr"] {
            assert!(files(&ws, &[wrong.into()]).is_err(), "{wrong}");
        }
    }
}
