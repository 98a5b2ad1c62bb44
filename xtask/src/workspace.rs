//! The workspace: its folders and manifests.

use std::env;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use toml::Table;

use crate::command::Cmd;

/// The core crates, which are `no_std` and contain neither unsafe code nor panics.
const CORE_CRATES: [&str; 5] = ["codec-common", "fila-codec", "bmq-codec", "mx-codec", "bridge-codec"];

/// The other crates that are published.
const OUTER_CRATES: [&str; 4] = ["codec-io", "bmq-tokio", "mini-broker", "wirescope"];

/// Folders with their own workspace, which `--workspace` does not include.
const OTHER_WORKSPACES: [&str; 4] = [FUZZ, NO_PANIC, NO_ATOMICS, FIRMWARE];

/// The fuzz targets, which need cargo-fuzz.
pub(crate) const FUZZ: &str = "fuzz";

/// The check that the codecs without features link no panic, which is built for WebAssembly.
pub(crate) const NO_PANIC: &str = "codec-testkit/no-panic";

/// The check that the sessions compile for processors without compare-and-swap.
pub(crate) const NO_ATOMICS: &str = "codec-testkit/no-atomics";

/// The firmware for QEMU's micro:bit.
pub(crate) const FIRMWARE: &str = "examples/firmware";

/// The workspace that this program belongs to.
pub(crate) struct Workspace {
    /// The folder of the root manifest.
    pub(crate) root: PathBuf,
    /// The folder for build results and installed tools.
    pub(crate) target: PathBuf,
    /// The root manifest.
    pub(crate) manifest: Table,
    /// True if `CI=true` is set.
    pub(crate) ci: bool,
}

impl Workspace {
    /// Opens the workspace that this program was compiled in.
    pub(crate) fn open() -> Result<Self> {
        let xtask = env::var("CARGO_MANIFEST_DIR").unwrap_or_else(|_| env!("CARGO_MANIFEST_DIR").into());
        let root = Path::new(&xtask).parent().context("xtask is not inside a workspace")?.to_owned();
        let target = env::var_os("CARGO_TARGET_DIR").unwrap_or_else(|| "target".into());
        let ci = env::var("CI").is_ok_and(|value| value == "true");
        let manifest = read_manifest(&root)?;
        Ok(Self { target: root.join(target), root, manifest, ci })
    }

    /// Returns the core crates.
    pub(crate) fn core_crates(&self) -> impl Iterator<Item = &'static str> {
        CORE_CRATES.into_iter().filter(|name| self.has_crate(name))
    }

    /// Returns the crates that are published.
    pub(crate) fn published_crates(&self) -> impl Iterator<Item = &'static str> {
        self.core_crates().chain(OUTER_CRATES)
    }

    /// Returns the folders with their own workspace.
    pub(crate) fn other_workspaces(&self) -> impl Iterator<Item = &'static str> {
        OTHER_WORKSPACES.into_iter().filter(|folder| self.has_crate(folder))
    }

    /// Returns true if a folder contains a crate.
    pub(crate) fn has_crate(&self, folder: &str) -> bool {
        self.root.join(folder).join("Cargo.toml").is_file()
    }

    /// The minimum supported Rust version.
    pub(crate) fn rust_version(&self) -> Result<&str> {
        self.manifest["workspace"]["package"]["rust-version"].as_str().context("no workspace rust-version")
    }

    /// Returns the files that git knows and that match a pattern, sorted.
    pub(crate) fn files(&self, pattern: &str) -> Result<Vec<String>> {
        let files = self.cmd("git ls-files -z").arg(pattern).output()?;
        Ok(files.split_terminator('\0').map(str::to_owned).collect())
    }

    /// Writes the files of a commit into a folder.
    pub(crate) fn extract(&self, commit: &str, folder: &Path) -> Result<()> {
        let archive = folder.with_extension("tar");
        fs::create_dir_all(folder)?;
        self.cmd("git archive --output").arg(&archive).arg(commit).run()?;
        self.cmd("tar -xf").arg(&archive).arg("-C").arg(folder).run()
    }

    /// Creates a command that runs in the root folder and finds the installed cargo tools. The words of
    /// `line` are separated by spaces.
    pub(crate) fn cmd(&self, line: &str) -> Cmd {
        let cmd = Cmd::new(line).dir(&self.root).search(&crate::tools::bin(self));
        if self.ci { cmd.hidden_env("CI", "true") } else { cmd }
    }
}

/// Reads the `Cargo.toml` of a folder.
pub(crate) fn read_manifest(folder: &Path) -> Result<Table> {
    let path = folder.join("Cargo.toml");
    let text = fs::read_to_string(&path).with_context(|| format!("cannot read {}", path.display()))?;
    text.parse().with_context(|| format!("cannot parse {}", path.display()))
}
