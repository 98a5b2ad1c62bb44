//! The timer, serial port and random number generator of the nRF51822, as far as QEMU needs them.
//!
//! The registers have the names of the nRF51 Series Reference Manual.

use core::time::Duration;

use crate::clock::Clock;

const UART_STARTRX: Register = Register(0x4000_2000);
const UART_STARTTX: Register = Register(0x4000_2008);
const UART_RXDRDY: Register = Register(0x4000_2108);
const UART_TXDRDY: Register = Register(0x4000_211C);
const UART_ENABLE: Register = Register(0x4000_2500);
const UART_RXD: Register = Register(0x4000_2518);
const UART_TXD: Register = Register(0x4000_251C);

const TIMER_START: Register = Register(0x4000_8000);
const TIMER_CAPTURE: Register = Register(0x4000_8040);
const TIMER_BITMODE: Register = Register(0x4000_8508);
const TIMER_PRESCALER: Register = Register(0x4000_8510);
const TIMER_CC: Register = Register(0x4000_8540);

const RNG_START: Register = Register(0x4000_D000);
const RNG_VALRDY: Register = Register(0x4000_D100);
const RNG_VALUE: Register = Register(0x4000_D508);

/// The chip, with its peripherals switched on.
pub struct Chip {
    clock: Clock,
}

impl Chip {
    pub fn start() -> Self {
        const BITS_32: u32 = 3;
        const ONE_MHZ: u32 = 4;
        const ENABLED: u32 = 4;
        TIMER_BITMODE.write(BITS_32);
        TIMER_PRESCALER.write(ONE_MHZ);
        UART_ENABLE.write(ENABLED);
        // QEMU notices that the serial port can receive only when it wakes up. Starting the timer wakes it, so that comes later.
        for task in [UART_STARTRX, UART_STARTTX, RNG_START, TIMER_START] {
            task.write(1);
        }
        Self { clock: Clock::default() }
    }

    /// Returns the time since the start.
    pub fn now(&self) -> Duration {
        TIMER_CAPTURE.write(1);
        self.clock.at(TIMER_CC.read())
    }

    pub fn random_byte(&self) -> u8 {
        while !RNG_VALRDY.take_event() {}
        RNG_VALUE.read() as u8
    }

    /// Returns the next byte from the serial port, if one has arrived.
    pub fn receive(&mut self) -> Option<u8> {
        UART_RXDRDY.take_event().then(|| UART_RXD.read() as u8)
    }

    /// Sends a byte through the serial port, and waits until it has left.
    pub fn send(&mut self, byte: u8) {
        UART_TXD.write(byte.into());
        while !UART_TXDRDY.take_event() {}
    }
}

/// The address of a register.
#[derive(Clone, Copy)]
struct Register(usize);

impl Register {
    fn read(self) -> u32 {
        // SAFETY: the constants above are the only values, and each is an aligned register of this chip.
        unsafe { (self.0 as *const u32).read_volatile() }
    }

    fn write(self, value: u32) {
        // SAFETY: as in `read`. These peripherals do not access memory.
        unsafe { (self.0 as *mut u32).write_volatile(value) }
    }

    /// Returns true if the event has happened, and clears it.
    fn take_event(self) -> bool {
        let has_happened = self.read() != 0;
        if has_happened {
            self.write(0);
        }
        has_happened
    }
}
