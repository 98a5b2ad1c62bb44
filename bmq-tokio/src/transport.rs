//! Writing to a connection.

use std::io::{self, Cursor};

use tokio::io::{AsyncWrite, AsyncWriteExt};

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
