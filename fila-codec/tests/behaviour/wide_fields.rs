//! A law: each length and count keeps its high bits, as far as 64 MiB can set them.
//!
//! The tables say which fields exist. The tests write the bytes themselves, so that equal faults in decoding and encoding do not cancel.

use std::collections::BTreeSet;

use fila_codec::message::{Enqueue, EnqueueMessage};
use fila_codec::shape::Shape;
use fila_codec::{
    BatchBuilder, Frame, FrameDecoder, FrameEncoder, LIMITS, Layout, MaxFrame, Message, Reassembler,
    RequestId, deployed,
};

use crate::raw;

/// The room for one field, which leaves some for the others.
const ROOM: usize = (64 << 20) - 1024;

/// A length or a count in a message.
#[derive(Clone, Copy, Debug)]
struct Field {
    /// Its position among those of the message.
    index: usize,
    prefix: usize,
    /// The bytes that a shortest item takes.
    item_len: usize,
    is_list: bool,
}

/// Writes a body in which each text and list has one item, except that one has `len`.
#[derive(Default)]
struct Writer {
    body: Vec<u8>,
    fields: Vec<Field>,
    wide: Option<(usize, usize)>,
}

impl Writer {
    fn value(&mut self, shape: &Shape) {
        match *shape {
            Shape::Text { prefix } | Shape::Blob { prefix } => self.sequence(prefix, None),
            Shape::List { prefix, item } => self.sequence(prefix, Some(item)),
            Shape::Record { fields, .. } => fields.iter().for_each(|field| self.value(field.shape)),
            Shape::Pair(key, value) => [key, value].into_iter().for_each(|shape| self.value(shape)),
            Shape::Secret(of) => self.value(of),
            Shape::Optional(of) => {
                self.body.push(1);
                self.value(of);
            }
            _ => self.body.append(&mut vec![0; shape.min_len()]),
        }
    }

    fn sequence(&mut self, prefix: usize, item: Option<&Shape>) {
        let index = self.fields.len();
        let item_len = item.map_or(1, Shape::min_len);
        self.fields.push(Field { index, prefix, item_len, is_list: item.is_some() });
        let len = self.wide.filter(|(wide, _)| *wide == index).map_or(1, |(_, len)| len);
        self.body.extend(&u32::try_from(len).unwrap().to_be_bytes()[4 - prefix..]);
        match item {
            None => self.body.append(&mut vec![b'a'; len]),
            Some(item) => {
                self.value(item);
                // The shortest item consists of zeros.
                self.body.append(&mut vec![0; (len - 1) * item_len]);
            }
        }
    }
}

fn in_one_frame() -> FrameEncoder {
    FrameEncoder::new(MaxFrame::advertised(u32::MAX).unwrap()).with_any_request_id()
}

/// Round-trips each field of each message with the length that `length` chooses, if any. Returns the number of messages.
fn round_trip(length: impl Fn(Field) -> Option<usize>) -> usize {
    let mut count = 0;
    let mut seen = BTreeSet::new();
    for (layout, row) in
        Layout::ALL.iter().flat_map(|layout| layout.opcodes().iter().map(move |row| (*layout, row)))
    {
        // The layouts share some messages.
        if !seen.insert(format!("{row:?}")) {
            continue;
        }
        let mut short = Writer::default();
        short.value(row.shape);
        for field in short.fields {
            if let Some(len) = length(field) {
                let mut writer = Writer { wide: Some((field.index, len)), ..Writer::default() };
                writer.value(row.shape);
                let bytes = raw(row.opcode.0, 0, 7, &writer.body);
                let body = Frame::decode(&bytes).unwrap().body();
                let mut encoded = Vec::new();
                let written = if layout == Layout::DEPLOYED {
                    in_one_frame().encode(
                        &deployed::Message::decode(row.opcode, body).unwrap().0,
                        RequestId(7),
                        &mut encoded,
                    )
                } else {
                    in_one_frame().encode(
                        &Message::decode(row.opcode, body).unwrap().0,
                        RequestId(7),
                        &mut encoded,
                    )
                };
                assert!(written.is_ok() && encoded == bytes, "{layout} {}: {len} in {field:?}", row.name);
                // Shapes read a count with the same function, and would take minutes for the longest lists.
                if !field.is_list || len < 1 << 20 {
                    assert!(row.shape.fits(body), "{layout} {}: {len} in {field:?}", row.name);
                }
                count += 1;
            }
        }
    }
    count
}

/// Returns the largest length that fits the field and the room.
fn largest(field: Field) -> usize {
    (ROOM / field.item_len).min(usize::try_from(u32::MAX >> (32 - 8 * field.prefix)).unwrap())
}

#[test]
fn each_length_and_count_up_to_17_bits() {
    let count = round_trip(|field| Some(if field.prefix == 4 { 0x1_0001 } else { largest(field) }));
    assert!(count > 100, "{count}");
}

#[test]
#[ignore = "takes long: the step `long` runs it"]
fn slow_each_length_and_count_of_32_bits() {
    // Items take much longer than bytes, so a count sets only its highest and its lowest bit.
    let wide = |field: Field| if field.is_list { (1 << largest(field).ilog2()) + 1 } else { largest(field) };
    let count = round_trip(|field| (field.prefix == 4).then(|| wide(field)));
    assert!(count > 20, "{count}");
}

/// A decoded list is copied when it is encoded, so the tests above do not write the lengths inside its items.
#[test]
fn a_built_message_in_one_frame_or_in_several() {
    let payload = vec![7; ROOM - (1 << 18)];
    let name = "n".repeat(0xFFFF);
    let headers = [(name.as_str().into(), name.as_str().into())];
    let messages = [EnqueueMessage {
        queue: name.as_str().into(),
        headers: (&headers).into(),
        payload: payload.as_slice().into(),
        ..EnqueueMessage::default()
    }];
    let enqueue = Enqueue { messages: (&messages).into() };

    let assert_arrives = |bytes: &[u8], frames: usize| {
        let mut decoder = FrameDecoder::new(LIMITS.with_max_frame(64 << 20));
        let mut reassembler = Reassembler::new(LIMITS);
        let mut stream = decoder.frames(bytes);
        for _ in 1..frames {
            assert_eq!(reassembler.push(stream.next().unwrap().unwrap()).unwrap(), None);
        }
        let operation = reassembler.push(stream.next().unwrap().unwrap()).unwrap().unwrap();
        assert!(operation.decode_as::<Enqueue<'_>>().unwrap() == (enqueue, &[][..]));
    };
    for (encoder, frames) in [(in_one_frame(), 1), (FrameEncoder::default(), 4)] {
        let mut bytes = Vec::new();
        encoder.encode(&enqueue, RequestId(7), &mut bytes).unwrap();
        assert_arrives(&bytes, frames);
    }
    let max_frame = MaxFrame::advertised(64 << 20).unwrap();
    let mut batch = BatchBuilder::<Enqueue<'_>, _>::new(Vec::new(), RequestId(7), max_frame).unwrap();
    batch.push(&messages[0]).unwrap();
    assert_arrives(batch.bytes(), 1);
}

#[test]
#[ignore = "takes long: the step `long` runs it"]
fn slow_the_count_of_a_built_batch() {
    use fila_codec::{ErrorCode, message::AckResult};
    const COUNT: u32 = (1 << 25) + 1;
    let max_frame = MaxFrame::advertised(64 << 20).unwrap();
    let mut batch = BatchBuilder::<AckResult<'_>, _>::new(Vec::new(), RequestId(7), max_frame).unwrap();
    (0..COUNT).for_each(|_| batch.push(&ErrorCode::Ok).unwrap());
    assert_eq!(Frame::decode(batch.bytes()).unwrap().body()[..4], COUNT.to_be_bytes());
}
