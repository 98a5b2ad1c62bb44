//! A queue that closes while a `configure` waits for its answer.

use super::rig::{Rig, SECOND, subscription};
use bmq_codec::schema::StatusCategory;
use bmq_codec::session::Handle;
use bmq_codec::session::client::Timeout;
use std::time::Duration;

const CANCELLED: &str = "Configured:E_CANCELED";
const REFUSED: Option<StatusCategory> = Some(StatusCategory::E_REFUSED);

fn with_neighbour() -> (Rig, Handle, Handle) {
    let (mut rig, queue) = Rig::with("bmq://d/q");
    let neighbour = rig.open("bmq://d/neighbour");
    rig.answer().forget();
    (rig, queue, neighbour)
}

fn stop_and_close(rig: &mut Rig, queue: Handle) {
    rig.output.configure(queue, &[]).unwrap();
    rig.output.close(queue).unwrap();
}

#[track_caller]
fn assert_works(rig: &mut Rig, neighbour: Handle) {
    rig.wait(30).put(neighbour, "n").answer().expect("put", "Ack");
}

#[test]
fn a_close_waits_for_a_configure_without_subscriptions() {
    let (mut rig, queue, neighbour) = with_neighbour();
    stop_and_close(&mut rig, queue);
    rig.expect("stop", CANCELLED);
    rig.answer().expect("final", "Closed");
    assert_works(&mut rig, neighbour);
}

#[test]
fn a_close_does_not_wait_for_a_configure_with_subscriptions() {
    let (mut rig, queue) = Rig::with("bmq://d/q");
    rig.output.configure(queue, &subscription(2)).unwrap();
    rig.output.close(queue).unwrap();
    rig.expect("configure stop", CANCELLED);
    rig.answer().expect("final", "Closed");
}

/// If the broker stops neither the deliveries nor the queue, the session has to end the connection of all queues.
#[test]
fn a_close_stops_the_deliveries_itself_if_the_configure_is_refused() {
    for verdict_on_the_close in [None, REFUSED] {
        let (mut rig, queue, neighbour) = with_neighbour();
        rig.peer.refusals.extend([REFUSED, None, verdict_on_the_close]);
        stop_and_close(&mut rig, queue);
        rig.expect("refused", CANCELLED);
        rig.answer().expect("stop final", "Closed");
        assert_works(&mut rig, neighbour);
    }
}

#[test]
fn a_close_stops_the_deliveries_itself_if_the_configure_times_out_a_moment_later() {
    for verdict_on_the_close in [None, REFUSED] {
        let (mut rig, queue, neighbour) = with_neighbour();
        rig.peer.refusals.extend([None, None, verdict_on_the_close]);
        rig.output.configure(queue, &[]).unwrap();
        rig.wait(9).put(queue, "a").output.close(queue).unwrap();
        rig.expect("stop put", CANCELLED);
        rig.wait(1).expect("stop", "");
        rig.wait(8).answer().expect("final", "Ack Closed");
        assert_works(&mut rig, neighbour);
    }
}

#[test]
fn a_close_waits_for_the_configure_only_until_its_own_timeout() {
    for timeout in [SECOND * 10, SECOND * 300, Duration::ZERO] {
        let (mut rig, queue, neighbour) = with_neighbour();
        rig.output.set_timeout(Timeout::Configure, timeout);
        stop_and_close(&mut rig, queue);
        rig.wait(9).expect("stop", CANCELLED);
        rig.wait(1).expect("stop", "Closed");
        rig.answer().expect("final", "");
        assert_works(&mut rig, neighbour);
    }
}

#[test]
fn a_close_that_waits_for_a_configure_ends_with_the_connection() {
    let (mut rig, queue, neighbour) = with_neighbour();
    stop_and_close(&mut rig, queue);
    rig.expect("stop", CANCELLED);
    rig.lose().expect("", "Closed");
    rig.reconnect(0).answer().expect("open configure", "Connected Opened");
    assert_works(&mut rig, neighbour);
}

#[test]
fn a_disconnect_follows_a_close_that_waits_for_a_configure() {
    let (mut rig, queue) = Rig::with("bmq://d/q");
    stop_and_close(&mut rig, queue);
    rig.output.disconnect();
    rig.expect("stop", CANCELLED);
    rig.answer().expect("final disconnect", "Closed Disconnected");
}
