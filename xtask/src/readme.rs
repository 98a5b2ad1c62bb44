//! Runs the commands in the READMEs and wirescope's in `docs`, and compares their output with the shown one.

use std::fs;
use std::path::Path;

use anyhow::{Context, Result, bail, ensure};

use crate::command::Cmd;
use crate::packages::write;
use crate::workspace::Workspace;
use crate::{pictures, steps};

/// The READMEs with shell commands.
const READMES: [&str; 3] = ["README.md", "fuzz/README.md", "wirescope/README.md"];

/// Blocks that start with these commands are not run, because other steps do their work.
const ELSEWHERE: [&str; 6] =
    ["cargo test", "cargo fuzz", "cargo xtask", "cargo install", "cargo bench", "cargo +nightly"];

/// A fenced block of a Markdown text.
#[derive(Debug, Default, PartialEq)]
pub(crate) struct Block {
    /// The word after the opening fence: `sh`, `text`, `rust`.
    pub(crate) language: String,
    /// The lines between the fences.
    pub(crate) text: String,
    /// The number of the line with the opening fence.
    pub(crate) line: usize,
    /// True if there is text between the preceding block and this one.
    follows_text: bool,
}

/// Runs every `sh` block. The output must match the next block if it is a `text` block. Rust blocks are
/// documentation tests of the crates, and [`check_program`] also runs the main one as a user would.
pub(crate) fn check(ws: &Workspace) -> Result<()> {
    let command = format!("\n{}\n", steps::TESTS);
    for name in ["README.md", ".ci/run"] {
        ensure!(fs::read_to_string(ws.root.join(name))?.contains(&command), "{name} lacks the line{command}");
    }
    steps::build_programs(ws)?;
    let programs = ws.target.join("debug");
    for name in READMES {
        let text = fs::read_to_string(ws.root.join(name)).with_context(|| format!("cannot read {name}"))?;
        let blocks = blocks(&text);
        ensure!(blocks.iter().any(|block| block.language == "sh"), "{name} contains no command");
        for (index, block) in blocks.iter().enumerate() {
            if block.language != "sh" || ELSEWHERE.iter().any(|start| block.text.starts_with(start)) {
                continue;
            }
            println!("\n{name}:\n{}", block.text);
            let printed = shell(ws, &programs, &block.text).output()?;
            let shown = blocks.get(index + 1).filter(|next| next.language == "text");
            let same = shown.is_none_or(|shown| shown.text == printed);
            ensure!(same, "{name} does not show the output of these commands:\n{}\n{printed}", block.text);
        }
    }
    check_pages(ws, &programs)?;
    pictures::check(ws, &programs.join("wirescope"))?;
    check_program(ws)
}

/// Runs each block of wirescope commands in `docs` whose output follows it directly.
fn check_pages(ws: &Workspace, programs: &Path) -> Result<()> {
    let mut count = 0;
    for page in ws.files("docs/*.md")? {
        for pair in blocks(&fs::read_to_string(ws.root.join(&page))?).windows(2) {
            let (commands, shown) = (&pair[0].text, &pair[1]);
            let runs_wirescope = pair[0].language == "sh" && commands.contains("wirescope ");
            let is_output = !shown.follows_text && matches!(&*shown.language, "text" | "json");
            // The proxy needs a broker and a client, and runs until it is stopped.
            if !runs_wirescope || !is_output || commands.contains("wirescope proxy") {
                continue;
            }
            println!("\n{page}:\n{commands}");
            // Some examples show malformed input, for which the exit status is 1.
            let printed = shell(ws, programs, &format!("{{\n{commands}}} || [ $? = 1 ]")).output()?;
            let same = if shown.language == "json" {
                shows_json(&shown.text, &printed)
            } else {
                shown.text == printed
            };
            ensure!(same, "{page} does not show the output of these commands:\n{commands}\n{printed}");
            count += 1;
        }
    }
    ensure!(count > 0, "no page in docs shows the output of wirescope");
    Ok(())
}

/// Compares printed JSON with that of a page, which may wrap it differently, and [abbreviate](abbreviates) it.
fn shows_json(shown: &str, printed: &str) -> bool {
    let without_spaces = |text: &str| text.split_whitespace().collect::<String>();
    abbreviates(&without_spaces(shown), &without_spaces(printed))
}

/// Returns true if `shown` equals `printed`, with any text in the place of each `…`.
fn abbreviates(shown: &str, printed: &str) -> bool {
    let Some((start, shown)) = shown.split_once('…') else { return shown == printed };
    let Some(rest) = printed.strip_prefix(start) else { return false };
    (0..=rest.len()).filter_map(|skipped| rest.get(skipped..)).any(|rest| abbreviates(shown, rest))
}

/// Builds the README's program with the shown dependencies, and compares its output.
fn check_program(ws: &Workspace) -> Result<()> {
    let blocks = blocks(&fs::read_to_string(ws.root.join("README.md"))?);
    let example = blocks.windows(3).find(|example| example[1].language == "rust");
    let Some([manifest, program, shown]) = example else {
        bail!("README.md has no program between its dependencies and its output");
    };

    let git = r#"git = "file:///path/to/broker-codecs""#;
    ensure!(manifest.text.contains(git), "the dependencies in README.md lack `{git}`");
    let dependencies = manifest.text.replace(git, &format!("path = {:?}", ws.root.join("bmq-codec")));
    let folder = tempfile::tempdir()?;
    let package = "[package]\nname = 'readme'\nedition = '2024'\n[lints.rust]\nwarnings = 'deny'\n";
    write(&folder.path().join("Cargo.toml"), &format!("{package}{dependencies}"))?;
    write(&folder.path().join("src/main.rs"), &program.text)?;
    // A new release of a dependency must not fail this step.
    fs::copy(ws.root.join("Cargo.lock"), folder.path().join("Cargo.lock"))?;

    // The steps `guide` and `packages` build most of the same dependencies, with these settings.
    let printed = Cmd::new("cargo run")
        .dir(folder.path())
        .hidden_env("CARGO_TARGET_DIR", ws.target.join("packages"))
        .hidden_env("CARGO_PROFILE_DEV_DEBUG", "false")
        .hidden_env("CARGO_INCREMENTAL", "0")
        .output()?;
    ensure!(printed == shown.text, "README.md does not show the output of its program:\n{printed}");
    Ok(())
}

/// Returns a shell that runs `script` in the root of the repository. The folder `programs` is first in `PATH`.
pub(crate) fn shell(ws: &Workspace, programs: &Path, script: &str) -> Cmd {
    ws.cmd("bash -euo pipefail -c").arg(format!("PATH='{}':\"$PATH\"\n{script}", programs.display()))
}

/// Returns the fenced blocks of a Markdown text.
pub(crate) fn blocks(markdown: &str) -> Vec<Block> {
    let mut blocks = Vec::new();
    let mut open: Option<Block> = None;
    let mut follows_text = false;
    for (number, line) in (1..).zip(markdown.lines()) {
        open = match (line.strip_prefix("```"), open.take()) {
            (Some(language), None) => {
                Some(Block { language: language.to_owned(), text: String::new(), line: number, follows_text })
            }
            (Some(_), Some(block)) => {
                blocks.push(block);
                follows_text = false;
                None
            }
            (None, Some(mut block)) => {
                block.text.push_str(line);
                block.text.push('\n');
                Some(block)
            }
            (None, None) => {
                follows_text |= !line.is_empty();
                None
            }
        };
    }
    blocks
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn finds_fenced_blocks_with_their_languages() {
        let readme =
            "# Title\n\n```sh\na | b\nc\n```\n\nText with `code`.\n\n```text\n\nd\n```\n\n```json\n```\n";
        let block = |language: &str, text: &str, line, follows_text| Block {
            language: language.into(),
            text: text.into(),
            line,
            follows_text,
        };
        assert_eq!(
            blocks(readme),
            [
                block("sh", "a | b\nc\n", 3, true),
                block("text", "\nd\n", 10, true),
                block("json", "", 15, false)
            ]
        );
    }

    #[test]
    fn shown_json_may_be_wrapped_and_abbreviated_but_not_differ() {
        let printed = "{\"a\":1,\"b\":[2],\"c\":3}\n";
        assert!(shows_json("{\"a\":1,\n \"b\":[2],\n  \"c\":3}\n", printed));
        assert!(shows_json("{…,\"b\":[…],…}\n", printed));
        assert!(!shows_json("{\"a\":1,\"c\":3}\n", printed));
        assert!(!shows_json("{…,\"c\":4}\n", printed));
        assert!(!shows_json(printed, &printed.repeat(2)));
        assert!(!shows_json("{…}\n", ""));
    }
}
