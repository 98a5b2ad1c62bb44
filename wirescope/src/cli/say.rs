//! Messages on standard error.

/// Writes a message to standard error, with control characters escaped. Errors are ignored, so that a full disk does
/// not stop the program.
macro_rules! say {
    ($($message:tt)*) => {{
        use std::io::Write as _;
        let _ = writeln!(anstream::stderr(), "wirescope: {}", crate::text::plain::Lines(format_args!($($message)*)));
    }};
}
