//! A program that cannot start says why, and obeys a signal.

use std::io::Read;
use std::net::TcpListener;

use mini_broker::MiniBroker;

use crate::relay::relay;
use crate::{FILA_SERVICE, FILA_WORKER, MX_SERVICE, MX_WORKER, Program, RETRYING, SERVICE};

#[test]
fn a_program_without_a_broker_says_why_it_waits_and_stops_cleanly() {
    for path in [SERVICE, RETRYING, MX_WORKER, FILA_WORKER, MX_SERVICE, FILA_SERVICE] {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let program = Program::start(path, listener.local_addr().unwrap(), &["127.0.0.1:0"]);
        // This socket keeps the port from other tests.
        let (socket, _) = listener.accept().unwrap();
        drop(listener);
        socket.shutdown(std::net::Shutdown::Both).unwrap();
        program.wait_for_log("refused");
        program.stop();
    }
}

#[test]
fn a_signal_ends_the_wait_for_a_login() {
    for path in [SERVICE, RETRYING, MX_WORKER, FILA_WORKER, MX_SERVICE, FILA_SERVICE] {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let program = Program::start(path, listener.local_addr().unwrap(), &["127.0.0.1:0"]);
        let (mut socket, _) = listener.accept().unwrap();
        socket.read_exact(&mut [0]).unwrap();
        if [MX_SERVICE, FILA_SERVICE].contains(&path) {
            program.line();
        }
        assert!(!program.stop_and_read_log().contains("does not respond"), "{path}");
    }
}

#[test]
fn a_signal_ends_the_wait_for_a_first_open() {
    // The worker first opens the queue of its dead letters.
    for (path, silent_open) in [(SERVICE, 1), (RETRYING, 1), (RETRYING, 2)] {
        let broker = MiniBroker::start().unwrap();
        let (silence, has_begun) = std::sync::mpsc::channel();
        let mut opens = 0;
        let requests = move |bytes: &mut Vec<u8>| {
            opens += usize::from(bytes.windows(7).any(|word| word == b"/orders"));
            if opens >= silent_open {
                bytes.clear();
                _ = silence.send(());
            }
        };
        let program = Program::start(path, relay(broker.bmq_address(), requests, |_| {}), &["127.0.0.1:0"]);
        program.wait_for_log("opening the queue");
        has_begun.recv_timeout(crate::PATIENCE).unwrap();
        // A close would fail, because the broker does not answer it.
        assert_eq!(program.stop(), "");
    }
}
