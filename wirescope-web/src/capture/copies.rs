//! The connections that a capture has more than once, before and after address translation (NAT).

use super::sorted::Sorted;

/// A connection and one of its two directions.
pub(super) type Stream = (u64, usize);

#[derive(Default)]
pub(super) struct Copies {
    /// The pairs of connections that are one.
    pairs: Vec<[u64; 2]>,
    /// The sequence numbers of the streams' first bytes. Translation keeps them, but a copy can start later.
    starts: Sorted<u64, [Option<u32>; 2]>,
}

impl Copies {
    pub(super) fn add(&mut self, conn: u64, copy: Option<u64>, starts: [Option<u32>; 2]) {
        self.pairs.extend(copy.map(|copy| [conn, copy]));
        self.starts
            .insert(conn, self.starts.get(&conn).filter(|_| starts == [None; 2]).copied().unwrap_or(starts));
    }

    /// Returns the other streams with the bytes of this one, each with the number to add to an offset.
    pub(super) fn of(&self, (conn, direction): Stream) -> Vec<(Stream, i64)> {
        let mut all = vec![conn];
        let is_half_known = |pair: &[u64; 2], all: &[u64]| all.contains(&pair[0]) != all.contains(&pair[1]);
        while let Some(&[one, other]) = self.pairs.iter().find(|pair| is_half_known(pair, &all)) {
            all.push(if all.contains(&one) { other } else { one });
        }
        let start = |conn: u64, direction: usize| self.starts.get(&conn)?[direction];
        let stream = |&copy: &u64| {
            let shift = |side| Some(start(conn, direction)?.wrapping_sub(start(copy, side)?).cast_signed());
            // After a late start, the server is a guess, so the directions may be swapped.
            let own_other = start(conn, 1 - direction).zip(start(copy, 1 - direction));
            let straight =
                shift(direction).or(own_other.map(|(own, other)| own.wrapping_sub(other).cast_signed()));
            let is_swapped = shift(1 - direction)
                .zip(straight)
                .is_some_and(|(swapped, straight)| swapped.unsigned_abs() < straight.unsigned_abs());
            let side = direction ^ usize::from(is_swapped);
            ((copy, side), shift(side).unwrap_or(0).into())
        };
        all[1..].iter().map(stream).collect()
    }
}
