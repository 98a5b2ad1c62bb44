//! Passes bytes to a session, in place of a socket.

/// Passes all bytes to a session, and takes no events: `receive!(input, output, bytes, now)`.
///
/// It needs several reads if the bytes do not fit into `space()`. No bytes make one empty read.
// A function would need the trait `Session`, and so turn on `alloc` in the tests of a codec without features.
#[macro_export]
macro_rules! receive {
    ($input:expr, $output:expr, $bytes:expr, $now:expr) => {{
        let mut unread: &[u8] = &$bytes[..];
        loop {
            let len = ::std::io::Read::read(&mut unread, $input.space()).unwrap();
            $input.received(len, $now, &mut $output);
            if unread.is_empty() {
                break;
            }
        }
    }};
}
