//! `wirescope gen`: all generated frames are valid, and the same on every machine.

use assert_cmd::Command;
use serde_json::Value;
use std::collections::BTreeSet;
use wirescope::generate::{Generator, Wanted, types, types_in};
use wirescope::protocol::Protocol;
use wirescope::{Layout, Line, Options, Stream};

fn wirescope(args: &[&str]) -> std::process::Output {
    Command::cargo_bin("wirescope").unwrap().args(args).output().unwrap()
}

/// Returns the lines of a stream. With strict reading, none may have an error or a finding.
pub(crate) fn lines(protocol: Protocol, bytes: &[u8], context: &str) -> Vec<Line> {
    let mut options = Options::default();
    options.show_secrets = true;
    // The other dialect is always a finding.
    let is_official = context != "node";
    if is_official {
        options.strictness = wirescope::Strictness::Official;
    }
    let mut stream = Stream::new(protocol, &options);
    let mut lines = Vec::new();
    stream.feed(bytes, &mut |line| lines.push(line));
    stream.finish(&mut |line| lines.push(line));
    for line in &lines {
        assert!(!line.is_error && (line.findings == 0 || !is_official), "{context}: {:?}", line.json);
    }
    lines
}

/// Returns no requirements, except for the layout of Fila that has all types.
pub(crate) fn specified() -> Wanted {
    let mut wanted = Wanted::default();
    wanted.layout = Layout::SPECIFIED;
    wanted
}

pub(crate) fn stream(protocol: Protocol, name: &str, seed: u64, count: usize, wanted: &Wanted) -> Vec<u8> {
    let mut generator = Generator::new(protocol, name, seed, wanted).unwrap();
    (0..count).flat_map(|_| generator.frame().unwrap()).collect()
}

#[test]
fn type_names_can_be_in_upper_or_lower_case() {
    let frames = |protocol, name| stream(protocol, name, 1, 4, &specified());
    for (protocol, name, other) in [
        (Protocol::Bmq, "PUT", "put"),
        (Protocol::Bmq, "CONTROL.openQueue", "control.openqueue"),
        (Protocol::Bmq, "CONTROL", "control"),
        (Protocol::Fila, "Enqueue", "ENQUEUE"),
    ] {
        assert_eq!(frames(protocol, name), frames(protocol, other), "{name}");
    }
    assert!(Generator::new(Protocol::Bmq, "PU", 1, &specified()).is_err());
}

#[test]
fn every_generated_frame_has_the_requested_type() {
    for protocol in Protocol::ALL {
        for name in types_in(*protocol, Layout::SPECIFIED) {
            for seed in 0..3 {
                let context = format!("{protocol} {name} {seed}");
                let bytes = stream(*protocol, &name, seed, 4, &specified());
                let lines = lines(*protocol, &bytes, &context);
                assert_eq!(lines.len(), 4, "{context}");
                for line in lines {
                    let mut path = name.split('.');
                    assert_eq!(line.json["type"], path.next().unwrap(), "{context}");
                    // The path leads to the selection of the choice.
                    let mut selected = &line.json["message"];
                    for step in path {
                        selected = selected.get("control").unwrap_or(selected).get(step).expect(&context);
                    }
                    let is_compressed = line.json["message"].to_string().contains(r#""compression":"ZLIB""#);
                    assert_eq!(line.json.contains_key("raw"), is_compressed, "{context}: it is canonical");
                }
            }
        }
    }
}

#[test]
fn lists_all_types_of_the_tables() {
    let names: BTreeSet<String> = types(Protocol::Bmq).into_iter().collect();
    assert_eq!(names.len(), types(Protocol::Bmq).len(), "each is there once");
    let expected = [
        "PUT",
        "REPLICATION_RECEIPT",
        "CONTROL.clientIdentity",
        "CONTROL.configureStreamResponse",
        "CONTROL.clusterMessage.clusterStateFSMMessage.followerClusterStateResponse",
        "AUTHENTICATION.authenticationRequest",
        "ELECTOR.leadershipCessionNotification",
        "CLUSTER_STATE.queueUpdateAdvisory",
    ];
    for name in expected {
        assert!(names.contains(name), "{name} in {names:?}");
    }
    let heads: BTreeSet<&str> = names.iter().filter_map(|name| name.split('.').next()).collect();
    assert_eq!(heads.len(), bmq_codec::EventType::ALL.len());
    assert_eq!(types_in(Protocol::Fila, Layout::SPECIFIED).len(), 61);
    assert_eq!(types(Protocol::Mx), ["COMMAND", "RESPONSE", "EVENT"]);
}

/// CRC32-C of streams. If one changes, users can no longer reproduce their test data.
#[test]
fn the_same_seed_gives_the_same_bytes_everywhere() {
    let crc = |protocol, wanted: &Wanted| {
        let count = Generator::new(protocol, "all", 7, wanted).unwrap().turn();
        bmq_codec::crc32c(&stream(protocol, "all", 7, count, wanted))
    };
    let plain = specified();
    let found = [crc(Protocol::Bmq, &plain), crc(Protocol::Fila, &plain), crc(Protocol::Mx, &plain)];
    assert_eq!(found, [0xDC3D_9407, 0x4B6F_7059, 0x2895_3350], "{found:#X?}");
    assert_ne!(
        stream(Protocol::Fila, "Enqueue", 1, 3, &plain),
        stream(Protocol::Fila, "Enqueue", 2, 3, &plain)
    );
}

#[test]
fn generates_the_requested_sizes_and_counts() {
    let mut wanted = specified();
    (wanted.payload, wanted.items, wanted.properties) = (Some(100), Some(5), Some(3));
    for name in ["PUT", "PUSH"] {
        for line in lines(Protocol::Bmq, &stream(Protocol::Bmq, name, 3, 5, &wanted), name) {
            let messages = line.json["message"]["messages"].as_array().unwrap();
            assert_eq!(messages.len(), 5);
            for message in messages.iter().filter(|message| !message["payload"].is_null()) {
                assert_eq!(message["payload"].as_str().unwrap().len(), 200, "{message}");
                assert_eq!(message["properties"].as_array().unwrap().len(), 3);
            }
        }
    }
    (wanted.properties, wanted.compressed) = (Some(0), Some(true));
    for line in lines(Protocol::Bmq, &stream(Protocol::Bmq, "PUT", 3, 5, &wanted), "zlib") {
        assert_eq!(line.json["message"]["messages"][0]["properties"], serde_json::json!([]));
    }
    let mut wanted = specified();
    (wanted.payload, wanted.items) = (Some(33), Some(2));
    for name in ["Enqueue", "Delivery", "AckResult", "ListQueuesResult"] {
        for line in lines(Protocol::Fila, &stream(Protocol::Fila, name, 3, 5, &wanted), name) {
            let list = line.json["message"].as_object().unwrap().values().find_map(Value::as_array).unwrap();
            assert_eq!(list.len(), 2, "{name}");
            if let Some(payload) = list[0].get("payload") {
                assert_eq!(payload.as_str().unwrap().len(), 66);
            }
        }
    }
    let mut wanted = specified();
    wanted.payload = Some(64);
    for line in lines(Protocol::Mx, &stream(Protocol::Mx, "COMMAND", 3, 5, &wanted), "mx") {
        assert_eq!(line.json["message"]["payload"].to_string().len(), 64);
    }
}

#[test]
fn compresses_payloads_of_a_given_size_from_1_kib() {
    let mut wanted = specified();
    for (is_realistic, is_compressed, size, compression) in [
        (true, true, 1024, "ZLIB"),
        (false, true, 4096, "ZLIB"),
        (true, true, 1023, "NONE"),
        (true, false, 1024, "NONE"),
    ] {
        wanted.realistic = is_realistic;
        wanted.compressed = Some(is_compressed);
        wanted.payload = Some(size);
        for line in lines(Protocol::Bmq, &stream(Protocol::Bmq, "PUT", 3, 5, &wanted), "zlib") {
            let message = &line.json["message"]["messages"][0];
            assert_eq!(message["compression"], compression, "{size}");
            assert_eq!(message["payload"].as_str().unwrap().len(), 2 * size);
        }
    }
}

#[test]
fn sizes_and_counts_apply_to_the_dialect_of_the_node_sdk() {
    let mut wanted = specified();
    wanted.dialect = bmq_codec::Dialect::NodeSdk;
    (wanted.payload, wanted.items, wanted.properties) = (Some(100), Some(2), Some(3));
    for line in lines(Protocol::Bmq, &stream(Protocol::Bmq, "PUT", 1, 20, &wanted), "node") {
        let messages = line.json["message"]["messages"].as_array().unwrap();
        assert_eq!(messages.len(), 2);
        for message in messages {
            assert_eq!(message["dialect"], "node-sdk");
            assert_eq!(message["payload"].as_str().unwrap().len(), 200);
            assert_eq!(message["properties"].as_array().unwrap().len(), 3);
        }
    }
}

#[test]
fn generates_the_requested_dialect_encoding_and_continuation() {
    let mut wanted = specified();
    wanted.dialect = bmq_codec::Dialect::NodeSdk;
    let found: BTreeSet<String> = lines(Protocol::Bmq, &stream(Protocol::Bmq, "PUT", 1, 20, &wanted), "node")
        .iter()
        .flat_map(|line| line.json["message"]["messages"].as_array().unwrap().clone())
        .map(|message| message["dialect"].as_str().unwrap().to_owned())
        .collect();
    assert!(found.contains("node-sdk") && !found.contains("official"), "{found:?}");

    let mut wanted = specified();
    wanted.encoding = bmq_codec::EncodingType::JSON;
    for name in
        types(Protocol::Bmq).iter().filter(|name| name.starts_with("CONTROL.") || name.starts_with("AUTH"))
    {
        for line in lines(Protocol::Bmq, &stream(Protocol::Bmq, name, 1, 2, &wanted), name) {
            assert_eq!(line.json["message"]["encoding"], "JSON", "{name}");
        }
    }

    let mut wanted = specified();
    wanted.max_frame = Some(40);
    let lines = lines(Protocol::Fila, &stream(Protocol::Fila, "GetStatsResult", 1, 3, &wanted), "cut");
    assert!(lines.len() > 6);
    assert!(lines.iter().all(|line| line.json["length"].as_u64().unwrap() <= 44));
    assert_eq!(lines.iter().filter(|line| line.json.contains_key("message")).count(), 3);
}

#[test]
fn decode_and_encode_read_the_generated_output() {
    for protocol in ["bmq", "fila", "mx"] {
        let gen_args = ["gen", "--protocol", protocol, "--seed", "9", "--layout", "specified"];
        let bytes = wirescope(&gen_args);
        assert_eq!(bytes.status.code(), Some(0), "{protocol}");
        let mut decode = Command::cargo_bin("wirescope").unwrap();
        let decoded = decode
            .args(["decode", "--json", "--show-secrets", "--protocol", protocol, "-"])
            .write_stdin(bytes.stdout.clone())
            .output()
            .unwrap();
        assert_eq!(decoded.status.code(), Some(0), "{}", String::from_utf8_lossy(&decoded.stderr));
        let json = wirescope(&[&gen_args[..], &["--json"]].concat());
        assert_eq!(String::from_utf8_lossy(&json.stdout), String::from_utf8_lossy(&decoded.stdout));
        let mut encode = Command::cargo_bin("wirescope").unwrap();
        let encoded = encode.arg("encode").write_stdin(json.stdout).output().unwrap();
        assert_eq!(encoded.stdout, bytes.stdout, "{protocol}");
    }
}

#[test]
#[ignore = "slow: cargo xtask test --only long"]
fn slow_detects_the_protocol_of_every_single_type() {
    let listed = String::from_utf8(wirescope(&["gen", "--list", "--layout", "specified"]).stdout).unwrap();
    let expected: usize =
        Protocol::ALL.iter().map(|protocol| types_in(*protocol, Layout::SPECIFIED).len()).sum();
    assert_eq!(listed.lines().count(), expected);
    for line in listed.lines() {
        let (protocol, name) = line.split_once(' ').unwrap();
        let bytes = wirescope(&[
            "gen",
            "--protocol",
            protocol,
            "--type",
            name,
            "--count",
            "2",
            "--layout",
            "specified",
        ]);
        assert_eq!(bytes.status.code(), Some(0), "{line}");
        let mut decode = Command::cargo_bin("wirescope").unwrap();
        let decoded = decode.args(["decode", "-"]).write_stdin(bytes.stdout).output().unwrap();
        let stderr = String::from_utf8_lossy(&decoded.stderr);
        assert_eq!(decoded.status.code(), Some(0), "{line}: {stderr}");
        assert!(stderr.starts_with(&format!("wirescope: -: {protocol}: ")), "{line}: {stderr}");
    }
}

#[test]
fn writes_one_file_for_each_frame() {
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path().join("new/corpus");
    let args = ["gen", "--protocol", "bmq", "--realistic", "--type", "PUSH", "--count", "12", "--seed", "7"];
    for form in [&[][..], &["--json"]] {
        let output = wirescope(&[&args[..], form, &["--split", folder.to_str().unwrap()]].concat());
        assert_eq!((output.status.code(), output.stdout.len()), (Some(0), 0));
    }
    assert_eq!(std::fs::read_dir(&folder).unwrap().count(), 24);
    let mut all = Vec::new();
    for number in 1..=12 {
        let read = |extension| std::fs::read(folder.join(format!("bmq-7-{number:06}.{extension}"))).unwrap();
        let [line] = &lines(Protocol::Bmq, &read("bin"), "split")[..] else { panic!("not one frame") };
        assert_eq!(serde_json::from_slice::<Value>(&read("jsonl")).unwrap()["message"], line.json["message"]);
        all.extend(read("bin"));
    }
    assert_eq!(all, wirescope(&args).stdout);
}

#[test]
fn writes_files_and_rejects_wrong_usage() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("frames");
    let name = file.to_str().unwrap();
    let args = ["gen", "--protocol", "mx", "--type", "EVENT", "--count", "3"];
    assert_eq!(wirescope(&[&args[..], &["-o", name]].concat()).status.code(), Some(0));
    assert_eq!(std::fs::read(&file).unwrap(), wirescope(&args).stdout);
    for (args, text) in [
        (&["gen", "--protocol", "fila", "--type", "Nothing"][..], "fila has no type \"Nothing\""),
        (&["gen", "--protocol", "fila", "--type", "GetRoutes"], "it needs --layout specified"),
        (&["gen", "--protocol", "mx", "--split", "-"], "needs a folder"),
        (&["gen", "--protocol", "fila", "--type", "ListQueuesResult", "--items", "70000"], "cannot be 70000"),
        (
            &["gen", "--protocol", "bmq", "--type", "put", "--items", "100000", "--properties", "40"],
            "over the limit",
        ),
        (&["gen", "--protocol", "auto"], "gen needs a protocol"),
        (&["gen", "--protocol", "mx", "--items", "3"], "mx has no items"),
        (&["gen", "--protocol", "bmq", "--max-frame", "100"], "bmq has no frames that are continued"),
        (&["gen", "--protocol", "fila", "--max-frame", "6"], "leaves no room for a body"),
        (&["gen", "--protocol", "mx", "-o", "/no/such/folder/file"], "cannot write"),
        (&["gen", "--protocol", "mx", "--split", name], "cannot write"),
        (&["gen", "--protocol", "mx", "--split", name, "-o", name], "cannot be used with"),
        (&["gen"], "--protocol"),
    ] {
        let output = wirescope(args);
        let stderr = String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.status.code(), Some(2), "{args:?}");
        assert!(stderr.contains(text), "{stderr}");
    }
}

#[test]
#[ignore = "slow: cargo xtask test --only long"]
fn slow_generates_only_messages_that_are_read_by_default() {
    let generate = |arguments: &[&str]| {
        let mut command = assert_cmd::Command::cargo_bin("wirescope").unwrap();
        command.args(["gen", "--protocol", "fila", "--type", "Enqueue", "--count", "1"]).args(arguments);
        command.output().unwrap()
    };
    // The operation is longer than a frame.
    let made = generate(&["--items", "1", "--payload-size", "16777216"]);
    let mut session = wirescope::Session::new(&wirescope::Options::default());
    let mut lines = Vec::new();
    let mut take = |given| {
        if let wirescope::Given::Line(line) = given {
            lines.push(line);
        }
    };
    session.feed(&made.stdout, &mut take);
    session.finish(&mut take);
    assert!(lines.len() > 1 && lines.iter().all(|line| !line.is_error));
    assert!(lines.last().unwrap().json.contains_key("message"));
    let refused = generate(&["--items", "1000", "--payload-size", "16000000"]);
    let text = String::from_utf8(refused.stderr).unwrap();
    assert_eq!(refused.status.code(), Some(2));
    assert!(text.contains("16000000000 bytes, over the limit of 62914560"), "{text}");
}

#[test]
fn writes_the_layout_that_the_server_of_fila_reads() {
    let frames = |options: &[&str]| wirescope(&[&["gen", "--protocol", "fila"], options].concat()).stdout;
    assert!(
        frames(&[]) == frames(&["--layout", "deployed"]) && frames(&[]) != frames(&["--layout", "specified"])
    );
    assert_eq!(crate::program::run(&["-"], frames(&[])).status, 0);
    assert_eq!(
        frames(&["--seed", "3"]),
        stream(Protocol::Fila, "all", 3, types(Protocol::Fila).len(), &Wanted::default())
    );
}

#[test]
fn a_dash_is_standard_output() {
    let folder = tempfile::tempdir().unwrap();
    let done = crate::program::run_in(folder.path(), &["gen", "--protocol", "mx", "-o", "-"], b"");
    assert_eq!(done.out, wirescope(&["gen", "--protocol", "mx"]).stdout);
    assert_eq!(folder.path().read_dir().unwrap().count(), 0);
}

#[test]
#[cfg(unix)]
fn appends_to_a_file_that_the_shell_has_opened() {
    let file = tempfile::NamedTempFile::new().unwrap();
    let script =
        r#""$0" gen --protocol mx -o /dev/fd/1 >> "$1" && "$0" gen --protocol mx -o /dev/fd/3 3>> "$1""#;
    std::fs::write(&file, "old").unwrap();
    Command::new("sh")
        .args(["-c", script, env!("CARGO_BIN_EXE_wirescope")])
        .arg(file.path())
        .assert()
        .success();
    let frames = wirescope(&["gen", "--protocol", "mx"]).stdout;
    assert_eq!(std::fs::read(&file).unwrap(), [&b"old"[..], &frames, &frames].concat());
}

#[test]
fn long_lists_have_the_wanted_length_and_different_ids() {
    for (protocol, name, list, id) in [
        (Protocol::Bmq, "PUT", "messages", Some("guid")),
        (Protocol::Bmq, "ACK", "messages", Some("guid")),
        (Protocol::Bmq, "RECOVERY", "messages", None),
        (Protocol::Fila, "Delivery", "messages", Some("message_id")),
        (Protocol::Fila, "AckResult", "results", None),
        (Protocol::Fila, "GetStatsResult", "per_key_stats", None),
        (Protocol::Fila, "GetThrottleStatsResult", "buckets", None),
    ] {
        let mut wanted = specified();
        wanted.items = Some(2345);
        wanted.realistic = true;
        let [line] = &lines(protocol, &stream(protocol, name, 1, 1, &wanted), name)[..] else {
            panic!("{name}")
        };
        let items = line.json["message"][list].as_array().unwrap();
        assert_eq!(items.len(), 2345, "{name}");
        if let Some(id) = id {
            assert_eq!(
                items.iter().map(|item| item[id].as_str()).collect::<BTreeSet<_>>().len(),
                2345,
                "{name}"
            );
        }
    }
}
