//! A clock that never goes back, from a counter that wraps. The timers of a session stop if its time goes back.

use core::cell::Cell;
use core::time::Duration;

#[derive(Default)]
pub struct Clock {
    micros: Cell<u64>,
}

impl Clock {
    /// Returns the time for a counter of microseconds. Call it at least every 71 minutes, or it misses a wrap.
    pub fn at(&self, counter: u32) -> Duration {
        let last = self.micros.get();
        let elapsed = counter.wrapping_sub(last as u32);
        self.micros.set(last + u64::from(elapsed));
        Duration::from_micros(self.micros.get())
    }
}
