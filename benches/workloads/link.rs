//! A client and a server that talk in memory, with the stopwatch on one of them.

use crate::Table;
pub(crate) use crate::driver::{Driver, driven};
use crate::meter::{Meter, Work};
use std::cell::{LazyCell, RefCell};
use std::collections::VecDeque;
use std::rc::Rc;
use std::time::Duration;

pub const NOW: Duration = Duration::from_secs(1);
pub const CLIENT: usize = 0;
pub const SERVER: usize = 1;
pub const SIDES: [&str; 2] = ["client", "server"];
/// By the side that starts them.
pub const FLOWS: [&str; 2] = ["produce+ack", "deliver+confirm"];
/// Each flow, with each timed side.
pub const CASES: [(usize, usize); 4] =
    [(CLIENT, CLIENT), (CLIENT, SERVER), (SERVER, CLIENT), (SERVER, SERVER)];

/// One end of a connection.
pub trait Side {
    /// Sends messages: a client produces, a server delivers.
    fn send(&mut self, count: usize, payload: &Payload);
    /// Does one read, and answers all events. Returns the number of messages and acknowledgements in them.
    fn read(&mut self, bytes: &mut &[u8]) -> usize;
    /// Replaces `wire`, which the peer has read, with the bytes to send.
    fn transmit(&mut self, wire: &mut Vec<u8>);
    /// Lets a second pass, if the side keeps memory for that long.
    fn rest(&mut self) {}
    /// See [`Driver::copy_writes`].
    fn copy_writes(&mut self, _uses_connection: bool) {}
}

/// All protocols carry the same payload: a JSON object.
pub type Payload = mx_codec::json::Raw<'static>;

pub fn payload(len: usize) -> Payload {
    let mut text = String::from(r#"{"order":81234,"lines":["#);
    let lines = (0..len / 100).map(|n| format!(r#"{{"sku":"A-{n}","count":2,"price":19.95}}"#));
    text += &lines.collect::<Vec<_>>().join(",");
    text += r#"],"note":""#;
    text.extend("leave it at the door ".chars().cycle().take(len - text.len() - 2));
    Payload::new((text + "\"}").leak()).unwrap()
}

/// Replaces the system call `read`.
#[inline]
pub fn fill(space: &mut [u8], bytes: &mut &[u8]) -> usize {
    std::io::Read::read(bytes, space).unwrap()
}

macro_rules! bare_transmit {
    () => {
        fn transmit(&mut self, wire: &mut Vec<u8>) {
            wire.clear();
            std::mem::swap(wire, &mut self.out);
        }
    };
}
pub(crate) use bare_transmit;

/// Makes a server answer `.0` requests late.
pub struct Backlog<T>(pub usize, pub VecDeque<T>);

impl<T> Backlog<T> {
    #[inline]
    pub fn pass(&mut self, request: T) -> Option<T> {
        if self.0 == 0 {
            return Some(request);
        }
        self.1.push_back(request);
        if self.1.len() > self.0 { self.1.pop_front() } else { None }
    }
}

fn read_all(side: &mut dyn Side, mut bytes: &[u8]) -> usize {
    let mut events = 0;
    while !bytes.is_empty() {
        events += side.read(&mut bytes);
    }
    events
}

/// Lets both sides talk until they are silent, and times the client.
pub fn settle(client: &mut dyn Side, server: &mut dyn Side, meter: &mut Meter) {
    let (mut up, mut down) = (Vec::new(), Vec::new());
    loop {
        meter.time(&mut || {
            read_all(client, &down);
            client.transmit(&mut up);
        });
        if up.is_empty() {
            return;
        }
        read_all(server, &up);
        server.transmit(&mut down);
    }
}

pub type Pair = [Box<dyn Side>; 2];
type Lanes = RefCell<Vec<(Pair, [Vec<u8>; 2])>>;

/// Equal connections that take each step together, so that one reading of the clock covers many messages.
#[derive(Clone)]
pub struct Link(Rc<LazyCell<Lanes, Box<dyn FnOnce() -> Lanes>>>);

impl Link {
    pub fn new(lanes: usize, pair: impl Fn() -> Pair + 'static) -> Self {
        let make = move || RefCell::new((0..lanes).map(|_| (pair(), Default::default())).collect());
        Self(Rc::new(LazyCell::new(Box::new(make))))
    }

    /// `starter` sends a batch, and the sides take turns until all is answered.
    pub fn work(&self, starter: usize, timed: usize, batch: usize, len: usize) -> Work {
        let link = self.clone();
        // A row that does not run must not change the state of the allocator.
        let payload = LazyCell::new(move || payload(len));
        Box::new(move |meter| {
            let mut lanes = link.0.borrow_mut();
            let payload = *payload;
            let messages = batch * lanes.len();
            for step in 0.. {
                let (side, mut events) = ((starter + step) % 2, 0);
                let mut turn = || {
                    for (pair, wires) in lanes.iter_mut() {
                        match step {
                            0 => pair[side].send(batch, &payload),
                            _ => events += read_all(&mut *pair[side], &wires[1 - side]),
                        }
                        pair[side].transmit(&mut wires[side]);
                    }
                };
                if side == timed {
                    meter.time(&mut turn)
                } else {
                    turn()
                }
                assert!(
                    !matches!(step, 1 | 2) || events == messages,
                    "{events} of {messages} in step {step}"
                );
                if step >= 2 && lanes[0].1[side].is_empty() {
                    break;
                }
            }
            meter.units += messages;
        })
    }
}

/// Compares a session with the bare codec.
pub fn sessions(table: &mut Table, name: &str, ours: fn() -> Pair, bare: fn() -> Pair) {
    for (flow, side) in CASES {
        let shapes = [(1, 100, "100 B"), (1, 1024, "1 KiB"), (100, 100, "100 B"), (100, 1024, "1 KiB")];
        for (batch, len, size) in shapes {
            let lanes = if batch == 1 { 6 } else { 1 };
            let [ours, bare] = [ours, bare].map(|pair| Link::new(lanes, pair).work(flow, side, batch, len));
            let name =
                format!("session {name} {} {}, {batch} × {size} : bare codec", SIDES[side], FLOWS[flow]);
            table.time(&name, ours, bare);
        }
    }
    for (flow, side) in CASES {
        let [with, without] = [true, false].map(|uses_connection| {
            let pair = move || {
                let mut pair = ours();
                pair[side].copy_writes(uses_connection);
                pair
            };
            Link::new(1, pair).work(flow, side, 100, 100)
        });
        let name =
            format!("session {name} {} {}, 100 × 100 B, Connection : without", SIDES[side], FLOWS[flow]);
        table.time(&name, with, without);
    }
    crate::long::rows(table, name, ours, bare);
}

/// Returns the memory that a client keeps after it has received a payload of `len` bytes.
pub fn kept_after([mut client, mut server]: Pair, len: usize) -> u64 {
    let mut wire = Vec::new();
    server.send(1, &payload(len));
    server.transmit(&mut wire);
    assert_eq!(read_all(&mut *client, &wire), 1);
    client.transmit(&mut Vec::new());
    client.rest();
    codec_testkit::alloc_count::owned_by(client)
}
