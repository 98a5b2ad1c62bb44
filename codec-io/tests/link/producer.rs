//! `Producer` and `Calls`, with a Fila server in memory and tokio's paused clock.

use std::assert_matches;
use std::future::{pending, ready};
use std::io::{self, ErrorKind};
use std::sync::Arc;
use std::time::Duration;

use codec_common::session::{Connection, SendError, SessionLimits};
use codec_io::tokio::{Calls, Link, Producer, transfer};
use fila_codec::RequestId;
use fila_codec::message::{EnqueueItemResult, EnqueueResult};
use fila_codec::session::client::Output;
use fila_codec::session::server::{ServerEvent, Settings, accept};
use tokio::io::{DuplexStream, duplex};
use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep, timeout};

use crate::clients::{Client, QUEUE};

const SECOND: Duration = Duration::from_secs(1);
const SEND_TIMEOUT: Duration = Duration::from_secs(10);
/// The loop fails to encode this message.
const INVALID: u32 = u32::MAX;

/// Returns a stream to a server that takes this time for each message.
fn server(delay: Duration) -> DuplexStream {
    let (near, mut far) = duplex(1000);
    let mut server = Connection::new(accept(Settings::default(), Duration::ZERO));
    let start = std::time::Instant::now();
    tokio::spawn(async move {
        while let Ok(Some(mut wait)) = server.wait(start.elapsed()) {
            _ = transfer(&mut wait, &mut far, start).await;
            while let Some((event, session)) = server.next_event() {
                match event.unwrap() {
                    ServerEvent::Connect(request, _) => session.welcome(request),
                    ServerEvent::Enqueue(request, _) => {
                        sleep(delay).await;
                        let results = [EnqueueItemResult::default()];
                        session.accept(
                            request,
                            &EnqueueResult { results: results[..].into(), ..Default::default() },
                        );
                    }
                    _ => {}
                }
            }
        }
    });
    near
}

struct Service {
    link: Link<Output, DuplexStream>,
    calls: Calls<Arc<u32>, RequestId>,
    /// The server's time for each message, or `None` in an outage.
    delay: Option<Duration>,
    /// The messages that the session has got.
    sent: Vec<u32>,
}

impl Service {
    fn new(
        send_timeout: Duration,
        max_in_flight: usize,
        delay: Option<Duration>,
    ) -> (Producer<Arc<u32>>, Self) {
        let (producer, calls) = Producer::new(send_timeout, max_in_flight);
        let mut link = Link::new(Output::connect(1));
        link.set_backoff(Duration::ZERO, SECOND / 10);
        (producer, Self { link, calls, delay, sent: Vec::new() })
    }

    async fn run_for(&mut self, time: Duration) {
        let running = async {
            loop {
                let open =
                    || ready(self.delay.map(server).ok_or(io::Error::from(ErrorKind::ConnectionRefused)));
                let send = |session: &mut Output, message: Arc<u32>| {
                    if *message == INVALID {
                        return Err("too long".into());
                    }
                    self.sent.push(*message);
                    session.publish(QUEUE, *message)
                };
                _ = self.calls.turn(&mut self.link, open, send).await;
                while let Some((event, session)) = self.link.next_event() {
                    self.calls.finish(session.outcome(&event.unwrap()));
                }
            }
        };
        _ = timeout(time, running).await;
    }
}

fn spawn_send(
    producer: &Producer<Arc<u32>>,
    message: impl Into<Arc<u32>>,
) -> JoinHandle<Result<(), SendError>> {
    let producer = producer.clone();
    let message = message.into();
    tokio::spawn(async move { producer.send(message).await })
}

#[tokio::test(start_paused = true)]
async fn neither_sends_nor_keeps_a_message_whose_caller_has_given_up() {
    let (producer, mut service) = Service::new(SEND_TIMEOUT, 1, None);
    let message = Arc::new(1);
    let timed_out = spawn_send(&producer, message.clone());
    assert_matches!(timeout(SECOND, producer.send(message.clone())).await, Err(_));
    service.run_for(SEND_TIMEOUT).await;
    assert!(!producer.is_ready());
    assert_eq!(timed_out.await.unwrap(), Err(SendError::NeverSent));
    assert_eq!(Arc::strong_count(&message), 1);

    let patient = spawn_send(&producer, 2);
    service.delay = Some(Duration::ZERO);
    service.run_for(SECOND).await;
    assert!(producer.is_ready());
    assert_eq!(patient.await.unwrap(), Ok(()));
    assert_eq!(service.sent, [2]);
}

#[tokio::test(start_paused = true)]
async fn a_message_wakes_an_idle_loop() {
    let (producer, mut service) = Service::new(SEND_TIMEOUT, 1, Some(Duration::ZERO));
    let caller = async {
        for message in 0..3 {
            sleep(SECOND).await;
            assert_eq!(timeout(SECOND / 10, producer.send(message.into())).await, Ok(Ok(())));
        }
    };
    tokio::join!(caller, service.run_for(SEND_TIMEOUT));
}

#[tokio::test(start_paused = true)]
async fn under_overload_the_oldest_messages_are_stored_and_the_others_never_sent() {
    let (producer, mut service) = Service::new(SEND_TIMEOUT, 1, Some(2 * SECOND));
    let sends: Vec<_> = (0..10).map(|message| spawn_send(&producer, message)).collect();
    service.run_for(SEND_TIMEOUT).await;
    // The third leaves after 4 seconds, and has time for its answer.
    assert_eq!(service.sent, [0, 1, 2]);
    for (message, send) in sends.into_iter().enumerate() {
        assert_eq!(send.await.unwrap(), if message < 3 { Ok(()) } else { Err(SendError::NeverSent) });
    }
}

#[tokio::test(start_paused = true)]
async fn an_unknown_message_keeps_its_place_until_the_session_has_its_result() {
    let (producer, mut service) = Service::new(SEND_TIMEOUT, 1, Some(12 * SECOND));
    let start = Instant::now();
    let first = spawn_send(&producer, 1);
    service.run_for(SECOND).await;
    assert_matches!(first.await.unwrap(), Err(SendError::Unknown(_)));
    assert_eq!(start.elapsed(), SEND_TIMEOUT);

    let _second = spawn_send(&producer, 2);
    service.run_for(SECOND).await;
    assert_eq!(service.sent, [1]);
    service.run_for(2 * SECOND).await;
    assert_eq!(service.sent, [1, 2]);
}

#[tokio::test(start_paused = true)]
async fn a_message_waits_while_the_session_is_full() {
    let (producer, mut service) = Service::new(SEND_TIMEOUT, 100, Some(SECOND));
    service.link.session_mut().set_limits(SessionLimits::new().with_max_requests(1));
    let sends = [1, 2].map(|message| spawn_send(&producer, message));
    service.run_for(SEND_TIMEOUT).await;
    for send in sends {
        assert_eq!(send.await.unwrap(), Ok(()));
    }
}

#[tokio::test(start_paused = true)]
async fn each_caller_learns_its_result_if_the_loop_ends() {
    let (producer, mut service) = Service::new(Duration::ZERO, 1, Some(SEND_TIMEOUT));
    let [taken, waiting] = [1, 2].map(|message| spawn_send(&producer, message));
    service.run_for(SECOND).await;
    assert!(producer.is_ready());
    drop(service);
    assert!(!producer.is_ready());
    assert_matches!(taken.await.unwrap(), Err(SendError::Unknown(_)));
    assert_eq!(timeout(SECOND, waiting).await.unwrap().unwrap(), Err(SendError::NeverSent));
    assert_eq!(timeout(SECOND, producer.send(3.into())).await, Ok(Err(SendError::NeverSent)));
}

#[tokio::test(start_paused = true)]
async fn a_message_that_cannot_be_encoded_is_refused_and_delays_no_other() {
    let (producer, mut service) = Service::new(SEND_TIMEOUT, 1, Some(Duration::ZERO));
    let sends = [INVALID, INVALID, INVALID, 1].map(|message| spawn_send(&producer, message));
    service.run_for(SECOND).await;
    let [invalid, .., valid] = sends;
    assert_eq!(invalid.await.unwrap(), Err(SendError::Refused("too long".into())));
    assert_eq!(valid.await.unwrap(), Ok(()));
}

#[tokio::test(start_paused = true)]
async fn a_new_link_answers_no_call_of_the_old_one() {
    let (producer, mut service) = Service::new(SEND_TIMEOUT, 1, Some(SEND_TIMEOUT));
    let old = spawn_send(&producer, 1);
    service.run_for(SECOND).await;

    // The new session gives this request the id of the old call.
    service.link = Link::new(Output::connect(1));
    service.link.session_mut().publish(QUEUE, 2).unwrap();
    service.delay = Some(Duration::ZERO);
    let new = spawn_send(&producer, 3);
    service.run_for(SECOND).await;
    assert_matches!(old.await.unwrap(), Err(SendError::Unknown(_)));
    assert_eq!(new.await.unwrap(), Ok(()));
}

#[tokio::test(start_paused = true)]
async fn a_result_that_the_loop_does_not_pass_on_frees_its_place() {
    let (producer, mut service) = Service::new(SEND_TIMEOUT, 1, Some(2 * SECOND));
    let forgotten = spawn_send(&producer, 1);
    service.run_for(SECOND).await;
    while service.link.next_event().is_none() {
        _ = service.link.turn(pending).await;
    }

    let next = spawn_send(&producer, 2);
    service.run_for(SEND_TIMEOUT).await;
    assert_matches!(forgotten.await.unwrap(), Err(SendError::Unknown(_)));
    assert_eq!(next.await.unwrap(), Ok(()));
}
