//! Decides which segments of other files are passed on early, together with the segment that is due.
//!
//! A client can use its port again, and the sequence numbers of the new connection say nothing about the old one. So
//! the segments of each file form *runs*, which probably belong to one connection. A new SYN or a jump of the numbers
//! starts the next run. A run waits until its first packet is due, unless it or a later run contains the due segment of
//! another file. [`Overlap::find_in_other_files`] and [`passes_early`] each have one exception.
//!
//! ```text
//! time     ------------------------------------------------------->
//! file 0             [520 530]
//! file 1                  [500 510 520 530]  [SYN 100 110]
//! ```
//!
//! Here, the clock of file 1 shows later times, and file 0 lacks two segments. When its 520 is due, the first run of
//! file 1 contains that segment, and so fills the gap with 500 and 510. The second run is another connection. It waits,
//! although its numbers are lower.

use super::position::Position;
use std::collections::VecDeque;

/// With this many queues, a file that continues another one shares its queue. Each packet costs a search of all queues.
const CROWDED_QUEUES: usize = 8;

/// The number of runs at the front of a queue that are searched for a due segment. Without a limit, a port that is
/// used very often would take quadratic time.
const MAX_SEARCHED_RUNS: usize = 8;

type Queue = VecDeque<Position>;

/// The waiting segments of all files that have the same addresses and ports.
#[derive(Default)]
pub(super) struct Overlap {
    /// Once two files have the same bytes, the one whose copy counts. Equal addresses alone may be another connection.
    /// A run that ends directly before a segment of another file counts as having the same bytes.
    leader: Option<usize>,
    /// The latest run in which a due segment of another file was found. The traffic has reached that run, even if its
    /// file shows later times. So it and all earlier runs need not wait for their time.
    reached_run: u64,
    /// A queue for each file and direction, or for files that continue each other. None is empty.
    queues: Vec<Queue>,
}

impl Overlap {
    pub(super) fn is_empty(&self) -> bool {
        self.queues.is_empty()
    }

    /// Adds a segment to its run and its queue.
    pub(super) fn push(&mut self, mut position: Position) {
        let mut lasts = self.queues.iter().filter_map(VecDeque::back);
        // A run includes both directions, so the previous segment can be in either queue of the file.
        let previous = lasts.clone().filter(|last| last.file == position.file).max_by_key(|last| last.packet);
        if let Some(previous) = previous
            && position.joins(previous)
        {
            position.run = previous.run;
        }

        let is_own =
            |last: &Position| last.file == position.file && last.is_from_lower == position.is_from_lower;
        let is_crowded = self.queues.len() >= CROWDED_QUEUES;
        let own = lasts.clone().position(is_own);
        match own.or_else(|| lasts.position(|last| is_crowded && position.continues(last))) {
            Some(at) => self.queues[at].push_back(position),
            None => self.queues.push([position].into()),
        }
    }

    /// Removes the segment of the due packet and those of other files that precede it. Returns them in order.
    ///
    /// `sizes` contains the number of packets of each file.
    pub(super) fn take(&mut self, packet: u64, sizes: &[u64]) -> Vec<Position> {
        let is_due = |queue: &&mut Queue| queue[0].packet == packet;
        let Some(due) = self.queues.iter_mut().find(is_due).and_then(VecDeque::pop_front) else {
            return Vec::new();
        };
        // A mere acknowledgement has no bytes that another file could share.
        if due.length > 0 {
            self.find_in_other_files(&due, sizes);
        }

        let mut all = vec![due];
        let files_share_bytes = self.leader.is_some();
        if files_share_bytes {
            for queue in self.queues.iter_mut().filter(|queue| is_of_other_file(queue, &due)) {
                let count = queue.iter().take_while(|one| passes_early(one, &due, self.reached_run)).count();
                all.extend(queue.drain(..count));
            }
        }
        self.queues.retain(|queue| !queue.is_empty());
        // The opening SYN has no acknowledgement, and comes first. Both numbers only grow, so their sum orders the two
        // directions. Among the copies of a segment, the leader's comes first.
        all.sort_by_key(|one| {
            let progress: i64 = one.after(&due).into_iter().flatten().map(i64::from).sum();
            (one.ack.is_some(), progress, Some(one.file) != self.leader)
        });
        all
    }

    /// Searches the other files for the due segment. If one has it, updates `reached_run` and chooses the leader.
    fn find_in_other_files(&mut self, due: &Position, sizes: &[u64]) {
        for queue in self.queues.iter().filter(|queue| is_of_other_file(queue, due)) {
            let Some(last) = end_of_run_with(due, queue) else { continue };
            // A single segment may be a late retransmission. The runs before it are then newer connections, which
            // must still wait.
            let is_single = last.packet == last.run;
            if !is_single {
                self.reached_run = self.reached_run.max(last.run);
            }
            if self.leader.is_none() {
                // The largest file leads, so that as many connections as possible have the same clock.
                let files = self.queues.iter().filter_map(VecDeque::front).map(|first| first.file);
                self.leader = files.chain([due.file]).max_by_key(|file| (sizes[*file], *file));
            }
        }
    }
}

fn is_of_other_file(queue: &Queue, due: &Position) -> bool {
    queue.front().is_some_and(|first| first.file != due.file)
}

/// Finds the run of a queue that contains the due segment, or ends directly before it. Returns its last segment.
fn end_of_run_with(due: &Position, queue: &Queue) -> Option<Position> {
    let mut start = 0;
    for _ in 0..MAX_SEARCHED_RUNS {
        let first = queue.get(start).filter(|first| first.is_from_lower == due.is_from_lower)?;
        // If files share the queue, its runs can be out of order. The search must advance even then.
        let end = queue.partition_point(|one| one.run <= first.run).max(start + 1);
        let last = queue[end - 1];
        if due.touches(first, &last) {
            return Some(last);
        }
        start = end;
    }
    None
}

/// Returns true if a segment of another file is passed on with the due one, instead of at its own time.
///
/// A lower sequence number is not enough, because a later connection can have one too.
fn passes_early(one: &Position, due: &Position, reached_run: u64) -> bool {
    // A run that started before the due packet is not a later connection.
    let run_has_begun = one.run <= due.packet;
    // This run only seems later, because the clocks differ.
    let run_is_reached = one.run <= reached_run;
    // Another connection almost never has exactly the same number.
    let has_same_number = one.after(due)[0] == Some(0);
    (run_has_begun || run_is_reached || has_same_number) && one.precedes(due)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::input::capture::ahead::Ahead;
    use crate::input::capture::file::Packet;

    #[test]
    fn rotated_files_do_not_get_a_queue_each() {
        let mut ahead = Ahead::default();
        for file in 0..1000_u16 {
            // IPv4 and TCP with one byte of payload.
            let mut data = [0; 41];
            data[..10].copy_from_slice(&[0x45, 0, 0, 41, 0, 0, 0, 0, 64, 6]);
            data[26..28].copy_from_slice(&file.to_be_bytes());
            data[32] = 0x50;
            ahead.push(file.into(), &Packet { time: None, link: 101, data: &data, is_cut: false });
        }
        assert_eq!(
            ahead.connections.values().map(|overlap| overlap.queues.len()).sum::<usize>(),
            CROWDED_QUEUES
        );
    }
}
