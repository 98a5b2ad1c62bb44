//! The edges of the contract: the time before the login, the end of a pause, and times that arrive late.

use std::time::Duration;

use codec_common::session::SessionLimits;

use crate::SECOND;
use crate::sides::{Client, End, START, Seen, Server, Side};

pub fn the_limit_of_frames_applies_before_the_login<S: Side>() {
    let mut end = End::<S>::new();
    end.output.set_limits(SessionLimits::new().with_max_frame(1000));
    end.feed(&[0, 0, 8, 0, 0x41, 2, 0, 0]);
    end.assert_over_limit();
}

pub fn silence_ends_the_login_but_exceeds_no_limit<S: Side>() {
    let mut end = End::<S>::new();
    end.wait(1000 * SECOND, true);
    assert!(end.error.as_ref().is_some_and(|error| !S::is_over_limit(error)), "{:?}", end.error);
}

pub fn an_unfinished_frame_gets_its_full_time_after_a_pause<S: Side>() {
    let (mut end, mut peer) = End::<S>::ready();
    end.output.set_limits(SessionLimits::new().with_input_timeout(2 * SECOND));
    end.feed(&peer.message(100)[..50]);
    end.output.pause_reading();
    end.wait(10 * SECOND, true);
    end.output.resume_reading();
    // The session has no clock, so the pause ends with the next time that it gets.
    end.wait(Duration::ZERO, true);
    end.wait(SECOND, true);
    assert!(end.error.is_none() && end.output.wants_input());
    end.wait(SECOND, true);
    end.assert_over_limit();
}

pub fn waiting_events_are_due_when_a_pause_ends<S: Side>() {
    let (mut end, mut peer) = End::<S>::ready();
    end.output.pause_reading();
    end.read(&mut &peer.message(100)[..]);
    end.wait(SECOND, false);
    end.output.resume_reading();
    assert_eq!(end.output.deadline(), Some(end.now));
}

fn flood<S: Server>() {
    let mut end = End::<S>::new();
    end.feed(&S::PING.repeat((2 << 20) / S::PING.len()));
    end.assert_over_limit();
    assert!(end.output.fill().unsent_bytes < (1 << 20) + 1000);
}

pub fn an_answer_that_is_read_late_beats_its_timeout<S: Client>() {
    let (mut end, mut peer) = End::<S>::ready();
    peer.feed(&end.message(100));
    end.wait(Duration::ZERO, true);
    end.now += 1000 * SECOND;
    end.feed(&peer.transmit());
    assert_eq!(end.seen, [Seen::Success]);
}

pub fn an_earlier_time_does_not_shorten_a_timeout<S: Client>() {
    let deadline = |now| {
        let (mut end, _) = End::<S>::ready();
        end.message(100);
        end.output.timed_out(now);
        end.output.deadline()
    };
    assert_eq!(deadline(Duration::ZERO), deadline(START));
}

#[test]
fn a_stranger_that_never_reads_exceeds_a_limit() {
    // Fila answers no ping before the handshake.
    flood::<bmq_codec::session::broker::Output>();
    flood::<mx_codec::session::broker::Output>();
}
