//! Transfers on a blocking socket.

use crate::readiness::{Directions, RETRY, ready};
use crate::{Attempt, Stream, report_failure, try_both};
use codec_common::session::Wait;
use std::io::{self, ErrorKind, Read, Write};
use std::net::{Shutdown, TcpStream};
use std::task::Poll;
use std::time::{Duration, Instant};

/// Reads and writes what `wait` offers, and reports it. If neither is possible, it waits, at most for `wait.timeout`.
///
/// Returns the error if the socket has failed. The connection knows that already, so [continue the loop](crate#failures).
///
/// `start` is the moment from which the connection counts its time. The socket does not block during this call, so no
/// other thread should use it. Afterwards it blocks again.
///
/// On targets other than Unix and Windows, such as WebAssembly, the function cannot wait for the socket. It sleeps for up to
/// 2 milliseconds instead, and tries again.
#[must_use = "only this error has the cause of a lost connection"]
pub fn transfer(wait: &mut Wait<'_>, socket: &TcpStream, start: Instant) -> Option<io::Error> {
    transfer_through(wait, socket, socket, start)
}

/// Does the same as [`transfer`], through a stream that uses `socket`, such as one of TLS. It flushes that stream.
///
/// **rustls must have version 0.23.46 or later.** Older versions return no received bytes while a write is blocked, so two
/// busy peers can wait for each other until a timer ends the connection.
///
/// `rustls::Stream` reads from the socket only after trying to write. If the socket fails while rustls has unwritten bytes, the
/// results that wait in the socket are therefore not read, and their calls end as after any lost connection.
///
/// If the loop has paused for longer than a timeout, a client reads the waiting bytes before its timers run, but only until a
/// read is short. `rustls::Stream` can return short reads, so a call can then end as `Unanswered` although its answer waits.
///
/// A write that returns `Ok(0)` counts as blocked, because rustls returns that while its buffer is full. So a stream that never
/// takes bytes again causes no [`WriteZero`](ErrorKind::WriteZero). The function keeps trying until the session's timers end the
/// connection.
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
    // The socket's timeouts cannot limit the wait. Windows forbids using a socket after one has passed, and TLS would get the
    // whole timeout again for each part of a record.
    let stream = &mut Blocking { stream, socket };
    let result = socket.set_nonblocking(true).and_then(|()| try_then_wait(wait, stream, start));
    let restored = socket.set_nonblocking(false);
    let error = result.and(restored).err()?;
    Some(report_failure(wait, error, start))
}

fn try_then_wait(
    wait: &mut Wait<'_>,
    stream: &mut Blocking<'_, impl Read + Write>,
    start: Instant,
) -> io::Result<()> {
    let attempt = try_both(wait, stream, start)?;
    if attempt == Attempt::Progress || wait.timeout.is_zero() {
        return Ok(());
    }

    let mut wanted = Directions { read: !wait.read.is_empty(), write: attempt == Attempt::Blocked };
    let mut timeout = wait.timeout;
    if attempt == Attempt::Blocked {
        // A stream can be blocked although its socket is ready: TLS cannot write until it has read the handshake. Waiting for
        // a direction that is ready already would be a busy loop, so wait for the other one. That wait is short, because the
        // socket may also have become ready just after the attempt.
        let unused = ready(stream.socket, Directions::BOTH, Duration::ZERO)?;
        if unused.write || (unused.read && wanted.read) {
            wanted = Directions { read: !unused.read, write: !unused.write };
            timeout = timeout.min(RETRY);
        }
    }
    ready(stream.socket, wanted, timeout)?;
    try_both(wait, stream, start)?;
    Ok(())
}

struct Blocking<'s, S> {
    stream: S,
    socket: &'s TcpStream,
}

impl<S: Read + Write> Stream for Blocking<'_, S> {
    fn read(&mut self, buffer: &mut [u8]) -> Poll<io::Result<usize>> {
        at_once(self.stream.read(buffer))
    }

    fn write(&mut self, bytes: &[u8]) -> Poll<io::Result<usize>> {
        match self.stream.write(bytes) {
            // rustls returns this if its buffer is full, and it could read instead of writing. If a stream never takes bytes
            // again, the session's timers end the connection, as for a peer that does not read.
            Ok(0) => Poll::Pending,
            result => at_once(result),
        }
    }

    fn flush(&mut self) -> Poll<io::Result<()>> {
        at_once(self.stream.flush())
    }

    fn shut_down(&mut self) -> Poll<io::Result<()>> {
        at_once(self.stream.flush().and_then(|()| self.socket.shutdown(Shutdown::Write)))
    }
}

/// Returns `Pending` if a call would have to wait.
fn at_once<T>(result: io::Result<T>) -> Poll<io::Result<T>> {
    match result.as_ref().map_err(io::Error::kind) {
        Err(ErrorKind::WouldBlock | ErrorKind::Interrupted) => Poll::Pending,
        _ => Poll::Ready(result),
    }
}
