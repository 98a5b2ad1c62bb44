//! Runs the tests of the release. They must pass, except for a list of tests that must fail.

use std::fs::{self, File};
use std::path::Path;

use anyhow::{Context, Result, ensure};
use toml::Table;

use crate::web;
use crate::workspace::Workspace;

/// The list of the released tests that must fail.
const LIST: &str = "testdata/released/failing-tests.toml";

/// The members of the release that are no users of the crates: its tools, and the libraries of its npm package.
const EXCLUDED: [&str; 3] = ["xtask", "wirescope-web", "web-*"];

/// A released test that must fail.
struct Failing {
    /// The test target of Cargo, or the file of npm.
    suite: String,
    /// The full name.
    name: String,
}

/// Compiles the programs, examples, tests and benchmarks of the release, and runs its integration tests.
///
/// Compiling finds changed types and lost re-exports of other crates, which cargo-semver-checks does not see.
pub(super) fn run_rust(ws: &Workspace, tree: &Path) -> Result<()> {
    let failing = read_list(ws, "rust")?;
    let cargo = |start: &str| {
        let cmd = ws.cmd(&format!("{start} --all-features --manifest-path")).arg(tree.join("Cargo.toml"));
        // The other steps have compiled most dependencies, but their programs must not be replaced.
        cmd.arg("--target-dir").arg(tree.join("target")).hidden_env("CARGO_BUILD_BUILD_DIR", &ws.target)
    };
    let excluded = EXCLUDED.iter().flat_map(|name| ["--exclude", name]);
    cargo("cargo check").args(["--workspace", "--all-targets"]).args(excluded).run()?;

    let others = cargo("cargo test").args(["--quiet", "--no-fail-fast", "--test", "*", "--", "--exact"]);
    others.args(failing.iter().flat_map(|test| ["--skip", &test.name])).run().with_context(advice)?;
    // Otherwise an error of Cargo would count as the failure of the test.
    for Failing { suite, name } in &failing {
        let tests = cargo("cargo test --quiet").args(["--test", suite, "--", "--list"]).output()?;
        let count = tests.lines().filter(|line| line.strip_suffix(": test") == Some(name)).count();
        ensure!(count == 1, "{LIST} contains `{name}`, but `{suite}` has {count} tests with that name");
    }
    // A test can wait for ever for its wrong result, so each runs alone, with a time limit.
    let fails = |test: &&Failing| {
        !cargo("timeout 10 cargo test").args(["--test", &test.suite, "--", "--exact", &test.name]).succeeds()
    };
    let failed: Vec<&str> = failing.iter().filter(fails).map(|test| test.name.as_str()).collect();
    compare(&failed, &failing)
}

/// Runs the tests of the released npm package with the current one.
pub(super) fn run_npm(ws: &Workspace, tree: &Path) -> Result<()> {
    let failing = read_list(ws, "npm")?;
    let package = web::Package::install_in(ws, tree)?;
    let path = tree.join("npm.tap");
    // Node.js 20 cannot skip a test by its name.
    let status = package.test(ws, "tap").args(package.test_files()?).log(&File::create(&path)?)?;
    let report = fs::read_to_string(&path)?;
    let failed = failed_in_tap(&report);
    ensure!(status.success() || !failed.is_empty(), "Node.js ran no tests:\n{report}");
    println!("{}", report.lines().rfind(|line| line.starts_with("# pass ")).unwrap_or_default());
    compare(&failed, &failing).with_context(|| format!("see {}", path.display()))
}

/// Returns the names of the failed tests in a report of Node.js, without their subtests.
fn failed_in_tap(report: &str) -> Vec<&str> {
    report.lines().filter_map(|line| Some(line.strip_prefix("not ok ")?.split_once(" - ")?.1)).collect()
}

/// Checks that exactly the listed tests have failed.
fn compare(failed: &[&str], listed: &[Failing]) -> Result<()> {
    let is_listed = |name: &str| listed.iter().any(|test| test.name == name);
    let unlisted: Vec<_> = failed.iter().filter(|name| !is_listed(name)).collect();
    ensure!(unlisted.is_empty(), "{}: {unlisted:#?}", advice());
    for Failing { name, .. } in listed {
        ensure!(failed.contains(&name.as_str()), "{LIST} contains `{name}`, which passes or does not exist");
    }
    println!("{} released tests fail, as {LIST} says", listed.len());
    Ok(())
}

/// Returns the error for a failed test that is not listed.
fn advice() -> String {
    format!("a released test fails; repair the break, or add the test to {LIST} if it expects a wrong result")
}

/// Returns the listed tests of `rust` or `npm`.
fn read_list(ws: &Workspace, language: &str) -> Result<Vec<Failing>> {
    let text = fs::read_to_string(ws.root.join(LIST)).with_context(|| format!("cannot read {LIST}"))?;
    parse_list(&text, language).with_context(|| format!("cannot parse {LIST}"))
}

/// Reads the tables `[LANGUAGE.SUITE]`, whose entries are `"name" = "reason"`.
fn parse_list(text: &str, language: &str) -> Result<Vec<Failing>> {
    let list: Table = text.parse()?;
    let mut failing = Vec::new();
    for (suite, tests) in list.get(language).and_then(|suites| suites.as_table()).into_iter().flatten() {
        for (name, reason) in
            tests.as_table().with_context(|| format!("`{suite}` is not a table of tests"))?
        {
            ensure!(reason.as_str().is_some_and(|reason| !reason.is_empty()), "`{name}` has no reason");
            failing.push(Failing { suite: suite.clone(), name: name.clone() });
        }
    }
    Ok(failing)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_listed_test_needs_a_reason() {
        let failing = parse_list("[rust.client]\n'a::b' = 'expected a loss'", "rust").unwrap();
        assert_eq!((&*failing[0].suite, &*failing[0].name), ("client", "a::b"));
        assert!(parse_list("", "npm").unwrap().is_empty());
        assert!(parse_list("[rust.client]\n'a::b' = ''", "rust").is_err());
        assert!(parse_list("[rust]\n'a::b' = 'expected a loss'", "rust").is_err());
    }

    #[test]
    fn listed_tests_must_fail_and_the_others_pass() {
        let failing = [Failing { suite: "client".into(), name: "a::b".into() }];
        let verdict = |report| compare(&failed_in_tap(report), &failing).map_err(|error| error.to_string());
        assert_eq!(verdict("ok 1 - c\n    not ok 1 - part\nnot ok 2 - a::b\n"), Ok(()));
        assert!(verdict("not ok 1 - c - d\nnot ok 2 - a::b\n").unwrap_err().contains("\"c - d\""));
        assert!(verdict("ok 1 - c\nok 2 - a::b\n").unwrap_err().contains("`a::b`, which passes"));
    }
}
