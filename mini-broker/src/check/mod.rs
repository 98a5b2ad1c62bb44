//! Conformance checks for a BlazingMQ server: does it keep, limit, take back and deduplicate messages?
//!
//! ```
//! // Start your own server instead.
//! let server = mini_broker::MiniBroker::start()?;
//! mini_broker::check::run(server.bmq_address(), "bmq.test.persistent.priority", |line| println!("{line}"))?;
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! `mini-broker --check ADDRESS --domain NAME` does the same for a server in any language. [The manual](crate::manual#the-checks-of-a-server)
//! says what the checks need, and what they cannot see.

mod duties;
mod message;
mod peer;
mod scene;

use std::fmt;
use std::net::{SocketAddr, ToSocketAddrs};

use anyhow::Result;

use duties::{Check, FIRST, OTHERS};
use scene::{Scene, Skipped};

/// The most characters of a reason, which can contain a text of the server.
const MAX_REASON_CHARS: usize = 500;

/// Checks the server at `address`, and blocks until that is done. Gives `print` a line for each check, and a last one with the counts.
///
/// Each check creates its own queues in `domain`, and **can leave messages in them**, so use a domain for tests. The first check only
/// passes a message from one client to another. If that fails, also when it is repeated after another failure, the others do not run.
///
/// In an async test, call this in `spawn_blocking`, so that your server can run meanwhile.
///
/// # Errors
/// If a check has failed. A skipped one is no failure.
pub fn run(address: impl ToSocketAddrs, domain: &str, mut print: impl FnMut(&str)) -> Result<(), Failure> {
    let addresses: Vec<SocketAddr> = address.to_socket_addrs().into_iter().flatten().collect();
    let perform = |check: &Check| {
        let mut scene = Scene::new(&addresses, domain);
        let result = (check.run)(&mut scene);
        if result.as_ref().err().is_none_or(|error| error.is::<Skipped>()) {
            scene.finish()?;
        }
        result
    };

    let mut report = Report::default();
    let mut is_usable = report.add(&FIRST, perform(&FIRST), &mut print);
    let mut others = OTHERS.iter();
    while is_usable && let Some(check) = others.next() {
        // If the server has ended or hangs, each further check would only wait for its timeout.
        if !report.add(check, perform(check), &mut print)
            && let Err(error) = perform(&FIRST)
        {
            print(&format!("the server no longer works: {}", printable(&error)));
            is_usable = false;
        }
    }

    let Report { passed, skipped, failures } = report;
    let mut counts = format!("{passed} passed, {} failed, {skipped} skipped", failures.len());
    if others.len() > 0 {
        counts += &format!(", {} not run", others.len());
    }
    print(&counts);
    failures.is_empty().ok_or_else(|| Failure(format!("{counts}\n{}", failures.join("\n"))))
}

#[derive(Default)]
struct Report {
    passed: usize,
    skipped: usize,
    /// The line of each failed check.
    failures: Vec<String>,
}

impl Report {
    /// Prints and counts the result of a check. Returns false if it has failed.
    fn add(&mut self, check: &Check, result: Result<()>, print: &mut impl FnMut(&str)) -> bool {
        match result {
            Ok(()) => {
                print(&format!("ok      {}", check.name));
                self.passed += 1;
            }
            Err(error) if error.is::<Skipped>() => {
                print(&format!("skipped {}: {}", check.name, printable(&error)));
                self.skipped += 1;
            }
            Err(error) => {
                let line = format!("FAILED  {}: {}", check.name, printable(&error));
                print(&line);
                self.failures.push(line);
                return false;
            }
        }
        true
    }
}

/// Returns a reason as one short line, in which a text of the server cannot control a terminal.
fn printable(error: &anyhow::Error) -> String {
    let mut line = String::new();
    for char in format!("{error:#}").chars().take(MAX_REASON_CHARS) {
        match char {
            '\'' | '"' => line.push(char),
            _ => line.extend(char.escape_debug()),
        }
    }
    line
}

/// A server has failed a check. The text has the counts, and the line of each failed check.
pub struct Failure(String);

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

// A test prints this after `?` or `unwrap`, and the lines must stay readable there.
impl fmt::Debug for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for Failure {}
