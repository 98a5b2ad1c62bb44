//! Validates a Consume of Fila, whose throttles must have different names.
#![no_std]
#![no_main]

use core::hint::black_box;

use checks::ensure;
use fila_codec::Validate;
use fila_codec::message::Consume;
use fila_codec::types::{Throttle, ThrottleLimit};

/// More than the 128 names that `validate` stores.
const THROTTLES: usize = 132;

#[cortex_m_rt::entry]
fn main() -> ! {
    let names: [[u8; 2]; THROTTLES] = core::array::from_fn(|n| [b'a' + n as u8 / 16, b'a' + n as u8 % 16]);
    let limits = [ThrottleLimit { max_deliveries: 1, window_ms: 1 }];
    let mut throttles = [Throttle { limits: limits[..].into(), ..Throttle::default() }; THROTTLES];
    for (throttle, name) in throttles.iter_mut().zip(&names) {
        throttle.name = str::from_utf8(name).unwrap_or_default().into();
    }
    // The only repeated name is not among the stored ones.
    throttles[THROTTLES - 1].name = throttles[THROTTLES - 2].name;

    let is_valid = |count: usize| {
        let consume = Consume { queue: "jobs".into(), credit: 1, throttles: throttles[..count].into() };
        black_box(&consume).validate().is_ok()
    };
    checks::run("stack", || ensure(is_valid(2)));
    checks::run("deepest", || ensure(is_valid(THROTTLES - 1) && !is_valid(THROTTLES)));
    runtime::exit(true)
}
