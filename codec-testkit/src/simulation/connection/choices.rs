//! The decisions of a simulation, from the bytes of a fuzzer or of a seed.

/// SplitMix64.
fn next_random(state: &mut u64) -> u64 {
    *state = state.wrapping_add(0x9E37_79B9_7F4A_7C15);
    let mixed = (*state ^ *state >> 30).wrapping_mul(0xBF58_476D_1CE4_E5B9);
    let mixed = (mixed ^ mixed >> 27).wrapping_mul(0x94D0_49BB_1331_11EB);
    mixed ^ mixed >> 31
}

/// Returns a random input for [`run`](super::run). Consecutive seeds take turns with the protocols.
#[must_use]
pub fn script(seed: u64) -> Vec<u8> {
    let mut state = seed;
    let len = 20 + next_random(&mut state) % 2000;
    [(seed % 3) as u8].into_iter().chain((0..len).map(|_| next_random(&mut state) as u8)).collect()
}

/// Takes one byte for each decision. After the last byte, the decisions are random.
pub struct Choices<'d> {
    bytes: &'d [u8],
    state: u64,
}

impl<'d> Choices<'d> {
    pub fn new(bytes: &'d [u8]) -> Self {
        Self { bytes, state: bytes.len() as u64 }
    }

    pub fn is_used_up(&self) -> bool {
        self.bytes.is_empty()
    }

    /// `limit` is at most 256.
    pub fn below(&mut self, limit: usize) -> usize {
        let byte = self.bytes.split_off_first().copied();
        usize::from(byte.unwrap_or_else(|| next_random(&mut self.state) as u8)) % limit
    }

    pub fn pick<T: Copy>(&mut self, values: &[T]) -> T {
        values[self.below(values.len())]
    }

    pub fn message_len(&mut self) -> usize {
        if self.below(32) == 31 { 300_000 } else { self.pick(&[0, 1, 100, 3000, 30_000]) }
    }

    pub fn transfer_len(&mut self) -> usize {
        self.pick(&[0, 1, 7, 100, 5000, usize::MAX, usize::MAX, usize::MAX])
    }
}
