//! The steps `semver` and `api`: programs that use the last release still compile, and its tests still pass.

mod corrections;
mod examples;
mod suites;
mod tree;

use anyhow::{Result, ensure};

use crate::tools;
use crate::workspace::Workspace;

/// The commit of the last release.
const RELEASE: &str = "5965bba393c9d89e54d8342fa469b5c6674219ee";

/// The crates that the release published.
const PUBLISHED: [&str; 9] = [
    "codec-common",
    "codec-io",
    "bmq-codec",
    "fila-codec",
    "mx-codec",
    "bridge-codec",
    "wirescope",
    "bmq-tokio",
    "mini-broker",
];

/// Runs the tests of the release with the current code.
pub(crate) fn check(ws: &Workspace) -> Result<()> {
    ensure_commit(ws, RELEASE)?;
    let tree = tree::create(ws)?;
    suites::run_rust(ws, &tree)?;
    suites::run_npm(ws, &tree)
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
pub(crate) fn compare_apis(ws: &Workspace) -> Result<()> {
    ensure_commit(ws, RELEASE)?;
    tools::ensure_tool(ws, &tools::SEMVER_CHECKS)?;
    compare(ws, "--all-features", PUBLISHED)?;
    // An item that moves into `std` or into a new feature is still there with all features, but a `no_std` program loses it.
    let core_crates = || ws.core_crates().filter(|name| PUBLISHED.contains(name));
    compare(ws, "--only-explicit-features", core_crates())?;
    compare(ws, "--only-explicit-features --features alloc", core_crates())
}

/// Compares the APIs of some crates with one selection of features.
fn compare(ws: &Workspace, features: &str, crates: impl IntoIterator<Item = &'static str>) -> Result<()> {
    // A minor release may add and deprecate. Without this option, the version numbers would decide.
    let cmd =
        ws.cmd(&format!("cargo semver-checks --release-type minor {features} --baseline-rev")).arg(RELEASE);
    // By default, the dependencies are compiled again for both versions of each crate.
    let cmd = cmd.hidden_env("CARGO_BUILD_BUILD_DIR", ws.target.join("semver/build"));
    crates.into_iter().fold(cmd, |cmd, name| cmd.arg("-p").arg(name)).run()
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
