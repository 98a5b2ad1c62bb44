//! Requests that wait for their answers, with their deadlines.

use super::packed_duration::PackedDuration;
use crate::invariant::lossless;
use alloc::collections::{BinaryHeap, VecDeque};
use alloc::vec::Vec;
use core::cmp::Reverse;
use core::hash::{BuildHasher, Hash};
use core::time::Duration;
use hashbrown::HashTable;
use rustc_hash::FxBuildHasher;

/// Values that wait for an answer or a timeout, by ids that this side chooses.
///
/// A session does not know the time when the application calls it. A timeout therefore begins at the next
/// [`start`](Self::start), and the [`deadline`](Self::deadline) is due until then.
#[derive(Debug)]
pub struct Pending<K, V> {
    /// The slot of each value. Keeping ids and values out of the table keeps it small enough for the caches.
    index: HashTable<u32>,
    slots: Vec<Option<Slot<K, V>>>,
    free: Vec<u32>,
    /// Timers of removed values are discarded later.
    unstarted: Vec<Timer>,
    running: Running,
    last_serial: u64,
}

#[derive(Debug)]
struct Slot<K, V> {
    /// Distinguishes the value from earlier ones in its slot.
    serial: u64,
    id: K,
    value: V,
}

fn id_in<K: Copy, V>(slots: &[Option<Slot<K, V>>], slot: u32) -> Option<K> {
    Some(slots.get(lossless::<usize>(slot))?.as_ref()?.id)
}

#[inline]
fn hash(id: Option<impl Hash>) -> u64 {
    id.map_or(0, |id| FxBuildHasher.hash_one(id))
}

/// A waiting message has one or two of these, so they are kept to 16 bytes.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Timer {
    /// The timeout until the timer starts, and then the deadline, counted from [`Running::origin`].
    time: PackedDuration,
    /// The low half of the value's serial number. A stale timer is discarded long before that repeats.
    serial: u32,
    slot: u32,
}

fn low_half(serial: u64) -> u32 {
    lossless(serial & u64::from(u32::MAX))
}

impl Timer {
    /// Returns the id of the value, unless that was removed.
    fn id<K: Copy, V>(&self, slots: &[Option<Slot<K, V>>]) -> Option<K> {
        let slot = slots.get(lossless::<usize>(self.slot))?.as_ref()?;
        (low_half(slot.serial) == self.serial).then_some(slot.id)
    }
}

/// Timers by their deadlines. Most have the same timeout, so they arrive in order and need no heap.
#[derive(Debug, Default)]
struct Running {
    /// The time at which the first of these timers started. The application's clock may count from any date.
    origin: Duration,
    in_order: VecDeque<Timer>,
    others: BinaryHeap<Reverse<Timer>>,
}

impl Running {
    fn len(&self) -> usize {
        self.in_order.len().saturating_add(self.others.len())
    }

    #[inline]
    fn push(&mut self, timer: Timer) {
        match self.in_order.back() {
            // #[gamma::skip(match_guard.always_true, reason = "only speed")]
            Some(last) if last.time > timer.time => self.others.push(Reverse(timer)),
            _ => self.in_order.push_back(timer),
        }
    }

    /// Returns the earliest timer, if that is in the heap.
    #[inline]
    fn overtaker(&self) -> Option<&Timer> {
        Some(&self.others.peek()?.0).filter(|other| self.in_order.front().is_none_or(|first| *other < first))
    }

    #[inline]
    fn peek(&self) -> Option<&Timer> {
        self.overtaker().or(self.in_order.front())
    }

    #[inline]
    fn deadline(&self) -> Option<Duration> {
        Some(self.origin.saturating_add(self.peek()?.time.get()))
    }

    #[inline]
    fn pop(&mut self) {
        if self.overtaker().is_some() {
            self.others.pop();
        } else {
            self.in_order.pop_front();
        }
    }

    fn retain(&mut self, keeps: impl Fn(&Timer) -> bool) {
        self.in_order.retain(&keeps);
        self.others.retain(|timer| keeps(&timer.0));
    }

    #[inline]
    fn clear(&mut self) {
        self.in_order.clear();
        self.others.clear();
    }
}

impl<K: Ord, V> Default for Pending<K, V> {
    fn default() -> Self {
        let (index, slots, free, unstarted, running, last_serial) = Default::default();
        Self { index, slots, free, unstarted, running, last_serial }
    }
}

impl<K: Copy + Ord + Hash, V> Pending<K, V> {
    /// Adds or replaces a value. It never expires if the timeout is 0.
    #[inline]
    pub fn insert(&mut self, id: K, value: V, timeout: Duration) {
        self.last_serial = self.last_serial.wrapping_add(1);
        // Sessions reach their limits long before this.
        debug_assert!(u32::try_from(self.slots.len()).is_ok());
        let next = u32::try_from(self.slots.len()).unwrap_or(u32::MAX);
        let entry = self.index.entry(
            hash(Some(id)),
            |slot| id_in(&self.slots, *slot) == Some(id),
            |slot| hash(id_in(&self.slots, *slot)),
        );
        let slot = *entry.or_insert_with(|| self.free.pop().unwrap_or(next)).get();
        let filled = Some(Slot { serial: self.last_serial, id, value });
        match self.slots.get_mut(lossless::<usize>(slot)) {
            Some(place) => *place = filled,
            None => self.slots.push(filled),
        }
        if timeout.is_zero() {
            return;
        }
        self.unstarted.push(Timer {
            time: PackedDuration::new(timeout),
            serial: low_half(self.last_serial),
            slot,
        });
        // Cleaning up only if most timers are stale keeps the average cost constant.
        if self.unstarted.len().saturating_add(self.running.len()) / 4 > self.index.len() {
            self.unstarted.retain(|timer| timer.id(&self.slots).is_some());
            self.running.retain(|timer| timer.id(&self.slots).is_some());
        }
    }

    /// Removes a value and stops its timer.
    #[inline]
    pub fn remove(&mut self, id: K) -> Option<V> {
        let entry = self.index.find_entry(hash(Some(id)), |slot| id_in(&self.slots, *slot) == Some(id));
        let (slot, _) = entry.ok()?.remove();
        self.free.push(slot);
        if self.index.is_empty() {
            self.unstarted.clear();
            self.running.clear();
        }
        Some(self.slots.get_mut(lossless::<usize>(slot))?.take()?.value)
    }

    /// Moves a value to an unused id, and returns it. Its timer keeps running.
    pub fn rename(&mut self, old: K, new: K) -> Option<&mut V> {
        debug_assert!(self.get(new).is_none());
        let entry = self.index.find_entry(hash(Some(old)), |slot| id_in(&self.slots, *slot) == Some(old));
        let (slot, _) = entry.ok()?.remove();
        self.index.insert_unique(hash(Some(new)), slot, |slot| hash(id_in(&self.slots, *slot)));
        let slot = self.slots.get_mut(lossless::<usize>(slot))?.as_mut()?;
        slot.id = new;
        Some(&mut slot.value)
    }

    /// Returns a value.
    pub fn get(&self, id: K) -> Option<&V> {
        let slot = self.index.find(hash(Some(id)), |slot| id_in(&self.slots, *slot) == Some(id))?;
        Some(&self.slots.get(lossless::<usize>(*slot))?.as_ref()?.value)
    }

    /// Returns the number of values.
    #[must_use]
    pub fn len(&self) -> usize {
        self.index.len()
    }

    /// Returns true if nothing waits.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.index.is_empty()
    }

    /// Starts the timeouts of new values.
    #[inline]
    pub fn start(&mut self, now: Duration) {
        // Most turns of a loop have no new value, and should not pay for a call.
        if !self.unstarted.is_empty() {
            self.start_timers(now);
        }
    }

    fn start_timers(&mut self, now: Duration) {
        if self.running.len() == 0 {
            self.running.origin = now;
        }
        let start = PackedDuration::new(now.saturating_sub(self.running.origin));
        for timer in self.unstarted.drain(..) {
            self.running.push(Timer { time: start.plus(timer.time), ..timer });
        }
    }

    /// Returns the time at which to call [`start`](Self::start) and [`expire`](Self::expire). It can be early
    /// if a value was removed since the last `expire`.
    #[inline]
    #[must_use]
    pub fn deadline(&self, now: Duration) -> Option<Duration> {
        if self.is_empty() {
            return None;
        }
        if self.unstarted.is_empty() { self.running.deadline() } else { Some(now) }
    }

    /// Removes the value with the earliest deadline, if that has passed.
    #[inline]
    pub fn expire(&mut self, now: Duration) -> Option<(K, V)> {
        if self.is_empty() { None } else { self.expire_first(now) }
    }

    fn expire_first(&mut self, now: Duration) -> Option<(K, V)> {
        while self.running.peek()?.id(&self.slots).is_none() {
            self.running.pop();
        }
        let id = self.running.peek()?.id(&self.slots)?;
        if self.running.deadline()? > now {
            return None;
        }
        Some((id, self.remove(id)?))
    }

    /// Returns the ids in the order in which their values were added.
    #[must_use]
    pub fn ids(&self) -> Vec<K> {
        let mut slots: Vec<_> = self.slots.iter().flatten().collect();
        slots.sort_unstable_by_key(|slot| slot.serial);
        slots.into_iter().map(|slot| slot.id).collect()
    }

    /// Releases the memory of a burst, if nothing waits.
    #[inline]
    pub fn release(&mut self) {
        if self.is_empty() && self.slots.capacity() > 2048 {
            *self = Self::default();
        }
    }

    /// Removes all values, and returns them in the order in which they were added.
    pub fn drain(&mut self) -> impl Iterator<Item = (K, V)> + use<K, V> {
        let mut slots: Vec<_> = core::mem::take(self).slots.into_iter().flatten().collect();
        slots.sort_unstable_by_key(|slot| slot.serial);
        slots.into_iter().map(|slot| (slot.id, slot.value))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: Duration = Duration::from_secs(1);

    #[test]
    fn deadlines_are_exact_with_a_clock_that_counts_from_any_date() {
        let (mut pending, year_2026) = (Pending::default(), SECOND * 86_400 * 365 * 2026);
        for (id, timeout) in [(0, Duration::MAX), (1, SECOND * 9), (2, SECOND * 2)] {
            pending.insert(id, (), timeout);
            pending.start(year_2026 + SECOND * id);
        }
        for (id, due) in [(2, year_2026 + SECOND * 4), (1, year_2026 + SECOND * 10), (0, Duration::MAX)] {
            assert_eq!(pending.expire(due - Duration::from_nanos(1)), None);
            assert_eq!((pending.deadline(year_2026), pending.expire(due)), (Some(due), Some((id, ()))));
        }
    }

    #[test]
    fn a_timeout_of_centuries_keeps_its_deadline() {
        let year = SECOND * 86_400 * 365;
        let mut pending = Pending::default();
        for (id, years) in [(1, 1000), (2, 200), (3, 1_000_000_000)] {
            pending.insert(id, (), year * years);
            pending.start(year * 100 * id);
        }
        for (id, due) in [(2, year * 400), (1, year * 1100), (3, year * 1_000_000_300)] {
            assert_eq!(pending.deadline(year * 300), Some(due));
            assert_eq!(pending.expire(due), Some((id, ())));
            assert_eq!(pending.expire(due), None);
        }
    }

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
    fn a_renamed_value_keeps_its_timer() {
        let mut pending = Pending::default();
        pending.insert(1, 'a', SECOND * 2);
        pending.start(Duration::ZERO);
        assert_eq!(pending.rename(1, 2), Some(&mut 'a'));
        assert_eq!((pending.get(1), pending.get(2)), (None, Some(&'a')));
        assert_eq!(pending.rename(1, 3), None);
        pending.start(SECOND);
        assert_eq!(pending.expire(SECOND * 2), Some((2, 'a')));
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
