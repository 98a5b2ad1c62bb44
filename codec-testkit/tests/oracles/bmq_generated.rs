//! The events of `Arbitrary for AnyEvent`, as the fuzz target of a user gets them.

use std::collections::BTreeSet;

use arbitrary::{Arbitrary, Unstructured};
use bmq_codec::generate::AnyEvent;
use bmq_codec::{Body, EncodingType, Event, EventType};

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
