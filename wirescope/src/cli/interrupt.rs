//! Lets a command finish its work after Ctrl-C.

use signal_hook::consts::{SIGINT, SIGTERM};
use signal_hook::flag;
use std::io::{self, Cursor, Read};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Receiver, RecvTimeoutError, sync_channel};
use std::sync::{Arc, OnceLock};
use std::thread;
use std::time::Duration;

/// How often a waiting thread looks for a signal.
pub(super) const POLL: Duration = Duration::from_millis(50);

static REQUESTED: OnceLock<Arc<AtomicBool>> = OnceLock::new();

pub(super) fn is_requested() -> bool {
    REQUESTED.get().is_some_and(|requested| requested.load(Ordering::Relaxed))
}

/// From now on, Ctrl-C and SIGTERM only make [`is_requested`] return true, and run `stop`. The program is ended if it still
/// runs some time after that, for example because nobody reads its output.
pub(super) fn watch(grace: Duration, stop: impl FnOnce() + Send + 'static) -> io::Result<()> {
    for signal in [SIGINT, SIGTERM] {
        flag::register(signal, Arc::clone(REQUESTED.get_or_init(Arc::default)))?;
    }
    let watch = move || {
        while !is_requested() {
            thread::sleep(POLL);
        }
        // It may wait for the same output.
        _ = thread::Builder::new().spawn(stop);
        thread::sleep(grace);
        say!("interrupted; the output was behind, and is incomplete");
        std::process::exit(130);
    };
    thread::Builder::new().spawn(watch).map(drop)
}

/// Returns a reader that ends at a caught signal, even while `pipe` waits for bytes.
pub(super) fn until_requested(mut pipe: Box<dyn Read + Send>) -> io::Result<Box<dyn Read>> {
    if REQUESTED.get().is_none() {
        return Ok(pipe);
    }
    let (sender, chunks) = sync_channel(4);
    thread::Builder::new().spawn(move || {
        let mut buffer = vec![0; 1 << 16];
        while let chunk @ (Ok(1..) | Err(_)) = pipe.read(&mut buffer)
            && sender.send(chunk.map(|len| buffer[..len].to_vec())).is_ok()
        {}
    })?;
    Ok(Box::new(Chunks { chunks, current: Cursor::default() }))
}

struct Chunks {
    chunks: Receiver<io::Result<Vec<u8>>>,
    current: Cursor<Vec<u8>>,
}

impl Read for Chunks {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        while self.current.position() == self.current.get_ref().len() as u64 {
            match self.chunks.recv_timeout(POLL) {
                Ok(chunk) => self.current = Cursor::new(chunk?),
                Err(RecvTimeoutError::Timeout) if !is_requested() => {}
                Err(_) => return Ok(0),
            }
        }
        self.current.read(buffer)
    }
}
