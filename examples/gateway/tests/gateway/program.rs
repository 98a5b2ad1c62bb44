//! The gateway as a process: its signals and its log.

use std::io::{BufRead, BufReader, Read};
use std::net::SocketAddr;
use std::process::{Child, Command, ExitStatus, Stdio};
use std::time::Duration;

use crate::held::HeldStore;
use crate::relay::Relay;
use crate::{assert_stored, connect, post, soon};

/// The running program, which is killed if the test fails.
struct Program {
    process: Child,
    address: SocketAddr,
}

impl Program {
    fn start(store: &HeldStore, log: Stdio) -> Self {
        let mut command = Command::new(env!("CARGO_BIN_EXE_gateway"));
        command.args(["127.0.0.1:0", &store.address.to_string()]).stdout(Stdio::piped()).stderr(log);
        let mut process = command.spawn().unwrap();
        let line = BufReader::new(process.stdout.take().unwrap()).lines().next().unwrap().unwrap();
        Self { process, address: line.strip_prefix("listening on ").unwrap().parse().unwrap() }
    }

    fn signal(&self, name: &str) {
        let kill = format!("kill -s {name} {}", self.process.id());
        assert!(Command::new("sh").args(["-c", &kill]).status().unwrap().success());
    }

    async fn exit(&mut self) -> ExitStatus {
        loop {
            match self.process.try_wait().unwrap() {
                Some(status) => return status,
                None => tokio::time::sleep(Duration::from_millis(10)).await,
            }
        }
    }
}

impl Drop for Program {
    fn drop(&mut self) {
        _ = self.process.kill();
        _ = self.process.wait();
    }
}

#[tokio::test]
async fn the_program_finishes_its_message_after_a_signal() {
    for signal in ["TERM", "INT"] {
        let mut store = HeldStore::start().await;
        let mut program = Program::start(&store, Stdio::inherit());
        let front = Relay::start(program.address, Duration::ZERO).await;
        let (_client, producer) = connect(front.address).await;
        let receipts = post(&producer, 0..1).await;
        let message = store.next().await;

        front.refuse_new();
        program.signal(signal);
        store.exactly(0).await;
        message.confirm();
        assert_stored(receipts).await;
        assert!(soon(program.exit()).await.success());
    }
}

#[tokio::test]
async fn a_second_signal_ends_the_program_at_once() {
    let mut store = HeldStore::start().await;
    let mut program = Program::start(&store, Stdio::piped());
    let front = Relay::start(program.address, Duration::ZERO).await;
    let (_client, producer) = connect(front.address).await;
    drop(post(&producer, 0..1).await);
    let _unanswered = store.next().await;

    front.refuse_new();
    // Two signals in quick succession can arrive as one.
    let status = loop {
        program.signal("INT");
        if let Ok(status) = tokio::time::timeout(Duration::from_millis(200), program.exit()).await {
            break status;
        }
    };
    let mut log = String::new();
    program.process.stderr.take().unwrap().read_to_string(&mut log).unwrap();
    assert!(status.code() == Some(1) && log.contains("a second signal"), "{status}: {log}");
}

#[tokio::test]
async fn the_program_goes_on_if_its_log_is_closed() {
    let mut store = HeldStore::start().await;
    let (reader, log) = std::io::pipe().unwrap();
    drop(reader);
    let mut program = Program::start(&store, log.into());
    let address = program.address;
    let work = async {
        let (_client, producer) = connect(address).await;
        let receipts = post(&producer, 0..1).await;
        store.next().await.confirm();
        assert_stored(receipts).await;
    };
    tokio::select! {
        () = work => {}
        status = program.exit() => panic!("the program has ended: {status}"),
    }
}
