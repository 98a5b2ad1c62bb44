//! `flush`, `drain` and `close`, and the confirmations that they wait for.

use bmq_tokio::*;
use tokio::time::{Instant, advance, sleep, timeout};

use crate::log::Log;
use crate::scripted::{A, B, Fault, SECOND, with_jobs, with_messages};
use crate::{BROADCAST, Broker, now, soon, text, uri};

#[tokio::test(start_paused = true)]
async fn drain_lets_jobs_send_and_confirm_through_an_outage() {
    let (broker, client, producer, mut consumer) = with_messages(Options::new(), 3).await;
    drop(producer);
    let job = consumer.receive().await.unwrap();
    let work = async {
        assert!(matches!(consumer.receive().await, Err(Error::Closed)) && !client.is_ready());
        assert!(matches!(client.consumer("bmq://d/c").await, Err(Error::Closed)));
        let results = client.producer(B).await.unwrap();
        broker.go_down().await;
        drop(results.post(&[], "result").await.unwrap());
        drop((consumer, results));
        job.try_confirm().unwrap();
        sleep(SECOND * 10).await;
        broker.come_up().await;
    };
    tokio::join!(biased; client.drain(), work).0.unwrap();
    let mut state = broker.state();
    assert_eq!((state.queue(A).confirmed.len(), state.queue(B).payloads()), (1, vec!["result".into()]));
}

#[tokio::test(start_paused = true)]
async fn drain_ends_in_time_and_says_what_it_gave_up() {
    for is_frozen in [false, true] {
        let (broker, client, producer, mut consumer) = with_messages(Options::new(), 1).await;
        let job = consumer.receive().await.unwrap();
        broker.fail(A, Fault::Swallows);
        broker.change(|state| state.is_frozen = is_frozen);
        let _receipt = producer.post(&[], "a").await.unwrap();
        let start = Instant::now();
        let again = async {
            sleep(SECOND).await;
            client.drain().await
        };
        let result = tokio::join!(client.drain(), again).0;
        assert!(matches!(result, Err(Error::Unfinished { sends: 1, in_work: 1, .. })), "{result:?}");
        assert!(start.elapsed() >= SECOND * 30 && start.elapsed() < SECOND * 30 + SECOND / 5);
        assert!(matches!(job.try_confirm(), Err(Error::Closed)));
        assert_eq!(broker.state().disconnects, usize::from(!is_frozen));
    }
}

#[tokio::test(start_paused = true)]
async fn drain_waits_until_deliveries_have_stopped_but_disconnects_in_time() {
    let (broker, client, _producer, mut consumer) = with_messages(Options::new(), 1).await;
    let job = consumer.receive().await.unwrap();
    broker.change(|state| state.ignores_configure = true);
    let start = Instant::now();
    let work = async {
        sleep(SECOND).await;
        job.confirm();
        sleep(SECOND).await;
        assert_eq!(broker.state().disconnects, 0);
    };
    tokio::join!(biased; client.drain(), work).0.unwrap();
    assert_eq!((broker.state().disconnects, start.elapsed().as_secs()), (1, 30));
}

#[tokio::test(start_paused = true)]
async fn drain_takes_no_sends_after_the_last_job() {
    let log = Log::new();
    let (broker, client, producer, _) = with_messages(Options::new(), 0).await;
    broker.go_down().await;
    let _receipt = producer.post(&[], "early").await.unwrap();
    let work = async {
        assert!(matches!(producer.post(&[], "late").await, Err(Error::Closed)));
        broker.come_up().await;
    };
    tokio::join!(biased; client.drain(), work).0.unwrap();
    assert_eq!(log.count("in work"), 0);
}

#[tokio::test(start_paused = true)]
async fn drain_counts_a_lost_confirmation_once() {
    let (broker, client, _, mut consumer) = with_messages(Options::new(), 2).await;
    let (first, second) = (consumer.receive().await.unwrap(), consumer.receive().await.unwrap());
    consumer.close().await;
    let work = async {
        first.confirm();
        broker.go_down().await;
        broker.come_up().await;
        second.confirm();
    };
    let result = tokio::join!(biased; client.drain(), work).0;
    assert!(matches!(result, Err(Error::Unfinished { confirmations: 2, .. })), "{result:?}");
}

#[tokio::test]
async fn drain_starts_no_job_for_a_waiting_broadcast_message() {
    let broker = Broker::new();
    let client = broker.client().await;
    let (producer, mut consumer) = client.open(&uri(BROADCAST)).await.unwrap();
    producer.send("a").await.unwrap();
    let job = soon(consumer.receive()).await.unwrap();
    for _ in 0..20 {
        producer.send("waits").await.unwrap();
    }
    let work = async {
        assert!(matches!(consumer.receive().await, Err(Error::Lagged(1..=20))));
        assert!(matches!(consumer.receive().await, Err(Error::Closed)));
        job.confirm();
    };
    tokio::join!(biased; client.drain(), work).0.unwrap();
}

#[tokio::test(start_paused = true)]
async fn an_idle_client_drains_at_once_without_a_connection() {
    let (broker, client, producer, _) = with_messages(Options::new(), 1).await;
    broker.go_down().await;
    let start = Instant::now();
    client.flush().await.unwrap();
    client.drain().await.unwrap();
    assert!(start.elapsed() < SECOND && matches!(producer.send("late").await, Err(Error::Closed)));
    assert!(matches!(client.flush().await, Err(Error::Closed)));
}

#[tokio::test(start_paused = true)]
async fn flush_waits_through_an_outage_but_not_for_later_sends() {
    let (broker, client, producer, mut consumer) =
        with_messages(Options::new().max_unacknowledged_bytes(1), 1).await;
    let stuck = client.producer(B).await.unwrap();
    let job = consumer.receive().await.unwrap();
    broker.fail(B, Fault::Swallows);
    broker.go_down().await;
    job.confirm();
    let later = async {
        let _receipt = stuck.post(&[], "later").await.unwrap();
        sleep(SECOND * 60).await;
        broker.come_up().await;
    };
    let flush = async {
        soon(client.flush()).await.unwrap();
        let mut state = broker.state();
        assert_eq!((state.queue(A).stored.len(), state.queue(A).confirmed.len()), (3, 1));
    };
    let sent = tokio::join!(biased; producer.send("stored"), producer.send("waits for room"), flush, later);
    assert!(sent.0.is_ok() && sent.1.is_ok());
}

#[tokio::test(start_paused = true)]
async fn a_confirmation_in_a_blocked_write_is_repeated() {
    let (broker, client, producer, mut consumer) = with_messages(Options::new(), 1).await;
    let job = consumer.receive().await.unwrap();
    broker.change(|state| state.is_frozen = true);
    drop(producer.post(&[], "long".repeat(1000)).await.unwrap());
    job.confirm();
    assert!(timeout(SECOND, client.flush()).await.is_err());
    broker.go_down().await;
    broker.change(|state| state.is_frozen = false);
    broker.come_up().await;
    client.close().await.unwrap();
    assert_eq!(broker.state().queue(A).confirmed.len(), 1);
}

#[tokio::test(start_paused = true)]
async fn a_message_that_is_confirmed_after_a_reconnect_is_not_handed_out_again() {
    let (broker, _client, _, mut consumer) = with_messages(Options::new(), 2).await;
    let job = consumer.receive().await.unwrap();
    broker.go_down().await;
    broker.come_up().await;
    job.confirm();
    assert_eq!(text(&mut consumer).await, "1");
}

#[tokio::test(start_paused = true)]
async fn close_fails_if_a_confirmation_was_never_written() {
    let (_broker, client, _, mut consumer) = with_messages(Options::new(), 1).await;
    let job = consumer.receive().await.unwrap();
    consumer.close().await;
    job.confirm();
    assert!(client.flush().await.is_err() && client.flush().await.is_ok());
    assert!(matches!(client.close().await, Err(Error::Unfinished { confirmations: 1, .. })));
}

#[tokio::test(start_paused = true)]
async fn close_fails_if_a_message_was_given_up() {
    let (broker, client, producer, _) = with_messages(Options::new().max_unacknowledged_bytes(1), 0).await;
    broker.fail(A, Fault::Swallows);
    let _receipt = producer.post(&[], "unacknowledged").await.unwrap();
    let (sent, result) = tokio::join!(biased; producer.send("waits for room"), client.close());
    assert!(matches!(sent, Err(Error::Closed)));
    assert!(matches!(result, Err(Error::Unfinished { sends: 1, .. })), "{result:?}");

    let (broker, client, producer, _) = with_messages(Options::new(), 0).await;
    broker.go_down().await;
    drop(producer.post(&[], "given up with its queue").await.unwrap());
    producer.close().await;
    broker.come_up().await;
    assert!(client.flush().await.is_err() && client.flush().await.is_ok());
    assert!(matches!(client.close().await, Err(Error::Unfinished { sends: 1, .. })));
}

#[tokio::test(start_paused = true)]
async fn drain_fails_if_it_loses_a_connection_to_which_it_has_written_confirmations() {
    for unproven in [0, 2] {
        let (broker, client, _, mut consumer) = with_messages(Options::new(), 4).await;
        text(&mut consumer).await;
        let mut jobs = Vec::new();
        for _ in 0..3 {
            jobs.push(consumer.receive().await.unwrap());
        }
        let work = async {
            sleep(SECOND).await;
            broker.change(|state| state.is_frozen = true);
            jobs.drain(..unproven).for_each(Message::confirm);
            sleep(SECOND).await;
            broker.go_down().await;
            broker.change(|state| state.is_frozen = false);
            broker.come_up().await;
            jobs.into_iter().for_each(Message::confirm);
        };
        match tokio::join!(biased; client.drain(), work).0 {
            Err(Error::Unfinished { confirmations, .. }) => assert_eq!((confirmations, unproven), (2, 2)),
            result => assert!(result.is_ok() && unproven == 0, "{result:?}"),
        }
        assert_eq!(broker.state().queue(A).confirmed.len(), 4 - unproven);
    }
}

#[tokio::test(start_paused = true)]
async fn bytes_from_the_node_do_not_prove_the_confirmations_of_a_drain() {
    let (broker, client, _, mut consumer) = with_messages(Options::new(), 2).await;
    let (first, second) = (consumer.receive().await.unwrap(), consumer.receive().await.unwrap());
    let work = async {
        sleep(SECOND).await;
        broker.change(|state| state.cut_off = [0].into());
        first.confirm();
        // Heartbeats arrive meanwhile.
        sleep(SECOND * 10).await;
        broker.go_down().await;
        broker.come_up().await;
        second.confirm();
    };
    let result = tokio::join!(biased; client.drain(), work).0;
    assert!(matches!(result, Err(Error::Unfinished { confirmations: 1, .. })), "{result:?}");
    assert_eq!(broker.state().queue(A).confirmed.len(), 1);
}

#[tokio::test(start_paused = true)]
async fn flush_and_drain_wait_for_a_blocked_write_and_repeat_its_confirmations() {
    let (broker, client, _producer, jobs) = with_jobs(Options::new(), 20).await;
    broker.change(|state| state.is_frozen = true);
    jobs.into_iter().for_each(Message::confirm);
    assert!(timeout(SECOND * 10, client.flush()).await.is_err());
    let outage = async {
        sleep(SECOND).await;
        broker.go_down().await;
        broker.change(|state| state.is_frozen = false);
        broker.come_up().await;
    };
    tokio::join!(biased; client.drain(), outage).0.unwrap();
    assert_eq!(broker.state().queue(A).confirmed.len(), 20);
}

#[tokio::test(start_paused = true)]
async fn flush_waits_neither_for_later_bytes_nor_for_later_confirmations() {
    let (broker, client, producer, jobs) = with_jobs(Options::new(), 40).await;
    broker.change(|state| state.is_slow = true);
    jobs.into_iter().for_each(Message::confirm);
    let later = async {
        sleep(SECOND / 2).await;
        drop(producer.post(&[], vec![7; 25_000]).await.unwrap());
    };
    tokio::join!(biased; timeout(SECOND * 10, client.flush()), later).0.unwrap().unwrap();

    let (broker, client, _producer, mut jobs) = with_jobs(Options::new(), 1).await;
    let other = client.producer(B).await.unwrap();
    broker.fail(A, Fault::IgnoresOpen);
    broker.fail(B, Fault::Swallows);
    drop(other.post(&[], "a").await.unwrap());
    let later = async {
        sleep(SECOND).await;
        broker.go_down().await;
        jobs.remove(0).confirm();
        broker.fail(B, Fault::None);
        broker.come_up().await;
    };
    tokio::join!(biased; timeout(SECOND * 10, client.flush()), later).0.unwrap().unwrap();
}

#[tokio::test(start_paused = true)]
async fn a_close_during_a_drain_does_not_prolong_it() {
    let (broker, client, _producer, jobs) = with_jobs(Options::new(), 1).await;
    broker.change(|state| state.is_frozen = true);
    let start = Instant::now();
    let close = async {
        sleep(SECOND * 10).await;
        now(client.close()).await;
        drop(jobs);
    };
    tokio::join!(biased; client.drain(), close).0.unwrap_err();
    assert_eq!(start.elapsed().as_secs(), 30);
}

#[tokio::test(start_paused = true)]
async fn a_drain_after_a_close_has_the_result_of_that_close() {
    let log = Log::new();
    let (_broker, client, _producer, _jobs) = with_jobs(Options::new(), 1).await;
    client.close().await.unwrap();
    client.drain().await.unwrap();
    assert_eq!((log.count("closing while messages are in work"), log.count("no connection")), (1, 0));
}

#[tokio::test(start_paused = true)]
async fn a_drain_does_not_fail_for_a_timeout_that_its_last_job_has_read() {
    let (broker, client, producer, mut jobs) = with_jobs(Options::new().send_timeout(SECOND), 1).await;
    broker.fail(A, Fault::Swallows);
    let work = async {
        producer.send("a").await.unwrap_err();
        jobs.remove(0).confirm();
    };
    tokio::join!(biased; client.drain(), work).0.unwrap();
    assert_eq!(client.counters().unknown, 1);
}

#[tokio::test(start_paused = true)]
async fn a_drain_without_a_connection_succeeds_if_it_finds_its_work_done_after_a_stall() {
    let (broker, client, _producer, jobs) = with_jobs(Options::new(), 1).await;
    broker.go_down().await;
    now(client.drain()).await;
    now(advance(SECOND * 60)).await;
    drop(jobs);
    client.drain().await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn a_confirmation_from_before_a_drain_counts_until_the_node_has_been_heard_after_it() {
    // One confirmation fits into the socket. Twenty block the write, and are written to the second connection.
    for count in [1, 20] {
        let (broker, client, _producer, mut jobs) = with_jobs(Options::new(), count + 1).await;
        broker.change(|state| state.is_frozen = true);
        jobs.drain(..count).for_each(Message::confirm);
        sleep(SECOND * 4).await;
        let work = async {
            for _ in 0..2 {
                broker.go_down().await;
                broker.change(|state| state.is_frozen = false);
                broker.come_up().await;
            }
            jobs.remove(0).confirm();
        };
        let result = tokio::join!(biased; client.drain(), work).0;
        let Err(Error::Unfinished { confirmations, .. }) = result else { panic!("{count}: {result:?}") };
        assert_eq!(confirmations, count as u64);
    }
}

#[tokio::test(start_paused = true)]
async fn a_drain_succeeds_if_two_copies_of_a_job_are_confirmed_in_an_outage() {
    let (broker, client, _producer, mut consumer) = with_messages(Options::new(), 1).await;
    let job = consumer.receive().await.unwrap();
    broker.go_down().await;
    broker.come_up().await;
    let copy = consumer.receive().await.unwrap();
    let work = async {
        broker.go_down().await;
        [job, copy].into_iter().for_each(Message::confirm);
        sleep(SECOND * 2).await;
        broker.come_up().await;
    };
    tokio::join!(biased; client.drain(), work).0.unwrap();
}

#[tokio::test(start_paused = true)]
async fn closing_a_producer_in_an_outage_fails_its_messages_at_once_unless_a_flush_comes_first() {
    for flushes in [false, true] {
        let (broker, client, producer, _) = with_messages(Options::new(), 0).await;
        broker.go_down().await;
        let receipt = producer.post(&[], "a").await.unwrap();
        let close = async {
            if flushes {
                client.flush().await.unwrap();
            }
            producer.close().await;
            (receipt.await, broker.state().is_down)
        };
        let recover = async {
            sleep(SECOND).await;
            broker.come_up().await;
        };
        let ((result, was_down), ()) = tokio::join!(close, recover);
        if flushes {
            assert!(result.is_ok() && !was_down, "{result:?}");
        } else {
            assert!(matches!(result, Err(Error::Put(PutError::NeverSent))) && was_down, "{result:?}");
        }
        assert_eq!(broker.state().queue(A).stored.len(), usize::from(flushes));
    }
}

#[tokio::test(start_paused = true)]
async fn closing_a_consumer_gives_up_its_confirmations_only_in_an_outage() {
    for is_down in [true, false] {
        let (broker, client, _, mut consumer) = with_messages(Options::new(), 1).await;
        let job = consumer.receive().await.unwrap();
        if is_down {
            broker.go_down().await;
        }
        job.confirm();
        timeout(SECOND, consumer.close()).await.unwrap();
        broker.come_up().await;
        assert_eq!(matches!(client.close().await, Err(Error::Unfinished { confirmations: 1, .. })), is_down);
        assert_eq!(broker.state().queue(A).confirmed.is_empty(), is_down);
    }
}
