//! The GUIDs of messages.

use core::fmt;
use core::str::FromStr;

/// The GUID of a message (docs/protocols/blazingmq.md#s13.1): 16 bytes. Its text form is 32 upper-case hexadecimal digits.
///
/// ```
/// use bmq_codec::MessageGuid;
/// let guid: MessageGuid = "40000000000000412FF2FEE126E09F06".parse()?;
/// assert_eq!((guid.version(), guid.counter(), guid.timer_tick()), (1, 0, 0x412FF2));
/// assert_eq!(guid.to_string(), "40000000000000412FF2FEE126E09F06");
/// # Ok::<(), bmq_codec::GuidError>(())
/// ```
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct MessageGuid(pub [u8; 16]);

impl MessageGuid {
    /// The GUID of a message without one: zeros.
    pub const UNSET: Self = Self([0; 16]);

    /// Returns true if all bytes are 0.
    #[must_use]
    #[inline]
    pub fn is_unset(&self) -> bool {
        self.0 == [0; 16]
    }

    /// The version: 1 for current generators, 0 for old brokers.
    #[must_use]
    pub const fn version(&self) -> u8 {
        self.0[0] >> 6
    }

    /// The counter of the generator: 22 bits.
    #[must_use]
    pub const fn counter(&self) -> u32 {
        let [a, b, c, ..] = self.0;
        u32::from_be_bytes([0, a & 0x3F, b, c])
    }

    /// The lower 56 bits of the nanoseconds since the generator started.
    #[must_use]
    pub const fn timer_tick(&self) -> u64 {
        let [_, _, _, a, b, c, d, e, f, g, ..] = self.0;
        u64::from_be_bytes([0, a, b, c, d, e, f, g])
    }

    /// The client: the bytes of `guidInfo.clientId` in the negotiation.
    #[must_use]
    pub const fn client_id(&self) -> [u8; 6] {
        let [.., a, b, c, d, e, f] = self.0;
        [a, b, c, d, e, f]
    }

    /// Creates a GUID of version 1; `None` for a counter of more than 22 bits or a tick of more than 56. A generator keeps the
    /// lower bits of both.
    #[must_use]
    #[inline]
    pub const fn from_fields(counter: u32, timer_tick: u64, client_id: [u8; 6]) -> Option<Self> {
        let ([0, a @ 0..=0x3F, b, c], [0, t0, t1, t2, t3, t4, t5, t6]) =
            (counter.to_be_bytes(), timer_tick.to_be_bytes())
        else {
            return None;
        };
        let [c0, c1, c2, c3, c4, c5] = client_id;
        Some(Self([0x40 | a, b, c, t0, t1, t2, t3, t4, t5, t6, c0, c1, c2, c3, c4, c5]))
    }
}

impl fmt::Display for MessageGuid {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.iter().try_for_each(|byte| write!(f, "{byte:02X}"))
    }
}

impl fmt::Debug for MessageGuid {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

/// The error for a text that is not a GUID.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum GuidError {
    /// The text does not have 32 characters.
    #[error("a GUID has 32 hexadecimal digits, not {length}")]
    Length {
        /// The length of the text in bytes.
        length: usize,
    },
    /// A character is not 0-9 or A-F. Lower case is invalid, as in the official library.
    #[error("character {at} of a GUID must be 0-9 or A-F")]
    Digit {
        /// The index of the character.
        at: usize,
    },
}

impl FromStr for MessageGuid {
    type Err = GuidError;

    fn from_str(text: &str) -> Result<Self, GuidError> {
        let digits: &[u8; 32] =
            text.as_bytes().try_into().map_err(|_| GuidError::Length { length: text.len() })?;
        let mut guid = [0; 16];
        for (index, (byte, &[high, low])) in guid.iter_mut().zip(digits.as_chunks().0).enumerate() {
            let at = index.saturating_mul(2);
            let high = digit(high).ok_or(GuidError::Digit { at })?;
            let low = digit(low).ok_or(GuidError::Digit { at: at.saturating_add(1) })?;
            *byte = (high << 4) | low;
        }
        Ok(Self(guid))
    }
}

const fn digit(character: u8) -> Option<u8> {
    match character {
        b'0'..=b'9' => Some(character.wrapping_sub(b'0')),
        b'A'..=b'F' => Some(character.wrapping_sub(b'A').wrapping_add(10)),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::string::ToString;

    #[test]
    fn reads_its_own_text_and_fields() {
        let guid = MessageGuid::from_fields(0x3F_FFFE, 0x00FF_EEDD_CCBB_AA99, [1, 2, 3, 4, 5, 6]).unwrap();
        assert_eq!(guid.to_string().parse(), Ok(guid));
        assert_eq!((guid.version(), guid.counter()), (1, 0x3F_FFFE));
        assert_eq!((guid.timer_tick(), guid.client_id()), (0x00FF_EEDD_CCBB_AA99, [1, 2, 3, 4, 5, 6]));
        assert!(MessageGuid::UNSET.is_unset() && !guid.is_unset());
    }

    #[test]
    fn refuses_fields_that_do_not_fit() {
        let guid = |counter, tick| MessageGuid::from_fields(counter, tick, [1; 6]);
        assert!(guid(0x3F_FFFF, 0x00FF_FFFF_FFFF_FFFF).is_some());
        assert_eq!(guid(0x40_0000, 0), None);
        assert_eq!(guid(0x0100_0000, 0), None);
        assert_eq!(guid(0, 1 << 56), None);
    }

    #[test]
    fn refuses_lower_case_and_other_lengths() {
        let lower = "40000000000000412ff2FEE126E09F06";
        assert_eq!(lower.parse::<MessageGuid>(), Err(GuidError::Digit { at: 17 }));
        assert_eq!("4000".parse::<MessageGuid>(), Err(GuidError::Length { length: 4 }));
        let accent = "4000000000000041 FF2FEE126E09F06";
        assert_eq!(accent.parse::<MessageGuid>(), Err(GuidError::Digit { at: 16 }));
    }
}
