//! CRC32-C, which protects the application data of PUT messages and the records of cluster state.

pub(crate) use codec_common::crc::crc32c_append;

/// Returns the CRC32-C (Castagnoli) of `bytes`.
///
/// ```
/// assert_eq!(bmq_codec::crc32c(b"123456789"), 0xE306_9283);
/// ```
#[inline]
#[must_use]
pub fn crc32c(bytes: &[u8]) -> u32 {
    codec_common::crc::crc32c(bytes)
}
