//! Counts by name, for a limited number of names.

use crate::text::names::cut;
use std::collections::HashMap;

/// The maximum number of names that are counted separately.
const MOST: usize = 1_000;

/// Values by name. If there are too many names, the rest share one value.
#[derive(Clone, Debug, Default)]
pub(super) struct Keys<V> {
    known: Vec<(Box<str>, V)>,
    /// The index of each name.
    indices: HashMap<Box<str>, usize>,
    /// The index of the value that was asked for last. Consecutive names are usually the same.
    last: usize,
    other: Option<V>,
}

impl<V: Default> Keys<V> {
    /// Returns the value of a name, or the shared one.
    pub(super) fn of(&mut self, name: &str) -> &mut V {
        let name = cut(name);
        if self.known.get(self.last).is_none_or(|(known, _)| **known != *name) {
            self.last = match self.indices.get(name) {
                Some(index) => *index,
                None if self.known.len() >= MOST => return self.other.get_or_insert_default(),
                None => {
                    self.known.push((name.into(), V::default()));
                    self.indices.insert(name.into(), self.known.len() - 1);
                    self.known.len() - 1
                }
            };
        }
        &mut self.known[self.last].1
    }

    /// Returns all values, sorted by name. The name of the value for all others is `None`.
    pub(super) fn sorted(&self) -> Vec<(Option<&str>, &V)> {
        let mut known: Vec<_> = self.known.iter().map(|(name, value)| (Some(&**name), value)).collect();
        known.sort_by_key(|(name, _)| *name);
        known.extend(self.other.iter().map(|value| (None, value)));
        known
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn counts_names_beyond_the_limit_together() {
        let mut keys = Keys::<u32>::default();
        (2..MOST).for_each(|number| _ = keys.of(&number.to_string()));
        for name in ["b", "a", "c", "a", "d"] {
            *keys.of(name) += 1;
        }
        assert_eq!(keys.sorted()[MOST - 2..], [(Some("a"), &2), (Some("b"), &1), (None, &2)]);
    }
}
