//! The MessageX examples with a broker that is away, silent, or set up differently.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::process::{Command, Stdio};
use std::time::Duration;

use mx_codec::json::{Object, Raw};
use mx_codec::payload::{Publish, QueueDeclare};
use mx_codec::session::client::{ClientEvent, Output};
use mx_codec::{Encode, FrameDecoder, LIMITS, Message, Response, names};

use super::{Running, command, printed};
use crate::common::{Broker, mx};

/// Starts `mx_tokio` as a worker that runs until a signal.
fn worker(address: &str) -> Running {
    let mut command = command("mx_tokio", &[address, "ada", "0"]);
    Running(command.stdout(Stdio::null()).stderr(Stdio::piped()).spawn().expect("the example is not built"))
}

/// Starts a worker whose broker accepts each command before this one, and then stays silent.
fn worker_that_waits_at(name: &str) -> (Running, TcpStream) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let worker = worker(&listener.local_addr().unwrap().to_string());
    let mut stream = listener.accept().unwrap().0;
    let mut decoder = FrameDecoder::default();
    loop {
        let len = stream.read(decoder.space(4096)).unwrap();
        assert!(len > 0, "the worker has left");
        decoder.advance(len);
        while let Some(frame) = decoder.next().unwrap() {
            let Message::Command(command) = *frame.decode(&LIMITS).unwrap().message() else { panic!() };
            if command.command == name {
                return (worker, stream);
            }
            let mut answer = Vec::new();
            Response::success(command.request_id, Object::EMPTY).encode(&mut answer, &LIMITS).unwrap();
            stream.write_all(&answer).unwrap();
        }
    }
}

impl Running {
    fn signal(&self) {
        Command::new("sh").args(["-c", &format!("kill {}", self.0.id())]).status().unwrap();
    }

    /// Waits for a line of the log, and discards what was read after it.
    fn log_line(&mut self) -> String {
        BufReader::new(self.0.stderr.as_mut().unwrap()).lines().next().unwrap().unwrap()
    }

    /// Returns whether the process has succeeded, and its log.
    fn end(&mut self) -> (bool, String) {
        let log = std::io::read_to_string(self.0.stderr.take().unwrap()).unwrap();
        (self.0.wait().unwrap().success(), log)
    }
}

#[test]
#[ignore = "needs the built examples: cargo xtask test --only programs"]
fn a_signal_stops_the_worker_before_any_timeout_if_it_does_not_consume_yet() {
    for name in [names::CONNECT, names::AUTH, names::EXCHANGE_DECLARE, names::BIND] {
        let (mut worker, _stream) = worker_that_waits_at(name);
        worker.signal();
        // Each timeout would be in the log.
        assert_eq!(worker.end(), (true, String::new()), "{name}");
    }
}

#[test]
#[ignore = "needs the built examples: cargo xtask test --only programs"]
fn only_a_second_signal_stops_a_worker_that_may_have_a_message_on_its_way() {
    let (mut worker, _stream) = worker_that_waits_at(names::CONSUME);
    while worker.0.try_wait().unwrap().is_none() {
        worker.signal();
        std::thread::sleep(Duration::from_millis(50));
    }
    assert_eq!(worker.end(), (false, "error: stopped before the clean end\n".into()));
}

#[test]
#[ignore = "needs the built examples: cargo xtask test --only programs"]
fn the_worker_says_that_its_setup_gets_no_response() {
    let (mut worker, _stream) = worker_that_waits_at(names::BIND);
    assert_eq!(worker.log_line(), "a command got no response");
}

#[test]
#[ignore = "needs the built examples: cargo xtask test --only programs"]
fn the_examples_say_that_their_queue_has_other_settings() {
    let broker = Broker::embedded();
    let address = broker.connect("mx").peer_addr().unwrap().to_string();
    for name in ["greetings", "invoices"] {
        let queue = QueueDeclare { name: name.into(), max_delivery_count: Some(3), ..Default::default() };
        mx::run(
            &broker,
            |output: &mut Output| _ = output.send(&queue).unwrap(),
            |_, event| matches!(event, ClientEvent::Response(_, Ok(_))).then_some(()),
        );
    }
    let client = command("mx_client", &[&address, "ada"]).output().unwrap();
    assert!(client.stderr.starts_with(b"error: ERR_QUEUE_DECLARE_FAILED"), "{client:?}");

    let mut worker = worker(&address);
    assert!(worker.log_line().contains(names::ERR_QUEUE_DECLARE_FAILED));
    worker.signal();
    assert!(worker.end().0);
}

#[test]
#[ignore = "needs the built examples: cargo xtask test --only programs"]
fn a_worker_that_stops_under_a_backlog_leaves_the_other_jobs_undelivered() {
    const JOB: &str = r#""job""#;
    let broker = Broker::embedded();
    let address = broker.connect("mx").peer_addr().unwrap().to_string();
    printed("mx_tokio", &[&address, "ada", "1"]);
    let publish = |jobs: &[&str]| {
        let send = |output: &mut Output| {
            for json in jobs {
                let message = Raw::new(json).unwrap();
                let (exchange_name, routing_key) = ("greetings".into(), "".into());
                output
                    .send(&Publish { exchange_name, routing_key, message, headers: Object::EMPTY })
                    .unwrap();
            }
        };
        mx::run(&broker, send, |output, _| (output.fill().pending == 0).then_some(()));
    };
    // The first job fails, so its dead letter shows that the worker has begun.
    publish(&["7"]);
    publish(&[JOB; 2000]);

    let mut worker = worker(&address);
    assert_eq!(mx::consume(&broker, "greetings.dead")["body"], 7);
    worker.signal();
    assert!(worker.end().0);
    // The worker may have been faster than the signal.
    publish(&[JOB]);
    assert_eq!(mx::consume(&broker, "greetings")["deliveryCount"], 1);
}

#[cfg(target_os = "linux")]
#[tokio::test]
#[ignore = "needs the built examples: cargo xtask test --only programs"]
async fn the_blocking_client_gives_up_an_address_that_drops_packets() {
    let socket = tokio::net::TcpSocket::new_v4().unwrap();
    socket.bind(([127, 0, 0, 1], 0).into()).unwrap();
    let listener = socket.listen(0).unwrap();
    let address = listener.local_addr().unwrap().to_string();
    // Linux drops further attempts while this connection fills the backlog.
    let _first = TcpStream::connect(&address).unwrap();
    let client = command("mx_client", &[&address, "ada"]).output().unwrap();
    let log = String::from_utf8(client.stderr).unwrap();
    assert_eq!(log, format!("error: cannot connect to {address}: connection timed out\n"));
}
