//! Replays the kept inputs of a session's fuzz target. The tests of each codec include this file.

use base64::prelude::{BASE64_STANDARD, Engine as _};

pub(crate) fn replay(target: &str, run: fn(&[u8])) {
    let path = format!("{}/../testdata/fuzz/{target}.txt", env!("CARGO_MANIFEST_DIR"));
    let inputs = std::fs::read_to_string(&path).unwrap();
    assert!(!inputs.is_empty(), "{path} has no inputs");
    for (number, line) in (1..).zip(inputs.lines()) {
        println!("{path}:{number}");
        run(&BASE64_STANDARD.decode(line).unwrap());
    }
}
