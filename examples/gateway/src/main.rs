//! Runs the gateway until Ctrl-C or SIGTERM. The comment of `lib.rs` describes it.

use anyhow::{Context, Result, bail};
use gateway::Limits;
use tokio::net::TcpListener;

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<()> {
    let arguments: Vec<_> = std::env::args().skip(1).collect();
    let [address, fila_address] = &arguments[..] else { bail!("usage: gateway LISTEN_ADDRESS FILA_ADDRESS") };
    // Catch the signals first, so that none can kill a gateway that already has messages.
    let stop = signal()?;
    let listener = TcpListener::bind(address).await.with_context(|| format!("cannot listen on {address}"))?;
    println!("listening on {}", listener.local_addr()?);
    gateway::run(listener, fila_address, Limits::default(), stop).await
}

/// Returns a future that waits for Ctrl-C or SIGTERM.
#[cfg(unix)]
fn signal() -> Result<impl Future<Output = ()>> {
    use tokio::signal::unix::{SignalKind, signal};
    let mut interrupt = signal(SignalKind::interrupt())?;
    let mut terminate = signal(SignalKind::terminate())?;
    Ok(async move {
        tokio::select! {
            _ = interrupt.recv() => {}
            _ = terminate.recv() => {}
        }
    })
}

/// Returns a future that waits for Ctrl-C.
#[cfg(windows)]
fn signal() -> Result<impl Future<Output = ()>> {
    let mut interrupt = tokio::signal::windows::ctrl_c()?;
    Ok(async move { _ = interrupt.recv().await })
}
