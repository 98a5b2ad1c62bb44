//! `Error::Stalled` at the edges of a subscription's limit.

use bmq_tokio::{Consumer, Error, MessageGuid, Options, Producer, Subscription};
use tokio::time::timeout;

use crate::scripted::{A, Fault, SECOND, Scripted};
use crate::soon;

fn limit(max_unconfirmed_messages: i64) -> [Subscription; 1] {
    [Subscription { max_unconfirmed_messages, ..Subscription::default() }]
}

/// Opens a queue. Then drops this many messages.
async fn with_drops(limit: &[Subscription], drops: u64) -> (Producer, Consumer) {
    let client = Scripted::default().connect(Options::new()).await.unwrap();
    let (producer, mut consumer) = client.open_with(A, limit).await.unwrap();
    drop_messages(&producer, &mut consumer, drops).await;
    (producer, consumer)
}

/// Sends, receives and drops one message at a time.
async fn drop_messages(producer: &Producer, consumer: &mut Consumer, count: u64) {
    for _ in 0..count {
        producer.send("dropped").await.unwrap();
        drop(soon(consumer.receive()).await.unwrap());
    }
}

/// Sends 30 messages, and confirms those that arrive. Returns their number, and the count in each `Error::Stalled`.
async fn confirm_30_more(producer: &Producer, consumer: &mut Consumer) -> (usize, Vec<u64>) {
    for _ in 0..30 {
        producer.send("more").await.unwrap();
    }
    let mut confirmed = 0;
    let mut errors = Vec::new();
    while let Ok(result) = timeout(SECOND, consumer.receive()).await {
        match result {
            Ok(job) => {
                job.confirm();
                confirmed += 1;
            }
            Err(Error::Stalled(count)) => errors.push(count),
            Err(error) => panic!("{error}"),
        }
    }
    (confirmed, errors)
}

#[tokio::test(start_paused = true)]
async fn a_limit_that_the_broker_reaches_after_the_last_drop_is_reported_once() {
    let (producer, mut consumer) = with_drops(&limit(10), 9).await;
    assert!(timeout(SECOND, consumer.receive()).await.is_err(), "the broker has not stopped yet");
    assert_eq!(confirm_30_more(&producer, &mut consumer).await, (1, vec![9]));
}

#[tokio::test(start_paused = true)]
async fn the_delivery_that_reaches_the_limit_also_wakes_a_clone_for_the_error() {
    let (producer, consumer) = with_drops(&limit(10), 9).await;
    let [first, second] =
        [consumer.clone(), consumer].map(|mut clone| tokio::spawn(async move { clone.receive().await }));
    producer.send("last").await.unwrap();
    let _job = soon(first).await.unwrap().unwrap();
    assert!(matches!(soon(second).await.unwrap(), Err(Error::Stalled(9))));
}

#[tokio::test(start_paused = true)]
async fn the_80_percent_are_rounded_up() {
    // Each limit with the most drops at which BlazingMQ v0.95.14 resumes.
    for (messages, mark) in [(1, 0), (2, 1), (4, 3), (5, 4), (6, 5), (9, 8), (10, 8), (16, 13)] {
        let (producer, mut consumer) = with_drops(&limit(messages), 0).await;
        // No error can come before the deliveries have reached the limit.
        confirm_30_more(&producer, &mut consumer).await;
        drop_messages(&producer, &mut consumer, mark).await;
        assert_eq!(confirm_30_more(&producer, &mut consumer).await, (30, vec![]), "limit {messages}");

        drop_messages(&producer, &mut consumer, 1).await;
        let (confirmed, errors) = confirm_30_more(&producer, &mut consumer).await;
        assert!(confirmed < 30, "limit {messages}");
        assert_eq!(errors, [mark + 1], "limit {messages}");
    }
}

#[tokio::test(start_paused = true)]
async fn drops_before_a_configure_give_no_error_by_themselves() {
    for (drops, new_limit) in [(1, 1), (9, 10), (9, 1000)] {
        let (producer, mut consumer) = with_drops(&limit(10), drops).await;
        consumer.configure(&limit(new_limit)).await.unwrap();
        // Unlike the official broker, the scripted one keeps its count, so it may deliver only one message.
        let (confirmed, errors) = confirm_30_more(&producer, &mut consumer).await;
        assert!(confirmed > 0 && errors.is_empty(), "limit {new_limit}: {confirmed}, {errors:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_drop_after_a_configure_counts_towards_the_new_limit() {
    let (producer, mut consumer) = with_drops(&limit(10), 1).await;
    consumer.configure(&limit(1)).await.unwrap();
    drop_messages(&producer, &mut consumer, 1).await;
    assert_eq!(confirm_30_more(&producer, &mut consumer).await, (0, vec![2]));
}

/// Opens a queue with 30 messages that are unreadable as long as the broker has its fault.
async fn with_damage(limit: &[Subscription]) -> (Scripted, Producer, Consumer) {
    let broker = Scripted::default();
    broker.fail(A, Fault::Damages);
    (0..30).for_each(|_| broker.store(A, b"damaged"));
    let (producer, consumer) =
        broker.connect(Options::new()).await.unwrap().open_with(A, limit).await.unwrap();
    (broker, producer, consumer)
}

async fn unreadable(consumer: &mut Consumer) -> MessageGuid {
    match soon(consumer.receive()).await {
        Err(Error::Unreadable(guid, _)) => guid,
        other => panic!("{other:?}"),
    }
}

#[tokio::test(start_paused = true)]
async fn a_message_with_wrong_padding_is_unreadable_and_counts_towards_the_limit() {
    let broker = Scripted::default();
    broker.state().breaks_padding = true;
    for payload in ["damaged", "intact", "damaged", "last"] {
        broker.store(A, payload.as_bytes());
    }
    let client = broker.connect(Options::new()).await.unwrap();
    let (_producer, mut consumer) = client.open_with(A, &limit(2)).await.unwrap();
    let first = unreadable(&mut consumer).await;
    soon(consumer.receive()).await.unwrap().confirm();
    unreadable(&mut consumer).await;
    assert!(matches!(soon(consumer.receive()).await, Err(Error::Stalled(2))));
    consumer.discard(first);
    assert_eq!(soon(consumer.receive()).await.unwrap().payload()[..], *b"last");
}

#[tokio::test(start_paused = true)]
async fn unreadable_messages_fill_the_limit_until_they_are_discarded() {
    let bytes = Subscription { max_unconfirmed_bytes: 1, ..limit(1)[0].clone() };
    for (limit, count) in [(limit(10), 10), ([bytes], 1)] {
        let (broker, producer, mut consumer) = with_damage(&limit).await;
        for round in 0..2 {
            let mut guids = Vec::new();
            for _ in 0..count {
                guids.push(unreadable(&mut consumer).await);
            }
            assert!(matches!(soon(consumer.receive()).await, Err(Error::Stalled(found)) if found == count));
            if round == 1 {
                broker.fail(A, Fault::None);
            }
            guids.into_iter().for_each(|guid| consumer.discard(guid));
        }
        assert_eq!(confirm_30_more(&producer, &mut consumer).await, (60 - 2 * count as usize, vec![]));
    }
}

#[tokio::test(start_paused = true)]
async fn a_discard_withdraws_an_error_that_no_receive_has_returned() {
    let (broker, producer, mut consumer) = with_damage(&limit(1)).await;
    // The drop of this clone counts the message.
    let guid = unreadable(&mut consumer.clone()).await;
    broker.fail(A, Fault::None);
    consumer.discard(guid);
    assert_eq!(confirm_30_more(&producer, &mut consumer).await, (59, vec![]));
}

#[tokio::test(start_paused = true)]
async fn a_discard_after_a_configure_withdraws_the_error_and_allows_the_next_one() {
    let (_broker, _producer, mut consumer) = with_damage(&limit(1)).await;
    let guid = unreadable(&mut consumer.clone()).await;
    consumer.configure(&limit(1)).await.unwrap();
    consumer.discard(guid);
    unreadable(&mut consumer).await;
    assert!(matches!(soon(consumer.receive()).await, Err(Error::Stalled(1))));
}

#[tokio::test(start_paused = true)]
async fn an_unreadable_message_counts_when_its_clone_is_dropped() {
    let (_broker, _producer, mut consumer) = with_damage(&limit(1)).await;
    unreadable(&mut consumer.clone()).await;
    assert!(matches!(soon(consumer.receive()).await, Err(Error::Stalled(1))));
}

#[tokio::test(start_paused = true)]
async fn a_prompt_discard_gives_no_clone_the_error() {
    let (_broker, _producer, mut consumer) = with_damage(&limit(1)).await;
    let mut clone = consumer.clone();
    for _ in 0..30 {
        let guid = unreadable(&mut consumer).await;
        assert!(timeout(SECOND, clone.receive()).await.is_err());
        consumer.discard(guid);
    }
}
