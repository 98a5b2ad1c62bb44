//! A MessageX client.

use std::time::Instant;

use mx_codec::json::{Object, Raw};
use mx_codec::payload::{Bind, Consume, ExchangeDeclare, Publish, QueueDeclare};
use mx_codec::session::client::{ClientEvent, Output, Settings, connect};
use serde_json::Value;

use super::{Broker, drive};

/// Logs in, and passes all events to `take` until it returns something.
pub fn run<T>(
    broker: &Broker,
    start: impl FnOnce(&mut Output),
    take: impl FnMut(&mut Output, ClientEvent<'_>) -> Option<T>,
) -> T {
    let began = Instant::now();
    let stream = broker.connect("mx");
    let settings = Settings { username: "ada".into(), password: "secret".into(), ..Settings::default() };
    let (input, mut output) = connect(settings, began.elapsed());
    start(&mut output);
    drive(stream, began, input, output, take)
}

/// Publishes a JSON value with JSON headers to a queue.
pub fn produce(broker: &Broker, queue: &str, message: &str, headers: &str) {
    let start = |output: &mut Output| {
        let (exchange_name, routing_key) = ("sales".into(), "created".into());
        let exchange = ExchangeDeclare { name: exchange_name, r#type: "direct".into(), durable: None };
        output.send(&exchange).unwrap();
        output.send(&QueueDeclare { name: queue.into(), ..QueueDeclare::default() }).unwrap();
        let (queue_name, arguments) = (queue.into(), Object::EMPTY);
        output.send(&Bind { exchange_name, queue_name, routing_key, arguments }).unwrap();
        let (message, headers) = (Raw::new(message).unwrap(), Object::new(headers).unwrap());
        output.send(&Publish { exchange_name, routing_key, message, headers }).unwrap();
    };
    run(broker, start, |_, event| {
        let ClientEvent::Response(_, result) = event else { return None };
        let response: Value = serde_json::from_str(result.unwrap().as_str()).unwrap();
        let routed = response.get("routedQueues")?;
        assert_eq!(*routed, 1);
        Some(())
    });
}

/// Receives and acknowledges a message. Returns the payload of its event.
pub fn consume(broker: &Broker, queue: &str) -> Value {
    let mut message = None;
    let start = |output: &mut Output| _ = output.send(&Consume { queue_name: queue.into() }).unwrap();
    run(broker, start, |output, event| match event {
        ClientEvent::Delivered(unsettled, delivered) => {
            message = Some(serde_json::to_value(delivered).unwrap());
            output.ack(unsettled);
            None
        }
        // Those to `CONSUME` and then `ACK`.
        ClientEvent::Response(_, result) => {
            let response: Value = serde_json::from_str(result.unwrap().as_str()).unwrap();
            response.get("acknowledged").and_then(|_| message.take())
        }
        _ => None,
    })
}
