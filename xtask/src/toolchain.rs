//! Installs targets and toolchains with rustup.

use std::path::{Path, PathBuf};

use anyhow::Result;

use crate::command::Cmd;
use crate::workspace::Workspace;

/// The toolchain of docs.rs, the sanitizer and Miri. No step for each change uses it, because it changes daily.
pub(crate) const NIGHTLY: &str = "nightly";

/// The crates of the standard library for a microcontroller.
pub(crate) const CORE: &str = "core,alloc";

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

/// Lets the Cargo of a command compile these crates of the standard library, for a target that rustup need not have.
///
/// Build in a folder of its own, because the variables would make other steps compile again.
pub(crate) fn build_std(ws: &Workspace, cmd: Cmd, crates: &str) -> Result<Cmd> {
    ensure_component(ws, "rust-src", None)?;
    // Stable Rust gets the unstable option, because the library and the code sizes of nightly Rust change daily.
    Ok(cmd.env("CARGO_UNSTABLE_BUILD_STD", crates).env("RUSTC_BOOTSTRAP", "1"))
}

/// Installs nightly Rust if it is missing, or too old for the crates.
pub(crate) fn ensure_nightly(ws: &Workspace) -> Result<()> {
    let installed = ws.cmd(&format!("rustc +{NIGHTLY} --version")).output().unwrap_or_default();
    if minor(&installed) >= minor(ws.rust_version()?) {
        return Ok(());
    }
    install(ws, NIGHTLY)
}

/// Returns the second number of a version, such as `1.100` or `rustc 1.102.0-nightly`.
fn minor(version: &str) -> Option<u32> {
    version.split('.').nth(1)?.parse().ok()
}

/// Installs a toolchain if it is missing, so that `cargo +version` works.
pub(crate) fn ensure_toolchain(ws: &Workspace, version: &str) -> Result<()> {
    let installed = ws.cmd("rustup toolchain list").output().unwrap_or_default();
    if installed.lines().any(|line| line.strip_prefix(version).is_some_and(|rest| rest.starts_with('-'))) {
        return Ok(());
    }
    install(ws, version)
}

/// Installs or updates a toolchain.
fn install(ws: &Workspace, version: &str) -> Result<()> {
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
    ensure_nightly(ws)?;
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn compares_versions_as_numbers() {
        assert!(minor("rustc 1.97.0-nightly (e50aa6fba 2026-05-19)") < minor("1.100"));
        assert!(minor("rustc 1.102.0-nightly (9c5648833 2026-11-10)") > minor("1.100"));
        assert!(minor("") < minor("1.100"));
    }
}
