//! The CPU time of a client for one message that is sent, acknowledged, delivered and confirmed.
//!
//! `PEERS_PYTHON` names a Python with the package `blazingmq`, which adds the official client.

use std::io::{Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::process::Command;
use std::time::Instant;

use bmq_codec::schema::QueueFlags;
use bmq_codec::session::client::{ClientEvent, Settings, connect};
use cpu_time::ThreadTime;
use mini_broker::MiniBroker;

type Result<T> = std::result::Result<T, Box<dyn std::error::Error>>;

const URI: &str = "bmq://bmq.test.mem.priority/load";
const PAYLOAD: &[u8] = &[b'1'; 100];
const IN_FLIGHT: usize = 100;

/// Runs a number of batches, and returns the seconds of CPU time.
type Run = fn(SocketAddr, usize) -> Result<f64>;

fn main() -> Result<()> {
    // `cargo test` only checks that everything runs.
    let (rounds, batches) =
        if std::env::args().any(|argument| argument == "--bench") { (20, 50) } else { (1, 2) };
    let mut clients: Vec<(&str, Run, f64)> =
        vec![("bmq-tokio", tokio, f64::MAX), ("bare session", bare, f64::MAX)];
    match std::env::var_os("PEERS_PYTHON") {
        Some(_) => clients.push(("official Python client", python, f64::MAX)),
        None => println!("left out: the official Python client, because PEERS_PYTHON is not set"),
    }
    for _ in 0..rounds {
        for (_, run, best) in &mut clients {
            *best = best.min(run(MiniBroker::start()?.bmq_address(), batches)?);
        }
    }
    for (name, _, seconds) in &clients {
        let micros = seconds * 1e6 / (batches * IN_FLIGHT) as f64;
        println!("{name:24} {micros:7.2} µs   bmq-tokio takes {:.3} times that", clients[0].2 / seconds);
    }
    Ok(())
}

#[tokio::main(flavor = "current_thread")]
async fn tokio(address: SocketAddr, batches: usize) -> Result<f64> {
    let (producer, mut consumer) = bmq_tokio::connect(address).await?.open(URI).await?;
    let (cpu, mut receipts) = (ThreadTime::now(), Vec::new());
    for _ in 0..batches {
        for _ in 0..IN_FLIGHT {
            receipts.push(producer.post(&[], PAYLOAD).await?);
        }
        for receipt in receipts.drain(..) {
            receipt.await?;
            let message = consumer.receive().await?;
            assert_eq!(message.payload(), PAYLOAD);
            message.confirm();
        }
    }
    Ok(cpu.elapsed().as_secs_f64())
}

fn bare(address: SocketAddr, batches: usize) -> Result<f64> {
    let (start, mut stream, mut buffer) = (Instant::now(), TcpStream::connect(address)?, Vec::new());
    stream.set_nodelay(true)?;
    let (mut input, mut output) = connect(Settings::new([1; 6]), start.elapsed());
    let queue = output.open(URI, QueueFlags::READ | QueueFlags::WRITE, &[Default::default()])?;
    let cpu = ThreadTime::now();
    for _ in 0..batches {
        (0..IN_FLIGHT).try_for_each(|_| output.put(queue, &[], PAYLOAD).map(drop))?;
        let mut missing = 2 * IN_FLIGHT;
        while missing > 0 {
            buffer.clear();
            output.transmit_into(&mut buffer);
            stream.write_all(&buffer)?;
            let len @ 1.. = stream.read(input.space())? else { return Err("the broker has left".into()) };
            input.received(len, start.elapsed(), &mut output);
            while let Some(event) = input.next(&mut output)? {
                match event {
                    ClientEvent::Ack(ack) => _ = output.outcome(&ack)?,
                    ClientEvent::Delivered(unconfirmed, message) => {
                        assert_eq!(message.plain_payload()?, PAYLOAD);
                        output.confirm(unconfirmed);
                    }
                    _ => continue,
                }
                missing -= 1;
            }
        }
    }
    Ok(cpu.elapsed().as_secs_f64())
}

fn python(address: SocketAddr, batches: usize) -> Result<f64> {
    let mut python = Command::new(std::env::var("PEERS_PYTHON")?);
    let output =
        python.args(["benches/official.py", &address.to_string(), URI, &batches.to_string()]).output()?;
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    Ok(String::from_utf8(output.stdout)?.trim().parse()?)
}
