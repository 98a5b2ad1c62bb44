//! The broker works whether or not anybody reads its output.

use std::io::{self, Read, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::process::{Command, Stdio};
use std::time::Duration;

use bmq_codec::schema::QueueFlags;
use bmq_codec::session::client::{ClientEvent, Output};
use bmq_codec::{NewProperty, PropertyValue};

use crate::common::{Broker, bmq, mx};

fn program() -> Command {
    Command::new(env!("CARGO_BIN_EXE_mini-broker"))
}

/// Returns the writing end of a pipe whose reader has left.
fn closed_pipe() -> Stdio {
    let (reader, mut writer) = io::pipe().unwrap();
    drop(reader);
    // A process that another test is just starting has a copy of the reader for a moment.
    while writer.write_all(&[0; 4096]).is_ok() {}
    writer.into()
}

/// Returns an address without a listener, for a broker that cannot print the port that it would choose.
fn reserve_address() -> SocketAddr {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap();
    // The side that closes first stays in TIME_WAIT. A server can still bind that port,
    // but Linux does not give it to other tests that ask for port 0.
    let mut client = TcpStream::connect(address).unwrap();
    drop(listener.accept().unwrap());
    assert_eq!(client.read(&mut [0]).unwrap(), 0);
    drop(listener);
    // A process that another test is just starting has a copy of the listener for a moment.
    while TcpStream::connect(address).is_ok() {
        std::thread::sleep(Duration::from_millis(10));
    }
    address
}

/// Passes a message with a binary property to MessageX. The broker logs that it leaves the property out.
fn deliver_with_a_logged_line(broker: &Broker) {
    let properties = [NewProperty::new("signature", PropertyValue::Binary(b"\xFF"))];
    let put = |output: &mut Output, handle| _ = output.put(handle, &properties, b"job").unwrap();
    bmq::run(broker, "jobs", QueueFlags::WRITE, put, |_, event| {
        matches!(event, ClientEvent::Ack(_)).then_some(())
    });
    let message = mx::consume(broker, "jobs");
    assert_eq!(message["body"], "job");
    assert_eq!(message["deliveryCount"], 1);
}

#[test]
fn starts_and_delivers_with_a_closed_standard_output() {
    let address = reserve_address();
    let process = program().args(["--bmq", &address.to_string()]).stdout(closed_pipe()).spawn().unwrap();
    let broker = Broker::wait_for_bmq(process, address);
    bmq::produce(&broker, "jobs", b"job");
    assert_eq!(bmq::consume(&broker, "jobs").payload, b"job");
}

#[test]
fn delivers_with_a_closed_standard_error() {
    deliver_with_a_logged_line(&Broker::start_with_log(closed_pipe()));
}

#[test]
fn closed_pipes_do_not_change_the_exit_status() {
    for (args, expected) in
        [(&["--help"][..], 0), (&["--wrong"], 2), (&["--bmq", "127.0.0.1:0", "--mx", "wrong"], 1)]
    {
        let status = program().args(args).stdout(closed_pipe()).stderr(closed_pipe()).status().unwrap();
        assert_eq!(status.code(), Some(expected), "{args:?}");
    }
}

#[test]
fn logs_to_an_open_standard_error() {
    let (mut reader, writer) = io::pipe().unwrap();
    deliver_with_a_logged_line(&Broker::start_with_log(writer.into()));
    let mut log = String::new();
    reader.read_to_string(&mut log).unwrap();
    assert!(log.contains("left out") && log.contains("signature"), "{log}");
}

#[test]
fn an_embedded_broker_delivers_a_message_that_it_logs() {
    deliver_with_a_logged_line(&Broker::embedded());
}

#[test]
fn the_test_harness_captures_the_log_of_an_embedded_broker() {
    let mut command = Command::new(std::env::current_exe().unwrap());
    command.args(["--exact", "output::an_embedded_broker_delivers_a_message_that_it_logs", "--show-output"]);
    let output = command.env_remove("RUST_TEST_NOCAPTURE").output().unwrap();
    // The harness prints what it has captured to standard output.
    assert!(output.status.success(), "{output:?}");
    assert!(String::from_utf8_lossy(&output.stdout).contains("left out"), "{output:?}");
    assert!(!String::from_utf8_lossy(&output.stderr).contains("left out"), "{output:?}");
}
