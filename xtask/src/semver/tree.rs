//! A copy of the release that uses the current crates instead of its own.

use std::fs::{self, File};
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use anyhow::{Context, Result, ensure};
use toml::Table;

use super::{PUBLISHED, RELEASE, corrections, examples};
use crate::workspace::{Workspace, read_manifest};

/// Writes the copy, and returns its folder.
pub(super) fn create(ws: &Workspace) -> Result<PathBuf> {
    let tree = ws.target.join("semver").join(RELEASE);
    ws.extract(RELEASE, &tree)?;
    corrections::apply(ws, &tree)?;

    let released = read_manifest(&tree)?;
    ensure_all_are_listed(&tree, &released)?;
    let path = tree.join("Cargo.toml");
    let mut manifest = fs::read_to_string(&path)?;
    for name in PUBLISHED {
        let old = folder(&released, name)?;
        let current = ws.root.join(folder(&ws.manifest, name)?);
        manifest = replace(&manifest, &format!("path = {old:?}"), &format!("path = {current:?}"))?;
        turn_into_user(ws, &tree.join(old), name)?;
    }
    manifest = with_profiles_of(&manifest, &fs::read_to_string(ws.root.join("Cargo.toml"))?)?;
    // An exact requirement would refuse the current version.
    fs::write(&path, manifest.replace("version = \"=", "version = \""))?;
    fs::copy(ws.root.join("Cargo.lock"), tree.join("Cargo.lock"))?;
    Ok(tree)
}

/// Returns an error if `PUBLISHED` lacks a crate of the release, whose tests would then run with its own old code.
fn ensure_all_are_listed(tree: &Path, released: &Table) -> Result<()> {
    let members =
        released["workspace"]["default-members"].as_array().context("the release has no members")?;
    for member in members.iter().filter_map(|member| member.as_str()) {
        let is_private = read_manifest(&tree.join(member))?["package"].get("publish").is_some();
        ensure!(is_private || PUBLISHED.contains(&member), "`PUBLISHED` lacks the released crate {member}");
    }
    Ok(())
}

/// Replaces the profiles at the end of a manifest, so that both trees can share their compiled dependencies.
fn with_profiles_of(manifest: &str, current: &str) -> Result<String> {
    let start = |manifest: &str| manifest.find("\n[profile.").context("a root manifest has no profile");
    Ok([&manifest[..start(manifest)?], &current[start(current)?..]].concat())
}

/// Returns the folder of a crate, from the root manifest of its workspace.
fn folder<'m>(manifest: &'m Table, name: &str) -> Result<&'m str> {
    let path = manifest["workspace"]["dependencies"].get(name).and_then(|entry| entry.get("path")?.as_str());
    path.with_context(|| format!("`workspace.dependencies` has no path for {name}"))
}

/// Empties and renames a released library, so that its old name means the current crate in its tests, examples, documents and program.
fn turn_into_user(ws: &Workspace, folder: &Path, name: &str) -> Result<()> {
    let examples = examples::library(&folder.join("src"))?;
    let mut library = File::create(folder.join("src/lib.rs"))?;
    library.write_all(examples.as_bytes())?;
    // With a new time, each run would compile the tests again.
    library.set_modified(SystemTime::UNIX_EPOCH)?;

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
    // A dependency with a path of its own must also lead to the current crate.
    let text = text.replace("path = \"../", &format!("path = \"{}/", ws.root.display()));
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
}
