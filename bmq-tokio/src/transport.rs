//! Opening and writing connections.

use std::io::{self, Cursor};

use tokio::io::{AsyncWrite, AsyncWriteExt};
use tokio::net::TcpStream;

use crate::Error;

/// Returns `host:port`. Errors do not repeat the address, which may contain a password.
pub(crate) fn parse(address: &str) -> Result<&str, Error> {
    let (scheme, rest) = address.trim().split_once("://").unwrap_or(("tcp", address.trim()));
    let rest = rest.trim_end_matches('/');
    Err(Error::Address(match rest.rsplit_once(':') {
        _ if !scheme.eq_ignore_ascii_case("tcp") => "the scheme is not tcp",
        _ if rest.contains('@') => "credentials belong into `Options::credentials`",
        None => "the port is missing",
        Some(("", _)) => "the host is missing",
        Some((_, port)) if port.parse::<u16>().is_err() => "the port is not a number up to 65535",
        Some(_) => return Ok(rest),
    }))
}

pub(crate) async fn tcp(address: String) -> io::Result<TcpStream> {
    let explain =
        |error: io::Error| io::Error::new(error.kind(), format!("cannot connect to {address:?}: {error}"));
    let stream = TcpStream::connect(&address).await.map_err(explain)?;
    // The session already combines small messages.
    stream.set_nodelay(true)?;
    Ok(stream)
}

/// Writes and empties a buffer. After a cancellation, the next call continues.
pub(crate) async fn write(
    writer: &mut (impl AsyncWrite + Unpin),
    bytes: &mut Cursor<Vec<u8>>,
) -> io::Result<()> {
    writer.write_all_buf(bytes).await?;
    // TLS keeps bytes until it is flushed.
    writer.flush().await?;
    bytes.get_mut().clear();
    bytes.set_position(0);
    Ok(())
}
