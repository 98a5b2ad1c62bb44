//! Passes a message from a producer through a server to a consumer, all with default limits, and asserts that the server can
//! deliver what it has confirmed.

use std::time::Duration;

use mx_codec::json::{Object, RawBuf};
use mx_codec::payload::{AuthOk, MessageDelivered, Publish, PublishOk};
use mx_codec::session::broker::{self, BrokerEvent};
use mx_codec::session::client::{self, ClientEvent};
use mx_codec::{Command, Encode, LIMITS, names};

const NOW: Duration = Duration::ZERO;

/// Publishes a payload of `len` bytes, whose message has `depth` levels. Returns true if the server has confirmed it.
///
/// The routing key is JSON text without its quotes. The producer uses the bare codec, so it refuses nothing itself.
pub fn run(len: usize, routing_key: &str, depth: usize) -> bool {
    let [open, close] = ["[", "]"].map(|bracket| bracket.repeat(depth));
    let payload = |text: &str| {
        format!(
            r#"{{"exchangeName":"e","routingKey":"{routing_key}","message":{open}"{text}"{close},"headers":{{}}}}"#
        )
    };
    let payload = payload(&"m".repeat(len.saturating_sub(payload("").len())));
    let payload = Object::new(&payload).unwrap();
    let mut frame = Vec::new();
    if Command::new(names::PUBLISH, "1", payload).encode(&mut frame, &LIMITS).is_err() {
        return false;
    }

    let mut pair = Pair::logged_in();
    let is_sent =
        payload.deserialize::<Publish<'_>>().is_ok_and(|publish| pair.client.send(&publish).is_ok());
    crate::receive!(pair.server_input, pair.server, frame, NOW);
    let Ok(Some(BrokerEvent::Publish(command, publish))) = pair.server_input.next(&mut pair.server) else {
        assert!(!is_sent, "our client sends a message that our server refuses");
        return false;
    };
    assert!(is_sent, "our client refuses a message that our server accepts");
    pair.server.accept(command, &PublishOk { exchange_name: publish.exchange_name, routed_queues: 1 });

    // JSON needs 6 bytes for each character of this name.
    let queue = "\u{1}".repeat(255);
    let id = "i".repeat(512);
    let delivery = MessageDelivered {
        consumer_tag: (&id).into(),
        queue_name: (&queue).into(),
        message_id: (&id).into(),
        delivery_tag: (&id).into(),
        body: publish.message,
        headers: publish.headers,
        routing_key: publish.routing_key,
        delivery_count: u32::MAX,
        created_at: (&id).into(),
    };
    pair.server.deliver(&delivery).expect("the server cannot deliver a message that it has confirmed");
    let sent = RawBuf::from(publish.message);
    assert!(pair.pass_to_client() == Some(sent), "the consumer does not get the message");
    true
}

struct Pair {
    client_input: client::Input,
    client: client::Output,
    server_input: broker::Input,
    server: broker::Output,
}

impl Pair {
    fn logged_in() -> Self {
        let settings = client::Settings { username: "u".into(), password: "p".into(), ..Default::default() };
        let (client_input, client) = client::connect(settings, NOW);
        let settings = broker::Settings { connection_id: "c".into(), login_timeout: None };
        let (server_input, server) = broker::accept(settings, NOW);
        let mut pair = Self { client_input, client, server_input, server };
        for _ in [names::CONNECT, names::AUTH] {
            let bytes = pair.client.transmit();
            crate::receive!(pair.server_input, pair.server, bytes, NOW);
            if let Some(BrokerEvent::Auth(command, _)) = pair.server_input.next(&mut pair.server).unwrap() {
                pair.server.accept(command, &AuthOk::default());
            }
            pair.pass_to_client();
        }
        pair
    }

    /// Returns the body of a delivery among the server's bytes.
    fn pass_to_client(&mut self) -> Option<RawBuf> {
        let bytes = self.server.transmit();
        crate::receive!(self.client_input, self.client, bytes, NOW);
        while let Some(event) = self.client_input.next(&mut self.client).unwrap() {
            if let ClientEvent::Delivered(_, message) = event {
                return Some(message.body.into());
            }
        }
        None
    }
}
