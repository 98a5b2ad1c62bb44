//! BlazingMQ connections that have several queue ids for one queue, and those that only seem to.

use crate::blind_spots::{late, put};
use crate::messages::{capture, fates, rows};
use crate::partial::{all_on, confirm, push, testdata};
use crate::program::{run, run_in};
use crate::small_scenes::bytes_of;
use crate::views::{Frame, Packet, bmq_client, check, control, event, packets, read};
use serde_json::{Value, json};

const QUEUE: &str = "bmq://d/q";

/// Moves frames from queue id 0 to another one.
fn under(id: u32, frames: impl IntoIterator<Item = Frame>) -> Vec<Frame> {
    let moved = |(dir, line): Frame| {
        let text = line.to_string().replace("\"qId\":0", &format!("\"qId\":{id}"));
        (dir, text.replace("\"queueId\":0", &format!("\"queueId\":{id}")).parse().unwrap())
    };
    frames.into_iter().map(moved).collect()
}

/// Returns the CONFIRM of a fan-out application, which has the same number as queue id and as sub-queue id.
fn confirm_as(id: u32, number: usize) -> Vec<Frame> {
    under(id, [event("CONFIRM", number, json!({"subQueueId": id}))])
}

/// Returns the final `closeQueue` of queue id 0, for a producer or a consumer.
fn close(readers: u32) -> Frame {
    let handle = json!({
        "uri": QUEUE, "qId": 0, "flags": 6, "readCount": readers, "writeCount": 1, "adminCount": 0,
    });
    control("c2s", json!({"rId": 9, "closeQueue": {"handleParameters": handle, "isFinal": true}}))
}

/// Returns some members of each consumer of the first connection.
fn consumers(args: &[&str], input: &[u8], names: &[&str]) -> Value {
    let client = run(&[&["clients", "--json"], args].concat(), input).lines().remove(0);
    let members = |one: &Value| names.iter().map(|name| one[name].clone()).collect::<Value>();
    client["consumers"].as_array().unwrap().iter().map(members).collect()
}

fn late_fates(frames: &[Vec<Frame>]) -> String {
    fates(&rows(&["-"], &late(&frames.concat())))
}

#[test]
fn a_late_capture_joins_the_ids_of_a_producer_and_its_reader() {
    let done = run(&["messages", "--json", "bmq/two-ids/late-open.pcap"], b"");
    assert_eq!(fates(&done.lines()), "3 confirmed/1");
    assert!(!done.err.contains("none of them was delivered"), "{}", done.err);
}

#[test]
fn a_late_capture_has_one_row_for_a_message_to_three_applications() {
    let file = "bmq/two-ids/late-three-applications.pcap";
    assert_eq!(fates(&rows(&[file], b"")), "10 confirmed_so_far/3, 1 unconfirmed/3, 1 unknown/3");
    let numbers = consumers(&[file], b"", &["queueId", "confirmed", "stuck"]);
    assert_eq!(numbers, json!([[3, 12, 0], [4, 12, 0], [5, 11, 1]]));
}

#[test]
fn the_close_of_a_producer_leaves_an_application_stuck() {
    let args = ["--queue", "lab-2dcb870c9321ca35?id=baz", "bmq/two-ids/producer-closes.pcap"];
    assert_eq!(consumers(&args, b"", &["app", "stuck", "handedBack"]), json!([["baz", 1, 0]]));
}

#[test]
fn a_close_ends_only_the_consumer_that_has_its_queue_id() {
    for app in ["", "a"] {
        let reader = |id| under(id, [bmq_client(QUEUE, app, 1), vec![push(1)]].concat());
        for (about, frames, handed_back) in [
            ("a producer with its own id", [reader(1), vec![close(0)]], 0),
            ("a producer that shares the id", [reader(0), vec![close(0)]], 1),
            ("the reader", [reader(1), under(1, [close(1)])], 1),
            ("an earlier reader", [bmq_client(QUEUE, app, 1), [reader(1), vec![close(1)]].concat()], 0),
        ] {
            let input = capture(&[bmq_client(QUEUE, "", 0), frames.concat()].concat());
            assert_eq!(consumers(&["-"], &input, &["handedBack"]), json!([[handed_back]]), "{about} {app}");
        }
    }
}

#[test]
fn a_confirm_settles_the_delivery_under_its_own_queue_id() {
    let pushes = [1, 2].map(|id| under(id, [push(1)])).concat();
    for (id, expected) in [(1, ["confirmed", "unconfirmed"]), (2, ["unconfirmed", "confirmed"])] {
        let rows = rows(&["-"], &late(&[put(1).to_vec(), pushes.clone(), confirm_as(id, 1)].concat()));
        assert_eq!(fates(&rows), "1 unconfirmed/2");
        assert_eq!([0, 1].map(|at| &rows[0]["deliveries"][at]["outcome"]), expected);
    }
}

#[test]
fn a_reader_that_confirms_with_sub_queue_0_is_not_blamed_for_another() {
    let pushes = [1, 2].map(|id| under(id, [push(1)])).concat();
    let input = late(&[pushes, under(1, [confirm(1), confirm(1)])].concat());
    assert_eq!(consumers(&["-"], &input, &["queueId", "confirmed"]), json!([[1, 1], [2, 0]]));
}

#[test]
fn the_table_names_the_id_of_each_reader_only_if_a_queue_has_several() {
    let table = |file| run(&["clients", &format!("bmq/two-ids/{file}.pcap")], b"").text().to_owned();
    let several = table("late-three-applications");
    assert!(several.lines().nth(1).unwrap().contains(" id 5 "), "{several}");
    assert!(!table("late-open").contains(" id "));
}

#[test]
fn a_summary_names_a_queue_once_for_all_its_ids() {
    for (other, suffix) in [(QUEUE, "and 1 more"), ("bmq://d/other", "and 1 more, also in other")] {
        let mut both = push(1);
        let second = under(1, [push(1)]).remove(0).1["message"]["messages"][0].take();
        both.1["message"]["messages"].as_array_mut().unwrap().push(second);
        let frames = [bmq_client(QUEUE, "a", 1), under(1, bmq_client(other, "b", 1)), vec![both]];
        let list = run(&["list", "--type", "push", "-"], capture(&frames.concat())).text().to_owned();
        assert!(list.trim_end().ends_with(suffix), "{list}");
    }
}

#[test]
fn an_unanswered_open_under_another_id_does_not_keep_a_reader_from_closing() {
    let is_open = |frame: &Frame| frame.1["message"]["control"]["openQueue"].is_object();
    let again = under(1, bmq_client(QUEUE, "", 1).into_iter().filter(is_open));
    assert_eq!(again.len(), 1);
    let input = capture(&[bmq_client(QUEUE, "", 1), vec![push(1)], again, vec![close(1)]].concat());
    assert_eq!(consumers(&["-"], &input, &["handedBack"]), json!([[1]]));
}

#[test]
fn a_confirm_with_a_wrong_queue_id_is_no_second_delivery() {
    let frames = [all_on(1, put(1).to_vec()), vec![push(1)], under(8, [confirm(1)])];
    let rows = rows(&["-"], &late(&frames.concat()));
    assert_eq!(rows[0]["deliveries"].as_array().unwrap().len(), 1);
}

#[test]
fn two_subscriptions_under_one_queue_id_may_be_one_application() {
    let options = json!([{"type": "SUB_QUEUE_IDS_OLD", "ids": [7]}]);
    let again = event("PUSH", 1, json!({"payload": "00", "options": options}));
    let frames = [put(1).to_vec(), under(1, [push(1), again]), confirm_as(1, 1), vec![close(0)]];
    assert_eq!(late_fates(&frames), "1 unknown/2");
}

#[test]
fn a_message_that_is_forwarded_with_its_guid_is_in_two_queues() {
    let forwarded = [vec![push(1)], under(1, put(1)), vec![confirm(1)]].concat();
    assert_eq!(late_fates(std::slice::from_ref(&forwarded)), "1 accepted/0, 1 confirmed/1");
    assert_eq!(late_fates(&[forwarded[1..].to_vec()]), "1 accepted/0, 1 confirmed/1");
    // Either queue may have delivered it under the third id.
    let third = under(2, [push(1), confirm(1)]);
    assert_eq!(late_fates(&[forwarded.clone(), third]), "2 confirmed/1, 1 unknown/0");
    // The first queue delivers a message again that was forwarded at the capture's start.
    let again = [under(1, put(2)), vec![push(2), confirm(2)], forwarded];
    assert_eq!(late_fates(&again), "1 accepted/0, 2 confirmed/1, 1 unknown/0");
}

#[test]
fn two_ids_that_both_send_are_two_queues() {
    let frames = [put(1).to_vec(), under(1, put(2)), under(1, [push(1), confirm(1)])];
    assert_eq!(late_fates(&frames), "2 accepted/0, 1 confirmed/1");
}

#[test]
fn without_times_a_reader_cannot_be_told_from_a_forwarder() {
    let folder = tempfile::tempdir().unwrap();
    let frames = [put(1).to_vec(), under(1, [push(1), confirm(1)])].concat();
    for dir in ["c2s", "s2c"] {
        let bytes: Vec<_> = frames.iter().filter(|frame| frame.0 == dir).flat_map(bytes_of).collect();
        std::fs::write(folder.path().join(dir), bytes).unwrap();
    }
    let done = run_in(folder.path(), &["messages", "--json", "--c2s", "c2s", "--s2c", "s2c"], b"");
    assert_eq!(fates(&done.lines()), "1 confirmed/1, 1 unknown/0");
}

#[test]
fn the_ids_are_joined_at_the_limit_on_memory_too() {
    let job = |number| [put(number).to_vec(), under(1, [push(number), confirm(number)])].concat();
    let input = late(&(1..=100).flat_map(job).collect::<Vec<_>>());
    let done = run(&["messages", "--json", "--max-memory", "50K", "-"], input);
    assert!(done.err.contains("limit on memory reached"), "{}", done.err);
    assert_eq!(fates(&done.lines()), "100 confirmed/1");
}

/// Checks the parts of a whole capture that begin or end at each packet with data, and some that lack both ends.
fn check_parts(all: &[Packet]) {
    let whole = read(&[all]).0;
    let times: Vec<_> = all.iter().filter(|packet| packet.has_payload()).map(|packet| packet.time).collect();
    for (index, &time) in times.iter().enumerate() {
        let soon = times.get(index + 1 + index % 11).copied().unwrap_or(u64::MAX);
        for period in [0..time, time..u64::MAX, time..soon] {
            let part: Vec<_> = all.iter().filter(|packet| period.contains(&packet.time)).cloned().collect();
            check(&whole, &part, &period, &format!("{period:?}"));
        }
    }
}

#[test]
fn no_part_of_a_recording_has_a_wrong_fate() {
    check_parts(&testdata("bmq/two-ids/producer-closes.pcap"));
}

#[test]
fn no_part_has_a_wrong_fate_if_applications_lag_or_hang() {
    let mut frames = bmq_client(QUEUE, "", 0);
    for (id, app) in (1..).zip(["quick", "slow", "hung"]) {
        let renumber = |(dir, line): Frame| {
            (dir, line.to_string().replace("\"subId\":1", &format!("\"subId\":{id}")).parse().unwrap())
        };
        frames.extend(under(id, bmq_client(QUEUE, app, 1).into_iter().map(renumber)));
    }
    for number in 1..=4 {
        frames.extend(put(number));
        frames.extend((1..=3).flat_map(|id| under(id, [push(number)])));
        frames.extend(confirm_as(1, number));
        if number > 1 {
            frames.extend(confirm_as(2, number - 1));
        }
        if number < 3 {
            frames.extend(confirm_as(3, number));
        }
    }
    frames.push(close(0));
    check_parts(&packets(&capture(&frames)));
}
