//! The servers of the manual, with storage that works, fails, panics or ends.

mod advice;
mod guide;
mod guide_loop;
mod tokio_server;

use std::net::{SocketAddr, TcpStream};
use std::time::{Duration, Instant};

use bmq_codec::AckStatus;
use bmq_codec::schema::QueueFlags;
use bmq_codec::session::Connection;
use bmq_codec::session::client::{ClientEvent, Settings, connect};

/// Turns a hang into a failure.
const PATIENCE: Duration = Duration::from_secs(60);

const STORED: Option<AckStatus> = Some(AckStatus::SUCCESS);
const REFUSED: Option<AckStatus> = Some(AckStatus::STORAGE_FAILURE);

/// Returns enough payloads to pause a server. The one at index 300 tells the storage what to do.
fn payloads(order: &str) -> Vec<&str> {
    let mut payloads = vec!["work"; 1000];
    payloads[300] = order;
    payloads
}

/// Sends all payloads at once. Returns the status of each; `None` if the connection has ended before it.
fn produce(address: SocketAddr, payloads: &[&str]) -> Vec<Option<AckStatus>> {
    produce_with(address, payloads, |_| {})
}

/// Like [`produce`], and passes the statuses to `on_ack` after each acknowledgement.
fn produce_with(
    address: SocketAddr,
    payloads: &[&str],
    mut on_ack: impl FnMut(&[Option<AckStatus>]),
) -> Vec<Option<AckStatus>> {
    let socket = TcpStream::connect(address).unwrap();
    let start = Instant::now();
    let mut client = Connection::new(connect(Settings::new([1; 6]), start.elapsed()));
    let session = client.session_mut();
    let queue = session.open("bmq://d/q", QueueFlags::WRITE, &[]).unwrap();
    let numbers: Vec<_> =
        payloads.iter().map(|text| session.put(queue, &[], text.as_bytes()).unwrap()).collect();
    let mut statuses = vec![None; payloads.len()];
    while let Ok(Some(mut wait)) = client.wait(start.elapsed()) {
        assert!(start.elapsed() < PATIENCE, "the server keeps its producer waiting");
        let _ = codec_io::blocking::transfer(&mut wait, &socket, start);
        while let Some((event, session)) = client.next_event() {
            if let Ok(ClientEvent::Ack(ack)) = event {
                statuses[numbers.binary_search(&ack.number).unwrap()] = ack.status;
                on_ack(&statuses);
                if !statuses.contains(&None) {
                    session.disconnect();
                }
            }
        }
    }
    statuses
}
