//! The step `semver`: programs that use the last release still compile.

use std::fs;

use anyhow::{Result, ensure};

use crate::tools;
use crate::workspace::Workspace;

/// The commit of the last release.
const RELEASE: &str = "27f53f59e9c2e0ac3eaef6e2c1f252026c14d18d";

/// The crates that the release published.
const PUBLISHED: [&str; 6] =
    ["codec-common", "bmq-codec", "fila-codec", "mx-codec", "bridge-codec", "wirescope"];

/// Compares the published crates with the release.
pub(crate) fn check(ws: &Workspace) -> Result<()> {
    ensure_commit(ws, RELEASE)?;
    compare_apis(ws)?;
    compile_released_users(ws)
}

/// Returns an error if the history lacks a commit.
fn ensure_commit(ws: &Workspace, commit: &str) -> Result<()> {
    ensure!(
        ws.cmd("git cat-file -e").arg(commit).succeeds(),
        "cannot find the released commit {commit}; this step needs a git clone with its history \
         (in a shallow clone, run `git fetch --unshallow`)"
    );
    Ok(())
}

/// Finds removed items, traits and features, and new fields and variants of exhaustive types.
fn compare_apis(ws: &Workspace) -> Result<()> {
    tools::ensure_tool(ws, &tools::SEMVER_CHECKS)?;
    // A minor release may add and deprecate. Without this option, the version numbers would decide.
    let cmd = ws.cmd("cargo semver-checks --release-type minor --all-features --baseline-rev").arg(RELEASE);
    // By default, the dependencies are compiled again for both versions of each crate.
    let cmd = cmd.hidden_env("CARGO_BUILD_BUILD_DIR", ws.target.join("semver/build"));
    PUBLISHED.iter().fold(cmd, |cmd, name| cmd.arg("-p").arg(name)).run()
}

/// Compiles the other crates of the release, such as mini-broker, with the current published crates.
///
/// This finds changed types and lost re-exports of other crates, which cargo-semver-checks does not see.
fn compile_released_users(ws: &Workspace) -> Result<()> {
    let tree = ws.target.join("semver").join(RELEASE);
    let archive = tree.with_extension("tar");
    fs::create_dir_all(&tree)?;
    ws.cmd("git archive --output").arg(&archive).arg(RELEASE).run()?;
    ws.cmd("tar -xf").arg(&archive).arg("-C").arg(&tree).run()?;

    let path = tree.join("Cargo.toml");
    let mut manifest = fs::read_to_string(&path)?;
    for name in PUBLISHED {
        let (member, dependency) = (format!("    {name:?},\n"), format!("path = {name:?}"));
        ensure!(manifest.contains(&dependency), "the manifest of the release lacks `{dependency}`");
        let current = format!("path = {:?}", ws.root.join(name));
        manifest = manifest.replace(&member, "").replace(&dependency, &current);
    }
    fs::write(&path, manifest)?;
    fs::copy(ws.root.join("Cargo.lock"), tree.join("Cargo.lock"))?;
    let cmd =
        ws.cmd("cargo check --workspace --all-targets --all-features --exclude xtask --exclude web-bindgen");
    cmd.arg("--manifest-path").arg(path).arg("--target-dir").arg(ws.target.join("semver/build")).run()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_missing_release_is_an_error_with_advice() {
        let error = ensure_commit(&Workspace::open().unwrap(), &"1".repeat(40)).unwrap_err();
        assert!(error.to_string().contains("git fetch --unshallow"), "{error}");
    }
}
