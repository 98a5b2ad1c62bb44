//! Credentials are never in the output without `--show-secrets`, wherever they are and whatever bytes around
//! them are damaged.

use assert_cmd::Command;
use codec_testkit::fixtures::testdata;
use codec_testkit::packets::{Capture, Peer, SYN};
use fila_codec::Layout;
use proptest::prelude::*;
use proptest::sample::Index;
use serde_json::{Value, json};
use std::fmt::Write;
use wirescope::protocol::Protocol;
use wirescope::stats::Stats;
use wirescope::{Encoder, Given, Options, Session, hex, tree};

const MARKER: &str = "SUPERSECRETKEY42";

/// In unknown bytes, shorter sequences of characters do not count as text and are shown.
const SEEN: usize = 6;

/// Panics if `text` contains a part of the credential: as text, in hexadecimal, in base64, or as a list of
/// numbers.
fn check(text: &str, about: &str) {
    let dense: String = text.chars().filter(|char| !char.is_whitespace()).collect();
    let misses = |part: &str| {
        if let Some(at) = dense.find(part) {
            let around: String = dense[..at].chars().rev().take(300).collect();
            let around: String = around.chars().rev().collect();
            panic!("{about}: {part} is in …{around}[{part}]");
        }
    };
    for part in MARKER.as_bytes().windows(SEEN) {
        let numbers: Vec<_> = part.iter().map(u8::to_string).collect();
        misses(std::str::from_utf8(part).unwrap());
        misses(&hex::encode(part));
        misses(&hex::encode(part).to_uppercase());
        misses(&numbers.join(","));
    }
    for shift in 0..3 {
        let encoded = base64(&[&[0; 3][..shift], MARKER.as_bytes()].concat());
        // Ignore the characters that also depend on the surrounding bytes.
        encoded.as_bytes()[4..encoded.len() - 4]
            .windows(8)
            .for_each(|part| misses(std::str::from_utf8(part).unwrap()));
    }
}

fn base64(bytes: &[u8]) -> String {
    const DIGITS: &[u8; 64] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
    let mut text = String::new();
    for chunk in bytes.chunks(3) {
        let word =
            chunk.iter().fold(0_u32, |word, byte| word << 8 | u32::from(*byte)) << (8 * (3 - chunk.len()));
        let digits = (0..4).map(|at| char::from(DIGITS[(word >> (18 - 6 * at)) as usize & 63]));
        text.extend(digits.take(chunk.len() + 1));
        text.extend(std::iter::repeat_n('=', 3 - chunk.len()));
    }
    text
}

/// Returns everything that the inspector shows of an input.
fn output(input: &[u8], options: &Options) -> String {
    let (mut text, mut stats) = (String::new(), Stats::new());
    let mut lines = Vec::new();
    let mut take = |given| match given {
        Given::Line(line) => lines.push(line),
        Given::Note(note) => writeln!(text, "{note} {note:?} {}", Value::Object(note.json())).unwrap(),
    };
    let mut session = Session::new(options);
    session.feed(input, &mut take);
    session.finish(&mut take);
    for line in &lines {
        stats.line(line);
        let (spans, error) = line.spans(options);
        let mut shown = Vec::new();
        tree::write(line, Some(options), &tree::Styles::PLAIN, &mut shown).unwrap();
        writeln!(text, "{}", Value::Object(line.json.clone())).unwrap();
        writeln!(text, "{}", String::from_utf8(shown).unwrap()).unwrap();
        writeln!(text, "{line:?} {spans:?} {error:?} {}", hex::encode(&line.shown_bytes(options))).unwrap();
        if let Err(error) = Encoder::new().encode(&line.json) {
            writeln!(text, "{error} {error:?}").unwrap();
        }
    }
    // Frames are counted without lines too.
    let mut counted = Stats::new();
    let mut note = |note| writeln!(text, "{note}").unwrap();
    let mut session = Session::new(options);
    session.count(input, &mut counted, &mut note);
    session.finish_count(&mut counted, &mut note);
    writeln!(text, "{stats} {} {counted} {}", stats.json(), counted.json()).unwrap();
    text
}

fn fila(opcode: u8, flags: u8, id: u32, body: &[u8]) -> Vec<u8> {
    let length = u32::try_from(body.len() + 6).unwrap().to_be_bytes();
    [&length[..], &[opcode, flags], &id.to_be_bytes(), body].concat()
}

fn bmq(head: [u8; 4], body: &[u8]) -> Vec<u8> {
    let padding = 4 - body.len() % 4;
    let length = u32::try_from(8 + body.len() + padding).unwrap().to_be_bytes();
    let padding = vec![u8::try_from(padding).unwrap(); padding];
    [&length[..], &head, body, &padding].concat()
}

fn mx(text: &str) -> Vec<u8> {
    [&u32::try_from(text.len()).unwrap().to_be_bytes()[..], text.as_bytes()].concat()
}

/// Returns the credential after its length.
fn key() -> Vec<u8> {
    [&[0, 16], MARKER.as_bytes()].concat()
}

fn fila_frames() -> Vec<Vec<u8>> {
    let handshake = [&[0, 1, 1][..], &key(), &[0; 4]].concat();
    let created = [&[0, 0, 2, b'i', b'd'][..], &key(), &[0]].concat();
    let trailing = [&handshake[..], MARKER.as_bytes()].concat();
    let mut frames = vec![
        fila(0x01, 0, 0, &handshake),
        fila(0x01, 0, 1, &handshake),
        // The form that deployed clients send.
        fila(0x01, 0, 1, &handshake[..handshake.len() - 4]),
        fila(0x01, 0, 0, &trailing),
        fila(0x01, 0, 0, &[&[0, 1, 0, 0, 0, 0, 0][..], MARKER.as_bytes()].concat()),
        fila(0x01, 0x80, 0, &handshake),
        fila(0xEC, 0, 7, &created),
        // An unknown opcode.
        fila(0x7F, 0, 7, &handshake),
        // Another frame whose length includes the next frame.
        fila(0x17, 0, 7, &fila(0xEC, 0, 7, &created)),
        fila(0x10, 1, 7, &fila(0xEC, 0, 7, &created)),
    ];
    for (opcode, id, body) in [(0x01, 0, &handshake), (0xEC, 7, &created)] {
        for cut in [1, 4, 10, body.len() - 2] {
            frames.push([fila(opcode, 1, id, &body[..cut]), fila(opcode, 0, id, &body[cut..])].concat());
        }
    }
    frames
}

fn bmq_frames() -> Vec<Vec<u8>> {
    let request =
        format!(r#""authenticationRequest":{{"mechanism":"BASIC","data":"{}"}}"#, base64(MARKER.as_bytes()));
    let response = r#""authenticationResponse":{"status":{"category":"E_SUCCESS","code":0,"message":""}}"#;
    let ber = authentication(1);
    let mut frames = vec![ber.clone()];
    let plain = format!(r#""rId":1,"disconnect":{{}},"password":"{MARKER}""#);
    for text in [
        format!("{{{request}}}"),
        format!("{{{request},{response}}}"),
        format!("{{{response},{request}}}"),
        format!("{{{response}}}{MARKER}"),
        format!(r#"{{"rId":1,{request}}}"#),
        format!(r#"{{"rId":1,"disconnect":{{}},{request}}}"#),
        format!("{{{plain}}}"),
        format!("{{{request}"),
    ] {
        frames.push(bmq([0x4F, 2, 0x20, 0], text.as_bytes()));
        // In an event of another type, with an unknown encoding, and in place of header fields.
        frames.push(bmq([0x41, 2, 0x20, 0], text.as_bytes()));
        frames.push(bmq([0x4B, 2, 0, 0], text.as_bytes()));
        frames.push(bmq([0x54, 2, 0, 0], text.as_bytes()));
        frames.push(bmq([0x4F, 2, 0xE0, 0], text.as_bytes()));
        frames.push(bmq([0x4F, 20, 0x20, 0], text.as_bytes()));
        frames.push(bmq([0x44, 20, 0, 0], text.as_bytes()));
    }
    for kind in [0x41, 0x45, 0x54] {
        let mut other = ber.clone();
        other[4] = kind;
        frames.push(other);
    }
    frames
}

fn mx_frames() -> Vec<Vec<u8>> {
    let envelope = |command: &str, payload: &str| {
        format!(
            r#"{{"version":1,"type":"COMMAND","command":"{command}","requestId":"r","payload":{payload}}}"#
        )
    };
    let payload = format!(r#"{{"username":"u","password":"{MARKER}"}}"#);
    [
        envelope("AUTH", &payload),
        envelope("auth", &payload),
        envelope("CONNECT", &payload),
        envelope("AUTH", &payload.replace("password", "passwd")),
        envelope("AUTH", &payload.replace("password", r"pass\u0077ord")),
        envelope("CONNECT", &payload.replace("password", r"pass\u0077ord")),
        envelope("AUTH", &payload.replace(',', ", ")),
        envelope("AUTH", &format!(r#"{{"password":"{MARKER}","password":"{MARKER}"}}"#)),
        envelope("AUTH", &format!(r#"{{"username":"u","password":{{"a":"{MARKER}"}}}}"#)),
        envelope("AUTH", &format!(r#"{{"password":"","x":["{MARKER}"]}}"#)),
        envelope("AUTH", &format!(r#"{{}},"password":"{MARKER}""#)),
        envelope("CONNECT", &format!(r#"{{}},"password":"{MARKER}""#)),
        envelope("AUTH", &format!(r#"{{}},"payload":{payload}"#)),
        envelope("AUTH", &format!(r#"{{}},"x":{payload}"#)),
        envelope("AUTH", &payload).replace("\"version\":1,", ""),
        envelope("AUTH", &payload).replace("}}", "}"),
        format!("  {}", envelope("AUTH", &payload)),
        // A frame of another protocol.
        format!("\u{1}\0\0\0\0\u{1}\0\u{1}\u{1}\0\u{10}{MARKER}"),
    ]
    .iter()
    .map(|text| mx(text))
    .collect()
}

/// Returns streams with a frame that contains a credential, between other frames and at the end.
fn streams() -> Vec<(Protocol, Vec<u8>)> {
    let heartbeat = bmq([0x4B, 2, 0, 0], b"")[..8].to_vec();
    let heartbeat = [&[0, 0, 0, 8], &heartbeat[4..]].concat();
    let ping = fila(0x03, 0, 5, b"");
    let event = mx(r#"{"version":1,"type":"EVENT","event":"E","payload":{}}"#);
    let mut streams = Vec::new();
    for (protocol, frames, other) in [
        (Protocol::Fila, fila_frames(), ping),
        (Protocol::Bmq, bmq_frames(), heartbeat),
        (Protocol::Mx, mx_frames(), event),
    ] {
        for frame in frames {
            streams.push((protocol, [&other[..], &frame, &other, &other, &frame, &other].concat()));
        }
    }
    streams
}

/// Returns different options for reading a stream.
fn ways(protocol: Protocol) -> [Options; 4] {
    let mut ways: [Options; 4] = std::array::from_fn(|_| Options::default());
    ways[1].resync = true;
    ways[2].protocol = Some(protocol);
    ways[3].protocol = Some(protocol);
    ways[3].resync = true;
    ways[3].strictness = wirescope::Strictness::Official;
    ways[3].names = true;
    ways
}

/// BlazingMQ's authentication request with the credential, which is repeated to make events of several lengths.
fn authentication(times: usize) -> Vec<u8> {
    let data = hex::encode(MARKER.repeat(times).as_bytes());
    let line = json!({ "protocol": "bmq", "type": "AUTHENTICATION", "message": { "encoding": "BER",
        "control": { "authenticationRequest": { "mechanism": "BASIC", "data": data } } } });
    Encoder::new().encode(line.as_object().unwrap()).unwrap()
}

#[test]
#[ignore = "slow: cargo xtask test --only long"]
fn slow_no_type_of_frame_shows_a_frame_with_a_credential_that_its_length_takes_in() {
    let frames = fila_frames();
    let credentials = [&frames[0], &frames[1], &frames[2], &frames[6]];
    for layout in Layout::ALL {
        let options = || {
            let mut options = Options::default();
            (options.protocol, options.layout) = (Some(Protocol::Fila), Some(*layout));
            options
        };
        for row in layout.opcodes() {
            for inner in credentials {
                for flags in [0, 1] {
                    let bytes =
                        [&fila(row.opcode.0, flags, 7, inner)[..], &fila(row.opcode.0, 0, 7, inner)].concat();
                    check(&output(&bytes, &options()), &format!("{layout} {}", row.name));
                }
            }
        }
    }
    let mut options = Options::default();
    options.protocol = Some(Protocol::Bmq);
    for kind in 0..64 {
        for times in 1..7 {
            let inner = authentication(times);
            for before in [0, 4, 8, 12, 24, 28, 32, 36] {
                let length = u32::try_from(8 + before + inner.len()).unwrap().to_be_bytes();
                let bytes = [&length[..], &[0x40 | kind, 2, 0, 0], &vec![0; before], &inner].concat();
                check(&output(&bytes, &options), &format!("BlazingMQ {kind}, {before} bytes before"));
            }
        }
    }
}

#[test]
fn a_queue_name_that_takes_in_a_frame_with_a_credential_is_hidden() {
    for inner in [&fila_frames()[0], &fila_frames()[2]] {
        let queue = std::str::from_utf8(inner).unwrap();
        for (layout, message) in [
            ("specified", json!({ "queue": queue, "headers": [], "payload": "00", "fairness_key": "" })),
            ("deployed", json!({ "queue": queue, "headers": [], "payload": "00" })),
        ] {
            let mut harmless = message.clone();
            harmless["queue"] = "orders".into();
            let encode = |messages: &[&Value]| {
                let line = json!({ "protocol": "fila", "layout": layout, "opcode": "0x10", "request_id": 7,
                    "message": { "messages": messages } });
                Encoder::new().encode(line.as_object().unwrap()).unwrap()
            };
            let bytes = encode(&[&message]);
            let mut options = Options::default();
            (options.protocol, options.layout) = (Some(Protocol::Fila), Layout::from_name(layout));
            check(&output(&bytes, &options), layout);
            // Statistics search a frame only if one of its queues is new.
            let later = [encode(&[&harmless]), encode(&[&harmless, &message])].concat();
            check(&output(&later, &options), layout);
        }
    }
}

#[test]
fn hides_credentials_in_every_frame() {
    for (index, (protocol, bytes)) in streams().into_iter().enumerate() {
        for options in ways(protocol) {
            check(&output(&bytes, &options), &format!("{protocol} {index} {}", options.resync));
        }
    }
}

#[test]
fn shows_credentials_on_request() {
    for (index, (protocol, bytes)) in streams().into_iter().enumerate() {
        let mut options = Options::default();
        (options.protocol, options.show_secrets) = (Some(protocol), true);
        let text = output(&bytes, &options);
        assert!(!text.contains("redacted"), "{protocol} {index}: {text}");
    }
}

#[test]
#[ignore = "slow: cargo xtask test --only long"]
fn slow_hides_credentials_at_the_start_or_end_of_a_stream() {
    for (index, (protocol, bytes)) in streams().into_iter().enumerate() {
        let [plain, search, named, _] = ways(protocol);
        for at in (index % 11..bytes.len() / 2 + 8).step_by(11) {
            check(&output(&bytes[at..], &search), &format!("{protocol} {index} from {at}"));
            check(&output(&bytes[at..], &named), &format!("{protocol} {index} from {at}, read at once"));
            check(&output(&bytes[at..], &plain), &format!("{protocol} {index} from {at}, recognised"));
            check(&output(&bytes[..at], &named), &format!("{protocol} {index} up to {at}"));
        }
    }
}

/// Returns the events in JSON and in BER that answer an admin command with this text.
fn admin_answers(text: &str) -> [Vec<u8>; 2] {
    ["JSON", "BER"].map(|encoding| {
        let line = json!({ "protocol": "bmq", "type": "CONTROL", "message": { "encoding": encoding,
            "control": { "rId": 1, "adminCommandResponse": { "text": text } } } });
        Encoder::new().encode(line.as_object().unwrap()).unwrap()
    })
}

#[test]
fn escapes_in_an_admin_text_hide_a_credential_and_nothing_else() {
    for (text, is_secret) in [
        (r#"{"pass\u0077ord":"VALUE"}"#, true),
        (r#"{"t\u006Fken":"VALUE"}"#, true),
        (r#"{"secret":"x","pass\u005cu0077ord":"VALUE"}"#, true),
        (r"{\u0022secret\u0022:\u0022VALUE\u0022}", true),
        (r#"{\"secret\":\n\"VALUE\"}"#, true),
        (r"password\t\u003d\rVALUE", true),
        (r"x\nidentity = VALUE", true),
        (r"C:\\tok\u0065n = VALUE", true),
        (r#"{"fr\u0075it":"K\u00f6ln\tVALUE"}"#, false),
        (r"C:\users\u12 VALUE \", false),
        (r#"{\"intVal\": 7\r\n, \"secret\": \"x\", \"key\": \"VALUE\"}"#, false),
    ] {
        let mut text = text.replace("VALUE", MARKER);
        for depth in 0..if is_secret { 11 } else { 4 } {
            for event in admin_answers(&text) {
                let shown = output(&event, &Options::default());
                if is_secret {
                    check(&shown, &format!("depth {depth}"));
                } else {
                    assert!(shown.contains(MARKER), "{shown}");
                }
            }
            text = json!({ "response": text }).to_string();
        }
    }
}

#[test]
fn an_admin_text_with_endless_levels_of_escapes_is_hidden() {
    // Each level resolves only the first escape, so a search of all levels would take quadratic time.
    let text = format!(r"pass\{}u0077ord = {MARKER}", "u005c".repeat(20_000));
    let [_, event] = admin_answers(&text);
    check(&output(&event, &Options::default()), "admin text");
}

#[test]
fn escapes_in_the_names_of_members_reveal_no_credential() {
    let data = base64(MARKER.as_bytes());
    let request = format!(r#"{{"\u0061uthenticationRequest":{{"mechanism":"BASIC","d\u0061ta":"{data}"}}}}"#);
    let admin = format!(r#"{{"rId":1,"\u0061dminCommand":{{"c\u006Fmmand":"token = {MARKER}"}}}}"#);
    let command = |members: &str| {
        mx(&format!(r#"{{"version":1,"type":"COMMAND","requestId":"r",{members}:"{MARKER}"}}}}"#))
    };
    for (protocol, frame) in [
        (Protocol::Bmq, bmq([0x4F, 2, 0x20, 0], request.as_bytes())),
        (Protocol::Bmq, bmq([0x41, 2, 0x20, 0], request.as_bytes())),
        (Protocol::Bmq, bmq([0x41, 2, 0x20, 0], admin.as_bytes())),
        (Protocol::Mx, command(r#""c\u006Fmmand":"\u0041UTH","p\u0061yload":{"key""#)),
        (Protocol::Mx, command(r#""command":"CONNECT","payload":{"passw\u006Frd""#)),
    ] {
        let mut damaged = frame.clone();
        damaged[frame.iter().rposition(|byte| *byte == b'}').unwrap()] = b'!';
        for options in ways(protocol) {
            check(&output(&frame, &options), &frame.escape_ascii().to_string());
            check(&output(&damaged, &options), &damaged.escape_ascii().to_string());
        }
    }
}

/// Returns a capture with the stream in both directions, in segments. The segments in `lost` are left out.
fn capture(bytes: &[u8], size: usize, lost: &[usize]) -> Vec<u8> {
    let mut capture = Capture::new();
    let mut peers = [Peer::client(1, 7), Peer::server(1, 99)];
    for peer in &mut peers {
        capture.push(peer, 0, SYN, &[]);
        peer.begin();
    }
    for (index, part) in bytes.chunks(size).enumerate() {
        if !lost.contains(&index) {
            peers.iter().for_each(|peer| capture.push(peer, index * size, 0, part));
        }
    }
    capture.bytes
}

#[test]
fn hides_binary_credentials() {
    let key = [0x91, 1, 0xFF, 2, 0x80, 3, 0xC1, 4, 0x95, 5, 0xFE, 6];
    let line = json!({ "protocol": "bmq", "type": "AUTHENTICATION", "message": { "encoding": "BER",
        "control": { "authenticationRequest": { "mechanism": "JWT", "data": hex::encode(&key) } } } });
    let event = Encoder::new().encode(line.as_object().unwrap()).unwrap();
    let heartbeat = [0, 0, 0, 8, 0x4B, 2, 0, 0];
    let mut control = event.clone();
    control[4] = 0x41;
    let mut long = heartbeat;
    long[3] += u8::try_from(event.len()).unwrap();
    for bytes in [
        event.clone(),
        event[..event.len() - 6].to_vec(),
        control,
        [&heartbeat[..], &[0, 0, 0, 1], &event, &heartbeat, &event].concat(),
        [&long[..], &event, &heartbeat].concat(),
    ] {
        for options in ways(Protocol::Bmq) {
            let text = output(&bytes, &options).replace(char::is_whitespace, "");
            assert!(!key.windows(4).any(|part| text.contains(&hex::encode(part))), "{text}");
        }
    }
}

#[test]
fn no_command_shows_a_credential() {
    for name in ["fila-bytes-after-handshake", "fila-handshake-after-damage", "bmq-authentication-in-control"]
    {
        let file = testdata().join(format!("hostile/{name}.bin"));
        for command in ["decode --json", "decode --hex", "decode", "explain", "stats", "stats --json"] {
            for resync in [&[][..], &["--resync"]] {
                let mut wirescope = Command::cargo_bin("wirescope").unwrap();
                let output = wirescope.args(command.split(' ')).args(resync).arg(&file).output().unwrap();
                let text = [output.stdout, output.stderr].concat();
                check(&String::from_utf8(text).unwrap(), &format!("{command} {name}"));
            }
        }
        let mut decode = Command::cargo_bin("wirescope").unwrap();
        let lines = decode.args(["decode", "--json"]).arg(&file).output().unwrap().stdout;
        let encoded =
            Command::cargo_bin("wirescope").unwrap().arg("encode").write_stdin(lines).output().unwrap();
        assert_eq!(encoded.status.code(), Some(1), "{name}");
        assert!(
            String::from_utf8(encoded.stderr).unwrap().contains("is redacted; decode with --show-secrets")
        );
    }
}

proptest! {
    /// Overwrites any two bytes, except the types of frames: a frame whose fields are all valid for another
    /// type cannot be recognised.
    #[test]
    #[ignore = "slow: cargo xtask test --only long"]
    fn slow_hides_credentials_in_damaged_streams(
        stream in any::<Index>(),
        damage in proptest::collection::vec((any::<Index>(), any::<u8>()), 1..3),
        way in 0..4_usize,
        size in 1..200_usize,
        lost in proptest::collection::vec(0..12_usize, 0..3),
    ) {
        let has = |bytes: &[u8], name: &[u8]| bytes.windows(name.len()).any(|part| part == name);
        let mut streams = streams();
        streams.retain(|(protocol, bytes)| match protocol {
            Protocol::Mx => has(bytes, b"\"AUTH\"") && has(bytes, b"\"password\""),
            // Any bytes are valid items of an ACK event if the damage makes its header valid.
            Protocol::Bmq => !has(bytes, &[0x45, 2, 0, 0]),
            // A frame inside a part of a continued Enqueue is recognised by its header only.
            _ => !has(bytes, &[0x10, 1, 0, 0, 0, 7]),
        });
        let (protocol, original) = stream.get(&streams);
        let (protocol, mut bytes) = (*protocol, original.clone());
        for (at, value) in damage {
            let at = at.index(bytes.len());
            if !matches!(bytes[at], 0x01 | 0xEC | 0x7F | 0x17 | 0x41 | 0x44 | 0x45 | 0x4B | 0x4F | 0x54) {
                bytes[at] = value;
            }
        }
        // In MessageX, the names of the command and of the member mark a credential. At least one of them
        // must be intact.
        let count = |bytes: &[u8], name: &[u8]| bytes.windows(name.len()).filter(|part| *part == name).count();
        let is_intact = |name: &[u8]| count(&bytes, name) == count(original, name);
        prop_assume!(protocol != Protocol::Mx || is_intact(b"AUTH") || is_intact(b"password"));
        let options = &ways(protocol)[way];
        check(&output(&bytes, options), "stream");
        let mut captured = options.clone();
        captured.ports.push((30114, protocol));
        check(&output(&capture(&bytes, size, &lost), &captured), "capture");
    }
}
