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
        Self::start_with_log(Stdio::null())
    }

    /// Starts a broker with `log` as its standard error.
    pub fn start_with_log(log: Stdio) -> Self {
        let mut command = Command::new(env!("CARGO_BIN_EXE_mini-broker"));
        for protocol in PROTOCOLS {
            command.args([&format!("--{protocol}"), "127.0.0.1:0"]);
        }
        Self::run_with_log(command, PROTOCOLS.len(), log)
    }

    /// Runs a program that prints its addresses, one on each of `listeners` lines.
    pub fn run(command: Command, listeners: usize) -> Self {
        Self::run_with_log(command, listeners, Stdio::null())
    }

    fn run_with_log(mut command: Command, listeners: usize, log: Stdio) -> Self {
        let mut process = command.stdout(Stdio::piped()).stderr(log).spawn().unwrap();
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

    /// Waits until a program that prints no address listens for BlazingMQ on `address`.
    pub fn wait_for_bmq(mut process: Child, address: SocketAddr) -> Self {
        while TcpStream::connect(address).is_err() {
            assert_eq!(process.try_wait().unwrap(), None, "the broker has ended");
            std::thread::sleep(Duration::from_millis(10));
        }
        Self { host: Host::Process(process), addresses: HashMap::from([("bmq".to_owned(), address)]) }
    }

    /// Starts a broker inside this process, whose connections a test can cut.
    pub fn embedded() -> Self {
        let broker = MiniBroker::start().unwrap();
        let addresses = [broker.bmq_address(), broker.fila_address(), broker.mx_address()];
        let addresses = PROTOCOLS.map(String::from).into_iter().zip(addresses).collect();
        Self { host: Host::Embedded(broker), addresses }
    }

    pub fn control(&self) -> &MiniBroker {
        let Host::Embedded(broker) = &self.host else { panic!("only an embedded broker has troubles") };
        broker
    }

    pub fn cut_connections(&self) {
        self.control().cut_connections();
    }

    pub fn address(&self, protocol: &str) -> SocketAddr {
        self.addresses[protocol]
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
pub fn drive<S: Session, T>(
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
        let len = match stream.read(S::space(&mut input)) {
            // The end of another test's process can interrupt a read that has a timeout.
            Err(error) if error.kind() == std::io::ErrorKind::Interrupted => continue,
            result => result.unwrap(),
        };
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
