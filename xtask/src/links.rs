//! The step `links`: each link of a Markdown page, and each page that a source or a message names, exists with its anchor.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Result, ensure};
use pulldown_cmark::{Event, Options, Parser, Tag, TagEnd};

use crate::workspace::Workspace;

/// The files that name the pages of the last release, or those of a test.
const SKIPPED: [&str; 2] = ["xtask/src/upgrade.rs", "xtask/src/links.rs"];

/// Lists all broken links and paths in the files that git knows.
pub(crate) fn check(ws: &Workspace) -> Result<()> {
    let mut found = Vec::new();
    for file in ws.files(".")?.iter().filter(|file| !SKIPPED.contains(&file.as_str())) {
        found.extend(broken(&ws.root, file)?.iter().map(|target| format!("{file}: {target}")));
    }
    ensure!(found.is_empty(), "these pages or anchors do not exist:\n{}", found.join("\n"));
    Ok(())
}

/// Returns the broken links and paths of one file.
fn broken(root: &Path, file: &str) -> Result<Vec<String>> {
    let path = root.join(file);
    let text = String::from_utf8_lossy(&fs::read(&path)?).into_owned();
    let mut broken = if file.ends_with(".md") { links(&text) } else { Vec::new() };
    broken.retain(|link| {
        let (page, anchor) = split(link);
        !exists(&if page.is_empty() { path.clone() } else { path.with_file_name(page) }, anchor)
    });
    // A path in a text can start at the root of the repository, of its crate, or of its own folder.
    let folders: Vec<PathBuf> = Path::new(file).ancestors().skip(1).map(|folder| root.join(folder)).collect();
    for mention in mentions(&text) {
        let (page, anchor) = split(mention);
        if !folders.iter().any(|folder| exists(&folder.join(page), anchor)) {
            broken.push(mention.to_owned());
        }
    }
    broken.sort();
    broken.dedup();
    Ok(broken)
}

/// Splits a link into its page and its anchor, which can be empty.
pub(crate) fn split(link: &str) -> (&str, &str) {
    link.split_once('#').unwrap_or((link, ""))
}

/// Returns true if the file or folder exists, and has the anchor.
fn exists(path: &Path, anchor: &str) -> bool {
    if anchor.is_empty() {
        return path.exists();
    }
    fs::read_to_string(path).is_ok_and(|text| anchors(&text).iter().any(|known| known == anchor))
}

/// Returns the targets of a page's links and pictures. rustdoc checks those that name an item, and nothing checks URLs.
pub(crate) fn links(markdown: &str) -> Vec<String> {
    let targets = Parser::new_ext(markdown, Options::ENABLE_TABLES).filter_map(|event| match event {
        Event::Start(Tag::Link { dest_url, .. } | Tag::Image { dest_url, .. }) => {
            Some(dest_url.into_string())
        }
        _ => None,
    });
    targets.filter(|target| !target.contains(':')).collect()
}

/// Returns the words of a text that are the path of a page in a folder, such as `docs/README.md#the-guide`.
fn mentions(text: &str) -> impl Iterator<Item = &str> {
    let words = text.split(|c: char| !c.is_ascii_alphanumeric() && !"/._-#".contains(c));
    words.map(|word| word.trim_end_matches('.')).filter(|word| {
        let (page, _) = split(word);
        // The rest of a URL or of a pattern starts with a slash.
        page.ends_with(".md") && page.contains('/') && !page.starts_with('/')
    })
}

/// Returns the anchors of a page: those that GitHub makes from its headings, and those in its HTML.
fn anchors(markdown: &str) -> Vec<String> {
    let mut anchors = Vec::new();
    let mut title = String::new();
    for event in Parser::new(markdown) {
        match event {
            Event::Start(Tag::Heading { .. }) => title.clear(),
            Event::Text(text) | Event::Code(text) => title.push_str(&text.to_lowercase()),
            Event::End(TagEnd::Heading(_)) => {
                title.retain(|c| c.is_alphanumeric() || " -_".contains(c));
                anchors.push(title.replace(' ', "-"));
            }
            Event::Html(html) | Event::InlineHtml(html) => {
                let ids = html.split(" id=\"").skip(1).filter_map(|rest| rest.split('"').next());
                anchors.extend(ids.map(str::to_owned));
            }
            _ => {}
        }
    }
    anchors
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::packages::write;

    #[test]
    fn finds_missing_pages_and_anchors_in_pages_and_sources() {
        let folder = tempfile::tempdir().unwrap();
        let root = folder.path();
        let broken_in = |file: &str, text: &str| {
            write(&root.join(file), text).unwrap();
            broken(root, file).unwrap()
        };
        let page = "# The `Wait`, again\n<a id=\"s1.2\"></a>\n```sh\n# comment\n```\n[a](#s1.2) [b](https://a.org/b.md)";
        assert!(broken_in("docs/a.md", page).is_empty());

        let links = "[a](a.md#the-wait-again) [b](a.md#comment) ![c](c.png) [d](../docs) [e](#e) [f](a/f.md)";
        assert_eq!(broken_in("docs/b.md", links), ["#e", "a.md#comment", "a/f.md", "c.png"]);

        let source = "//! See `docs/a.md#s1.2`, docs/a.md. Or (docs/a.md#s1), and docs/old.md.";
        assert_eq!(broken_in("one/src/lib.rs", source), ["docs/a.md#s1", "docs/old.md"]);
    }
}
