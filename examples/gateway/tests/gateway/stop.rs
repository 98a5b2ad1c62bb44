//! The end of the gateway.

use std::time::Duration;

use gateway::Limits;
use mini_broker::MiniBroker;

use crate::consumer::arrived;
use crate::held::HeldStore;
use crate::relay::Relay;
use crate::{Gateway, connect, limits, listen, post, results, soon};

#[tokio::test]
async fn a_stop_under_load_acknowledges_exactly_what_it_has_stored() {
    let fila = MiniBroker::start().unwrap();
    let back = Relay::start(fila.fila_address(), Duration::from_millis(2)).await;
    let gateway = Gateway::start(back.address, limits()).await;
    let front = Relay::start(gateway.address, Duration::ZERO).await;
    let (client, producer) = connect(front.address).await;
    let mut receipts = post(&producer, 0..20_000).await;
    soon(receipts.remove(0)).await.unwrap();

    front.refuse_new();
    gateway.stop().await.unwrap();
    _ = client.close().await;
    let results = results(receipts).await;
    let mut acknowledged = vec![0];
    acknowledged.extend((1..).zip(results).filter(|(_, result)| result.is_ok()).map(|(number, _)| number));
    let numbers = arrived(fila.fila_address()).await;
    println!("{} acknowledged, {} arrived", acknowledged.len(), numbers.len());
    assert!(acknowledged == numbers);
}

#[tokio::test]
async fn a_stop_fails_if_a_message_is_left() {
    let mut store = HeldStore::start().await;
    let gateway =
        Gateway::start(store.address, Limits { stop_time: Duration::from_millis(200), ..limits() }).await;
    let front = Relay::start(gateway.address, Duration::ZERO).await;
    let (client, producer) = connect(front.address).await;
    drop(post(&producer, 0..1).await);
    let _unanswered = store.next().await;
    front.go_down();
    assert!(client.close().await.is_err());

    let error = gateway.stop().await.unwrap_err();
    assert!(error.to_string().starts_with("messages may be left"), "{error}");
}

#[tokio::test]
async fn a_stop_without_messages_needs_no_store() {
    let (_silent, address) = listen().await;
    Gateway::start(address, limits()).await.stop().await.unwrap();
}

#[cfg(unix)]
#[tokio::test]
async fn the_program_finishes_its_message_after_a_signal() {
    use std::io::{BufRead, BufReader};
    use std::process::{Child, Command, Stdio};

    /// Ends the program if the test fails.
    struct Program(Child);
    impl Drop for Program {
        fn drop(&mut self) {
            _ = self.0.kill();
            _ = self.0.wait();
        }
    }

    for signal in ["TERM", "INT"] {
        let mut store = HeldStore::start().await;
        let mut command = Command::new(env!("CARGO_BIN_EXE_gateway"));
        command.args(["127.0.0.1:0", &store.address.to_string()]).stdout(Stdio::piped());
        let mut program = Program(command.spawn().unwrap());
        let line = BufReader::new(program.0.stdout.take().unwrap()).lines().next().unwrap().unwrap();
        let address = line.strip_prefix("listening on ").unwrap().parse().unwrap();
        let front = Relay::start(address, Duration::ZERO).await;
        let (_client, producer) = connect(front.address).await;
        let receipts = post(&producer, 0..1).await;
        let message = store.next().await;

        front.refuse_new();
        let kill = format!("kill -s {signal} {}", program.0.id());
        assert!(Command::new("sh").args(["-c", &kill]).status().unwrap().success());
        store.exactly(0).await;
        message.confirm();
        crate::assert_stored(receipts).await;
        let status = soon(async {
            loop {
                match program.0.try_wait().unwrap() {
                    Some(status) => break status,
                    None => tokio::time::sleep(Duration::from_millis(10)).await,
                }
            }
        });
        assert!(status.await.success());
    }
}
