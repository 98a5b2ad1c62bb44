//! Counts by queue.

use crate::model::Protocol;
use crate::model::queues::Numbers;
use crate::pairing::spread::Extent;
use crate::text::names::cut;
use std::collections::HashMap;

/// The maximum number of queues that are counted separately.
const MOST: usize = 10_000;

/// The identification of a queue in a frame.
#[derive(Clone, Copy, Debug)]
pub(super) enum Queue<'n> {
    /// BlazingMQ: the connection and the queue id on it.
    Number(Option<u64>, u64),
    /// Fila: its name.
    Name(&'n str),
}

/// Counts for one queue.
#[derive(Clone, Debug, Default)]
pub(super) struct Row {
    /// The name or URI. `None` if only the queue id is known, and for queues that share one entry.
    pub(super) name: Option<Box<str>>,
    /// The connection and the queue id, if the URI is unknown.
    pub(super) number: Option<(Option<u64>, u64)>,
    /// `None` for queues that share one entry.
    pub(super) protocol: Option<Protocol>,
    /// The number of messages and their payloads, by type of frame.
    pub(super) types: Vec<(Box<str>, u64, Extent)>,
}

impl Row {
    #[inline]
    fn add(&mut self, kind: &str, payload: Option<u64>) {
        let index = self.types.iter().position(|(known, ..)| **known == *kind).unwrap_or_else(|| {
            self.types.push((kind.into(), 0, Extent::default()));
            self.types.len() - 1
        });
        let (_, messages, payloads) = &mut self.types[index];
        *messages += 1;
        payload.into_iter().for_each(|payload| payloads.add(payload));
    }
}

/// All queues.
#[derive(Clone, Debug, Default)]
pub(super) struct Rows {
    pub(super) rows: Vec<Row>,
    /// The queues beyond the limit.
    pub(super) other: Option<Box<Row>>,
    names: [HashMap<Box<str>, usize>; 2],
    numbers: Numbers<usize>,
    /// The queue id that was counted last, and its entry. Consecutive messages usually have the same queue.
    last_number: Option<(Option<u64>, u64, usize)>,
    /// The entry of the name that was counted last.
    last_name: usize,
}

impl Rows {
    /// Counts a message.
    #[inline]
    pub(super) fn add(&mut self, queue: Queue<'_>, kind: &str, payload: Option<u64>) {
        let index = match queue {
            Queue::Number(conn, number) => match self.last_number {
                Some((last_conn, last_number, index)) if (last_conn, last_number) == (conn, number) => {
                    Some(index)
                }
                _ => self.numbered(conn, number),
            },
            Queue::Name(name) => self.named(name, Protocol::Fila),
        };
        let row = match index.and_then(|index| self.rows.get_mut(index)) {
            Some(row) => row,
            None => self.other.get_or_insert_default(),
        };
        row.add(kind, payload);
    }

    /// Sets the URI of a queue id from now on.
    pub(super) fn opened(&mut self, conn: Option<u64>, number: u64, uri: &str) {
        if let Some(index) = self.named(uri, Protocol::Bmq) {
            self.numbers.set(conn, number, index);
            self.last_number = None;
        }
    }

    /// Forgets the queue ids of a connection that has ended.
    pub(super) fn forget(&mut self, conn: u64) {
        self.numbers.forget(conn);
    }

    /// Returns the index of the entry for a queue id. Creates it if there is space.
    fn numbered(&mut self, conn: Option<u64>, number: u64) -> Option<usize> {
        let index = match self.numbers.get(conn, number) {
            Some(index) => *index,
            None => {
                let index = self.push(Protocol::Bmq, None, Some((conn, number)))?;
                self.numbers.set(conn, number, index);
                index
            }
        };
        self.last_number = Some((conn, number, index));
        Some(index)
    }

    /// Returns the index of the entry for a name. Creates it if there is space.
    fn named(&mut self, name: &str, protocol: Protocol) -> Option<usize> {
        let name = cut(name);
        let is_last = |row: &&Row| row.protocol == Some(protocol) && row.name.as_deref() == Some(name);
        if self.rows.get(self.last_name).filter(is_last).is_some() {
            return Some(self.last_name);
        }
        let names = usize::from(protocol == Protocol::Fila);
        self.last_name = match self.names[names].get(name) {
            Some(index) => *index,
            None => {
                let index = self.push(protocol, Some(name.into()), None)?;
                self.names[names].insert(name.into(), index);
                index
            }
        };
        Some(self.last_name)
    }

    fn push(
        &mut self,
        protocol: Protocol,
        name: Option<Box<str>>,
        number: Option<(Option<u64>, u64)>,
    ) -> Option<usize> {
        let index = self.rows.len();
        (index < MOST).then(|| {
            self.rows.push(Row { name, number, protocol: Some(protocol), types: Vec::new() });
            index
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_queue_id_counts_for_its_uri_after_the_queue_is_opened() {
        let mut rows = Rows::default();
        rows.add(Queue::Number(Some(1), 7), "PUT", Some(3));
        rows.opened(Some(1), 7, "bmq://d/q");
        rows.opened(Some(2), 0, "bmq://d/q");
        rows.add(Queue::Number(Some(1), 7), "PUT", Some(5));
        rows.add(Queue::Number(Some(2), 0), "PUT", Some(1));
        let seen: Vec<_> = rows.rows.iter().map(|row| (row.name.as_deref(), row.types[0].1)).collect();
        assert_eq!(seen, [(None, 1), (Some("bmq://d/q"), 2)]);
        assert_eq!(rows.rows[1].types[0].2, Extent { count: 2, sum: 6, min: 1, max: 5 });
    }

    #[test]
    fn counts_queues_beyond_the_limit_together() {
        let mut rows = Rows::default();
        (0..20_000).for_each(|number| rows.add(Queue::Number(None, number), "PUT", None));
        assert_eq!(rows.rows.len(), 10_000);
        assert_eq!(rows.other.unwrap().types[0].1, 10_000);
    }
}
