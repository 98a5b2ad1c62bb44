//! A link that can be slow, cut or down.

use std::io;
use std::net::SocketAddr;
use std::time::Duration;

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::net::tcp::{ReadHalf, WriteHalf};
use tokio::sync::watch;

use crate::listen;

pub struct Relay {
    pub address: SocketAddr,
    is_up: watch::Sender<bool>,
}

impl Relay {
    /// Starts a relay that delays each 16 KiB, or less, in both directions.
    pub async fn start(target: SocketAddr, delay: Duration) -> Self {
        let (listener, address) = listen().await;
        let (is_up, mut state) = watch::channel(true);
        tokio::spawn(async move {
            loop {
                let Ok((socket, _)) = listener.accept().await else { continue };
                if *state.borrow_and_update() {
                    tokio::spawn(relay(socket, target, delay, state.clone()));
                }
            }
        });
        Self { address, is_up }
    }

    /// Resets all connections. New ones work, so this also ends an outage.
    pub fn cut(&self) {
        self.is_up.send_replace(true);
    }

    /// Resets all connections, and closes new ones until the next `cut`.
    pub fn go_down(&self) {
        self.is_up.send_replace(false);
    }

    /// Closes only new connections. Call it before the target stops, because another test can get the target's port.
    pub fn refuse_new(&self) {
        self.is_up.send_if_modified(|is_up| {
            *is_up = false;
            false
        });
    }
}

async fn relay(
    mut client: TcpStream,
    target: SocketAddr,
    delay: Duration,
    mut state: watch::Receiver<bool>,
) -> io::Result<()> {
    let mut server = TcpStream::connect(target).await?;
    let (from_client, to_client) = client.split();
    let (from_server, to_server) = server.split();
    let both =
        async { tokio::try_join!(copy(from_client, to_server, delay), copy(from_server, to_client, delay)) };
    tokio::select! {
        biased;
        _ = state.changed() => {}
        result = both => return result.map(drop),
    }
    client.set_zero_linger()?;
    server.set_zero_linger()
}

async fn copy(mut from: ReadHalf<'_>, mut to: WriteHalf<'_>, delay: Duration) -> io::Result<()> {
    to.as_ref().set_nodelay(true)?;
    let mut buffer = vec![0; 16 * 1024];
    loop {
        let len = from.read(&mut buffer).await?;
        if len == 0 {
            return to.shutdown().await;
        }
        tokio::time::sleep(delay).await;
        to.write_all(&buffer[..len]).await?;
    }
}
