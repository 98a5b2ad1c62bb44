//! A stream that turns slow, silent or blocked. It acts in the client itself, because each system's send buffer would hide that differently.

use std::io;
use std::pin::Pin;
use std::sync::{Arc, Mutex, MutexGuard};
use std::task::{Context, Poll, ready};
use std::time::{Duration, Instant};

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::TcpStream;
use tokio::time::{Sleep, sleep};

/// A slow link takes this many bytes, and then rests.
const STEP_BYTES: usize = 20_000;
const REST: Duration = Duration::from_millis(100);

/// The length of a message that takes three seconds on a slow link.
pub const SLOW_MESSAGE_BYTES: usize = 30 * STEP_BYTES;

/// A blocked link takes this many bytes.
const LAST_BYTES: usize = 2 * STEP_BYTES;

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Link {
    Working,
    /// It takes the client's bytes in small steps.
    Slow,
    /// It takes all bytes, and passes none on in either direction.
    Silent,
    /// Like a silent one, but it is slow, and takes only the start of a long message.
    Blocked,
    /// The broker is gone for good. The relay does that.
    Down,
}

impl Link {
    /// Returns true if the connection stays, and no byte arrives any more.
    pub fn is_silent(self) -> bool {
        matches!(self, Self::Silent | Self::Blocked)
    }

    /// Returns true if the link needs a [`Stream`].
    pub fn is_simulated(self) -> bool {
        self == Self::Slow || self.is_silent()
    }
}

struct State {
    link: Link,
    written_at: Instant,
    longest_gap: Duration,
}

/// Changes the link of all streams that it has opened.
#[derive(Clone)]
pub struct Switch(Arc<Mutex<State>>);

impl Switch {
    pub fn new() -> Self {
        let state = State { link: Link::Working, written_at: Instant::now(), longest_gap: Duration::ZERO };
        Self(Arc::new(Mutex::new(state)))
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap()
    }

    pub fn set(&self, link: Link) {
        *self.state() = State { link, written_at: Instant::now(), longest_gap: Duration::ZERO };
    }

    /// Returns the longest time without a write since the link has changed.
    pub fn longest_gap(&self) -> Duration {
        let state = self.state();
        state.longest_gap.max(state.written_at.elapsed())
    }

    pub async fn open(self, address: String) -> io::Result<Stream> {
        let socket = TcpStream::connect(address).await?;
        socket.set_nodelay(true)?;
        Ok(Stream { socket, switch: self, rest: Box::pin(sleep(Duration::ZERO)), room: LAST_BYTES })
    }
}

pub struct Stream {
    socket: TcpStream,
    switch: Switch,
    rest: Pin<Box<Sleep>>,
    /// The bytes that the link still takes once it is blocked.
    room: usize,
}

impl AsyncRead for Stream {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context, to: &mut ReadBuf) -> Poll<io::Result<()>> {
        if self.switch.state().link.is_silent() {
            return Poll::Pending;
        }
        Pin::new(&mut self.socket).poll_read(cx, to)
    }
}

impl AsyncWrite for Stream {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context, mut bytes: &[u8]) -> Poll<io::Result<usize>> {
        let link = self.switch.state().link;
        if link == Link::Silent {
            return Poll::Ready(Ok(bytes.len()));
        }
        if matches!(link, Link::Slow | Link::Blocked) {
            ready!(self.rest.as_mut().poll(cx));
            self.rest.set(sleep(REST));
            bytes = &bytes[..bytes.len().min(STEP_BYTES)];
        }
        if link == Link::Blocked {
            let len = bytes.len().min(self.room);
            self.room -= len;
            return if len > 0 { Poll::Ready(Ok(len)) } else { Poll::Pending };
        }
        let result = ready!(Pin::new(&mut self.socket).poll_write(cx, bytes));
        let longest_gap = self.switch.longest_gap();
        let mut state = self.switch.state();
        state.longest_gap = longest_gap;
        state.written_at = Instant::now();
        Poll::Ready(result)
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context) -> Poll<io::Result<()>> {
        Pin::new(&mut self.socket).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context) -> Poll<io::Result<()>> {
        Pin::new(&mut self.socket).poll_shutdown(cx)
    }
}
