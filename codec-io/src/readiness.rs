//! Waits until a socket can be read or written.

use std::io;
use std::net::TcpStream;
use std::time::Duration;

/// The time after which to try again, if the socket cannot tell when that is worthwhile.
pub(crate) const RETRY: Duration = Duration::from_millis(2);

/// A set of a socket's directions.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct Directions {
    pub(crate) read: bool,
    pub(crate) write: bool,
}

impl Directions {
    pub(crate) const NONE: Self = Self { read: false, write: false };
    pub(crate) const BOTH: Self = Self { read: true, write: true };
}

/// Waits until one of the `wanted` directions is ready, and returns those that are. It can return before the timeout without any.
pub(crate) fn ready(socket: &TcpStream, wanted: Directions, timeout: Duration) -> io::Result<Directions> {
    // A socket that has failed would end the wait at once, although no direction is wanted.
    if wanted == Directions::NONE {
        std::thread::sleep(timeout);
        return Ok(Directions::NONE);
    }
    poll(socket, wanted, timeout)
}

#[cfg(any(unix, windows))]
fn poll(socket: &TcpStream, wanted: Directions, timeout: Duration) -> io::Result<Directions> {
    use rustix::event::{PollFd, PollFlags, Timespec};

    /// The application can raise a timeout, and some systems refuse more than 24 days.
    const MAX_TIMEOUT: Duration = Duration::from_secs(86_400);

    let timeout = Timespec::try_from(timeout.min(MAX_TIMEOUT)).map_err(io::Error::other)?;
    let mut flags = PollFlags::empty();
    flags.set(PollFlags::IN, wanted.read);
    flags.set(PollFlags::OUT, wanted.write);
    let mut sockets = [PollFd::new(socket, flags)];
    match rustix::event::poll(&mut sockets, Some(&timeout)) {
        Ok(_) | Err(rustix::io::Errno::INTR) => {}
        Err(error) => return Err(error.into()),
    }
    let found = sockets[0].revents();
    // These flags end every wait, whichever direction it is for. A borrowed socket cannot cause `NVAL`, which ESP-IDF lacks.
    if found.intersects(PollFlags::ERR | PollFlags::HUP) {
        return Ok(wanted);
    }
    Ok(Directions { read: found.intersects(PollFlags::IN), write: found.intersects(PollFlags::OUT) })
}

#[cfg(not(any(unix, windows)))]
fn poll(_: &TcpStream, _: Directions, timeout: Duration) -> io::Result<Directions> {
    std::thread::sleep(timeout.min(RETRY));
    Ok(Directions::NONE)
}
