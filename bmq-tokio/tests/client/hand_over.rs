//! The end of a client on a real socket that has stopped moving. Only Linux and Android keep its send buffer short.
#![cfg(any(target_os = "android", target_os = "linux"))]

use std::io::{self, Read};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::sync::mpsc::{Sender, channel};
use std::thread;

use bmq_tokio::{Client, Options, State};

use crate::process::{arguments, run_again};
use crate::scripted::{A, Fault, SECOND};
use crate::threads::{block_until, broker, without_tokio};

/// Starts a relay that passes the login and the start of a message on, and the rest only when the sender is dropped.
fn pausing_relay(broker: &str) -> (String, Sender<()>) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap().to_string();
    let broker = TcpStream::connect(broker).unwrap();
    let (pause, paused) = channel();
    thread::spawn(move || {
        let (client, _) = listener.accept().unwrap();
        thread::scope(|scope| {
            scope.spawn(|| io::copy(&mut &broker, &mut &client));
            io::copy(&mut (&client).take(10_000), &mut &broker).unwrap();
            let _ = paused.recv();
            let _ = io::copy(&mut &client, &mut &broker);
        });
    });
    (address, pause)
}

/// Runs a program that posts two long messages, ends its client and exits during the relay's pause. Both must arrive.
/// Returns the program's standard error.
fn assert_arrives_after_the_exit(options: Options, end: fn(&Client)) -> String {
    if let Some((address, uri)) = arguments() {
        let client = without_tokio(options.connect(address)).unwrap();
        let producer = without_tokio(client.producer(&uri)).unwrap();
        drop(producer.try_post(&[], vec![7; 600_000]).unwrap());
        // The second message belongs to a later write.
        block_until(|| client.fill().unsent_bytes == 0);
        drop(producer.try_post(&[], vec![8; 100_000]).unwrap());
        drop(producer);
        end(&client);
        drop(client);
        std::process::exit(0);
    }
    let (_runtime, broker, address) = broker();
    // Any byte for the closed socket would reset the connection.
    broker.change(|state| state.heartbeat_interval = Some(SECOND * 3600));
    broker.fail(A, Fault::Swallows);
    let (address, pause) = pausing_relay(&address);
    let errors = String::from_utf8(run_again(&address, A).stderr).unwrap();
    drop(pause);
    block_until(|| broker.state().queue(A).stored.len() == 2);
    errors
}

#[test]
fn long_messages_arrive_after_the_exit_although_the_last_drop_has_given_up() {
    let errors = assert_arrives_after_the_exit(Options::new(), |_| {});
    assert!(errors.contains("unfinished work: 2 sends"), "{errors}");
}

#[test]
fn long_messages_arrive_after_the_exit_although_the_close_timeout_has_ended_the_drop() {
    let errors = assert_arrives_after_the_exit(Options::new().close_timeout(SECOND * 9 / 5), |_| {});
    assert!(errors.contains("unfinished work: 2 sends"), "{errors}");
}

#[test]
fn long_messages_arrive_after_the_exit_although_a_drain_has_given_up() {
    let drain = |client: &Client| assert!(without_tokio(client.drain()).is_err());
    assert_arrives_after_the_exit(Options::new().close_timeout(SECOND), drain);
}

#[test]
fn long_messages_arrive_after_the_exit_although_a_close_has_given_up() {
    let close = |client: &Client| assert!(without_tokio(client.close()).is_err());
    assert_arrives_after_the_exit(Options::new().close_timeout(SECOND), close);
}

#[test]
#[allow(unsafe_code, reason = "the standard library cannot restore a signal")]
fn a_hand_over_to_a_connection_that_was_reset_raises_no_signal() {
    if let Some((address, uri)) = arguments() {
        // SAFETY: The default action needs no handler.
        unsafe { libc::signal(libc::SIGPIPE, libc::SIG_DFL) };
        let client = without_tokio(Options::new().connect(address)).unwrap();
        drop(without_tokio(client.producer(&uri)).unwrap().try_post(&[], vec![7; 6 << 20]).unwrap());
        assert!(without_tokio(client.close()).is_err());
        std::process::exit(0);
    }
    let (_runtime, _broker, address) = broker();
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let relay = listener.local_addr().unwrap().to_string();
    thread::spawn(move || {
        let (client, _) = listener.accept().unwrap();
        let broker = TcpStream::connect(address).unwrap();
        thread::scope(|scope| {
            scope.spawn(|| io::copy(&mut &broker, &mut &client));
            io::copy(&mut (&client).take(10_000), &mut &broker).unwrap();
            thread::sleep(SECOND / 2);
            // This ends the other copy. Closing the socket with unread bytes then resets it.
            broker.shutdown(Shutdown::Both).unwrap();
        });
    });
    run_again(&relay, A);
}

#[test]
fn the_last_drop_does_not_wait_for_more_than_the_system_takes_and_the_client_continues() {
    let (_runtime, broker, address) = broker();
    broker.change(|state| state.heartbeat_interval = Some(SECOND * 3600));
    let (address, pause) = pausing_relay(&address);
    let client = without_tokio(Options::new().close_timeout(SECOND * 120).connect(address)).unwrap();
    let producer = without_tokio(client.producer(A)).unwrap();
    let payloads = ["a", "b", "c"].map(|text| text.repeat(6 << 20));
    for payload in &payloads {
        drop(producer.try_post(&[], payload.clone()).unwrap());
    }
    let state = client.state();
    drop((client, producer));
    assert!(matches!(*state.borrow(), State::Connected), "the drop has waited for the end of the connection");

    drop(pause);
    block_until(|| matches!(*state.borrow(), State::Closed(_)));
    assert!(broker.state().queue(A).payloads() == payloads);
    assert_eq!(broker.state().connections.len(), 1);
}
