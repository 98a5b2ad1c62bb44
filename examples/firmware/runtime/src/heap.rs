//! The global allocator, which remembers its highest use.

use core::alloc::{GlobalAlloc, Layout};
use core::mem::MaybeUninit;

use embedded_alloc::LlffHeap;
use portable_atomic::{AtomicUsize, Ordering};

const HEAP_BYTES: usize = 6000;

struct Heap {
    blocks: LlffHeap,
    peak: AtomicUsize,
}

#[global_allocator]
static HEAP: Heap = Heap { blocks: LlffHeap::empty(), peak: AtomicUsize::new(0) };

/// Gives the allocator its memory. Call it once, before the first allocation.
pub fn init() {
    let memory = cortex_m::singleton!(: [MaybeUninit<u8>; HEAP_BYTES] = [MaybeUninit::uninit(); HEAP_BYTES]);
    let memory = memory.expect("`init` is called only once");
    // SAFETY: `singleton` returns the memory only once, so nothing else uses it.
    unsafe { HEAP.blocks.init(memory.as_mut_ptr() as usize, HEAP_BYTES) };
}

/// Returns the most bytes that were allocated at the same time.
pub fn peak() -> usize {
    HEAP.peak.load(Ordering::Relaxed)
}

// SAFETY: each call goes to another allocator, unchanged.
unsafe impl GlobalAlloc for Heap {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        // SAFETY: the caller upholds the contract.
        let block = unsafe { self.blocks.alloc(layout) };
        self.peak.fetch_max(self.blocks.used(), Ordering::Relaxed);
        block
    }

    unsafe fn dealloc(&self, block: *mut u8, layout: Layout) {
        // SAFETY: the caller upholds the contract.
        unsafe { self.blocks.dealloc(block, layout) }
    }
}
