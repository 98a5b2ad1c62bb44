//! Messages per second and memory per idle connection, compared with an echo server in the same run.
//!
//! `cargo bench -p mini-broker [-- TEXT]` prints the tables whose titles contain the text.

#[path = "../tests/common/mod.rs"]
mod common;

use std::cell::Cell;
use std::io::{Read, Write};
use std::process::Command;
use std::time::Instant;

use bmq_codec::schema::QueueFlags;
use common::{Broker, PROTOCOLS, bmq, fila, hello, mx};
use fila_codec::message::{Consume, Enqueue, EnqueueMessage};
use mx_codec::json::{Object, Raw};
use mx_codec::payload::{self, Bind, ExchangeDeclare, Publish, QueueDeclare};

/// The payload of each message, which is also valid JSON.
const PAYLOAD: &[u8] = &{
    let mut text = [b'x'; 100];
    (text[0], text[99]) = (b'"', b'"');
    text
};
const CONNECTIONS: usize = 1000;

fn main() {
    if std::env::args().nth(1).as_deref() == Some("echo") {
        return echo();
    }
    let mut echo = Command::new(std::env::current_exe().unwrap());
    echo.arg("echo");
    let (echo, broker) = (Broker::run(echo, 1), Broker::start());
    // The number of rounds, and of turns in each. The fastest round is shown. `cargo test` only checks that everything runs.
    let is_bench = std::env::args().any(|argument| argument == "--bench");
    let (rounds, turns) = if is_bench { (10, 1000) } else { (1, 10) };
    let filter = std::env::args().skip(1).find(|argument| !argument.starts_with('-')).unwrap_or_default();

    for (at_once, protocols) in [(100, &["echo", "bmq", "fila"][..]), (1, &["echo", "bmq", "fila", "mx"])] {
        let title =
            format!("mini-broker: round trips of {} bytes each second, {at_once} at a time", PAYLOAD.len());
        if !title.contains(&filter) {
            continue;
        }
        let mut best = vec![0f64; protocols.len()];
        // They take turns, so that other programs slow down all of them.
        for _ in 0..rounds {
            for (protocol, best) in protocols.iter().zip(&mut best) {
                let count = turns * at_once;
                let start = Instant::now();
                match *protocol {
                    "echo" => echo_messages(&echo, at_once, count),
                    "bmq" => bmq_messages(&broker, at_once, count),
                    "fila" => fila_messages(&broker, at_once, count),
                    _ => mx_messages(&broker, count),
                }
                *best = best.max(count as f64 / start.elapsed().as_secs_f64());
            }
        }
        println!("{title}");
        for (protocol, rate) in protocols.iter().zip(&best) {
            println!("{protocol:>6} {rate:>9.0}  {:.2} of echo", rate / best[0]);
        }
    }
    let title = format!("mini-broker: memory for each of {CONNECTIONS} idle connections");
    // The figure comes from `/proc`.
    if !cfg!(target_os = "linux") || !title.contains(&filter) {
        return;
    }
    println!("{title}");
    let floor = memory(&echo, "echo", b"hello");
    println!("{:>6} {floor:>5.1} KiB", "echo");
    for protocol in PROTOCOLS {
        // Each with a new broker, as memory is used again.
        let memory = memory(&Broker::start(), protocol, &hello(protocol));
        println!("{protocol:>6} {memory:>5.1} KiB  {:.1} times echo", memory / floor);
    }
}

/// Sends back what it receives.
#[tokio::main]
async fn echo() {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    println!("echo listening on {}", listener.local_addr().unwrap());
    loop {
        let (mut stream, _) = listener.accept().await.unwrap();
        stream.set_nodelay(true).unwrap();
        tokio::spawn(async move {
            let (mut from, mut to) = stream.split();
            tokio::io::copy(&mut from, &mut to).await
        });
    }
}

fn echo_messages(server: &Broker, at_once: usize, count: usize) {
    let mut stream = server.connect("echo");
    let (sent, mut received) = (PAYLOAD.repeat(at_once), vec![0; PAYLOAD.len() * at_once]);
    for _ in 0..count / at_once {
        stream.write_all(&sent).unwrap();
        stream.read_exact(&mut received).unwrap();
    }
}

fn bmq_messages(broker: &Broker, at_once: usize, count: usize) {
    let queue = Cell::new(None);
    let put = |output: &mut bmq_codec::session::client::Output| {
        (0..at_once).for_each(|_| _ = output.put(queue.get().unwrap(), &[], PAYLOAD).unwrap());
    };
    let mut received = 0;
    let start = |output: &mut _, handle| {
        queue.set(Some(handle));
        put(output);
    };
    bmq::run(broker, "bmq", QueueFlags::READ | QueueFlags::WRITE, start, |output, event| {
        let bmq_codec::session::client::ClientEvent::Delivered(unconfirmed, _) = event else { return None };
        output.confirm(unconfirmed);
        received += 1;
        if received < count && received % at_once == 0 {
            put(output);
        }
        (received == count).then_some(())
    });
}

fn fila_messages(broker: &Broker, at_once: usize, count: usize) {
    let enqueue = |output: &mut fila_codec::session::client::Output| {
        let message = EnqueueMessage { queue: "fila".into(), payload: PAYLOAD.into(), ..Default::default() };
        (0..at_once).for_each(|_| _ = output.send(&Enqueue { messages: [message][..].into() }).unwrap());
    };
    let mut received = 0;
    let start = |output: &mut fila_codec::session::client::Output| {
        output.send(&Consume { queue: "fila".into(), credit: 1000, ..Default::default() }).unwrap();
        enqueue(output);
    };
    fila::run(broker, start, |output, event| {
        let fila_codec::session::client::ClientEvent::Delivered(unsettled, _) = event else { return None };
        output.ack(unsettled);
        received += 1;
        if received < count && received % at_once == 0 {
            enqueue(output);
        }
        (received == count).then_some(())
    });
}

/// One at a time, as consumers get them.
fn mx_messages(broker: &Broker, count: usize) {
    let publish = |output: &mut mx_codec::session::client::Output| {
        let message = Raw::new(str::from_utf8(PAYLOAD).unwrap()).unwrap();
        let publish =
            Publish { exchange_name: "e".into(), routing_key: "".into(), message, headers: Object::EMPTY };
        output.send(&publish).unwrap();
    };
    let mut received = 0;
    let start = |output: &mut mx_codec::session::client::Output| {
        let (exchange_name, queue_name) = ("e".into(), "mx".into());
        output
            .send(&ExchangeDeclare { name: exchange_name, r#type: "fanout".into(), durable: None })
            .unwrap();
        output.send(&QueueDeclare { name: queue_name, ..Default::default() }).unwrap();
        output
            .send(&Bind { exchange_name, queue_name, routing_key: "".into(), arguments: Object::EMPTY })
            .unwrap();
        output.send(&payload::Consume { queue_name }).unwrap();
        publish(output);
    };
    mx::run(broker, start, |output, event| {
        let mx_codec::session::client::ClientEvent::Delivered(unsettled, _) = event else { return None };
        output.ack(unsettled);
        received += 1;
        if received < count {
            publish(output);
        }
        (received == count).then_some(())
    });
}

/// Returns how many KiB an idle connection needs.
fn memory(server: &Broker, protocol: &str, hello: &[u8]) -> f64 {
    let connect = |_| {
        let mut stream = server.connect(protocol);
        stream.write_all(hello).unwrap();
        assert!(stream.read(&mut [0; 4096]).unwrap() > 0);
        stream
    };
    let _first = connect(0);
    let before = server.memory().expect("/proc says how much memory a process uses");
    let _streams: Vec<_> = (0..CONNECTIONS).map(connect).collect();
    (server.memory().unwrap() - before) as f64 / CONNECTIONS as f64
}
