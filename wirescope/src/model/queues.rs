//! Maps BlazingMQ's queue ids to queues. Each connection has its own ids.

use std::collections::BTreeMap;

/// The maximum number of stored queue ids of open connections.
const MOST: usize = 65_536;

/// Values for the queue ids of each connection.
#[derive(Clone, Debug)]
pub(crate) struct Numbers<V>(BTreeMap<(Option<u64>, u64), V>);

impl<V> Default for Numbers<V> {
    fn default() -> Self {
        Self(BTreeMap::new())
    }
}

impl<V> Numbers<V> {
    pub(crate) fn get(&self, conn: Option<u64>, number: u64) -> Option<&V> {
        self.0.get(&(conn, number))
    }

    /// Forgets the ids of a connection that has ended.
    pub(crate) fn forget(&mut self, conn: u64) {
        while let Some((&key, _)) = self.0.range((Some(conn), 0)..=(Some(conn), u64::MAX)).next() {
            self.0.remove(&key);
        }
    }

    /// Sets the value of a queue id. If there are too many, a new one is ignored.
    pub(crate) fn set(&mut self, conn: Option<u64>, number: u64, value: V) {
        if self.0.len() < MOST || self.0.contains_key(&(conn, number)) {
            self.0.insert((conn, number), value);
        }
    }
}
