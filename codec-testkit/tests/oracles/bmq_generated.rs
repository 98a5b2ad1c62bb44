//! The events of `Arbitrary for AnyEvent`, as the fuzz target of a user gets them.

use std::collections::BTreeSet;

use arbitrary::{Arbitrary, Unstructured};
use bmq_codec::compression::Deflater;
use bmq_codec::generate::{AnyEvent, AnyMessage, AnyOption};
use bmq_codec::{Body, Buffer, EncodingType, Event, EventType, SliceBuffer};

#[test]
fn arbitrary_events_are_valid_and_have_every_type_and_encoding() {
    let mut random = fastrand::Rng::with_seed(1);
    let mut types = BTreeSet::new();
    let mut json_types = BTreeSet::new();
    for _ in 0..4000 {
        let mut source = vec![0; random.usize(..600)];
        random.fill(&mut source);
        let event = AnyEvent::arbitrary(&mut Unstructured::new(&source)).unwrap();
        let bytes = event.bytes().unwrap();
        let decoded = Event::decode(&bytes).unwrap();
        types.insert(decoded.event_type().0);
        let mut refuse = |finding| panic!("{finding} in {event:?}");
        match decoded.body().unwrap() {
            Body::Control(schema) | Body::Authentication(schema) | Body::Elector(schema) => {
                schema.message(&mut Vec::new(), &mut refuse).unwrap();
                json_types
                    .extend((schema.encoding() == EncodingType::JSON).then_some(decoded.event_type().0));
            }
            Body::ClusterState(record) => drop(record.message(&mut refuse).unwrap()),
            _ => {}
        }
    }
    assert_eq!(types, EventType::ALL.iter().map(|event_type| event_type.0).collect());
    assert_eq!(json_types, [EventType::CONTROL.0, EventType::AUTHENTICATION.0].into());
}

/// The contents of a buffer before an event is appended.
const EARLIER: &[u8] = b"earlier";

fn event_of_type(event_type: EventType, random: &mut fastrand::Rng) -> AnyEvent {
    let mut source = [0; 600];
    random.fill(&mut source);
    AnyEvent::of_type(event_type, &mut Unstructured::new(&source)).unwrap()
}

#[test]
fn an_event_is_appended_whole_or_not_at_all() {
    let mut random = fastrand::Rng::with_seed(1);
    let mut deflater = Deflater::default();
    for event_type in EventType::ALL.repeat(20) {
        let event = event_of_type(event_type, &mut random);
        let bytes = event.bytes().unwrap();
        for room in [0, random.usize(..bytes.len()), bytes.len() - 1, bytes.len()] {
            let mut space = vec![0; EARLIER.len() + room];
            let mut buffer = SliceBuffer::new(&mut space);
            buffer.put(EARLIER);
            let fits = room == bytes.len();
            assert_eq!(event.build(&mut buffer, &mut deflater).is_ok(), fits, "{room} bytes for {event:?}");
            let appended = if fits { &bytes[..] } else { &[] };
            assert_eq!(buffer.written(), [EARLIER, appended].concat(), "{room} bytes for {event:?}");
        }
    }
}

#[test]
fn a_refused_last_message_leaves_a_growing_buffer_unchanged() {
    let mut random = fastrand::Rng::with_seed(1);
    for event_type in [EventType::PUT, EventType::PUSH] {
        let mut event = event_of_type(event_type, &mut random);
        let (AnyEvent::Put(_, messages) | AnyEvent::Push(_, messages)) = &mut event else {
            panic!("{event:?}")
        };
        let too_long = AnyOption::GroupId(vec![b'g'; 100]);
        messages.push(AnyMessage { options: vec![too_long], ..messages[0].clone() });
        let mut buffer = EARLIER.to_vec();
        event.build(&mut buffer, &mut Deflater::default()).unwrap_err();
        assert_eq!(buffer, EARLIER);
    }
}
