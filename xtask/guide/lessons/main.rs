//! Tests the services and the workers of the guide with mini-broker. The step `guide` copies this folder into their crate.

mod dead_letters;
mod fila;
mod relay;
mod starts;

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::{Receiver, channel};
use std::thread::{scope, sleep, spawn};
use std::time::{Duration, Instant};

use bmq_codec::MessageGuid;
use bmq_tokio::NewProperty;
use mini_broker::MiniBroker;

const SERVICE: &str = env!("CARGO_BIN_EXE_service");
const RETRYING: &str = env!("CARGO_BIN_EXE_retrying");
const MX_WORKER: &str = env!("CARGO_BIN_EXE_mx_worker");
const FILA_WORKER: &str = env!("CARGO_BIN_EXE_fila_worker");
const MX_SERVICE: &str = env!("CARGO_BIN_EXE_mx_service");
const FILA_SERVICE: &str = env!("CARGO_BIN_EXE_fila_service");

const ORDERS: &str = "bmq://bmq.test.persistent.priority/orders";
/// The queue `orders` of Fila and MessageX.
const SHARED_ORDERS: &str = "bmq://bmq.test.mem.priority/orders";
const FAILED: &str = "failed: invalid digit found in string\n";
/// Turns a hang into a failure.
const PATIENCE: Duration = Duration::from_secs(60);

struct Program {
    child: Child,
    lines: Receiver<String>,
    log: Receiver<String>,
}

impl Program {
    fn start(path: &str, broker: SocketAddr, arguments: &[&str]) -> Self {
        let mut command = Command::new(path);
        command.arg(broker.to_string()).args(arguments).envs([("MX_USER", "ada"), ("MX_PASSWORD", "secret")]);
        let mut child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
        Self {
            lines: lines_of(child.stdout.take().unwrap()),
            log: lines_of(child.stderr.take().unwrap()),
            child,
        }
    }

    fn line(&self) -> String {
        self.lines.recv_timeout(PATIENCE).unwrap()
    }

    #[track_caller]
    fn expect(&self, lines: &str) {
        for line in lines.lines() {
            assert_eq!(self.line(), line);
        }
    }

    /// Skips other lines, because a job can run again after a lost connection.
    fn wait_for(&self, line: &str) {
        while self.line() != line {}
    }

    /// Waits for a line of standard error that contains this text.
    fn wait_for_log(&self, text: &str) {
        eventually(|| self.log.try_iter().any(|line| line.contains(text)));
    }

    fn status(&mut self) -> Option<i32> {
        eventually(|| self.child.try_wait().unwrap().is_some());
        self.child.wait().unwrap().code()
    }

    /// Sends SIGTERM, checks that the program succeeds, and returns the rest of its output.
    #[track_caller]
    fn stop(mut self) -> String {
        self.terminate();
        self.lines.iter().map(|line| line + "\n").collect()
    }

    #[track_caller]
    fn stop_and_read_log(mut self) -> String {
        self.terminate();
        self.log.iter().collect()
    }

    #[track_caller]
    fn terminate(&mut self) {
        Command::new("sh").arg("-c").arg(format!("kill {}", self.child.id())).status().unwrap();
        assert_eq!(self.status(), Some(0));
    }
}

impl Drop for Program {
    fn drop(&mut self) {
        _ = self.child.kill();
        _ = self.child.wait();
        self.log.iter().for_each(|line| eprintln!("{line}"));
    }
}

fn lines_of(pipe: impl Read + Send + 'static) -> Receiver<String> {
    let (sender, lines) = channel();
    spawn(move || BufReader::new(pipe).lines().try_for_each(|line| sender.send(line.unwrap())));
    lines
}

#[track_caller]
fn eventually(mut is_true: impl FnMut() -> bool) {
    let start = Instant::now();
    while !is_true() {
        assert!(start.elapsed() < PATIENCE);
        sleep(Duration::from_millis(20));
    }
}

/// Returns the service and its address.
fn service(broker: SocketAddr) -> (Program, String) {
    let service = Program::start(SERVICE, broker, &["127.0.0.1:0"]);
    let address = service.line().strip_prefix("listening on ").unwrap().to_owned();
    assert_eq!(
        include_str!("../../shown/service").replace("127.0.0.1:8080", &address),
        format!("listening on {address}\n")
    );
    (service, address)
}

fn request(address: &str, what: &str, body: &str) -> TcpStream {
    start_request(address, what, body, 0)
}

/// Sends a request whose body has `missing` further bytes.
fn start_request(address: &str, what: &str, body: &str, missing: usize) -> TcpStream {
    let mut socket = TcpStream::connect(address).unwrap();
    socket.set_read_timeout(Some(PATIENCE)).unwrap();
    let head = format!("{what} HTTP/1.1\r\nhost: test\r\ncontent-length: {}\r\n\r\n", body.len() + missing);
    socket.write_all((head + body).as_bytes()).unwrap();
    socket
}

fn status(mut socket: TcpStream) -> u16 {
    let mut start = [0; "HTTP/1.1 200".len()];
    socket.read_exact(&mut start).unwrap();
    str::from_utf8(&start[9..]).unwrap().parse().unwrap()
}

fn order(address: &str, body: &str) -> u16 {
    status(request(address, "POST /orders", body))
}

fn readiness(address: &str) -> u16 {
    status(request(address, "GET /ready", ""))
}

#[tokio::main(flavor = "current_thread")]
async fn send(
    broker: &MiniBroker,
    uri: &str,
    properties: &[NewProperty<'_>],
    payload: &'static str,
) -> MessageGuid {
    let client = bmq_tokio::connect(broker.bmq_address()).await.unwrap();
    let guid = client.producer(uri).await.unwrap().post(properties, payload).await.unwrap().await.unwrap();
    client.close().await.unwrap();
    guid
}

#[tokio::main(flavor = "current_thread")]
async fn receive(broker: &MiniBroker, uri: &str, check: impl FnOnce(&bmq_tokio::Message)) {
    let client = bmq_tokio::connect(broker.bmq_address()).await.unwrap();
    let mut consumer = client.consumer(uri).await.unwrap();
    let message = tokio::time::timeout(PATIENCE, consumer.receive()).await.unwrap().unwrap();
    check(&message);
    message.confirm();
    client.close().await.unwrap();
}

#[test]
fn orders_reach_the_worker_and_a_bad_one_becomes_a_dead_letter() {
    let broker = MiniBroker::start().unwrap();
    let (service, address) = service(broker.bmq_address());
    assert_eq!([readiness(&address), order(&address, "7"), order(&address, "-1")], [200, 202, 202]);
    broker.start_outage();
    let worker = Program::start(RETRYING, broker.bmq_address(), &[]);
    sleep(Duration::from_secs(1));
    broker.end_outage();
    worker.expect(include_str!("../../shown/retrying"));
    receive(&broker, &format!("{ORDERS}.dead"), |letter| assert_eq!(letter.payload(), "-1"));
    assert_eq!(worker.stop(), "");

    // Both jobs were confirmed, so this one is the first.
    eventually(|| readiness(&address) == 200);
    assert_eq!(order(&address, "8"), 202);
    receive(&broker, ORDERS, |job| assert_eq!(job.payload(), "8"));
    service.stop();
}

#[test]
fn each_failure_has_its_status() {
    let broker = MiniBroker::start().unwrap();
    let (service, address) = service(broker.bmq_address());
    assert_eq!(order(&address, ""), 400);
    broker.start_refusals();
    assert_eq!(order(&address, "7"), 503);
    broker.end_refusals();

    broker.start_outage();
    eventually(|| readiness(&address) == 503);
    // This caller hangs up before its order fails, which must not fail the close below.
    let impatient = request(&address, "POST /orders", "7");
    sleep(Duration::from_secs(1));
    drop(impatient);
    // Together, these exceed the client's 64 MiB.
    let long = "7".repeat(2_000_000);
    // They end together, so that even on a slow machine none times out before the client is full.
    let callers: Vec<_> = (0..40).map(|_| start_request(&address, "POST /orders", &long, 1)).collect();
    for mut caller in &callers {
        caller.write_all(b"7").unwrap();
    }
    let statuses: std::collections::BTreeSet<_> = callers.into_iter().map(status).collect();
    assert_eq!(statuses, [429, 503].into());
    broker.end_outage();
    eventually(|| readiness(&address) == 200);
    assert_eq!(order(&address, "7"), 202);
    service.stop();
}

#[test]
fn the_service_stops_cleanly_in_an_outage() {
    let broker = MiniBroker::start().unwrap();
    let (service, address) = service(broker.bmq_address());
    broker.start_outage();
    eventually(|| readiness(&address) == 503);
    service.stop();
}

#[test]
fn an_order_without_an_answer_is_unknown() {
    let broker = MiniBroker::start().unwrap();
    // The relay passes the login on, but only a part of the long order.
    let mut room = 10_000;
    let truncate = move |bytes: &mut Vec<u8>| {
        bytes.truncate(room);
        room -= bytes.len();
    };
    let (_service, address) = service(relay::relay(broker.bmq_address(), truncate, |_| {}));
    assert_eq!(order(&address, &"7".repeat(20_000)), 504);
}

#[test]
fn a_job_whose_dead_letter_is_refused_stays_in_its_queue() {
    let broker = MiniBroker::start().unwrap();
    send(&broker, ORDERS, &[], "-1");
    send(&broker, ORDERS, &[], "7");
    broker.start_refusals();
    let worker = Program::start(RETRYING, broker.bmq_address(), &[]);
    worker.expect(&(FAILED.repeat(3) + "order 7 is done"));
    worker.stop();
    receive(&broker, ORDERS, |job| assert_eq!(job.payload(), "-1"));
}

/// Returns each worker with a broker of its own, its address there, and the output that the guide shows.
fn workers() -> [(&'static str, SocketAddr, MiniBroker, &'static str); 2] {
    let [mx, fila] = [(); 2].map(|()| MiniBroker::start().unwrap());
    [
        (MX_WORKER, mx.mx_address(), mx, include_str!("../../shown/mx_worker")),
        (FILA_WORKER, fila.fila_address(), fila, include_str!("../../shown/fila_worker")),
    ]
}

#[test]
fn a_worker_starts_before_its_broker_reconnects_and_stops_in_an_outage() {
    for (path, address, broker, shown) in workers() {
        broker.start_outage();
        let worker = Program::start(path, address, &["7"]);
        sleep(Duration::from_secs(2));
        broker.end_outage();
        worker.expect(shown);
        broker.cut_connections();
        send(&broker, SHARED_ORDERS, &[], "8");
        worker.wait_for("order 8 is done");
        broker.start_outage();
        worker.stop();
    }
}

#[test]
fn a_worker_gets_its_job_and_stops_wherever_its_connection_is_cut() {
    let try_cuts = |step: usize| {
        // Fila's traffic is a fifth as long.
        let cases = workers().into_iter().zip([step * 300, step * 60]);
        let results = cases.map(|((path, address, broker, _), byte)| {
            send(&broker, SHARED_ORDERS, &[], "7");
            let cut = broker.cut_next_connection_at(byte);
            let worker = Program::start(path, address, &[]);
            worker.wait_for("order 7 is done");
            worker.stop();
            cut.has_happened()
        });
        results.collect::<Vec<_>>()
    };
    // After a failure, the scope waits for the other threads, so that each ends its worker.
    let cuts: Vec<_> = scope(|scope| {
        let threads: Vec<_> = (0..20).map(|step| scope.spawn(move || try_cuts(step))).collect();
        threads.into_iter().map(|thread| thread.join().unwrap()).collect()
    });
    // The cuts reach from the start beyond the end.
    assert!(cuts[7] == [true; 2] && cuts[19] == [false; 2], "{cuts:?}");
}

#[test]
fn a_worker_settles_its_job_before_it_stops() {
    for (path, address, broker, _) in workers() {
        let worker = Program::start(path, address, &["7"]);
        worker.expect("order 7 is done");
        worker.stop();
        let worker = Program::start(path, address, &["-1"]);
        worker.expect(FAILED);
        worker.stop();
        receive(&broker, SHARED_ORDERS, |job| assert_eq!(job.payload(), "-1"));
    }
}

#[test]
fn the_fila_worker_reconnects_while_its_jobs_keep_ending() {
    let broker = MiniBroker::start().unwrap();
    let worker = Program::start(FILA_WORKER, broker.fila_address(), &[]);
    send(&broker, SHARED_ORDERS, &[], "7");
    worker.expect("order 7 is done");
    // Each job takes a second. The first ten start at different times, so that one ends every 100 ms.
    for job in 0..100 {
        send(&broker, SHARED_ORDERS, &[], "-1");
        sleep(Duration::from_millis(if job < 10 { 100 } else { 0 }));
    }
    broker.start_outage();
    let next_connection = broker.cut_next_connection_at(0);
    broker.end_outage();
    worker.lines.try_iter().for_each(drop);
    let mut jobs = 0;
    while !next_connection.has_happened() {
        jobs += usize::from(worker.lines.recv_timeout(Duration::from_millis(20)).is_ok());
        assert!(jobs < 60, "the worker has no connection until its backlog is done");
    }
}

#[test]
fn messagex_keeps_a_job_that_fails_five_times() {
    let broker = MiniBroker::start().unwrap();
    let worker = Program::start(MX_WORKER, broker.mx_address(), &["-1"]);
    worker.expect(&FAILED.repeat(5));
    receive(&broker, &format!("{SHARED_ORDERS}.dead"), |letter| assert_eq!(letter.payload(), "-1"));
    assert_eq!(worker.stop(), "");
}

#[test]
fn after_an_unanswered_ack_the_messagex_worker_reconnects_only_if_no_job_arrives() {
    let broker = MiniBroker::start().unwrap();
    // The relay drops this sender at the end of its only connection.
    let (swallowed, acks) = channel();
    let swallow = move |bytes: &mut Vec<u8>| {
        if bytes.windows(14).any(|name| name == b"\"acknowledged\"") {
            bytes.clear();
            swallowed.send(()).unwrap();
        }
    };
    let worker = Program::start(MX_WORKER, relay::relay(broker.mx_address(), |_| {}, swallow), &["7"]);
    worker.wait_for_log("got no answer");
    send(&broker, SHARED_ORDERS, &[], "8");
    worker.expect("order 7 is done\norder 8 is done");
    let ends = [(); 3].map(|()| acks.recv_timeout(PATIENCE * 3));
    assert_eq!(ends, [Ok(()), Ok(()), Err(std::sync::mpsc::RecvTimeoutError::Disconnected)]);
}

#[test]
fn a_worker_ends_with_an_error_after_a_refusal() {
    for (path, address, broker, _) in workers() {
        broker.start_refusals();
        assert_eq!(Program::start(path, address, &["7"]).status(), Some(1));
    }
}

#[test]
fn a_service_never_sends_the_order_of_an_outage_and_stops_in_one() {
    for ((path, address, broker, shown), service) in workers().into_iter().zip([MX_SERVICE, FILA_SERVICE]) {
        let worker = Program::start(path, address, &["7"]);
        worker.expect(shown);
        let service = Program::start(service, address, &["127.0.0.1:0"]);
        let line = service.line();
        let http = line.strip_prefix("listening on ").unwrap().to_owned();
        assert_eq!(include_str!("../../shown/mx_service").replace("127.0.0.1:8080", &http), line + "\n");
        eventually(|| readiness(&http) == 200);

        broker.start_outage();
        eventually(|| readiness(&http) == 503);
        assert_eq!(order(&http, "8"), 503);
        broker.end_outage();
        eventually(|| readiness(&http) == 200);
        assert_eq!(order(&http, "9"), 202);
        // Order 7 can run again, because the outage may have taken its acknowledgement.
        let line = std::iter::repeat_with(|| worker.line()).find(|line| line != "order 7 is done");
        assert_eq!(line.unwrap(), "order 9 is done");

        broker.start_refusals();
        assert_eq!(order(&http, "10"), 504);
        broker.start_outage();
        service.stop();
    }
}
