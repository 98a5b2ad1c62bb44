//! Transfers on a blocking socket.

use crate::{Attempt, Stream, report_failure, try_both, try_read, try_write};
use codec_common::session::Wait;
use std::io::{self, ErrorKind, Read, Write};
use std::net::{Shutdown, TcpStream};
use std::task::Poll;
use std::time::{Duration, Instant};

/// The longest wait for a write. One thread cannot also wait for a read, and the peer may read nothing until we have.
const WRITE_TIMEOUT: Duration = Duration::from_millis(2);

/// Reads and writes what `wait` offers, and reports it. If neither is possible, it waits, at most for `wait.timeout`.
///
/// Returns the error if the socket has failed. The connection knows that already, so [continue the loop](crate#failures).
///
/// `start` is the moment from which the connection counts its time. This function changes the socket's timeouts and its
/// blocking mode, so no other thread should use the socket.
#[must_use = "only this error has the cause of a lost connection"]
pub fn transfer(wait: &mut Wait<'_>, socket: &TcpStream, start: Instant) -> Option<io::Error> {
    transfer_through(wait, socket, socket, start)
}

/// Does the same as [`transfer`], through a stream that uses `socket`, such as one of TLS. It flushes that stream.
///
/// If `wait.shut_down` is true, first tell TLS to send `close_notify`. With rustls, a turn of the loop is:
///
/// ```text
/// if wait.shut_down {
///     tls.send_close_notify();
/// }
/// let error = transfer_through(&mut wait, rustls::Stream::new(&mut tls, &mut &socket), &socket, start);
/// ```
#[must_use = "only this error has the cause of a lost connection"]
pub fn transfer_through(
    wait: &mut Wait<'_>,
    stream: impl Read + Write,
    socket: &TcpStream,
    start: Instant,
) -> Option<io::Error> {
    let error = try_then_wait(wait, &mut Blocking { stream, socket }, start).err()?;
    Some(report_failure(wait, error, start))
}

fn try_then_wait(
    wait: &mut Wait<'_>,
    stream: &mut Blocking<'_, impl Read + Write>,
    start: Instant,
) -> io::Result<()> {
    let socket = stream.socket;
    // Even the shortest timeout lasts several milliseconds, which would slow down the direction that can move.
    socket.set_nonblocking(true)?;
    let attempt = try_both(wait, stream, start);
    socket.set_nonblocking(false)?;
    let attempt = attempt?;
    if attempt == Attempt::Progress || wait.timeout.is_zero() {
        return Ok(());
    }

    let timeout = if attempt == Attempt::Blocked { wait.timeout.min(WRITE_TIMEOUT) } else { wait.timeout };
    // TLS can read in a write, and write in a read.
    socket.set_read_timeout(Some(timeout))?;
    socket.set_write_timeout(Some(timeout.min(WRITE_TIMEOUT)))?;
    if attempt == Attempt::Blocked {
        try_write(wait, stream, start)?;
    } else if wait.read.is_empty() {
        std::thread::sleep(timeout);
    } else {
        _ = try_read(wait, stream, start)?;
    }
    Ok(())
}

struct Blocking<'s, S> {
    stream: S,
    socket: &'s TcpStream,
}

impl<S: Read + Write> Stream for Blocking<'_, S> {
    fn read(&mut self, buffer: &mut [u8]) -> Poll<io::Result<usize>> {
        in_time(self.stream.read(buffer))
    }

    fn write(&mut self, bytes: &[u8]) -> Poll<io::Result<usize>> {
        in_time(self.stream.write(bytes))
    }

    fn flush(&mut self) -> Poll<io::Result<()>> {
        in_time(self.stream.flush())
    }

    fn shut_down(&mut self) -> Poll<io::Result<()>> {
        in_time(self.stream.flush().and_then(|()| self.socket.shutdown(Shutdown::Write)))
    }
}

/// Returns `Pending` if a call has only run out of time. Windows reports that as `TimedOut`.
fn in_time<T>(result: io::Result<T>) -> Poll<io::Result<T>> {
    match result.as_ref().map_err(io::Error::kind) {
        Err(ErrorKind::WouldBlock | ErrorKind::Interrupted) => Poll::Pending,
        // Elsewhere, this means that TCP has given up on the peer.
        Err(ErrorKind::TimedOut) if cfg!(windows) => Poll::Pending,
        _ => Poll::Ready(result),
    }
}
