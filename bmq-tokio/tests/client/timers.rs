//! Timers, with a paused clock and a broker in memory that can misbehave.

use std::io;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use bmq_codec::schema::{RoutingFlags, StatusCategory};
use bmq_codec::session::broker::{AcceptOptions, BrokerEvent, Delivery, Settings, accept};
use bmq_tokio::*;
use tokio::io::{AsyncReadExt, AsyncWriteExt, BufWriter, DuplexStream};
use tokio::time::{Instant, sleep};

use crate::{soon, text};

const SECOND: Duration = Duration::from_secs(1);

#[derive(Clone, Copy, Default, PartialEq)]
enum Mood {
    #[default]
    Fine,
    Down,
    Silent,
    RefusesLogin,
    RefusesQueues,
    ClosesAfterLogin,
    Delivers,
    Broadcasts,
    DeliversDamage,
}

#[derive(Default)]
struct Script {
    mood: Mood,
    attempts: Vec<Instant>,
    logins: Vec<String>,
    confirmed: Vec<MessageGuid>,
}

#[derive(Clone, Default)]
struct Peer(Arc<Mutex<Script>>);

impl Peer {
    fn script(&self) -> MutexGuard<'_, Script> {
        self.0.lock().unwrap()
    }

    /// The credentials are the seconds since this call.
    async fn connect(&self, options: Options) -> Result<Client, Error> {
        let (peer, start) = (self.clone(), Instant::now());
        let login = move || async move {
            Ok(Credentials { mechanism: "BASIC".into(), data: start.elapsed().as_secs().to_string().into() })
        };
        let open = move || {
            peer.script().attempts.push(Instant::now());
            // With tiny buffers, a client hangs unless it flushes, and reads while it writes.
            let (ours, theirs) = tokio::io::duplex(64);
            tokio::spawn(peer.clone().serve(theirs));
            async { Ok(BufWriter::new(ours)) }
        };
        options.credentials(login).connect_with(open).await
    }

    async fn serve(self, mut stream: DuplexStream) -> io::Result<()> {
        let start = Instant::now();
        let (mut input, mut output) = accept(Settings::new([9; 6]), Duration::ZERO);
        let mut subscription = 0;
        while let len @ 1.. = stream.read(input.space()).await? {
            let mood = self.script().mood;
            match mood {
                Mood::Down => break,
                Mood::Silent => continue,
                _ => input.received(len, start.elapsed(), &mut output),
            }
            while let Some(event) = input.next(&mut output).map_err(io::Error::other)? {
                match (event, mood) {
                    (BrokerEvent::Open(..), Mood::ClosesAfterLogin) => return Ok(()),
                    (BrokerEvent::Open(request, _), Mood::Broadcasts) => {
                        output
                            .accept_with(request, &AcceptOptions::new().routing(RoutingFlags::AT_MOST_ONCE));
                    }
                    (BrokerEvent::Confirm(_, guid), _) => self.script().confirmed.push(guid),
                    (
                        BrokerEvent::Put(put, message),
                        Mood::Delivers | Mood::Broadcasts | Mood::DeliversDamage,
                    ) => {
                        let mut bytes = message.bytes().to_vec();
                        if mood == Mood::DeliversDamage {
                            // The plain payload now counts as compressed.
                            bytes[7] |= 0x20;
                        }
                        let to = Delivery {
                            handle: put.handle(),
                            subscription,
                            guid: put.guid(),
                            is_redelivery: false,
                        };
                        assert!(
                            output.deliver(&to, &bmq_codec::PutMessage::decode(&bytes).unwrap()).unwrap()
                        );
                        output.ack(put, bmq_codec::AckStatus::SUCCESS);
                    }
                    (BrokerEvent::Authenticate(request, _), Mood::RefusesLogin)
                    | (BrokerEvent::Open(request, _), Mood::RefusesQueues) => {
                        output.refuse(request, StatusCategory::E_REFUSED, "not today")
                    }
                    (BrokerEvent::Authenticate(request, credentials), _) => {
                        self.script().logins.push(String::from_utf8(credentials.data).unwrap());
                        output.accept_with(request, &AcceptOptions::new().lifetime(SECOND * 100));
                    }
                    (BrokerEvent::Configure(request, configure), _) => {
                        subscription = configure.subscriptions.first().map_or(0, |first| first.id);
                        output.accept(request);
                    }
                    (BrokerEvent::Connect(request, _) | BrokerEvent::Open(request, _), _) => {
                        output.accept(request)
                    }
                    (BrokerEvent::Put(put, _), _) => output.ack(put, bmq_codec::AckStatus::SUCCESS),
                    _ => {}
                }
            }
            stream.write_all(&output.transmit()).await?;
        }
        Ok(())
    }

    async fn be(&self, mood: Mood, seconds: u32) {
        self.script().mood = mood;
        sleep(SECOND * seconds).await;
    }
}

async fn connected(options: Options) -> (Peer, Client, Producer, Consumer) {
    let peer = Peer::default();
    let client = peer.connect(options).await.unwrap();
    let (producer, consumer) = client.open("bmq://d/q").await.unwrap();
    (peer, client, producer, consumer)
}

#[tokio::test(start_paused = true)]
async fn an_idle_client_stays_connected_and_renews_with_fresh_credentials() {
    let (peer, _, producer, _) = connected(Options::new()).await;
    peer.be(Mood::Fine, 200).await;
    for _ in 0..1000 {
        drop(producer.post(&[], "a").await.unwrap());
    }
    producer.send("b").await.unwrap();
    assert_eq!(peer.script().logins, ["0", "60", "140"]);
    assert_eq!(peer.script().attempts.len(), 1);
}

#[tokio::test(start_paused = true)]
async fn the_first_attempt_reports_a_refusal_or_silence() {
    for (mood, cause, seconds) in
        [(Mood::RefusesLogin, "not today", 0), (Mood::Silent, "does not respond", 10)]
    {
        let (peer, start) = (Peer::default(), Instant::now());
        peer.script().mood = mood;
        assert!(peer.connect(Options::new()).await.unwrap_err().to_string().contains(cause));
        assert_eq!(start.elapsed().as_secs(), seconds);
    }
    let error =
        Options::new().connect_with(std::future::pending::<io::Result<DuplexStream>>).await.unwrap_err();
    assert_eq!(error.to_string(), "connecting took too long");
}

#[tokio::test(start_paused = true)]
async fn waits_double_up_to_their_limit_and_vary() {
    let (peer, client, producer, mut consumer) =
        connected(Options::new().backoff(SECOND, SECOND * 32).max_reconnects(12)).await;
    peer.script().mood = Mood::Down;
    assert!(matches!(producer.send("a").await, Err(Error::Put(PutError::Unknown))));
    assert!(matches!(consumer.receive().await, Err(Error::Io(_))));
    assert!(matches!(*client.state().borrow(), State::Closed(Err(_))));
    let waits: Vec<_> = peer.script().attempts.windows(2).map(|pair| pair[1] - pair[0]).collect();
    for (index, wait) in waits.iter().enumerate() {
        let full = SECOND * (1 << index.min(5));
        assert!((full / 2..=full + SECOND / 100).contains(wait), "{waits:?}");
    }
    assert!(waits.len() == 12 && waits[6..].iter().any(|wait| *wait != waits[5]));
}

#[tokio::test(start_paused = true)]
async fn a_send_survives_a_silent_broker_and_refused_logins() {
    let (peer, client, producer, _) = connected(Options::new()).await;
    let receipt = producer.post(&[], "a").await.unwrap();
    peer.be(Mood::Silent, 40).await;
    assert!(matches!(*client.state().borrow(), State::Reconnecting(Error::Session(_))));
    peer.be(Mood::RefusesLogin, 40).await;
    assert!(matches!(*client.state().borrow(), State::Reconnecting(Error::Login(_))));
    peer.script().mood = Mood::Fine;
    tokio::try_join!(receipt, producer.send("b")).unwrap();
    assert!(peer.script().logins[1].parse::<u32>().unwrap() >= 80);
    assert!(matches!(*client.state().borrow(), State::Connected));
}

#[tokio::test(start_paused = true)]
async fn in_a_long_outage_sent_messages_expire_and_closing_fails_the_others() {
    let (peer, client, producer, _) = connected(Options::new().max_unacknowledged_bytes(1)).await;
    let start = Instant::now();
    peer.script().mood = Mood::Down;
    assert!(matches!(producer.send("a").await, Err(Error::Put(PutError::Unknown))));
    let results = tokio::join!(producer.send("stored"), producer.send("waits for room"), client.close());
    assert!(matches!(results, (Err(Error::Put(PutError::NeverSent)), Err(Error::Closed), Err(_))));
    assert_eq!(start.elapsed().as_secs(), 300);
}

#[tokio::test(start_paused = true)]
async fn closing_gives_up_on_a_silent_broker() {
    let (peer, client, producer, _) = connected(Options::new().close_timeout(SECOND * 2)).await;
    let start = Instant::now();
    peer.script().mood = Mood::Silent;
    let results = tokio::join!(producer.send("a"), client.close());
    assert!(matches!(results, (Err(Error::Put(PutError::Unknown)), Err(_))));
    assert_eq!(start.elapsed().as_secs(), 4);
}

#[tokio::test(start_paused = true)]
async fn closing_a_queue_fails_its_waiting_sends_at_once() {
    let (peer, _client, producer, _) = connected(Options::new().max_unacknowledged_bytes(1)).await;
    let start = Instant::now();
    peer.script().mood = Mood::Silent;
    let _stored = producer.post(&[], "stored").await.unwrap();
    let waiting = async { (producer.send("waits for room").await, start.elapsed()) };
    let (result, ()) = tokio::join!(waiting, producer.close());
    assert!(matches!(result, (Err(Error::Closed), Duration::ZERO)), "{result:?}");
}

#[tokio::test(start_paused = true)]
async fn opening_and_configuring_end_after_the_request_timeout() {
    let (peer, client, _, consumer) = connected(Options::new().request_timeout(SECOND * 2)).await;
    let start = Instant::now();
    peer.script().mood = Mood::Silent;
    let subscriptions = [Subscription { priority: 9, ..Subscription::default() }];
    let (opened, configured) =
        tokio::join!(soon(client.producer("bmq://d/other")), soon(consumer.configure(&subscriptions)));
    for error in [opened.unwrap_err(), configured.unwrap_err()] {
        assert!(
            matches!(error, Error::Queue(Refusal { category: StatusCategory::E_TIMEOUT, .. })),
            "{error}"
        );
    }
    assert_eq!(start.elapsed().as_secs(), 2);
}

#[tokio::test(start_paused = true)]
async fn messages_of_a_lost_connection_do_not_count_towards_the_broadcast_limit() {
    let (peer, _, producer, mut consumer) = connected(Options::new().max_broadcast_bytes(1000)).await;
    peer.script().mood = Mood::Delivers;
    producer.send("never received".repeat(100)).await.unwrap();
    peer.be(Mood::Down, 10).await;
    // Only a broadcast queue has the limit, so the domain changes its mode.
    peer.be(Mood::Broadcasts, 60).await;
    tokio::try_join!(producer.send("a"), producer.send("b")).unwrap();
    sleep(SECOND).await;
    for payload in ["a", "b"] {
        assert_eq!(text(&mut consumer).await, payload);
    }
}

#[tokio::test(start_paused = true)]
async fn a_queue_that_is_not_restored_tells_its_handles_why() {
    let (peer, _, producer, mut consumer) = connected(Options::new()).await;
    peer.be(Mood::Down, 10).await;
    peer.script().mood = Mood::RefusesQueues;
    assert!(matches!(consumer.receive().await, Err(Error::Queue(_))));
    assert!(matches!(consumer.receive().await, Err(Error::Closed)));
    assert!(matches!(producer.send("a").await, Err(Error::Queue(_))));
}

#[tokio::test(start_paused = true)]
async fn waits_also_grow_if_the_broker_closes_after_each_login() {
    let (peer, _, _producer, _) = connected(Options::new()).await;
    peer.be(Mood::Down, 4).await;
    peer.be(Mood::ClosesAfterLogin, 60).await;
    assert!((10..25).contains(&peer.script().attempts.len()));
}

#[tokio::test(start_paused = true)]
async fn an_unreadable_message_is_confirmed_only_if_it_is_discarded() {
    let (peer, client, producer, mut consumer) = connected(Options::new()).await;
    peer.script().mood = Mood::DeliversDamage;
    let (kept, discarded) = tokio::try_join!(producer.send("a"), producer.send("b")).unwrap();
    for sent in [kept, discarded] {
        assert!(matches!(consumer.receive().await, Err(Error::Unreadable(guid, _)) if guid == sent));
    }
    consumer.discard(discarded);
    client.close().await.unwrap();
    assert_eq!(peer.script().confirmed, [discarded]);
}
