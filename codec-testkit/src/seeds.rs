//! Seeds for fuzzing and for the tests of the oracles.

use crate::fila::vectors;
use crate::fixtures::{bins, testdata};
use crate::generate::bmq::samples;
use crate::mx::captures;
use crate::oracle::stream;
use crate::simulation::stranger;
use arbitrary::Unstructured;
use bmq_codec::compression::Deflater;
use fila_codec::Layout;
use fila_codec::message::{Delivery, MessageType};
use fila_codec::shape::Style;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

/// The name and the bytes of a seed.
pub type Seed = (String, Vec<u8>);

/// The maximum length of a fixture. With longer ones, libFuzzer would make all its inputs as long.
const MAX_SEED: u64 = 16 << 10;

/// Ways to split a stream: into single bytes, small chunks and large chunks, each with every way of passing
/// them on.
const CUTS: [[u8; stream::CUTS]; 3] = [
    [2, 6, 4, 5, 6, 4, 5, 6, 4, 5, 6, 4, 5, 6, 4, 5],
    [1, 30, 50, 13, 44, 61, 90, 29, 30, 50, 13, 44, 61, 90, 29, 30],
    [3, 250, 251, 249, 248, 7, 250, 251, 249, 248, 7, 250, 251, 249, 248, 7],
];

/// Returns the seeds for a fuzz target.
///
/// # Errors
/// Returns an error if a fixture cannot be read.
pub fn of_target(target: &str) -> io::Result<Vec<Seed>> {
    let protocol = target.split('_').next().unwrap_or(target);
    let mut seeds = match target {
        "bmq_expression" => expressions(),
        "bmq_inflate" => zlib_streams(),
        "bridge_readers" => bridge_inputs()?,
        "connection" => numbered((0..60).map(crate::simulation::connection::script)),
        "session_bytes" => strangers()?,
        #[cfg(feature = "inspector")]
        "wirescope_ledger" => captures_to_merge(),
        "wirescope_filter" => filters(),
        "wirescope_stats" => streams()?,
        "bmq_control_json" => [of_protocol(protocol)?, escapes()].concat(),
        "mx_inspect" => [of_protocol(protocol)?, deep_values()].concat(),
        "fila_stream" => {
            [of_protocol(protocol)?, aborted_operations()].concat().iter().flat_map(cut).collect()
        }
        _ if target.ends_with("_stream") => of_protocol(protocol)?.iter().flat_map(cut).collect(),
        "fila_roundtrip" => [of_protocol(protocol)?, vectors::recorded(), fila_json()].concat(),
        _ if protocol == "fila" => [of_protocol(protocol)?, vectors::recorded()].concat(),
        _ => of_protocol(protocol)?,
    };
    if target.ends_with("_decode") {
        // The time of plain decoding depends only on the length.
        seeds.retain(|(_, bytes)| bytes.len() <= 512);
    } else if target.ends_with("_inspect") {
        let plain = kept(&format!("{protocol}_decode"), usize::MAX);
        seeds.extend(plain.into_iter().map(|(name, bytes)| (format!("decode-{name}"), bytes)));
    }
    seeds.extend(kept(target, usize::MAX));
    Ok(seeds)
}

/// Writes the seeds of a target to its folder in `corpus`, and reports that on standard error. Returns their number.
///
/// # Errors
/// Returns an error if a file cannot be read or written.
pub fn write(target: &str, corpus: &Path) -> io::Result<usize> {
    let (folder, seeds) = (corpus.join(target), of_target(target)?);
    eprintln!("writing {} seeds to {}", seeds.len(), folder.display());
    fs::create_dir_all(&folder)?;
    seeds.iter().try_for_each(|(name, bytes)| fs::write(folder.join(name), bytes))?;
    Ok(seeds.len())
}

/// Returns up to `most` inputs that fuzzing found and that reach additional code, in the order of their file.
pub fn kept(target: &str, most: usize) -> Vec<Seed> {
    // A new target has none yet.
    if !testdata().join(format!("fuzz/{target}.txt")).is_file() {
        return Vec::new();
    }
    (1..).map(|number| format!("kept-{number}")).zip(crate::fixtures::kept(target)).take(most).collect()
}

/// Returns subscription expressions with every operator between every kind of operand, and queue URIs.
fn expressions() -> Vec<Seed> {
    let operators = "|| && == != < <= > >= + - * / %".split(' ');
    let texts = operators.flat_map(|operator| {
        [
            format!("a {operator} b.c_1"),
            format!("(-9223372036854775808 {operator} -a) > 7"),
            format!(r#"!exists(a) || a {operator} "e\"é""#),
            format!("true {operator} ~a && b != false"),
        ]
    });
    let uris = ["bmq://d/q", "bmq://my.domain.~tier-1/queue_1?id=app"].map(String::from);
    numbered(texts.chain(uris).map(String::into_bytes))
}

/// Gives inputs their numbers as names.
fn numbered(inputs: impl IntoIterator<Item = Vec<u8>>) -> Vec<Seed> {
    inputs.into_iter().enumerate().map(|(index, input)| (format!("built-{index}"), input)).collect()
}

/// Returns the insides of JSON strings with escapes: surrogates in pairs, alone and in the wrong order. Each is also in a message.
fn escapes() -> Vec<Seed> {
    let insides = [
        r"\ud83d\ude00",
        r"a\uD800\uDC00\uDBFF\uDFFF",
        r"\ud83d",
        r"\ude00\ud83d",
        r"\ud83d\u00",
        r"\u00e9\b\f\/",
    ];
    let texts =
        insides.map(|inside| [inside.into(), format!(r#"{{"adminCommand":{{"command":"{inside}"}}}}"#)]);
    numbered(texts.into_iter().flatten().map(String::into_bytes))
}

/// Returns frames with a very deep value inside other containers, after strings that contain brackets. The last is not JSON.
fn deep_values() -> Vec<Seed> {
    let texts = [r#"{"a":{"[\"":[{},"}"],"b":[@,1],"c":2}}"#, r#"[[[],{"{":@}],[0]]"#, r#"{"a":[[@]}]"#];
    numbered(texts.map(|text| crate::mx::frame(text.replace('@', crate::oracle::mx::DEEP).as_bytes())))
}

/// Returns continued operations of Fila that an `Error` frame aborts: with their last frame after it, and without.
fn aborted_operations() -> Vec<Seed> {
    let first = "00000008 14 01 00000007 0000";
    let other = "00000008 14 01 00000008 0000";
    let error = "0000000b fe 00 00000007 ff 0000 0000";
    let last = "00000008 14 00 00000007 0000";
    let streams = [[first, error, last, first, last], [first, other, error, error, first]];
    numbered(streams.map(|frames| crate::fixtures::hex(&frames.concat())))
}

/// Returns zlib streams with each kind of block.
fn zlib_streams() -> Vec<Seed> {
    let texts = [&b"hello"[..], &[b'x'; 1500], &crate::mx::SAMPLES.concat().into_bytes()];
    let whole = [0, 1, 9].into_iter().flat_map(|level| {
        texts.map(|text| {
            let mut stream = vec![0];
            Deflater::new(level).deflate(text, &mut stream);
            stream
        })
    });
    // A stored block, and then one of an unknown type.
    let corrupt = b"\0\x78\x01\0\x05\0\xFA\xFFhello\x07".to_vec();
    numbered(whole.chain([corrupt]))
}

/// Returns inputs for each reader of the bridge, after the byte that chooses it.
fn bridge_inputs() -> io::Result<Vec<Seed>> {
    const TEXTS: [(u8, &str); 13] = [
        (
            0,
            r#"{"Messages":[{"MessageId":"m","ReceiptHandle":"r","Body":"","MD5OfBody":"d41d8cd98f00b204e9800998ecf8427e",
            "Attributes":{"SentTimestamp":"1","MessageGroupId":"g"},"MessageAttributes":{"a":{"DataType":"Number",
            "StringValue":"1"},"b":{"DataType":"Binary","BinaryValue":"AA=="}}},{"Attributes":{"ApproximateReceiveCount":"3"}}]}"#,
        ),
        (
            0,
            r#"{"Messages":[{"Body":"{\"Type\":\"Notification\",\"TopicArn\":\"t\",\"Subject\":\"s\",\"Message\":\"m\",\"MessageAttributes\":{\"a\":{\"Type\":\"Binary\",\"Value\":\"AA==\"}}}"},
            {"Body":"x","MD5OfMessageAttributes":"0"}]}"#,
        ),
        (1, r#"{"MessageId":"m","SequenceNumber":"1","MD5OfMessageBody":"0","MD5OfMessageAttributes":"0"}"#),
        (
            1,
            r#"{"Successful":[{"Id":"0","MessageId":"m"}],"Failed":[{"Id":"1","Code":"c","SenderFault":true}]}"#,
        ),
        (1, r#"{"__type":"com.amazonaws.sqs#QueueDoesNotExist","message":"m"}"#),
        (
            2,
            r#"{"messageId":"m","queueName":"q","deliveryCount":2,"createdAt":"2026-03-01T12:00:00Z","body":"AA==",
            "headers":{"gobridge.payload-encoding":"base64","gobridge.subject":"s","x-bridge.a":1,"b":1.5,"c":null}}"#,
        ),
        (2, r#"{"body":[1],"headers":{"gobridge.message-id":"i","a":"\ud800","b":true,"c":{}}}"#),
        (5, "wss://user@[::1]:8443/a%2Fb/é?c=d"),
        (5, "MQTT://Broker"),
        (5, "amqp:resource-limit-exceeded"),
        (5, "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"),
        (5, "x/{a}/{c}/{b}"),
        (5, "2024-02-29T23:59:59.125+01:30"),
    ];
    let texts = TEXTS.map(|(reader, text)| (reader, text.as_bytes().to_vec()));
    let pushes = of_protocol("bmq")?
        .into_iter()
        .filter(|(_, event)| event.len() < 2000 && event.get(4) == Some(&0x44));
    let deliveries =
        of_protocol("fila")?.into_iter().filter(|(_, frame)| frame.get(4) == Some(&Delivery::OPCODE.0));
    let inputs = texts
        .into_iter()
        .chain(pushes.map(|(_, event)| (3, event)))
        .chain(deliveries.filter_map(|(_, frame)| Some((4, frame.get(10..)?.to_vec()))));
    Ok(numbered(inputs.map(|(reader, bytes)| [vec![reader], bytes].concat())))
}

/// Returns each recorded conversation for the side that received it, and other frames for both sides after the login.
fn strangers() -> io::Result<Vec<Seed>> {
    let mut inputs = Vec::new();
    for (protocol, recorded) in [("bmq", Vec::new()), ("fila", vectors::recorded()), ("mx", Vec::new())] {
        for (name, frames) in [of_protocol(protocol)?, recorded].concat() {
            let input = |is_client, is_logged_in| stranger::input(protocol, is_client, is_logged_in, &frames);
            match name.split('.').nth(1) {
                _ if frames.len() > 3000 => {}
                Some("c2b" | "c2s") => inputs.push(input(false, false)),
                Some("b2c" | "s2c") => inputs.push(input(true, false)),
                _ => inputs.extend([input(false, true), input(true, true)]),
            }
        }
    }
    Ok(numbered(inputs))
}

/// Returns a frame of each message of Fila whose body is replaced by its JSON text.
fn fila_json() -> Vec<Seed> {
    numbered(Layout::ALL.iter().flat_map(|layout| layout.opcodes()).filter_map(|row| {
        let mut body = Vec::new();
        row.shape.generate(&mut Unstructured::new(&[1; 100]), &mut body).ok()?;
        let json = serde_json::to_vec(&row.shape.json(&body, Style { secrets: true, names: true })).ok()?;
        Some(crate::oracle::fila::frame(row.opcode, &json))
    }))
}

/// Returns captures of whole sessions: each alone, and together with the next one.
#[cfg(feature = "inspector")]
fn captures_to_merge() -> Vec<Seed> {
    let files: Vec<_> = files(&["operators", "partial"]).into_iter().map(|(_, bytes)| bytes).collect();
    let pairs = files.windows(2).map(|pair| pair.join(crate::oracle::ledger::SEPARATOR));
    numbered(files.iter().cloned().chain(pairs).map(|bytes| [vec![99], bytes].concat()))
}

/// Returns filters that use the whole grammar.
fn filters() -> Vec<Seed> {
    const FILTERS: [&str; 8] = [
        "payload contains \"x\"",
        "message.messages[].payload = 0xdeadbeef",
        ".type != PUT and not (queueId = 3 or rId >= -1.5e3)",
        "flags = ACK_REQUESTED or \"a \\u{e9}\\n\"[0].b exists",
        "uri starts with bmq://d/q and guid ends with 0x01",
        "error.reason matches \"^bad_(value|length)$\"",
        "a < 18446744073709551615 and b > -9223372036854775808",
        "x = null or y == true or z <= false",
    ];
    numbered(FILTERS.map(Vec::from))
}

/// Returns streams of all protocols, captures and hex dumps, each after the bytes that choose how it is read
/// and split.
fn streams() -> io::Result<Vec<Seed>> {
    /// The options for a raw stream, and for one direction of a connection.
    const RAW: u8 = 4;
    const DIRECTION: u8 = 8;
    let mut streams = Vec::new();
    for (choice, protocol) in (0u8..).zip(["bmq", "fila", "mx"]) {
        for (name, bytes) in of_protocol(protocol)? {
            streams
                .push((format!("{protocol}-{name}"), [&[choice | RAW | DIRECTION, 99], &bytes[..]].concat()));
        }
    }
    for (name, bytes) in of_protocol("wirescope")? {
        let [_, cut, bytes @ ..] = &bytes[..] else { continue };
        streams.push((format!("input-{name}"), [&[3, *cut], bytes].concat()));
    }
    Ok(streams)
}

/// Returns the seeds of a protocol: frames and streams.
///
/// # Errors
/// Returns an error if a fixture cannot be read.
pub fn of_protocol(protocol: &str) -> io::Result<Vec<Seed>> {
    let mut seeds = built(protocol);
    for path in fixtures(protocol) {
        if fs::metadata(&path)?.len() <= MAX_SEED {
            let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
            seeds.push((name, fs::read(&path)?));
        }
    }
    Ok(seeds)
}

/// Returns the binary files in `testdata/<protocol>`, if that folder exists.
pub fn fixtures(protocol: &str) -> Vec<PathBuf> {
    let folder = testdata().join(protocol);
    if folder.is_dir() { bins(&folder) } else { Vec::new() }
}

/// Returns a frame of every type. For Fila, returns the test vectors.
fn built(protocol: &str) -> Vec<Seed> {
    match protocol {
        "bmq" => samples().into_iter().map(|(name, bytes)| (format!("built-{name}"), bytes)).collect(),
        // The names of the vectors contain slashes.
        "fila" => vectors::all_bytes()
            .into_iter()
            .filter(|(_, bytes)| bytes.len() as u64 <= MAX_SEED)
            .map(|(name, bytes)| (name.replace('/', "-"), bytes))
            .collect(),
        "bridge" => bridge(),
        "mx" => mx(),
        "wirescope" => inputs(),
        _ => Vec::new(),
    }
}

/// Returns AMQP messages and MQTT packets. They are also input for the bridge's mappings.
fn bridge() -> Vec<Seed> {
    let seeds = [
        (
            "amqp-full",
            "005370c00803414070 0000afc8 005371c10602a301785201 005372c10100 005373c0190ca1016d4040a101734040404040 \
             83000000000000000140 43 005374c10c04a10161a10162a1016e55ff 005375a00378797a 005375a000 005378c10502a3016840",
        ),
        (
            "amqp-values",
            "005377c04409 e007020053095001 02 c105 02a3016b45 00a301645301 7300 01f30d 8200000000000000 00 94 \
             02020202020202020202020202020202 5601 f00000000600000001 5601 40",
        ),
        ("amqp-sequence", "00a317616d71703a616d71702d73657175656e63653a6c697374c004025205 42 00537645"),
        (
            "amqp-symbols",
            "00a310616d71703a6865616465723a6c697374d00000000600000001 5601 00800000000000000075b00000000178",
        ),
        ("mqtt-known", "321f0001740001180200000000 0900020 0ff 2600016b000131 2600016b000132 78"),
        (
            "mqtt-full",
            "3d3b0004c3a52f62ffff320101 02ffffffff 03000163 08000172 090000 0b01 0bffffff7f 0b8001 230007 \
             2600000000 2600016200013126000161000132",
        ),
        ("mqtt-alias", "30070000 03 230001 78"),
    ];
    seeds.into_iter().map(|(name, text)| (format!("built-{name}"), crate::fixtures::hex(text))).collect()
}

/// Returns the valid and invalid frames of the test vectors.
fn mx() -> Vec<Seed> {
    let good = captures::good().into_iter().map(|case| (case.name, case.frame));
    let bad = captures::bad().into_iter().map(|case| (case.name, case.bytes));
    let short = |(_, bytes): &Seed| bytes.len() as u64 <= MAX_SEED;
    // The scanner has another way to remember more than 128 levels.
    let deep = format!("{}0{}", r#"{"a":["#.repeat(70), "]}".repeat(70));
    good.chain(bad)
        .chain([("deep".into(), crate::mx::frame(deep.as_bytes()))])
        .filter(short)
        .map(|(name, bytes)| (format!("built-{}", name.replace('/', "-")), bytes))
        .collect()
}

/// Returns captures and hex dumps, each after the bytes that choose how it is read.
fn inputs() -> Vec<Seed> {
    let files = files(&["pcap", "hexdump", "everyday"]);
    files.into_iter().map(|(name, bytes)| (name, [vec![0, 6], bytes].concat())).collect()
}

/// Returns the short files in folders of `testdata`, sorted by name.
fn files(folders: &[&str]) -> Vec<Seed> {
    let files =
        folders.iter().filter_map(|folder| fs::read_dir(testdata().join(folder)).ok()).flatten().flatten();
    let mut seeds: Vec<_> = files
        .filter(|file| file.metadata().is_ok_and(|meta| meta.is_file() && meta.len() <= MAX_SEED))
        .filter_map(|file| {
            let bytes = fs::read(file.path()).ok()?;
            Some((file.file_name().to_string_lossy().into_owned(), bytes))
        })
        .collect();
    seeds.sort();
    seeds
}

/// Returns the stream with each of the ways to split it.
fn cut((name, bytes): &Seed) -> Vec<Seed> {
    CUTS.iter()
        .enumerate()
        .map(|(index, cuts)| (format!("{name}-{index}"), [bytes, &cuts[..]].concat()))
        .collect()
}
