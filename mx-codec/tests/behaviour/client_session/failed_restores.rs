//! Restores that fail because the broker's database is away.

use super::*;

const NEW: &str = r#"{"consumerTag":"new"}"#;

/// Refuses the transmitted commands, and returns them with the events.
fn refuse(client: &mut Client) -> Vec<String> {
    let mut seen = Vec::new();
    for (id, command) in client.sent() {
        seen.push(command);
        seen.extend(client.receive(Response::failure(&id, names::ERR_CONSUME_FAILED, "away")));
    }
    seen
}

fn waiting() -> Client {
    let mut client = Client::logged_in(1);
    client.consume();
    client.reconnect();
    assert_eq!(refuse(&mut client), ["CONSUME q"]);
    client
}

fn assert_idle(client: &mut Client) {
    assert_eq!([client.wait(1), client.wait(1), client.commands()], [NONE; 3]);
    // The probe of an idle connection is the only timer.
    client.output.set_idle_interval(Duration::ZERO);
    assert_eq!(client.output.deadline(), None);
}

#[test]
fn are_repeated_each_second_and_reported_in_the_end() {
    let mut client = waiting();
    for number in 1..=300 {
        assert_eq!(client.commands(), NONE);
        assert_eq!(client.output.deadline(), Some(Duration::from_secs(number)));
        client.wait(1);
        let error = (number == 300).then_some("cannot consume \"q\" again: ERR_CONSUME_FAILED: away");
        assert_eq!(refuse(&mut client), Vec::from_iter(["CONSUME q"].into_iter().chain(error)));
    }
    assert_idle(&mut client);
}

#[test]
fn keep_the_consumer_and_its_tag() {
    for reconnects in [false, true] {
        let mut client = waiting();
        let _ = if reconnects { client.reconnect() } else { client.wait(1) };
        assert_eq!(client.serve(2, NEW), ["CONSUME q"]);
        assert_idle(&mut client);
        assert_eq!(client.deliver("1").unwrap().subscription(), "old");
    }
}

#[test]
fn end_with_a_command_of_the_application() {
    type Call = fn(&mut Client);
    let calls: [(Call, _); 3] = [
        (|client| client.cancel("old"), "CANCEL old"),
        (|client| _ = client.output.send(&QueueDelete { queue_name: "q".into() }), "QUEUE_DELETE q"),
        (|client| _ = client.output.send(&Consume { queue_name: "q".into() }), "CONSUME q"),
    ];
    for (call, command) in calls {
        for delay in [0, 1] {
            let mut client = waiting();
            call(&mut client);
            client.wait(delay);
            assert_eq!(client.serve(2, NEW), [command]);
            assert_idle(&mut client);
        }
    }
}

#[test]
fn wait_for_the_end_of_a_pause_and_delay_no_end() {
    let mut client = waiting();
    client.output.pause();
    assert!(client.output.is_drained());
    assert_idle(&mut client);
    client.output.resume();
    assert_eq!(refuse(&mut client), ["CONSUME q"]);
    client.output.disconnect();
    assert!(client.output.has_ended());
    assert_idle(&mut client);
}

#[test]
fn starve_no_other_command_if_they_are_slow() {
    let mut client = Client::logged_in(1);
    client.consume();
    client.output.send(&Consume { queue_name: "r".into() }).unwrap();
    client.serve(1, NEW);
    client.reconnect();
    client.publish(&["a"]);
    for command in ["CONSUME q", "CONSUME r"] {
        client.wait(5);
        assert_eq!(refuse(&mut client), [command]);
    }
    assert_eq!(client.serve(1, "{}"), ["PUBLISH a"]);
    client.wait(1);
    assert_eq!(client.serve(3, NEW), ["CONSUME q", "CONSUME r"]);
}

#[test]
fn are_repeated_after_the_slow_success_of_another_restore() {
    let mut client = Client::logged_in(1);
    client.consume();
    client.output.send(&Consume { queue_name: "r".into() }).unwrap();
    client.serve(1, NEW);
    client.reconnect();
    assert_eq!(refuse(&mut client), ["CONSUME q"]);
    client.wait(5);
    assert_eq!(client.serve(2, NEW), ["CONSUME r"]);
    client.wait(1);
    assert_eq!(client.serve(2, NEW), ["CONSUME q"]);
}

#[test]
fn count_from_the_start_in_each_outage() {
    let mut client = waiting();
    for _ in 0..2 {
        for _ in 0..200 {
            client.wait(1);
            assert_eq!(refuse(&mut client), ["CONSUME q"]);
        }
        client.wait(1);
        assert_eq!(client.serve(2, NEW), ["CONSUME q"]);
        client.output.pause();
        assert_eq!(client.serve(1, "{}"), ["CANCEL new"]);
        client.output.resume();
    }
}

#[test]
fn count_from_the_start_on_each_connection() {
    let mut client = waiting();
    for _ in 0..400 {
        client.reconnect();
        assert_eq!(refuse(&mut client), ["CONSUME q"]);
    }
}

#[test]
fn end_with_a_cancel_that_gets_no_response() {
    let mut client = waiting();
    client.cancel("old");
    assert_eq!(client.commands(), ["CANCEL old"]);
    assert_eq!(client.wait(15), ["unknown"]);
    assert_eq!(client.serve(2, "{}"), ["CONNECT mx-codec"]);
    assert_idle(&mut client);
}

#[test]
fn are_not_repeated_after_a_delivery() {
    let mut client = waiting();
    client.wait(1);
    assert_eq!(client.deliver("1").unwrap().subscription(), "old");
    assert_eq!(refuse(&mut client), ["CONSUME q"]);
    assert_idle(&mut client);
    client.reconnect();
    assert_eq!(client.commands(), ["CONSUME q"]);
}

#[test]
fn leave_the_commands_of_the_application_and_other_codes_alone() {
    let mut client = waiting();
    client.output.send(&Consume { queue_name: "r".into() }).unwrap();
    assert_eq!(refuse(&mut client), ["CONSUME r", "answered"]);
    client.wait(1);
    let (id, _) = client.sent().remove(0);
    let events = client.receive(Response::failure(&id, names::ERR_QUEUE_NOT_FOUND, "gone"));
    assert_eq!(events, ["cannot consume \"q\" again: ERR_QUEUE_NOT_FOUND: gone"]);
    assert_idle(&mut client);
}
