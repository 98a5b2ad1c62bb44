//! Installs targets and toolchains with rustup.

use std::path::{Path, PathBuf};

use anyhow::Result;

use crate::workspace::Workspace;

/// The toolchain of docs.rs, the sanitizer and Miri. No step for each change uses it, because it changes daily.
pub(crate) const NIGHTLY: &str = "nightly";

/// A target without an operating system.
pub(crate) const BARE_METAL: &str = "thumbv7em-none-eabi";

/// The Cortex-M0, which has no compare-and-swap.
pub(crate) const CORTEX_M0: &str = "thumbv6m-none-eabi";

/// A RISC-V processor without atomic instructions, such as that of the ESP32-C3.
pub(crate) const RISCV_WITHOUT_ATOMICS: &str = "riscv32imc-unknown-none-elf";

/// WebAssembly without an operating system.
pub(crate) const WASM: &str = "wasm32-unknown-unknown";

/// Windows with Microsoft's tools.
pub(crate) const WINDOWS: &str = "x86_64-pc-windows-msvc";

/// macOS on Apple's processors.
pub(crate) const MACOS: &str = "aarch64-apple-darwin";

/// Linux on a 32-bit processor.
pub(crate) const I686: &str = "i686-unknown-linux-gnu";

/// Linux on a big-endian processor.
pub(crate) const BIG_ENDIAN: &str = "s390x-unknown-linux-gnu";

/// The ESP32 with `std`. It counts as Unix, but lacks some of its items. rustup has no standard library for it.
pub(crate) const ESP_IDF: &str = "riscv32imc-esp-espidf";

/// Installs a target for the current toolchain if it is missing.
pub(crate) fn ensure_target(ws: &Workspace, target: &str) -> Result<()> {
    let installed = ws.cmd("rustup target list --installed").output().unwrap_or_default();
    if installed.lines().any(|line| line == target) {
        return Ok(());
    }
    ws.cmd("rustup target add").arg(target).install(&format!("the target {target}"))
}

/// Installs a toolchain if it is missing, so that `cargo +version` works.
pub(crate) fn ensure_toolchain(ws: &Workspace, version: &str) -> Result<()> {
    let installed = ws.cmd("rustup toolchain list").output().unwrap_or_default();
    if installed.lines().any(|line| line.strip_prefix(version).is_some_and(|rest| rest.starts_with('-'))) {
        return Ok(());
    }
    ws.cmd("rustup toolchain install --profile minimal --no-self-update")
        .arg(version)
        .install(&format!("Rust {version}"))
}

/// Installs the LLVM programs that match the current toolchain if they are missing, and returns their folder.
pub(crate) fn ensure_llvm_tools(ws: &Workspace) -> Result<PathBuf> {
    let libraries = ws.cmd("rustc --print target-libdir").output()?;
    let folder = Path::new(libraries.trim()).with_file_name("bin");
    if !folder.join("llvm-cov").is_file() {
        ws.cmd("rustup component add llvm-tools").install("llvm-tools")?;
    }
    Ok(folder)
}

/// Installs Miri if it is missing.
pub(crate) fn ensure_miri(ws: &Workspace) -> Result<()> {
    ensure_toolchain(ws, NIGHTLY)?;
    ensure_component(ws, "rust-src", Some(NIGHTLY))?;
    ensure_component(ws, "miri", Some(NIGHTLY))
}

/// Installs a component of a toolchain, or else of the current one, if it is missing.
pub(crate) fn ensure_component(ws: &Workspace, name: &str, toolchain: Option<&str>) -> Result<()> {
    let rustup = |line| ws.cmd(line).args(toolchain.map(|toolchain| format!("--toolchain={toolchain}")));
    let installed = rustup("rustup component list --installed").output().unwrap_or_default();
    if installed.lines().any(|line| line.starts_with(name)) {
        return Ok(());
    }
    rustup("rustup component add").arg(name).install(&format!("the component {name}"))
}
