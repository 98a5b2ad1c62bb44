//! Tests `bridge-codec` with third-party software: mosquitto with Paho, RabbitMQ with pika, Qpid Proton, and moto's
//! SQS server with boto3. The tests start these programs on 127.0.0.1. `cargo xtask test --only peers` runs them.
//!
//! `PEERS_PYTHON` is the Python with the necessary packages, by default `python3`. `PEERS_RABBITMQ` is the folder with
//! `rabbitmq-server` and Erlang's programs, by default Debian's. `cargo xtask` sets them.

mod amqp;
mod delivered;
mod envelopes;
mod largest;
mod mqtt;
mod rabbitmq;
mod raw_mqtt;
mod sqs;

use bridge_codec::{Envelope, HeaderValue, Identity, MapError, Mapped, Route};
use codec_testkit::awkward::{self, NOW};
use proptest::strategy::{Strategy, ValueTree};
use proptest::test_runner::TestRunner;

fn new_id() -> Identity {
    Identity::new("fresh").unwrap()
}

/// Returns an envelope with a header of every type.
fn envelope() -> Envelope {
    let mut envelope = Envelope::new(Identity::new("id-1").unwrap(), "21.5 °C", NOW);
    envelope.set_subject("order.created");
    envelope.expires_at = Some(NOW.plus_seconds(3600));
    envelope.headers = [
        ("amqp10.group-id", HeaderValue::from("g")),
        ("bin", HeaderValue::Bytes(vec![0, 255].into())),
        ("count", HeaderValue::Int(-42)),
        ("flag", true.into()),
        ("mqtt.response-topic", "back/here".into()),
        ("ratio", HeaderValue::Float(1.5)),
        ("town", "Malmö".into()),
        ("traceparent", "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01".into()),
        ("when", HeaderValue::Time(NOW)),
        ("x-bridge.content-type", "text/plain".into()),
        ("x-bridge.correlation-id", "corr-1".into()),
        ("x-bridge.route-id", "private".into()),
    ]
    .into_iter()
    .collect();
    envelope
}

/// Returns the message that a sender makes after a route, and the names in the reports of all steps.
fn bridged<M>(
    mut received: Mapped<Envelope>,
    route: &Route,
    send: impl FnOnce(&Envelope) -> Result<Mapped<M>, MapError>,
) -> (M, Vec<String>) {
    let carried = route.carry(received.value, NOW, new_id).unwrap();
    let sent = send(&carried.envelope).unwrap();
    received.report.append(carried.report);
    received.report.append(sent.report);
    (sent.value, received.report.lost().iter().map(|lost| lost.name.clone()).collect())
}

/// Returns 300 messages that a sender makes of awkward envelopes and addresses. The seed is fixed.
fn awkward_messages<M>(send: impl Fn(&Envelope, String) -> Result<Mapped<M>, MapError>) -> Vec<M> {
    let (mut runner, inputs) = (TestRunner::deterministic(), (awkward::envelope(), awkward::text()));
    let inputs = (0..1000).map(|_| inputs.new_tree(&mut runner).unwrap().current());
    let sent = inputs.filter_map(|(envelope, address)| send(&envelope, address).ok());
    let messages: Vec<_> = sent.map(|sent| sent.value).take(300).collect();
    assert_eq!(messages.len(), 300, "the sender refuses too much");
    messages
}
