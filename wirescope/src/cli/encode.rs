//! `wirescope encode`.

use super::args::EncodeArgs;
use super::input::open;
use super::output::{plain, refuse_terminal};
use super::{Failure, Outcome, invalid_json};
use crate::input::capture::{CaptureWriter, Conversation, Segment};
use crate::text::plain::Plain;
use crate::time::Time;
use crate::{Direction, Encoder};
use serde_json::{Map, Value};
use std::collections::HashMap;
use std::io::{self, BufRead, BufReader, Write};
use std::net::SocketAddr;

/// The JSON object of a frame.
type Line = Map<String, Value>;

pub(super) fn run(args: &EncodeArgs) -> Result<Outcome, Failure> {
    refuse_terminal()?;
    let (reader, _) = open(&args.file)?;
    let unreadable = |error| Failure::Usage(format!("cannot read {}: {error}", Plain(args.file.display())));
    let mut reader = BufReader::with_capacity(256 * 1024, reader);
    let mut encoder = Encoder::new();
    let mut output = None;
    let mut outcome = Outcome::Clean;
    let mut text = String::new();
    for number in 1.. {
        text.clear();
        if reader.read_line(&mut text).map_err(unreadable)? == 0 {
            break;
        }
        if text.trim().is_empty() {
            continue;
        }
        let encoded = serde_json::from_str::<Line>(text.trim_end())
            .map_err(|error| invalid_json(&error))
            .and_then(|line| Ok((encoder.encode(&line).map_err(|error| error.to_string())?, line)));
        match encoded {
            Ok((bytes, line)) => {
                let output = match &mut output {
                    Some(output) => output,
                    None => output.insert(Output::of(&line, args.raw)?),
                };
                output.write(&line, &bytes).map_err(|error| match error {
                    Failure::Usage(text) => Failure::Usage(format!("line {number}: {text}")),
                    error => error,
                })?;
            }
            Err(error) => {
                say!("line {number}: {}", Plain(error));
                outcome = Outcome::Malformed;
            }
        }
    }
    if let Some(output) = output {
        output.finish()?;
    }
    Ok(outcome)
}

/// The output format, which the first line decides.
enum Output<W> {
    /// The bytes of one stream.
    Stream(W, Source),
    Capture(Capture<W>),
}

/// The file, connection and direction of a frame.
type Source = [Option<Value>; 3];

fn source(line: &Line) -> Source {
    ["file", "conn", "dir"].map(|name| line.get(name).cloned())
}

impl Output<io::BufWriter<io::StdoutLock<'static>>> {
    fn of(line: &Line, raw: bool) -> io::Result<Self> {
        Ok(if is_captured(line) && !raw {
            let writer = CaptureWriter::new(plain())?;
            Self::Capture(Capture { writer, connections: HashMap::new(), opened: 0 })
        } else {
            Self::Stream(plain(), source(line))
        })
    }
}

impl<W: Write> Output<W> {
    fn write(&mut self, line: &Line, bytes: &[u8]) -> Result<(), Failure> {
        let text = match self {
            Self::Capture(capture) if is_captured(line) => return Ok(capture.write(line, bytes)?),
            Self::Stream(out, known) if *known == source(line) => return Ok(out.write_all(bytes)?),
            Self::Capture(_) => "the frame is not from a capture, unlike those before it",
            Self::Stream(..) => {
                "the frame is from another stream than those before it; decode one file, or one direction with --conn and --dir"
            }
        };
        Err(Failure::Usage(text.into()))
    }

    fn finish(self) -> io::Result<()> {
        match self {
            Self::Stream(mut out, _) => out.flush(),
            Self::Capture(capture) => capture.finish(),
        }
    }
}

/// Returns true if the line names a connection or a direction.
fn is_captured(line: &Line) -> bool {
    line.contains_key("conn") || line.contains_key("dir")
}

/// The maximum gap in connection numbers that is filled with empty connections, so that the connections after it keep
/// their numbers.
const MOST_OPENED: u64 = 1024;

/// A capture in which connections keep their numbers. Their addresses are made up, as lines do not contain them.
struct Capture<W> {
    writer: CaptureWriter<W>,
    connections: HashMap<u64, Conversation>,
    /// The number after the highest one that is open.
    opened: u64,
}

impl<W: Write> Capture<W> {
    fn write(&mut self, line: &Line, bytes: &[u8]) -> io::Result<()> {
        let text = |name: &str| line.get(name).and_then(Value::as_str);
        let number = line.get("conn").and_then(Value::as_u64).unwrap_or(0);
        let direction = text("dir").and_then(Direction::from_name).unwrap_or(Direction::ClientToServer);
        let time = text("time").and_then(Time::parse);
        let Self { writer, connections, opened } = self;
        let mut result = Ok(());
        let mut send = |segment: &Segment<'_>| {
            if result.is_ok() {
                result = writer.segment(segment, time);
            }
        };
        let first =
            if number.checked_sub(*opened).is_some_and(|gap| gap < MOST_OPENED) { *opened } else { number };
        for number in first..=number {
            let index = connections.len() as u64;
            connections.entry(number).or_insert_with(|| {
                let (client, server) = addresses(index);
                Conversation::open(client, server, &mut send)
            });
        }
        *opened = (*opened).max(number.saturating_add(1));
        if let Some(connection) = connections.get_mut(&number) {
            connection.data(direction, bytes, &mut send);
        }
        result
    }

    fn finish(mut self) -> io::Result<()> {
        self.writer.flush()
    }
}

/// Returns the addresses of a connection. Each connection has a different client address.
fn addresses(number: u64) -> (SocketAddr, SocketAddr) {
    let [.., a, b, c] = number.to_be_bytes();
    (SocketAddr::from(([10, a, b, c], 49_152)), SocketAddr::from(([192, 0, 2, 1], 30_114)))
}
