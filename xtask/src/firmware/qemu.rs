//! Runs a program in QEMU, and reads what it prints.

use std::fs;
use std::net::SocketAddr;
use std::path::Path;

use anyhow::{Context, Result, ensure};
use toml::Table;

use crate::command::Background;
use crate::toolchain::CORTEX_M0;
use crate::workspace::{FIRMWARE, Workspace};

/// The serial port in the command that `cargo run` uses.
const SERIAL_PORT: &str = "tcp:127.0.0.1:30114";

/// The time after which a program counts as stuck. The longest needs 5 seconds.
const TIMEOUT_SECONDS: u32 = 60;

/// A running program.
pub(super) struct Qemu {
    /// The emulator.
    process: Background,
    /// The lines that the program has printed so far.
    pub(super) report: Report,
}

impl Qemu {
    /// Starts a program as `cargo run` does, but with its serial port connected to `peer`, or to nothing.
    pub(super) fn start(ws: &Workspace, image: &Path, peer: Option<SocketAddr>) -> Result<Self> {
        let config: Table = fs::read_to_string(ws.root.join(FIRMWARE).join(".cargo/config.toml"))?.parse()?;
        let runner = config["target"][CORTEX_M0]["runner"].as_str().context("the firmware has no runner")?;
        ensure!(runner.contains(SERIAL_PORT), "the firmware's runner lacks `{SERIAL_PORT}`");
        let serial_port = peer.map_or("null".to_owned(), |peer| format!("tcp:{peer}"));
        let runner = runner.replace(SERIAL_PORT, &serial_port);
        // `--foreground` lets Ctrl-C reach QEMU.
        let process =
            ws.cmd(&format!("timeout --foreground {TIMEOUT_SECONDS} {runner}")).arg(image).spawn()?;
        Ok(Self { process, report: Report::default() })
    }

    /// Waits for the next line, and adds it to the report. Returns false if the program has ended.
    pub(super) fn read_line(&mut self) -> Result<bool> {
        let Some(line) = self.process.read_line()? else { return Ok(false) };
        println!("{line}");
        self.report.lines.push(line);
        Ok(true)
    }

    /// Waits for the end of the program. A failure is an error.
    pub(super) fn finish(mut self) -> Result<Report> {
        while self.read_line()? {}
        self.process
            .wait()
            .context("the program has failed; QEMU's \"Lockup\" means that its stack has overflowed")?;
        Ok(self.report)
    }
}

/// The output of a program.
#[derive(Default)]
pub(super) struct Report {
    /// Figures such as `stack: 123`, and warnings.
    lines: Vec<String>,
}

impl Report {
    /// Returns the figure with this name.
    pub(super) fn figure(&self, name: &str) -> Result<u32> {
        let figure =
            self.lines.iter().find_map(|line| line.strip_prefix(name)?.strip_prefix(": ")?.parse().ok());
        figure.with_context(|| format!("the program has not printed `{name}`"))
    }

    /// Returns the number of warnings that contain `text`.
    pub(super) fn warnings(&self, text: &str) -> usize {
        self.lines.iter().filter(|line| line.starts_with("warning: ") && line.contains(text)).count()
    }
}
