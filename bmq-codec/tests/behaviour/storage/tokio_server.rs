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

/// Adds a local `store` to the example's `main`, where it hides the original. So the storage runs inside [`run_storage`].
macro_rules! eprintln {
    ("listening on {}", $address:expr) => {
        fn store(jobs: mpsc::UnboundedReceiver<Job>, consumers: Consumers) {
            super::run_storage(jobs, |jobs| self::store(jobs, consumers));
        }
        std::eprintln!("listening on {}", $address);
    };
    ($($argument:tt)*) => { std::eprintln!($($argument)*) };
}

#[path = "../../../examples/tokio_server.rs"]
mod example;

use std::io::{BufRead, BufReader, Lines};
use std::net::SocketAddr;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::process::{self, Child, ChildStderr, Command, ExitCode, Stdio, Termination};
use std::thread::sleep;
use std::time::{Duration, Instant};

use tokio::sync::mpsc::UnboundedReceiver;

use super::{PATIENCE, REFUSED, STORED, payloads, produce, produce_with};

const TEST: &str = "storage::tokio_server::a_failed_write_refuses_only_its_message";

/// The time that the example gives its connections after the end of the storage thread.
const LAST_WAIT: Duration = Duration::from_secs(1);

/// The number of jobs at which the example stops reading.
const MAX_PENDING: usize = 100;

/// A server that is killed at the end of a test, also after a panic.
struct Server {
    process: Child,
    address: SocketAddr,
    log: Lines<BufReader<ChildStderr>>,
}

impl Server {
    fn start(order: &str) -> Self {
        let mut command = Command::new(std::env::current_exe().unwrap());
        // The example reads the first argument. To the test harness, that is a name which matches no test.
        command.args(["127.0.0.1:0", "--exact", TEST, "--nocapture"]);
        command.env("STORAGE_ORDER", order).env("RUST_BACKTRACE", "0").stdin(Stdio::piped());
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

/// Runs the example's storage. Its thread then stays until the test closes the standard input, so that a slow machine cannot use
/// up the last wait before it has sent the acknowledgements.
fn run_storage<T>(mut jobs: UnboundedReceiver<T>, store: impl FnOnce(UnboundedReceiver<T>)) {
    if std::env::var("STORAGE_ORDER").unwrap() == "close" {
        while jobs.len() < MAX_PENDING {
            sleep(Duration::from_millis(10));
        }
        jobs.close();
        sleep(2 * LAST_WAIT);
    }
    let result = catch_unwind(AssertUnwindSafe(|| store(jobs)));
    std::io::read_to_string(std::io::stdin()).unwrap();
    if let Err(panic) = result {
        resume_unwind(panic);
    }
}

/// Checks that exactly the first `stored` messages succeed, and that the server exits with the cause. Returns the time from
/// the end of the storage thread to the exit, which a slow machine can only lengthen.
fn assert_exits_after(order: &str, stored: usize) -> Duration {
    let mut server = Server::start(order);
    let mut thread_end = None;
    let statuses = produce_with(server.address, &payloads(order), |statuses| {
        if thread_end.is_none() && statuses[stored - 1].is_some() {
            thread_end = Some(Instant::now());
            server.process.stdin = None;
        }
    });
    assert_eq!(statuses[..stored], vec![STORED; stored]);
    assert!(!statuses[stored..].contains(&STORED));
    let start = Instant::now();
    while server.process.try_wait().unwrap().is_none() {
        assert!(start.elapsed() < PATIENCE, "the server outlives its storage");
        sleep(Duration::from_millis(10));
    }
    assert_eq!(server.process.wait().unwrap().code(), Some(1));
    let log: String = server.log.by_ref().map(Result::unwrap).collect();
    assert!(log.contains("the storage has ended"), "{log}");
    assert!(!log.contains("not sent in time"), "a connection has waited for lost jobs: {log}");
    thread_end.unwrap().elapsed()
}

#[test]
fn a_failed_write_refuses_only_its_message() {
    if std::env::var_os("STORAGE_ORDER").is_some() {
        let code = example::main().report();
        process::exit(i32::from(code != ExitCode::SUCCESS));
    }
    let mut server = Server::start("fail");
    assert_eq!(produce(server.address, &["work", "fail"].repeat(500)), [STORED, REFUSED].repeat(500));
    assert_eq!(server.process.try_wait().unwrap(), None);
}

#[test]
fn the_server_exits_if_its_storage_panics() {
    assert!(assert_exits_after("panic", 300) >= LAST_WAIT);
}

#[test]
fn the_server_exits_if_its_storage_returns() {
    assert!(assert_exits_after("end", 300) >= LAST_WAIT);
}

#[test]
fn a_storage_that_closes_its_receiver_completes_its_jobs() {
    assert_exits_after("close", MAX_PENDING);
}

#[cfg(unix)]
#[test]
fn a_signal_does_not_hide_the_end_of_the_storage() {
    assert!(assert_exits_after("end after a signal", 300) >= LAST_WAIT);
}
