#![doc = include_str!("../README.md")]
#![cfg_attr(docsrs, feature(doc_cfg))]

pub mod blocking;
mod readiness;
#[cfg(feature = "tokio")]
pub mod tokio;

use codec_common::session::{Progress, Wait};
use std::io::{self, ErrorKind};
use std::task::Poll;
use std::time::Instant;

/// The calls of a stream. `Pending` means that one would have to wait.
trait Stream {
    fn read(&mut self, buffer: &mut [u8]) -> Poll<io::Result<usize>>;
    fn write(&mut self, bytes: &[u8]) -> Poll<io::Result<usize>>;
    fn flush(&mut self) -> Poll<io::Result<()>>;
    fn shut_down(&mut self) -> Poll<io::Result<()>>;
}

/// The effect of trying what a `Wait` offers.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Attempt {
    /// Something was reported.
    Progress,
    /// Bytes wait for the peer, in the `Wait` or in the buffer of TLS.
    Blocked,
    /// There is nothing to write.
    Idle,
}

/// Tries to write and to read once each, so that neither direction starves the other.
fn try_both(wait: &mut Wait<'_>, stream: &mut impl Stream, start: Instant) -> io::Result<Attempt> {
    let written = try_write(wait, stream, start);
    if written.is_err() && !wait.write.is_empty() {
        return written;
    }
    // After a failed write, the connection offers to read the last results. It knows nothing of a flush, and would give up at
    // once. So that failure counts only when a read finds nothing more.
    if written.is_err() && wait.read.is_empty() && !wait.shut_down {
        return Ok(Attempt::Idle);
    }
    match try_read(wait, stream, start)? {
        Poll::Ready(1..) => Ok(Attempt::Progress),
        Poll::Ready(0) => written.map(|_| Attempt::Progress),
        Poll::Pending => written,
    }
}

fn try_write(wait: &mut Wait<'_>, stream: &mut impl Stream, start: Instant) -> io::Result<Attempt> {
    let progress = if wait.shut_down {
        stream.shut_down()?.map(|()| Progress::ShutDown)
    } else if wait.write.is_empty() {
        // TLS keeps written bytes until it is flushed.
        return Ok(if stream.flush()?.is_ready() { Attempt::Idle } else { Attempt::Blocked });
    } else {
        stream.write(wait.write)?.map(Progress::Wrote)
    };
    match progress {
        Poll::Pending => Ok(Attempt::Blocked),
        Poll::Ready(Progress::Wrote(0)) => Err(ErrorKind::WriteZero.into()),
        Poll::Ready(progress) => {
            wait.report(progress, start.elapsed());
            Ok(Attempt::Progress)
        }
    }
}

fn try_read(wait: &mut Wait<'_>, stream: &mut impl Stream, start: Instant) -> io::Result<Poll<usize>> {
    if wait.read.is_empty() {
        return Ok(Poll::Pending);
    }
    let read = stream.read(wait.read)?;
    if let Poll::Ready(len) = read {
        wait.report(Progress::Read(len), start.elapsed());
    }
    Ok(read)
}

fn report_failure(wait: &mut Wait<'_>, error: io::Error, start: Instant) -> io::Error {
    wait.report(Progress::Failed, start.elapsed());
    error
}
