//! Noticing a node that makes no progress, and leaving it.

use super::rig::{Rig, SECOND, subscription};
use bmq_codec::MessageGuid;
use bmq_codec::session::Handle;
use bmq_codec::session::client::*;
use std::time::Duration;

/// Returns a client with four addresses, which checks its node each `seconds`.
fn watching(seconds: u32) -> (Rig, Handle) {
    let (mut rig, queue) = Rig::with("bmq://d/q");
    rig.output.detect_stalls(4, Some(SECOND * 10 * seconds));
    (rig, queue)
}

/// Repeats a step for eleven checks, and returns the number of addresses to try.
fn stall_after(rig: &mut Rig, mut step: impl FnMut(&mut Rig) -> &mut Rig) -> usize {
    for _ in 0..11 {
        step(rig);
    }
    rig.output.take_stall()
}

fn stall(rig: &mut Rig) -> usize {
    stall_after(rig, |rig| rig.wait(1))
}

/// Returns a client whose node has not acknowledged its message in time.
fn stalled() -> (Rig, Handle) {
    let (mut rig, queue) = watching(1);
    assert_eq!(stall(rig.put(queue, "a")), 3);
    (rig, queue)
}

fn leave(rig: &mut Rig) -> &mut Rig {
    assert!(rig.output.leave_node(0));
    rig.peer.was_left = true;
    rig.forget().reconnect(0)
}

#[test]
fn a_client_leaves_only_while_its_node_stalls() {
    assert!(!watching(1).0.output.leave_node(0));

    let (mut rig, _) = stalled();
    rig.output.disconnect();
    assert!(!rig.output.leave_node(0));

    // The timers have not yet run after this delivery.
    let (mut rig, _) = stalled();
    rig.peer.push(0, MessageGuid([7; 16]), 0);
    let bytes: Vec<_> = rig.peer.connection.wire.drain(..).collect();
    codec_testkit::receive!(rig.input, rig.output, bytes, rig.now);
    assert!(matches!(rig.input.next(&mut rig.output), Ok(Some(ClientEvent::Delivered(..)))));
    assert!(!rig.output.leave_node(0));
}

#[test]
fn no_node_stalls_during_a_pause_or_a_disconnect_or_with_a_timeout_of_0() {
    let changes: [fn(&mut Output); 3] =
        [Output::pause_reading, Output::disconnect, |output| output.detect_stalls(4, Some(Duration::ZERO))];
    for change in changes {
        let (mut rig, queue) = watching(1);
        rig.output.set_timeout(Timeout::Disconnect, SECOND * 50);
        change(&mut rig.put(queue, "a").turn().output);
        assert_eq!(stall_after(&mut rig, tick), 0);
    }
}

/// Lets a second pass without any bytes.
fn tick(rig: &mut Rig) -> &mut Rig {
    rig.now += SECOND;
    rig.input.received(0, rig.now, &mut rig.output);
    rig.output.timed_out(rig.now);
    rig
}

#[test]
fn a_delivery_is_progress_and_a_download_that_has_stopped_is_not() {
    let (mut rig, queue) = watching(1);
    assert_eq!(stall_after(rig.put(queue, "a"), |rig| rig.push(0).wait(1)), 0);
    rig.peer.connection.wire.extend([0, 0, 1, 0]);
    assert_eq!(stall_after(rig.turn(), tick), 3);
}

#[test]
fn messages_that_wait_for_the_first_open_do_not_keep_a_client() {
    let (mut rig, _) = watching(1);
    rig.output.set_timeout(Timeout::Open, SECOND * 50);
    let opening = rig.open("bmq://d/opening");
    assert_eq!(stall(rig.put(opening, "a")), 3);
}

#[test]
fn one_timeout_counts_as_one_check() {
    // The session still waits for the answer to this open, in order to undo it.
    let (mut rig, _) = watching(20);
    rig.open("bmq://d/late");
    assert_eq!(stall_after(&mut rig, |rig| rig.wait(20)), 0);

    // The request keeps the checks running, but a node needs no cluster to answer it.
    let (mut rig, queue) = watching(2);
    rig.output.set_timeout(Timeout::Configure, Duration::ZERO);
    rig.output.configure(queue, &subscription(2)).unwrap();
    rig.put_with(queue, "a", PutOptions::default().timeout(SECOND));
    assert_eq!(stall_after(&mut rig, |rig| rig.wait(2)), 0);
}

#[test]
fn the_wait_of_a_broadcast_does_not_count() {
    let (mut rig, queue) = watching(1);
    let broadcast = rig.open("bmq://d/broadcast");
    assert_eq!(stall(rig.answer().put(broadcast, "a")), 0);
    assert_eq!(rig.answer().put(queue, "b").wait(1).wait(1).output.take_stall(), 0);
}

#[test]
fn a_healthy_queue_does_not_restart_the_search_for_one_whose_sends_time_out() {
    let (mut rig, healthy) = watching(2);
    let stuck = rig.open("bmq://d/stuck");
    let mut payloads = (0..).map(|number: u32| number.to_string());
    for expected in [3, 2] {
        rig.answer().put(healthy, &payloads.next().unwrap()).answer();
        let found = stall_after(&mut rig, |rig| {
            rig.put_with(stuck, &payloads.next().unwrap(), PutOptions::default().timeout(SECOND))
                .wait(1)
                .wait(1)
        });
        assert_eq!(found, expected);
        leave(&mut rig);
    }
}

#[test]
fn a_node_on_which_all_queues_wait_does_not_change_the_cause_of_the_search() {
    let (mut rig, stuck) = stalled();
    let healthy = rig.open("bmq://d/healthy");
    assert_eq!(stall(leave(&mut rig).answer_except(stuck).put(healthy, "b")), 2);
    assert_eq!(stall(leave(&mut rig).answer_except(stuck)), 1);
}

#[test]
fn work_that_is_done_does_not_end_a_later_search_for_opens_that_time_out() {
    let (mut rig, queue) = stalled();
    leave(&mut rig).answer().output.detect_stalls(4, Some(SECOND * 200));
    let mut uris = (0..).map(|number: u32| format!("bmq://d/{number}"));
    for expected in [3, 2] {
        rig.answer().put(queue, &uris.next().unwrap()).answer();
        let found = stall_after(&mut rig, |rig| {
            rig.open(&uris.next().unwrap());
            rig.wait(10).wait(10)
        });
        assert_eq!(found, expected);
        leave(&mut rig);
    }
}

#[test]
fn an_unsent_message_that_expires_does_not_end_the_wait_for_the_proof() {
    let (mut rig, queue) = stalled();
    leave(&mut rig).answer_except(queue).expect("open configure put", "Connected Opened");
    rig.put_with(queue, "b", PutOptions::default().timeout(SECOND)).wait(1).expect("", "NeverSent");
}

#[test]
fn a_closing_queue_goes_on_after_the_proof_if_its_other_messages_need_no_acknowledgement() {
    let (mut rig, queue) = stalled();
    leave(&mut rig).answer_one().answer_one().answer_one();
    rig.put_with(queue, "b", PutOptions::default().without_ack()).output.close(queue).unwrap();
    // The answer to the request that stops the deliveries overtakes the proof.
    rig.forget().peer.release(1);
    rig.turn().answer_one().expect("put final", "Ack");
}
