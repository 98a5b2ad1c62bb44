//! Finds the parts of a packet without allocating.

use super::MqttPacketError;
use codec_common::invariant::certain;

/// The parts of a packet. Offsets count from its first byte.
#[derive(Debug)]
pub(super) struct Parts {
    /// The low half of the first byte.
    pub(super) flags: u8,
    /// The offset after the fixed header.
    pub(super) start: usize,
    /// The offset of the payload.
    pub(super) payload: usize,
    /// The Packet Identifier, or 0 if there is none.
    pub(super) packet_id: u16,
    /// The number of properties.
    pub(super) properties: usize,
}

/// A cursor over a packet.
struct Cursor<'p> {
    packet: &'p [u8],
    offset: usize,
}

/// Finds the parts of a packet and checks its properties.
pub(super) fn scan(packet: &[u8]) -> Result<Parts, MqttPacketError> {
    let mut cursor = Cursor { packet, offset: 0 };
    let first = cursor.byte()?;
    if first >> 4 != 3 {
        return Err(malformed(0, "not a PUBLISH packet"));
    }
    let flags = first & 0x0F;
    let qos = (flags >> 1) & 3;
    if qos == 3 {
        return Err(malformed(0, "QoS is 3"));
    }
    if flags & 8 != 0 && qos == 0 {
        return Err(malformed(0, "DUP is set, but QoS is 0"));
    }
    let length = cursor.integer()?;
    let start = cursor.offset;
    if length != packet.len().saturating_sub(start) {
        return Err(malformed(1, "the remaining length does not match the packet"));
    }
    cursor.run(Text::Yes)?;
    let id_offset = cursor.offset;
    let packet_id = if qos == 0 { 0 } else { cursor.short()? };
    if qos != 0 && packet_id == 0 {
        return Err(malformed(id_offset, "the Packet Identifier is 0"));
    }
    let length_offset = cursor.offset;
    let properties = cursor.integer()?;
    let end = cursor.offset.saturating_add(properties);
    if end > packet.len() {
        return Err(malformed(length_offset, "the properties are longer than the packet"));
    }
    let mut inside = Cursor { packet: certain(packet.get(..end)), offset: cursor.offset };
    let mut properties = 0_usize;
    while inside.offset < end {
        inside.property()?;
        properties = properties.saturating_add(1);
    }
    Ok(Parts { flags, start, payload: end, packet_id, properties })
}

/// Whether bytes must be text.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Text {
    Yes,
    No,
}

impl Cursor<'_> {
    fn byte(&mut self) -> Result<u8, MqttPacketError> {
        let byte = self.packet.get(self.offset).ok_or(malformed(self.offset, "the packet is truncated"))?;
        self.offset = self.offset.saturating_add(1);
        Ok(*byte)
    }

    fn short(&mut self) -> Result<u16, MqttPacketError> {
        Ok(u16::from_be_bytes([self.byte()?, self.byte()?]))
    }

    /// Reads a variable byte integer.
    fn integer(&mut self) -> Result<usize, MqttPacketError> {
        let start = self.offset;
        let mut number = 0_usize;
        for shift in [0_u32, 7, 14, 21] {
            let byte = self.byte()?;
            number |= usize::from(byte & 0x7F).wrapping_shl(shift);
            if byte & 0x80 == 0 {
                return Ok(number);
            }
        }
        Err(malformed(start, "a variable byte integer is longer than four bytes"))
    }

    /// Reads a length and skips as many bytes.
    fn run(&mut self, text: Text) -> Result<(), MqttPacketError> {
        let length = usize::from(self.short()?);
        let start = self.offset;
        let end = start.saturating_add(length);
        let bytes = self.packet.get(start..end).ok_or(malformed(start, "the packet is truncated"))?;
        if text == Text::Yes {
            if let Err(error) = core::str::from_utf8(bytes) {
                return Err(malformed(start.saturating_add(error.valid_up_to()), "invalid UTF-8"));
            }
            if let Some(zero) = bytes.iter().position(|byte| *byte == 0) {
                return Err(malformed(start.saturating_add(zero), "contains U+0000"));
            }
        }
        self.offset = end;
        Ok(())
    }

    /// Skips a property.
    fn property(&mut self) -> Result<(), MqttPacketError> {
        let start = self.offset;
        match self.byte()? {
            0x01 => _ = self.byte()?,
            0x02 => _ = [self.short()?, self.short()?],
            0x23 => _ = self.short()?,
            0x03 | 0x08 => self.run(Text::Yes)?,
            0x09 => self.run(Text::No)?,
            0x0B => _ = self.integer()?,
            0x26 => {
                self.run(Text::Yes)?;
                self.run(Text::Yes)?;
            }
            _ => return Err(malformed(start, "a PUBLISH cannot have this property")),
        }
        Ok(())
    }
}

pub(super) const fn malformed(offset: usize, text: &'static str) -> MqttPacketError {
    MqttPacketError::Malformed { offset, text }
}
