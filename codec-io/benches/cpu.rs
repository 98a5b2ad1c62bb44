//! The CPU time of a `Link` and a `Producer`, next to a plain loop around a `Connection`.
//!
//! `cargo bench -p codec-io --all-features [-- TEXT]` prints the rows whose names contain the text. The clients of a row take
//! turns, each with a new loopback connection to a server that confirms all messages. Its thread's time does not count.
#![allow(clippy::unwrap_used, clippy::arithmetic_side_effects, reason = "a benchmark")]

use std::error::Error;
use std::hash::Hash;
use std::net::TcpListener;
use std::sync::Arc;
use std::time::{Duration, Instant};
use std::{env, thread};

use codec_common::session::{Connection, SendError, Session};
use codec_io::tokio::{Link, Producer, tcp, transfer};
use fila_codec::message::{Enqueue, EnqueueItemResult, EnqueueMessage, EnqueueResult};
use fila_codec::session::{client as fila, server as fila_server};
use mx_codec::json::{Object, RawBuf};
use mx_codec::payload::{Publish, PublishOk};
use mx_codec::session::{broker as mx_broker, client as mx};
use tokio::runtime::Builder;
use tokio::task::JoinSet;

/// The number of messages in flight, and of the producer's tasks.
const IN_FLIGHT: usize = 100;
/// The name and length of a payload, and the number of messages of each task in one run.
const SIZES: [(&str, usize, usize); 3] =
    [("100 B", 100, 300), ("4 KiB", 4 << 10, 100), ("256 KiB", 256 << 10, 4)];
const RUNS: usize = 15;

trait Client: Session<Input: Send> + Sized + Send + 'static {
    type Id: Eq + Hash + Send;
    type Server: Session;

    fn connect() -> (Self::Input, Self);
    fn publish(&mut self, payload: &RawBuf) -> Result<Self::Id, Box<dyn Error>>;
    fn result(&self, event: &Self::Event<'_>) -> Option<(Self::Id, Result<(), SendError>)>;
    fn accept() -> Connection<Self::Server>;
    fn answer(event: <Self::Server as Session>::Event<'_>, session: &mut Self::Server);
}

impl Client for fila::Output {
    type Id = fila_codec::RequestId;
    type Server = fila_server::Output;

    fn connect() -> (Self::Input, Self) {
        fila::connect(fila::Settings::default(), Duration::ZERO)
    }

    fn publish(&mut self, payload: &RawBuf) -> Result<Self::Id, Box<dyn Error>> {
        let payload = payload.as_raw().as_str().as_bytes().into();
        let message = EnqueueMessage { queue: "orders".into(), payload, ..Default::default() };
        Ok(self.send(&Enqueue { messages: [message][..].into() })?)
    }

    fn result(&self, event: &Self::Event<'_>) -> Option<(Self::Id, Result<(), SendError>)> {
        self.outcome(event)
    }

    fn accept() -> Connection<Self::Server> {
        Connection::new(fila_server::accept(fila_server::Settings::default(), Duration::ZERO))
    }

    fn answer(event: fila_server::ServerEvent<'_>, session: &mut Self::Server) {
        match event {
            fila_server::ServerEvent::Connect(request, _) => session.welcome(request),
            fila_server::ServerEvent::Enqueue(request, _) => {
                let results = [EnqueueItemResult::default()];
                session.accept(request, &EnqueueResult { results: results[..].into(), ..Default::default() });
            }
            _ => {}
        }
    }
}

impl Client for mx::Output {
    type Id = mx::CommandId;
    type Server = mx_broker::Output;

    fn connect() -> (Self::Input, Self) {
        let login = mx::Settings { username: "ada".into(), password: "secret".into(), ..Default::default() };
        mx::connect(mx::Settings { max_concurrent: IN_FLIGHT, ..login }, Duration::ZERO)
    }

    fn publish(&mut self, payload: &RawBuf) -> Result<Self::Id, Box<dyn Error>> {
        let [exchange_name, routing_key] = ["shop", "paid"].map(Into::into);
        Ok(self.send(&Publish {
            exchange_name,
            routing_key,
            message: payload.as_raw(),
            headers: Object::EMPTY,
        })?)
    }

    fn result(&self, event: &Self::Event<'_>) -> Option<(Self::Id, Result<(), SendError>)> {
        self.outcome(event)
    }

    fn accept() -> Connection<Self::Server> {
        let settings = mx_broker::Settings { connection_id: "1".into(), login_timeout: None };
        Connection::new(mx_broker::accept(settings, Duration::ZERO))
    }

    fn answer(event: mx_broker::BrokerEvent<'_>, session: &mut Self::Server) {
        match event {
            mx_broker::BrokerEvent::Auth(command, _) => session.accept(command, &Default::default()),
            mx_broker::BrokerEvent::Publish(command, _) => {
                session.accept(command, &PublishOk { exchange_name: "shop".into(), routed_queues: 1 });
            }
            _ => {}
        }
    }
}

#[derive(Clone)]
struct Work {
    address: String,
    payload: Arc<RawBuf>,
    messages: usize,
}

/// The progress of a loop that sends the messages itself.
#[derive(Default)]
struct Window {
    sent: usize,
    stored: usize,
}

impl Window {
    fn fill(&mut self, session: &mut impl Client, work: &Work) {
        while self.sent < work.messages.min(self.stored + IN_FLIGHT) {
            session.publish(&work.payload).unwrap();
            self.sent += 1;
        }
    }

    fn count<K>(&mut self, outcome: Option<(K, Result<(), SendError>)>) {
        if let Some((_, result)) = outcome {
            result.unwrap();
            self.stored += 1;
        }
    }
}

async fn with_loop<C: Client>(work: Work) {
    let mut socket = tcp(&work.address).await.unwrap();
    let mut connection = Connection::new(C::connect());
    let start = Instant::now();
    let mut window = Window::default();
    while window.stored < work.messages {
        if connection.is_ready() {
            window.fill(connection.session_mut(), &work);
        }
        let mut wait = connection.wait(start.elapsed()).unwrap().unwrap();
        assert!(transfer(&mut wait, &mut socket, start).await.is_none());
        while let Some((event, session)) = connection.next_event() {
            window.count(session.result(&event.unwrap()));
        }
    }
}

async fn with_link<C: Client>(work: Work) {
    let mut link = Link::new(C::connect());
    let mut window = Window::default();
    while window.stored < work.messages {
        if link.is_ready() {
            window.fill(link.session_mut(), &work);
        }
        _ = link.turn(|| tcp(&work.address)).await;
        while let Some((event, session)) = link.next_event() {
            window.count(session.result(&event.unwrap()));
        }
    }
}

async fn with_producer<C: Client>(work: Work) {
    let (producer, mut calls) = Producer::new(Duration::from_secs(60), IN_FLIGHT);
    let mut tasks = JoinSet::new();
    for _ in 0..IN_FLIGHT {
        let producer = producer.clone();
        tasks.spawn(async move {
            for _ in 0..work.messages / IN_FLIGHT {
                producer.send(()).await.unwrap();
            }
        });
    }
    let mut link = Link::new(C::connect());
    let mut window = Window::default();
    while window.stored < work.messages {
        _ = calls
            .turn(&mut link, || tcp(&work.address), |session: &mut C, ()| session.publish(&work.payload))
            .await;
        while let Some((event, session)) = link.next_event() {
            let outcome = session.result(&event.unwrap());
            window.stored += usize::from(outcome.is_some());
            calls.finish(outcome);
        }
    }
    tasks.join_all().await;
}

/// Returns the CPU time of the process and of this thread.
#[cfg(unix)]
fn cpu_times() -> [Duration; 2] {
    use rustix::time::{ClockId, clock_gettime};
    [ClockId::ProcessCPUTime, ClockId::ThreadCPUTime].map(|clock| clock_gettime(clock).try_into().unwrap())
}

#[cfg(not(unix))]
fn cpu_times() -> [Duration; 2] {
    unimplemented!("this benchmark needs Unix")
}

/// Serves one connection, and returns the CPU time of that.
fn serve<C: Client>(listener: &TcpListener) -> Duration {
    let (socket, _) = listener.accept().unwrap();
    socket.set_nodelay(true).unwrap();
    let mut connection = C::accept();
    let start = Instant::now();
    while let Ok(Some(mut wait)) = connection.wait(start.elapsed()) {
        _ = codec_io::blocking::transfer(&mut wait, &socket, start);
        while let Some((event, session)) = connection.next_event() {
            C::answer(event.unwrap(), session);
        }
    }
    drop(connection);
    let [_, thread] = cpu_times();
    thread
}

/// Returns a client's CPU time. With `workers`, the runtime has so many threads besides that of the loop.
fn measure<C: Client>(work: &Work, workers: usize, client: impl AsyncFnOnce(Work)) -> Duration {
    let mut builder = if workers == 0 { Builder::new_current_thread() } else { Builder::new_multi_thread() };
    let runtime = builder.worker_threads(workers.max(1)).enable_all().build().unwrap();
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let work = Work { address: listener.local_addr().unwrap().to_string(), ..work.clone() };
    let [before, _] = cpu_times();
    let server = thread::spawn(move || serve::<C>(&listener));
    runtime.block_on(client(work));
    let server_time = server.join().unwrap();
    let [after, _] = cpu_times();
    after - before - server_time
}

fn median(mut values: Vec<f64>) -> f64 {
    values.sort_by(f64::total_cmp);
    values.swap_remove(values.len() / 2)
}

fn print_row<C: Client>(name: &str, work: &Work, runs: usize) {
    let run = |_| {
        let base = measure::<C>(work, 0, with_loop::<C>);
        let others = [
            measure::<C>(work, 0, with_link::<C>),
            measure::<C>(work, 0, with_producer::<C>),
            measure::<C>(work, 2, with_producer::<C>),
            measure::<C>(work, 2, async |work| tokio::spawn(with_producer::<C>(work)).await.unwrap()),
        ];
        (base, others.map(|time| time.div_duration_f64(base)))
    };
    let results: Vec<_> = (0..runs).map(run).collect();
    let messages = f64::from(u32::try_from(work.messages).unwrap());
    print!(
        "| {name} | {:.2} |",
        median(results.iter().map(|(base, _)| base.as_secs_f64() * 1e6 / messages).collect())
    );
    for column in 0..4 {
        print!(
            " {:.2} |",
            median(results.iter().filter_map(|(_, ratios)| ratios.get(column).copied()).collect())
        );
    }
    println!();
}

fn main() {
    // `cargo test` only checks that each row runs.
    let is_timed = env::args().any(|argument| argument == "--bench");
    let filter = env::args().skip(1).find(|argument| !argument.starts_with('-')).unwrap_or_default();
    type PrintRow = fn(&str, &Work, usize);
    let protocols: [(_, PrintRow); 2] =
        [("Fila", print_row::<fila::Output>), ("MessageX", print_row::<mx::Output>)];
    let mut heading = Some(
        "| messages | loop, µs | `Link` | `Producer`, one thread | threads, loop in `main` | threads, loop in a task |\n\
         |---|---:|---:|---:|---:|---:|",
    );
    for (protocol, print_row) in protocols {
        for (size, len, rounds) in SIZES {
            let name = format!("{protocol}, {size}");
            if !name.contains(&filter) {
                continue;
            }
            if let Some(heading) = heading.take() {
                println!("{heading}");
            }
            let payload = Arc::new(RawBuf::serialize(&"x".repeat(len - 2)).unwrap());
            let (rounds, runs) = if is_timed { (rounds, RUNS) } else { (1, 1) };
            print_row(&name, &Work { address: String::new(), payload, messages: rounds * IN_FLIGHT }, runs);
        }
    }
}
