//! A map by handles that the client chooses.

use crate::session::Handle;
use alloc::collections::BTreeMap;
use alloc::vec::Vec;
use codec_common::invariant::lossless;

/// Finds a value in one step if the client counts its ids up, as all known ones do, and otherwise in a tree.
///
/// A hash map would have no such fallback for a client that makes its ids collide.
#[derive(Debug)]
pub(super) struct HandleMap<V> {
    entries: Vec<(Handle, V)>,
    /// The index of each handle in `entries`.
    places: BTreeMap<Handle, usize>,
    /// A probable index for each remainder of an id. It may be wrong, and the length is a power of two.
    hints: Vec<u32>,
}

impl<V> Default for HandleMap<V> {
    fn default() -> Self {
        Self { entries: Vec::new(), places: BTreeMap::new(), hints: Vec::new() }
    }
}

impl<V> HandleMap<V> {
    pub(super) const fn len(&self) -> usize {
        self.entries.len()
    }

    #[inline]
    pub(super) fn get(&self, handle: Handle) -> Option<&V> {
        let hint: usize = lossless(*self.hints.get(self.bucket(handle))?);
        match self.entries.get(hint) {
            Some((found, value)) if *found == handle => Some(value),
            _ => self.search(handle),
        }
    }

    pub(super) fn get_mut(&mut self, handle: Handle) -> Option<&mut V> {
        Some(&mut self.entries.get_mut(*self.places.get(&handle)?)?.1)
    }

    /// Returns the value of any handle with this queue id.
    pub(super) fn of_queue(&self, queue_id: u32) -> Option<&V> {
        let all = Handle { queue_id, sub_queue_id: 0 }..=Handle { queue_id, sub_queue_id: u32::MAX };
        self.get(*self.places.range(all).next()?.0)
    }

    /// Adds a handle that is not in the map.
    pub(super) fn insert(&mut self, handle: Handle, value: V) {
        let place = self.entries.len();
        self.entries.push((handle, value));
        if self.hints.len() < self.entries.len() {
            self.rebuild_hints();
        }
        self.note(place);
    }

    pub(super) fn remove(&mut self, handle: Handle) -> Option<V> {
        let place = self.places.remove(&handle)?;
        let (_, value) = self.entries.swap_remove(place);
        self.note(place);
        if self.entries.len() < self.entries.capacity() / 8 {
            self.entries.shrink_to_fit();
            self.rebuild_hints();
        }
        Some(value)
    }

    #[inline(never)]
    fn search(&self, handle: Handle) -> Option<&V> {
        Some(&self.entries.get(*self.places.get(&handle)?)?.1)
    }

    #[inline]
    fn bucket(&self, handle: Handle) -> usize {
        let id = handle.queue_id.wrapping_add(handle.sub_queue_id.wrapping_mul(0x9E37_79B9));
        lossless::<usize>(id) & self.hints.len().wrapping_sub(1)
    }

    /// Records where an entry is now.
    fn note(&mut self, place: usize) {
        let Some(&(handle, _)) = self.entries.get(place) else { return };
        self.places.insert(handle, place);
        let bucket = self.bucket(handle);
        if let Some(hint) = self.hints.get_mut(bucket) {
            *hint = lossless(place);
        }
    }

    fn rebuild_hints(&mut self) {
        self.hints = alloc::vec![0; self.entries.len().saturating_mul(2).next_power_of_two()];
        (0..self.entries.len()).for_each(|place| self.note(place));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn agrees_with_a_tree_whether_or_not_the_ids_collide() {
        for step in [1, 1 << 20] {
            let handle = |n: u32| Handle { queue_id: n / 2 * step, sub_queue_id: n % 2 * step };
            let mut map = HandleMap::default();
            let mut tree = BTreeMap::new();
            // Each of 101 handles is added, removed, and added again, in three different orders.
            for n in [1, 37, 58].into_iter().flat_map(|stride| (0..101).map(move |n| n * stride % 101)) {
                match tree.remove(&handle(n)) {
                    Some(value) => assert_eq!(map.remove(handle(n)), Some(value)),
                    None => {
                        map.insert(handle(n), n);
                        tree.insert(handle(n), n);
                    }
                }
                assert!((0..102).all(|n| map.get(handle(n)) == tree.get(&handle(n))));
                assert!(map.len() == tree.len() && map.hints.len() <= 32 * map.len().max(1));
            }
        }
    }
}
