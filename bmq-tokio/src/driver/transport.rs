//! Writing to a connection, and its errors.

use std::io::{self, ErrorKind};

use bmq_codec::session::Transmission;
use tokio::io::{AsyncWrite, AsyncWriteExt, BufWriter};

use crate::Error;

/// The size of the writes to a stream that cannot write several pieces at once.
const GATHERED: usize = 64 * 1024;

/// Makes sure that the pieces of a transmission share their writes.
pub(crate) fn gathering<W: AsyncWrite>(writer: W) -> BufWriter<W> {
    let capacity = if writer.is_write_vectored() { 0 } else { GATHERED };
    BufWriter::with_capacity(capacity, writer)
}

/// Writes a transmission. After a cancellation, the next call continues.
pub(crate) async fn write(
    writer: &mut (impl AsyncWrite + Unpin),
    bytes: &mut Transmission,
) -> io::Result<()> {
    writer.write_all_buf(bytes).await?;
    // TLS keeps bytes until it is flushed.
    writer.flush().await
}

pub(crate) fn not_at_end(read: io::Result<usize>) -> Result<usize, Error> {
    match read? {
        0 => Err(lost("the broker closed the connection")),
        len => Ok(len),
    }
}

pub(crate) fn lost(reason: &str) -> Error {
    io::Error::new(ErrorKind::ConnectionAborted, reason).into()
}
