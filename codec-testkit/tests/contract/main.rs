//! The contract of `codec_common::session::Session`, for all six sessions.

mod buffers;
mod edges;
mod laws;
mod limits;
mod pair;
mod sides;

use std::time::Duration;

use buffers::*;
use codec_common::session::SessionLimits;
use codec_testkit::alloc_count;
use edges::*;
use limits::*;
use sides::{Client, End, START, Seen, Server, Side};

codec_testkit::count_allocations!();

const SECOND: Duration = Duration::from_secs(1);
const LIMITS: SessionLimits = SessionLimits::new();

fn refuses_a_long_frame_before_it_is_stored<S: Side>() {
    let (mut end, mut peer) = End::<S>::ready();
    end.output.set_limits(LIMITS.with_max_frame(20_000));
    assert_eq!(end.output.limits().max_frame(), 20_000);
    end.feed(&peer.message(10_000));
    assert_eq!(end.seen, [Seen::Message]);
    peer.feed(&end.transmit());
    end.feed(&peer.message(30_000)[..100]);
    end.assert_over_limit();
}

fn refuses_a_long_message<S: Side>() {
    let (mut end, mut peer) = End::<S>::ready();
    end.output.set_limits(LIMITS.with_max_message(20_000));
    end.feed(&peer.message(30_000));
    assert!(!end.seen.contains(&Seen::Message));
    // It is not dropped silently: the application gets an error, or the peer an answer.
    assert!(end.error.is_some() || end.seen == [Seen::Skipped] || !end.transmit().is_empty());
}

fn ends_if_a_frame_stays_unfinished<S: Side>() {
    let (mut end, mut peer) = End::<S>::ready();
    end.output.set_limits(LIMITS.with_input_timeout(10 * SECOND));
    for part in peer.message(1000).chunks(10).take(10) {
        assert!(end.error.is_none());
        end.feed(part);
        end.wait(SECOND, true);
    }
    end.assert_over_limit();
    assert!(end.error.unwrap().to_string().contains("did not finish"));
}

fn times_each_frame_by_itself<S: Side>() {
    let (mut end, mut peer) = End::<S>::ready();
    end.output.set_limits(LIMITS.with_input_timeout(2 * SECOND));
    let message = peer.message(100);
    let (first, second) = message.split_at(50);
    end.feed(first);
    for _ in 0..10 {
        end.wait(SECOND, true);
        end.feed(&[second, first].concat());
    }
    assert_eq!(end.seen, [Seen::Message; 10]);
}

fn a_pause_ends_neither_side<S: Side>() {
    let (mut end, mut peer) = End::<S>::ready();
    let message = peer.message(100);
    end.feed(&message);
    peer.feed(&end.transmit());
    // One message waits in the session, and half of another.
    end.read(&mut &[&message[..], &message[..50]].concat()[..]);
    end.output.pause_reading();
    assert!(!end.output.wants_input());
    let mut unread = message[50..].to_vec();
    for _ in 0..1200 {
        end.wait(SECOND, false);
        peer.wait(SECOND, true);
        peer.feed(&end.transmit());
        unread.extend(peer.transmit());
    }
    end.output.resume_reading();
    end.wait(SECOND, true);
    end.feed(&unread);
    assert!(end.error.is_none() && peer.error.is_none(), "{:?}, {:?}", end.error, peer.error);
    assert_eq!(end.seen, [Seen::Message; 3]);
}

fn wants_no_input_while_events_wait<S: Side>() {
    let (mut end, mut peer) = End::<S>::ready();
    assert!(end.output.wants_input());
    end.read(&mut &peer.message(100)[..]);
    assert!(!end.output.wants_input());
    assert_eq!(end.output.deadline(), Some(START));
    end.take_events();
    assert!(end.output.wants_input());
}

fn limits_input_whose_events_are_not_taken<S: Side>() {
    let (mut end, mut peer) = End::<S>::ready();
    end.output.set_limits(LIMITS.with_max_buffered(100_000));
    let message = peer.message(1000);
    (0..1000).for_each(|_| end.read(&mut &message[..]));
    assert!(end.output.fill().buffered_bytes < 110_000);
    end.take_events();
    end.assert_over_limit();
}

fn ignores_a_time_that_goes_backwards<S: Side>() {
    let (mut end, mut peer) = End::<S>::ready();
    end.now = Duration::ZERO;
    end.output.timed_out(end.now);
    end.read(&mut &peer.message(100)[..]);
    assert_eq!(end.output.deadline(), Some(START));
    end.take_events();
    assert!(end.output.deadline().is_none_or(|deadline| deadline > START));
}

fn reports_its_fill<S: Side>() {
    let (mut end, mut peer) = End::<S>::ready();
    assert_eq!(end.output.fill(), Default::default());
    end.feed(&peer.message(1000)[..600]);
    end.output.send_message(2000);
    let fill = end.output.fill();
    assert_eq!((fill.buffered_bytes, fill.unsent_bytes), (600, end.transmit().len()));
}

fn gives_memory_back<S: Side>() {
    let (mut end, mut peer) = End::<S>::ready();
    end.feed(&[&peer.message(1_000_000)[..], &[0]].concat());
    assert_eq!(end.seen, [Seen::Message]);
    end.wait(SECOND, true);
    let kept = alloc_count::owned_by(end);
    assert!(kept < 100_000, "{kept}");
}

fn a_silent_stranger_does_not_stay<S: Server>() {
    let mut end = End::<S>::new();
    end.wait(200 * SECOND, true);
    assert!(end.error.is_some() && end.output.has_ended());
}

fn a_stranger_gets_little_memory<S: Server>() {
    let mut end = End::<S>::new();
    end.feed(&[0, 3, 0, 0, 0x41, 2, 0, 0]);
    end.assert_over_limit();

    let mut end = End::<S>::new();
    end.feed(&S::PING.repeat(1_200_000 / S::PING.len()));
    assert!(end.error.is_some());
    assert!(end.output.fill().unsent_bytes < 1_100_000);
}

fn stops_reading_from_a_client_that_does_not_read<S: Server>() {
    let (mut end, _) = End::<S>::ready();
    end.output.set_limits(LIMITS.with_max_unsent(200_000));
    let pings = S::PING.repeat(100);
    let turns = (0..1000).take_while(|_| {
        end.feed(&pings);
        end.output.wants_input()
    });
    assert!(turns.count() < 1000);
    assert!(end.output.is_congested() && end.error.is_none());
    assert!(end.transmit().len() < 200_000);
    assert!(end.output.wants_input());

    // A loop that reads on reaches the limit.
    (0..1000).for_each(|_| end.feed(&pings));
    end.assert_over_limit();
    assert!(end.output.fill().unsent_bytes < 250_000);
}

/// Delivers 5.4 MB at 20 KB/s, and calls `report` after each partial write. Returns true if the session survives.
fn serves_a_slow_reader<S: Server>(is_congested: bool, is_mute: bool, report: fn(&mut S)) -> bool {
    let (mut end, mut peer) = End::<S>::ready();
    let mut unsent = Vec::new();
    let mut unread = Vec::new();
    for number in 0..6 {
        if is_congested && number == 4 {
            unsent = end.transmit();
        }
        end.output.send_message(900_000);
    }
    for _ in 0..400 {
        if unsent.is_empty() {
            end.output.resume_reading();
            unsent = end.transmit();
        }
        peer.feed(unsent.drain(..unsent.len().min(20_000)).as_slice());
        if !unsent.is_empty() {
            report(&mut end.output);
        }
        unread.extend(peer.transmit());
        if end.output.wants_input() {
            end.feed(&std::mem::take(&mut unread));
        }
        end.wait(SECOND, true);
        // A client of another library may send only answers.
        if !is_mute {
            peer.wait(SECOND, true);
        }
        if end.error.is_some() {
            return false;
        }
    }
    assert_eq!(peer.seen, [Seen::Message; 6]);
    true
}

fn keeps_a_slow_reader_if_partial_writes_are_reported<S: Server>() {
    let has_heartbeats = End::<S>::ready().0.output.deadline().is_some();
    let pause_if_congested = |output: &mut S| {
        if output.is_congested() {
            output.pause_reading();
        }
    };
    for is_congested in [true, false] {
        assert!(serves_a_slow_reader(is_congested, true, S::wrote_part));
        assert_eq!(serves_a_slow_reader::<S>(is_congested, true, |_| {}), !has_heartbeats);
        // The session is not congested while the last buffer is written.
        assert_eq!(serves_a_slow_reader(is_congested, true, pause_if_congested), !has_heartbeats);
    }
}

fn a_client_with_a_slow_download_keeps_itself_alive<S: Server>() {
    assert!(serves_a_slow_reader::<S>(false, false, |_| {}));
}

fn a_congested_server_waits_for_a_client_that_takes_bytes<S: Server>() {
    for takes_all in [true, false] {
        let (mut end, mut peer) = End::<S>::ready();
        end.output.set_limits(LIMITS.with_max_unsent(1000).with_input_timeout(2 * SECOND));
        end.feed(&peer.message(100)[..50]);
        for _ in 0..200 {
            if !end.output.is_congested() {
                end.output.send_message(600);
            }
            if takes_all {
                end.transmit();
            } else {
                end.output.wrote_part();
            }
            end.wait(SECOND, true);
        }
        assert!(end.error.is_none(), "{:?}", end.error);
    }
}

fn a_partial_write_keeps_neither_a_stranger_nor_a_dead_client<S: Server>() {
    let mut stranger = End::<S>::new();
    for _ in 0..200 {
        stranger.output.wrote_part();
        stranger.wait(SECOND, true);
    }
    assert!(stranger.error.is_some());

    let (mut end, _) = End::<S>::ready();
    let has_heartbeats = end.output.deadline().is_some();
    end.output.wrote_part();
    end.wait(200 * SECOND, true);
    assert_eq!(end.error.is_some(), has_heartbeats);
}

fn an_answer_that_has_arrived_beats_its_timeout<S: Client>() {
    let (mut end, mut peer) = End::<S>::ready();
    peer.feed(&end.message(100));
    end.wait(Duration::ZERO, true);
    end.read(&mut &peer.transmit()[..]);
    end.output.timed_out(START + 1000 * SECOND);
    end.take_events();
    assert_eq!(end.seen, [Seen::Success]);
}

fn is_full_at_the_limit_of_requests<S: Client>() {
    let (mut end, _) = End::<S>::ready();
    end.output.set_limits(LIMITS.with_max_requests(3));
    for _ in 0..3 {
        assert!(!end.output.has_no_room());
        end.output.send_message(10);
    }
    assert!(end.output.has_no_room());
}

fn calls_wait_without_a_connection<S: Client>() {
    let (mut end, _) = End::<S>::ready();
    end.output.send_message(100);
    for _ in 0..3 {
        end.output.lose(&mut end.input, end.now);
        end.output.send_message(100);
        end.wait(SECOND, true);
        assert!(end.transmit().is_empty() && !end.output.wants_input() && !end.output.has_ended());
        // This attempt fails too.
        end.output.connect_again(&mut end.input, end.now);
        assert!(!end.transmit().is_empty());
    }
    end.output.lose(&mut end.input, end.now);
    end.output.connect_again(&mut end.input, end.now);
    let mut peer = End::new();
    end.talk(&mut peer);
    assert_eq!((&end.seen[..], &peer.seen[..]), (&[Seen::Success; 4][..], &[Seen::Message; 4][..]));
}

fn no_handshake_times_out_without_a_connection<S: Client>() {
    let (mut end, _) = End::<S>::ready();
    assert!(!end.message(100).is_empty());
    end.output.lose(&mut end.input, end.now);
    end.wait(3600 * SECOND, true);
    assert!(end.error.is_none() && end.transmit().is_empty());
    assert_eq!(end.seen, [Seen::Failure], "a sent message gets its result");
}

fn disconnects_at_once_without_a_connection<S: Client>() {
    let (mut end, _) = End::<S>::ready();
    end.output.lose(&mut end.input, end.now);
    end.output.send_message(100);
    end.output.leave();
    end.wait(Duration::ZERO, true);
    assert!(end.output.has_ended());
    assert_eq!(end.seen, [Seen::Failure]);
}

/// Runs each test with the client or the server of each protocol.
macro_rules! contract {
    (all: $($all:ident)*; servers: $($servers:ident)*; clients: $($clients:ident)*;) => {
        contract!(bmq_client, bmq_codec::session::client::Output, $($all)* $($clients)*);
        contract!(fila_client, fila_codec::session::client::Output, $($all)* $($clients)*);
        contract!(mx_client, mx_codec::session::client::Output, $($all)* $($clients)*);
        contract!(bmq_broker, bmq_codec::session::broker::Output, $($all)* $($servers)*);
        contract!(fila_server, fila_codec::session::server::Output, $($all)* $($servers)*);
        contract!(mx_broker, mx_codec::session::broker::Output, $($all)* $($servers)*);
    };
    ($side:ident, $session:ty, $($test:ident)*) => {
        mod $side {
            $(
                #[test]
                fn $test() {
                    super::$test::<$session>();
                }
            )*
        }
    };
}

contract! {
    all:
        refuses_a_long_frame_before_it_is_stored
        refuses_a_long_message
        ends_if_a_frame_stays_unfinished
        times_each_frame_by_itself
        a_pause_ends_neither_side
        wants_no_input_while_events_wait
        limits_input_whose_events_are_not_taken
        ignores_a_time_that_goes_backwards
        reports_its_fill
        gives_memory_back
        the_limit_of_frames_applies_before_the_login
        silence_ends_the_login_but_exceeds_no_limit
        an_unfinished_frame_gets_its_full_time_after_a_pause
        waiting_events_are_due_when_a_pause_ends
        the_default_timeout_starts_again_while_an_upload_makes_progress
        the_default_timeout_starts_again_with_every_64_kib
        only_the_bytes_after_the_current_frame_count_as_buffered
        a_timeout_that_was_set_stays_absolute
        a_limit_that_is_not_set_keeps_the_default_of_the_session
        a_busy_sender_keeps_its_buffers_for_a_second
        a_paused_sender_gives_its_buffers_back
        a_busy_receiver_keeps_its_buffers_for_a_second;
    servers:
        a_silent_stranger_does_not_stay
        a_stranger_gets_little_memory
        stops_reading_from_a_client_that_does_not_read
        keeps_a_slow_reader_if_partial_writes_are_reported
        a_client_with_a_slow_download_keeps_itself_alive
        the_limits_of_unsent_bytes_are_exact
        a_congested_server_waits_for_a_client_that_takes_bytes
        a_partial_write_keeps_neither_a_stranger_nor_a_dead_client
        wants_no_input_that_would_wait_for_the_login
        the_fill_counts_credentials
        neither_a_short_transmission_nor_an_empty_read_keeps_buffers
        a_stranger_gets_no_kept_buffers;
    clients:
        an_answer_that_has_arrived_beats_its_timeout
        an_answer_that_is_read_late_beats_its_timeout
        an_earlier_time_does_not_shorten_a_timeout
        is_full_at_the_limit_of_requests
        a_limit_that_equals_the_default_applies
        a_client_stores_as_much_as_its_setting_allows
        calls_wait_without_a_connection
        no_handshake_times_out_without_a_connection
        disconnects_at_once_without_a_connection;
}
