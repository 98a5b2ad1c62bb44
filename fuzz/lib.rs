//! The common part of all fuzz targets.

use std::path::Path;

/// Makes a fuzz target of an oracle.
#[macro_export]
macro_rules! target {
    ($oracle:path) => {
        codec_testkit::count_allocations!();
        libfuzzer_sys::fuzz_target!(init: $crate::seed(env!("CARGO_BIN_NAME")), |data: &[u8]| $oracle(data));
    };
}

/// Fills the corpus that cargo-fuzz uses by default. libFuzzer reads it afterwards.
pub fn seed(target: &str) {
    let corpus = Path::new(env!("CARGO_MANIFEST_DIR")).join("corpus");
    // A target also runs on a machine without the repository.
    if corpus.is_dir() {
        codec_testkit::seeds::write(target, &corpus).expect("cannot write the seeds");
    }
}
