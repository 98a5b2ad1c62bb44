//! The arguments and signals of the program.

use std::io::{BufRead, BufReader, Read, Write};
use std::process::{Command, Stdio};

use crate::common::{Broker, hello};

fn command(args: &[&str]) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_mini-broker"));
    command.args(args);
    command
}

#[test]
fn each_flag_alone_prints_an_address_that_answers_its_protocol() {
    for (args, protocol) in [
        (&["--bmq", "127.0.0.1:0"][..], "bmq"),
        (&["--fila", "127.0.0.1:0"], "fila"),
        (&["--mx", "127.0.0.1:0"], "mx"),
        (&["--bmq=127.0.0.1:0"], "bmq"),
    ] {
        let broker = Broker::run(command(args), 1);
        let mut stream = broker.connect(protocol);
        stream.write_all(&hello(protocol)).unwrap();
        assert!(stream.read(&mut [0; 64]).unwrap() > 0, "{args:?}");
    }
}

#[test]
fn prints_the_addresses_in_the_order_of_the_arguments() {
    let args = ["--mx=127.0.0.1:0", "--bmq=127.0.0.1:0", "--mx=127.0.0.1:0"];
    let mut process = command(&args).stdout(Stdio::piped()).spawn().unwrap();
    let lines: Vec<_> =
        BufReader::new(process.stdout.take().unwrap()).lines().take(3).map(Result::unwrap).collect();
    process.kill().unwrap();
    process.wait().unwrap();
    assert_eq!(Vec::from_iter(lines.iter().filter_map(|line| line.split(' ').next())), ["mx", "bmq", "mx"]);
}

#[test]
fn prints_its_help_and_its_version() {
    for (flag, expected) in [("--help", "--bmq"), ("-h", "--bmq"), ("--version", env!("CARGO_PKG_VERSION"))] {
        let output = command(&[flag]).output().unwrap();
        assert!(
            output.status.success() && String::from_utf8_lossy(&output.stdout).contains(expected),
            "{flag}"
        );
    }
}

#[test]
fn fails_without_an_address() {
    for args in [&[][..], &["--"], &["--bmq"]] {
        let output = command(args).output().unwrap();
        assert!(
            !output.status.success() && String::from_utf8_lossy(&output.stderr).contains("--bmq"),
            "{args:?}"
        );
    }
}

/// Without a handler, the signal would be the exit status, and process 1 of a container would go on.
#[cfg(unix)]
#[test]
fn handles_the_signals_that_end_it() {
    for signal in ["TERM", "INT"] {
        let mut process = command(&["--mx", "127.0.0.1:0"]).stdout(Stdio::piped()).spawn().unwrap();
        BufReader::new(process.stdout.take().unwrap()).lines().next().unwrap().unwrap();
        Command::new("sh").args(["-c", &format!("kill -s {signal} {}", process.id())]).status().unwrap();
        assert_eq!(process.wait().unwrap().code(), Some(0), "{signal}");
    }
}

/// A test harness may keep the log's pipe open, and read it only after the end.
#[cfg(unix)]
#[test]
fn ends_at_a_signal_while_its_log_is_full() {
    use std::net::TcpStream;
    use std::os::fd::OwnedFd;
    use std::os::unix::net::UnixStream;

    let (_unread, mut log) = UnixStream::pair().unwrap();
    log.set_nonblocking(true).unwrap();
    while log.write(&[0; 64]).is_ok() {}
    log.set_nonblocking(false).unwrap();
    let mut command = command(&["--mx", "127.0.0.1:0"]);
    let mut process = command.stdout(Stdio::piped()).stderr(OwnedFd::from(log)).spawn().unwrap();
    let line = BufReader::new(process.stdout.take().unwrap()).lines().next().unwrap().unwrap();
    // The broker closes this connection, and then logs why.
    let mut stream = TcpStream::connect(line.rsplit(' ').next().unwrap()).unwrap();
    stream.write_all(b"GET / HTTP/1.1\r\n\r\n").unwrap();
    stream.shutdown(std::net::Shutdown::Write).unwrap();
    _ = stream.read_to_end(&mut Vec::new());
    Command::new("sh").args(["-c", &format!("kill {}", process.id())]).status().unwrap();
    assert_eq!(process.wait().unwrap().code(), Some(0));
}
