//! Checks rules of the core crates that the compiler does not: attributes, manifests, and forbidden names in
//! the sources.
//!
//! This is a simple text search. The builds for bare metal prove that the crates are `no_std`.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, bail};
use toml::{Table, Value};

use crate::workspace::{Workspace, read_manifest};

/// Attributes that every core crate must have.
const ATTRIBUTES: [&str; 2] = ["#![no_std]", "#![forbid(unsafe_code)]"];

/// Names that core crates must not use: I/O, clocks, threads, globals. `std::{` is forbidden because it would
/// hide the others.
const FORBIDDEN: [&str; 13] = [
    "std::env",
    "std::fs",
    "std::io",
    "std::net",
    "std::process",
    "std::thread",
    "std::time",
    "std::{",
    "static mut ",
    "thread_local!",
    "print!(",
    "println!(",
    "dbg!(",
];

/// Names that are allowed in files with this name: the traits of tokio-util need `std::io::Error`, that
/// of `Buf` needs `std::io::IoSlice`, and bridge-codec converts a `SystemTime` that its caller has read.
const EXCEPTIONS: [(&str, &str); 3] =
    [("tokio.rs", "std::io"), ("transmission.rs", "std::io"), ("system_time.rs", "std::time")];

/// Dependencies that need `std`, although none of their features says so.
const NEEDS_STD: [&str; 3] = ["arbitrary", "crc32c", "tokio-util"];

/// Checks every core crate, and lists all violations.
pub(crate) fn check(ws: &Workspace) -> Result<()> {
    let shared = ws.manifest["workspace"]["dependencies"].as_table().context("no workspace dependencies")?;
    let mut faults = Vec::new();
    for name in ws.core_crates() {
        let folder = ws.root.join(name);
        let manifest = read_manifest(&folder)?;
        let found = manifest_faults(&manifest, shared).into_iter();
        faults.extend(found.map(|fault| format!("{name}/Cargo.toml: {fault}")));
        for path in sources(&folder.join("src"))? {
            let text = fs::read_to_string(&path)?;
            let shown = path.strip_prefix(&ws.root).unwrap_or(&path).display().to_string();
            if path == folder.join("src/lib.rs") {
                faults.extend(attribute_faults(&text).map(|fault| format!("{shown}: {fault}")));
            }
            faults
                .extend(source_faults(&path, &text).map(|(line, fault)| format!("{shown}:{line}: {fault}")));
        }
        println!("{name}");
    }
    if !faults.is_empty() {
        bail!("the core crates violate their rules:\n  {}", faults.join("\n  "));
    }
    Ok(())
}

/// Returns the attributes that a crate does not have.
fn attribute_faults(lib: &str) -> impl Iterator<Item = String> {
    let missing = ATTRIBUTES.into_iter().filter(move |attribute| !lib.lines().any(|line| line == *attribute));
    missing.map(|attribute| format!("missing attribute {attribute}"))
}

/// Returns forbidden names outside of comments and tests, with their lines.
fn source_faults(path: &Path, source: &str) -> impl Iterator<Item = (usize, String)> {
    let excepted =
        move |word: &str| EXCEPTIONS.iter().any(|(file, name)| path.ends_with(file) && *name == word);
    // A module of tests is the last item of its file, or has its own file.
    let is_tests = |lines: &[&str]| matches!(lines, ["#[cfg(test)]", module] if module.starts_with("mod ") && module.ends_with('{'));
    let lines: Vec<_> = source.lines().collect();
    let end = if path.ends_with("tests.rs") { Some(0) } else { lines.windows(2).position(is_tests) };
    let code = lines.into_iter().take(end.unwrap_or(usize::MAX));
    let lines = (1..).zip(code).filter(|(_, line)| !line.trim_start().starts_with("//"));
    lines.flat_map(move |(number, line)| {
        let found = FORBIDDEN.into_iter().find(|word| line.contains(word) && !excepted(word));
        found.map(|word| (number, format!("names `{}`", word.trim_end_matches(['(', ' ']))))
    })
}

/// Returns the violations in the manifest of a core crate.
fn manifest_faults(manifest: &Table, shared: &Table) -> Vec<String> {
    let mut faults = Vec::new();
    if lookup(manifest, &["lints", "workspace"]).and_then(Value::as_bool) != Some(true) {
        faults.push("lacks `[lints] workspace = true`".to_owned());
    }
    let empty = Table::new();
    let features = manifest.get("features").and_then(Value::as_table).unwrap_or(&empty);
    for (feature, parent) in [("default", "std"), ("std", "alloc")] {
        if !implies(features, feature, parent) {
            faults.push(format!("feature `{feature}` does not imply `{parent}`"));
        }
    }
    for (name, entry) in dependencies(manifest) {
        faults.extend(dependency_faults(name, entry, shared, features));
    }
    for (feature, enables) in strings_of(features) {
        if enables.ends_with("/std") && !implies(features, feature, "std") {
            faults.push(format!("feature `{feature}` enables `{enables}` but does not imply `std`"));
        }
    }
    faults
}

/// Returns the dependencies of a library: those for all targets, and those for some.
fn dependencies(manifest: &Table) -> impl Iterator<Item = (&String, &Value)> {
    let targets = manifest.get("target").and_then(Value::as_table).into_iter().flat_map(Table::values);
    let specific = targets.filter_map(|target| target.get("dependencies"));
    manifest.get("dependencies").into_iter().chain(specific).filter_map(Value::as_table).flatten()
}

/// Returns the violations of one dependency.
fn dependency_faults(name: &str, entry: &Value, shared: &Table, features: &Table) -> Vec<String> {
    let mut faults = Vec::new();
    if entry.get("workspace").and_then(Value::as_bool) != Some(true) {
        faults.push(format!("dependency `{name}` must be a workspace dependency"));
    }
    let defaults = shared.get(name).and_then(|shared| shared.get("default-features"));
    if defaults.and_then(Value::as_bool) != Some(false) || entry.get("default-features").is_some() {
        faults.push(format!(
            "dependency `{name}` must have `default-features = false` in the workspace, and only there"
        ));
    }
    let needs_std =
        NEEDS_STD.contains(&name) || strings(entry.get("features")).any(|feature| feature == "std");
    if !needs_std {
        return faults;
    }
    if entry.get("optional").and_then(Value::as_bool) != Some(true) {
        faults.push(format!("dependency `{name}` needs std, so it must be optional"));
    }
    let enables = [format!("dep:{name}"), name.to_owned()];
    for (feature, _) in strings_of(features).filter(|(_, enabled)| enables.iter().any(|dep| dep == enabled)) {
        if !implies(features, feature, "std") {
            faults.push(format!("feature `{feature}` enables `{name}`, which needs std, but not `std`"));
        }
    }
    faults
}

/// Returns true if a feature enables the other one, directly or indirectly.
fn implies(features: &Table, feature: &str, other: &str) -> bool {
    let mut seen = vec![feature];
    let mut next = 0;
    while let Some(feature) = seen.get(next).copied() {
        next += 1;
        for enabled in strings(features.get(feature)) {
            if !seen.contains(&enabled) {
                seen.push(enabled);
            }
        }
    }
    seen.contains(&other)
}

/// Returns all pairs of a feature and something that it enables.
fn strings_of(features: &Table) -> impl Iterator<Item = (&str, &str)> {
    features.iter().flat_map(|(name, list)| strings(Some(list)).map(move |enabled| (name.as_str(), enabled)))
}

/// Returns the strings in a list.
fn strings(list: Option<&Value>) -> impl Iterator<Item = &str> {
    list.and_then(Value::as_array).into_iter().flatten().filter_map(Value::as_str)
}

/// Returns the value at this path.
fn lookup<'a>(table: &'a Table, path: &[&str]) -> Option<&'a Value> {
    let (first, rest) = path.split_first()?;
    rest.iter().try_fold(table.get(*first)?, |value, key| value.get(key))
}

/// Returns all Rust sources in a folder and its subfolders, sorted.
pub(crate) fn sources(folder: &Path) -> Result<Vec<PathBuf>> {
    let mut found = Vec::new();
    let entries = fs::read_dir(folder).with_context(|| format!("cannot read {}", folder.display()))?;
    for entry in entries {
        let path = entry?.path();
        if path.is_dir() {
            found.extend(sources(&path)?);
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            found.push(path);
        }
    }
    found.sort();
    Ok(found)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the violations in a manifest, for a workspace with the usual dependencies.
    fn faults(manifest: &str) -> Vec<String> {
        let shared = r#"
            bytes = { version = "1", default-features = false }
            crc32c = { version = "0.6", default-features = false }
            nom = "8"
        "#;
        manifest_faults(&manifest.parse().unwrap(), &shared.parse().unwrap())
    }

    #[test]
    fn accepts_a_valid_manifest() {
        let good = r#"
            [features]
            default = ["std"]
            std = ["alloc", "other/std"]
            alloc = ["dep:bytes"]
            crc32c = ["std", "dep:crc32c"]
            [dependencies]
            bytes = { workspace = true, optional = true }
            crc32c = { workspace = true, optional = true }
            [lints]
            workspace = true
        "#;
        assert_eq!(faults(good), [""; 0]);
    }

    #[test]
    fn reports_all_violations_in_a_manifest() {
        let bad = r#"
            [features]
            default = []
            std = ["alloc"]
            alloc = ["dep:bytes", "dep:crc32c", "other/std"]
            [dependencies]
            bytes = { workspace = true, features = ["std"] }
            crc32c = { workspace = true, optional = true }
            nom = { workspace = true }
            winnow = "0.7"
        "#;
        let expected = [
            "lacks `[lints] workspace = true`",
            "feature `default` does not imply `std`",
            "dependency `bytes` needs std, so it must be optional",
            "feature `alloc` enables `bytes`, which needs std, but not `std`",
            "feature `alloc` enables `crc32c`, which needs std, but not `std`",
            "dependency `nom` must have `default-features = false` in the workspace, and only there",
            "dependency `winnow` must be a workspace dependency",
            "dependency `winnow` must have `default-features = false` in the workspace, and only there",
            "feature `alloc` enables `other/std` but does not imply `std`",
        ];
        assert_eq!(faults(bad), expected);
    }

    #[test]
    fn checks_the_dependencies_of_single_targets() {
        let manifest = r#"
            features = { default = ["std"], std = ["alloc"], alloc = [] }
            lints.workspace = true
            [target.'cfg(unix)'.dependencies]
            bytes = { workspace = true }
            crc32c = { workspace = true }
            [target.'cfg(unix)'.dev-dependencies]
            winnow = "0.7"
        "#;
        assert_eq!(faults(manifest), ["dependency `crc32c` needs std, so it must be optional"]);
    }

    #[test]
    fn ignores_comments_and_tests() {
        let source = "//! println!(\"\")\nuse core::fmt;\nuse std::{io, net};\nfn f() { dbg!(1); }\n";
        let found: Vec<_> = source_faults(Path::new("src/lib.rs"), source).collect();
        assert_eq!(found, [(3, "names `std::{`".to_owned()), (4, "names `dbg!`".to_owned())]);
        assert_eq!(source_faults(Path::new("src/tokio.rs"), "use std::io;\n").next(), None);
        assert_eq!(source_faults(Path::new("src/frame.rs"), "use std::io;\n").count(), 1);
        let tested = "use std::io;\n#[cfg(test)]\nmod tests {\n    use std::thread;\n}\n";
        assert_eq!(source_faults(Path::new("src/frame.rs"), tested).count(), 1);
        assert_eq!(source_faults(Path::new("src/tests.rs"), "use std::thread;\n").count(), 0);
        assert_eq!(
            attribute_faults("//! Docs.\n#![no_std]\n").collect::<Vec<_>>(),
            ["missing attribute #![forbid(unsafe_code)]"]
        );
    }
}
