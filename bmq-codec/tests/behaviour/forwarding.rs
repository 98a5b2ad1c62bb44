//! A broker forwards messages to consumers without inflating them.

use bmq_codec::compression::{Deflater, Inflater};
use bmq_codec::{
    Body, CompressionAlgorithmType, Dialect, EncodeError, Event, MessageGuid, MessageOption, NewProperty,
    NewPush, NewPut, PropertyValue, PushBuilder, PushFlags, PushMessage, PutBuilder, PutMessage, Rda,
    SchemaId,
};

const GUID: MessageGuid = MessageGuid([7; 16]);
const PROPERTIES: [NewProperty<'_>; 1] = [NewProperty::new("key", PropertyValue::Int32(-1))];
/// Long enough to be compressed.
const PAYLOAD: &[u8] = &[b'p'; 2048];

/// A PUT event with one message, which is compressed.
fn put_event(put: &NewPut<'_>) -> Vec<u8> {
    let mut event = PutBuilder::new(vec![]);
    event.push_compressed(put, &mut Deflater::default()).unwrap();
    event.into_buffer()
}

fn put(event: &[u8]) -> PutMessage<'_> {
    let Body::Put(mut messages) = Event::decode(event).unwrap().body().unwrap() else { panic!() };
    messages.next().unwrap().unwrap()
}

fn push(event: &[u8]) -> PushMessage<'_> {
    let Body::Push(mut messages) = Event::decode(event).unwrap().body().unwrap() else { panic!() };
    messages.next().unwrap().unwrap()
}

fn forward(message: &PutMessage<'_>, push: &NewPush<'_>) -> Result<Vec<u8>, EncodeError> {
    let mut event = PushBuilder::new(vec![]);
    event.forward(message, push)?;
    Ok(event.into_buffer())
}

#[test]
fn a_compressed_message_has_no_plain_payload() {
    for (schema_id, properties) in [(1, &[][..]), (1, &PROPERTIES), (0, &PROPERTIES)] {
        let schema_id = SchemaId(schema_id);
        let event = put_event(&NewPut { schema_id, properties, payload: PAYLOAD, ..NewPut::default() });
        let error = put(&event).plain_payload().unwrap_err();
        assert_eq!((error.reason().name(), error.field()), ("inflate", "payload"));
        let mut inflater = Inflater::new();
        assert_eq!(put(&event).contents(&mut inflater, 1 << 20).unwrap().payload, PAYLOAD);
    }
}

#[test]
fn a_forwarded_message_has_the_same_properties_and_payload() {
    let options = [MessageOption::SubQueueInfosPacked(Rda(5))];
    let flags = PushFlags::OUT_OF_ORDER;
    for payload in [b"short", PAYLOAD] {
        for (schema_id, properties) in [(1, &[][..]), (1, &PROPERTIES), (0, &PROPERTIES)] {
            let schema_id = SchemaId(schema_id);
            let event = put_event(&NewPut { schema_id, properties, payload, ..NewPut::default() });
            let received = put(&event);
            let head = NewPush { queue_id: 3, guid: GUID, flags, options: &options, ..NewPush::default() };
            let forwarded = forward(&received, &head).unwrap();
            let delivered = push(&forwarded);

            assert_eq!((delivered.queue_id(), delivered.guid()), (3, GUID));
            assert_eq!(delivered.options().sub_queue_info().unwrap().rda, Rda(5));
            assert_eq!(delivered.compression(), received.compression());
            assert_eq!(event[received.app_data_range()], forwarded[delivered.app_data_range()]);
            assert!(delivered.flags().contains(flags));
            let (mut one, mut other) = (Inflater::new(), Inflater::new());
            let contents = delivered.contents(&mut one, 1 << 20).unwrap();
            assert_eq!(contents, received.contents(&mut other, 1 << 20).unwrap());
            assert_eq!((contents.payload, contents.properties.is_some()), (payload, !properties.is_empty()));
        }
    }
}

/// Even corrupt compressed data is forwarded.
#[test]
fn forwarding_does_not_inflate() {
    let mut event = put_event(&NewPut { payload: PAYLOAD, ..NewPut::default() });
    let deflated = put(&event).app_data_range();
    event[deflated.clone()].fill(0x5A);
    let received = put(&event);
    assert!(received.contents(&mut Inflater::new(), 1 << 20).is_err());
    let forwarded = forward(&received, &NewPush::default()).unwrap();
    assert_eq!(push(&forwarded).compression(), CompressionAlgorithmType::ZLIB);
    assert_eq!(forwarded[push(&forwarded).app_data_range()], event[deflated]);
}

#[test]
fn does_not_forward_the_schema_id() {
    let written = |from: u16, to: u16| {
        let new = NewPut { schema_id: SchemaId(from), properties: &PROPERTIES, ..NewPut::default() };
        let event = put_event(&NewPut { payload: PAYLOAD, ..new });
        let head = NewPush { schema_id: SchemaId(to), ..NewPush::default() };
        forward(&put(&event), &head).map(|event| push(&event).schema_id().0).map_err(|error| error.field())
    };
    let none = NewPush::default().schema_id.0;
    assert_eq!(written(4, none), Ok(1));
    assert_eq!(written(4, 6), Ok(6));
    assert_eq!(written(4, 0), Err("schemaId"));
    // The old style has none.
    assert_eq!(written(0, none), Ok(0));
    assert_eq!(written(0, 6), Ok(0));
}

#[test]
fn refuses_another_payload_for_a_forwarded_message() {
    let event = put_event(&NewPut { payload: PAYLOAD, ..NewPut::default() });
    let head = NewPush::default();
    for head in [
        NewPush { payload: b"other", ..head },
        NewPush { properties: &PROPERTIES, ..head },
        NewPush { flags: PushFlags::IMPLICIT_PAYLOAD, ..head },
    ] {
        let error = forward(&put(&event), &head).unwrap_err();
        assert_eq!((error.reason().name(), error.field()), ("bad_value", "payload"));
    }
}

#[test]
fn forwards_a_stored_message() {
    let event = put_event(&NewPut { properties: &PROPERTIES, payload: PAYLOAD, ..NewPut::default() });
    let stored = put(&event).bytes().to_vec();
    let message = PutMessage::decode(&stored).unwrap();
    assert_eq!(message, put(&event));
    assert_eq!(forward(&message, &NewPush::default()), forward(&put(&event), &NewPush::default()));

    let longer = [&stored[..], &[0]].concat();
    assert_eq!(PutMessage::decode(&longer).unwrap_err().reason().name(), "trailing");
    assert!(PutMessage::decode(&stored[..stored.len() - 4]).is_err());
}

#[test]
fn the_crc_chooses_the_dialect_for_reading_and_forwarding() {
    let text = |name, value: &'static str| NewProperty::new(name, value.into());
    // The SDK's bytes of the first list are the official bytes of the second, apart from the CRC.
    let lists = [[text("note", ""), text("user", "alice")], [text("note", "u"), text("sera", "lice")]];
    for properties in [&lists[0][..], &lists[1], &lists[0][..1], &lists[0][1..], &PROPERTIES] {
        for dialect in [Dialect::Official, Dialect::NodeSdk] {
            for payload in [b"short", PAYLOAD] {
                let mut event = PutBuilder::new(vec![]);
                event.set_dialect(dialect);
                let new = NewPut { properties, payload, ..NewPut::default() };
                event.push_compressed(&new, &mut Deflater::default()).unwrap();
                let received = put(event.bytes());
                let forwarded = forward(&received, &NewPush::default()).unwrap();
                let (mut one, mut other) = (Inflater::new(), Inflater::new());
                let both =
                    [received.contents(&mut one, 1 << 20), push(&forwarded).contents(&mut other, 1 << 20)];
                for contents in both.map(Result::unwrap) {
                    let read: Vec<_> = contents.properties.unwrap().iter().map(NewProperty::from).collect();
                    assert_eq!((&read[..], contents.payload), (properties, payload), "{dialect:?}");
                }
            }
        }
    }
}
