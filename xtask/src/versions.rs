//! The step `versions`: the crates work with the versions and features that an existing project may have.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use anyhow::{Context, Result};
use toml::{Table, Value};

use crate::packages::{cargo, write};
use crate::workspace::{Workspace, read_manifest};

/// A requirement of some versions of the AWS SDK. A program can contain only one version 1 of a crate.
const AWS_SDK: &str = "crc-fast = '~1.9'\n";

/// Runs Fila's tests of JSON with a feature that any crate of a program may turn on.
const ARBITRARY_PRECISION: &str = "cargo test -p fila-codec --features serde,arbitrary,serde_json/arbitrary_precision --test behaviour shapes::";

/// Compiles each crate with its lowest versions, and tries the requirements and features of other crates.
pub(crate) fn check(ws: &Workspace) -> Result<()> {
    let folder = tempfile::tempdir()?;
    let project = folder.path();
    let mut all = String::from(AWS_SDK);
    // Together, the crate that requires the newest version would hide a false requirement of another.
    for name in ws.published_crates() {
        let dependency = with_all_features(ws, name)?;
        compile_with_lowest(ws, project, name, &dependency)
            .with_context(|| format!("{name} does not compile with the lowest versions that it allows"))?;
        all += &dependency;
    }
    write_project(project, &all)?;
    cargo(ws, project, "cargo generate-lockfile").run().context("the crates conflict with the AWS SDK")?;
    cargo(ws, &ws.root, ARBITRARY_PRECISION).run()
}

/// Compiles a crate with the lowest versions of our direct dependencies. Their own requirements may be false, so the
/// indirect ones come from our lock file if they can.
fn compile_with_lowest(ws: &Workspace, project: &Path, name: &str, dependency: &str) -> Result<()> {
    write_project(project, dependency)?;
    // The variable lets stable Cargo take this unstable flag.
    cargo(ws, project, "cargo generate-lockfile --quiet -Z minimal-versions")
        .env("RUSTC_BOOTSTRAP", "1")
        .run()?;
    let pins =
        pins(&fs::read_to_string(project.join("Cargo.lock"))?.parse()?).context("unexpected lock file")?;
    // No target matches, so these choose versions without turning on a feature.
    write_project(project, &format!("{dependency}[target.'cfg(any())'.dependencies]\n{pins}"))?;
    fs::copy(ws.root.join("Cargo.lock"), project.join("Cargo.lock"))?;
    cargo(ws, project, "cargo check --quiet --keep-going -p").arg(name).run()
}

/// Returns lines for a manifest that require the locked version of each direct dependency of our crates.
fn pins(lock: &Table) -> Option<String> {
    let packages = lock.get("package")?.as_array()?;
    let is_ours = |package: &&Value| package.get("source").is_none();
    let lists = packages.iter().filter(is_ours).filter_map(|package| package.get("dependencies")?.as_array());
    let direct: BTreeSet<&str> = lists.flatten().filter_map(Value::as_str).collect();
    let mut pins = String::new();
    for package in packages.iter().filter(|package| !is_ours(package)) {
        let name = package.get("name")?.as_str()?;
        let version = package.get("version")?.as_str()?;
        // A list names the version only if the file has several.
        if direct.contains(name) || direct.contains(&*format!("{name} {version}")) {
            pins += &format!("{name} = {{ version = '={version}', default-features = false }}\n");
        }
    }
    Some(pins)
}

/// Returns the line of a manifest that depends on one of our crates with all its features.
fn with_all_features(ws: &Workspace, name: &str) -> Result<String> {
    let path = ws.root.join(name);
    let manifest = read_manifest(&path)?;
    let table = manifest.get("features").and_then(Value::as_table);
    let features: Vec<&String> = table.into_iter().flat_map(Table::keys).collect();
    Ok(format!("{name} = {{ path = {path:?}, features = {features:?} }}\n"))
}

/// Writes an empty library with these dependencies.
fn write_project(project: &Path, dependencies: &str) -> Result<()> {
    write(&project.join("src/lib.rs"), "")?;
    let manifest = format!("[package]\nname = 'user'\nedition = '2024'\n[dependencies]\n{dependencies}");
    write(&project.join("Cargo.toml"), &manifest)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pins_only_the_direct_dependencies() {
        let lock = "package = [
            { name = 'ours', version = '0.1.0', dependencies = ['direct', 'twice 2.0.0'] },
            { name = 'direct', version = '1.2.3', source = 'registry', dependencies = ['indirect', 'twice 1.0.0'] },
            { name = 'indirect', version = '1.0.0', source = 'registry' },
            { name = 'twice', version = '1.0.0', source = 'registry' },
            { name = 'twice', version = '2.0.0', source = 'registry' },
        ]";
        let expected = "direct = { version = '=1.2.3', default-features = false }\n\
                        twice = { version = '=2.0.0', default-features = false }\n";
        assert_eq!(pins(&lock.parse().unwrap()).unwrap(), expected);
    }
}
