//! A Fila server that shows each message to the test, and answers only when the test says so.

use std::net::SocketAddr;
use std::time::Instant;

use codec_io::tokio::transfer;
use fila_codec::ErrorCode;
use fila_codec::message::{Enqueue, EnqueueItemResult, EnqueueResult};
use fila_codec::session::Connection;
use fila_codec::session::server::{self, ServerEvent, Unanswered};
use tokio::net::TcpStream;
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};
use tokio::sync::watch;

use crate::{assert_waits, listen, soon};

pub struct HeldStore {
    pub address: SocketAddr,
    /// Set this to refuse logins.
    pub refuses_logins: watch::Sender<bool>,
    messages: UnboundedReceiver<Held>,
}

/// A message without an answer.
pub struct Held {
    pub queue: String,
    pub headers: Vec<(String, String)>,
    pub payload: String,
    request: Unanswered<Enqueue<'static>>,
    answers: UnboundedSender<(Unanswered<Enqueue<'static>>, ErrorCode)>,
}

impl Held {
    pub fn answer(self, code: ErrorCode) {
        assert!(self.answers.send((self.request, code)).is_ok());
    }

    pub fn confirm(self) {
        self.answer(ErrorCode::Ok);
    }
}

impl HeldStore {
    pub async fn start() -> Self {
        let (listener, address) = listen().await;
        let (to_test, messages) = unbounded_channel();
        let (refuses_logins, refuses) = watch::channel(false);
        tokio::spawn(async move {
            loop {
                let Ok((socket, _)) = listener.accept().await else { continue };
                tokio::spawn(serve(socket, to_test.clone(), refuses.clone()));
            }
        });
        Self { address, refuses_logins, messages }
    }

    pub async fn next(&mut self) -> Held {
        soon(self.messages.recv()).await.unwrap()
    }

    /// Returns the next messages, and checks that no further one comes.
    pub async fn exactly(&mut self, count: usize) -> Vec<Held> {
        let mut messages = Vec::new();
        for _ in 0..count {
            messages.push(self.next().await);
        }
        assert_waits(self.messages.recv()).await;
        messages
    }
}

async fn serve(mut socket: TcpStream, to_test: UnboundedSender<Held>, refuses: watch::Receiver<bool>) {
    let start = Instant::now();
    let mut connection = Connection::new(server::accept(server::Settings::default(), start.elapsed()));
    let (answers, mut from_test) = unbounded_channel();
    while let Ok(Some(mut wait)) = connection.wait(start.elapsed()) {
        tokio::select! {
            _ = transfer(&mut wait, &mut socket, start) => {}
            Some((request, error_code)) = from_test.recv() => {
                let results = [EnqueueItemResult { error_code, ..Default::default() }];
                let result = EnqueueResult { results: results[..].into(), ..Default::default() };
                connection.session_mut().accept(request, &result);
            }
        }
        while let Some((event, session)) = connection.next_event() {
            match event.unwrap() {
                ServerEvent::Connect(request, _) if *refuses.borrow() => {
                    session.refuse(request, ErrorCode::Unauthorized, "not now");
                }
                ServerEvent::Connect(request, _) => session.welcome(request),
                ServerEvent::Enqueue(request, enqueue) => {
                    assert_eq!(enqueue.messages.len(), 1, "a cluster takes no batch");
                    let message = enqueue.messages.iter().next().unwrap();
                    let headers = message.headers.iter();
                    _ = to_test.send(Held {
                        queue: message.queue.as_str().into(),
                        headers: headers
                            .map(|(name, text)| (name.as_str().into(), text.as_str().into()))
                            .collect(),
                        payload: String::from_utf8(message.payload.as_bytes().into()).unwrap(),
                        request,
                        answers: answers.clone(),
                    });
                }
                other => panic!("unexpected request: {other:?}"),
            }
        }
    }
}
