//! Runs the oracle of a fuzz target with one input, and prints the steps of a session. Without arguments, it runs all
//! oracles with their seeds and kept inputs. `cargo xtask fuzz` starts it for `--replay` and `--coverage`.

use base64::prelude::{BASE64_STANDARD, Engine as _};
use codec_testkit::simulation::trace::{self, Step};
use codec_testkit::{oracle, seeds};
use std::cell::RefCell;
use std::error::Error;
use std::{env, fs};
use wirescope::protocol::Protocol;
use wirescope::{Line, Options, Stream};

codec_testkit::count_allocations!();

fn main() -> Result<(), Box<dyn Error>> {
    let mut targets = oracle::ALL.iter().chain(oracle::SIMULATIONS);
    match &env::args().skip(1).collect::<Vec<_>>()[..] {
        [] => {
            for (target, oracle) in targets {
                println!("{target}");
                seeds::of_target(target)?.iter().for_each(|(_, input)| oracle(input));
            }
        }
        [target, input] => {
            let (_, oracle) = targets.find(|(name, _)| name == target).ok_or("unknown fuzz target")?;
            let input = read(input)?;
            trace::listen(print);
            oracle(&input);
            println!("{target} passes with these {} bytes", input.len());
        }
        _ => return Err("usage: replay [TARGET INPUT]".into()),
    }
    Ok(())
}

/// Returns the bytes of a file or of Base64 text. It says which, because a mistyped path can be valid Base64.
fn read(input: &str) -> Result<Vec<u8>, &'static str> {
    if let Ok(bytes) = fs::read(input) {
        println!("input  the raw bytes of {input}");
        return Ok(bytes);
    }
    let text: String = input.split_whitespace().collect();
    let bytes =
        BASE64_STANDARD.decode(text).map_err(|_| "the input is neither a readable file nor Base64")?;
    println!("input  Base64, because no readable file has this name");
    Ok(bytes)
}

thread_local! {
    /// The frames to and from the session on its current connection.
    static STREAMS: RefCell<Option<[Stream; 2]>> = const { RefCell::new(None) };
}

fn print(step: Step<'_>) {
    match step {
        Step::Connection(protocol) => {
            println!("--- new connection");
            let protocol = Protocol::ALL.iter().find(|known| known.name() == protocol).expect("a protocol");
            STREAMS.set(Some([(); 2].map(|()| Stream::new(*protocol, &Options::default()))));
        }
        Step::Call(text) => println!("call   {text}"),
        Step::Event(event) => println!("event  {event:?}"),
        Step::Received(bytes, now) => {
            println!("read   {} bytes at {now:?}", bytes.len());
            print_frames(0, "  in ", bytes);
        }
        Step::Sent(bytes) => print_frames(1, "  out", bytes),
    }
}

fn print_frames(direction: usize, label: &str, bytes: &[u8]) {
    let mut print = |line: Line| {
        let member = |name| line.json.get(name).and_then(|value| value.as_str()).unwrap_or_default();
        println!("{label}  {} {}", member("type"), line.summary(&|_| None));
    };
    STREAMS.with_borrow_mut(|streams| {
        streams.as_mut().expect("a connection")[direction].feed(bytes, &mut print)
    });
}
