//! The step `scripts`: lints and tests for the files that are not Rust. The linters' configurations list the exempt files.

use anyhow::Result;

use crate::command::Cmd;
use crate::workspace::Workspace;
use crate::{tools, web};

/// Checks Python and TypeScript.
pub(crate) fn check(ws: &Workspace) -> Result<()> {
    let tool = |name: &str, package: &str| -> Result<Cmd> {
        tools::ensure_package(ws, package)?;
        Ok(Cmd::program(&tools::bin(ws).join(name)).dir(&ws.root))
    };
    tool("ruff", "ruff==0.17.9")?.arg("check").run()?;
    let sources = ws.cmd("git ls-files *.py :!*/tests/*").output()?;
    if !sources.is_empty() {
        tool("mypy", "mypy==2.5.0")?.args(sources.lines()).run()?;
    }
    // `-B` keeps compiled files out of the repository.
    ws.cmd("python3 -B xtask/cluster/tests/test_judge.py").env("PYTHONPATH", "xtask/cluster").run()?;
    web::lint(ws)
}
