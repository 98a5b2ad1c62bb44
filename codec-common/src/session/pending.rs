//! Requests that wait for their answers, with their deadlines.

use super::IdMap;
use alloc::collections::BinaryHeap;
use alloc::vec::Vec;
use core::cmp::Reverse;
use core::hash::Hash;
use core::time::Duration;

/// Values that wait for an answer or a timeout, by id.
///
/// A session does not know the time when the application calls it. A timeout therefore begins at the next
/// [`start`](Self::start), and the [`deadline`](Self::deadline) is due until then.
#[derive(Debug)]
pub struct Pending<K, V> {
    /// Each value has the serial number of its timer. Timers of removed values are discarded later.
    values: IdMap<K, (u64, V)>,
    unstarted: Vec<Timer<K>>,
    running: BinaryHeap<Reverse<Timer<K>>>,
    last_serial: u64,
}

#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Timer<K> {
    /// The timeout until the timer starts, then the deadline.
    time: Duration,
    serial: u64,
    id: K,
}

impl<K: Eq + Hash> Timer<K> {
    fn is_live<V>(&self, values: &IdMap<K, (u64, V)>) -> bool {
        values.get(&self.id).is_some_and(|(serial, _)| *serial == self.serial)
    }
}

impl<K: Ord, V> Default for Pending<K, V> {
    fn default() -> Self {
        Self { values: IdMap::default(), unstarted: Vec::new(), running: BinaryHeap::new(), last_serial: 0 }
    }
}

impl<K: Copy + Ord + Hash, V> Pending<K, V> {
    /// Adds or replaces a value. It never expires if the timeout is 0.
    #[inline]
    pub fn insert(&mut self, id: K, value: V, timeout: Duration) {
        self.last_serial = self.last_serial.wrapping_add(1);
        self.values.insert(id, (self.last_serial, value));
        if timeout.is_zero() {
            return;
        }
        self.unstarted.push(Timer { time: timeout, serial: self.last_serial, id });
        // Cleaning up only if most timers are stale keeps the average cost constant.
        if self.unstarted.len().saturating_add(self.running.len()) / 4 > self.values.len() {
            self.unstarted.retain(|timer| timer.is_live(&self.values));
            self.running.retain(|timer| timer.0.is_live(&self.values));
        }
    }

    /// Removes a value and stops its timer.
    #[inline]
    pub fn remove(&mut self, id: K) -> Option<V> {
        let (_, value) = self.values.remove(&id)?;
        if self.values.is_empty() {
            self.unstarted.clear();
            self.running.clear();
        }
        Some(value)
    }

    /// Returns a value.
    pub fn get(&self, id: K) -> Option<&V> {
        self.values.get(&id).map(|(_, value)| value)
    }

    /// Returns the number of values.
    #[must_use]
    pub fn len(&self) -> usize {
        self.values.len()
    }

    /// Returns true if nothing waits.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.values.is_empty()
    }

    /// Starts the timeouts of new values.
    #[inline]
    pub fn start(&mut self, now: Duration) {
        for timer in self.unstarted.drain(..) {
            self.running.push(Reverse(Timer { time: now.saturating_add(timer.time), ..timer }));
        }
    }

    /// Returns the time at which to call [`start`](Self::start) and [`expire`](Self::expire). It can be early
    /// if a value was removed since the last `expire`.
    #[must_use]
    pub fn deadline(&self, now: Duration) -> Option<Duration> {
        if self.unstarted.is_empty() { self.running.peek().map(|timer| timer.0.time) } else { Some(now) }
    }

    /// Removes the value with the earliest deadline, if that has passed.
    #[inline]
    pub fn expire(&mut self, now: Duration) -> Option<(K, V)> {
        while !self.running.peek()?.0.is_live(&self.values) {
            self.running.pop();
        }
        let id = self.running.peek().filter(|timer| timer.0.time <= now)?.0.id;
        Some((id, self.remove(id)?))
    }

    /// Removes all values, and returns them in the order in which they were added.
    pub fn drain(&mut self) -> impl Iterator<Item = (K, V)> + use<K, V> {
        let mut values: Vec<_> = core::mem::take(self).values.into_iter().collect();
        values.sort_unstable_by_key(|(_, (serial, _))| *serial);
        values.into_iter().map(|(id, (_, value))| (id, value))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: Duration = Duration::from_secs(1);

    #[test]
    fn timeouts_begin_when_the_time_is_known_and_end_in_order() {
        let mut pending = Pending::default();
        for (id, seconds) in [(1, 9), (2, 0), (3, 2), (4, 1)] {
            pending.insert(id, (), SECOND * seconds);
        }
        assert_eq!((pending.deadline(SECOND), pending.expire(SECOND * 99)), (Some(SECOND), None));
        pending.start(SECOND * 100);
        pending.remove(4);
        assert_eq!((pending.expire(SECOND * 101), pending.deadline(SECOND)), (None, Some(SECOND * 102)));
        assert_eq!(pending.expire(SECOND * 102), Some((3, ())));
        assert_eq!(pending.expire(Duration::MAX), Some((1, ())));
        assert_eq!((pending.expire(Duration::MAX), pending.deadline(SECOND), pending.len()), (None, None, 1));
    }

    #[test]
    fn a_reused_id_does_not_inherit_the_old_timer() {
        let mut pending = Pending::default();
        pending.insert(1, 'a', SECOND);
        pending.insert(2, 'b', Duration::ZERO);
        pending.start(Duration::ZERO);
        pending.insert(1, 'c', SECOND * 5);
        pending.start(Duration::ZERO);
        assert_eq!(pending.expire(SECOND * 4), None);
        assert_eq!(pending.drain().collect::<Vec<_>>(), [(2, 'b'), (1, 'c')]);
    }

    #[test]
    fn one_old_value_does_not_keep_the_timers_of_later_ones() {
        let mut pending = Pending::default();
        pending.insert(0, (), SECOND);
        for id in 1..1000 {
            pending.insert(id, (), SECOND);
            pending.start(Duration::ZERO);
            pending.remove(id);
        }
        assert!(pending.running.len() < 20);
        assert_eq!(pending.expire(SECOND), Some((0, ())));
    }
}
