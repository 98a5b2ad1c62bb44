//! A message that arrives while the broker writes its answers. A full socket makes that moment last.

use std::sync::Mutex;
use std::time::Duration;

use fila_codec::deployed::{self, Consume, Handshake};
use fila_codec::message::EnqueueMessage;
use fila_codec::{FrameEncoder, RequestId};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::yield_now;
use tokio::time::timeout;

use super::Socket;
use crate::message::{Content, Message};
use crate::queues::Queues;
use crate::{bmq, fila, lock, uri};

const JOB: &[u8] = b"the job";

/// Returns a client, and the broker's side of its connection, which takes no more bytes until the client reads.
async fn full_socket() -> (TcpStream, Socket) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let client = TcpStream::connect(listener.local_addr().unwrap()).await.unwrap();
    let (stream, _) = listener.accept().await.unwrap();
    stream.writable().await.unwrap();
    while stream.try_write(&[0; 65_536]).is_ok() {}
    (client, Socket::new(stream, 0, None))
}

/// Runs the broker's side of a connection next to a client.
async fn run(broker: impl Future, client: impl Future) {
    let both = async { tokio::join!(broker, client) };
    timeout(Duration::from_secs(60), both).await.expect("the client waits in vain");
}

/// Lets the broker run until it has opened a queue. It has then handled all earlier requests.
async fn opened(queues: &Mutex<Queues>, name: &str) {
    while !lock(queues).contains(&uri(name)) {
        yield_now().await;
    }
}

/// Gives the consumer of the queue `q` a job, and lets its loop run.
async fn post_job(queues: &Mutex<Queues>) {
    let content = Content::fila(&EnqueueMessage { payload: JOB.into(), ..EnqueueMessage::default() });
    lock(queues).post(&uri("q"), Message::new([1; 16], content)).unwrap();
    assert_eq!(unconfirmed(queues), 1);
    yield_now().await;
}

fn unconfirmed(queues: &Mutex<Queues>) -> usize {
    lock(queues).list().map(|(_, app)| app.unconfirmed()).sum()
}

/// Reads until the job arrives. Returns false if the connection ends first.
async fn receives_job(mut client: TcpStream) -> bool {
    let mut bytes = Vec::<u8>::new();
    let mut chunk = vec![0; 65_536];
    while let Ok(len @ 1..) = client.read(&mut chunk).await {
        // Zeros have filled the socket.
        bytes.extend(chunk[..len].iter().filter(|byte| **byte != 0));
        if bytes.windows(JOB.len()).any(|window| window == JOB) {
            return true;
        }
    }
    false
}

/// Returns a BlazingMQ control event. A client session would not do, because it waits for each answer.
fn control(json: &str) -> Vec<u8> {
    let padding = 4 - json.len() % 4;
    let len = u32::try_from(8 + json.len() + padding).unwrap().to_be_bytes();
    [&len, &[0x41, 2, 0x20, 0], json.as_bytes(), &vec![padding as u8; padding]].concat()
}

fn open(name: &str, id: u32) -> Vec<u8> {
    let parameters = format!(r#"{{"uri":"{}","qId":{id},"flags":2,"readCount":1}}"#, uri(name));
    control(&format!(r#"{{"rId":1,"openQueue":{{"handleParameters":{parameters}}}}}"#))
}

fn configure(subscriptions: &str) -> Vec<u8> {
    let parameters = format!(r#"{{"subscriptions":[{subscriptions}]}}"#);
    control(&format!(r#"{{"rId":1,"configureStream":{{"streamParameters":{parameters}}}}}"#))
}

#[tokio::test]
async fn a_blazingmq_configure_takes_back_the_unsent_message() {
    let (mut client, socket) = full_socket().await;
    let queues = Mutex::default();
    let hello = control(r#"{"clientIdentity":{"clientType":"E_TCPCLIENT"}}"#);
    let all = configure(r#"{"sId":1,"consumers":[{"maxUnconfirmedMessages":9,"maxUnconfirmedBytes":999}]}"#);
    run(bmq::serve(socket, &queues), async {
        client.write_all(&[hello, open("q", 0), all, open("a", 1)].concat()).await.unwrap();
        opened(&queues, "a").await;
        post_job(&queues).await;

        client.write_all(&[configure(""), open("b", 2)].concat()).await.unwrap();
        opened(&queues, "b").await;
        assert_eq!(lock(&queues).list().map(|(_, app)| app.len()).sum::<usize>(), 1, "the job is lost");
        let is_held = unconfirmed(&queues) == 1;
        client.shutdown().await.unwrap();
        // Some systems find room in a full socket later. Only then may the consumer keep the job.
        assert_eq!(receives_job(client).await, is_held);
    })
    .await;
}

#[tokio::test]
async fn a_fila_consumer_gets_the_message_after_the_answers() {
    let (mut client, socket) = full_socket().await;
    let queues = Mutex::default();
    let hello = deployed::Message::from(Handshake { protocol_version: 1, api_key: None });
    let mut requests = Vec::new();
    for (id, request) in (0..).zip([hello, Consume { queue: "q".into() }.into()]) {
        FrameEncoder::default().encode(&request, RequestId(id), &mut requests).unwrap();
    }
    run(fila::serve(socket, &queues), async {
        client.write_all(&requests).await.unwrap();
        opened(&queues, "q").await;
        post_job(&queues).await;
        assert!(receives_job(client).await);
    })
    .await;
}
