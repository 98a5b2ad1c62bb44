//! The frame of the programs in `bin`, which `cargo xtask firmware` runs.
//!
//! It does not use `core::fmt`, so that the size of a program is mostly that of its codec. The programs pass their input
//! through `black_box`, so that the compiler keeps the code for any other input.
#![no_std]

use core::panic::PanicInfo;

use cortex_m_semihosting::hio;

/// The number of bytes that arrive at a time.
pub const CHUNK_BYTES: usize = 5;

/// A codec has returned an error or a wrong result.
pub struct Wrong;

impl<E: core::error::Error> From<E> for Wrong {
    fn from(_: E) -> Self {
        Self
    }
}

/// The result of a check.
pub type Checked = Result<(), Wrong>;

/// Returns an error unless the condition is true.
pub fn ensure(condition: bool) -> Checked {
    if condition { Ok(()) } else { Err(Wrong) }
}

/// Runs a check, and prints its bytes of stack as `name: 123`. Ends the program if the check fails.
pub fn run(name: &str, check: impl FnOnce() -> Checked) {
    let (result, stack) = runtime::stack::measure(check);
    if result.is_err() {
        print(name.as_bytes());
        print(b": wrong result\n");
        runtime::exit(false);
    }
    print_figure(name, stack);
}

/// Prints a line such as `name: 123`.
pub fn print_figure(name: &str, bytes: usize) {
    print(name.as_bytes());
    print(b": ");
    print_number(bytes);
    print(b"\n");
}

fn print(text: &[u8]) {
    if hio::hstdout().and_then(|mut output| output.write_all(text)).is_err() {
        runtime::exit(false);
    }
}

fn print_number(number: usize) {
    if number >= 10 {
        print_number(number / 10);
    }
    print(&[b'0' + (number % 10) as u8]);
}

#[panic_handler]
fn panic(_: &PanicInfo<'_>) -> ! {
    print(b"panic\n");
    runtime::exit(false)
}
