//! The stopwatch.

use std::hint::black_box;
use std::time::Instant;

use codec_testkit::alloc_count;

/// Does some work, and tells the meter which part of it counts.
pub type Work = Box<dyn FnMut(&mut Meter)>;

#[derive(Default)]
pub struct Meter {
    nanos: u128,
    pub allocations: u64,
    /// The number of messages.
    pub units: usize,
    is_profiling: bool,
}

impl Meter {
    pub fn time(&mut self, work: &mut dyn FnMut()) {
        let (time, allocations) = alloc_count::count(|| {
            let start = Instant::now();
            if self.is_profiling {
                profiled(work)
            } else {
                work()
            }
            start.elapsed()
        });
        self.nanos += time.as_nanos();
        self.allocations += allocations.count;
    }

    pub fn nanos_each(&self) -> f64 {
        self.nanos as f64 / self.units as f64
    }

    /// Repeats the work for about 150 µs.
    pub fn window(work: &mut Work) -> Self {
        let (mut meter, start) = (Self::default(), Instant::now());
        while meter.units == 0 || start.elapsed().as_micros() < 150 {
            work(&mut meter);
        }
        meter
    }

    /// Measures one round after the buffers have grown in `rounds` others.
    pub fn warm(work: &mut Work, rounds: usize) -> Self {
        (0..rounds).for_each(|_| work(&mut Self::default()));
        let mut meter = Self { is_profiling: true, ..Self::default() };
        work(&mut meter);
        profile_done();
        meter
    }
}

// callgrind finds these two functions by their names.
#[inline(never)]
#[unsafe(no_mangle)]
fn profiled(work: &mut dyn FnMut()) {
    work();
    black_box(1);
}

#[inline(never)]
#[unsafe(no_mangle)]
fn profile_done() {
    black_box(2);
}

/// Makes work of a function that handles `units` messages. It is repeated until the clock does not matter.
pub fn work<R>(units: usize, mut call: impl FnMut() -> R + 'static) -> Work {
    let mut repeats = 1;
    Box::new(move |meter| {
        let before = meter.nanos;
        meter.time(&mut || (0..repeats).for_each(|_| _ = black_box(&call())));
        meter.units += units * repeats;
        if meter.nanos - before < 20_000 {
            repeats *= 2;
        }
    })
}

/// The same for a function that writes to a reused buffer.
pub fn writing(units: usize, mut call: impl FnMut(&mut Vec<u8>) + 'static) -> Work {
    let mut out = Vec::new();
    work(units, move || {
        out.clear();
        call(&mut out);
        black_box(&out);
    })
}

pub fn bytes(len: usize) -> &'static [u8] {
    (0..len).map(|n| (n * 31 + n / 7) as u8).collect::<Vec<_>>().leak()
}
