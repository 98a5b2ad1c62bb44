//! Builds the WebAssembly module, the npm package and the page.

use std::env;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};

use super::FOLDER;
use super::node::Node;
use crate::no_panic::gzipped;
use crate::toolchain::{self, WASM};
use crate::workspace::Workspace;

/// The maximum size of the module after gzip, in bytes.
const MAX_GZIPPED: usize = 400 * 1024;

/// The WebAssembly features of browsers since 2022, which rustc uses.
const FEATURES: [&str; 6] = [
    "--enable-bulk-memory",
    "--enable-multivalue",
    "--enable-mutable-globals",
    "--enable-nontrapping-float-to-int",
    "--enable-reference-types",
    "--enable-sign-ext",
];

/// Compiles the module. Panic messages contain no paths of this machine.
pub(super) fn module(ws: &Workspace) -> Result<PathBuf> {
    toolchain::ensure_target(ws, WASM)?;
    let cmd = ws.cmd("cargo build -p wirescope-web --lib --profile web --target").arg(WASM);
    let home = env::var_os("CARGO_HOME").map(PathBuf::from).or_else(|| Some(env::home_dir()?.join(".cargo")));
    let flags = home.map_or_else(String::new, |home| {
        format!("--remap-path-prefix={}=", home.join("registry/src").display())
    });
    cmd.hidden_env("CARGO_TARGET_WASM32_UNKNOWN_UNKNOWN_RUSTFLAGS", flags).run()?;
    Ok(ws.target.join(WASM).join("web/wirescope_web.wasm"))
}

/// Creates the folders `wasm` and `dist` of the package from the module and the TypeScript sources.
pub(super) fn package(ws: &Workspace, node: &Node, module: &Path) -> Result<()> {
    let package = ws.root.join(FOLDER).join("npm");
    let folder = package.join("wasm");
    for made in [&folder, &package.join("dist")] {
        if made.exists() {
            fs::remove_dir_all(made).with_context(|| format!("cannot remove {}", made.display()))?;
        }
    }
    ws.cmd("cargo run --quiet -p web-bindgen --").arg(module).arg(&folder).run()?;
    let wasm = folder.join("broker_codecs_bg.wasm");
    optimise(ws, node, &wasm)?;
    node.cmd(ws, "tsc --project npm").run()?;
    for name in ["LICENSE-MIT", "LICENSE-APACHE"] {
        let from = ws.root.join(name);
        fs::copy(&from, package.join(name)).with_context(|| format!("cannot copy {}", from.display()))?;
    }
    Ok(())
}

/// Makes the module smaller after gzip. Passes such as -Oz make it smaller before gzip, but a sixth larger
/// after it, because they transform similar code in different ways. Sorting the functions by name places
/// similar ones next to each other, which saves a twentieth.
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

/// Checks the size of the built module. Only the tests do this, because it depends on the compiler.
pub(super) fn check_size(ws: &Workspace) -> Result<()> {
    let wasm = ws.root.join(FOLDER).join("npm/wasm/broker_codecs_bg.wasm");
    let bytes = fs::read(&wasm).with_context(|| format!("cannot read {}", wasm.display()))?;
    let size = gzipped(&bytes)?;
    println!("the module has {} bytes, {size} gzipped, of at most {MAX_GZIPPED}", bytes.len());
    ensure!(
        size <= MAX_GZIPPED,
        "the module is too large; `cargo xtask web --sizes` lists its largest functions"
    );
    Ok(())
}
