//! A law: each length and count keeps its high bits.

use mx_codec::json::Object;
use mx_codec::{Encode, Event, LIMITS, MAX_TEXT, Message, Split, split_frame};

fn decoded(bytes: &[u8]) -> Message<'_> {
    let Ok(Split::Frame { frame, rest: [] }) = split_frame(bytes, &LIMITS) else { panic!("not one frame") };
    *frame.decode(&LIMITS).unwrap().message()
}

#[test]
fn the_length_of_a_frame() {
    let shortest = Event::new("E", Object::new(r#"{"a":""}"#).unwrap()).frame_len(&LIMITS).unwrap() - 4;
    for len in [MAX_TEXT - 1, MAX_TEXT] {
        let payload = format!(r#"{{"a":"{}"}}"#, "x".repeat(len - shortest));
        let event = Event::new("E", Object::new(&payload).unwrap());
        let mut bytes = Vec::new();
        event.encode(&mut bytes, &LIMITS).unwrap();
        assert_eq!(bytes[..4], (len as u32).to_be_bytes());
        assert!(decoded(&bytes) == event.into());
    }
}

#[cfg(feature = "serde")]
#[test]
fn the_counts_in_payloads() {
    use mx_codec::json::{Raw, RawBuf};
    use mx_codec::payload::*;

    fn payload(bytes: &[u8]) -> Raw<'_> {
        Raw::new(crate::payload(&decoded(bytes)).unwrap()).unwrap()
    }
    macro_rules! assert_round_trip {
        ($type:ident $fields:tt) => {
            let value = $type $fields;
            assert_eq!(RawBuf::serialize(&value).unwrap().as_raw().deserialize::<$type<'_>>().unwrap(), value);
        };
    }

    for count in [1 << 31, u32::MAX] {
        let declare = QueueDeclare { max_delivery_count: Some(count), ..QueueDeclare::default() };
        let mut bytes = Vec::new();
        declare.encode("1", &mut bytes).unwrap();
        assert_eq!(payload(&bytes).deserialize::<QueueDeclare<'_>>().unwrap(), declare);

        let delivery = MessageDelivered { delivery_count: count, ..MessageDelivered::default() };
        let mut bytes = Vec::new();
        delivery.encode(&mut bytes).unwrap();
        assert_eq!(payload(&bytes).deserialize::<MessageDelivered<'_>>().unwrap(), delivery);

        let name = "a".into();
        assert_round_trip!(PublishOk { exchange_name: name, routed_queues: count });
        assert_round_trip!(ConsumeOk {
            consumer_tag: name,
            queue_name: name,
            prefetch_count: count,
            message: name
        });
        assert_round_trip!(Queue {
            id: name,
            name,
            durable: true,
            exclusive: false,
            auto_delete: false,
            max_delivery_count: count,
            dead_letter_queue: None,
        });
    }
}
