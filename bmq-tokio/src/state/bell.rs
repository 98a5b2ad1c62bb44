//! How handles wake the driver.
//!
//! While the driver has promised a turn (see `pace`), a post or a confirmation only notes that the bell is owed. A call that is about
//! to wait rings it, so nobody waits for bytes that are held back.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard, TryLockError};

use tokio::sync::Notify;

use crate::Error;

#[derive(Default)]
pub(crate) struct Bell {
    rung: Notify,
    /// This only saves time, because the promised turn comes anyway. So it needs no ordering.
    is_owed: AtomicBool,
    /// Notices a fork without a system call, which would cost a quarter of the time of a task that awaits each receipt.
    fork: forkguard::Guard,
}

impl Bell {
    pub(crate) fn ring(&self) {
        self.set_owed(false);
        self.rung.notify_one();
    }

    pub(crate) fn set_owed(&self, is_owed: bool) {
        self.is_owed.store(is_owed, Ordering::Relaxed);
    }

    pub(crate) fn rung(&self) -> impl Future<Output = ()> {
        self.rung.notified()
    }

    /// Each call must do this before it waits for the driver.
    pub(crate) fn before_wait(&self) -> Result<(), Error> {
        self.check_process()?;
        if self.is_owed.load(Ordering::Relaxed) {
            self.ring();
        }
        Ok(())
    }

    /// Fails in the child of a fork, which has no driver.
    pub(crate) fn check_process(&self) -> Result<(), Error> {
        // A guard reports each fork only once, so ask a copy.
        if self.fork.clone().detected_fork() { Err(Error::Forked) } else { Ok(()) }
    }
}

/// Takes a lock if it is free. In the child of a fork, one that is not free stays so forever.
#[inline]
pub(super) fn lock_if_free<T>(mutex: &Mutex<T>) -> Option<MutexGuard<'_, T>> {
    match mutex.try_lock() {
        Ok(guard) => Some(guard),
        Err(TryLockError::Poisoned(poisoned)) => Some(poisoned.into_inner()),
        Err(TryLockError::WouldBlock) => None,
    }
}
