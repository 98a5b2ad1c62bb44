//! Measures the stack: fills it with a pattern, and looks for the lowest word that has changed.

const PATTERN: u32 = 0xCCCC_CCCC;

unsafe extern "C" {
    /// The lowest word of the stack, from `memory.x`.
    static _stack_end: u32;
}

/// Runs `work`, and returns its result and the most bytes of stack that it used.
pub fn measure<T>(work: impl FnOnce() -> T) -> (T, usize) {
    let top = cortex_m::register::msp::read() as usize;
    let mut free = (&raw const _stack_end as usize..top).step_by(size_of::<u32>());
    for address in free.clone() {
        // SAFETY: the stack below its pointer is unused. No interrupt is on, and an optimised build makes no call here.
        unsafe { (address as *mut u32).write_volatile(PATTERN) };
    }
    let result = call(work);
    // SAFETY: the loop above has written these words.
    let lowest = free.find(|address| unsafe { (*address as *const u32).read_volatile() } != PATTERN);
    (result, top - lowest.unwrap_or(top))
}

/// Keeps the variables of `work` out of the caller's part of the stack, where they would not be counted.
#[inline(never)]
fn call<T>(work: impl FnOnce() -> T) -> T {
    work()
}
