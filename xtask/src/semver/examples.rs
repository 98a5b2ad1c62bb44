//! Keeps the examples in the documentation of a released library, without the library's own code.

use std::fmt::Write as _;
use std::fs;
use std::path::Path;

use anyhow::Result;

use crate::command::Cmd;

/// Returns the source of a library that has nothing but the documented examples of the one in `src`.
pub(super) fn library(src: &Path) -> Result<String> {
    let mut library = String::from(
        "//! Only examples, because the released code may use hidden items that have changed.\n",
    );
    let files = Cmd::new("find . -name *.rs").dir(src).output()?;
    let mut files: Vec<_> = files.lines().map(|file| file.trim_start_matches("./")).collect();
    files.sort_unstable();
    for file in files {
        let path = src.join(file);
        // The name of a failed test then says where its example is.
        let module = file.replace(['/', '.', '-'], "_");
        for (line, page) in pages(&fs::read_to_string(&path)?, &path)? {
            writeln!(library, "#[cfg(doctest)]\n#[doc = {page:?}]\nmod {module}_{line} {{}}")?;
        }
    }
    Ok(library)
}

/// Returns the doc comments and included pages of a source file that contain code, each with its first line.
fn pages(source: &str, path: &Path) -> Result<Vec<(usize, String)>> {
    let mut pages = vec![(1, String::new())];
    for (number, line) in (1..).zip(source.lines().map(str::trim_start)) {
        let comment = line.strip_prefix("///").or(line.strip_prefix("//!"));
        if let (Some(text), Some((_, page))) = (comment, pages.last_mut()) {
            writeln!(page, "{}", text.strip_prefix(' ').unwrap_or(text))?;
            continue;
        }
        if let Some((file, _)) =
            line.split_once("doc = include_str!(\"").and_then(|(_, rest)| rest.split_once('"'))
        {
            pages.push((number, fs::read_to_string(path.with_file_name(file))?));
        }
        pages.push((number + 1, String::new()));
    }
    pages.retain(|(_, page)| page.contains("```"));
    Ok(pages)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keeps_comments_and_included_pages_with_code() {
        let folder = tempfile::tempdir().unwrap();
        fs::write(folder.path().join("README.md"), "```\nreadme();\n```").unwrap();
        let source = "//! No code.\n#![doc = include_str!(\"README.md\")]\n\n    /// ```\n    /// f();\n    /// ```\nfn f() {}";
        let found = pages(source, &folder.path().join("lib.rs")).unwrap();
        assert_eq!(found, [(2, "```\nreadme();\n```".to_owned()), (4, "```\nf();\n```\n".to_owned())]);
    }
}
