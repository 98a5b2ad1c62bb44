//! `cargo xtask fuzz`: runs the fuzz targets with seeds, and optionally keeps new inputs.

use std::collections::VecDeque;
use std::fs::{self, File, OpenOptions};
use std::io::{Read as _, Write as _};
use std::num::NonZeroUsize;
use std::path::{Path, PathBuf};
use std::sync::Mutex;
use std::thread;
use std::time::SystemTime;

use anyhow::{Context, Result, bail, ensure};
use base64::prelude::{BASE64_STANDARD, Engine as _};

use crate::toolchain::{self, NIGHTLY};
use crate::workspace::{FUZZ, Workspace};
use crate::{replay, tools};

/// The maximum number of lines that are shown from the log of a failed target.
const SHOWN_LINES: usize = 40;

/// The default time for a target.
const SECONDS: u32 = 15;

/// The target that needs the most time, because it reads the most kinds of input. It runs first.
const LONG: (&str, u32) = ("wirescope_capture", 300);

/// The options of cargo-fuzz for the usual build. Our crates have no unsafe code, and the sanitizer and traced
/// comparisons take more time than the codecs.
const FAST: &str = "--sanitizer none --no-trace-compares";

/// The options of libFuzzer for the sessions. Without them, each longer script would count as new, because its loops
/// run more often.
const SESSION: &str = "-use_counters=0 -entropic=0";

/// The folder of kept inputs. Each target has a file with one input per line, in Base64 as libFuzzer prints
/// it.
const KEPT: &str = "testdata/fuzz";

/// The maximum length of a kept input. The few longer ones would take most of the space.
const MAX_KEPT: u64 = 1024;

/// Options of `fuzz`.
#[derive(clap::Args, Default)]
pub(crate) struct Args {
    /// Run each target for N seconds [default: 15, and 300 for wirescope_capture]
    #[arg(long, value_name = "N")]
    seconds: Option<u32>,
    /// Run only this target. Can be repeated
    #[arg(long, value_name = "TARGET")]
    target: Vec<String>,
    /// Run N targets at once [default: the number of processors]
    #[arg(long, value_name = "N")]
    jobs: Option<NonZeroUsize>,
    /// The seed, to repeat a run [default: a new one each time]
    #[arg(long, value_name = "N")]
    seed: Option<u32>,
    /// Add inputs that reach new code to testdata/fuzz. The tests replay them
    #[arg(long)]
    keep: bool,
    /// Build with nightly Rust, AddressSanitizer and traced comparisons. This checks the unsafe code of dependencies
    #[arg(long)]
    sanitizer: bool,
    /// Instead of fuzzing, run one target with this file or Base64 text. A session prints its steps
    #[arg(long, value_name = "INPUT", requires = "target")]
    replay: Option<String>,
    /// Instead of fuzzing, print the share of lines that the seeds and kept inputs reach
    #[arg(long, conflicts_with_all = ["target", "replay"])]
    coverage: bool,
}

impl Args {
    /// Returns the options of the step `fuzz`.
    pub(crate) fn brief() -> Self {
        Self { seconds: Some(3), ..Self::default() }
    }
}

/// The result of a target.
struct Run {
    /// The target.
    target: String,
    /// The number of inputs.
    executions: u64,
    /// The number of inputs per second.
    rate: u64,
    /// The failure, if any.
    failure: Option<String>,
}

/// Runs the targets. A finding is an error.
pub(crate) fn run(ws: &Workspace, args: &Args) -> Result<()> {
    let mut targets = chosen(discover(&ws.root.join(FUZZ).join("fuzz_targets"))?, &args.target)?;
    if args.coverage {
        return replay::coverage(ws);
    }
    if let Some(input) = &args.replay {
        let [target] = &targets[..] else { bail!("--replay needs exactly one --target") };
        return replay::one(ws, target, input);
    }
    targets.sort_by_key(|target| target != LONG.0);
    if args.sanitizer {
        toolchain::ensure_nightly(ws)?;
    }
    tools::ensure_tool(ws, &tools::FUZZ)?;
    // cargo-fuzz has no `--locked`.
    ws.cmd("cargo fetch --locked --manifest-path fuzz/Cargo.toml").run()?;
    let has_inspector = targets.iter().any(|target| target.starts_with("wirescope_"));
    let features = if has_inspector { "--features inspector" } else { "" };
    let [build, start] = ["build", "run"].map(|verb| match args.sanitizer {
        true => format!("cargo +{NIGHTLY} fuzz {verb} {features}"),
        false => format!("cargo fuzz {verb} {FAST} {features}"),
    });
    match &args.target[..] {
        [] => ws.cmd(&build).run()?,
        asked => asked.iter().try_for_each(|target| ws.cmd(&build).arg(target).run())?,
    }
    let seed = match args.seed {
        Some(seed) => seed,
        None => u32::try_from(SystemTime::UNIX_EPOCH.elapsed()?.as_secs() % u64::from(u32::MAX))?,
    };
    let sanitizer = if args.sanitizer { " --sanitizer" } else { "" };
    println!("to repeat this run: cargo xtask fuzz --seed {seed}{sanitizer}");

    let logs = ws.target.join("fuzz-logs");
    fs::create_dir_all(&logs)?;
    let queue = Mutex::new(VecDeque::from(targets.clone()));
    let next = || queue.lock().ok()?.pop_front();
    let runs = Mutex::new(Vec::new());
    let jobs = args.jobs.map_or_else(thread::available_parallelism, Ok)?;
    thread::scope(|scope| {
        for _ in 0..jobs.get() {
            scope.spawn(|| {
                while let Some(target) = next() {
                    let default = if target == LONG.0 { LONG.1 } else { SECONDS };
                    let run = run_target(ws, &start, &target, args.seconds.unwrap_or(default), seed, &logs);
                    if let Ok(mut runs) = runs.lock() {
                        runs.push(run);
                    }
                }
            });
        }
    });
    let verdict = summarise(runs.into_inner().unwrap_or_default(), &logs);
    if args.keep {
        targets.iter().try_for_each(|target| keep(ws, &start, target, &logs))?;
    }
    verdict
}

/// Adds inputs from the corpus to the kept ones if they reach more code than those and the seeds.
fn keep(ws: &Workspace, start: &str, target: &str, logs: &Path) -> Result<()> {
    let path = ws.root.join(KEPT).join(format!("{target}.txt"));
    let mut kept = OpenOptions::new().read(true).append(true).create(true).open(&path)?;
    let mut lines = String::new();
    kept.read_to_string(&mut lines)?;

    let folder = ws.target.join("fuzz-kept").join(target);
    if folder.is_dir() {
        fs::remove_dir_all(&folder)?;
    }
    fs::create_dir_all(&folder)?;
    for (index, line) in lines.lines().enumerate() {
        fs::write(folder.join(index.to_string()), BASE64_STANDARD.decode(line)?)?;
    }
    // The tests run the seeds too. libFuzzer names its own inputs with a hash.
    let corpus = ws.root.join(FUZZ).join("corpus").join(target);
    for seed in files(&corpus)? {
        let name = seed.file_name().unwrap_or_default().to_string_lossy();
        if !name.starts_with("kept-") && !name.chars().all(|char| char.is_ascii_hexdigit()) {
            fs::copy(&seed, folder.join(&*name))?;
        }
    }
    let known = files(&folder)?;
    // Without counters, only new code matters, and not how often it runs. So fewer inputs are kept.
    let merge = ws.cmd(&format!("{start} {target}")).arg(&folder);
    let merge = merge.arg(corpus).arg("--").arg("-merge=1").arg("-use_counters=0");
    let log = logs.join(format!("{target}-merge.log"));
    ensure!(merge.log(&File::create(&log)?)?.success(), "merging failed; log: {}", log.display());

    let mut found = files(&folder)?;
    found.retain(|file| {
        let is_short = fs::metadata(file).is_ok_and(|data| data.len() <= MAX_KEPT);
        is_short && !known.contains(file)
    });
    let mut lines = found
        .iter()
        .map(|file| Ok(BASE64_STANDARD.encode(fs::read(file)?) + "\n"))
        .collect::<Result<Vec<_>>>()?;
    lines.sort_by_key(String::len);
    kept.write_all(lines.concat().as_bytes())?;
    println!("{target}: {} inputs added, {} bytes in all", lines.len(), kept.metadata()?.len());
    Ok(())
}

/// Returns the files in a folder.
fn files(folder: &Path) -> Result<Vec<PathBuf>> {
    let entries = fs::read_dir(folder).with_context(|| format!("cannot read {}", folder.display()))?;
    entries.map(|entry| Ok(entry?.path())).collect()
}

/// Returns the names of all targets, sorted.
fn discover(folder: &Path) -> Result<Vec<String>> {
    let sources = files(folder)?.into_iter().filter(|path| path.extension().is_some_and(|end| end == "rs"));
    let names = sources.filter_map(|path| Some(path.file_stem()?.to_string_lossy().into_owned()));
    let mut targets: Vec<_> = names.collect();
    ensure!(!targets.is_empty(), "no fuzz targets in {}", folder.display());
    targets.sort();
    Ok(targets)
}

/// Returns the requested targets, or all if none were requested.
fn chosen(targets: Vec<String>, asked: &[String]) -> Result<Vec<String>> {
    if let Some(unknown) = asked.iter().find(|target| !targets.contains(target)) {
        bail!("unknown fuzz target `{unknown}`; the targets are: {}", targets.join(", "));
    }
    Ok(targets.into_iter().filter(|target| asked.is_empty() || asked.contains(target)).collect())
}

/// Runs one target.
fn run_target(ws: &Workspace, start: &str, target: &str, seconds: u32, seed: u32, logs: &Path) -> Run {
    let options = format!("-max_total_time={seconds} -seed={seed} -rss_limit_mb=2048 -print_final_stats=1");
    let search = if target.starts_with("session_") || target == "connection" { SESSION } else { "" };
    let path = logs.join(format!("{target}.log"));
    let run = || -> Result<(String, bool)> {
        let cmd = ws.cmd(&format!("{start} {target} -- {options} {search}"));
        let status = cmd.log(&File::create(&path)?)?;
        Ok((String::from_utf8_lossy(&fs::read(&path)?).into_owned(), status.success()))
    };
    let (log, success) = match run() {
        Ok(outcome) => outcome,
        Err(error) => {
            let failure = Some(format!("{error:#}"));
            return Run { target: target.to_owned(), executions: 0, rate: 0, failure };
        }
    };
    let failure = (!success).then(|| {
        println!("{}", excerpt(&log));
        let Some(path) = artifact(&log) else { return "failed without an input".to_owned() };
        match fs::read(ws.root.join(path)) {
            Ok(input) => {
                let input = BASE64_STANDARD.encode(input);
                format!("failed; to see why: cargo xtask fuzz --target {target} --replay '{input}'")
            }
            Err(_) => format!("failed on {path}"),
        }
    });
    let executions = statistic(&log, "number_of_executed_units").unwrap_or(0);
    let rate = statistic(&log, "average_exec_per_sec").unwrap_or(0);
    Run { target: target.to_owned(), executions, rate, failure }
}

/// Returns a number from the final statistics of libFuzzer.
fn statistic(log: &str, name: &str) -> Option<u64> {
    let value = log.lines().rev().find_map(|line| line.strip_prefix("stat::")?.strip_prefix(name))?;
    value.strip_prefix(':')?.trim().parse().ok()
}

/// Returns the path of the input that failed, from the log of libFuzzer.
fn artifact(log: &str) -> Option<&str> {
    let saved = log.lines().filter_map(|line| line.split_once("Test unit written to "));
    // libFuzzer also saves an input that was only slow, and then continues.
    saved.map(|(_, path)| path.trim()).find(|path| !path.contains("slow-unit-"))
}

/// Returns the lines of a log that explain the failure.
fn excerpt(log: &str) -> String {
    let lines: Vec<_> = log.lines().collect();
    let tells = |line: &&str| line.contains("panicked at ") || line.contains("ERROR: ");
    let start = lines.iter().position(tells).unwrap_or(lines.len().saturating_sub(SHOWN_LINES));
    lines.iter().skip(start).take(SHOWN_LINES).copied().collect::<Vec<_>>().join("\n")
}

/// Prints a table of the targets, and returns an error with the inputs that failed.
fn summarise(mut runs: Vec<Run>, logs: &Path) -> Result<()> {
    runs.sort_by(|a, b| a.target.cmp(&b.target));
    let width = runs.iter().map(|run| run.target.len()).max().unwrap_or(0).max(6);
    println!("\n{:width$} {:>12} {:>10}  result", "target", "executions", "exec/s");
    for Run { target, executions, rate, failure } in &runs {
        let result = if failure.is_some() { "FAILED" } else { "nothing found" };
        println!("{target:width$} {executions:>12} {rate:>10}  {result}");
    }
    println!("logs: {}", logs.display());
    let found: Vec<_> =
        runs.into_iter().filter_map(|run| Some(format!("{}: {}", run.target, run.failure?))).collect();
    ensure!(found.is_empty(), "fuzzing found a bug:\n{}", found.join("\n"));
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::outcome::Outcome;

    /// The end of a libFuzzer log.
    const LOG: &str = "\
==7== ERROR: libFuzzer: deadly signal
artifact_prefix='fuzz/artifacts/t/'; Test unit written to fuzz/artifacts/t/crash-0a1b
Base64: AA==
stat::number_of_executed_units: 81920
stat::average_exec_per_sec:     40960
stat::new_units_added:          3
";

    #[test]
    fn reads_statistics_from_the_log() {
        assert_eq!(statistic(LOG, "number_of_executed_units"), Some(81_920));
        assert_eq!(statistic(LOG, "average_exec_per_sec"), Some(40_960));
        assert_eq!(statistic(LOG, "peak_rss_mb"), None);
        assert_eq!(artifact(LOG), Some("fuzz/artifacts/t/crash-0a1b"));
        assert_eq!(artifact("Done 7 runs in 1 second(s)"), None);
    }

    #[test]
    fn a_slow_input_is_not_the_one_that_failed() {
        let slow =
            "artifact_prefix='fuzz/artifacts/t/'; Test unit written to fuzz/artifacts/t/slow-unit-2c3d\n";
        assert_eq!(artifact(&format!("{slow}{LOG}")), Some("fuzz/artifacts/t/crash-0a1b"));
        assert_eq!(artifact(slow), None);
    }

    #[test]
    fn an_excerpt_starts_with_the_error() {
        let long = format!("INFO: Seed: 1\nat panicked at src/lib.rs\n{}", "a\n".repeat(2 * SHOWN_LINES));
        assert!(excerpt(LOG).starts_with("==7== ERROR: libFuzzer"));
        assert!(excerpt(&long).starts_with("at panicked at"));
        assert_eq!(excerpt(&long).lines().count(), SHOWN_LINES);
        assert_eq!(excerpt("a\nb"), "a\nb");
    }

    #[test]
    fn a_finding_fails_the_step_and_shows_its_input() {
        let run = |failure| Run { target: "mx_decode".into(), executions: 1, rate: 1, failure };
        assert!(summarise(vec![run(None)], Path::new("logs")).is_ok());
        let result = summarise(vec![run(None), run(Some("AA==".into()))], Path::new("logs"));
        assert_eq!(Outcome::of(&result, true), Outcome::Failed);
        assert!(result.unwrap_err().to_string().ends_with("mx_decode: AA=="));
    }

    #[test]
    fn finds_and_chooses_targets() {
        let folder = tempfile::tempdir().unwrap();
        assert!(discover(folder.path()).is_err());
        for name in ["b.rs", "a.rs", "notes.md"] {
            fs::write(folder.path().join(name), "").unwrap();
        }
        let targets = discover(folder.path()).unwrap();
        assert_eq!(targets, ["a", "b"]);
        assert_eq!(chosen(targets.clone(), &[]).unwrap(), ["a", "b"]);
        assert_eq!(chosen(targets.clone(), &["b".to_owned()]).unwrap(), ["b"]);
        assert!(chosen(targets, &["c".to_owned()]).is_err());
    }
}
