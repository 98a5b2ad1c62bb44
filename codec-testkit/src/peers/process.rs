//! Starts and stops other programs.

use serde_json::Value;
use std::io::{BufRead, BufReader, Write};
use std::net::{TcpListener, TcpStream};
use std::path::Path;
use std::process::{Child, ChildStdout, Command, Stdio};
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::{Duration, Instant};
use std::{env, iter, process, thread};

/// The maximum time for a program to start or finish. It is long because the machine may be busy with builds.
const PATIENCE: Duration = Duration::from_secs(120);

/// A running program. It is stopped when this value is dropped.
pub struct Running(Child);

impl Drop for Running {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

impl Running {
    /// Starts a program.
    pub fn start(command: &mut Command) -> Self {
        Self(command.spawn().unwrap_or_else(|error| panic!("{command:?}: {error}")))
    }

    /// Returns the lines that the program prints.
    pub fn lines(&mut self) -> BufReader<ChildStdout> {
        BufReader::new(self.0.stdout.take().unwrap())
    }

    /// Waits until the program listens on a port.
    pub fn wait_for_port(&mut self, port: u16) {
        let start = Instant::now();
        while TcpStream::connect(("127.0.0.1", port)).is_err() {
            if let Some(status) = self.0.try_wait().unwrap() {
                panic!("it ended with {status} before it listened on {port}");
            }
            assert!(start.elapsed() < PATIENCE, "nothing listens on {port}");
            thread::sleep(Duration::from_millis(50));
        }
    }
}

/// Returns a port that is not in use, and that this process has not returned before.
///
/// It is below the range from which the system assigns ports, so no other socket gets it before a program listens on it.
pub fn free_port() -> u16 {
    static TRIED: AtomicU32 = AtomicU32::new(0);
    // Two test programs that run at once would choose the same port if both started at the same one.
    let first = 10_000 + process::id() % 400 * 20;
    let mut ports = iter::from_fn(|| u16::try_from(first + TRIED.fetch_add(1, Ordering::Relaxed)).ok());
    ports.find(|port| TcpListener::bind(("127.0.0.1", *port)).is_ok()).unwrap()
}

/// Returns a command for the Python that has the packages.
pub fn python() -> Command {
    Command::new(env::var_os("PEERS_PYTHON").unwrap_or_else(|| "python3".into()))
}

/// Returns a command for a program in `folder`, where Debian installs it, or else in `PATH`.
pub fn program(folder: &str, name: &str) -> Command {
    let path = Path::new(folder).join(name);
    Command::new(if path.is_file() { path } else { name.into() })
}

/// Returns a command that runs one of the scripts in `tests/bridge_peers`.
pub fn script(name: &str, args: &[&str]) -> Command {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/bridge_peers");
    let mut command = python();
    command.arg(folder.join(name)).args(args).stdin(Stdio::piped()).stdout(Stdio::piped());
    // Do not use a proxy for these connections.
    command.env("NO_PROXY", "127.0.0.1").env("PYTHONDONTWRITEBYTECODE", "1");
    command
}

/// Runs a script until it ends, and returns the objects that it printed.
pub fn run(mut command: Command, input: &[Value]) -> Vec<Value> {
    // Unlike a pipe, a file cannot fill up while the script waits for its output to be read.
    let mut file = tempfile::NamedTempFile::new().unwrap();
    for line in input {
        file.write_all(format!("{line}\n").as_bytes()).unwrap();
    }
    let mut running = Running::start(command.stdin(file.reopen().unwrap()));
    let lines = running.lines().lines();
    let objects = lines.map(|line| serde_json::from_str(&line.unwrap()).unwrap()).collect();
    let start = Instant::now();
    loop {
        match running.0.try_wait().unwrap() {
            Some(status) => {
                assert!(status.success(), "{command:?} ended with {status}");
                return objects;
            }
            None => assert!(start.elapsed() < PATIENCE, "{command:?} does not end"),
        }
        thread::sleep(Duration::from_millis(10));
    }
}
