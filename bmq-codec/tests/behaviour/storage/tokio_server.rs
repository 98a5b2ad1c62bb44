//! The example `tokio_server`, as a process.

/// Replaces the `writeln!` of the example's storage, so that it does what a message's payload asks for.
macro_rules! writeln {
    ($output:expr, $format:literal, $record:ident.queue, $guid:expr) => {
        match $record.message.message().app_bytes().bytes {
            b"fail" => Err(std::io::Error::other("the message asks for a failure")),
            b"panic" => panic!("the message asks for a panic"),
            b"end" => return,
            b"end after a signal" => return super::send_sigterm(),
            _ => std::writeln!($output, $format, $record.queue, $guid),
        }
    };
}

#[path = "../../../examples/tokio_server.rs"]
mod example;

use std::io::{BufRead, BufReader, Lines};
use std::net::SocketAddr;
use std::process::{self, Child, ChildStderr, Command, ExitCode, Stdio, Termination};
use std::thread::sleep;
use std::time::{Duration, Instant};

use super::{PATIENCE, REFUSED, STORED, payloads, produce};

const TEST: &str = "storage::tokio_server::a_failed_write_refuses_only_its_message";

/// A server that is killed at the end of a test, also after a panic.
struct Server {
    process: Child,
    address: SocketAddr,
    log: Lines<BufReader<ChildStderr>>,
}

impl Server {
    fn start() -> Self {
        let mut command = Command::new(std::env::current_exe().unwrap());
        // The example reads the first argument. To the test harness, that is a name which matches no test.
        command.args(["127.0.0.1:0", "--exact", TEST, "--nocapture"]);
        command.env("IS_SERVER", "1").env("RUST_BACKTRACE", "0");
        let mut process = command.stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap();
        let mut log = BufReader::new(process.stderr.take().unwrap()).lines();
        let address = log.next().unwrap().unwrap().strip_prefix("listening on ").unwrap().parse().unwrap();
        Self { process, address, log }
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

/// Signals this process, and gives it time to begin its end.
fn send_sigterm() {
    Command::new("sh").args(["-c", &format!("kill -TERM {}", process::id())]).status().unwrap();
    sleep(Duration::from_millis(200));
}

/// Checks that the server acknowledges exactly the messages before this order, and exits with the cause.
fn assert_exits_after(order: &str) {
    let mut server = Server::start();
    let statuses = produce(server.address, &payloads(order));
    assert_eq!(statuses[..300], [STORED; 300]);
    assert!(!statuses[300..].contains(&STORED));
    let start = Instant::now();
    while server.process.try_wait().unwrap().is_none() {
        assert!(start.elapsed() < PATIENCE, "the server outlives its storage");
        sleep(Duration::from_millis(10));
    }
    assert_eq!(server.process.wait().unwrap().code(), Some(1));
    assert!(server.log.any(|line| line.unwrap().contains("the storage has ended")));
}

#[test]
fn a_failed_write_refuses_only_its_message() {
    if std::env::var_os("IS_SERVER").is_some() {
        let code = example::main().report();
        process::exit(i32::from(code != ExitCode::SUCCESS));
    }
    let mut server = Server::start();
    assert_eq!(produce(server.address, &["work", "fail"].repeat(500)), [STORED, REFUSED].repeat(500));
    assert_eq!(server.process.try_wait().unwrap(), None);
}

#[test]
fn the_server_exits_if_its_storage_panics() {
    assert_exits_after("panic");
}

#[test]
fn the_server_exits_if_its_storage_returns() {
    assert_exits_after("end");
}

#[cfg(unix)]
#[test]
fn a_signal_does_not_hide_the_end_of_the_storage() {
    assert_exits_after("end after a signal");
}
