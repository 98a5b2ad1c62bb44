//! `blocking::transfer_through` with `rustls::Stream`.

use std::io::Write;
use std::net::TcpStream;
use std::sync::mpsc::{self, RecvTimeoutError};
use std::thread;
use std::time::{Duration, Instant};

use bmq_codec::session::Wait;
use codec_io::blocking::transfer_through;
use rustls::{ClientConnection, Connection, ServerConnection, Stream};

use crate::sessions::{Client, FLOOD, Server, Side};
use crate::{HOST, configs, sockets};

/// A wait that an idle side does not mind, if both sides share a thread.
const SHORT: Duration = Duration::from_millis(1);

/// An application with its TLS and its socket.
struct Peer<A> {
    application: A,
    tls: Connection,
    socket: TcpStream,
    start: Instant,
}

fn peers(client: Client, server: Server) -> (Peer<Client>, Peer<Server>) {
    let (client_config, server_config) = configs();
    let client_tls = ClientConnection::new(client_config, HOST.try_into().unwrap()).unwrap();
    let server_tls = ServerConnection::new(server_config).unwrap();
    let (near, far) = sockets();
    let start = Instant::now();
    (
        Peer { application: client, tls: client_tls.into(), socket: near, start },
        Peer { application: server, tls: server_tls.into(), socket: far, start },
    )
}

impl<A: Side> Peer<A> {
    /// Runs one turn of the loop, with a `Wait` that `adjust` has changed. Returns false if the connection has ended.
    fn turn(&mut self, adjust: impl FnOnce(&mut Wait<'_>)) -> bool {
        let Some(mut wait) = self.application.connection().wait(self.start.elapsed()).unwrap() else {
            return false;
        };
        adjust(&mut wait);
        if wait.shut_down {
            self.tls.send_close_notify();
        }
        let mut socket = &self.socket;
        let error = match &mut self.tls {
            Connection::Client(tls) => {
                transfer_through(&mut wait, Stream::new(tls, &mut socket), &self.socket, self.start)
            }
            Connection::Server(tls) => {
                transfer_through(&mut wait, Stream::new(tls, &mut socket), &self.socket, self.start)
            }
        };
        assert!(error.is_none(), "{error:?}");
        self.application.take_events();
        true
    }

    fn short_turn(&mut self) {
        assert!(self.turn(|wait| wait.timeout = SHORT));
    }

    /// Writes without reading, until TLS and the socket take nothing more.
    fn saturate(&mut self) {
        let mut unwritten = 0;
        let mut blocked_turns = 0;
        while blocked_turns < 10 {
            assert!(self.turn(|wait| {
                blocked_turns = if wait.write.len() == unwritten { blocked_turns + 1 } else { 0 };
                unwritten = wait.write.len();
                wait.read = &mut [];
                wait.timeout = SHORT;
            }));
        }
        assert!(unwritten > 0, "the socket has buffered the whole flood");
    }
}

#[test]
fn saturated_directions_carry_everything_and_end_cleanly() {
    let (mut client, mut server) = peers(Client::new(1), Server::new());
    while !server.application.can_deliver() {
        client.short_turn();
        server.short_turn();
    }
    client.application.send(FLOOD);
    client.saturate();
    server.application.to_deliver = FLOOD;
    server.application.take_events();
    server.saturate();

    let server = thread::spawn(move || while server.turn(|_| {}) {});
    while client.turn(|_| {}) {}
    assert_eq!((client.application.stored, client.application.received), (1 + FLOOD, FLOOD));
    server.join().unwrap();
}

#[test]
fn results_arrive_while_an_upload_is_blocked() {
    let (mut client, mut server) = peers(Client::new(4), Server::new());
    server.application.holds_answers = true;
    while server.application.unanswered.len() < 4 {
        client.short_turn();
        server.short_turn();
    }
    client.application.send(FLOOD);
    for stored in 1..=4 {
        client.saturate();
        server.application.answer_one();
        assert!(server.turn(|wait| wait.read = &mut []));
        // Without the result, a timer of the session ends this loop with an error.
        while client.application.stored < stored {
            assert!(client.turn(|_| {}));
        }
    }
}

/// Counts the turns of a peer whose TLS waits for the handshake. A slow machine can only lower that number.
fn assert_no_busy_loop(mut peer: Peer<impl Side>) {
    let start = Instant::now();
    let mut turns = 0;
    while start.elapsed() < Duration::from_millis(100) {
        assert!(peer.turn(|wait| wait.timeout = Duration::from_millis(20)));
        turns += 1;
    }
    assert!(peer.tls.is_handshaking());
    assert!(turns <= 100, "{turns} turns in 100 ms");
}

#[test]
fn a_handshake_with_a_silent_peer_does_not_spin() {
    let (client, _silent) = peers(Client::new(0), Server::new());
    assert_no_busy_loop(client);
    let (_silent, server) = peers(Client::new(0), Server::new());
    assert_no_busy_loop(server);
}

#[test]
fn a_record_that_arrives_byte_by_byte_does_not_extend_the_timeout() {
    let (mut client, mut server) = peers(Client::new(1), Server::new());
    while client.application.stored == 0 {
        client.short_turn();
        server.short_turn();
    }
    let mut record = Vec::new();
    client.tls.writer().write_all(&[0; 2000]).unwrap();
    client.tls.write_tls(&mut record).unwrap();

    let (stop, stopped) = mpsc::channel::<()>();
    let sender = thread::spawn(move || {
        let mut rest = &record[..];
        while !rest.is_empty() && stopped.recv_timeout(5 * SHORT) == Err(RecvTimeoutError::Timeout) {
            client.socket.write_all(&rest[..1]).unwrap();
            rest = &rest[1..];
        }
        rest.len()
    });
    for _ in 0..5 {
        assert!(server.turn(|wait| wait.timeout = Duration::from_millis(100)));
    }
    drop(stop);
    assert!(sender.join().unwrap() > 0, "a turn has waited for the whole record");
}
