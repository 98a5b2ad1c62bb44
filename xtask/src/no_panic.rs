//! Proves that the functions called in `codec-testkit/no-panic` cannot panic: its module would import a function.

use std::fmt::Write as _;
use std::fs;
use std::io::Write as _;

use anyhow::{Context, Result, bail, ensure};
use flate2::{Compression, write::GzEncoder};

use crate::toolchain::{self, WASM};
use crate::wasm::Module;
use crate::workspace::{NO_PANIC, Workspace};

/// The build profiles, for speed and for size. They differ in what is inlined.
const PROFILES: [(&str, &str); 2] = [("release", "opt-level 3"), ("small", "opt-level z")];

/// Builds the module with each profile, and checks its imports.
pub(crate) fn check(ws: &Workspace) -> Result<()> {
    toolchain::ensure_target(ws, WASM)?;
    let target = ws.target.join(NO_PANIC);
    let mut faults = Vec::new();
    for (profile, level) in PROFILES {
        let manifest = format!("{NO_PANIC}/Cargo.toml");
        let cmd = ws.cmd("cargo build --manifest-path").arg(manifest).arg("--profile").arg(profile);
        cmd.arg("--target").arg(WASM).arg("--target-dir").arg(&target).run()?;
        let path = target.join(WASM).join(profile).join("no_panic.wasm");
        let bytes = fs::read(&path).with_context(|| format!("cannot read {}", path.display()))?;
        let module = Module::parse(&bytes).with_context(|| format!("cannot parse {}", path.display()))?;
        ensure!(!module.exports.is_empty(), "the module exports nothing, so the check proves nothing");
        println!(
            "{level}: {} exports, {} bytes, {} gzipped",
            module.exports.len(),
            bytes.len(),
            gzipped(&bytes)?
        );
        faults.extend(fault(&module).map(|fault| format!("at {level}, {fault}")));
    }
    if !faults.is_empty() {
        bail!("a panic may be reachable\n{}", faults.join("\n"));
    }
    Ok(())
}

/// Returns a description of the imports, and how the exported functions reach them.
fn fault(module: &Module) -> Option<String> {
    if module.imports.is_empty() {
        return None;
    }
    let mut text = format!("the module imports {}", module.imports.join(", "));
    for (_, index) in &module.exports {
        if let Some(path) = module.path_to_import(*index) {
            let _ = write!(text, "\n  {}", path.join("\n    -> "));
        }
    }
    let mut suspects: Vec<_> = module.names.values().filter(|name| name.contains("panicking")).collect();
    suspects.sort();
    for name in suspects {
        let _ = write!(text, "\n  linked: {name}");
    }
    Some(text)
}

/// Returns the length after compression with gzip.
pub(crate) fn gzipped(bytes: &[u8]) -> Result<usize> {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::best());
    encoder.write_all(bytes)?;
    Ok(encoder.finish()?.len())
}
