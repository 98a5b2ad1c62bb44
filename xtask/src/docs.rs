//! The steps `docs` and `docs-rs`, which build the documentation of the published crates.
//!
//! docs.rs uses nightly Rust, whose warnings change from day to day. So only the step for releases builds as it does.

use std::path::Path;

use anyhow::{Result, ensure};
use toml::Table;

use crate::command::Cmd;
use crate::toolchain::{self, NIGHTLY};
use crate::workspace::{Workspace, read_manifest};

/// The settings with which docs.rs builds what the step `docs-rs` builds.
const SETTINGS: &str = "all-features = true\nrustdoc-args = ['--cfg', 'docsrs']";

/// The start of rustdoc's mark on an item that needs a feature.
const MARK: &str = "Available on <strong>crate feature";

/// Returns the command that builds the documentation into a folder of its own.
fn build(ws: &Workspace, cargo: &str, target: &Path) -> Cmd {
    let packages = ws.published_crates().flat_map(|name| ["-p", name]);
    ws.cmd(&format!("{cargo} doc --no-deps --all-features --target-dir")).arg(target).args(packages)
}

/// Builds the documentation with the current toolchain.
pub(crate) fn check(ws: &Workspace) -> Result<()> {
    build(ws, "cargo", &ws.target.join("docs")).env("RUSTDOCFLAGS", "-D warnings").run()
}

/// Builds the documentation as docs.rs does, and checks that each crate marks its features.
pub(crate) fn check_as_docs_rs(ws: &Workspace) -> Result<()> {
    toolchain::ensure_nightly(ws)?;
    let target = ws.target.join("docs-rs");
    build(ws, &format!("cargo +{NIGHTLY}"), &target).env("RUSTDOCFLAGS", "--cfg docsrs -D warnings").run()?;

    let settings = SETTINGS.parse::<Table>()?.into();
    for name in ws.published_crates() {
        let manifest = read_manifest(&ws.root.join(name))?;
        // `cli` adds only a program.
        let features = manifest.get("features").and_then(|features| features.as_table());
        if features.into_iter().flat_map(Table::keys).all(|name| name == "default" || name == "cli") {
            continue;
        }
        let own = manifest["package"].get("metadata").and_then(|table| table.get("docs")?.get("rs"));
        ensure!(own == Some(&settings), "`package.metadata.docs.rs` of {name} must be:\n{SETTINGS}");
        let pages = target.join("doc").join(name.replace('-', "_"));
        let has_mark = ws.cmd("grep -rqF").arg(MARK).arg(pages).succeeds();
        ensure!(has_mark, "{name} marks no feature; add `#![cfg_attr(docsrs, feature(doc_cfg))]`");
    }
    Ok(())
}
