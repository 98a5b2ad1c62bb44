//! `cargo xtask fuzz --replay` and `--coverage`, which run the oracles without a fuzzer.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};

use crate::command::Cmd;
use crate::toolchain;
use crate::workspace::Workspace;

/// The arguments of Cargo that choose the program `replay`.
const PROGRAM: &str = "-p codec-testkit --features inspector --bin replay";

/// Runs a target with one input, which is a path or Base64.
pub(crate) fn one(ws: &Workspace, target: &str, input: &str) -> Result<()> {
    // The program runs in another folder.
    let input = fs::canonicalize(input).unwrap_or_else(|_| input.into());
    ws.cmd(&format!("cargo run --quiet {PROGRAM} -- {target}")).arg(input).run()
}

/// Prints the share of each crate's lines that the seeds and kept inputs reach, and writes the others to a file.
pub(crate) fn coverage(ws: &Workspace) -> Result<()> {
    let llvm = toolchain::ensure_llvm_tools(ws)?;
    let folder = ws.target.join("coverage");
    let program = folder.join("debug/replay");
    let raw = folder.join("replay.profraw");
    let profile = folder.join("replay.profdata");

    // With several units, the linker would leave out those that no oracle calls, and they would not count as missed.
    let build = ws.cmd(&format!("cargo build {PROGRAM} --target-dir")).arg(&folder);
    let build = build.env("RUSTFLAGS", "-Cinstrument-coverage -Ccodegen-units=1");
    // Build scripts write profiles too.
    build.hidden_env("LLVM_PROFILE_FILE", folder.join("build.profraw")).run()?;
    Cmd::program(&program).hidden_env("LLVM_PROFILE_FILE", &raw).run()?;
    Cmd::program(&llvm.join("llvm-profdata")).arg("merge").arg(raw).arg("-o").arg(&profile).run()?;
    let export = Cmd::program(&llvm.join("llvm-cov")).args(["export", "-format=lcov", "-skip-functions"]);
    let files = read_lcov(&export.arg("-instr-profile").arg(profile).arg(program).output()?)?;

    let mut missed = String::new();
    println!("\n{:14} {:>7} {:>7} {:>7}", "crate", "lines", "missed", "reached");
    for name in ws.core_crates().chain(["wirescope"]) {
        let root = fs::canonicalize(ws.root.join(name))?;
        let (mut all, mut reached) = (0_u32, 0_u32);
        for (path, lines) in &files {
            let Ok(inner) = path.strip_prefix(&root) else { continue };
            for (number, text) in (1..).zip(fs::read_to_string(path)?.lines()) {
                let Some(is_reached) = lines.get(&number) else { continue };
                all += 1;
                if *is_reached {
                    reached += 1;
                } else {
                    writeln!(missed, "{name}/{}:{number}: {text}", inner.display())?;
                }
            }
        }
        let share = 100.0 * f64::from(reached) / f64::from(all);
        println!("{name:14} {all:>7} {:>7} {share:>5.1} %", all - reached);
    }
    let list = folder.join("missed.txt");
    fs::write(&list, missed)?;
    println!("missed lines: {}", list.display());
    Ok(())
}

/// Returns for each file the numbers of its lines with code, and whether they ran.
fn read_lcov(text: &str) -> Result<BTreeMap<PathBuf, BTreeMap<u32, bool>>> {
    let mut files = BTreeMap::<_, BTreeMap<_, _>>::new();
    for record in text.split("SF:").skip(1) {
        let path = Path::new(record.lines().next().unwrap_or_default());
        // A module with the attribute `path` has `..` in its name.
        let lines = files.entry(fs::canonicalize(path).unwrap_or_else(|_| path.into())).or_default();
        for line in record.lines().filter_map(|line| line.strip_prefix("DA:")) {
            let (number, count) = line.split_once(',').context("llvm-cov printed a line without a count")?;
            *lines.entry(number.parse()?).or_default() |= count != "0";
        }
    }
    Ok(files)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_is_reached_if_any_record_of_its_file_says_so() {
        let text = "SF:/a.rs\nDA:1,0\nDA:2,7\nDA:4,0\nLF:3\nend_of_record\nSF:/a.rs\nDA:1,10\nDA:2,0\nend_of_record\n";
        let lines = BTreeMap::from([(1, true), (2, true), (4, false)]);
        assert_eq!(read_lcov(text).unwrap(), BTreeMap::from([("/a.rs".into(), lines)]));
    }
}
