//! Responses that arrive after a delivery has shown a newer consumer.

use std::time::Duration;

use mx_codec::json::Object;
use mx_codec::payload::{Consume, QueueDelete};
use mx_codec::session::client::{Input, Output, Settings, connect};
use mx_codec::{Encode, Event, LIMITS, Message, Response, names};

use crate::recordings::messages;

struct Client {
    input: Input,
    output: Output,
    now: Duration,
}

impl Client {
    fn logged_in() -> Self {
        let settings = Settings { max_concurrent: 8, ..Settings::default() };
        let (input, output) = connect(settings, Duration::ZERO);
        let mut client = Self { input, output, now: Duration::ZERO };
        client.accept("CONNECT");
        client.accept("AUTH");
        client
    }

    fn receive(&mut self, message: impl Encode) {
        let mut bytes = Vec::new();
        message.encode(&mut bytes, &LIMITS).unwrap();
        self.input.space()[..bytes.len()].copy_from_slice(&bytes);
        self.input.received(bytes.len(), self.now, &mut self.output);
        while self.input.next(&mut self.output).unwrap().is_some() {}
    }

    fn time_out(&mut self) {
        self.output.timed_out(self.now);
        self.now += Settings::default().timeout;
        self.output.timed_out(self.now);
        // The session tests the connection after a timeout.
        self.accept("CONNECT");
    }

    /// Checks that the session sends only this command, and returns its request id.
    #[track_caller]
    fn expect(&mut self, name: &str) -> String {
        let mut commands = Vec::new();
        let mut id = String::new();
        messages(&self.output.transmit(), |envelope, _| {
            let Message::Command(command) = envelope.message() else { panic!() };
            commands.push(command.command.to_string());
            id = command.request_id.to_string();
        })
        .unwrap();
        assert_eq!(commands, [name]);
        id
    }

    #[track_caller]
    fn accept(&mut self, name: &str) {
        let id = self.expect(name);
        self.receive(Response::success(&id, Object::EMPTY));
    }

    fn consume(&mut self) -> String {
        self.output.send(&Consume { queue_name: "q".into() }).unwrap();
        self.expect("CONSUME")
    }

    fn respond(&mut self, id: &str, tag: &str) {
        let payload = format!(r#"{{"consumerTag":"{tag}"}}"#);
        self.receive(Response::success(id, Object::new(&payload).unwrap()));
    }

    fn deliver(&mut self, tag: &str) {
        let payload =
            format!(r#"{{"consumerTag":"{tag}","queueName":"q","messageId":"m","deliveryTag":"{tag}"}}"#);
        self.receive(Event::new(names::MESSAGE_DELIVERED, Object::new(&payload).unwrap()));
    }
}

#[test]
fn a_late_response_does_not_replace_a_newer_tag() {
    for has_timed_out in [true, false] {
        let mut client = Client::logged_in();
        let first = client.consume();
        if has_timed_out {
            client.time_out();
        }
        client.deliver("old");
        client.output.pause();
        let cancel_old = client.expect("CANCEL");
        let second = client.consume();
        client.respond(&cancel_old, "old");
        client.deliver("new");
        let cancel_new = client.expect("CANCEL");

        client.output.resume();
        client.respond(&first, "old");
        client.respond(&second, "new");
        client.respond(&cancel_new, "new");
        // The broker has cancelled both consumers. It may use a tag again.
        let restore = client.expect("CONSUME");
        client.respond(&restore, "old");
        client.output.pause();
        client.expect("CANCEL");
    }
}

#[test]
fn a_late_response_with_an_unknown_tag_is_still_applied() {
    let mut client = Client::logged_in();
    let ids = [client.consume(), client.consume(), client.consume()];
    client.time_out();
    client.output.pause();
    for tag in ["first", "second"] {
        client.deliver(tag);
        client.accept("CANCEL");
    }
    client.respond(&ids[2], "third");
    client.expect("CANCEL");
}

#[test]
fn a_late_deletion_does_not_remove_a_newer_consumer() {
    let mut client = Client::logged_in();
    client.output.send(&QueueDelete { queue_name: "q".into() }).unwrap();
    let delete = client.expect("QUEUE_DELETE");
    client.time_out();
    // Another client has declared the queue again.
    let consume = client.consume();
    client.deliver("new");
    client.output.pause();
    client.accept("CANCEL");

    client.receive(Response::success(&delete, Object::EMPTY));
    client.output.resume();
    client.respond(&consume, "new");
    client.expect("CONSUME");
}
