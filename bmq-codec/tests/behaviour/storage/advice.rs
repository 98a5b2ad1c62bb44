//! The advice of `docs/guide/4-server.md` on storing messages, and on refusing readers.

use std::net::{TcpListener, TcpStream};
use std::thread;
use std::time::Instant;

use bmq_codec::compression::Inflater;
use bmq_codec::schema::{QueueFlags, StatusCategory};
use bmq_codec::session::broker::{self, BrokerEvent, Delivery, StoredMessage};
use bmq_codec::session::client::{self, ClientEvent};
use bmq_codec::session::{Connection, Subscription};
use bmq_codec::{AckStatus, NewProperty, PropertyValue, PutMessage};
use codec_io::blocking::transfer;

use super::{PATIENCE, STORED};

const URI: &str = "bmq://d/q";

fn new_client() -> Connection<client::Output> {
    Connection::new(client::connect(client::Settings::new([1; 6]), Default::default()))
}

/// Gives the client one connection to a new server. That server accepts each event that `on_request` returns.
fn talk(
    client: &mut Connection<client::Output>,
    start: Instant,
    mut on_request: impl for<'i> FnMut(BrokerEvent<'i>, &mut broker::Output) -> Option<BrokerEvent<'i>> + Send,
    mut on_event: impl FnMut(ClientEvent<'_>, &mut client::Output),
) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    thread::scope(|scope| {
        let socket = TcpStream::connect(listener.local_addr().unwrap()).unwrap();
        scope.spawn(|| {
            let (socket, _) = listener.accept().unwrap();
            let mut server = Connection::new(broker::accept(broker::Settings::new([2; 6]), start.elapsed()));
            while let Ok(Some(mut wait)) = server.wait(start.elapsed()) {
                _ = transfer(&mut wait, &socket, start);
                while let Some((event, session)) = server.next_event() {
                    match on_request(event.unwrap(), session) {
                        Some(
                            BrokerEvent::Connect(request, _)
                            | BrokerEvent::Open(request, _)
                            | BrokerEvent::Configure(request, _),
                        ) => session.accept(request),
                        Some(BrokerEvent::Put(put, _)) => session.ack(put, AckStatus::SUCCESS),
                        _ => {}
                    }
                }
            }
        });
        assert!(client.reconnect(start.elapsed()));
        while let Ok(Some(mut wait)) = client.wait(start.elapsed()) {
            assert!(start.elapsed() < PATIENCE, "the client still waits");
            _ = transfer(&mut wait, &socket, start);
            while let Some((event, session)) = client.next_event() {
                // An error ends the connection, and so this loop.
                if let Ok(event) = event {
                    on_event(event, session);
                }
            }
        }
    });
}

#[test]
fn a_new_server_delivers_the_bytes_that_an_earlier_one_has_stored() {
    let start = Instant::now();
    let mut disk = Vec::new();
    let mut producer = new_client();
    let queue = producer.session_mut().open(URI, QueueFlags::WRITE, &[]).unwrap();
    producer.session_mut().put(queue, &[NewProperty::new("n", PropertyValue::Int32(7))], b"job").unwrap();
    let mut acknowledged = None;
    talk(
        &mut producer,
        start,
        |event, _| {
            if let BrokerEvent::Put(put, message) = &event {
                disk.push((put.guid(), StoredMessage::new(message).message().bytes().to_vec()));
            }
            Some(event)
        },
        |event, session| {
            if let ClientEvent::Ack(ack) = event {
                acknowledged = Some(ack.guid);
                session.disconnect();
            }
        },
    );

    let mut consumer = new_client();
    consumer.session_mut().open(URI, QueueFlags::READ, &[Subscription::default()]).unwrap();
    let mut delivered = None;
    talk(
        &mut consumer,
        start,
        |event, session| {
            let BrokerEvent::Configure(request, wish) = event else { return Some(event) };
            session.accept(request);
            let subscription = wish.subscriptions.first()?.id;
            let (guid, bytes) = disk.pop()?;
            let to = Delivery { handle: wish.handle, subscription, guid, is_redelivery: false };
            assert!(session.deliver(&to, &PutMessage::decode(&bytes).unwrap()).unwrap());
            None
        },
        |event, session| {
            if let ClientEvent::Delivered(_, push) = event {
                let mut inflater = Inflater::new();
                let contents = push.contents(&mut inflater, 100).unwrap();
                assert_eq!(contents.payload, b"job");
                assert_eq!(contents.properties.unwrap().get("n"), Some(PropertyValue::Int32(7)));
                delivered = Some(push.guid());
                session.disconnect();
            }
        },
    );
    assert_eq!(delivered, Some(acknowledged.unwrap()));
}

/// Opens a queue as bmq-tokio's `open` does, and subscribes. Sends a message after the refusal of that, and another one
/// after the first is stored. Returns true if both are stored, and false if the client loses its queue.
fn producer_survives(refuses_open: bool) -> bool {
    let start = Instant::now();
    let mut client = new_client();
    let queue = client.session_mut().open(URI, QueueFlags::READ | QueueFlags::WRITE, &[]).unwrap();
    client.session_mut().configure(queue, &[Subscription::default()]).unwrap();
    let mut stored = 0;
    let mut has_lost_queue = false;
    while stored < 2 && !has_lost_queue {
        talk(
            &mut client,
            start,
            |event, session| {
                let request = match event {
                    BrokerEvent::Open(request, open)
                        if refuses_open && open.flags.contains(QueueFlags::READ) =>
                    {
                        request
                    }
                    BrokerEvent::Configure(request, _) => request,
                    other => return Some(other),
                };
                session.refuse(request, StatusCategory::E_INVALID_ARGUMENT, "no readers");
                None
            },
            |event, session| match event {
                ClientEvent::Configured(_, Err(_)) => _ = session.put(queue, &[], b"first"),
                ClientEvent::Ack(ack) if ack.status == STORED => {
                    stored += 1;
                    match stored {
                        1 => _ = session.put(queue, &[], b"second"),
                        _ => session.disconnect(),
                    }
                }
                ClientEvent::Opened(_, Err(_)) => {
                    has_lost_queue = true;
                    session.disconnect();
                }
                _ => {}
            },
        );
    }
    !has_lost_queue
}

#[test]
fn a_refused_open_for_reading_leaves_the_producer_its_queue() {
    assert!(producer_survives(true));
}

#[test]
fn refused_configurations_end_the_producer() {
    assert!(!producer_survives(false));
}
