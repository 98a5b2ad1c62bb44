//! Runs the tests of the release. All must pass.

use std::path::Path;

use anyhow::{Context, Result};

use super::corrections::PATCH;
use crate::web;
use crate::workspace::Workspace;

/// The members of the release that are no users of the crates: its tools, and the libraries of its npm package.
const EXCLUDED: [&str; 3] = ["xtask", "wirescope-web", "web-*"];

/// Compiles the programs, examples, tests and benchmarks of the release, and runs its integration tests and doc tests.
///
/// Compiling finds changed types and lost re-exports of other crates, which cargo-semver-checks does not see.
pub(super) fn run_rust(ws: &Workspace, tree: &Path) -> Result<()> {
    let cargo = |start: &str| {
        let cmd = ws.cmd(&format!("{start} --all-features --manifest-path")).arg(tree.join("Cargo.toml"));
        // The other steps have compiled most dependencies, but their programs must not be replaced.
        cmd.arg("--target-dir").arg(tree.join("target")).hidden_env("CARGO_BUILD_BUILD_DIR", &ws.target)
    };
    let excluded = EXCLUDED.iter().flat_map(|name| ["--exclude", name]);
    cargo("cargo check").args(["--workspace", "--all-targets"]).args(excluded).run()?;
    cargo("cargo test --quiet --no-fail-fast").args(["--test", "*"]).run().with_context(advice)?;
    cargo("cargo test --quiet --no-fail-fast --doc").run().with_context(advice)
}

/// Runs the tests of the released npm package with the current one.
pub(super) fn run_npm(ws: &Workspace, tree: &Path) -> Result<()> {
    let package = web::Package::install_in(ws, tree)?;
    package.test(ws).args(package.test_files()?).run().with_context(advice)
}

/// Returns the error for a failed test.
fn advice() -> String {
    format!(
        "a released test fails; repair the break, or correct the test in {PATCH} if it expects a wrong result"
    )
}
