//! The parts that the firmware and its checks share: the heap, a measurement of the stack, and the exit from QEMU.
#![no_std]

#[cfg(feature = "heap")]
pub mod heap;
pub mod stack;

use cortex_m_semihosting::{debug, hprintln};

/// Ends QEMU, with the exit status 0 or 1.
pub fn exit(is_success: bool) -> ! {
    loop {
        debug::exit(if is_success { debug::EXIT_SUCCESS } else { debug::EXIT_FAILURE });
    }
}

// After an overflow of the stack, this cannot run either, and QEMU aborts with "Lockup".
#[cortex_m_rt::exception]
unsafe fn HardFault(_: &cortex_m_rt::ExceptionFrame) -> ! {
    hprintln!("hard fault");
    exit(false)
}
