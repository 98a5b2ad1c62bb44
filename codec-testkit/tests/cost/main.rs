//! A peer pays for what it costs: ten times the bytes take at most 15 times the instructions and the memory.
//!
//! The cases come from the tables of the messages, so a new list or text is covered without a new test.

mod bmq;
mod fila;
mod mx;
mod sizes;

use std::hint::black_box;
use std::io::Read;
use std::process::Command;
use std::time::Duration;
use std::{env, fs};

use codec_common::session::Session;
use codec_testkit::alloc_count;
use sizes::{Growth, Writer};

codec_testkit::count_allocations!();

const NOW: Duration = Duration::ZERO;

/// The items of a long list. A BlazingMQ message has at most 255 properties.
const ITEMS: [usize; 2] = [25, 250];

const MAX_GROWTH: u64 = 15;

/// The receive buffer that a session has before a case begins.
const BUFFER: u64 = 8 << 10;

/// The environment variable that tells a test that callgrind runs it.
const IN_CALLGRIND: &str = "COST_IN_CALLGRIND";

/// A session that is ready for the frames of a case. It takes them, and returns the number of events.
type Receiver = Box<dyn FnMut(&[u8]) -> usize>;

/// A message, and the session that receives it.
struct Subject {
    name: String,
    receiver: Box<dyn Fn() -> Receiver>,
    writer: Writer,
}

/// Passes bytes to a session. Returns the number of events, up to a fatal error.
fn feed<S: Session>(
    (input, output): &mut (S::Input, S),
    mut bytes: &[u8],
    mut handle: impl FnMut(S::Event<'_>, &mut S),
) -> usize {
    let mut events = 0;
    while !bytes.is_empty() {
        let len = bytes.read(S::space(input)).unwrap();
        output.received(input, len, NOW);
        loop {
            match output.next(input) {
                Ok(Some(event)) => handle(event, output),
                Ok(None) => break,
                Err(error) if S::is_fatal(&error) => return events,
                Err(_) => continue,
            }
            events += 1;
        }
    }
    events
}

/// A case, with the peak memory for its short and its long form.
struct Case {
    name: String,
    peaks: [u64; 2],
    has_event: bool,
}

/// Runs all cases. `write` has the meaning of [`sizes::write`].
fn run(subjects: Vec<Subject>, mut write: impl FnMut(&Writer, &Growth, usize) -> Vec<u8>) -> Vec<Case> {
    let mut cases = Vec::new();
    for Subject { name, receiver, writer } in subjects {
        // Tables and CPU features are set up on first use.
        receiver()(&write(&writer, &Growth::default(), 1));
        for growth in sizes::growths(&writer) {
            let mut events = 0;
            let peaks = ITEMS.map(|items| {
                let bytes = write(&writer, &growth, items);
                let mut receiver = receiver();
                let (_, allocations) =
                    alloc_count::count(|| cost_counted(&mut || events += receiver(&bytes)));
                cost_done();
                allocations.peak
            });
            cases.push(Case { name: format!("{name}: {growth}"), peaks, has_event: events > 0 });
        }
    }
    cases
}

// callgrind finds these two functions by their names.
#[inline(never)]
fn cost_counted(work: &mut dyn FnMut()) {
    work();
    black_box(1);
}

#[inline(never)]
fn cost_done() {
    black_box(2);
}

fn check_memory(subjects: Vec<Subject>) {
    let cases = run(subjects, sizes::write);
    let accepted = cases.iter().filter(|case| case.has_event).count();
    // Messages that are refused at once would prove little.
    assert!(accepted * 3 > cases.len(), "only {accepted} of {} cases reach the application", cases.len());
    for Case { name, peaks: [short, long], .. } in cases {
        assert!(long <= MAX_GROWTH * (short + BUFFER), "{name}: {short} bytes become {long}");
    }
}

/// Runs the cases again with callgrind, in a process that runs only this test.
fn check_instructions(test: &str, subjects: Vec<Subject>) {
    // Writing the frames takes longer than receiving them, so that process gets them in files.
    let mut files = (0..).map(|number| format!("frames.{number}"));
    if env::var_os(IN_CALLGRIND).is_some() {
        run(subjects, |_, _, _| fs::read(files.next().unwrap()).unwrap());
        return;
    }
    let folder = tempfile::tempdir().unwrap();
    let cases = run(subjects, |writer, growth, items| {
        let bytes = sizes::write(writer, growth, items);
        fs::write(folder.path().join(files.next().unwrap()), &bytes).unwrap();
        bytes
    });
    let output = Command::new("valgrind")
        .args(["--tool=callgrind", "--callgrind-out-file=part"])
        .args(["--toggle-collect=cost::cost_counted", "--dump-before=cost::cost_done"])
        .arg(env::current_exe().unwrap())
        .args(["--exact", test, "--ignored", "--nocapture"])
        .env(IN_CALLGRIND, "1")
        .current_dir(&folder)
        .output()
        .expect("cannot run valgrind");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let instructions = |number: usize| -> u64 {
        let part = fs::read_to_string(folder.path().join(format!("part.{number}"))).unwrap();
        part.lines().find_map(|line| line.strip_prefix("totals: ")).unwrap().parse().unwrap()
    };
    let mut growths = Vec::new();
    for (index, Case { name, .. }) in cases.iter().enumerate() {
        let short = instructions(2 * index + 1);
        assert!(short > 0, "{name}: callgrind counted nothing");
        growths.push((instructions(2 * index + 2) as f64 / short as f64, name));
    }
    growths.sort_by(|a, b| b.0.total_cmp(&a.0));
    println!("{test}: {} cases, the steepest: {:.1?}", growths.len(), growths[0]);
    growths.retain(|(growth, _)| *growth > MAX_GROWTH as f64);
    assert!(growths.is_empty(), "the instructions grow too fast: {growths:#.1?}");
}

macro_rules! tests {
    ($($protocol:ident),*) => {
        mod memory {
            $(
                #[test]
                fn $protocol() {
                    crate::check_memory(crate::$protocol::subjects());
                }
            )*
        }

        mod instructions {
            $(
                #[test]
                #[ignore = "needs valgrind: cargo xtask test --only cost"]
                fn $protocol() {
                    let test = concat!("instructions::", stringify!($protocol));
                    crate::check_instructions(test, crate::$protocol::subjects());
                }
            )*
        }
    };
}
tests!(bmq, fila, mx);
