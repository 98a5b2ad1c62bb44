//! Results as a list of 32-bit words, from which JavaScript makes objects.

use crate::Fault;

/// Ends a list.
pub const END: u32 = 0;
/// Starts a frame, or an item of a list.
pub const ITEM: u32 = 1;
/// Starts a fault.
const FAULT: u32 = 2;

/// The words before the first frame: four results, and the address and length of the copies.
const HEAD: usize = 6;

/// The result of a call: a head, then frames and faults, then [`END`].
#[derive(Debug)]
pub struct Tape {
    words: Vec<u32>,
    /// Bytes that are not in the input, such as inflated payloads.
    pub(crate) copies: Vec<u8>,
    input_address: usize,
    input_len: usize,
    /// The offset of the current frame in the input.
    pub(crate) frame_start: usize,
    pub(crate) is_broken: bool,
}

impl Tape {
    pub(crate) const fn new() -> Self {
        Self {
            words: Vec::new(),
            copies: Vec::new(),
            input_address: 0,
            input_len: 0,
            frame_start: 0,
            is_broken: false,
        }
    }

    #[inline]
    pub(crate) fn begin(&mut self, input: &[u8]) {
        self.words.clear();
        self.put([0; HEAD]);
        self.copies.clear();
        self.input_address = input.as_ptr().addr();
        self.input_len = input.len();
        self.frame_start = 0;
        self.is_broken = false;
    }

    /// Completes the head, and returns the address of the tape.
    #[inline]
    pub(crate) fn end(&mut self, [a, b, c, d]: [usize; 4]) -> usize {
        self.put([END]);
        let copies = self.copies.as_ptr().expose_provenance();
        if let Some(head) = self.words.first_chunk_mut::<HEAD>() {
            *head = [word(a), word(b), word(c), word(d), word(copies), word(self.copies.len())];
        }
        self.words.as_ptr().expose_provenance()
    }

    /// Appends words.
    #[inline(always)]
    pub fn put<const N: usize>(&mut self, words: [u32; N]) {
        self.words.extend_from_slice(&words);
    }

    /// Appends 64 bits, the high word first.
    #[inline(always)]
    pub fn long(&mut self, number: u64) {
        self.put([(number >> 32) as u32, number as u32]);
    }

    /// Appends the offset and length of bytes. Bytes that are not in the input are copied, and their offsets
    /// continue after those of the input.
    #[inline(always)]
    pub fn bytes(&mut self, bytes: &[u8]) {
        let mut offset = bytes.as_ptr().addr().wrapping_sub(self.input_address);
        if offset >= self.input_len {
            offset = self.copy(bytes);
        }
        self.put([word(offset), word(bytes.len())]);
    }

    #[inline(never)]
    fn copy(&mut self, bytes: &[u8]) -> usize {
        let offset = self.input_len + self.copies.len();
        self.copies.extend_from_slice(bytes);
        offset
    }

    /// Writes what `write` writes if it succeeds, or else only its fault. Returns true if it succeeded.
    #[inline(always)]
    pub fn attempt(&mut self, write: impl FnOnce(&mut Self) -> Result<(), Fault>) -> bool {
        let words = self.words.len();
        let copies = self.copies.len();
        let Err(fault) = write(self) else { return true };
        self.words.truncate(words);
        self.copies.truncate(copies);
        self.fault(&fault);
        false
    }

    /// Appends a fault of the current frame.
    #[cold]
    pub fn fault(&mut self, fault: &Fault) {
        self.is_broken |= fault.is_fatal;
        let item = fault.item.map_or(0, |index| index + 1);
        self.put([FAULT, word(self.frame_start), word(item), word(fault.offset), fault.is_fatal.into()]);
        for text in [fault.reason, fault.message, fault.field, &fault.text] {
            self.bytes(text.as_bytes());
        }
    }
}

/// Addresses and lengths have 32 bits in WebAssembly.
#[inline(always)]
const fn word(number: usize) -> u32 {
    number as u32
}
