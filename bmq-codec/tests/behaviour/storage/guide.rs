//! The loop with a storage task, from `docs/reference/embedding.md#back-pressure`.

use std::time::Instant;

use bmq_codec::AckStatus;
use bmq_codec::session::Connection;
use bmq_codec::session::broker::{Settings, StoredMessage, accept};
use tokio::net::TcpListener;
use tokio::sync::mpsc::unbounded_channel;

use super::guide_loop::serve;
use super::{REFUSED, STORED, payloads, produce};

struct Run {
    result: Result<(), String>,
    statuses: Vec<Option<AckStatus>>,
    /// The number of stored messages; `None` after a panic.
    stored: Option<usize>,
}

async fn run(payloads: Vec<&'static str>) -> Run {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let producer = tokio::task::spawn_blocking(move || produce(address, &payloads));
    let (to_storage, mut jobs) = unbounded_channel::<(_, StoredMessage)>();
    let (results, from_storage) = unbounded_channel();
    let storage = tokio::spawn(async move {
        let mut stored = 0;
        while let Some((put, message)) = jobs.recv().await {
            let mut status = AckStatus::SUCCESS;
            match message.message().app_bytes().bytes {
                b"fail" => status = AckStatus::STORAGE_FAILURE,
                b"panic" => panic!("the message asks for a panic"),
                b"end" => jobs.close(),
                _ => {}
            }
            stored += usize::from(status == AckStatus::SUCCESS);
            results.send((put, status)).unwrap();
        }
        stored
    });
    let (socket, _) = listener.accept().await.unwrap();
    let start = Instant::now();
    let connection = Connection::new(accept(Settings::new([2; 6]), start.elapsed()));
    let result = serve(connection, socket, to_storage, from_storage, start).await;
    Run {
        result: result.map_err(|error| error.to_string()),
        statuses: producer.await.unwrap(),
        stored: storage.await.ok(),
    }
}

#[tokio::test]
async fn each_message_gets_the_status_that_the_storage_reports() {
    let run = run(["work", "fail"].repeat(500)).await;
    assert_eq!(run.result, Ok(()));
    assert_eq!(run.statuses, [STORED, REFUSED].repeat(500));
}

#[tokio::test]
async fn a_panic_of_the_storage_ends_the_connection() {
    let run = run(payloads("panic")).await;
    assert_eq!(run.result, Err("the storage has ended".into()));
    assert!(!run.statuses[300..].contains(&STORED));
}

#[tokio::test]
async fn after_an_orderly_end_the_stored_messages_are_acknowledged_and_the_others_refused() {
    let run = run(payloads("end")).await;
    let stored = run.stored.unwrap();
    assert!((301..1000).contains(&stored), "{stored}");
    assert_eq!(run.result, Ok(()));
    assert_eq!(run.statuses, [vec![STORED; stored], vec![REFUSED; 1000 - stored]].concat());
}

#[test]
fn the_guide_shows_this_loop() {
    let (_, code) = include_str!("guide_loop.rs").split_once("\n\n").unwrap();
    assert!(
        include_str!("../../../../docs/reference/embedding.md").contains(&code.replace("pub(super)", "pub"))
    );
}
