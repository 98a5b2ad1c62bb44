//! The flags of all releases keep working.

use std::io::{Read, Write};
use std::process::Command;

use crate::common::{Broker, hello};

fn command(args: &[&str]) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_mini-broker"));
    command.args(args);
    command
}

#[test]
fn each_flag_alone_prints_an_address_that_answers_its_protocol() {
    for (flag, protocol) in [("--bmq", "bmq"), ("--fila", "fila"), ("--mx", "mx")] {
        let broker = Broker::run(command(&[flag, "127.0.0.1:0"]), 1);
        let mut stream = broker.connect(protocol);
        stream.write_all(&hello(protocol)).unwrap();
        assert!(stream.read(&mut [0; 64]).unwrap() > 0, "{flag}");
    }
}

#[test]
fn help_is_printed() {
    for flag in ["--help", "-h"] {
        let output = command(&[flag]).output().unwrap();
        assert!(
            output.status.success() && String::from_utf8_lossy(&output.stdout).contains("--bmq"),
            "{flag}"
        );
    }
}
