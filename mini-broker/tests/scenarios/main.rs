//! Our BlazingMQ client with a broker, over TCP.
//!
//! Each test starts a mini-broker, unless `BMQ_BROKER` contains the address of another broker:
//!
//! ```sh
//! BMQ_BROKER=tcp://localhost:30114 cargo test -p mini-broker --test scenarios
//! ```
//!
//! That broker needs the three test domains below, and must accept clients without credentials.

#[path = "../common/mod.rs"]
mod common;

mod client;

mod check;
mod closing;
mod messages;
mod recovery;
mod routing;

use std::env;
use std::net::TcpStream;

use uuid::Uuid;

// The official configurations for a single node and for a cluster both contain these domains.
const PRIORITY: &str = "bmq.test.persistent.priority";
/// Its applications are `foo`, `bar` and `baz`.
const FANOUT: &str = "bmq.test.persistent.fanout";
const BROADCAST: &str = "bmq.test.mem.broadcast";

/// A queue with a fresh name, and its broker.
struct Queue {
    broker: Broker,
    uri: String,
}

enum Broker {
    Mini(common::Broker),
    At(String),
}

impl Queue {
    fn new(domain: &str) -> Self {
        let broker = match env::var_os("BMQ_BROKER") {
            Some(address) => Broker::At(address.to_string_lossy().trim_start_matches("tcp://").to_owned()),
            None => Broker::Mini(common::Broker::start()),
        };
        Self { broker, uri: format!("bmq://{domain}/scenario-{}", Uuid::new_v4().simple()) }
    }
}

impl Broker {
    fn connect(&self) -> TcpStream {
        let stream = match self {
            Self::Mini(broker) => broker.connect("bmq"),
            Self::At(address) => TcpStream::connect(address).unwrap_or_else(|error| {
                panic!(
                    "cannot connect to `{address}`: {error}; BMQ_BROKER must be host:port or tcp://host:port"
                )
            }),
        };
        stream.set_nodelay(true).unwrap();
        stream
    }
}
