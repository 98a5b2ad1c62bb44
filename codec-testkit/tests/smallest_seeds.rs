//! Runs every oracle with its smallest seeds. This is the fastest check of everything, and the one that
//! Miri runs.

use codec_testkit::fixtures::hex;
use codec_testkit::{mx, oracle, seeds};

/// An `Enqueue` of Fila with headers.
const ENQUEUE: &str = "00000035 10 00 00000006 00000001 0006 6f7264657273 0004 00016b000131 00016a000178 \
     00016b000132 00016b000131 00000001 00 00000000";

/// Returns valid input for a target. Most of the smallest seeds end before their first field.
fn valid(target: &str) -> Vec<u8> {
    let mut bytes = match target.split('_').next() {
        // A PUT event with one message.
        Some("bmq") => hex("00000034 42020000 1000000b 00000009 00000000 00000001 000000000000000000000000 \
             9a71bb4c 00000000 68656c6c6f 030303"),
        Some("fila") => hex(ENQUEUE),
        Some("mx") => mx::frame(
            br#"{"version":1,"type":"COMMAND","command":"ACK","requestId":"r-1","payload":{"a":[1,"\u00e9"]}}"#,
        ),
        _ if target == "bridge_mqtt_publish" => hex("320d 000174 0001 05 0200000009 7879"),
        Some("bridge") => hex("005370c00803414070 0000afc8 005375a00378797a"),
        _ if target == "wirescope_filter" => b"queue = orders and payload contains \"1\"".to_vec(),
        // The first two bytes choose how it is read.
        _ => [&[1, 6][..], &hex(ENQUEUE)].concat(),
    };
    if target.ends_with("_stream") {
        // These choose the chunks.
        bytes.extend([6; oracle::stream::CUTS]);
    }
    bytes
}

#[test]
fn the_smallest_seeds_pass() {
    for (target, oracle) in oracle::ALL {
        // Even their shortest inputs are long work for Miri.
        if cfg!(miri) && ["session_bytes", "wirescope_ledger"].contains(target) {
            continue;
        }
        let mut seeds = if cfg!(miri) {
            // Miri is slow: a few seeds take as long as thousands do without it.
            seeds::kept(target, 2)
        } else {
            let mut seeds = seeds::of_target(target).unwrap();
            seeds.sort_by_key(|(_, bytes)| bytes.len());
            seeds.truncate(100);
            seeds
        };
        assert!(!seeds.is_empty(), "{target}");
        // Miri takes minutes for some of the other targets.
        if !cfg!(miri) || target.ends_with("_inspect") {
            seeds.push(("valid".to_owned(), valid(target)));
        }
        for (name, bytes) in seeds {
            println!("{target} {name}, {} bytes", bytes.len());
            oracle(&bytes);
        }
    }
}
