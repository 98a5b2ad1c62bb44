//! Captures that start after the queues were opened or bound: the applications that they prove, and the notes on the rest.

use crate::blind_spots::{late, put};
use crate::evidence::late as late_packets;
use crate::ledger_limits::{delivery, publish};
use crate::messages::{fates, on, rows};
use crate::partial::{all_on, confirm, push};
use crate::program::run;
use crate::views::{Frame, bmq_client, close_queue, control, event, file};
use codec_testkit::fixtures::read_testdata;
use codec_testkit::packets::FIN;
use serde_json::json;

fn fan_out_confirm(number: usize) -> Frame {
    event("CONFIRM", number, json!({"subQueueId": 1}))
}

/// Returns the delivery and the confirmation of a message of a fan-out queue.
fn work(conn: u64, number: usize) -> Vec<Frame> {
    all_on(conn, vec![push(number), fan_out_confirm(number)])
}

/// Returns the frames of messages that one application confirms on connection 1, each followed by the frames of another.
fn with_other_application(other: &[Vec<Frame>]) -> Vec<Frame> {
    let mut frames = Vec::new();
    for (number, other) in (1..).zip(other) {
        frames.extend([put(number).to_vec(), work(1, number), other.clone()].concat());
    }
    frames
}

/// Like `late`, but a client closes its connection with its last packet.
fn late_with_end(frames: &[Frame], conn: u8) -> Vec<u8> {
    let mut all = late_packets(frames);
    let last = all.iter_mut().rfind(|packet| packet.flow()[..4] == [10, 0, 0, conn]).unwrap();
    last.add_flags(FIN);
    file(&all)
}

#[test]
fn a_confirmation_after_close_queue_proves_no_further_application() {
    let too_late = all_on(2, vec![push(2), close_queue(1, true), fan_out_confirm(2)]);
    let frames = with_other_application(&[work(2, 1), [too_late, work(3, 2)].concat(), work(3, 3)]);
    assert_eq!(fates(&rows(&["-"], &late(&frames))), "2 confirmed/2, 1 confirmed/3");
}

#[test]
fn a_confirmation_that_is_lost_with_its_connection_proves_no_further_application() {
    let frames = with_other_application(&[work(2, 1), [work(2, 2), work(3, 2)].concat(), work(3, 3)]);
    assert_eq!(fates(&rows(&["-"], &late_with_end(&frames, 2))), "2 confirmed/2, 1 confirmed/3");
    // If that connection stays, there are three applications.
    assert_eq!(fates(&rows(&["-"], &late(&frames))), "1 confirmed/3, 2 unknown/2");
}

#[test]
fn an_application_that_leaves_while_another_lags_still_counts() {
    let frames = with_other_application(&[vec![], vec![], work(2, 1)]);
    assert_eq!(fates(&rows(&["-"], &late_with_end(&frames, 1))), "1 confirmed/2, 2 unknown/1");
}

#[test]
fn an_application_that_leaves_still_counts_if_it_confirmed_in_another_queue_first() {
    let mut frames = all_on(1, vec![push(9), confirm(9)]);
    for (_, line) in &mut frames {
        line["message"]["messages"][0]["queueId"] = 5.into();
    }
    frames.extend(with_other_application(&[vec![], vec![], work(2, 1)]));
    let rows = rows(&["--where", "producer exists", "-"], &late_with_end(&frames, 1));
    assert_eq!(fates(&rows), "1 confirmed/2, 2 unknown/1");
}

#[test]
fn only_the_last_confirmations_of_a_connection_can_be_lost() {
    // The other application had finished the first message before the capture.
    let lagging = with_other_application(&[vec![], vec![], vec![], work(2, 2)]);
    assert_eq!(fates(&rows(&["-"], &late_with_end(&lagging, 1))), "1 confirmed/2, 3 unknown/1");
    let again = [work(2, 3), work(3, 2), work(3, 3)].concat();
    let two_lost = with_other_application(&[work(2, 1), work(2, 2), again, work(3, 4)]);
    assert_eq!(fates(&rows(&["-"], &late_with_end(&two_lost, 2))), "2 confirmed/2, 2 confirmed/3");
}

#[test]
fn an_application_that_leaves_still_counts_if_it_confirmed_a_message_from_before_the_capture_first() {
    let leaving = [work(1, 1), put(2).to_vec(), work(1, 2)].concat();
    let frames = [leaving, work(2, 2), put(3).to_vec(), work(2, 3)].concat();
    let rows = rows(&["--where", "producer exists", "-"], &late_with_end(&frames, 1));
    assert_eq!(fates(&rows), "1 confirmed/2, 1 unknown/1");
}

#[test]
fn every_confirmation_counts_until_all_consumers_have_reached_the_messages_of_the_capture() {
    let lost = work(1, 2);
    let too_late = all_on(1, vec![push(2), close_queue(1, true), fan_out_confirm(2)]);
    for void in [lost, too_late] {
        let start = [work(3, 9), put(1).to_vec(), work(1, 1), put(2).to_vec(), void].concat();
        let behind = [start, work(2, 2), put(3).to_vec(), work(2, 3)].concat();
        let caught_up = [behind.clone(), work(3, 1), work(3, 2), work(3, 3)].concat();
        let fate = |frames| {
            let rows = rows(&["--where", "producer exists", "-"], &late_with_end(frames, 1));
            rows[2]["fate"].clone()
        };
        assert_eq!([&behind, &caught_up].map(|frames| fate(frames)), ["unknown", "confirmed"]);
    }
}

#[test]
fn a_connection_that_says_goodbye_loses_no_confirmation() {
    // The other application had finished the first message before the capture, and then catches up.
    let lagging = with_other_application(&[vec![], vec![]]);
    let goodbye = on(1, control("c2s", json!({"rId": 9, "disconnect": {}})));
    let frames = [lagging, vec![goodbye], work(2, 2), put(3).to_vec(), work(2, 3)].concat();
    assert_eq!(fates(&rows(&["-"], &late_with_end(&frames, 1))), "1 confirmed/2, 2 unknown/1");
}

#[test]
fn a_later_confirmation_vouches_for_those_of_deliveries_before_the_capture() {
    let held = all_on(1, vec![fan_out_confirm(1), fan_out_confirm(2)]);
    let frames = [held, put(3).to_vec(), work(1, 3), work(2, 2)].concat();
    let rows = rows(&["--where", "producer exists", "-"], &late_with_end(&frames, 1));
    assert_eq!(fates(&rows), "1 unknown/1");
}

#[test]
fn two_applications_that_leave_on_one_connection_both_count() {
    let mut frames = Vec::new();
    for number in [1, 2] {
        frames.extend(put(number));
        for id in [1, 2] {
            let options = json!([{"type": "SUB_QUEUE_IDS_OLD", "ids": [id]}]);
            let push = event("PUSH", number, json!({"payload": "00", "options": options}));
            frames.extend(all_on(1, vec![push, event("CONFIRM", number, json!({"subQueueId": id}))]));
        }
    }
    frames.extend(work(2, 1));
    assert_eq!(fates(&rows(&["-"], &late_with_end(&frames, 1))), "1 confirmed/3, 1 unknown/2");
}

#[test]
fn an_application_that_closes_another_queue_and_then_stops_still_counts() {
    let mut close = on(2, close_queue(1, true));
    close.1["message"]["control"]["closeQueue"]["handleParameters"]["qId"] = 5.into();
    for first in [[vec![close.clone()], work(2, 1)], [work(2, 1), vec![close.clone()]]] {
        let frames = with_other_application(&[first.concat(), vec![], vec![]]);
        assert_eq!(fates(&rows(&["-"], &late(&frames))), "1 confirmed/2, 2 unknown/1");
    }
}

/// Returns the list that follows these words in the notes of a command, which must succeed.
#[track_caller]
fn listed(command: &str, words: &str, input: &[u8]) -> Option<String> {
    let done = run(&[command, "-"], input);
    assert!(done.status == 0 && done.err.matches(words).count() <= 1, "{}", done.err);
    Some(done.err.split_once(words)?.1.split_once(". ")?.0.to_owned())
}

#[test]
fn one_note_names_the_fan_out_queues_that_may_have_further_applications() {
    let open = |conn, app| all_on(conn, bmq_client("bmq://d/q", app, 1));
    let reopened_to_write = all_on(1, bmq_client("bmq://d/q", "", 0));
    let sent = |conn, number| all_on(conn, put(number).to_vec());
    for (about, frames, expected) in [
        ("two consumers of one queue", vec![sent(0, 1), work(1, 1), work(2, 1)], Some("queue 0")),
        (
            "two queues",
            vec![sent(0, 1), work(1, 1), sent(2, 2), work(3, 2)],
            Some("queue 0 of conn 0, queue 0 of conn 2"),
        ),
        (
            "one openQueue is missing",
            vec![open(1, "a"), sent(0, 1), work(1, 1), work(2, 1)],
            Some("bmq://d/q"),
        ),
        (
            "only that of a producer is there",
            vec![reopened_to_write, sent(1, 1), work(1, 1)],
            Some("bmq://d/q"),
        ),
        ("only the producer is late", vec![open(1, "a"), sent(0, 1), work(1, 1)], None),
        ("no fan-out", vec![sent(0, 1), all_on(1, vec![push(1), confirm(1)])], None),
        ("nothing is confirmed", vec![sent(0, 1), work(1, 1), vec![on(2, push(1))]], None),
    ] {
        for command in ["messages", "clients"] {
            let words = "further applications may wait for the confirmed messages of these fan-out queues: ";
            assert_eq!(
                listed(command, words, &late(&frames.concat())).as_deref(),
                expected,
                "{command}: {about}"
            );
        }
    }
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
