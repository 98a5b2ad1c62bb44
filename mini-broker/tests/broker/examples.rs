//! The examples of the codecs, with the embedded broker.
#![allow(dead_code, reason = "the examples have a main function")]

#[path = "../../../fila-codec/examples/fila_tokio.rs"]
mod fila_tokio;
#[path = "../../../mx-codec/examples/mx_tokio.rs"]
mod mx_tokio;
#[path = "../../../bmq-codec/examples/proxy.rs"]
mod proxy;

use std::io::{Read, Write};
use std::net::SocketAddr;

use bmq_codec::{Body, FrameDecoder, OwnedMessage};
use mini_broker::MiniBroker;
use tokio::io::{AsyncReadExt, copy};
use tokio::net::{TcpListener, TcpStream};

/// Returns an address whose first connections end in the middle of the broker's answers.
async fn unreliable(broker: SocketAddr) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap().to_string();
    tokio::spawn(async move {
        for limit in [40, 5000, u64::MAX] {
            let streams = [listener.accept().await.unwrap().0, TcpStream::connect(broker).await.unwrap()];
            streams.iter().for_each(|stream| stream.set_nodelay(true).unwrap());
            let [(mut requests, mut client), (answers, mut broker)] = streams.map(TcpStream::into_split);
            let mut answers = answers.take(limit);
            tokio::select! {
                _ = copy(&mut requests, &mut broker) => {}
                _ = copy(&mut answers, &mut client) => {}
            }
        }
    });
    address
}

#[tokio::test]
async fn the_fila_example_survives_lost_connections() {
    let broker = MiniBroker::start().unwrap();
    let messages =
        fila_tokio::run(&unreliable(broker.fila_address()).await, Default::default()).await.unwrap();
    assert_eq!((&*messages[999].queue, &*messages[999].payload), ("greetings", &b"hello"[..]));
    assert!(!format!("{messages:?}").contains("hello"));
}

#[tokio::test]
async fn the_messagex_example_survives_lost_connections() {
    let broker = MiniBroker::start().unwrap();
    let settings = mx_codec::session::client::Settings {
        username: "ada".into(),
        password: "x".into(),
        ..Default::default()
    };
    let messages = mx_tokio::run(&unreliable(broker.mx_address()).await, settings).await.unwrap();
    assert_eq!(
        (&*messages[999].queue_name, messages[999].body.as_raw().as_str()),
        ("greetings", r#""hello""#)
    );
    assert!(!format!("{messages:?}").contains("hello"));
}

fn puts(stream: &[u8]) -> Vec<OwnedMessage> {
    let (mut decoder, mut all) = (FrameDecoder::default(), Vec::new());
    let mut frames = decoder.frames(stream);
    while let Some(frame) = frames.next().unwrap() {
        if let Body::Put(messages) = frame.decode().unwrap().body().unwrap() {
            all.extend(
                messages
                    .map(|put| OwnedMessage::new(&put.unwrap(), &mut Default::default(), 1 << 26).unwrap()),
            );
        }
    }
    all
}

#[test]
fn the_proxy_adds_its_property_to_recorded_messages_and_changes_nothing_else() {
    let mut count = 0;
    for file in std::fs::read_dir("../testdata/bmq/cpp").unwrap().map(|entry| entry.unwrap().path()) {
        if !file.to_string_lossy().ends_with(".c2b.bin") {
            continue;
        }
        let (old, mut new) = (std::fs::read(&file).unwrap(), Vec::new());
        proxy::forward(&old[..], &mut new).unwrap();
        let [old, new] = [puts(&old), puts(&new)];
        assert_eq!(old.len(), new.len());
        for (old, new) in old.iter().zip(&new) {
            assert_eq!(
                (new.guid(), new.payload(), new.property("via")),
                (old.guid(), old.payload(), (old.properties().count() < 255).then_some("proxy".into()))
            );
            assert!(
                old.properties()
                    .all(|old| new.property(str::from_utf8(old.name()).unwrap()) == Some(old.value()))
            );
            count += 1;
        }
    }
    assert!(count > 20, "{count}");
}

#[test]
fn the_embedded_broker_cuts_connections_of_all_protocols() {
    let broker = MiniBroker::start().unwrap();
    for (protocol, address) in
        [("bmq", broker.bmq_address()), ("fila", broker.fila_address()), ("mx", broker.mx_address())]
    {
        let mut stream = std::net::TcpStream::connect(address).unwrap();
        stream.write_all(&crate::common::hello(protocol)).unwrap();
        assert!(stream.read(&mut [0; 4096]).unwrap() > 0);
        broker.cut_connections();
        assert_eq!(stream.read(&mut [0; 4096]).unwrap(), 0);
    }
}
