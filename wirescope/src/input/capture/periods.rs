//! The time that each file of an input covers.

use crate::model::{CapturedFile, Period};
use crate::time::Time;

#[derive(Default)]
pub(super) struct Periods {
    /// In the order of their first packets.
    pub(super) files: Vec<CapturedFile>,
    /// The position in `files` of each file of the input.
    positions: Vec<Option<usize>>,
}

impl Periods {
    /// Adds the time of a packet, and returns the position of its file.
    pub(super) fn add(&mut self, file: usize, time: Option<Time>) -> usize {
        self.positions.resize(self.positions.len().max(file + 1), None);
        let position = *self.positions[file].get_or_insert_with(|| {
            self.files.push(CapturedFile::default());
            self.files.len() - 1
        });
        if let Some(time) = time {
            self.files[position].period.get_or_insert(Period { from: time, until: time }).extend(time);
        }
        position
    }

    pub(super) fn start(&self, position: usize) -> Option<Time> {
        Some(self.files[position].period?.from)
    }

    /// Records that the next bytes of a connection are in a later file.
    pub(super) fn join(&mut self, from: usize, to: usize) {
        let next = &mut self.files[from].next;
        if from < to && !next.contains(&to) {
            next.push(to);
        }
    }
}
