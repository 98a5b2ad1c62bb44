//! `tokio::transfer` and `Link` with tokio-rustls.

use std::time::{Duration, Instant};

use bmq_codec::session::Wait;
use bmq_codec::session::client::{Settings, connect};
use codec_io::tokio::{Link, Turn, tcp, transfer};
use tokio::net::{TcpListener, TcpStream};
use tokio_rustls::{TlsAcceptor, TlsConnector, TlsStream};

use crate::sessions::{Client, FLOOD, Server, Side};
use crate::{HOST, configs, sockets};

/// A wait that an idle side does not mind, if both sides share a task.
const SHORT: Duration = Duration::from_millis(1);

/// An application with its stream.
struct Peer<A> {
    application: A,
    stream: TlsStream<TcpStream>,
    start: Instant,
}

async fn peers(client: Client, server: Server) -> (Peer<Client>, Peer<Server>) {
    let (client_config, server_config) = configs();
    let [near, far] = <[_; 2]>::from(sockets()).map(|socket| {
        socket.set_nonblocking(true).unwrap();
        TcpStream::from_std(socket).unwrap()
    });
    let connecting = TlsConnector::from(client_config).connect(HOST.try_into().unwrap(), near);
    let accepting = TlsAcceptor::from(server_config).accept(far);
    let (near, far) = tokio::try_join!(connecting, accepting).unwrap();
    let start = Instant::now();
    (
        Peer { application: client, stream: near.into(), start },
        Peer { application: server, stream: far.into(), start },
    )
}

impl<A: Side> Peer<A> {
    /// Runs one turn of the loop, with a `Wait` that `adjust` has changed. Returns false if the connection has ended.
    async fn turn(&mut self, adjust: impl FnOnce(&mut Wait<'_>)) -> bool {
        let Some(mut wait) = self.application.connection().wait(self.start.elapsed()).unwrap() else {
            return false;
        };
        adjust(&mut wait);
        let error = transfer(&mut wait, &mut self.stream, self.start).await;
        assert!(error.is_none(), "{error:?}");
        self.application.take_events();
        true
    }

    /// Writes without reading, until TLS and the socket take nothing more.
    async fn saturate(&mut self) {
        let mut unwritten = 0;
        let mut blocked_turns = 0;
        while blocked_turns < 10 {
            let turn = self.turn(|wait| {
                blocked_turns = if wait.write.len() == unwritten { blocked_turns + 1 } else { 0 };
                unwritten = wait.write.len();
                wait.read = &mut [];
                wait.timeout = SHORT;
            });
            assert!(turn.await);
        }
        assert!(unwritten > 0, "the socket has buffered the whole flood");
    }

    async fn run(&mut self) {
        while self.turn(|_| {}).await {}
    }
}

#[tokio::test]
async fn saturated_directions_carry_everything_and_end_cleanly() {
    let (mut client, mut server) = peers(Client::new(1), Server::new()).await;
    while !server.application.can_deliver() {
        assert!(client.turn(|wait| wait.timeout = SHORT).await);
        assert!(server.turn(|wait| wait.timeout = SHORT).await);
    }
    client.application.send(FLOOD);
    client.saturate().await;
    server.application.to_deliver = FLOOD;
    server.application.take_events();
    server.saturate().await;

    tokio::join!(client.run(), server.run());
    assert_eq!((client.application.stored, client.application.received), (1 + FLOOD, FLOOD));
}

#[tokio::test]
async fn a_link_tries_again_after_a_failed_handshake() {
    let (client_config, server_config) = configs();
    let listener = TcpListener::bind((HOST, 0)).await.unwrap();
    let address = listener.local_addr().unwrap().to_string();
    let server = async {
        drop(listener.accept().await);
        let (socket, _) = listener.accept().await.unwrap();
        let stream = TlsAcceptor::from(server_config).accept(socket).await.unwrap().into();
        Peer { application: Server::new(), stream, start: Instant::now() }.run().await;
    };
    let client = async {
        let open = || {
            let socket = tcp(&address);
            let connector = TlsConnector::from(client_config.clone());
            async move { connector.connect(HOST.try_into().unwrap(), socket.await?).await }
        };
        let mut link = Link::new(connect(Settings::new([1; 6]), Duration::ZERO));
        let mut failures = 0;
        loop {
            match link.turn(open).await {
                Turn::Continued => {}
                Turn::Failed(_) => failures += 1,
                Turn::Ended => return failures,
            }
            while link.next_event().is_some() {}
            if link.is_ready() {
                link.session_mut().disconnect();
            }
        }
    };
    assert_eq!(tokio::join!(client, server), (1, ()));
}
