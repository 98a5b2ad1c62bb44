//! The step `docs`: builds the documentation as docs.rs does, with nightly Rust and `--cfg docsrs`.

use anyhow::{Result, ensure};
use toml::Table;

use crate::toolchain::{self, NIGHTLY};
use crate::workspace::{Workspace, read_manifest};

/// The settings with which docs.rs builds what this step builds.
const SETTINGS: &str = "all-features = true\nrustdoc-args = ['--cfg', 'docsrs']";

/// The start of rustdoc's mark on an item that needs a feature.
const MARK: &str = "Available on <strong>crate feature";

/// Builds the documentation of the published crates, and checks that each marks its features.
pub(crate) fn check(ws: &Workspace) -> Result<()> {
    toolchain::ensure_toolchain(ws, NIGHTLY)?;
    let target = ws.target.join("docs");
    let cmd = ws.cmd(&format!("cargo +{NIGHTLY} doc --no-deps --all-features --target-dir"));
    let packages = ws.published_crates().flat_map(|name| ["-p", name]);
    cmd.arg(&target).args(packages).env("RUSTDOCFLAGS", "--cfg docsrs -D warnings").run()?;

    let settings = SETTINGS.parse::<Table>()?.into();
    for name in ws.published_crates() {
        let manifest = read_manifest(&ws.root.join(name))?;
        if !manifest.contains_key("features") {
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
