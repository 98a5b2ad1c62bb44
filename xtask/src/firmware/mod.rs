//! Runs the programs of `examples/firmware` on QEMU's micro:bit, and checks their flash, stack and heap.

mod broker;
mod qemu;

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};

use self::broker::{Broker, Trouble};
use self::qemu::{Qemu, Report};
use crate::command::Cmd;
use crate::steps;
use crate::toolchain::{self, BARE_METAL, CORE, CORTEX_M0};
use crate::workspace::{FIRMWARE, Workspace};

/// A program, and the most bytes that it may use. The heap has a fixed size, so a program that needs more fails.
///
/// Each budget of flash leaves room for the bytes that the program gains with rustup's prebuilt `core`, as users build it.
struct Budget {
    /// The name of the program.
    program: &'static str,
    /// Its description in the table.
    about: &'static str,
    /// The bytes of flash.
    flash: u32,
    /// The bytes of flash on a Cortex-M4.
    flash_m4: u32,
    /// The bytes of stack, with any input.
    stack: u32,
}

/// The programs in the package `checks`.
const CHECKS: [Budget; 9] = [
    Budget { program: "empty", about: "an empty program", flash: 1_380, flash_m4: 2_000, stack: 100 },
    Budget {
        program: "bmq-whole-put",
        about: "BlazingMQ: a PUT, without a stream",
        flash: 17_040,
        flash_m4: 18_440,
        stack: 1_000,
    },
    Budget { program: "bmq-put", about: "BlazingMQ: a PUT", flash: 19_320, flash_m4: 19_180, stack: 1_100 },
    Budget {
        program: "bmq-control",
        about: "BlazingMQ: control messages",
        flash: 59_720,
        flash_m4: 61_250,
        stack: 5_200,
    },
    Budget {
        program: "bmq-expression",
        about: "BlazingMQ: `Expression::parse`",
        flash: 10_090,
        flash_m4: 10_950,
        stack: 5_000,
    },
    Budget {
        program: "fila-enqueue",
        about: "Fila: an Enqueue",
        flash: 10_310,
        flash_m4: 10_120,
        stack: 900,
    },
    Budget {
        program: "fila-validate",
        about: "Fila: `validate` of a Consume",
        flash: 7_930,
        flash_m4: 8_290,
        stack: 2_500,
    },
    Budget {
        program: "mx-command",
        about: "MessageX: a command",
        flash: 21_100,
        flash_m4: 20_900,
        stack: 5_000,
    },
    Budget {
        program: "bmq-silent-client",
        about: "the BlazingMQ client, unconnected and without texts of errors",
        flash: 228_190,
        flash_m4: 217_280,
        stack: 7_000,
    },
];

/// The example client.
const CLIENT: Budget = Budget {
    program: "firmware",
    about: "the BlazingMQ client",
    flash: 260_404,
    flash_m4: 242_540,
    stack: 10 * 1024,
};

/// The step `firmware`.
pub(crate) fn check(ws: &Workspace) -> Result<()> {
    cargo(ws, "clippy --workspace --all-features")?.args(["--", "-D", "warnings"]).run()?;
    steps::build_programs(ws)?;
    measure(ws)
}

/// `cargo xtask firmware`: prints the table, without the lints and the other programs of the step.
pub(crate) fn run(ws: &Workspace) -> Result<()> {
    ws.cmd("cargo build -p mini-broker").run()?;
    measure(ws)
}

/// Builds and runs all programs, and prints their table. Exceeding a budget is an error.
fn measure(ws: &Workspace) -> Result<()> {
    for target in [CORTEX_M0, BARE_METAL] {
        build(ws, target)?;
    }

    let mut rows = Vec::new();
    for budget in &CHECKS {
        let report = Qemu::start(ws, &image(ws, CORTEX_M0, budget.program), None)?.finish()?;
        rows.push(Row::new(ws, budget, &report)?);
    }
    rows.push(run_client(ws)?);

    println!(
        "\n| program | flash | flash, Cortex-M4 | stack | stack, deepest input | heap |\n|---|--:|--:|--:|--:|--:|"
    );
    for row in &rows {
        println!("{}", row.line());
    }
    rows.iter().try_for_each(Row::check)
}

/// Builds all programs for a processor.
fn build(ws: &Workspace, target: &str) -> Result<()> {
    // As in rustup's library. With the firmware's own level, the programs would be smaller than those of users.
    let levels = ["core", "alloc", "compiler_builtins"]
        .map(|name| format!("--config=profile.release.package.{name}.opt-level=3"));
    let build = || cargo(ws, &format!("build --release --target {target} {}", levels.join(" ")));
    // In one command, Cargo would turn `alloc` on for all. Without it, these programs cannot use an allocator.
    build()?.args(["-p", "checks"]).run()?;
    let with_alloc = ["--bin=firmware", "--bin=bmq-expression", "--bin=bmq-silent-client"];
    build()?.args(["--workspace", "--features=checks/alloc"]).args(with_alloc).run()
}

/// Runs the client with a healthy broker, and with ones that stall, send the deepest input, or refuse its queue.
fn run_client(ws: &Workspace) -> Result<Row> {
    let image = image(ws, CORTEX_M0, CLIENT.program);
    let broker = Broker::start(ws)?;
    let mut row = Row::new(ws, &CLIENT, &broker.serve(ws, &image, Trouble::None)?)?;
    let stalled = broker.serve(ws, &image, Trouble::Stall)?;
    let nested = broker.serve(ws, &image, Trouble::Nesting)?;
    let refused = broker.refuse(ws, &image)?;
    row.stack = row.stack.max(stalled.figure("stack")?).max(refused.figure("stack")?);
    row.deepest = Some(nested.figure("stack")?);
    for report in [stalled, nested, refused] {
        row.heap = row.heap.max(Some(report.figure("heap")?));
    }
    Ok(row)
}

/// Returns a command for Cargo in the firmware's folder, where it finds the firmware's configuration.
fn cargo(ws: &Workspace, arguments: &str) -> Result<Cmd> {
    let cmd = ws.cmd(&format!("cargo --locked {arguments}")).dir(&ws.root.join(FIRMWARE));
    toolchain::build_std(ws, cmd.hidden_env("CARGO_TARGET_DIR", ws.target.join(FIRMWARE)), CORE)
}

/// Returns the path of a built program.
fn image(ws: &Workspace, target: &str, program: &str) -> PathBuf {
    ws.target.join(FIRMWARE).join(target).join("release").join(program)
}

/// Returns the bytes of flash that a program takes.
fn flash(image: &Path) -> Result<u32> {
    loaded_bytes(&fs::read(image)?).with_context(|| format!("{} is not an ELF file", image.display()))
}

/// Adds the lengths of the loaded segments in a little-endian ELF file of 32 bits.
fn loaded_bytes(elf: &[u8]) -> Option<u32> {
    /// The type of a segment that is loaded.
    const PT_LOAD: u32 = 1;
    let word = |at: usize| Some(u32::from_le_bytes(*elf.get(at..)?.first_chunk()?));
    let half = |at: usize| Some(usize::from(u16::from_le_bytes(*elf.get(at..)?.first_chunk()?)));
    let first_header = word(28)? as usize;
    let header_len = half(42)?;
    let headers = (0..half(44)?).map(|index| first_header + index * header_len);
    headers.filter(|at| word(*at) == Some(PT_LOAD)).map(|at| word(at + 16)).sum()
}

/// Formats a number of bytes for the table.
fn kilobytes(bytes: u32) -> String {
    format!("{:.1} KB", f64::from(bytes) / 1000.0)
}

/// The bytes that a program has used.
struct Row {
    /// The program.
    budget: &'static Budget,
    /// Its code and constants.
    flash: u32,
    /// Its code and constants on a Cortex-M4.
    flash_m4: u32,
    /// Its stack with ordinary input.
    stack: u32,
    /// Its stack with the deepest input, if the input matters.
    deepest: Option<u32>,
    /// Its heap, if it has one.
    heap: Option<u32>,
}

impl Row {
    /// Collects the figures of a run.
    fn new(ws: &Workspace, budget: &'static Budget, report: &Report) -> Result<Self> {
        Ok(Self {
            budget,
            flash: flash(&image(ws, CORTEX_M0, budget.program))?,
            flash_m4: flash(&image(ws, BARE_METAL, budget.program))?,
            stack: report.figure("stack")?,
            deepest: report.figure("deepest").ok(),
            heap: report.figure("heap").ok(),
        })
    }

    /// Returns the line of the table.
    fn line(&self) -> String {
        let figures = [Some(self.flash), Some(self.flash_m4), Some(self.stack), self.deepest, self.heap];
        let cells = figures.map(|bytes| bytes.map(kilobytes).unwrap_or_default());
        format!("| {} | {} |", self.budget.about, cells.join(" | "))
    }

    /// Returns an error if the program exceeds its budget.
    fn check(&self) -> Result<()> {
        let Budget { program, flash, flash_m4, stack, .. } = *self.budget;
        for (memory, used, budget) in [
            ("flash", self.flash, flash),
            ("flash on a Cortex-M4", self.flash_m4, flash_m4),
            ("stack", self.stack.max(self.deepest.unwrap_or(0)), stack),
        ] {
            ensure!(used <= budget, "{program} takes {used} bytes of {memory}; its budget is {budget}");
        }
        Ok(())
    }
}

// The firmware has no tests of its own, and no run in QEMU lasts until its counter wraps.
#[cfg(test)]
#[path = "../../../examples/firmware/src/clock.rs"]
#[allow(unreachable_pub, reason = "a file of another program")]
mod clock;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_byte_over_a_budget_is_an_error() {
        let Budget { flash, flash_m4, stack, .. } = CLIENT;
        let full = Row { budget: &CLIENT, flash, flash_m4, stack, deepest: Some(stack), heap: None };
        assert!(full.check().is_ok());
        assert!(Row { flash: flash + 1, ..full }.check().is_err());
        assert!(Row { flash_m4: flash_m4 + 1, ..full }.check().is_err());
        assert!(Row { stack: stack + 1, ..full }.check().is_err());
        assert!(Row { deepest: Some(stack + 1), ..full }.check().is_err());
    }

    #[test]
    fn each_program_has_a_budget() {
        let folder = Workspace::open().unwrap().root.join(FIRMWARE).join("checks/src/bin");
        for path in crate::core_rules::sources(&folder).unwrap() {
            assert!(CHECKS.iter().any(|budget| path.file_stem().unwrap() == budget.program), "{path:?}");
        }
    }

    #[test]
    fn the_clock_goes_on_when_its_counter_wraps() {
        let clock = clock::Clock::default();
        for minutes in [0, 1, 1, 71, 72, 143, 144] {
            let time = std::time::Duration::from_secs(60 * minutes);
            assert_eq!(clock.at(time.as_micros() as u32), time);
        }
    }
}
