//! Recorded clients of the third-party Node.js SDK, which uses a different dialect.

use std::io::{Read, Write};

use crate::common::{Broker, bmq};
use bmq_codec::compression::Inflater;
use bmq_codec::{Body, Dialect, Event, FrameDecoder, Kind, limits};

/// Returns the events that a recorded client sent.
fn recorded(name: &str) -> Vec<Vec<u8>> {
    let bytes =
        std::fs::read(format!("{}/../testdata/bmq/{name}.c2b.bin", env!("CARGO_MANIFEST_DIR"))).unwrap();
    let mut decoder = FrameDecoder::new(limits::broker());
    let (mut frames, mut events) = (decoder.frames(&bytes), Vec::new());
    while let Some(frame) = frames.next().unwrap() {
        events.push(frame.bytes().to_vec());
    }
    events
}

/// The content of a message as the SDK reads and writes it. The id is left out.
fn read<K: Kind>(message: &bmq_codec::Message<'_, K>) -> bmq::Message {
    let mut inflater = Inflater::default();
    let contents = message.contents_in(Dialect::NodeSdk, &mut inflater, limits::PAYLOAD_SOFT_MAX).unwrap();
    bmq::Message { id: String::new(), ..bmq::Message::new(message.guid(), contents) }
}

/// Sends events to the broker, and returns the first `count` messages that arrive.
fn receive(broker: &Broker, events: &[Vec<u8>], count: usize) -> Vec<bmq::Message> {
    let mut stream = broker.connect("bmq");
    stream.write_all(&events.concat()).unwrap();
    let mut decoder = FrameDecoder::new(limits::client());
    let mut received = Vec::new();
    while received.len() < count {
        let Some(frame) = decoder.next().unwrap() else {
            let len = stream.read(decoder.space(65_536)).unwrap();
            assert!(len > 0, "the broker closed the connection");
            decoder.advance(len);
            continue;
        };
        if let Body::Push(messages) = Event::decode(frame.bytes()).unwrap().body().unwrap() {
            received.extend(messages.map(|message| read(&message.unwrap())));
        }
    }
    received
}

#[test]
fn its_consumers_can_read_the_messages_of_all_producers() {
    let broker = Broker::start();
    let mut expected = Vec::new();
    for name in ["node/node-produce-one", "node/node-props", "node/node-zlib"] {
        let events = recorded(name);
        for event in &events {
            if let Body::Put(messages) = Event::decode(event).unwrap().body().unwrap() {
                expected.extend(messages.map(|message| read(&message.unwrap())));
            }
        }
        let mut stream = broker.connect("bmq");
        stream.write_all(&events.concat()).unwrap();
        // The last request is to disconnect, after all messages were acknowledged.
        stream.read_to_end(&mut Vec::new()).unwrap();
    }
    bmq::produce(&broker, "test-queue", b"from an official client");

    // The client introduces itself, opens the queue and configures it.
    let mut received = receive(&broker, &recorded("node/node-consume")[..3], expected.len() + 1);
    let official = received.pop().unwrap();
    assert_eq!(received, expected);
    assert_eq!(official.payload, b"from an official client");
    let properties: Vec<_> =
        official.properties.iter().map(|(name, value)| format!("{name} {value}")).collect();
    assert_eq!(properties, ["is-paid BOOL true", "number INT32 7", "region STRING eu"]);
}

#[test]
fn a_message_that_it_cannot_read_leaves_room_for_others() {
    let broker = Broker::start();
    let mut events = recorded("cpp/cpp-props-new");
    // The first message says that it is compressed, but is not. Its properties have to be converted, and so it has to be inflated.
    let damaged = events.iter_mut().find(|event| event[4] & 0x3F == 2).unwrap();
    damaged[8 + 7] |= 1 << 5;
    broker.connect("bmq").write_all(&events.concat()).unwrap();

    let mut events = recorded("node/node-consume");
    let configure = String::from_utf8(events[2].clone()).unwrap();
    let one_at_a_time = configure.replace("Messages\":100", "Messages\":1  ");
    assert_ne!(one_at_a_time, configure);
    events[2] = one_at_a_time.into_bytes();
    assert_eq!(receive(&broker, &events[..3], 1).len(), 1);
}
