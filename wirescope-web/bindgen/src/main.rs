//! Writes the files that the npm package needs. Usage: `web-bindgen TABLES [MODULE FOLDER]`.
//!
//! The file `TABLES` gets the codecs' tables as JSON. The folder gets the inspector's module as
//! `broker_codecs_bg.wasm`, the JavaScript and types to call it, and the types of messages (`messages.d.ts`).
//!
//! This replaces the program `wasm-bindgen`, which also contains a test runner and a network client. As a member of
//! the workspace, it always has the same version as the crate `wasm-bindgen`.

mod tables;
mod types;

use anyhow::{Context, Result};
use std::env;
use std::path::{Path, PathBuf};
use wasm_bindgen_cli_support::Bindgen;

const USAGE: &str = "usage: web-bindgen TABLES [MODULE FOLDER]";

fn main() -> Result<()> {
    let mut args = env::args_os().skip(1).map(PathBuf::from);
    write(&args.next().context(USAGE)?, &tables::all().to_string())?;
    let Some(module) = args.next() else { return Ok(()) };
    let folder = args.next().context(USAGE)?;
    let mut bindgen = Bindgen::new();
    bindgen.input_path(module).out_name("broker_codecs").typescript(true).web(true)?;
    bindgen.generate(&folder)?;
    write(&folder.join("messages.d.ts"), &types::messages())
}

fn write(file: &Path, text: &str) -> Result<()> {
    std::fs::write(file, text).with_context(|| format!("cannot write {}", file.display()))
}
