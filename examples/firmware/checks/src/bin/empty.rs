//! Does nothing, to show the flash that each of the other programs needs without its codec.
#![no_std]
#![no_main]

#[cortex_m_rt::entry]
fn main() -> ! {
    checks::run("stack", || checks::ensure(core::hint::black_box(true)));
    runtime::exit(true)
}
