//! The codec of Fila, next to floors.

use super::*;

#[inline(always)]
fn operation(frame: &[u8]) -> Operation<'_> {
    let Ok(Split::Frame { frame, .. }) = split_frame(black_box(frame), &LIMITS) else { panic!() };
    frame.operation()
}

/// The floor: follows the lengths of a Delivery, and checks nothing.
fn walk(frame: &[u8]) -> usize {
    let short = |at: usize| usize::from(u16::from_be_bytes(frame[at..at + 2].try_into().unwrap()));
    let text = |at| at + 2 + short(at);
    let (mut at, mut sum) = (14, 0);
    while at < frame.len() {
        at = text(at + 16);
        at = (0..short(at)).fold(at + 2, |at, _| text(text(at)));
        let len = u32::from_be_bytes(frame[at..at + 4].try_into().unwrap()) as usize;
        at = text(at + 4 + len) + 36;
        sum += len;
    }
    sum
}

pub fn rows(table: &mut Table) {
    let payload = bytes(1024);
    let messages =
        &*vec![message!(DeliveredMessage, payload, message_id: UUID, enqueued_at: TIME); 100].leak();
    let encode = move |out: &mut Vec<u8>| {
        FrameEncoder::default().encode(&Delivery { messages: black_box(messages).into() }, ID, out).unwrap();
    };
    let mut frame = Vec::new();
    encode(&mut frame);
    let frame = &*frame.leak();
    let texts = HEADERS.iter().flat_map(|(name, value)| [name, value]);

    let stream = move || -> usize {
        operation(frame).stream::<Delivery>().unwrap().map(|item| item.unwrap().payload.len()).sum()
    };
    let decode = move || -> usize {
        operation(frame)
            .decode_as::<Delivery<'_>>()
            .unwrap()
            .0
            .messages
            .iter()
            .map(|item| item.payload.len())
            .sum()
    };
    assert_eq!([stream(), decode()], [walk(frame); 2]);
    table.time(
        "codec fila Delivery stream : walker",
        work(100, stream),
        work(100, move || walk(black_box(frame))),
    );
    table.time(
        "codec fila Delivery decode, then iterate : walker",
        work(100, decode),
        work(100, move || walk(black_box(frame))),
    );
    let parts: Vec<_> = texts.chain([&QUEUE]).map(Str::as_bytes).chain([payload, &payload[..74]]).collect();
    let floor = writing(100, move |out| {
        (0..100).for_each(|_| black_box(&parts).iter().for_each(|part| out.extend(*part)))
    });
    table.time("codec fila Delivery encode : memcpy of the parts", writing(100, encode), floor);
    stream_decoders(table);
}

/// Both decoders read short frames into their buffer, in the segments of a TCP connection.
fn stream_decoders(table: &mut Table) {
    const SEGMENT_BYTES: usize = 1460;
    let messages = [message!(DeliveredMessage, bytes(100), message_id: UUID, enqueued_at: TIME)];
    let mut frame = Vec::new();
    FrameEncoder::default().encode(&Delivery { messages: messages[..].into() }, ID, &mut frame).unwrap();
    let stream = &*frame.repeat(100).leak();

    let mut decoder = fila_codec::FixedDecoder::new([0; 2048], LIMITS);
    let mut fixed = move || {
        let mut frames = 0;
        for segment in black_box(stream).chunks(SEGMENT_BYTES) {
            decoder.space()[..segment.len()].copy_from_slice(segment);
            decoder.advance(segment.len());
            while black_box(decoder.next().unwrap()).is_some() {
                frames += 1;
            }
        }
        frames
    };
    let mut decoder = FrameDecoder::new(LIMITS);
    let mut growing = move || {
        let mut frames = 0;
        for segment in black_box(stream).chunks(SEGMENT_BYTES) {
            decoder.space(segment.len()).copy_from_slice(segment);
            decoder.advance(segment.len());
            while black_box(decoder.next().unwrap()).is_some() {
                frames += 1;
            }
        }
        frames
    };
    assert_eq!([fixed(), growing()], [100; 2]);
    table.time("codec fila FixedDecoder, 100 B : FrameDecoder", work(100, fixed), work(100, growing));
}
