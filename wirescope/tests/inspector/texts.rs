//! Text as editors save it, and as logs and programs write it.

use crate::program::run;

const HEARTBEAT: [u8; 8] = [0, 0, 0, 8, 0x4B, 2, 0, 0];
const LINE: &str = r#"{"protocol":"bmq","type":"HEARTBEAT_REQ","message":{}}"#;

#[test]
fn names_an_encoding_that_it_cannot_read() {
    let latin1 = [&b"{\"city\":\"K\xF6ln\"}\n"[..], LINE.as_bytes()].concat();
    for args in [&["encode"][..], &["map", "--from", "mqtt", "--to", "envelope"], &["map", "--cases", "-"]] {
        let done = run(args, &latin1);
        assert!(done.status != 0 && done.err.contains("not UTF-8"), "{args:?}: {}", done.err);
    }
    for order in [u16::to_le_bytes, u16::to_be_bytes] {
        for (command, text) in [("encode", LINE), ("decode", "000000084b020000")] {
            let saved =
                |mark| format!("{mark}{text}\r\n{text}").encode_utf16().flat_map(order).collect::<Vec<_>>();
            let done = run(&[command], saved(""));
            assert_ne!(done.status, 0);
            assert_eq!(done.err.matches("UTF-16 without a byte order mark").count(), 1, "{}", done.err);
            assert_eq!(run(&[command], saved("\u{feff}")).status, 0);
        }
    }
}

#[test]
fn encodes_values_that_cross_the_chunks_of_the_input() {
    let indented = LINE.replace(',', ",\n    ");
    for (start, item, between, end) in [
        ("", LINE, "\n", ""),
        ("[", LINE, ",", "]"),
        ("[\n  ", &indented, ",\n  ", "\n]"),
        ("", LINE, "\r\n\u{feff}", ""),
    ] {
        let done = run(&["encode"], [start, &[item; 5000].join(between), end].concat());
        assert!(done.status == 0 && done.out == HEARTBEAT.repeat(5000), "{}", done.err);
    }
}

#[test]
fn continues_after_an_invalid_item_of_an_array() {
    let done = run(
        &["encode"],
        format!("[\n  {LINE},\n  {{\n    \"a\": 1\n    \"b\": {{\n    }}\n  }},\n  {LINE}\n]"),
    );
    assert_eq!((done.status, done.out), (1, HEARTBEAT.repeat(2)));
    assert_eq!(done.err, "wirescope: line 3: invalid JSON: expected `,` or `}` at line 5 column 5\n");
    assert!(run(&["encode"], format!("[{LINE},")).err.contains("the array does not end"));
}

#[test]
fn names_other_files_whatever_the_options() {
    let tar = [&b"a.pcap"[..], &[0; 251], b"ustar", &[0; 250], &HEARTBEAT.repeat(100)].concat();
    let png = [&b"\x89PNG\r\n\x1A\n"[..], &[0; 100]].concat();
    for (file, name) in [(&tar, "a tar archive"), (&png, "a picture (PNG)")] {
        let text = wirescope::identify(file).unwrap_err();
        for options in
            [&["-"][..], &["-", "--resync"], &["-", "--protocol", "bmq"], &["everyday/clean.pcap", "-"]]
        {
            let done = run(options, file);
            assert!(done.status == 2 && done.err.contains(&text) && text.contains(name), "{}", done.err);
        }
    }
    assert_eq!(run(&["-", "--resync", "--format", "raw"], &tar).text().matches("HEARTBEAT").count(), 100);
}

#[test]
fn tells_a_log_from_a_payload_of_text_with_resync() {
    let text = "the service has started\n".repeat(100);
    let read = |rest: &[u8]| run(&["-", "--resync"], [text.as_bytes(), rest].concat());
    assert!(read(b"").err.contains("text in an unknown form"));
    assert_eq!(read(b"00000000: 0000 0008 4b02 0000  ....K...\n").text().matches("HEARTBEAT").count(), 1);
    assert_eq!(read(&HEARTBEAT.repeat(3)).text().matches("HEARTBEAT").count(), 3);
}

/// Returns a BlazingMQ event of an unknown type with a body of this length, and its dump.
fn dumped(len: usize) -> String {
    let header = [&(8 + len as u32).to_be_bytes()[..], &HEARTBEAT[4..]].concat();
    wirescope::hex::dump(&[header, b"\"a\\n".repeat(len / 4)].concat(), 0)
}

#[track_caller]
fn assert_lengths(log: String, lengths: &[usize]) {
    let done = run(&["--json", "-"], log);
    let found: Vec<_> =
        done.lines().iter().map(|line| line["length"].as_u64().unwrap() as usize - 8).collect();
    assert_eq!((done.status, &found[..]), (0, lengths), "{}", done.err);
}

#[test]
fn reads_long_records_of_a_log() {
    let lengths = [4, 240_000, 12];
    let log = |record: fn(String) -> String| lengths.map(|len| record(dumped(len)) + "\n").concat();
    for log in [
        log(|dump| serde_json::json!({ "msg": dump }).to_string()),
        log(|dump| format!("sent\n{dump}").replace('\n', "#012")),
    ] {
        assert!(log.len() > 1 << 20);
        assert_lengths(log, &lengths);
    }
}

#[test]
fn reads_each_dump_of_a_record() {
    let record =
        serde_json::json!({ "error": "failed\n  at main", "sent": dumped(20), "received": dumped(40) });
    assert_lengths(format!("{record}\n{}\n", serde_json::json!({ "msg": dumped(60) })), &[20, 40, 60]);
}

#[test]
fn reads_a_log_with_one_row_in_each_record() {
    let lengths = [12, 0, 100];
    let records: [fn(&str) -> String; 5] = [
        |row| serde_json::json!({ "msg": format!("\x1b[1m{row}\x1b[0m") }).to_string(),
        |row| serde_json::json!({ "id": "0123abcd", "msg": row, "trace": "00ff00ff" }).to_string(),
        |row| serde_json::json!({ "msg": format!("rx {row}") }).to_string(),
        |row| serde_json::json!(row).to_string(),
        |row| format!("level=info msg={row:?} peer=\"1\""),
    ];
    for record in records {
        let rows = lengths.map(|len| format!("sent\n{}", dumped(len))).concat();
        assert_lengths(rows.lines().map(|row| record(row) + "\n").collect(), &lengths);
    }
}
