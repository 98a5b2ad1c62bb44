//! Chooses the headers to keep when a message has no room for all.

use alloc::{string::String, vec::Vec};

use crate::names::{IDEMPOTENCY_KEY, TRACEPARENT, TRACESTATE, is_bridge_to_bridge, is_same};
use crate::{Report, Why};

/// Returns the rank of a header. Lower ranks are kept first.
pub(crate) fn rank(name: &str) -> u8 {
    if [TRACEPARENT, TRACESTATE, IDEMPOTENCY_KEY].iter().any(|first| is_same(first, name)) {
        0
    } else if is_bridge_to_bridge(name) {
        2
    } else {
        1
    }
}

/// Returns the entries that fit into `room` bytes, in their order, and reports the others.
pub(crate) fn fit<V>(
    entries: Vec<(String, V)>,
    mut room: usize,
    len: impl Fn(&str, &V) -> usize,
    report: &mut Report,
) -> Vec<(String, V)> {
    if total(entries.iter().map(|(name, value)| len(name, value))) <= room {
        return entries;
    }
    let mut entries: Vec<_> = entries.into_iter().enumerate().collect();
    entries.sort_by_key(|(_, (name, _))| rank(name));
    entries.retain(|(_, (name, value))| {
        let left = room.checked_sub(len(name, value));
        match left {
            Some(left) => room = left,
            None => report.leave_out(name, Why::NoRoom),
        }
        left.is_some()
    });
    entries.sort_by_key(|(index, _)| *index);
    entries.into_iter().map(|(_, entry)| entry).collect()
}

/// Adds lengths without overflow.
pub(crate) fn total(lengths: impl IntoIterator<Item = usize>) -> usize {
    lengths.into_iter().fold(0, usize::saturating_add)
}
