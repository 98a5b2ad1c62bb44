//! Builds the blocks of the guide as one crate outside the workspace.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use tempfile::TempDir;

use super::probes;
use crate::command::Cmd;
use crate::packages::write;
use crate::readme::{Block, blocks};
use crate::workspace::Workspace;

/// The built crate of one version of the guide.
pub(super) struct Package {
    /// The blocks of its pages.
    blocks: Vec<Block>,
    /// The folder of its sources.
    sources: TempDir,
    /// Cargo's folder for the results.
    target: PathBuf,
}

impl Package {
    /// Builds the programs of a text. A warning is an error.
    pub(super) fn build(ws: &Workspace, text: &str, target: &Path) -> Result<Self> {
        let package = Self { blocks: blocks(text), sources: tempfile::tempdir()?, target: target.to_owned() };
        package.write_manifest(ws)?;
        package.write_sources()?;
        package.cargo("build").run()?;
        Ok(package)
    }

    /// Returns a command of Cargo for this crate.
    pub(super) fn cargo(&self, line: &str) -> Cmd {
        let cmd = Cmd::new(&format!("cargo {line}")).dir(self.sources.path());
        let cmd = cmd.hidden_env("CARGO_TARGET_DIR", &self.target);
        cmd.hidden_env("CARGO_PROFILE_DEV_DEBUG", "false").hidden_env("CARGO_INCREMENTAL", "0")
    }

    /// Returns the path of a built program.
    pub(super) fn program(&self, name: &str) -> PathBuf {
        self.target.join("debug").join(name)
    }

    /// Returns the programs that the guide runs, each with the output that it shows.
    pub(super) fn runs(&self) -> impl Iterator<Item = (&str, &str)> {
        self.blocks.windows(2).filter_map(|pair| {
            let name = pair[0].text.strip_prefix("cargo run --quiet --bin ")?.split_whitespace().next()?;
            Some((name, pair[1].text.as_str()))
        })
    }

    /// Returns the output that the guide shows for a program.
    pub(super) fn shown(&self, program: &str) -> Result<&str> {
        let run = self.runs().find(|(name, _)| *name == program);
        run.map(|(_, shown)| shown).with_context(|| format!("the guide does not run {program}"))
    }

    /// Adds a folder of tests. They find the output that the guide shows for each program in the folder `shown`.
    pub(super) fn add_tests(&self, tests: &Path) -> Result<()> {
        let folder = self.sources.path();
        for (name, shown) in self.runs() {
            write(&folder.join("shown").join(name), shown)?;
        }
        for file in fs::read_dir(tests)? {
            let file = file?;
            write(&folder.join("tests/added").join(file.file_name()), &fs::read_to_string(file.path())?)?;
        }
        Ok(())
    }

    /// Writes the manifest, with the folders of the crates in the place of their URL.
    fn write_manifest(&self, ws: &Workspace) -> Result<()> {
        let mut blocks: Vec<_> = self.blocks.iter().filter(|block| block.language == "toml").collect();
        // A block without a heading adds to `[dependencies]`.
        blocks.sort_by_key(|block| block.text.starts_with("[dev-dependencies]"));
        let mut dependencies: String = blocks.iter().map(|block| block.text.as_str()).collect();
        for name in ws.published_crates() {
            let git = format!(r#"{name} = {{ git = "file:///path/to/broker-codecs""#);
            dependencies =
                dependencies.replace(&git, &format!("{name} = {{ path = {:?}", ws.root.join(name)));
        }
        ensure!(!dependencies.contains("git ="), "the guide names an unknown repository:\n{dependencies}");
        let package = "[package]\nname = 'echo'\nedition = '2024'\n[lints.rust]\nwarnings = 'deny'\n";
        write(&self.sources.path().join("Cargo.toml"), &format!("{package}{dependencies}"))?;
        // A new release of a dependency must not fail this step. Only axum, smol, tracing-subscriber and the crates that they add are not locked.
        fs::copy(ws.root.join("Cargo.lock"), self.sources.path().join("Cargo.lock"))?;
        Ok(())
    }

    /// Appends each block of Rust to the file that its first line names. Other blocks become modules of the library.
    fn write_sources(&self) -> Result<()> {
        let mut files = BTreeMap::<&str, String>::new();
        for (number, block) in self.blocks.iter().filter(|block| block.language == "rust").enumerate() {
            let (file, text) = match block.text.lines().next().and_then(|line| line.strip_prefix("// ")) {
                Some(file) => (file, block.text.clone()),
                None => ("src/lib.rs", format!("pub mod block_{number} {{\n{}}}\n", block.text)),
            };
            files.entry(file).or_default().push_str(&text);
        }
        let smol = self.blocks.iter().find(|block| block.text.contains("fn transfer_on_smol"));
        let smol = &smol.context("the guide has no loop for smol")?.text;
        let server = files.get("src/bin/server.rs").context("the guide has no server")?;
        // The same server, without room for a message.
        let full = server.replace("AckStatus::SUCCESS", "AckStatus::LIMIT_BYTES");
        // The guide of an earlier release has no such services.
        if let Some(mx) = files.get("src/bin/mx_service.rs") {
            let rest = as_fila_service(mx)?;
            files.entry("src/bin/fila_service.rs").or_default().push_str(&rest);
        }
        files.extend([
            ("src/bin/full.rs", full),
            ("src/bin/on_smol.rs", format!("{smol}{}", probes::ON_SMOL)),
            ("src/bin/filtered.rs", probes::FILTERED.into()),
            ("src/bin/late.rs", probes::LATE.into()),
            // An example can use the dependencies of the tests.
            ("examples/broker.rs", probes::BROKER.into()),
        ]);
        files.iter().try_for_each(|(file, text)| write(&self.sources.path().join(file), text))
    }
}

/// Makes the changes for Fila that the guide describes in words. Returns the service without its function `publish`.
fn as_fila_service(mx: &str) -> Result<String> {
    let changes = [
        ("use mx_codec::json::{Object, RawBuf};\nuse mx_codec::payload::Publish;\n", ""),
        ("mx_codec::session::client::{ClientEvent, CommandId,", "fila_codec::session::client::{ClientEvent,"),
        ("CommandId", "fila_codec::RequestId"),
        (
            r#"username: var("MX_USER")?, password: var("MX_PASSWORD")?"#,
            r#"api_key: var("FILA_API_KEY").ok()"#,
        ),
        ("Settings { max_concurrent: IN_FLIGHT, ..settings }", "settings"),
    ];
    let (text, _) = mx.split_once("fn publish").context("the MessageX service has no `publish`")?;
    Ok(changes.iter().fold(text.to_owned(), |text, (old, new)| text.replace(old, new)))
}
