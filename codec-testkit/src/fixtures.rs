//! Reads the fixtures of the workspace.

use base64::prelude::{BASE64_STANDARD, Engine as _};
use std::fs;
use std::io::{BufRead as _, BufReader};
use std::path::{Path, PathBuf};

/// Returns the path of `testdata`.
#[must_use]
pub fn testdata() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../testdata")
}

/// Returns a subfolder of `BROKER_CODECS_CAPTURES`, which contains data of other projects. Tests that call this
/// are ignored, and their names start with `outside_`.
///
/// # Panics
/// Panics if the folder does not exist.
#[must_use]
pub fn outside(name: &str) -> PathBuf {
    let root = std::env::var_os("BROKER_CODECS_CAPTURES");
    let folder =
        PathBuf::from(root.expect("BROKER_CODECS_CAPTURES is not set; see testdata/README.md")).join(name);
    assert!(folder.is_dir(), "{} does not exist", folder.display());
    folder
}

/// Reads a file.
///
/// # Panics
/// Panics with the path if the file cannot be read.
#[must_use]
pub fn read(path: &Path) -> Vec<u8> {
    fs::read(path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

/// Reads a file in `testdata`.
///
/// # Panics
/// Panics with the path if the file cannot be read.
#[must_use]
pub fn read_testdata(name: &str) -> Vec<u8> {
    read(&testdata().join(name))
}

/// Returns the values of a file of JSON lines in `testdata`.
///
/// # Panics
/// Panics if the file cannot be read, or a line is not JSON.
#[must_use]
pub fn json_lines(name: &str) -> Vec<serde_json::Value> {
    let text = String::from_utf8(read_testdata(name)).expect("text");
    text.lines().map(|line| serde_json::from_str(line).expect("JSON")).collect()
}

/// Returns the inputs that fuzzing found for a target and that reach additional code, in the order of their file.
///
/// # Panics
/// Panics if the file of the target cannot be read, or a line is not Base64.
pub fn kept(target: &str) -> impl Iterator<Item = Vec<u8>> + use<> {
    let path = testdata().join(format!("fuzz/{target}.txt"));
    let file = fs::File::open(&path).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
    // Miri needs only the first lines, and is too slow to read the rest.
    BufReader::new(file).lines().map(|line| BASE64_STANDARD.decode(line.expect("text")).expect("Base64"))
}

/// Returns the `.bin` files of a folder and its subfolders, sorted by path.
///
/// # Panics
/// Panics if the folder cannot be read.
#[must_use]
pub fn bins(folder: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(folder).unwrap_or_else(|error| panic!("{}: {error}", folder.display()));
    let mut paths: Vec<_> = entries
        .flat_map(|entry| {
            let path = entry.unwrap_or_else(|error| panic!("{}: {error}", folder.display())).path();
            if path.is_dir() { bins(&path) } else { vec![path] }
        })
        .filter(|path| path.extension().is_some_and(|extension| extension == "bin"))
        .collect();
    paths.sort();
    paths
}

/// Converts hexadecimal text to bytes. Whitespace is ignored.
///
/// # Panics
/// Panics if the text is not hexadecimal.
#[must_use]
pub fn hex(text: &str) -> Vec<u8> {
    let digits: Vec<_> = text.bytes().filter(|byte| !byte.is_ascii_whitespace()).collect();
    assert!(digits.len().is_multiple_of(2), "odd number of digits");
    let byte = |pair: &[u8]| {
        let pair = std::str::from_utf8(pair).unwrap_or_default();
        u8::from_str_radix(pair, 16).unwrap_or_else(|error| panic!("{pair:?}: {error}"))
    };
    digits.chunks(2).map(byte).collect()
}

/// Returns bytes as lowercase hexadecimal text.
#[must_use]
pub fn to_hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}
