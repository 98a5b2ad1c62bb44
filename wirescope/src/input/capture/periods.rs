//! The times that merged files cover. A connection is not observed after the end of its files.

use crate::time::Time;

#[derive(Default)]
pub(super) struct Periods(Vec<Period>);

#[derive(Clone, Default)]
struct Period {
    first: Option<Time>,
    last: Option<Time>,
    /// The file in which one of its connections continues.
    next: Option<usize>,
}

impl Periods {
    pub(super) fn add(&mut self, file: usize, time: Option<Time>) {
        self.0.resize(self.0.len().max(file + 1), Period::default());
        let period = &mut self.0[file];
        period.first = period.first.or(time);
        period.last = period.last.max(time);
    }

    pub(super) fn start(&self, file: usize) -> Option<Time> {
        self.0[file].first
    }

    /// Records that a connection continues in another file.
    pub(super) fn join(&mut self, from: usize, to: usize) {
        if self.follows(from, to) {
            self.0[from].next = Some(to);
        }
    }

    fn follows(&self, from: usize, to: usize) -> bool {
        self.0[from].first < self.0[to].first && self.0[from].last <= self.0[to].first
    }

    /// Returns the end of a file, or of the rotated files that follow it. A silent connection is in none of those.
    pub(super) fn end(&self, mut file: usize) -> Option<Time> {
        while let Some(next) = self.0[file].next.filter(|next| self.follows(file, *next)) {
            file = next;
        }
        self.0[file].last
    }
}
