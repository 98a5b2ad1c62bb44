//! A BlazingMQ client.

use std::time::{Instant, UNIX_EPOCH};

use bmq_codec::compression::Inflater;
use bmq_codec::schema::QueueFlags;
use bmq_codec::session::client::{ClientEvent, Output, Settings, connect};
use bmq_codec::session::{Handle, Subscription};
use bmq_codec::{AckStatus, Contents, MessageGuid, NewProperty, PropertyValue, limits};

use super::{Broker, drive};

#[derive(Debug, PartialEq)]
pub struct Message {
    /// The GUID in hexadecimal digits.
    pub id: String,
    /// Names, and types with values, sorted.
    pub properties: Vec<(String, String)>,
    pub payload: Vec<u8>,
}

impl Message {
    pub fn new(guid: MessageGuid, contents: Contents<'_>) -> Self {
        let properties = contents.properties.iter().flat_map(|properties| properties.iter());
        let mut properties: Vec<_> = properties
            .map(|property| {
                let value = match property.value() {
                    PropertyValue::String(text) => format!("STRING {}", str::from_utf8(text).unwrap()),
                    other => format!("{other:?}"),
                };
                (String::from_utf8(property.name().to_vec()).unwrap(), value)
            })
            .collect();
        properties.sort();
        Self { id: hex(&guid.0), properties, payload: contents.payload.to_vec() }
    }
}

/// Connects, opens a queue, and passes all events to `take` until it returns something.
pub fn run<T>(
    broker: &Broker,
    queue: &str,
    flags: QueueFlags,
    start: impl FnOnce(&mut Output, Handle),
    take: impl FnMut(&mut Output, ClientEvent<'_>) -> Option<T>,
) -> T {
    let began = Instant::now();
    let stream = broker.connect("bmq");
    // The broker drops a message if an earlier one has the same GUID.
    let [.., a, b, c, d, e, f] = UNIX_EPOCH.elapsed().unwrap().as_nanos().to_be_bytes();
    let (input, mut output) = connect(Settings::new([a, b, c, d, e, f]), began.elapsed());
    let uri = format!("bmq://bmq.test.mem.priority/{queue}");
    let subscriptions = [Subscription::default()];
    let is_consumer = flags.contains(QueueFlags::READ);
    let handle = output.open(&uri, flags, if is_consumer { &subscriptions } else { &[] }).unwrap();
    start(&mut output, handle);
    drive(stream, began, input, output, take)
}

/// Sends a message with three properties, and returns its GUID in hexadecimal digits.
pub fn produce(broker: &Broker, queue: &str, payload: &[u8]) -> String {
    let properties = [
        NewProperty::new("region", PropertyValue::String(b"eu")),
        NewProperty::new("number", PropertyValue::Int32(7)),
        NewProperty::new("is-paid", PropertyValue::Bool(true)),
    ];
    let start = |output: &mut Output, handle| _ = output.put(handle, &properties, payload).unwrap();
    run(broker, queue, QueueFlags::WRITE, start, |_, event| {
        let ClientEvent::Ack(ack) = event else { return None };
        assert_eq!(ack.status, Some(AckStatus::SUCCESS));
        Some(hex(&ack.guid.0))
    })
}

/// Receives and confirms a message.
pub fn consume(broker: &Broker, queue: &str) -> Message {
    run(
        broker,
        queue,
        QueueFlags::READ,
        |_, _| (),
        |output, event| {
            let ClientEvent::Delivered(unconfirmed, message) = event else { return None };
            let mut inflater = Inflater::default();
            let contents = message.contents(&mut inflater, limits::PAYLOAD_SOFT_MAX).unwrap();
            let message = Message::new(message.guid(), contents);
            output.confirm(unconfirmed);
            Some(message)
        },
    )
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02X}")).collect()
}
