//! Parses subscription expressions of BlazingMQ. This needs an allocator.
#![no_std]
#![no_main]

use core::hint::black_box;

use bmq_codec::expression::Expression;
use checks::ensure;

/// The beginnings of expressions that nest the most, if they are repeated up to the maximum length.
const NESTING: [&str; 5] = ["(", "(!", "(-", "(1+", "(1||1&&1==1<1+1*"];
const MAX_BYTES: usize = 128;

#[cortex_m_rt::entry]
fn main() -> ! {
    runtime::heap::init();
    checks::run("stack", || ensure(Expression::parse(black_box(r#"a > 1 && (b == "x" || c)"#)).is_ok()));
    checks::run("deepest", || {
        let texts = NESTING.iter().map(|start| start.repeat(MAX_BYTES / start.len()));
        ensure(black_box(texts).all(|text| Expression::parse(&text).is_err()))
    });
    checks::print_figure("heap", runtime::heap::peak());
    runtime::exit(true)
}
