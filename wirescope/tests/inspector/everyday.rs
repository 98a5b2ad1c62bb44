//! Input as people bring it: the cases of `testdata/everyday`.

use crate::program::{Run, run, run_in};
use codec_testkit::fixtures::{read_testdata, testdata};
use regex_lite::Regex;
use serde_json::{Value, json};
use std::fs;
use wirescope::{Given, Options, Session};

const EMPTY_GZIP: &[u8] = b"\x1F\x8B\x08\0\0\0\0\0\0\x03\x03\0\0\0\0\0\0\0\0\0";

/// Returns what matters of an output: its frames or messages. Connections may get other numbers.
fn result(done: &Run, command: &Value) -> Vec<Value> {
    let is_encoded = command == "encode";
    let lines = if is_encoded { run(&["--json", "-"], &done.out).lines() } else { done.lines() };
    let essence = |line: &Value| {
        let conn = lines.iter().position(|first| first["conn"] == line["conn"]);
        let exact = is_encoded.then(|| [&line["time"], &line["raw"]]);
        json!([line["type"], line["message"], line["dir"], line["error"].is_null(), conn, exact, done.status])
    };
    lines.iter().map(essence).collect()
}

#[test]
fn gives_the_right_result_or_names_the_cause() {
    // Some cases try to overwrite a file.
    let folder = tempfile::tempdir().unwrap();
    for file in fs::read_dir(testdata().join("everyday")).unwrap().map(Result::unwrap) {
        fs::copy(file.path(), folder.path().join(file.file_name())).unwrap();
    }
    let run = |args: &Value| {
        let args: Vec<_> = args.as_array().unwrap().iter().map(|arg| arg.as_str().unwrap()).collect();
        let mut done = run_in(folder.path(), &args, b"");
        args.iter()
            .filter(|arg| arg.contains('.'))
            .for_each(|file| done.err = done.err.replace(file, "FILE"));
        done
    };
    let cases: Vec<Value> = serde_json::from_slice(&read_testdata("everyday/cases.json")).unwrap();
    assert!(cases.len() >= 77);
    for case in &cases {
        let (done, command) = (run(&case["args"]), &case["args"][0]);
        let about = format!("{}: {}", case["name"], done.err);
        if let Some(clean) = case.get("same_as").map(|args| result(&run(args), command)) {
            assert!(!clean.is_empty() && result(&done, command) == clean, "{about}");
        }
        if let Some(pattern) = case["stderr_matches"].as_str() {
            assert!(Regex::new(&format!("(?i){pattern}")).unwrap().is_match(&done.err), "{about}");
        }
        if let Some(name) = case["keeps"].as_str() {
            assert_eq!(
                fs::read(folder.path().join(name)).unwrap(),
                read_testdata(&format!("everyday/{name}")),
                "{about}"
            );
        }
    }
}

#[test]
fn skips_a_binary_proxy_header_that_arrives_in_pieces() {
    let stream =
        [&b"\r\n\r\n\0\r\nQUIT\n\x21\x11\0\x60"[..], &[7; 96], &[0, 0, 0, 8, 0x4B, 2, 0, 0]].concat();
    let mut options = Options::default();
    options.format = Some(wirescope::Format::Raw);
    let (mut session, mut given) = (Session::new(&options), Vec::new());
    stream.chunks(1).for_each(|byte| session.feed(byte, &mut |what| given.push(what)));
    assert!(
        matches!(given.last(), Some(Given::Line(line)) if line.offset() == 112 && !line.is_error),
        "{given:?}"
    );
}

#[test]
fn says_if_joined_captures_are_out_of_order() {
    let joined = ["everyday/wrapped.pcap0", "everyday/wrapped.pcap1"].map(read_testdata).concat();
    assert!(run(&["-"], joined).err.contains("older than the one before"));
}

#[test]
fn merges_captures_by_time_and_reads_the_dumps_of_socat_and_tcpdump() {
    let folder = testdata().join("operators");
    let run = |args: &Value| {
        run_in(
            &folder,
            &args.as_array().unwrap().iter().map(|arg| arg.as_str().unwrap()).collect::<Vec<_>>(),
            b"",
        )
    };
    let cases: Vec<Value> = serde_json::from_slice(&read_testdata("operators/cases.json")).unwrap();
    assert_eq!(cases.len(), 18);
    for case in &cases {
        let mut done = run(&case["args"]);
        // A lost frame changes the status, even if the selected ones are the same.
        if case["args"].to_string().contains("lost-from-") {
            assert_eq!(std::mem::take(&mut done.status), 1);
        }
        let is_same = case.get("same_as").map(|args| result(&run(args), &Value::Null));
        let is_same = is_same.is_some_and(|clean| !clean.is_empty() && result(&done, &Value::Null) == clean);
        let pattern =
            case["stderr_matches"].as_str().map(|pattern| Regex::new(&format!("(?i){pattern}")).unwrap());
        // These two have no right result, so they must name the command that has one.
        let may_refuse =
            ["filter-queue-in-batch", "filter-unanswered"].iter().any(|name| case["name"] == *name);
        let is_told = pattern.is_some_and(|pattern| pattern.is_match(&done.err));
        assert!(
            is_same || is_told && (may_refuse || case["same_as"].is_null()),
            "{}: {}",
            case["name"],
            done.err
        );
    }
}

#[test]
fn merges_captures_although_one_file_is_empty() {
    let times = |files: &[&str]| {
        run(&[&["--json"], files].concat(), b"")
            .lines()
            .iter()
            .map(|line| line["time"].clone())
            .collect::<Value>()
    };
    for bytes in [&[][..], EMPTY_GZIP, b"\x28\xB5\x2F\xFD\x20\0\x01\0\0"] {
        let empty = tempfile::NamedTempFile::new().unwrap();
        fs::write(&empty, bytes).unwrap();
        let files = ["operators/received.pcap", empty.path().to_str().unwrap(), "operators/sent.pcap"];
        assert_eq!(times(&files), times(&["operators/clean.pcap"]));
    }
}

#[test]
fn a_compressed_file_that_is_truncated_before_its_first_byte_is_not_called_empty() {
    for (bytes, is_empty) in
        [(EMPTY_GZIP, true), (&EMPTY_GZIP[..10], false), (b"\x28\xB5\x2F\xFD\x20", false)]
    {
        let done = run(&["-"], bytes);
        assert_eq!(done.err.contains("the input is empty"), is_empty, "{}", done.err);
        assert_eq!(done.err.contains("cannot read"), !is_empty, "{}", done.err);
    }
}

#[test]
fn names_the_cause_if_a_capture_has_another_format_or_was_converted_to_text() {
    for (start, advice) in [
        (&b"????\x02\0\x04\0"[..], "PowerShell"),
        (b"\r\n\r\n\r\nl\0\0\0M<+\x1A", "PowerShell"),
        (b"snoop\0\0\0", "editcap"),
        (b"\xAA\xAA\xAA\xAA \0\0\0", "editcap"),
    ] {
        let done = run(&["-"], [start, &[0; 64]].concat());
        assert!(done.status == 2 && done.err.contains(advice), "{}", done.err);
    }
}

#[test]
fn reads_the_times_of_dumps() {
    let times = |text: &str| {
        run(&["--json", "-"], text)
            .lines()
            .iter()
            .map(|line| json!([line["conn"], line["time"]]))
            .collect::<Value>()
    };
    let transfer = |time: &str, from: u8| {
        format!("> 2026/03/01 12:00:{time}  length=8 from={from} to={}\n 00 00 00 08 4b 02 00 00\n", from + 7)
    };
    let socat = [transfer("00.000000100", 0), transfer("01.250000", 8), transfer("02.123456789", 0)].concat();
    let expected = [(0, "00.000100000"), (0, "01.250000000"), (1, "02.123456789")];
    assert_eq!(
        times(&socat),
        expected
            .map(|(conn, time)| json!([conn, format!("2026-03-01T12:00:{time}Z")]))
            .iter()
            .cloned()
            .collect::<Value>()
    );
    let tcpdump = String::from_utf8(read_testdata("operators/tcpdump.txt")).unwrap();
    assert_eq!(times(&tcpdump)[0][1], "2026-03-01T12:00:00.001000000Z");
    assert_eq!(times(&tcpdump.replace("2026-03-01 12:00:00", "1772366400")), times(&tcpdump));
    assert_eq!(times(&tcpdump.replace("2026-03-01 ", "    7  2026-03-01 ")), times(&tcpdump));
    assert_eq!(times(&tcpdump.replace("2026-03-01 ", ""))[0][1], "1970-01-01T12:00:00.001000000Z");
}
