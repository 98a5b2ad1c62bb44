//! Captures that start after the queues were bound: the note on queues that deliver nothing.

use crate::blind_spots::late;
use crate::evidence::late as late_packets;
use crate::ledger_limits::{delivery, publish};
use crate::messages::on;
use crate::program::run;
use crate::views::{Frame, file};
use codec_testkit::fixtures::read_testdata;

/// Returns the list that follows these words in the notes of a command, which must succeed.
#[track_caller]
fn listed(command: &str, words: &str, input: &[u8]) -> Option<String> {
    let done = run(&[command, "-"], input);
    assert!(done.status == 0 && done.err.matches(words).count() <= 1, "{}", done.err);
    Some(done.err.split_once(words)?.1.split_once(". ")?.0.to_owned())
}

/// Returns the frames of a MessageX message that goes to several queues, of which these deliver it.
fn routed(exchange: &str, body: &str, queues: usize, delivering: &[&str]) -> Vec<Frame> {
    let deliveries = delivering.iter().map(|queue| on(1, delivery(queue, &format!("{queue}{body}"), body)));
    publish(exchange, body, queues).into_iter().chain(deliveries).collect()
}

const STALLED: &str = "none of them was delivered: ";

#[test]
fn a_copy_for_another_queue_does_not_hide_a_queue_that_delivers_nothing() {
    let stalled = [routed("e", "1", 2, &["a"]), routed("e", "2", 2, &["a"])].concat();
    let recorded = read_testdata("truth/stalled-mx.pcap.gz");
    for command in ["messages", "clients"] {
        assert_eq!(listed(command, STALLED, &recorded).as_deref(), Some("56 in unknown queues"));
        assert_eq!(listed(command, STALLED, &late(&stalled)).as_deref(), Some("2 in unknown queues"));
    }
    // A third queue that delivers may be the second one, unless all its messages come from another exchange.
    for (third, expected) in [
        (routed("other", "3", 1, &["b"]), Some("2 in unknown queues")),
        ([routed("other", "3", 1, &["b"]), routed("e", "4", 1, &["b"])].concat(), None),
        (vec![on(1, delivery("b", "old", "published before the capture"))], None),
    ] {
        let input = late(&[stalled.clone(), third].concat());
        assert_eq!(listed("messages", STALLED, &input).as_deref(), expected);
    }
}

#[test]
fn a_copy_that_is_in_flight_at_the_end_is_not_stalled() {
    for last in [&[][..], &["a"]] {
        let input = late(&[routed("e", "1", 2, &["a", "b"]), routed("e", "2", 2, last)].concat());
        assert_eq!(["messages", "clients"].map(|command| listed(command, STALLED, &input)), [None, None]);
    }
    // It is the first message of its second queue.
    let mut all = late_packets(&[routed("e", "1", 1, &["a"]), routed("e", "2", 2, &["a"])].concat());
    for (millis, packet) in (1..).zip(&mut all) {
        packet.time = millis * 1_000_000;
    }
    assert_eq!(["messages", "clients"].map(|command| listed(command, STALLED, &file(&all))), [None, None]);
}
