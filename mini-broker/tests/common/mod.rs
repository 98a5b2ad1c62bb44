//! A running mini-broker, and clients for it.
#![allow(dead_code, reason = "each test program uses a part of this")]

pub mod bmq;
pub mod fila;
pub mod mx;

use std::collections::HashMap;
use std::fs;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use bmq_codec::session::client::Settings as BmqSettings;
use codec_common::session::Session;
use mini_broker::MiniBroker;

pub const PROTOCOLS: [&str; 3] = ["bmq", "fila", "mx"];

/// A broker that listens for all protocols, until it is dropped.
pub struct Broker {
    host: Host,
    addresses: HashMap<String, SocketAddr>,
}

enum Host {
    Process(Child),
    Embedded(MiniBroker),
}

impl Broker {
    pub fn start() -> Self {
        let mut command = Command::new(env!("CARGO_BIN_EXE_mini-broker"));
        for protocol in PROTOCOLS {
            command.args([&format!("--{protocol}"), "127.0.0.1:0"]);
        }
        Self::run(command, PROTOCOLS.len())
    }

    /// Runs a program that prints its addresses, one on each of `listeners` lines.
    pub fn run(mut command: Command, listeners: usize) -> Self {
        let mut process = command.stdout(Stdio::piped()).stderr(Stdio::null()).spawn().unwrap();
        let lines = BufReader::new(process.stdout.take().unwrap()).lines().take(listeners);
        let addresses = lines
            .map(|line| {
                let line = line.unwrap();
                let (protocol, address) = line.split_once(" listening on ").unwrap();
                (protocol.to_owned(), address.parse().unwrap())
            })
            .collect();
        Self { host: Host::Process(process), addresses }
    }

    /// Starts a broker inside this process, whose connections a test can cut.
    pub fn embedded() -> Self {
        let broker = MiniBroker::start().unwrap();
        let addresses = [broker.bmq_address(), broker.fila_address(), broker.mx_address()];
        let addresses = PROTOCOLS.map(String::from).into_iter().zip(addresses).collect();
        Self { host: Host::Embedded(broker), addresses }
    }

    pub fn cut_connections(&self) {
        let Host::Embedded(broker) = &self.host else { panic!("only an embedded broker can cut") };
        broker.cut_connections();
    }

    /// Connects to the listener of a protocol.
    pub fn connect(&self, protocol: &str) -> TcpStream {
        let stream = TcpStream::connect(self.addresses[protocol]).unwrap();
        stream.set_nodelay(true).unwrap();
        stream.set_read_timeout(Some(Duration::from_secs(20))).unwrap();
        stream.set_write_timeout(Some(Duration::from_secs(1))).unwrap();
        stream
    }

    /// Returns the memory that the broker uses, in KiB, or `None` if the system does not report it.
    pub fn memory(&self) -> Option<usize> {
        let Host::Process(process) = &self.host else { return None };
        let status = fs::read_to_string(format!("/proc/{}/status", process.id())).ok()?;
        let line = status.lines().find(|line| line.starts_with("VmRSS:"))?;
        line.split_whitespace().nth(1)?.parse().ok()
    }
}

/// Passes all events of a client to `take` until it returns something.
fn drive<S: Session, T>(
    mut stream: TcpStream,
    began: Instant,
    mut input: S::Input,
    mut output: S,
    mut take: impl FnMut(&mut S, S::Event<'_>) -> Option<T>,
) -> T {
    let mut result = None;
    let mut unsent = Vec::new();
    loop {
        unsent.clear();
        output.transmit_into(&mut unsent);
        stream.write_all(&unsent).unwrap();
        if let Some(result) = result {
            return result;
        }
        let len = stream.read(S::space(&mut input)).unwrap();
        assert!(len > 0, "the broker closed the connection");
        output.received(&mut input, len, began.elapsed());
        while result.is_none()
            && let Some(event) = output.next(&mut input).unwrap()
        {
            result = take(&mut output, event);
        }
    }
}

/// The first message of a client. The broker answers it.
pub fn hello(protocol: &str) -> Vec<u8> {
    let now = Duration::ZERO;
    match protocol {
        "bmq" => bmq_codec::session::client::connect(BmqSettings::new([1; 6]), now).1.transmit(),
        "fila" => fila_codec::session::client::connect(Default::default(), now).1.transmit(),
        "mx" => mx_codec::session::client::connect(Default::default(), now).1.transmit(),
        other => panic!("unknown protocol {other}"),
    }
}

impl Drop for Broker {
    fn drop(&mut self) {
        if let Host::Process(process) = &mut self.host {
            let _ = process.kill();
            let _ = process.wait();
        }
    }
}
