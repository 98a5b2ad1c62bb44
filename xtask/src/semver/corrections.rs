//! The patch for the released tests that expect a result which has been corrected since.

use std::fs::{self, File};
use std::path::Path;
use std::time::SystemTime;

use anyhow::{Context, Result, ensure};

use crate::command::Cmd;
use crate::workspace::Workspace;

/// The patch.
pub(super) const PATCH: &str = "testdata/released/corrections.patch";

/// Applies the patch to a fresh copy of the release.
pub(super) fn apply(ws: &Workspace, tree: &Path) -> Result<()> {
    apply_file(&ws.root.join(PATCH), tree).with_context(|| format!("cannot apply {PATCH}"))
}

/// Applies a patch to the files in a folder.
fn apply_file(patch: &Path, tree: &Path) -> Result<()> {
    let text = fs::read_to_string(patch)?;
    changed_files(&text)?;

    // Cargo does not notice that a file has become older, so it would keep a test whose correction was withdrawn.
    let last_patch = tree.join("last.patch");
    for file in changed_files(&fs::read_to_string(&last_patch).unwrap_or_default())? {
        File::options().append(true).open(tree.join(file))?.set_modified(SystemTime::now())?;
    }

    // The copy is inside our repository. If git finds that, it skips all files of the patch without an error.
    let git =
        Cmd::new("git apply --allow-empty").hidden_env("GIT_CEILING_DIRECTORIES", tree.with_file_name(""));
    git.arg(patch).dir(tree).run()?;
    Ok(fs::write(last_patch, text)?)
}

/// Returns the files that a patch changes. A file without a reason is an error.
fn changed_files(patch: &str) -> Result<Vec<&str>> {
    let mut files = Vec::new();
    let mut has_reason = false;
    for line in patch.lines() {
        if let Some(reason) = line.strip_prefix("Reason:") {
            has_reason = !reason.trim().is_empty();
        } else if let Some(names) = line.strip_prefix("diff --git ") {
            let (_, file) =
                names.split_once(" b/").with_context(|| format!("expected `a/FILE b/FILE` in `{line}`"))?;
            ensure!(has_reason, "the change of {file} needs a preceding line that starts with `Reason:`");
            has_reason = false;
            files.push(file);
        }
        // A test that is removed would pass without running.
        let is_no_change =
            ["deleted file mode", "new file mode", "rename from"].iter().any(|start| line.starts_with(start));
        ensure!(!is_no_change, "the patch may only change files, but it contains `{line}`");
    }
    Ok(files)
}

#[cfg(test)]
mod tests {
    use super::*;

    const DIFF: &str =
        "diff --git a/test.rs b/test.rs\n--- a/test.rs\n+++ b/test.rs\n@@ -1 +1 @@\n-wrong\n+right\n";

    #[test]
    fn each_changed_file_needs_a_reason() {
        assert_eq!(changed_files(&format!("Reason: expects a loss.\n{DIFF}")).unwrap(), ["test.rs"]);
        assert!(changed_files(DIFF).is_err());
        assert!(changed_files(&format!("Reason:\n{DIFF}")).is_err());
        assert!(changed_files(&format!("Reason: expects a loss.\n{DIFF}{DIFF}")).is_err());
    }

    #[test]
    fn no_file_may_be_removed() {
        let deletion = DIFF.replace("\n--- a", "\ndeleted file mode 100644\n--- a");
        assert!(changed_files(&format!("Reason: it has moved.\n{deletion}")).is_err());
    }

    #[test]
    fn changes_a_tree_inside_a_repository_or_fails() {
        let repository = tempfile::tempdir().unwrap();
        Cmd::new("git init --quiet").dir(repository.path()).run().unwrap();
        let (patch, tree) = (repository.path().join("patch"), repository.path().join("target/tree"));
        crate::packages::write(&tree.join("test.rs"), "wrong\n").unwrap();

        fs::write(&patch, "No corrections.\n").unwrap();
        apply_file(&patch, &tree).unwrap();
        fs::write(&patch, format!("Reason: expects a loss.\n{DIFF}")).unwrap();
        apply_file(&patch, &tree).unwrap();
        assert_eq!(fs::read_to_string(tree.join("test.rs")).unwrap(), "right\n");
        assert!(apply_file(&patch, &tree).is_err(), "the patch no longer fits");
    }
}
