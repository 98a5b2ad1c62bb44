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
        Self::with_max_concurrent(8)
    }

    fn with_max_concurrent(max_concurrent: usize) -> Self {
        let settings = Settings { max_concurrent, ..Settings::default() };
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

    fn delete(&mut self) -> String {
        self.output.send(&QueueDelete { queue_name: "q".into() }).unwrap();
        self.expect("QUEUE_DELETE")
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
    let delete = client.delete();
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

#[test]
fn a_deletion_keeps_the_paused_consumer_of_a_later_consume() {
    for max_concurrent in [1, 8] {
        for (is_cancel_answered_first, is_consume_late) in [(true, false), (false, false), (true, true)] {
            let mut client = Client::with_max_concurrent(max_concurrent);
            let has_timeouts = max_concurrent == 1 || is_consume_late;
            if has_timeouts {
                // The delivery could also belong to this one.
                client.consume();
                client.time_out();
            }
            let delete = client.delete();
            if has_timeouts {
                client.time_out();
            }
            let consume = client.consume();
            if is_consume_late {
                client.time_out();
            }
            client.deliver("new");
            client.output.pause();
            let cancel = client.expect("CANCEL");

            let ids = if is_cancel_answered_first { [cancel, delete] } else { [delete, cancel] };
            for id in ids {
                client.receive(Response::success(&id, Object::EMPTY));
            }
            client.output.resume();
            client.respond(&consume, "new");
            client.expect("CONSUME");
        }
    }
}

#[test]
fn a_deletion_ends_a_paused_consumer_if_the_later_consume_fails() {
    let mut client = Client::logged_in();
    client.output.set_limits(client.output.limits().with_max_subscriptions(1));
    let first = client.consume();
    client.respond(&first, "old");
    client.output.pause();
    client.accept("CANCEL");
    let delete = client.delete();
    let second = client.consume();

    client.receive(Response::success(&delete, Object::EMPTY));
    client.receive(Response::failure(&second, names::ERR_QUEUE_NOT_FOUND, "no"));
    client.output.resume();
    assert!(client.output.transmit().is_empty());
    // The consumer no longer counts towards the limit.
    client.output.send(&Consume { queue_name: "other".into() }).unwrap();
}
