//! A running program of the guide, and its output.

use std::io::{BufRead, BufReader, Lines};
use std::path::Path;
use std::process::{Child, ChildStdout, Command, Stdio};

use anyhow::{Context, Result, ensure};

use crate::command::Cmd;

/// A program of the guide, which is stopped when this is dropped.
pub(super) struct Program {
    /// The process.
    child: Child,
    /// Its standard output.
    lines: Lines<BufReader<ChildStdout>>,
}

impl Program {
    /// Starts a program with the address as its argument.
    pub(super) fn start(path: &Path, address: &str) -> Result<Self> {
        let mut child =
            Command::new(path).arg(address).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn()?;
        let lines = BufReader::new(child.stdout.take().context("no output")?).lines();
        Ok(Self { child, lines })
    }

    /// Waits for the next line of the output.
    pub(super) fn read_line(&mut self) -> Result<String> {
        Ok(self.lines.next().context("the program has ended")??)
    }

    /// Sends SIGTERM, checks that the program succeeds, and returns the rest of its output.
    pub(super) fn terminate(mut self) -> Result<String> {
        Cmd::new("sh -c").arg(format!("kill {}", self.child.id())).run()?;
        let rest = self.lines.by_ref().map(|line| Ok(line? + "\n")).collect::<Result<String>>()?;
        self.expect_end()?;
        Ok(rest)
    }

    /// Checks the next lines of the output.
    pub(super) fn expect_output(&mut self, shown: &str) -> Result<()> {
        for shown in shown.lines() {
            let printed = self.lines.next().transpose()?;
            ensure!(
                printed.as_deref() == Some(shown),
                "the guide shows {shown:?}, but the program printed {printed:?}"
            );
        }
        Ok(())
    }

    /// Checks that the program prints nothing more, and succeeds.
    pub(super) fn expect_end(mut self) -> Result<()> {
        ensure!(self.lines.next().is_none(), "the program printed more than the guide shows");
        ensure!(self.child.wait()?.success(), "the program failed");
        Ok(())
    }
}

impl Drop for Program {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
