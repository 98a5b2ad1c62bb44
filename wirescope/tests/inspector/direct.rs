//! The program shows most frames without making a line, which is faster. The result must be the same as that of the library's
//! lines.

use crate::generate::specified;
use assert_cmd::Command;
use codec_testkit::fixtures::testdata;
use codec_testkit::mx;
use serde_json::{Map, Value};
use std::collections::HashMap;
use std::fs;
use wirescope::filter::Selection;
use wirescope::generate::Generator;
use wirescope::pairing::Pairing;
use wirescope::protocol::Protocol;
use wirescope::stats::Stats;
use wirescope::tree::{self, Styles};
use wirescope::{Given, Line, Options, Session};

/// Returns the lines of the library.
fn lines(input: &[u8]) -> Vec<Line> {
    let (mut lines, mut pairing) = (Vec::new(), Pairing::new());
    let mut take = |given| {
        if let Given::Line(mut line) = given {
            pairing.annotate(&mut line);
            lines.push(line);
        }
    };
    let mut session = Session::new(&Options::default());
    session.feed(input, &mut take);
    session.finish(&mut take);
    lines
}

/// Returns the output of the program.
fn output(args: &[&str], input: &[u8]) -> String {
    let mut program = Command::cargo_bin("wirescope").unwrap();
    let program = program.env("COLUMNS", "1000000").args(args).args(["--quiet", "-"]);
    String::from_utf8(program.write_stdin(input).output().unwrap().stdout).unwrap()
}

/// Compares the output of the program with the lines of the library. Returns the number of lines.
fn check(input: &[u8], name: &str) -> usize {
    let lines = lines(input);
    let json = output(&["decode", "--json"], input);
    // Reading the JSON removes the escapes for terminals.
    let json: Vec<Map<String, Value>> =
        json.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
    let trees = output(&["decode"], input);
    let list = output(&["list"], input);
    let (mut rest, mut rows, mut queues) = (trees.as_str(), list.lines(), HashMap::new());
    assert_eq!(json.len(), lines.len(), "{name}");
    for (written, line) in json.iter().zip(&lines) {
        // Comparing text also compares the order of the members.
        assert_eq!(
            serde_json::to_string(written).unwrap(),
            serde_json::to_string(&line.json).unwrap(),
            "{name}"
        );

        let mut tree = Vec::new();
        tree::write(line, None, &Styles::PLAIN, &mut tree).unwrap();
        let tree = String::from_utf8(tree).unwrap();
        rest = rest
            .strip_prefix(&*tree)
            .unwrap_or_else(|| panic!("{name}: {tree}\nis not the start of\n{rest}"));

        let conn = line.json.get("conn").and_then(Value::as_u64);
        if let Some((id, queue)) = line.opened_queue() {
            queues.insert((conn, id), queue.to_owned());
        }
        let (row, summary) =
            (rows.next().unwrap(), line.summary(&|id| queues.get(&(conn, id)).map(String::as_str)));
        assert!(row.ends_with(&summary), "{name}: {row:?} does not end with {summary:?}");
    }
    assert_eq!((rest, rows.next()), ("", None), "{name}");
    check_facts(input, &lines, name);
    lines.len()
}

/// Compares the facts that the readers collect with those of the lines, through statistics.
fn check_facts(input: &[u8], lines: &[Line], name: &str) {
    let (mut session, mut of_frames, mut of_lines) =
        (Session::new(&Options::default()), Stats::new(), Stats::new());
    session.count(input, &mut of_frames, &mut drop);
    session.finish_count(&mut of_frames, &mut drop);
    lines.iter().for_each(|line| of_lines.line(line));
    assert_eq!(of_frames.json(), of_lines.json(), "{name}");
}

#[test]
#[ignore = "slow: cargo xtask test --only long"]
fn slow_shows_recorded_frames_like_their_lines() {
    let mut frames = 0;
    for folder in ["pcap", "bmq/cpp", "bmq/node", "bmq/tolerance", "hostile"] {
        for entry in fs::read_dir(testdata().join(folder)).unwrap() {
            let path = entry.unwrap().path();
            if path.is_file() {
                frames += check(&fs::read(&path).unwrap(), &path.display().to_string());
            }
        }
    }
    assert!(frames > 1000, "{frames}");
}

#[test]
fn shows_generated_frames_of_every_type_like_their_lines() {
    for protocol in Protocol::ALL {
        let mut generator = Generator::new(*protocol, "all", 3, &specified()).unwrap();
        let frames: Vec<u8> = (0..3 * generator.turn()).flat_map(|_| generator.frame().unwrap()).collect();
        check(&frames, protocol.name());
    }
}

#[test]
#[ignore = "slow: cargo xtask test --only long"]
fn slow_shows_damaged_frames_like_their_lines() {
    for protocol in Protocol::ALL {
        let mut generator = Generator::new(*protocol, "all", 5, &specified()).unwrap();
        let frames: Vec<_> = (0..generator.turn().max(60)).map(|_| generator.frame().unwrap()).collect();
        for round in 0..8 {
            // Another byte after the length is changed in each frame, in another way.
            let damaged = frames.iter().enumerate().flat_map(|(index, frame)| {
                let mut frame = frame.clone();
                let at = 4 + (index * 7 + round * 31) % (frame.len() - 4);
                frame[at] ^= 1 << ((index + round) % 8);
                frame
            });
            check(&damaged.collect::<Vec<u8>>(), &format!("{protocol}, round {round}"));
        }
    }
}

#[test]
fn shows_odd_frames_like_their_lines() {
    // White space keeps a payload from being shown as JSON.
    let credentials = r#"{"username": "x","password":"mellon"}"#;
    let auth = mx::frame(
        format!(
            r#"{{"version":1,"type":"COMMAND","command":"AUTH","requestId":"1","payload":{credentials}}}"#
        )
        .as_bytes(),
    );
    check(&auth, "AUTH");
    // Events without messages, heartbeats with a body, and a type without a name.
    for event in [[0x42, 2], [0x43, 2], [0x44, 2], [0x45, 2], [0x4B, 2], [0x4C, 2], [0x7F, 2], [0x42, 3]] {
        for body in [&[][..], &[0; 4], &[7; 12]] {
            let len = 8 + u8::try_from(body.len()).unwrap();
            check(&[&[0, 0, 0, len, event[0], event[1], 0, 0][..], body].concat(), &format!("{event:?}"));
        }
    }
    let empty = [0, 0, 0, 8, 0x42, 2, 0, 0];
    let strict = output(&["decode", "--json", "--strict"], &empty);
    assert!(strict.contains(r#""messages":[]"#) && strict.contains(r#""error":"#), "{strict}");
}

/// Selecting frames must not depend on whether they are shown directly.
#[test]
fn selects_frames_by_what_control_messages_say() {
    let input = fs::read(testdata().join("bmq/cpp/cpp-burst.c2b.bin")).unwrap();
    let count = |args: &[&str]| output(&[&["list"], args].concat(), &input).lines().count();
    assert_eq!([count(&["-t", "openQueue"]), count(&["-t", "disconnect"])], [1, 1]);
    assert_eq!(count(&["-t", "put", "--queue", "test-queue"]), count(&["-t", "put"]));
    assert_eq!(count(&["-w", "type = PUT", "--queue", "test-queue"]), count(&["-t", "put"]));
    assert_eq!([count(&["-t", "put"]), count(&["-t", "put", "--queue", "other"])], [50, 0]);
}

#[test]
fn a_filter_that_selects_everything_does_not_change_statistics() {
    let auth = mx::frame(br#"{"version":1,"type":"COMMAND","command":"AUTH","requestId":"1","payload":{"username":"ada","password":"secret"}}"#);
    let plain = output(&["stats", "--json"], &auth);
    assert_eq!(serde_json::from_str::<Value>(&plain).unwrap()["payload"]["bytes"], 38);
    assert_eq!(output(&["stats", "--json", "--where", "length > 0"], &auth), plain);
    check(&auth, "AUTH");
}

#[test]
fn selects_the_same_frames_by_queue_as_the_library() {
    fn names(value: &Value, all: &mut Vec<String>) {
        for (member, value) in value.as_object().into_iter().flatten() {
            let name =
                value.as_str().filter(|name| ["queue", "uri"].contains(&&**member) && !name.contains('\0'));
            all.extend(name.map(str::to_owned));
            names(value, all);
        }
        value.as_array().into_iter().flatten().for_each(|item| names(item, all));
    }
    for protocol in [Protocol::Bmq, Protocol::Fila] {
        let mut generator = Generator::new(protocol, "all", 3, &specified()).unwrap();
        let input: Vec<u8> = (0..5 * generator.turn()).flat_map(|_| generator.frame().unwrap()).collect();
        let (lines, mut selection) = (lines(&input), Selection::default());
        lines.iter().for_each(|line| names(&line.json["message"], &mut selection.queues));
        let args: Vec<_> = selection.queues.iter().map(|queue| format!("--queue={queue}")).collect();
        let list = output(&args.iter().map(String::as_str).collect::<Vec<_>>(), &input);
        let selected = lines.iter().filter(|line| selection.matches(line)).count();
        assert!(selected > 10 && selected < lines.len(), "{selected}");
        assert_eq!(list.lines().count(), selected, "{protocol}");
    }
}

#[test]
fn streams_and_sessions_can_move_to_another_thread() {
    let options = Options::default();
    let (mut stream, mut session) = (wirescope::Stream::new(Protocol::Bmq, &options), Session::new(&options));
    let thread = std::thread::spawn(move || {
        let (heartbeat, mut lines) = ([0, 0, 0, 8, 0x4B, 2, 0, 0], 0);
        stream.feed(&heartbeat, &mut |_| lines += 1);
        session.feed(&heartbeat, &mut |given| lines += usize::from(matches!(given, Given::Line(_))));
        lines
    });
    assert_eq!(thread.join().unwrap(), 2);
}
