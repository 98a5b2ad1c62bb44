//! A law: the lengths in a message keep their high bits, as far as 64 MiB can set them.

use bmq_tokio::{NewProperty, Options, PropertyValue};

use crate::scripted::{A, Scripted};
use crate::soon;

#[tokio::test(start_paused = true)]
async fn a_long_payload_and_a_long_property_arrive() {
    let broker = Scripted::default();
    let connect = move || std::future::ready(broker.pipe(1 << 20));
    let client = crate::here(Options::new()).connect_with(connect).await.unwrap();
    let (producer, mut consumer) = client.open(A).await.unwrap();
    // The test keeps about ten copies, so this is the shortest text that sets the highest bit.
    let long = b"abcdefg".repeat((32usize << 20).div_ceil(7));
    for (value, payload) in [(&long[..], &b"short"[..]), (b"short", &long[..])] {
        let properties = [NewProperty::new("name", PropertyValue::Binary(value))];
        soon(producer.post(&properties, payload.to_vec()).await.unwrap()).await.unwrap();
        let message = soon(consumer.receive()).await.unwrap();
        assert!(message.payload()[..] == *payload && message.property("name") == Some(properties[0].value));
        message.confirm();
    }
    client.close().await.unwrap();
}
