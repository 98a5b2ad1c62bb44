//! Runs `examples/no-std-client` on a micro:bit, whose serial port leads to a BlazingMQ broker.
#![no_std]
#![no_main]

mod clock;
mod nrf51;

use core::fmt::Display;
use core::panic::PanicInfo;
use core::time::Duration;

use cortex_m_semihosting::hprintln;
use no_std_client::{Closed, Device};

const MEASUREMENTS: u32 = 20;
const INTERVAL: Duration = Duration::from_millis(250);

struct Board {
    chip: nrf51::Chip,
    measured: u32,
    is_shut_down: bool,
}

impl Device for Board {
    fn now(&self) -> Duration {
        self.chip.now()
    }

    fn id(&self) -> [u8; 6] {
        core::array::from_fn(|_| self.chip.random_byte())
    }

    // The sensor is a counter.
    fn measure(&mut self) -> Option<[u8; 4]> {
        if self.now() < INTERVAL * self.measured {
            return None;
        }
        self.measured += 1;
        Some(self.measured.to_be_bytes())
    }

    fn is_stopping(&self) -> bool {
        self.measured == MEASUREMENTS
    }

    fn read(&mut self, buffer: &mut [u8]) -> Result<usize, Closed> {
        // A serial port does not show that the broker has closed the connection, so the client would wait for that.
        if self.is_shut_down {
            return Err(Closed);
        }
        let mut len = 0;
        for slot in buffer {
            let Some(byte) = self.chip.receive() else { break };
            *slot = byte;
            len += 1;
        }
        Ok(len)
    }

    fn write(&mut self, bytes: &[u8]) -> Result<usize, Closed> {
        for byte in bytes {
            self.chip.send(*byte);
        }
        Ok(bytes.len())
    }

    fn shut_down(&mut self) -> Result<(), Closed> {
        self.is_shut_down = true;
        Ok(())
    }

    fn warn(&mut self, problem: &dyn Display) {
        hprintln!("warning: {}", problem);
    }
}

#[cortex_m_rt::entry]
fn main() -> ! {
    runtime::heap::init();
    let mut board = Board { chip: nrf51::Chip::start(), measured: 0, is_shut_down: false };
    let (result, stack) = runtime::stack::measure(|| no_std_client::run(&mut board));
    if let Err(error) = &result {
        hprintln!("error: {}", error);
    }
    hprintln!("measurements: {}", board.measured);
    hprintln!("stack: {}", stack);
    hprintln!("heap: {}", runtime::heap::peak());
    runtime::exit(result.is_ok())
}

#[panic_handler]
fn panic(info: &PanicInfo<'_>) -> ! {
    hprintln!("panic: {}", info.message());
    runtime::exit(false)
}
