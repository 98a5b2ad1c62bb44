//! Responses that arrive after their timeout, or after a delivery has shown a newer consumer.

use mx_codec::json::Object;
use mx_codec::payload::Consume;
use mx_codec::{Response, names};

use crate::scripted::Client;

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
fn a_response_with_an_unknown_tag_is_still_applied() {
    let mut client = Client::logged_in();
    let ids = [client.consume(), client.consume(), client.consume()];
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

#[test]
fn a_late_response_replaces_no_later_result() {
    let mut client = Client::logged_in();
    let first = client.consume();
    client.time_out();
    client.consume_as("new");
    client.respond(&first, "old");
    assert_eq!(client.pause(), ["new"]);
}

#[test]
fn a_late_deletion_leaves_a_consumer_that_has_delivered_since() {
    let mut client = Client::logged_in();
    let delete = client.delete();
    client.time_out();
    client.consume();
    client.deliver("new");
    client.respond(&delete, "");
    assert_eq!(client.pause(), ["new"]);
}

#[test]
fn a_response_belongs_to_its_connection() {
    let mut client = Client::logged_in();
    let consume = client.consume();
    client.time_out();
    client.reconnect();
    client.respond(&consume, "old");
    assert_eq!(client.pause(), [""; 0]);
}

#[test]
fn a_replaced_tag_counts_again_only_when_no_late_response_can_have_it() {
    for is_paused in [false, true] {
        let mut client = Client::logged_in();
        let ids = [client.consume(), client.consume(), client.consume()];
        client.time_out();
        client.respond(&ids[0], "old");
        client.respond(&ids[1], "new");
        if is_paused {
            client.refuse(&ids[2]);
            assert_eq!(client.pause(), ["new"]);
            client.consume_as("old");
            assert_eq!(client.pause(), ["old"]);
        } else {
            client.consume();
            client.respond(&ids[2], "old");
            assert_eq!(client.pause(), ["new"]);
        }
    }
}

#[test]
fn a_consumer_that_has_ended_is_kept_only_for_a_late_response() {
    for is_deleted in [false, true] {
        let mut client = Client::consuming("old");
        let end = if is_deleted {
            client.pause();
            client.delete()
        } else {
            let cancel = client.cancel("old");
            client.time_out();
            client.refuse(&cancel);
            client.output.pause();
            client.expect("CANCEL")
        };
        let consume = client.consume();
        client.respond(&end, "");
        client.time_out();
        client.pause();
        client.output.resume();
        client.expect_nothing();
        assert!(!client.has_room());
        client.refuse(&consume);
        assert!(client.has_room());
    }
}
