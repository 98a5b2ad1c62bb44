//! The step `upgrade`: the programs that the last release documents still work with today's code.
//!
//! A program whose text is unchanged is left out if another step runs it. A program may fail only if a row of the changelog
//! has its upgrade step, and names it in a comment: `<!-- breaks README.md:42 -->`.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};

use crate::command::Cmd;
use crate::packages::write;
use crate::readme::blocks;
use crate::workspace::{FIRMWARE, Workspace};
use crate::{guide, steps, toolchain, tools, web};

/// The commit of the last release.
const RELEASE: &str = "5b20596d10ea6209fadbf188bd549d56f662423f";

/// Prepares each script. wirescope must end with `STATUS`, and its proxy would wait for a client.
/// An example that runs until a signal gets one after `STOP` seconds. If it has no handler, `terminated` checks that it ran until then.
/// The manual's `--immediate-mode` is a flag of tcpdump.
const PRELUDE: &str = r#"
wirescope() { [ "$1" != proxy ] || set -- "$@" --help; local status=0; command wirescope "$@" || status=$?; [ $status = "$STATUS" ]; }
STATUS=0
export MX_PASSWORD=secret
has_flags() { local all="$(wirescope completions bash) --immediate-mode "; for flag; do grep -q -- "--$flag[ )]" <<<"$all" || { echo "no --$flag" >&2; exit 1; }; done; }
example() { timeout ${STOP:+--preserve-status} "${STOP:-60}" "$EXAMPLES/$@"; }
served() { STOP=3 example "$@" & for _ in {1..20}; do (: </dev/tcp/${FREE/://}) 2>/dev/null && break; sleep 0.1; done; }
terminated() { local status=0; wait $! || status=$?; [ $status = 143 ]; }
"#;

/// The blocks of the release that show malformed input, for which wirescope ends with status 1.
const MALFORMED: [&str; 2] = ["docs/inspector/captures.md:174", "docs/inspector/lines.md:119"];

/// How to run each example that is a single file. The variables are addresses: three of mini-broker, and a free one.
const EXAMPLES: [(&str, &str); 13] = [
    ("blocking_client", "example blocking_client $BMQ"),
    ("tokio_client", "example tokio_client $BMQ 2"),
    ("tokio_server", "served tokio_server $FREE; example blocking_client $FREE; wait $!"),
    ("bmq_work_queue", "served bmq_work_queue $FREE; example blocking_client $FREE; wait $!"),
    ("proxy", "served proxy $FREE $BMQ; example blocking_client $FREE; terminated"),
    ("hello", "example hello"),
    ("workers", "STOP=2 BMQ_BROKER=$BMQ BMQ_QUEUE=bmq://bmq.test.mem.priority/jobs example workers"),
    ("client", "example client $FILA orders"),
    ("fila_tokio", "example fila_tokio $FILA"),
    ("work_queue", "served work_queue $FREE; example client $FREE orders; terminated"),
    ("mx_client", "example mx_client $MX ada"),
    ("mx_tokio", "example mx_tokio $MX ada"),
    ("mx_server", "served mx_server $FREE; example mx_client $FREE ada --existing jobs; terminated"),
];

/// The crate for those examples, and for the Rust of the READMEs.
const MANIFEST: &str = r#"
package = { name = "programs", edition = "2024" }
[dependencies]
arbitrary = { workspace = true }
bmq-codec = { workspace = true, features = ["arbitrary", "serde", "tokio-util"] }
bmq-tokio = { workspace = true }
bridge-codec = { workspace = true, features = ["amqp", "bmq", "fila", "mqtt", "sqs", "std"] }
codec-io = { workspace = true, features = ["tokio"] }
codec-testkit = { workspace = true, features = ["oracles"] }
fila-codec = { workspace = true, features = ["arbitrary", "serde", "tokio-util"] }
jiff = { workspace = true, features = ["std"] }
mini-broker = { workspace = true }
mx-codec = { workspace = true, features = ["arbitrary", "tokio-util"] }
tokio = { workspace = true, features = ["io-util", "macros", "net", "rt-multi-thread", "signal", "sync", "time"] }
wirescope = { workspace = true }
"#;

/// Runs the programs of the release, and compares those that fail with the changelog.
pub(crate) fn check(ws: &Workspace) -> Result<()> {
    let release = Release::extract(ws)?;
    let mut broker = Cmd::program(&ws.target.join("debug/mini-broker"))
        .args(["--bmq", "--fila", "--mx"].into_iter().flat_map(|flag| [flag, "127.0.0.1:0"]))
        .spawn()?;
    let mut prelude = format!("{PRELUDE}FREE={}\n", guide::free_address()?);
    for _ in 0..3 {
        let line = broker.read_line()?.context("mini-broker has ended")?;
        let (protocol, address) = line.split_once(" listening on ").context("expected an address")?;
        prelude += &format!("{}={address}\n", protocol.to_uppercase());
    }

    let mut failed = Vec::new();
    let mut record = |name: String, result: Result<()>| {
        println!("{name}: {}", if result.is_ok() { "works" } else { "FAILS" });
        failed.extend(result.is_err().then_some(name));
    };
    let mut guide = String::new();
    for file in ws.cmd("git ls-tree -r --name-only").arg(RELEASE).output()?.lines() {
        if guide::has_page(file) {
            guide += &fs::read_to_string(release.0.join(file))?;
        }
        for (name, result) in release.run(ws, file, &prelude)? {
            record(name, result);
        }
    }
    let today = guide::text(ws)?;
    if blocks(&guide).iter().any(|block| !today.contains(&block.text)) {
        record("docs/guide".into(), guide::check_release(ws, &guide, &release.target()));
    }
    failed.dedup();
    judge(&failed, &fs::read_to_string(ws.root.join("CHANGELOG.md"))?)
}

/// The step `semver`: compares the public items of each published library with those of the release.
pub(crate) fn check_items(ws: &Workspace) -> Result<()> {
    tools::ensure_tool(ws, &tools::SEMVER)?;
    let cmd = ws.cmd("cargo semver-checks --all-features --baseline-rev").arg(RELEASE);
    ws.published_crates().fold(cmd, |cmd, name| cmd.arg("--package").arg(name)).run()
}

/// Returns an error unless the programs that have failed are exactly those that rows of the changelog name.
fn judge(failed: &[String], changelog: &str) -> Result<()> {
    let rows = changelog.lines().filter(|line| line.starts_with('|'));
    let comments = rows.flat_map(|row| row.split("<!-- breaks ").skip(1));
    let excused: Vec<_> = comments.filter_map(|rest| Some(rest.split_once(" -->")?.0.to_owned())).collect();
    let broken: Vec<_> = failed.iter().filter(|name| !excused.contains(name)).collect();
    ensure!(broken.is_empty(), "{broken:?} of {RELEASE} fail; repair the break, or see CONTRIBUTING.md");
    let working: Vec<_> = excused.iter().filter(|name| !failed.contains(name)).collect();
    ensure!(working.is_empty(), "CHANGELOG.md says that {working:?} break, but they do not");
    Ok(())
}

/// The files of the release, with today's crates in the place of its own.
struct Release(PathBuf);

impl Release {
    /// Writes the files. The single examples move into the crate `programs`.
    fn extract(ws: &Workspace) -> Result<Self> {
        steps::build_programs(ws)?;
        let tree = ws.target.join("upgrade/tree");
        ws.cmd("rm -rf").arg(&tree).run()?;
        ws.extract(RELEASE, &tree).context("this step needs a git clone with its history")?;
        write(&tree.join("examples/programs/Cargo.toml"), MANIFEST)?;
        write(&tree.join("examples/programs/src/lib.rs"), "")?;
        ws.cmd("sh -c").arg("cp -Rp */examples examples/programs").dir(&tree).run()?;
        for name in ws.published_crates().chain(["codec-testkit"]) {
            ws.cmd("rm -rf").arg(tree.join(name)).run()?;
            ws.cmd("ln -s").arg(ws.root.join(name)).arg(&tree).run()?;
        }
        let manifest = fs::read_to_string(ws.root.join("Cargo.toml"))?;
        let (_, shared) = manifest.split_once("[workspace.package]").context("no [workspace.package]")?;
        let members = format!("resolver = '3'\nmembers = ['examples/*']\nexclude = ['{FIRMWARE}']");
        write(&tree.join("Cargo.toml"), &format!("[workspace]\n{members}\n[workspace.package]{shared}"))?;
        fs::copy(ws.root.join("Cargo.lock"), tree.join("Cargo.lock"))?;
        Ok(Self(tree))
    }

    /// Runs the programs in one file of the release. Returns their names and results.
    fn run(&self, ws: &Workspace, file: &str, prelude: &str) -> Result<Vec<(String, Result<()>)>> {
        let is_example = file.contains("examples/") && file.ends_with(".rs") && !file.contains("tests/");
        let is_page = ["README.md", "src/manual.md", "MANUAL.md"].iter().any(|end| file.ends_with(end))
            || file.starts_with("docs/") && file.ends_with(".md");
        if !is_example && !is_page {
            return Ok(Vec::new());
        }
        let text = ws.cmd("git show").arg(format!("{RELEASE}:{file}")).output()?;
        let path = ws.root.join(file);
        let read = |path: &Path| fs::read_to_string(path).unwrap_or_default();
        let shell = |script: &str| self.shell(ws, &format!("{prelude}{script}")).output().map(drop);
        if is_example {
            if text == read(&path) {
                return Ok(Vec::new());
            }
            let mut cmd = self.shell(ws, &format!("{prelude}{}", script(file)?));
            if file.starts_with(FIRMWARE) {
                cmd = toolchain::build_std(ws, cmd, toolchain::CORE)?;
            }
            return Ok(vec![(file.into(), cmd.output().map(drop))]);
        }

        // Other steps also run a block that has moved from a README to its manual.
        let today = read(&path)
            + &read(&path.with_file_name("src/manual.md"))
            + &read(&path.with_file_name("MANUAL.md"));
        let mut results = Vec::new();
        let mut scripts = 0;
        let mut shows_wirescope = false;
        for block in blocks(&text) {
            let name = format!("{file}:{}", block.line);
            let is_changed = !today.contains(&block.text);
            scripts += usize::from(block.language == "js");
            match block.language.split(',').next() {
                // These take no time, and other steps run only those whose output is shown.
                Some("sh") if block.text.contains("wirescope ") && !block.text.contains("cargo ") => {
                    shows_wirescope = true;
                    let status = u8::from(MALFORMED.contains(&name.as_str()));
                    results.push((name, shell(&format!("HOME=$PWD STATUS={status}\n{}", block.text))));
                }
                Some("js") if is_changed && file.contains("npm/") => {
                    results.push((name, web::run_example(ws, &self.0.join(file), scripts)));
                }
                // The blocks of the guide are one crate, which `check` builds.
                Some("rust") if is_changed && !guide::has_page(file) => {
                    write(
                        &self.0.join("examples/programs/src/lib.rs"),
                        &doc_test(&block.language, &block.text),
                    )?;
                    results.push((name, shell("cargo test -q -p programs --doc >&2")));
                }
                _ => {}
            }
        }
        if shows_wirescope {
            let flags = text.split("`--").skip(1).filter_map(|rest| rest.split([' ', '`', '=']).next());
            let script = flags.fold("has_flags".to_owned(), |script, flag| format!("{script} '{flag}'"));
            results.push((format!("{file}:flags"), shell(&script)));
        }
        Ok(results)
    }

    /// Returns the folder for the builds. Cargo would take the release's programs for today's if they shared one.
    fn target(&self) -> PathBuf {
        self.0.with_file_name("target")
    }

    /// Returns a shell that runs a script among the files of the release.
    fn shell(&self, ws: &Workspace, script: &str) -> Cmd {
        let target = self.target();
        crate::readme::shell(ws, &ws.target.join("debug"), script)
            .dir(&self.0)
            .hidden_env("EXAMPLES", target.join("debug/examples"))
            .hidden_env("CARGO_TARGET_DIR", target)
    }
}

/// Returns the script for a file of an example. Those that are crates need a device or another broker, so they are only compiled.
fn script(file: &str) -> Result<String> {
    if file.starts_with(FIRMWARE) {
        return Ok(format!("cd {FIRMWARE}; cargo check -q --workspace"));
    }
    if let Some((name, _)) = file.strip_prefix("examples/").and_then(|rest| rest.split_once('/')) {
        return Ok(format!("cargo check -q -p {name}"));
    }
    // A module of several examples has no entry.
    let stem = Path::new(file).file_stem().unwrap_or_default();
    let script = EXAMPLES.iter().find(|(name, _)| stem == *name).map(|(_, script)| *script);
    ensure!(script.is_some() || stem == "mod", "`EXAMPLES` lacks {file}");
    Ok(format!("cargo build -q -p programs --examples\n{}", script.unwrap_or_default()))
}

/// Returns a library whose only test is a block of a README. That block may be a part of a function that returns errors.
fn doc_test(language: &str, code: &str) -> String {
    let is_whole = code.contains("fn main") || code.contains("Ok::<");
    let end = if is_whole { "" } else { "Ok::<(), Box<dyn std::error::Error>>(())\n" };
    format!("#![doc = {:?}]", format!("```{}\n{code}{end}```", language.replace(",ignore", "")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_row_of_the_changelog_excuses_a_failure() {
        let failed = ["README.md:4".to_owned()];
        let row = "| a | b | c <!-- breaks README.md:4 --> |";
        assert!(judge(&[], "").is_ok() && judge(&failed, row).is_ok());
        assert!(judge(&failed, "<!-- breaks README.md:4 -->").is_err());
        assert!(judge(&failed, &row.replace(":4", ":42")).is_err());
        assert!(judge(&[], row).is_err());
    }
}
