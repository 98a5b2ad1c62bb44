//! The examples of the codecs, with the embedded broker.

use std::io::{Read, Write};
use std::net::SocketAddr;
use std::path::Path;
use std::process::Command;

use mini_broker::MiniBroker;
use tokio::io::{AsyncReadExt, copy};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::spawn_blocking;

/// Returns an address whose first connections end in the middle of the broker's answers.
async fn unreliable(broker: SocketAddr) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap().to_string();
    tokio::spawn(async move {
        for limit in [40, 5000, u64::MAX] {
            let streams = [listener.accept().await.unwrap().0, TcpStream::connect(broker).await.unwrap()];
            streams.iter().for_each(|stream| stream.set_nodelay(true).unwrap());
            let [(mut requests, mut client), (answers, mut broker)] = streams.map(TcpStream::into_split);
            let mut answers = answers.take(limit);
            tokio::select! {
                _ = copy(&mut requests, &mut broker) => {}
                _ = copy(&mut answers, &mut client) => {}
            }
        }
    });
    address
}

/// Returns the command for an example of another crate, which `cargo test --all-features` builds.
fn command(example: &str, arguments: &[&str]) -> Command {
    let folder = Path::new(env!("CARGO_BIN_EXE_mini-broker")).with_file_name("examples");
    let mut command = Command::new(folder.join(example));
    command.args(arguments).env_remove("FILA_API_KEY");
    command
}

/// Runs an example. Returns the number of messages that it received. After a lost connection, some may
/// arrive twice.
async fn run(example: &str, arguments: &[&str]) -> usize {
    let mut command = command(example, arguments);
    let output = spawn_blocking(move || command.output()).await.unwrap().expect("the example is not built");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let printed = String::from_utf8(output.stdout).unwrap();
    printed.trim_start_matches("received ").trim_end_matches(" messages\n").parse().unwrap()
}

#[tokio::test]
#[ignore = "needs the built examples: cargo xtask test --only programs"]
async fn the_fila_example_survives_lost_connections() {
    let broker = MiniBroker::start().unwrap();
    let address = unreliable(broker.fila_address()).await;
    assert!(run("fila_tokio", &[&address]).await >= 1000);
}

#[tokio::test]
#[ignore = "needs the built examples: cargo xtask test --only programs"]
async fn the_messagex_example_survives_lost_connections() {
    let broker = MiniBroker::start().unwrap();
    let address = unreliable(broker.mx_address()).await;
    assert!(run("mx_tokio", &[&address, "ada", "x"]).await >= 1000);
}

#[cfg(unix)]
#[test]
#[ignore = "needs the built examples: cargo xtask test --only programs"]
fn a_second_signal_ends_the_messagex_example_while_the_broker_is_silent() {
    let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap().to_string();
    let mut worker = command("mx_tokio", &[&address, "ada", "x"])
        .stderr(std::process::Stdio::piped())
        .spawn()
        .expect("the example is not built");
    // The worker handles signals before it connects.
    let _connection = listener.accept().unwrap();
    while worker.try_wait().unwrap().is_none() {
        Command::new("sh").args(["-c", &format!("kill {}", worker.id())]).status().unwrap();
        std::thread::sleep(std::time::Duration::from_millis(50));
    }
    let output = worker.wait_with_output().unwrap();
    assert!(String::from_utf8_lossy(&output.stderr).contains("stopped before the clean end"), "{output:?}");
}

#[test]
fn the_embedded_broker_cuts_connections_of_all_protocols() {
    let broker = MiniBroker::start().unwrap();
    for (protocol, address) in
        [("bmq", broker.bmq_address()), ("fila", broker.fila_address()), ("mx", broker.mx_address())]
    {
        let mut stream = std::net::TcpStream::connect(address).unwrap();
        stream.write_all(&crate::common::hello(protocol)).unwrap();
        assert!(stream.read(&mut [0; 4096]).unwrap() > 0);
        broker.cut_connections();
        assert_eq!(stream.read(&mut [0; 4096]).unwrap(), 0);
    }
}
