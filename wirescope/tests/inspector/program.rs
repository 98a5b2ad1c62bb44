//! Runs the program.

use assert_cmd::Command;
use serde_json::Value;

pub struct Run {
    pub status: i32,
    pub out: Vec<u8>,
    pub err: String,
}

/// Runs the program in `testdata`.
pub fn run(args: &[&str], input: impl AsRef<[u8]>) -> Run {
    run_in(&codec_testkit::fixtures::testdata(), args, input.as_ref())
}

pub fn run_in(folder: &std::path::Path, args: &[&str], input: &[u8]) -> Run {
    let mut command = Command::cargo_bin("wirescope").unwrap();
    command.current_dir(folder).env("COLUMNS", "1000").args(args);
    let output = command.write_stdin(input).output().unwrap();
    Run {
        status: output.status.code().unwrap(),
        out: output.stdout,
        err: String::from_utf8(output.stderr).unwrap(),
    }
}

impl Run {
    pub fn text(&self) -> &str {
        str::from_utf8(&self.out).unwrap()
    }

    pub fn lines(&self) -> Vec<Value> {
        self.text().lines().map(|line| serde_json::from_str(line).unwrap()).collect()
    }
}

/// Sends Ctrl-C to a process.
#[cfg(unix)]
pub fn interrupt(child: &std::process::Child) {
    Command::new("sh").arg("-c").arg(format!("kill -INT {}", child.id())).assert().success();
}
