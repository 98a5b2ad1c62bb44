//! Maps BlazingMQ's queue ids to queues. Each connection has its own ids.

use std::collections::HashMap;

/// The maximum number of stored queue ids.
const MOST: usize = 65_536;

/// Values for the queue ids of each connection.
#[derive(Clone, Debug)]
pub(crate) struct Numbers<V>(HashMap<(Option<u64>, u64), V>);

impl<V> Default for Numbers<V> {
    fn default() -> Self {
        Self(HashMap::new())
    }
}

impl<V> Numbers<V> {
    pub(crate) fn get(&self, conn: Option<u64>, number: u64) -> Option<&V> {
        self.0.get(&(conn, number))
    }

    /// Sets the value of a queue id. If there are too many, a new one is ignored.
    pub(crate) fn set(&mut self, conn: Option<u64>, number: u64, value: V) {
        if self.0.len() < MOST || self.0.contains_key(&(conn, number)) {
            self.0.insert((conn, number), value);
        }
    }
}
