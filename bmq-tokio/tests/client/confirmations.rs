//! Confirmations across a reconnect. A replica discards those that come before a subscription.

use bmq_tokio::*;
use tokio::time::sleep;

use crate::scripted::{A, Fault, SECOND, Scripted, with_messages};

/// Returns a client with three jobs in progress, and a fourth that waits.
async fn with_jobs() -> (Scripted, Client, Consumer, Vec<Message>) {
    let (broker, client, _, mut consumer) = with_messages(Options::new(), 4).await;
    let mut jobs = Vec::new();
    for _ in 0..3 {
        jobs.push(consumer.receive().await.unwrap());
    }
    (broker, client, consumer, jobs)
}

fn assert_confirmed(broker: &Scripted) {
    let mut state = broker.state();
    assert_eq!((state.queue(A).confirmed.len(), state.discarded_confirmations), (3, 0));
}

#[tokio::test(start_paused = true)]
async fn a_drain_confirms_jobs_that_end_during_or_after_an_outage() {
    let (broker, client, _consumer, mut jobs) = with_jobs().await;
    let work = async {
        broker.go_down().await;
        jobs.remove(0).confirm();
        broker.come_up().await;
        jobs.into_iter().for_each(Message::confirm);
    };
    tokio::join!(biased; client.drain(), work).0.unwrap();
    assert_confirmed(&broker);
    let restored = broker.state().queue(A).subscriptions.pop().unwrap();
    assert_eq!((restored.max_unconfirmed_messages, restored.priority), (0, i32::MIN / 2));
}

#[tokio::test(start_paused = true)]
async fn flush_and_close_confirm_jobs_that_end_during_an_outage() {
    let (broker, client, _consumer, jobs) = with_jobs().await;
    broker.go_down().await;
    jobs.into_iter().for_each(Message::confirm);
    let end = async { client.flush().await.and(client.close().await) };
    tokio::join!(end, broker.come_up()).0.unwrap();
    assert_confirmed(&broker);
}

#[tokio::test(start_paused = true)]
async fn a_queue_that_closes_before_its_reopen_is_answered_still_confirms() {
    let (broker, client, consumer, jobs) = with_jobs().await;
    broker.fail(A, Fault::IgnoresOpen);
    broker.go_down().await;
    jobs.into_iter().for_each(Message::confirm);
    broker.come_up().await;
    let answer = async {
        sleep(SECOND).await;
        broker.fail(A, Fault::None);
    };
    tokio::join!(consumer.close(), answer);
    client.close().await.unwrap();
    assert_confirmed(&broker);
}

#[tokio::test(start_paused = true)]
async fn a_paused_consumer_gets_no_message_after_a_reconnect() {
    for is_broadcast in [false, true] {
        let broker = Scripted::default();
        broker.change(|state| state.queue(A).is_broadcast = is_broadcast);
        let client = broker.connect(Options::new()).await.unwrap();
        let (producer, mut consumer) = client.open_with(A, &[]).await.unwrap();
        broker.go_down().await;
        broker.come_up().await;
        producer.send("a").await.unwrap();
        assert!(tokio::time::timeout(SECOND, consumer.receive()).await.is_err());
    }
}
