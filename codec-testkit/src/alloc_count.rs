//! Counts the allocations of a piece of code, on the thread that runs it.
//!
//! A program that uses [`count_allocations!`](crate::count_allocations) counts its allocations. In other
//! programs all counts are 0; see [`is_counting`]. Fuzz targets, benchmarks and the tests of the oracles
//! count.

use std::alloc::{GlobalAlloc, Layout, System};
use std::cell::Cell;
use std::hint::black_box;

/// The allocations of a piece of code.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Allocations {
    /// The number of allocations and reallocations.
    pub count: u64,
    /// The number of allocated bytes, including growth.
    pub bytes: u64,
    /// The maximum number of bytes in use at a time, in addition to those in use at the start.
    pub peak: u64,
}

/// The counters of a thread.
#[derive(Clone, Copy)]
struct Counters {
    all: Allocations,
    /// The bytes in use. This is negative if older memory was freed.
    live: i64,
}

const ZERO: Counters = Counters { all: Allocations { count: 0, bytes: 0, peak: 0 }, live: 0 };

thread_local! {
    static COUNTERS: Cell<Counters> = const { Cell::new(ZERO) };
}

/// The system's allocator with counters.
#[derive(Debug)]
pub struct CountingAllocator;

/// Makes the current program count its allocations.
#[macro_export]
macro_rules! count_allocations {
    () => {
        #[global_allocator]
        static ALLOCATOR: $crate::alloc_count::CountingAllocator = $crate::alloc_count::CountingAllocator;
    };
}

/// Runs `work`, and returns its result and the allocations of this thread.
pub fn count<R>(work: impl FnOnce() -> R) -> (R, Allocations) {
    let outer = COUNTERS.replace(ZERO);
    let result = work();
    let inner = COUNTERS.get();
    COUNTERS.set(Counters {
        all: Allocations {
            count: outer.all.count + inner.all.count,
            bytes: outer.all.bytes + inner.all.bytes,
            peak: outer.all.peak.max(held(outer.live) + inner.all.peak),
        },
        live: outer.live + inner.live,
    });
    (result, inner.all)
}

/// Runs `work`, and checks that it does not allocate.
///
/// # Panics
/// Panics if it allocates.
pub fn none<R>(what: &str, work: impl FnOnce() -> R) -> R {
    let (result, made) = count(work);
    assert!(made.count == 0, "{what} must not allocate, but did: {made:?}");
    result
}

/// Runs `work`, and checks that it uses at most `limit` bytes at a time.
///
/// # Panics
/// Panics if it uses more.
pub fn at_most<R>(what: &str, limit: usize, work: impl FnOnce() -> R) -> R {
    let (result, made) = count(work);
    assert!(made.peak <= limit as u64, "{what} may hold {limit} bytes, but held {made:?}");
    result
}

/// Runs `work` without counting its allocations. For code of a test inside the code that it measures.
pub fn uncounted<R>(work: impl FnOnce() -> R) -> R {
    let outer = COUNTERS.get();
    let result = work();
    COUNTERS.set(outer);
    result
}

/// Drops a value, and returns the number of bytes that this frees.
pub fn owned_by<T>(value: T) -> u64 {
    let before = COUNTERS.get().live;
    drop(black_box(value));
    held(before - COUNTERS.get().live)
}

/// Returns true if this program counts its allocations.
#[must_use]
pub fn is_counting() -> bool {
    count(|| black_box(Box::new(0u64))).1.count > 0
}

fn held(live: i64) -> u64 {
    u64::try_from(live).unwrap_or(0)
}

/// Counts a change of an allocation from `old` to `new` bytes.
fn note(old: usize, new: usize) {
    // The counters do not exist while a thread ends.
    let _ = COUNTERS.try_with(|counters| {
        let mut now = counters.get();
        now.live += new as i64 - old as i64;
        if new > old {
            now.all.count += 1;
            now.all.bytes += (new - old) as u64;
            now.all.peak = now.all.peak.max(held(now.live));
        }
        counters.set(now);
    });
}

// SAFETY: all calls are passed to the system's allocator unchanged. The counters neither allocate nor have a
// destructor.
#[allow(unsafe_code, reason = "an allocator needs unsafe code")]
unsafe impl GlobalAlloc for CountingAllocator {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        note(0, layout.size());
        // SAFETY: the caller upholds the contract.
        unsafe { System.alloc(layout) }
    }

    unsafe fn alloc_zeroed(&self, layout: Layout) -> *mut u8 {
        note(0, layout.size());
        // SAFETY: the caller upholds the contract.
        unsafe { System.alloc_zeroed(layout) }
    }

    unsafe fn dealloc(&self, memory: *mut u8, layout: Layout) {
        note(layout.size(), 0);
        // SAFETY: the caller upholds the contract.
        unsafe { System.dealloc(memory, layout) }
    }

    unsafe fn realloc(&self, memory: *mut u8, layout: Layout, new_size: usize) -> *mut u8 {
        note(layout.size(), new_size);
        // SAFETY: the caller upholds the contract.
        unsafe { System.realloc(memory, layout, new_size) }
    }
}
