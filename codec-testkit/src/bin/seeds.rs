//! Writes seeds for fuzzing, made from the fixtures and from one event of every type. `cargo run -p
//! codec-testkit --features oracles --bin seeds -- fuzz/corpus` writes them to
//! `fuzz/corpus/<target>/<name>`.

use codec_testkit::oracle;
use codec_testkit::seeds;
use std::path::Path;
use std::process::ExitCode;
use std::{env, io};

fn main() -> ExitCode {
    let Some(folder) = env::args_os().nth(1) else {
        eprintln!("usage: seeds FOLDER");
        return ExitCode::from(2);
    };
    match write_all(Path::new(&folder)) {
        Ok(count) => {
            println!("{count} seeds");
            ExitCode::SUCCESS
        }
        Err(error) => {
            eprintln!("{}: {error}", Path::new(&folder).display());
            ExitCode::FAILURE
        }
    }
}

fn write_all(folder: &Path) -> io::Result<usize> {
    oracle::ALL.iter().map(|(target, _)| seeds::write(target, folder)).sum()
}
