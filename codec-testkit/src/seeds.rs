//! Seeds for fuzzing and for the tests of the oracles.

use crate::fila::vectors;
use crate::fixtures::{bins, testdata};
use crate::generate::bmq::samples;
use crate::mx::captures;
use crate::oracle::stream;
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
        "wirescope_filter" => filters(),
        "wirescope_stats" => streams()?,
        _ if target.ends_with("_stream") => of_protocol(protocol)?.iter().flat_map(cut).collect(),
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

/// Returns up to `most` inputs that fuzzing found and that reach additional code, the shortest ones first.
pub fn kept(target: &str, most: usize) -> Vec<Seed> {
    // A new target has none yet.
    if !testdata().join(format!("fuzz/{target}.txt")).is_file() {
        return Vec::new();
    }
    (1..).map(|number| format!("kept-{number}")).zip(crate::fixtures::kept(target)).take(most).collect()
}

/// Returns subscription expressions with every operator between every kind of operand.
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
    texts.enumerate().map(|(index, text)| (format!("expression-{index}"), text.into_bytes())).collect()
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
    let seed = |(index, text): (usize, &&str)| (format!("filter-{index}"), text.as_bytes().to_vec());
    FILTERS.iter().enumerate().map(seed).collect()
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
    good.chain(bad)
        .filter(short)
        .map(|(name, bytes)| (format!("built-{}", name.replace('/', "-")), bytes))
        .collect()
}

/// Returns captures and hex dumps, each after the bytes that choose how it is read.
fn inputs() -> Vec<Seed> {
    let folders = ["pcap", "hexdump", "everyday"].map(|name| testdata().join(name));
    let files = folders.iter().filter_map(|folder| fs::read_dir(folder).ok()).flatten().flatten();
    let mut seeds: Vec<_> = files
        .filter(|file| file.metadata().is_ok_and(|meta| meta.is_file() && meta.len() <= MAX_SEED))
        .filter_map(|file| {
            let bytes = fs::read(file.path()).ok()?;
            Some((file.file_name().to_string_lossy().into_owned(), [&[0, 6], &bytes[..]].concat()))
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
