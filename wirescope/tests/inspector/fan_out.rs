//! The fate `confirmed_so_far`, and the number of applications that have confirmed a message.

use crate::blind_spots::{late, put};
use crate::evidence::late as late_packets;
use crate::messages::{capture, on, rows};
use crate::partial::{all_on, confirm, push};
use crate::program::run;
use crate::views::{Frame, bmq_client, close_queue, control, event, file};
use codec_testkit::packets::FIN;
use serde_json::{Value, json};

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

/// Returns the fates as the last line of `messages` counts them.
#[track_caller]
fn counted(input: &[u8]) -> String {
    let done = run(&["messages", "-"], input);
    assert_eq!(done.status, 0, "{}", done.err);
    done.err.trim_end().rsplit_once(": ").unwrap().1.to_owned()
}

/// Returns the frames with which a producer and these applications open a queue, each on its own connection.
fn opened(apps: &[&str]) -> Vec<Frame> {
    let consumers = (1..).zip(apps).flat_map(|(conn, app)| all_on(conn, bmq_client("bmq://d/q", app, 1)));
    bmq_client("bmq://d/q", "", 0).into_iter().chain(consumers).collect()
}

#[test]
fn an_application_that_is_down_shows_in_the_number_of_confirmations() {
    // The capture has every `openQueue`, but nothing in it says that the queue has a second application.
    let input = capture(&[opened(&["billing"]), with_other_application(&[vec![], vec![]])].concat());
    assert_eq!(counted(&input), "2 confirmed by 1");
    let row = &rows(&["-"], &input)[0];
    assert_eq!(json!([row["fate"], row["confirmations"]]), json!(["confirmed_so_far", 1]));
    assert!(run(&["messages", "-"], &input).text().contains("  confirmed by 1  "));
    assert!(run(&["messages", "-v", "-"], &input).text().contains("  confirmed by 1\n"));
}

/// Returns the fates of the messages that the manual's filter for fan-out queues selects.
fn waiting(input: &[u8]) -> Value {
    let filter = "confirmations < 2 and fate != confirmed and fate != refused";
    let rows = rows(&["--where", filter, "-"], input);
    rows.iter().map(|row| json!([row["fate"], row["confirmations"]])).collect()
}

#[test]
fn the_filter_of_the_manual_finds_what_waits() {
    let input = late(&with_other_application(&[work(2, 1), vec![], vec![on(2, push(3))]]));
    assert_eq!(counted(&input), "1 confirmed by 1, 1 confirmed by 2, 1 unconfirmed");
    assert_eq!(waiting(&input), json!([["confirmed_so_far", 1], ["unconfirmed", 1]]));
    // Other queues have no such member.
    let ordinary = [opened(&[""]), put(1).to_vec(), all_on(1, vec![push(1), confirm(1), push(2)])].concat();
    assert_eq!(waiting(&capture(&ordinary)), json!([]));
}

#[test]
fn a_filter_for_confirmed_messages_gets_a_hint_if_it_misses_those_of_a_fan_out_queue() {
    const FAN_OUT: &str = "truth/confirm-right.pcap";
    const ORDINARY: &str = "bmq/broker/flow.pcap";
    for (file, filter, status, has_hint) in [
        (FAN_OUT, "fate = confirmed", 0, true),
        (FAN_OUT, "fate = CONFIRMED and size > 0", 0, true),
        (FAN_OUT, "fate = confirmed by 1", 2, true),
        (FAN_OUT, "fate = \"confirmed by 1\"", 2, true),
        (FAN_OUT, "fate = confirmed_by_1", 2, true),
        (FAN_OUT, "fate = confirmed or fate = unconfirmed", 0, false),
        (FAN_OUT, "fate starts with confirmed and size = 0", 0, false),
        (FAN_OUT, "fate = refused", 0, false),
        (FAN_OUT, "fate = lost", 2, false),
        (FAN_OUT, "payload contains \"confirmed by\"", 0, false),
        (ORDINARY, "fate = confirmed and size = 0", 0, false),
    ] {
        let done = run(&["messages", "--where", filter, file], "");
        let is_hinted = done.err.contains("`fate = confirmed_so_far and confirmations = 1`");
        assert_eq!((done.status, is_hinted), (status, has_hint), "{filter}: {}", done.err);
    }
    for (filter, number) in [
        ("fate = confirmed by 3", 3),
        ("fate = \"confirmed by 12\" or size = 5", 12),
        ("fate = confirmed by", 1),
    ] {
        let done = run(&["messages", "--where", filter, FAN_OUT], "");
        let hint =
            format!("\"confirmed by {number}\" has `fate = confirmed_so_far and confirmations = {number}`");
        assert!(done.err.contains(&hint), "{filter}: {}", done.err);
    }
    for (file, has_hint) in [(ORDINARY, true), (FAN_OUT, false)] {
        let done = run(&["messages", "--where", "confirmations > 5", file], "");
        assert_eq!(done.err.contains("only the messages of fan-out queues"), has_hint, "{}", done.err);
    }
}

#[test]
fn two_consumers_of_one_application_count_once() {
    let frames = with_other_application(&[work(2, 1)]);
    for (apps, expected) in [(["a", "a"], "1 confirmed by 1"), (["a", "b"], "1 confirmed by 2")] {
        assert_eq!(counted(&capture(&[opened(&apps), frames.clone()].concat())), expected);
    }
}

#[test]
fn a_confirmation_after_close_queue_proves_no_further_application() {
    let too_late = all_on(2, vec![push(2), close_queue(1, true), fan_out_confirm(2)]);
    let frames = with_other_application(&[work(2, 1), [too_late, work(3, 2)].concat(), work(3, 3)]);
    assert_eq!(counted(&late(&frames)), "3 confirmed by 2");
}

#[test]
fn a_late_confirmation_is_noticed_despite_a_later_close_or_a_missing_delivery() {
    let (close, confirm) = (on(2, close_queue(1, true)), on(2, fan_out_confirm(1)));
    let closes_again = vec![on(2, push(1)), close.clone(), confirm.clone(), close.clone()];
    let counts = [
        [put(1).to_vec(), work(1, 1), closes_again, work(3, 1)].concat(),
        // Connection 2 got the message before the capture.
        [work(1, 1), vec![close.clone()], work(3, 1), vec![confirm]].concat(),
        // A close before the delivery, or after the confirmation, casts no doubt.
        [put(1).to_vec(), work(1, 1), vec![close.clone()], work(2, 1), vec![close], work(3, 1)].concat(),
    ]
    .map(|frames| rows(&["-"], &late(&frames))[0]["confirmations"].clone());
    assert_eq!(counts, [2, 2, 3]);
}

#[test]
fn a_confirmation_that_may_be_lost_with_its_connection_proves_no_further_application() {
    let frames = with_other_application(&[work(2, 1), [work(2, 2), work(3, 2)].concat(), work(3, 3)]);
    assert_eq!(counted(&late_with_end(&frames, 2)), "3 confirmed by 2");
    // If that connection stays, there are three applications.
    assert_eq!(counted(&late(&frames)), "2 confirmed by 2, 1 confirmed by 3");
}

#[test]
fn a_connection_that_says_goodbye_loses_no_confirmation() {
    let goodbye = on(1, control("c2s", json!({"rId": 9, "disconnect": {}})));
    for (end, expected) in [(vec![goodbye], "1 confirmed by 2"), (vec![], "1 confirmed by 1")] {
        let frames = with_other_application(&[[end, work(2, 1)].concat()]);
        assert_eq!(counted(&late_with_end(&frames, 1)), expected);
    }
}

#[test]
fn two_applications_on_one_connection_both_count() {
    let mut frames = put(1).to_vec();
    for id in [1, 2] {
        let options = json!([{"type": "SUB_QUEUE_IDS_OLD", "ids": [id]}]);
        let push = event("PUSH", 1, json!({"payload": "00", "options": options}));
        frames.extend(all_on(1, vec![push, event("CONFIRM", 1, json!({"subQueueId": id}))]));
    }
    assert_eq!(counted(&late(&frames)), "1 confirmed by 2");
}

#[test]
fn a_queue_is_fan_out_even_if_one_consumer_sends_sub_queue_0() {
    // The Node.js SDK does that. Only it gets the second message.
    let by_node = |number| [put(number).to_vec(), all_on(1, vec![push(number), confirm(number)])].concat();
    assert_eq!(
        counted(&late(&[by_node(1), work(2, 1), by_node(2)].concat())),
        "1 confirmed by 1, 1 confirmed by 2"
    );
    // The manual names this limit.
    assert_eq!(counted(&late(&[by_node(1), by_node(2)].concat())), "2 confirmed");
}

/// Returns the STORAGE event with which a primary deletes message 1. It is a real one with another GUID and reason.
fn deletion(reason: u8) -> Frame {
    let filter = "recordType = DELETION";
    let lines = run(&["decode", "--json", "--where", filter, "cluster/cluster-legacy.pcap"], b"").lines();
    let mut records = lines[0]["message"]["messages"].as_array().unwrap().iter();
    let mut record = records.find(|one| one["record"]["recordType"] == "DELETION").unwrap().clone();
    let old = record["record"]["guid"].as_str().unwrap().to_lowercase();
    let mut payload = record["payload"].as_str().unwrap().replace(&old, &format!("40{:030x}", 1));
    // The reason is in the low bits of the first two bytes.
    payload.replace_range(2..4, &format!("{reason:02x}"));
    record["payload"] = payload.into();
    record.as_object_mut().unwrap().remove("record");
    ("s2c", json!({"protocol": "bmq", "type": "STORAGE", "message": {"messages": [record]}}))
}

#[test]
fn only_a_deletion_by_the_primary_makes_it_confirmed_and_an_expiry_does_not() {
    const IMPLICIT_CONFIRM: u8 = 1;
    const TTL_EXPIRATION: u8 = 2;
    for (reason, expected) in [(IMPLICIT_CONFIRM, "1 confirmed"), (TTL_EXPIRATION, "1 confirmed by 1")] {
        // Only a primary sends to two replicas at the same time.
        let to_replicas = [2, 3, 2].map(|conn| on(conn, deletion(reason))).to_vec();
        let input = capture(&[opened(&["a"]), with_other_application(&[to_replicas])].concat());
        assert_eq!(counted(&input), expected);
        assert_eq!(rows(&["-"], &input)[0]["confirmations"], 1);
        assert_eq!(waiting(&input) == json!([]), reason == IMPLICIT_CONFIRM);
    }
}
