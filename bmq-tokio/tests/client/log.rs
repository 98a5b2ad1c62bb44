//! What the client logs, and when.

use std::cell::RefCell;
use std::fmt::{Debug, Write};
use std::rc::Rc;
use std::sync::mpsc;

use bmq_tokio::*;
use tokio::time::sleep;
use tracing::field::Field;
use tracing::span::{Attributes, Id, Record};
use tracing::{Event, Metadata, Subscriber};

use crate::scripted::{A, B, Fault, SECOND, with_messages};

pub const UNHEARD: &str = "a send failed, and its receipt was dropped";

type Listener = Rc<dyn Fn(String)>;

thread_local! {
    static LISTENER: RefCell<Option<Listener>> = RefCell::default();
}

/// Passes each line to the listener of its thread. A subscriber for one thread would miss lines, because `tracing`
/// remembers that another thread had none.
struct ByThread;

impl Subscriber for ByThread {
    fn event(&self, event: &Event<'_>) {
        let mut line = String::new();
        event.record(&mut |field: &Field, value: &dyn Debug| write!(line, "{field}={value:?} ").unwrap());
        if let Ok(Some(listener)) = LISTENER.try_with(|listener| listener.borrow().clone()) {
            listener(line);
        }
    }

    fn enabled(&self, _: &Metadata<'_>) -> bool {
        true
    }

    fn new_span(&self, _: &Attributes<'_>) -> Id {
        Id::from_u64(1)
    }

    fn record(&self, _: &Id, _: &Record<'_>) {}
    fn record_follows_from(&self, _: &Id, _: &Id) {}
    fn enter(&self, _: &Id) {}
    fn exit(&self, _: &Id) {}
}

fn listen(listener: impl Fn(String) + 'static) {
    let _ = tracing::subscriber::set_global_default(ByThread);
    tracing::callsite::rebuild_interest_cache();
    LISTENER.set(Some(Rc::new(listener)));
}

/// The lines of this thread from now on.
pub struct Log(Rc<RefCell<Vec<String>>>);

impl Log {
    pub fn new() -> Self {
        let lines = Rc::<RefCell<Vec<_>>>::default();
        let shared = lines.clone();
        listen(move |line| shared.borrow_mut().push(line));
        Self(lines)
    }

    pub fn count(&self, text: &str) -> usize {
        self.0.borrow().iter().filter(|line| line.contains(text)).count()
    }
}

#[test]
fn a_subscriber_can_use_the_client() {
    let (lines, received) = mpsc::channel();
    let scenario = async move {
        let (broker, client, producer, mut consumer) = with_messages(Options::new(), 3).await;
        let observer = client.clone();
        listen(move |line| drop(lines.send((line, observer.is_ready()))));
        drop(consumer.receive().await.unwrap());
        let job = consumer.receive().await.unwrap();
        broker.fail(B, Fault::RefusesOpen);
        assert!(client.producer(B).await.is_err());
        broker.fail(A, Fault::RefusesOpen);
        broker.go_down().await;
        broker.come_up().await;
        drop(producer.post(&[], "a").await.unwrap());
        assert!(client.close().await.is_err());
        job.confirm();
    };
    // A deadlock would stop this thread for ever.
    std::thread::spawn(|| {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build();
        runtime.unwrap().block_on(scenario);
    });
    let expected = [
        "without a confirmation",
        "cannot open",
        "connected",
        "not restored",
        "in work",
        UNHEARD,
        "after the end",
    ];
    for text in expected {
        while !received.recv_timeout(SECOND * 60).expect(text).0.contains(text) {}
    }
}

#[tokio::test(start_paused = true)]
async fn a_timeout_that_nobody_hears_is_logged_and_fails_drain_but_not_flush() {
    for drops_early in [true, false] {
        let log = Log::new();
        let (broker, client, producer, _) = with_messages(Options::new().send_timeout(SECOND), 0).await;
        broker.go_down().await;
        let mut receipts: Vec<_> = (0..100).map(|_| producer.try_post(&[], "a").unwrap()).collect();
        receipts.retain(|_| !drops_early);
        assert!(producer.send("heard").await.is_err());
        client.flush().await.unwrap();
        drop(receipts);
        assert_eq!((log.count(UNHEARD), log.count(&format!("uri={A:?} error"))), (7, 7));
        sleep(SECOND * 60).await;
        drop(producer.try_post(&[], "later").unwrap());
        client.flush().await.unwrap();
        assert_eq!(log.count("total=101"), 1);
        broker.come_up().await;
        assert!(matches!(client.drain().await, Err(Error::Unfinished { sends: 101, .. })));
    }
}

#[tokio::test(start_paused = true)]
async fn a_refusal_that_nobody_hears_is_only_logged() {
    let log = Log::new();
    let (broker, client, producer, _) = with_messages(Options::new(), 0).await;
    broker.fail(A, Fault::IsFull);
    drop((producer.try_post(&[], "a").unwrap(), producer));
    client.drain().await.unwrap();
    assert_eq!((log.count(UNHEARD), log.count("LIMIT_MESSAGES"), client.counters().refused), (1, 1, 1));
}
