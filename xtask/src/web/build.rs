//! Builds the WebAssembly modules, the npm package and the page.

use std::env;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};

use super::FOLDER;
use super::node::Node;
use crate::no_panic::gzipped;
use crate::toolchain::{self, WASM};
use crate::workspace::Workspace;

/// The maximum size of the inspector's module after gzip, in bytes. A test of the package limits the others,
/// together with their JavaScript.
const MAX_GZIPPED: usize = 682 * 1024;

/// The name of the inspector's module in the package.
const INSPECTOR: &str = "broker_codecs_bg";

/// The codecs that have a module of their own.
const CODECS: [&str; 3] = ["bmq", "fila", "mx"];

/// The WebAssembly features of browsers since 2022, which rustc uses.
const FEATURES: [&str; 6] = [
    "--enable-bulk-memory",
    "--enable-multivalue",
    "--enable-mutable-globals",
    "--enable-nontrapping-float-to-int",
    "--enable-reference-types",
    "--enable-sign-ext",
];

/// Compiles the inspector's module.
pub(super) fn module(ws: &Workspace) -> Result<PathBuf> {
    Ok(compile(ws, "-p wirescope-web", "web")?.join("wirescope_web.wasm"))
}

/// Compiles packages, and returns the folder of their modules. Panic messages contain no paths of this machine.
fn compile(ws: &Workspace, packages: &str, profile: &str) -> Result<PathBuf> {
    toolchain::ensure_target(ws, WASM)?;
    let cmd = ws.cmd(&format!("cargo build {packages} --lib --profile {profile} --target {WASM}"));
    let home = env::var_os("CARGO_HOME").map(PathBuf::from).or_else(|| Some(env::home_dir()?.join(".cargo")));
    let flags = home.map_or_else(String::new, |home| {
        format!("--remap-path-prefix={}=", home.join("registry/src").display())
    });
    cmd.hidden_env("CARGO_TARGET_WASM32_UNKNOWN_UNKNOWN_RUSTFLAGS", flags).run()?;
    Ok(ws.target.join(WASM).join(profile))
}

/// Returns the file of a module in the package.
fn packaged(ws: &Workspace, name: &str) -> PathBuf {
    ws.root.join(FOLDER).join(format!("npm/wasm/{name}.wasm"))
}

/// Returns true if the package has the inspector's module of an earlier build.
pub(super) fn has_inspector(ws: &Workspace) -> bool {
    packaged(ws, INSPECTOR).exists()
}

/// Creates the folders `wasm` and `dist` of the package. Without `inspector`, that module stays as it is.
pub(super) fn package(ws: &Workspace, node: &Node, inspector: Option<&Path>) -> Result<()> {
    let package = ws.root.join(FOLDER).join("npm");
    let tables = ws.target.join("web-tables.json");
    let bindgen = ws.cmd("cargo run --quiet -p web-bindgen --").arg(&tables);
    remove(&package.join("dist"))?;
    remove(&package.join("src/generated"))?;
    if let Some(module) = inspector {
        let folder = package.join("wasm");
        remove(&folder)?;
        bindgen.arg(module).arg(&folder).run()?;
        optimise(ws, node, &packaged(ws, INSPECTOR))?;
    } else {
        bindgen.run()?;
    }
    codecs(ws, node)?;
    node.cmd(ws, "node npm/generate.mjs").arg(&tables).run()?;
    node.cmd(ws, "tsc --project npm").run()?;
    for name in ["LICENSE-MIT", "LICENSE-APACHE"] {
        let from = ws.root.join(name);
        fs::copy(&from, package.join(name)).with_context(|| format!("cannot copy {}", from.display()))?;
    }
    Ok(())
}

/// Removes a folder, if it exists.
fn remove(folder: &Path) -> Result<()> {
    if folder.exists() {
        fs::remove_dir_all(folder).with_context(|| format!("cannot remove {}", folder.display()))?;
    }
    Ok(())
}

/// Compiles the modules of the single codecs into the package.
fn codecs(ws: &Workspace, node: &Node) -> Result<()> {
    let folder = compile(ws, &CODECS.map(|name| format!("-p web-{name}")).join(" "), "web-codecs")?;
    for name in CODECS {
        let cmd =
            node.cmd(ws, &format!("wasm-opt -O2 --strip-debug --strip-producers {}", FEATURES.join(" ")));
        cmd.arg(folder.join(format!("web_{name}.wasm"))).arg("-o").arg(packaged(ws, name)).run()?;
    }
    Ok(())
}

/// Makes the inspector's module smaller after gzip. Passes such as -Oz make it smaller before gzip, but a
/// sixth larger after it, because they transform similar code in different ways. Sorting the functions by
/// name places similar ones next to each other, which saves a twentieth.
fn optimise(ws: &Workspace, node: &Node, wasm: &Path) -> Result<()> {
    let passes = [
        "-g --duplicate-function-elimination --precompute --remove-unused-brs --merge-blocks \
         --simplify-locals-nostructure --rse --code-folding --remove-unused-names --vacuum \
         --reorder-functions-by-name",
        "--duplicate-function-elimination --remove-unused-module-elements --optimize-instructions --dce \
         --remove-unused-brs --vacuum --merge-blocks --vacuum --strip-debug --strip-producers \
         --duplicate-function-elimination --remove-unused-module-elements --reorder-locals",
    ];
    for passes in passes {
        let cmd = node.cmd(ws, &format!("wasm-opt {passes} {}", FEATURES.join(" ")));
        cmd.arg(wasm).arg("-o").arg(wasm).run()?;
    }
    Ok(())
}

/// Creates the archive of the package as npm publishes it.
pub(super) fn archive(ws: &Workspace, node: &Node) -> Result<PathBuf> {
    let folder = ws.target.join("web");
    fs::create_dir_all(&folder).with_context(|| format!("cannot make {}", folder.display()))?;
    let cmd = node.cmd(ws, "npm pack --silent --workspace npm --pack-destination").arg(&folder);
    let name = cmd.output()?;
    Ok(folder.join(name.trim()))
}

/// Builds the page.
pub(super) fn page(ws: &Workspace, node: &Node) -> Result<PathBuf> {
    let page = ws.target.join("web/page");
    node.cmd(ws, "tsc --project page").run()?;
    node.cmd(ws, "vite build page --emptyOutDir --outDir").arg(&page).run()?;
    Ok(page)
}

/// Checks the size of the inspector's module. Only the tests do this, because it depends on the compiler.
pub(super) fn check_size(ws: &Workspace) -> Result<()> {
    let wasm = packaged(ws, INSPECTOR);
    let bytes = fs::read(&wasm).with_context(|| format!("cannot read {}", wasm.display()))?;
    let size = gzipped(&bytes)?;
    println!("the module has {} bytes, {size} gzipped, of at most {MAX_GZIPPED}", bytes.len());
    ensure!(
        size <= MAX_GZIPPED,
        "the module is too large; `cargo xtask web --sizes` lists its largest functions"
    );
    Ok(())
}
