//! Runs the gateway until Ctrl-C or SIGTERM. The comment of `lib.rs` describes it.

use std::io::{Write, stdout};

use anyhow::{Context, Result, bail};
use gateway::Limits;
use tokio::net::TcpListener;
use tokio::sync::Notify;

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<()> {
    let arguments: Vec<_> = std::env::args().skip(1).collect();
    let [address, fila_address] = &arguments[..] else { bail!("usage: gateway LISTEN_ADDRESS FILA_ADDRESS") };
    // Catch the signals first, so that none can kill a gateway that already has messages.
    let mut signals = Signals::catch()?;
    let listener = TcpListener::bind(address).await.with_context(|| format!("cannot listen on {address}"))?;
    _ = writeln!(stdout(), "listening on {}", listener.local_addr()?);

    let stop = Notify::new();
    let second_signal = async {
        signals.next().await;
        stop.notify_one();
        signals.next().await;
    };
    tokio::select! {
        result = gateway::run(listener, fila_address, Limits::default(), stop.notified()) => result,
        () = second_signal => bail!("messages may be left, because a second signal has ended the gateway"),
    }
}

/// Ctrl-C and SIGTERM.
#[cfg(unix)]
struct Signals([tokio::signal::unix::Signal; 2]);

#[cfg(unix)]
impl Signals {
    fn catch() -> Result<Self> {
        use tokio::signal::unix::{SignalKind, signal};
        Ok(Self([signal(SignalKind::interrupt())?, signal(SignalKind::terminate())?]))
    }

    async fn next(&mut self) {
        let [interrupt, terminate] = &mut self.0;
        tokio::select! {
            _ = interrupt.recv() => {}
            _ = terminate.recv() => {}
        }
    }
}

/// Ctrl-C.
#[cfg(windows)]
struct Signals(tokio::signal::windows::CtrlC);

#[cfg(windows)]
impl Signals {
    fn catch() -> Result<Self> {
        Ok(Self(tokio::signal::windows::ctrl_c()?))
    }

    async fn next(&mut self) {
        self.0.recv().await;
    }
}
