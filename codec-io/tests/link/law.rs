//! The law: with a cut at each byte, an outage, refusals and a stop, each caller's answer is true, counted at the broker.

use std::assert_matches;
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::future::pending;
use std::time::Duration;

use codec_common::session::SendError;
use codec_io::tokio::{Calls, Link, Producer, Turn, tcp};
use mini_broker::MiniBroker;
use tokio::net::TcpStream;
use tokio::time::{sleep, timeout};

use crate::PATIENCE;
use crate::clients::{Client, IN_FLIGHT, QUEUE};

type Answer = Result<(), SendError>;
/// A queue and a number.
type Message = (&'static str, u32);

const SHORT: Duration = Duration::from_millis(2);
/// No queue has this name, and mini-broker cannot create it.
const NOWHERE: &str = "";

/// The loop of a service.
struct Service<C: Client> {
    link: Link<C, TcpStream>,
    calls: Calls<Message, C::Id>,
    address: String,
}

impl<C: Client> Service<C> {
    fn start(broker: &MiniBroker, send_timeout: Duration) -> (Producer<Message>, Self) {
        let (producer, calls) = Producer::new(send_timeout, IN_FLIGHT);
        let mut link = Link::new(C::connect(IN_FLIGHT));
        link.set_backoff(Duration::ZERO, SHORT);
        (producer, Self { link, calls, address: C::address(broker).to_string() })
    }

    /// Returns false at the end.
    async fn turn(&mut self) -> bool {
        let send = |session: &mut C, (queue, number)| session.publish(queue, number);
        let turn = self.calls.turn(&mut self.link, || tcp(&self.address), send).await;
        while let Some((event, session)) = self.link.next_event() {
            self.calls.finish(session.result(&event.unwrap()));
        }
        !matches!(turn, Turn::Ended)
    }

    async fn run_during<R>(&mut self, callers: impl Future<Output = R>) -> R {
        tokio::select! {
            result = timeout(PATIENCE, callers) => result.unwrap(),
            () = async { while self.turn().await {} } => panic!("the link has ended"),
        }
    }
}

/// What the callers were told.
#[derive(Default)]
struct Answers {
    last_number: Cell<u32>,
    told: RefCell<BTreeMap<u32, Answer>>,
}

impl Answers {
    async fn send(&self, producer: &Producer<Message>, queue: &'static str) -> Answer {
        self.last_number.update(|number| number + 1);
        let number = self.last_number.get();
        // This remains if the future is dropped, which the test does only without a connection.
        self.told.borrow_mut().insert(number, Err(SendError::NeverSent));
        let answer = producer.send((queue, number)).await;
        self.told.borrow_mut().insert(number, answer.clone());
        answer
    }

    /// Sends one message more than can be in flight.
    async fn send_three(&self, producer: &Producer<Message>) -> [Answer; 3] {
        let send = || self.send(producer, QUEUE);
        tokio::join!(send(), send(), send()).into()
    }
}

async fn with_cuts<C: Client>(broker: &MiniBroker, answers: &Answers) {
    let mut has_unknown = false;
    for byte in 0.. {
        let cut = broker.cut_next_connection_at(byte);
        let (producer, mut service) = Service::<C>::start(broker, Duration::ZERO);
        let told = service.run_during(answers.send_three(&producer)).await;
        has_unknown |= told.iter().any(|answer| matches!(answer, Err(SendError::Unknown(_))));
        assert!(told.iter().filter(|answer| answer.is_err()).count() <= IN_FLIGHT, "{byte}: {told:?}");
        if !cut.has_happened() {
            assert_eq!(told, [Ok(()), Ok(()), Ok(())]);
            break;
        }
        // An attempt to connect that is left behind would take the next cut.
        service.run_during(async { while answers.send(&producer, QUEUE).await.is_err() {} }).await;
    }
    assert!(has_unknown);
}

async fn with_an_outage<C: Client>(broker: &MiniBroker, answers: &Answers) {
    let (producer, mut service) = Service::<C>::start(broker, Duration::from_millis(100));
    let callers = async {
        while answers.send(&producer, QUEUE).await.is_err() {}
        broker.start_outage();
        while producer.is_ready() {
            sleep(SHORT).await;
        }
        assert_eq!(answers.send_three(&producer).await, [const { Err(SendError::NeverSent) }; 3]);
        _ = timeout(SHORT, answers.send_three(&producer)).await;
        broker.end_outage();
        while answers.send(&producer, QUEUE).await.is_err() {}
    };
    service.run_during(callers).await;
}

async fn with_refusals<C: Client>(broker: &MiniBroker, answers: &Answers) {
    let (producer, mut service) = Service::<C>::start(broker, Duration::ZERO);
    let callers = async {
        assert_matches!(answers.send(&producer, NOWHERE).await, Err(SendError::Refused(_)));
        broker.start_refusals();
        assert_matches!(answers.send(&producer, QUEUE).await, Err(SendError::Unknown(_)));
        broker.end_refusals();
        assert_eq!(answers.send(&producer, QUEUE).await, Ok(()));
    };
    service.run_during(callers).await;
}

/// Stops after each number of turns: in order, or by dropping the loop.
async fn with_stops<C: Client>(broker: &MiniBroker, answers: &Answers, disconnects: bool) {
    for turns in 0.. {
        let (producer, mut service) = Service::<C>::start(broker, Duration::ZERO);
        let is_finished = Cell::new(false);
        let callers = async {
            let told = answers.send_three(&producer).await;
            is_finished.set(true);
            told
        };
        let stopping = async {
            for _ in 0..turns {
                // Without a message, a turn waits for the next timer.
                while !is_finished.get() && timeout(SHORT, service.turn()).await.is_err() {}
            }
            if disconnects {
                service.link.session_mut().end();
                while service.turn().await {}
            }
            drop(service);
        };
        let (told, ()) = timeout(PATIENCE, async { tokio::join!(callers, stopping) }).await.unwrap();
        let has_unknown = told.iter().any(|answer| matches!(answer, Err(SendError::Unknown(_))));
        assert!(!(disconnects && has_unknown), "{turns}: {told:?}");
        if told.iter().all(Result::is_ok) {
            assert!(turns > 0);
            break;
        }
    }
}

/// Empties the queue, and returns how often it had each number. A message with the number 0 marks its end.
async fn count<C: Client>(broker: &MiniBroker) -> BTreeMap<u32, usize> {
    let address = C::address(broker).to_string();
    let mut link = Link::new(C::connect(1));
    link.session_mut().consume();
    link.session_mut().publish(QUEUE, 0).unwrap();
    let mut counts = BTreeMap::new();
    while !matches!(timeout(PATIENCE, link.turn(|| tcp(&address))).await.unwrap(), Turn::Ended) {
        while let Some((event, session)) = link.next_event() {
            match session.receive(event.unwrap()) {
                Some(0) => session.end(),
                Some(number) => *counts.entry(number).or_default() += 1,
                None => {}
            }
        }
    }
    counts
}

async fn check_law<C: Client>() {
    let broker = MiniBroker::start().unwrap();
    // This creates the queue.
    assert!(count::<C>(&broker).await.is_empty());

    let answers = Answers::default();
    with_cuts::<C>(&broker, &answers).await;
    with_an_outage::<C>(&broker, &answers).await;
    with_refusals::<C>(&broker, &answers).await;
    with_stops::<C>(&broker, &answers, true).await;
    with_stops::<C>(&broker, &answers, false).await;

    let counts = count::<C>(&broker).await;
    for (number, answer) in answers.told.take() {
        let allowed = match answer {
            Ok(()) => 1..=1,
            Err(SendError::Unknown(_)) => 0..=1,
            Err(_) => 0..=0,
        };
        let count = counts.get(&number).copied().unwrap_or(0);
        assert!(allowed.contains(&count), "message {number} got {answer:?}, and is stored {count} times");
    }
}

#[tokio::test]
async fn each_answer_of_fila_is_true() {
    check_law::<fila_codec::session::client::Output>().await;
}

#[tokio::test]
async fn each_answer_of_messagex_is_true() {
    check_law::<mx_codec::session::client::Output>().await;
}

async fn results_of_a_new_link<C: Client>() -> Vec<Answer> {
    let mut link = Link::<C, TcpStream>::new(C::connect(1));
    link.session_mut().publish(QUEUE, 1).unwrap();
    link.session_mut().end();
    let mut results = Vec::new();
    while !matches!(link.turn(pending).await, Turn::Ended) {
        while let Some((event, session)) = link.next_event() {
            results.extend(session.result(&event.unwrap()).map(|(_, result)| result));
        }
    }
    results
}

#[tokio::test]
async fn a_call_before_the_disconnect_of_a_new_link_is_never_sent() {
    let expected = [Err(SendError::NeverSent)];
    assert_eq!(results_of_a_new_link::<fila_codec::session::client::Output>().await, expected);
    assert_eq!(results_of_a_new_link::<mx_codec::session::client::Output>().await, expected);
}
