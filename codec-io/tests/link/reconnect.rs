//! `Link` with BlazingMQ sessions on streams in memory.

use std::assert_matches;
use std::future::{pending, ready};
use std::io::{self, ErrorKind};
use std::time::{Duration, Instant};

use bmq_codec::AckStatus;
use bmq_codec::schema::{QueueFlags, StatusCategory};
use bmq_codec::session::broker::{self, BrokerEvent};
use bmq_codec::session::client::{self, ClientEvent, PutError, PutOptions};
use bmq_codec::session::{Connection, Handle};
use codec_io::tokio::{Link, Turn, transfer};
use tokio::io::{DuplexStream, copy_bidirectional, duplex};
use tokio::task::yield_now;
use tokio::time::{sleep, timeout};

use crate::PATIENCE;

type Client = Link<client::Output, DuplexStream>;

const QUEUE: Handle = Handle { queue_id: 0, sub_queue_id: 0 };
const SHORT: Duration = Duration::from_millis(50);

/// Returns a client with one message. Its clock does not start at 0, which must not delay its timers.
fn client(options: PutOptions) -> Client {
    let mut link = Link::new(client::connect(client::Settings::new([1; 6]), Duration::from_secs(60)));
    link.session_mut().open("bmq://d/q", QueueFlags::WRITE, &[]).unwrap();
    link.session_mut().put_with(QUEUE, &[], b"a", options).unwrap();
    link
}

/// Returns a stream to a new server.
async fn open(accepts_login: bool) -> io::Result<DuplexStream> {
    let (near, mut far) = duplex(1000);
    let mut server = Connection::new(broker::accept(broker::Settings::new([2; 6]), Duration::ZERO));
    let start = Instant::now();
    tokio::spawn(async move {
        while let Ok(Some(mut wait)) = server.wait(start.elapsed()) {
            _ = transfer(&mut wait, &mut far, start).await;
            while let Some((event, session)) = server.next_event() {
                match event.unwrap() {
                    BrokerEvent::Connect(request, _) if !accepts_login => {
                        session.refuse(request, StatusCategory::E_REFUSED, "no")
                    }
                    BrokerEvent::Connect(request, _) | BrokerEvent::Open(request, _) => {
                        session.accept(request)
                    }
                    BrokerEvent::Put(put, _) => session.ack(put, AckStatus::SUCCESS),
                    _ => {}
                }
            }
        }
    });
    Ok(near)
}

fn take_results(link: &mut Client) -> Vec<Result<(), PutError>> {
    let mut results = Vec::new();
    while let Some((event, session)) = link.next_event() {
        if let ClientEvent::Ack(ack) = event.unwrap() {
            results.push(session.outcome(&ack).map(drop));
        }
    }
    results
}

/// Runs the loop until a message has its result.
async fn next_result<F>(link: &mut Client, mut open: impl FnMut() -> F) -> Result<(), PutError>
where
    F: Future<Output = io::Result<DuplexStream>> + Send + 'static,
{
    loop {
        _ = timeout(PATIENCE, link.turn(&mut open)).await.unwrap();
        if let Some(result) = take_results(link).pop() {
            return result;
        }
    }
}

#[tokio::test]
async fn connects_although_each_turn_is_cancelled_or_has_events() {
    let mut link = client(PutOptions::default());
    let mut attempts = 0;
    let start = Instant::now();
    while !take_results(&mut link).contains(&Ok(())) {
        assert!(start.elapsed() < PATIENCE);
        link.session_mut().put_with(QUEUE, &[], b"b", PutOptions::default().timeout(SHORT)).unwrap();
        let open_slowly = || {
            attempts += 1;
            async {
                sleep(SHORT).await;
                open(true).await
            }
        };
        tokio::select! {
            biased;
            _ = link.turn(open_slowly) => {}
            () = ready(()) => yield_now().await,
        }
    }
    assert_eq!(attempts, 1);
}

#[tokio::test]
async fn a_message_expires_during_an_attempt() {
    let mut link = client(PutOptions::default().timeout(SHORT));
    assert_eq!(next_result(&mut link, pending).await, Err(PutError::NeverSent));
}

#[tokio::test]
async fn a_disconnect_does_not_wait_for_an_attempt() {
    let mut link = client(PutOptions::default());
    assert_matches!(timeout(SHORT, next_result(&mut link, pending)).await, Err(_));
    link.session_mut().disconnect();
    assert_eq!(next_result(&mut link, pending).await, Err(PutError::NeverSent));
    assert_matches!(link.turn(pending).await, Turn::Ended);
}

#[tokio::test]
async fn a_new_link_that_disconnects_makes_no_attempt() {
    let mut link = client(PutOptions::default());
    link.session_mut().disconnect();
    let mut attempts = 0;
    let mut counted = || {
        attempts += 1;
        open(true)
    };
    assert_eq!(next_result(&mut link, &mut counted).await, Err(PutError::NeverSent));
    assert_matches!(link.turn(counted).await, Turn::Ended);
    assert_eq!(attempts, 0);
}

#[tokio::test]
async fn a_loop_that_misses_the_end_starves_no_other_task() {
    for takes_events in [true, false] {
        let mut link = client(PutOptions::default());
        link.session_mut().disconnect();
        let other = tokio::spawn(async {});
        for _ in 0..1000 {
            _ = link.turn(pending).await;
            if takes_events {
                take_results(&mut link);
            }
        }
        assert!(other.is_finished(), "{takes_events}");
    }
}

#[tokio::test(start_paused = true)]
async fn an_attempt_that_hangs_times_out() {
    let mut link = client(PutOptions::default());
    loop {
        if let Turn::Failed(error) = link.turn(pending).await {
            return assert_eq!(error.kind(), ErrorKind::TimedOut);
        }
        take_results(&mut link);
    }
}

#[tokio::test]
async fn reconnect_leaves_a_working_connection() {
    let mut link = client(PutOptions::default());
    let mut attempts = 0;
    for expected in 1..=2 {
        let counted = || {
            attempts += 1;
            open(true)
        };
        assert_eq!(next_result(&mut link, counted).await, Ok(()));
        assert_eq!(attempts, expected);
        link.reconnect();
        link.session_mut().put(QUEUE, &[], b"b").unwrap();
    }
}

#[tokio::test]
async fn is_ready_only_from_the_login_to_the_end_of_its_connection() {
    let mut link = client(PutOptions::default());
    // The first attempt opens a stream, but its login is refused.
    while !matches!(link.turn(|| open(false)).await, Turn::Failed(_)) {
        take_results(&mut link);
        assert!(!link.is_ready());
    }
    assert_eq!(next_result(&mut link, || open(true)).await, Ok(()));
    assert!(link.is_ready());
    link.reconnect();
    assert!(!link.is_ready());

    link.session_mut().put(QUEUE, &[], b"b").unwrap();
    assert_eq!(next_result(&mut link, || open(true)).await, Ok(()));
    assert!(link.is_ready());
    link.session_mut().disconnect();
    assert!(!link.is_ready());
}

#[tokio::test]
async fn is_not_ready_as_soon_as_a_turn_has_seen_the_end_of_the_stream() {
    let mut link = client(PutOptions::default());
    let (near, mut far) = duplex(1000);
    let mut server = open(true).await.unwrap();
    let relay = tokio::spawn(async move { copy_bidirectional(&mut far, &mut server).await });
    let mut near = Some(near);
    assert_eq!(next_result(&mut link, || ready(Ok(near.take().unwrap()))).await, Ok(()));
    relay.abort();
    _ = relay.await;
    // The session still believes in its connection, and would keep a new call for the next one.
    _ = link.turn(pending).await;
    assert!(!link.is_ready());
}

/// Runs one attempt until the link is ready or fails. Returns the milliseconds of tokio's paused clock that it has taken.
async fn attempt(link: &mut Client, accepts_login: bool) -> u128 {
    let start = tokio::time::Instant::now();
    while !link.is_ready() && !matches!(link.turn(|| open(accepts_login)).await, Turn::Failed(_)) {
        take_results(link);
    }
    start.elapsed().as_millis()
}

/// Leaves the connection, and waits for its end.
async fn leave(link: &mut Client) {
    link.reconnect();
    while !matches!(link.turn(pending).await, Turn::Failed(_)) {
        take_results(link);
    }
}

#[tokio::test(start_paused = true)]
async fn backs_off_with_jitter_while_each_login_is_refused() {
    let mut link = client(PutOptions::default());
    assert_eq!(attempt(&mut link, false).await, 0);
    for longest in [100, 200, 400, 800, 1600] {
        let wait = attempt(&mut link, false).await;
        assert!((longest / 2..=longest).contains(&wait), "{wait} of {longest}");
    }
    let mut waits = Vec::new();
    for _ in 0..10 {
        waits.push(attempt(&mut link, false).await);
    }
    assert!(waits.iter().all(|wait| (1000..=2000).contains(wait)), "{waits:?}");
    assert_ne!(waits.iter().min(), waits.iter().max());
}

#[tokio::test(start_paused = true)]
async fn waits_no_longer_than_the_backoff_that_is_set() {
    let mut link = client(PutOptions::default());
    link.set_backoff(Duration::ZERO, Duration::from_millis(10));
    for _ in 0..10 {
        assert_matches!(attempt(&mut link, false).await, 0..=10);
    }
    assert_matches!(attempt(&mut link, false).await, 5..=10);
}

#[tokio::test(start_paused = true)]
async fn redirects_neither_raise_the_backoff_nor_remove_it() {
    let mut link = client(PutOptions::default());
    attempt(&mut link, true).await;
    for _ in 0..10 {
        // In an election, a follower names the old leader, which fails.
        leave(&mut link).await;
        assert_matches!(attempt(&mut link, false).await, 50..=200);
        assert_matches!(attempt(&mut link, true).await, 100..=400);
    }
}

#[tokio::test(start_paused = true)]
async fn the_backoff_starts_again_only_after_a_connection_has_lasted() {
    for (lifetime, expected) in [(1, 1000..=2000), (3, 50..=100)] {
        let mut link = client(PutOptions::default());
        for _ in 0..6 {
            attempt(&mut link, false).await;
        }
        let open_for_a_while = || async move {
            let (near, mut far) = duplex(1000);
            let mut server = open(true).await?;
            let lifetime = Duration::from_secs(lifetime);
            tokio::spawn(async move { timeout(lifetime, copy_bidirectional(&mut far, &mut server)).await });
            Ok(near)
        };
        while !matches!(link.turn(open_for_a_while).await, Turn::Failed(_)) {
            take_results(&mut link);
        }
        let wait = attempt(&mut link, false).await;
        assert!(expected.contains(&wait), "{wait} after {lifetime} s");
    }
}
