//! Runs the example client without a connection, to show its flash without the code that formats errors.
#![no_std]
#![no_main]

use core::fmt::Display;
use core::hint::black_box;
use core::time::Duration;

use no_std_client::{Closed, Device};

struct Disconnected;

impl Device for Disconnected {
    fn now(&self) -> Duration {
        black_box(Duration::ZERO)
    }

    fn id(&self) -> [u8; 6] {
        black_box([1; 6])
    }

    fn measure(&mut self) -> Option<[u8; 4]> {
        black_box(None)
    }

    fn is_stopping(&self) -> bool {
        black_box(false)
    }

    fn read(&mut self, buffer: &mut [u8]) -> Result<usize, Closed> {
        black_box(buffer);
        black_box(Err(Closed))
    }

    fn write(&mut self, bytes: &[u8]) -> Result<usize, Closed> {
        black_box(bytes);
        black_box(Err(Closed))
    }

    fn shut_down(&mut self) -> Result<(), Closed> {
        black_box(Ok(()))
    }

    fn warn(&mut self, _: &dyn Display) {}
}

#[cortex_m_rt::entry]
fn main() -> ! {
    runtime::heap::init();
    checks::run("stack", || checks::ensure(no_std_client::run(&mut Disconnected).is_err()));
    checks::print_figure("heap", runtime::heap::peak());
    runtime::exit(true)
}
