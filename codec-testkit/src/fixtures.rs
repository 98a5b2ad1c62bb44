//! Reads the fixtures of the workspace.

mod outside;

pub use outside::outside;

use std::fs;
use std::path::{Path, PathBuf};

/// Returns the path of `testdata`.
#[must_use]
pub fn testdata() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../testdata")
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
