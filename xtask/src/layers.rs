//! Checks that the modules of wirescope and bmq-tokio import only from lower layers, so that they form no cycle.
//!
//! This is a text search for paths that leave a module. A name that `lib.rs` re-exports counts for its module.

use std::fs;

use anyhow::{Result, bail};

use crate::core_rules::sources;
use crate::workspace::Workspace;

/// The modules at the root of a crate, from the lowest layer to the highest.
struct Layers(&'static [&'static [&'static str]]);

/// The folders of `wirescope/src`.
const WIRESCOPE: Layers = Layers(&[
    &["text"],
    &["model"],
    &["sink"],
    &["protocol"],
    &["input", "pairing", "filter", "output"],
    &["messages", "write"],
    &["stats", "generate", "dissector", "map"],
    &["cli"],
]);

/// The files and folders of `bmq-tokio/src`.
const BMQ_TOKIO: Layers =
    Layers(&[&["error"], &["options", "status"], &["state"], &["driver"], &["handles"]]);

/// Lists all imports that do not lead to a lower layer.
pub(crate) fn check(ws: &Workspace) -> Result<()> {
    let mut found = Vec::new();
    for (name, layers) in [("wirescope", WIRESCOPE), ("bmq-tokio", BMQ_TOKIO)] {
        let root = ws.root.join(name).join("src");
        let lib = code(&fs::read_to_string(root.join("lib.rs"))?);
        for path in sources(&root)? {
            let file = path.strip_prefix(&root)?.to_string_lossy().replace('\\', "/");
            if !["lib.rs", "main.rs"].contains(&file.as_str()) {
                let faults = layers.faults(&file, &code(&fs::read_to_string(&path)?), &lib);
                found.extend(faults.iter().map(|fault| format!("{name}/src/{fault}")));
            }
        }
    }
    if !found.is_empty() {
        bail!("these files do not follow the layers in xtask/src/layers.rs:\n{}", found.join("\n"));
    }
    Ok(())
}

impl Layers {
    /// Describes the wrong imports of a file.
    fn faults(&self, file: &str, code: &str, lib: &str) -> Vec<String> {
        let own = file.split(['/', '.']).next().unwrap_or(file);
        if self.layer(own).is_none() {
            return vec![format!("{file} is in no layer")];
        }
        let to_root = "super::".repeat(file.trim_end_matches("/mod.rs").split('/').count());
        let paths = code.split("crate::").skip(1).chain(code.split(&to_root).skip(1));
        let modules = paths.flat_map(first_names).filter_map(|name| self.module(name, lib));
        let wrong = modules.filter(|other| *other != own && self.layer(other) >= self.layer(own));
        wrong.map(|other| format!("{file} imports from {other}")).collect()
    }

    /// Returns the index of the layer of a module.
    fn layer(&self, module: &str) -> Option<usize> {
        self.0.iter().position(|layer| layer.contains(&module))
    }

    /// Returns the module of a name at the root of the crate, or `None` if it is from another crate.
    fn module<'t>(&self, name: &'t str, lib: &'t str) -> Option<&'t str> {
        if self.layer(name).is_some() {
            return Some(name);
        }
        let mut imports = lib.split(';').filter_map(|item| Some(item.split_once("use ")?.1));
        let import = imports.find(|import| words(import).any(|word| word == name))?;
        words(import).find(|word| self.layer(word).is_some())
    }
}

/// Returns the first name of a path, or of each path in braces.
fn first_names(path: &str) -> Vec<&str> {
    if !path.starts_with('{') {
        return words(path).take(1).collect();
    }
    let (mut names, mut depth) = (Vec::new(), 0);
    for (at, sign) in path.match_indices(['{', ',', '}']) {
        depth += i32::from(sign == "{") - i32::from(sign == "}");
        match depth {
            0 => break,
            1 => names.extend(path[at + 1..].split([',', '}']).take(1).flat_map(words).take(1)),
            _ => {}
        }
    }
    names
}

/// Returns the identifiers in a text.
fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|c: char| !c.is_alphanumeric() && c != '_').filter(|word| !word.is_empty())
}

/// Returns a source without its comments, which may link to any layer.
fn code(source: &str) -> String {
    source.split_inclusive('\n').filter(|line| !line.trim_start().starts_with("//")).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn finds_imports_from_higher_layers_in_every_form() {
        let lib = "pub use input::{Session, Stream}; pub use text::hex; pub use fila_codec::Layout;";
        for wrong in
            ["use crate::input::Event;", "use crate::{hex::{a, b}, Stream};", "super::super::Session::new()"]
        {
            assert_eq!(WIRESCOPE.faults("model/line.rs", wrong, lib), ["model/line.rs imports from input"]);
        }
        assert!(
            WIRESCOPE
                .faults("model/line.rs", "use crate::{Layout, hex, model::input,}; input()", lib)
                .is_empty()
        );
        assert_eq!(
            WIRESCOPE.faults("filter/mod.rs", "use super::Stream;", lib),
            ["filter/mod.rs imports from input"]
        );
        assert_eq!(WIRESCOPE.faults("loose.rs", "", lib), ["loose.rs is in no layer"]);
    }

    #[test]
    fn a_single_file_is_a_module_too() {
        let lib = "pub use handles::Client; pub use error::Error;";
        let faults = BMQ_TOKIO.faults("options.rs", "use crate::{Client, Error};", lib);
        assert_eq!(faults, ["options.rs imports from handles"]);
    }
}
