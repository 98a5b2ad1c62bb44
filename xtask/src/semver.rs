//! The step `semver`: programs that use the last release still compile.

use std::fs;
use std::path::Path;

use anyhow::{Context, Result, ensure};
use toml::Table;

use crate::tools;
use crate::workspace::{Workspace, read_manifest};

/// The commit of the last release.
const RELEASE: &str = "e576aca442126daec0acb421d796ebe52d0a78a3";

/// The crates that the release published.
const PUBLISHED: [&str; 8] = [
    "codec-common",
    "bmq-codec",
    "fila-codec",
    "mx-codec",
    "bridge-codec",
    "wirescope",
    "bmq-tokio",
    "mini-broker",
];

/// Compares the published crates with the release.
pub(crate) fn check(ws: &Workspace) -> Result<()> {
    ensure_commit(ws, RELEASE)?;
    compile_released_users(ws)?;
    compare_apis(ws)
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

/// Compiles the libraries, programs, examples, tests and benchmarks of the release with the current
/// published crates.
///
/// This finds changed types and lost re-exports of other crates, which cargo-semver-checks does not see.
fn compile_released_users(ws: &Workspace) -> Result<()> {
    let tree = ws.target.join("semver").join(RELEASE);
    ws.extract(RELEASE, &tree)?;

    let released = read_manifest(&tree)?;
    let path = tree.join("Cargo.toml");
    let mut manifest = fs::read_to_string(&path)?;
    for name in PUBLISHED {
        let old = folder(&released, name)?;
        let current = ws.root.join(folder(&ws.manifest, name)?);
        manifest = replace(&manifest, &format!("path = {old:?}"), &format!("path = {current:?}"))?;
        turn_into_user(&tree.join(old), name)?;
    }
    fs::write(&path, manifest)?;
    fs::copy(ws.root.join("Cargo.lock"), tree.join("Cargo.lock"))?;
    let cmd =
        ws.cmd("cargo check --workspace --all-targets --all-features --exclude xtask --exclude web-bindgen");
    cmd.arg("--manifest-path").arg(path).arg("--target-dir").arg(ws.target.join("semver/build")).run()
}

/// Returns the folder of a crate, from the root manifest of its workspace.
fn folder<'m>(manifest: &'m Table, name: &str) -> Result<&'m str> {
    let path = manifest["workspace"]["dependencies"].get(name).and_then(|entry| entry.get("path")?.as_str());
    path.with_context(|| format!("`workspace.dependencies` has no path for {name}"))
}

/// Renames a released crate, so that its old name means the current crate in its tests and examples.
fn turn_into_user(folder: &Path, name: &str) -> Result<()> {
    let manifest = read_manifest(folder)?;
    let features: Vec<&String> = manifest
        .get("features")
        .and_then(|table| table.as_table())
        .into_iter()
        .flat_map(Table::keys)
        .collect();
    let path = folder.join("Cargo.toml");
    let text = fs::read_to_string(&path)?;
    let text = replace(&text, &format!("name = {name:?}"), &format!("name = \"released-{name}\""))?;
    let dependency = format!("[dependencies]\n{name} = {{ workspace = true, features = {features:?} }}");
    let text = replace(&text, "[dependencies]", &dependency)?;
    // Cargo finds `main.rs` only for a program with the name of its package.
    Ok(fs::write(&path, text.replace("[[bin]]", "[[bin]]\npath = \"src/main.rs\""))?)
}

/// Replaces the first occurrence. Without one, the step would compare the release with itself.
fn replace(manifest: &str, old: &str, new: &str) -> Result<String> {
    ensure!(manifest.contains(old), "a manifest of the release lacks `{old}`");
    Ok(manifest.replacen(old, new, 1))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn finds_the_folder_of_each_published_crate() {
        let ws = Workspace::open().unwrap();
        for name in PUBLISHED {
            let manifest = read_manifest(&ws.root.join(folder(&ws.manifest, name).unwrap())).unwrap();
            assert_eq!(manifest["package"]["name"].as_str(), Some(name));
        }
    }

    #[test]
    fn a_missing_release_is_an_error_with_advice() {
        let error = ensure_commit(&Workspace::open().unwrap(), &"1".repeat(40)).unwrap_err();
        assert!(error.to_string().contains("git fetch --unshallow"), "{error}");
    }
}
