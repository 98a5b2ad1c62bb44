//! External commands. They are printed in a form that can be pasted into a shell.

use std::env;
use std::ffi::OsStr;
use std::fs::File;
use std::io::{BufRead, BufReader, Lines};
use std::path::Path;
use std::process::{Child, ChildStdout, Command, ExitStatus, Stdio};

use anstyle::Style;
use anyhow::{Context, Result, bail};

/// A command.
pub(crate) struct Cmd {
    /// The process to start.
    inner: Command,
    /// The text to print.
    line: String,
}

impl Cmd {
    /// Creates a command from a line. Its words are separated by spaces; there is no quoting.
    pub(crate) fn new(line: &str) -> Self {
        let words: Vec<_> = line.split_whitespace().collect();
        let (program, args) = words.split_first().unwrap_or((&"", &[]));
        let mut inner = Command::new(program);
        inner.args(args);
        Self { inner, line: words.join(" ") }
    }

    /// Creates a command from the path of a program.
    pub(crate) fn program(path: &Path) -> Self {
        Self { inner: Command::new(path), line: quoted(&path.to_string_lossy()) }
    }

    /// Adds an argument, which can contain spaces.
    pub(crate) fn arg(mut self, arg: impl AsRef<OsStr>) -> Self {
        let arg = arg.as_ref();
        self.line = format!("{} {}", self.line, quoted(&arg.to_string_lossy()));
        self.inner.arg(arg);
        self
    }

    /// Adds several arguments.
    pub(crate) fn args(self, args: impl IntoIterator<Item = impl AsRef<OsStr>>) -> Self {
        args.into_iter().fold(self, Self::arg)
    }

    /// Sets an environment variable.
    pub(crate) fn env(mut self, name: &str, value: &str) -> Self {
        self.line = format!("{name}={} {}", quoted(value), self.line);
        self.hidden_env(name, value)
    }

    /// Sets an environment variable that is not printed.
    pub(crate) fn hidden_env(mut self, name: &str, value: impl AsRef<OsStr>) -> Self {
        self.inner.env(name, value);
        self
    }

    /// Sets the working directory.
    pub(crate) fn dir(mut self, dir: &Path) -> Self {
        self.inner.current_dir(dir);
        self
    }

    /// Adds a folder to the end of `PATH`.
    pub(crate) fn search(self, bin: &Path) -> Self {
        let path = env::var_os("PATH").unwrap_or_default();
        let folders = env::split_paths(&path).chain([bin.to_owned()]);
        match env::join_paths(folders) {
            Ok(path) => self.hidden_env("PATH", path),
            Err(_) => self,
        }
    }

    /// Prints and runs the command. A failure is an error.
    pub(crate) fn run(mut self) -> Result<()> {
        self.show();
        let status = self.inner.status();
        self.check(status)
    }

    /// Prints the command, and replaces this process with it, so that it gets the signals for this process.
    #[cfg(unix)]
    pub(crate) fn exec(mut self) -> Result<()> {
        self.show();
        let error = std::os::unix::process::CommandExt::exec(&mut self.inner);
        self.check(Err(error))
    }

    /// Prints and runs the command. Other systems cannot replace a process.
    #[cfg(not(unix))]
    pub(crate) fn exec(self) -> Result<()> {
        self.run()
    }

    /// Runs a command that installs something. A failure means that it is not available on this machine.
    pub(crate) fn install(self, what: &str) -> Result<()> {
        self.run().context(crate::outcome::Stop::Missing(what.to_owned()))
    }

    /// Runs the command without printing it, and returns its standard output.
    pub(crate) fn output(mut self) -> Result<String> {
        let output = self.inner.stderr(Stdio::inherit()).output();
        let (status, stdout) = match output {
            Ok(output) => (Ok(output.status), output.stdout),
            Err(error) => (Err(error), Vec::new()),
        };
        self.check(status)?;
        Ok(String::from_utf8_lossy(&stdout).into_owned())
    }

    /// Prints and runs the command, and writes its output to a file. A failure is not an error.
    pub(crate) fn log(mut self, log: &File) -> Result<ExitStatus> {
        self.show();
        self.inner.stdin(Stdio::null()).stdout(log.try_clone()?).stderr(log.try_clone()?);
        self.inner.status().with_context(|| format!("cannot start: {}", self.line))
    }

    /// Prints and starts the command, without waiting for it.
    pub(crate) fn spawn(mut self) -> Result<Background> {
        self.show();
        let child = self.inner.stdin(Stdio::null()).stdout(Stdio::piped()).spawn();
        let mut child = child.with_context(|| format!("cannot start: {}", self.line))?;
        let lines = BufReader::new(child.stdout.take().context("the output is not piped")?).lines();
        Ok(Background { cmd: self, child, lines })
    }

    /// Returns true if the command succeeds. Its output is discarded.
    pub(crate) fn succeeds(mut self) -> bool {
        let status = self.inner.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null()).status();
        status.is_ok_and(|status| status.success())
    }

    /// Prints the command.
    fn show(&self) {
        let dim = Style::new().dimmed();
        anstream::println!("{dim}$ {}{dim:#}", self.line);
    }

    /// Converts a failure to an error that contains the command.
    fn check(&self, status: std::io::Result<ExitStatus>) -> Result<()> {
        let status = status.with_context(|| format!("cannot start: {}", self.line))?;
        if !status.success() {
            bail!("failed ({status}): {}", self.line);
        }
        Ok(())
    }
}

/// A running command. Dropping it kills the process.
pub(crate) struct Background {
    /// The command, for errors.
    cmd: Cmd,
    /// The process.
    child: Child,
    /// Its standard output.
    lines: Lines<BufReader<ChildStdout>>,
}

impl Background {
    /// Waits for the next line of output. Returns `None` at its end.
    pub(crate) fn read_line(&mut self) -> Result<Option<String>> {
        Ok(self.lines.next().transpose()?)
    }

    /// Waits for the end of the command. A failure is an error.
    pub(crate) fn wait(&mut self) -> Result<()> {
        self.cmd.check(self.child.wait())
    }
}

impl Drop for Background {
    fn drop(&mut self) {
        // The process may have ended already.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// Quotes a word for a shell.
fn quoted(word: &str) -> String {
    let plain = |c: char| c.is_ascii_alphanumeric() || "-_=+,./:@".contains(c);
    if !word.is_empty() && word.chars().all(plain) {
        return word.to_owned();
    }
    format!("'{}'", word.replace('\'', r"'\''"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn prints_a_line_for_the_shell() {
        let cmd = Cmd::new("cargo doc  --workspace ").arg("a b").env("RUSTDOCFLAGS", "-D warnings");
        assert_eq!(cmd.line, "RUSTDOCFLAGS='-D warnings' cargo doc --workspace 'a b'");
        assert_eq!(quoted("it's"), r"'it'\''s'");
    }

    #[test]
    fn errors_contain_the_command() {
        let error = Cmd::new("false now").run().unwrap_err().to_string();
        assert_eq!(error, "failed (exit status: 1): false now");
        let error = Cmd::new("no-such-program").run().unwrap_err().to_string();
        assert_eq!(error, "cannot start: no-such-program");
    }

    #[test]
    fn returns_standard_output() {
        assert_eq!(Cmd::new("echo a b").output().unwrap(), "a b\n");
    }
}
