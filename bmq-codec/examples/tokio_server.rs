//! Serves broadcast queues on 127.0.0.1:30114, or on the address in the argument.
//!
//! A storage task writes each message to standard output. Only then is it acknowledged and delivered. Pipe the
//! output into `less` to stall the storage: the server stops reading, and its clients stay connected.

use bmq_codec::schema::{RoutingFlags, StatusCategory};
use bmq_codec::session::SessionLimits;
use bmq_codec::session::broker::{self, AcceptOptions, BrokerEvent, Delivery, StoredMessage, Unacknowledged};
use bmq_codec::{AckStatus, MessageGuid};
use std::collections::HashMap;
use std::io::{Write, stdout};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{broadcast, mpsc, mpsc::UnboundedSender};
use tokio::time::{Duration, Instant, sleep};

type Result<T> = std::result::Result<T, Box<dyn std::error::Error>>;
/// A message with its queue.
type Record = (String, MessageGuid, StoredMessage);
type Records = broadcast::Receiver<Record>;
type Storage = UnboundedSender<(Record, Unacknowledged, UnboundedSender<(Unacknowledged, AckStatus)>)>;

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<()> {
    let listener = TcpListener::bind(std::env::args().nth(1).as_deref().unwrap_or("127.0.0.1:30114")).await?;
    eprintln!("listening on {}", listener.local_addr()?);
    // The channel needs no bound, because each connection limits its own jobs.
    let (storage, mut jobs): (Storage, _) = mpsc::unbounded_channel();
    let (stored, records) = broadcast::channel::<Record>(1024);
    tokio::task::spawn_blocking(move || {
        while let Some((record, put, acks)) = jobs.blocking_recv() {
            let (queue, guid, message) = &record;
            let written = writeln!(stdout(), "{queue} {guid} {}", message.message().bytes().escape_ascii());
            let is_stored = written.is_ok() && stored.send(record).is_ok();
            let _ = acks.send((put, if is_stored { AckStatus::SUCCESS } else { AckStatus::STORAGE_FAILURE }));
        }
    });
    for [_, _, id @ ..] in (0u64..).map(u64::to_be_bytes) {
        let Ok((socket, _)) = listener.accept().await.inspect_err(|error| eprintln!("{error}")) else {
            sleep(Duration::from_secs(1)).await;
            continue;
        };
        let connection = serve(socket, id, storage.clone(), records.resubscribe());
        tokio::spawn(async { connection.await.unwrap_or_else(|error| eprintln!("closed: {error}")) });
    }
    Ok(())
}

async fn serve(mut socket: TcpStream, id: [u8; 6], storage: Storage, mut records: Records) -> Result<()> {
    let start = Instant::now();
    let heartbeat = Duration::from_secs(1);
    let settings = broker::Settings { heartbeat, max_missed_heartbeats: 4, ..broker::Settings::new(id) };
    let (mut input, mut output) = broker::accept(settings, Duration::ZERO);
    output.set_limits(SessionLimits::new().with_max_message(1 << 20).with_max_subscriptions(100));
    let options = AcceptOptions::new().routing(RoutingFlags::AT_MOST_ONCE | RoutingFlags::DELIVER_ALL);
    let (ack_sender, mut acks) = mpsc::unbounded_channel();
    let mut consumers = HashMap::new();
    let mut unsent = Vec::new();
    let (mut reader, mut writer) = socket.split();
    while !output.has_ended() {
        let is_busy = output.fill().pending >= 100 || output.fill().stored_bytes >= 4 << 20;
        if is_busy {
            output.pause_reading()
        } else {
            output.resume_reading()
        };
        let event = if is_busy || output.is_congested() { None } else { input.next(&mut output)? };
        if let Some(event) = event {
            match event {
                BrokerEvent::Connect(request, _)
                | BrokerEvent::Authenticate(request, _)
                | BrokerEvent::Open(request, _) => output.accept_with(request, &options),
                BrokerEvent::Configure(request, new) => {
                    if new.subscriptions.iter().any(|subscription| !subscription.expression.is_empty()) {
                        output.refuse(request, StatusCategory::E_REFUSED, "expressions are not supported");
                    } else {
                        consumers.insert(new.handle, new.subscriptions.first().map(|first| first.id));
                        output.accept(request);
                    }
                }
                BrokerEvent::Put(put, message) => {
                    let queue = output.queue_uri(put.handle()).unwrap_or_default().to_owned();
                    let record = (queue, put.guid(), StoredMessage::new(&message));
                    storage.send((record, put, ack_sender.clone()))?;
                }
                BrokerEvent::Close(handle) => _ = consumers.remove(&handle),
                BrokerEvent::Confirm(..) | BrokerEvent::Disconnect => {}
            }
            continue;
        }
        if unsent.is_empty() {
            output.transmit_into(&mut unsent);
        }
        let wait = output.deadline().unwrap_or(Duration::MAX).saturating_sub(start.elapsed());
        tokio::select! {
            len = reader.read(input.space()), if output.wants_input() => match len? {
                0 => break,
                len => input.received(len, start.elapsed(), &mut output),
            },
            len = writer.write(&unsent), if !unsent.is_empty() => {
                unsent.drain(..len?);
                if !unsent.is_empty() {
                    output.wrote_part();
                }
            }
            Some((put, status)) = acks.recv() => output.ack(put, status),
            // A client that falls 1,024 messages behind is disconnected.
            record = records.recv(), if !output.is_congested() => {
                let (queue, guid, stored) = record?;
                for (&handle, &subscription) in &consumers {
                    if let Some(subscription) = subscription && output.queue_uri(handle) == Some(&queue) {
                        let to = Delivery { handle, subscription, guid, is_redelivery: false };
                        output.deliver(&to, &stored.message())?;
                    }
                }
            }
            () = sleep(wait) => output.timed_out(start.elapsed()),
        }
    }
    output.transmit_into(&mut unsent);
    Ok(tokio::time::timeout(Duration::from_secs(5), writer.write_all(&unsent)).await??)
}
