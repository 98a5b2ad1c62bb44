//! A connection that breaks at a chosen byte.

use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll, ready};

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::TcpStream;

/// A cut that [`MiniBroker::cut_next_connection_at`](crate::MiniBroker::cut_next_connection_at) has planned.
#[derive(Clone, Debug)]
pub struct Cut {
    /// The bytes that may still pass. Only the connection's copy counts them down.
    bytes_left: usize,
    has_happened: Arc<AtomicBool>,
}

impl Cut {
    pub(crate) fn at(byte: usize) -> Self {
        Self { bytes_left: byte, has_happened: Arc::default() }
    }

    /// Returns true if the connection has reached the chosen byte. That is so before the client can notice the cut.
    ///
    /// If it is still false when your program has finished, the byte is past the end of its traffic.
    #[must_use]
    pub fn has_happened(&self) -> bool {
        self.has_happened.load(Ordering::SeqCst)
    }

    /// Returns how many of `len` bytes may pass. The cut happens if that is none of them.
    fn allow(&self, len: usize) -> io::Result<usize> {
        if len > 0 && self.bytes_left == 0 {
            self.has_happened.store(true, Ordering::SeqCst);
            return Err(io::ErrorKind::ConnectionAborted.into());
        }
        Ok(len.min(self.bytes_left))
    }
}

/// The socket of a client, which fails in both directions at its cut.
pub struct Stream {
    pub socket: TcpStream,
    pub cut: Option<Cut>,
}

impl AsyncRead for Stream {
    fn poll_read(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let Self { socket, cut } = self.get_mut();
        let Some(cut) = cut else { return Pin::new(socket).poll_read(context, buffer) };
        // After the last byte that may pass, only a further one causes the cut.
        let space = buffer.initialize_unfilled_to(buffer.remaining().min(cut.bytes_left.max(1)));
        let mut space = ReadBuf::new(space);
        ready!(Pin::new(socket).poll_read(context, &mut space))?;
        let len = cut.allow(space.filled().len())?;
        cut.bytes_left -= len;
        buffer.advance(len);
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for Stream {
    fn poll_write(self: Pin<&mut Self>, context: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        let Self { socket, cut } = self.get_mut();
        let Some(cut) = cut else { return Pin::new(socket).poll_write(context, bytes) };
        let len = ready!(Pin::new(socket).poll_write(context, &bytes[..cut.allow(bytes.len())?]))?;
        cut.bytes_left -= len;
        Poll::Ready(Ok(len))
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.socket).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.socket).poll_shutdown(context)
    }
}
