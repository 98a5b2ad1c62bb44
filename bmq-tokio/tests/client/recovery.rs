//! A law: finished or failed work no longer counts towards a limit.
//! Each test repeats trouble and recovery more often than its limit allows.

use bmq_tokio::{Client, Credentials, Error, Options, Producer, State, Subscription};
use tokio::time::{Instant, sleep, timeout};

use crate::scripted::{A, Fault, SECOND, Scripted, with_messages};
use crate::{soon, text};

const ROUNDS: usize = 6;

/// Ends the connection, and lets this many attempts to connect fail, at the socket or at the login.
async fn outage(broker: &Scripted, attempts: usize, refuses_login: bool) {
    let before = broker.state().attempts.len();
    broker.change(|state| {
        state.is_down = !refuses_login;
        state.refuses_login = refuses_login;
        state.cuts += 1;
    });
    let end = Instant::now() + 60 * SECOND;
    while broker.state().attempts.len() < before + attempts && Instant::now() < end {
        sleep(SECOND / 100).await;
    }
    sleep(SECOND / 100).await;
    broker.change(|state| {
        state.is_down = false;
        state.refuses_login = false;
    });
}

fn is_closed(client: &Client) -> bool {
    matches!(*client.state().borrow(), State::Closed(_))
}

#[tokio::test(start_paused = true)]
async fn each_outage_has_all_of_max_reconnects() {
    for proves_quorum in [false, true] {
        for refuses_login in [false, true] {
            let credentials = || async { Ok(Credentials { mechanism: "BASIC".into(), data: "a:b".into() }) };
            let options =
                Options::new().max_reconnects(3).prove_quorum(proves_quorum).credentials(credentials);
            let (broker, client, producer, mut consumer) = with_messages(options, 0).await;
            for round in 0..ROUNDS {
                outage(&broker, 2, refuses_login).await;
                let sent = soon(producer.send("job")).await;
                assert!(sent.is_ok(), "round {round}: {sent:?}");
                assert_eq!(text(&mut consumer).await, "job");
                sleep(SECOND).await;
            }
            outage(&broker, 4, refuses_login).await;
            assert!(is_closed(&client));
        }
    }
}

#[tokio::test(start_paused = true)]
async fn each_outage_starts_with_the_first_backoff() {
    let (broker, _client, _producer, _consumer) = with_messages(Options::new(), 0).await;
    for round in 0..ROUNDS {
        let first = broker.state().attempts.len();
        let start = Instant::now();
        outage(&broker, 6, false).await;
        assert!(broker.state().attempts[first] <= start + SECOND / 9, "round {round}");
        sleep(60 * SECOND).await;
    }
}

#[tokio::test(start_paused = true)]
async fn each_refused_reopen_has_the_whole_request_timeout() {
    let (broker, _client, producer, mut consumer) =
        with_messages(Options::new().request_timeout(60 * SECOND), 0).await;
    let refuse_for = async |time| {
        broker.fail(A, Fault::RefusesOpen);
        broker.change(|state| state.cuts += 1);
        sleep(time).await;
        broker.fail(A, Fault::None);
    };
    for _ in 0..ROUNDS {
        refuse_for(30 * SECOND).await;
        soon(producer.send("job")).await.unwrap();
        assert_eq!(text(&mut consumer).await, "job");
        sleep(SECOND).await;
    }
    refuse_for(120 * SECOND).await;
    assert!(soon(producer.send("job")).await.is_err());
}

/// Posts until the client is full, and waits for the results. Returns whether each message was stored.
async fn fill(producer: &Producer, meanwhile: impl Future<Output = ()>) -> Vec<bool> {
    let mut receipts = Vec::new();
    loop {
        match producer.try_post(&[], vec![7; 1000]) {
            Ok(receipt) => receipts.push(receipt),
            Err(Error::Full) => break,
            Err(error) => panic!("{error}"),
        }
    }
    meanwhile.await;
    let mut results = Vec::new();
    for receipt in receipts {
        results.push(soon(receipt).await.is_ok());
    }
    results
}

#[tokio::test(start_paused = true)]
async fn failed_messages_free_their_unacknowledged_bytes() {
    for (fault, is_down) in [(Fault::IsFull, false), (Fault::Swallows, false), (Fault::Swallows, true)] {
        let broker = Scripted::default();
        let options = Options::new().max_unacknowledged_bytes(3500).send_timeout(5 * SECOND);
        let client = broker.connect(options).await.unwrap();
        let producer = client.producer(A).await.unwrap();
        for _ in 0..ROUNDS {
            broker.fail(A, fault);
            let trouble = async {
                if is_down {
                    broker.go_down().await;
                }
            };
            assert_eq!(fill(&producer, trouble).await, [false; 3], "{fault:?}");
            broker.fail(A, Fault::None);
            broker.come_up().await;
            assert_eq!(fill(&producer, async {}).await, [true; 3], "{fault:?}");
            assert_eq!((client.fill().pending, client.fill().stored_bytes), (0, 0));
        }
    }
}

#[tokio::test(start_paused = true)]
async fn lost_broadcasts_free_their_bytes() {
    let broker = Scripted::default();
    broker.state().queue(A).is_broadcast = true;
    let client = broker.connect(Options::new().max_broadcast_bytes(3900)).await.unwrap();
    let mut consumer = client.consumer(A).await.unwrap();
    for _ in 0..ROUNDS {
        for lost in [2, 0] {
            (0..3 + lost).for_each(|_| broker.store(A, &[b'x'; 1000]));
            sleep(SECOND).await;
            if lost > 0 {
                assert!(matches!(soon(consumer.receive()).await, Err(Error::Lagged(count)) if count == lost));
            }
            for _ in 0..3 {
                assert_eq!(text(&mut consumer).await.len(), 1000);
            }
        }
    }
}

#[tokio::test(start_paused = true)]
async fn dropped_messages_count_only_on_their_connection() {
    let broker = Scripted::default();
    let client = broker.connect(Options::new()).await.unwrap();
    let limit = [Subscription { max_unconfirmed_messages: 3, ..Subscription::default() }];
    let (producer, mut consumer) = client.open_with(A, &limit).await.unwrap();
    for _ in 0..ROUNDS {
        for _ in 0..2 {
            producer.send("job").await.unwrap();
            drop(soon(consumer.receive()).await.unwrap());
        }
        assert!(timeout(SECOND, consumer.receive()).await.is_err(), "two messages do not fill the limit");
        broker.go_down().await;
        broker.come_up().await;
        for _ in 0..2 {
            assert_eq!(text(&mut consumer).await, "job");
        }
    }
    client.close().await.unwrap();
}
