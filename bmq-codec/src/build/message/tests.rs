use super::*;
use crate::message::{CorrelationId, PushFlags, PutFlags};
use crate::properties::NewProperty;
use crate::{
    Body, CrcScope, Event, MessageOption, PropertyValue, PushBuilder, PushMessage, PutBuilder, PutMessage,
    Rda, SliceBuffer, SubQueueInfo, SubQueueInfos,
};
use std::vec;
use std::vec::Vec;

fn put(message: &NewPut<'_>) -> Result<Vec<u8>, EncodeError> {
    let mut out = vec![];
    let mut event = PutBuilder::new(&mut out);
    event.push(message)?;
    Ok(out)
}

fn push(message: &NewPush<'_>) -> Result<Vec<u8>, EncodeError> {
    let mut out = vec![];
    let mut event = PushBuilder::new(&mut out);
    event.push(message)?;
    Ok(out)
}

fn puts(bytes: &[u8]) -> Vec<PutMessage<'_>> {
    let Body::Put(messages) = Event::decode(bytes).unwrap().body().unwrap() else { panic!() };
    messages.map(Result::unwrap).collect()
}

fn pushes(bytes: &[u8]) -> Vec<PushMessage<'_>> {
    let Body::Push(messages) = Event::decode(bytes).unwrap().body().unwrap() else { panic!() };
    messages.map(Result::unwrap).collect()
}

fn fault(message: &NewPut<'_>) -> (&'static str, &'static str) {
    let error = put(message).unwrap_err();
    (error.reason().name(), error.field())
}

const HELLO: [u8; 52] = [
    0, 0, 0, 0x34, 0x42, 2, 0, 0, 0x10, 0, 0, 0x0B, 0, 0, 0, 9, 0, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0,
    0, 0, 0, 0, 0, 0x9A, 0x71, 0xBB, 0x4C, 0, 0, 0, 0, b'h', b'e', b'l', b'l', b'o', 3, 3, 3,
];

#[test]
fn writes_a_put_message() {
    let message = NewPut {
        guid: CorrelationId::new(1).unwrap().into(),
        flags: PutFlags::ACK_REQUESTED,
        payload: b"hello",
        ..NewPut::default()
    };
    assert_eq!(put(&message).unwrap(), HELLO);
    let decoded = puts(&HELLO);
    assert_eq!(decoded[0].correlation_id(), CorrelationId::new(1));
    assert_eq!(decoded[0].crc_scope(), CrcScope::Unpadded);
}

#[test]
fn the_crc_covers_the_padding_in_the_dialect_of_the_node_sdk_only() {
    let properties = [
        NewProperty::new("id", PropertyValue::Int32(7)),
        NewProperty::new("name", PropertyValue::String(b"bob")),
    ];
    let message = NewPut {
        queue_id: 1,
        guid: CorrelationId::new(42).unwrap().into(),
        flags: PutFlags::ACK_REQUESTED,
        properties: &properties,
        payload: b"hello",
        ..NewPut::default()
    };
    let bytes = put(&message).unwrap();
    assert_eq!(puts(&bytes)[0].crc32c(), 0x16D0_571A);
    let mut padded = bytes.clone();
    padded[36..40].copy_from_slice(&0xC30D_365Bu32.to_be_bytes());
    assert_eq!(puts(&padded)[0].crc_scope(), CrcScope::Padded);
    padded[39] ^= 1;
    assert_eq!(puts(&padded)[0].crc_scope(), CrcScope::Mismatch);
    assert_eq!(puts(&padded)[0].crc_finding().unwrap().offset(), 36);

    let mut out = vec![];
    let mut event = PutBuilder::new(&mut out);
    event.set_dialect(Dialect::NodeSdk);
    event.push(&message).unwrap();
    assert_eq!(puts(&out)[0].crc_scope(), CrcScope::Padded);
    assert!(puts(&out)[0].app_bytes().split(Dialect::Official).is_err());
    let app = puts(&out)[0].app().unwrap();
    assert_eq!(app.properties().unwrap().get("name"), Some(PropertyValue::String(b"bob")));
}

#[test]
fn writes_a_push_message_with_an_option() {
    let guid = MessageGuid([0xAB; 16]);
    let options = [MessageOption::SubQueueInfosPacked(Rda(5))];
    let message = NewPush { queue_id: 1, guid, options: &options, payload: b"hello", ..NewPush::default() };
    let bytes = push(&message).unwrap();
    assert_eq!(bytes[..20], [0, 0, 0, 0x34, 0x44, 2, 0, 0, 0, 0, 0, 0x0B, 0, 0, 1, 8, 0, 0, 0, 1]);
    assert_eq!(bytes[36..], [0, 0, 0, 0, 0x0E, 0, 0, 5, b'h', b'e', b'l', b'l', b'o', 3, 3, 3]);
    let info = pushes(&bytes)[0].options().sub_queue_info().unwrap();
    assert_eq!(info, SubQueueInfo { id: 0, rda: Rda(5) });
}

#[test]
fn reads_the_options_that_it_writes() {
    let infos = [SubQueueInfo { id: 1, rda: Rda::UNLIMITED }, SubQueueInfo { id: 9, rda: Rda(0x43) }];
    let old = [SubQueueInfo { id: 7, rda: Rda::UNLIMITED }];
    let options = [
        MessageOption::SubQueueInfos(SubQueueInfos::Items(&infos)),
        MessageOption::SubQueueIdsOld(SubQueueInfos::Items(&old)),
        MessageOption::MsgGroupId(b"group"),
    ];
    let message = NewPush { options: &options, payload: b"x", ..NewPush::default() };
    let bytes = push(&message).unwrap();
    let read: Vec<_> = pushes(&bytes)[0].options().map(|option| option.unwrap().value().unwrap()).collect();
    assert_eq!(read, options);
    let again = push(&NewPush { options: &read, ..message }).unwrap();
    assert_eq!(again, bytes);
}

#[test]
fn leaves_out_empty_options_and_refuses_duplicates() {
    let options = [MessageOption::SubQueueInfos(SubQueueInfos::Items(&[]))];
    let bytes = push(&NewPush { options: &options, payload: b"x", ..NewPush::default() }).unwrap();
    assert_eq!(pushes(&bytes)[0].options_words(), 0);
    let twice = [MessageOption::MsgGroupId(b"a"), MessageOption::MsgGroupId(b"b")];
    let error = push(&NewPush { options: &twice, payload: b"x", ..NewPush::default() }).unwrap_err();
    assert_eq!((error.reason().name(), error.field()), ("duplicate", "type"));
    for id in [&b""[..], &[b'x'; 32]] {
        let options = [MessageOption::MsgGroupId(id)];
        let error = push(&NewPush { options: &options, payload: b"x", ..NewPush::default() }).unwrap_err();
        assert_eq!((error.reason().name(), error.field()), ("bad_value", "id"));
    }
}

#[test]
fn refuses_what_the_official_library_refuses() {
    let good = NewPut { payload: b"x", ..NewPut::default() };
    assert_eq!(fault(&NewPut { payload: b"", ..good }), ("bad_value", "payload"));
    assert_eq!(fault(&NewPut { flags: PutFlags::ACK_REQUESTED, ..good }), ("bad_value", "guid"));
    assert_eq!(fault(&NewPut { flags: PutFlags(8), ..good }), ("bad_value", "flags"));
    assert_eq!(fault(&NewPut { flags: PutFlags::MESSAGE_PROPERTIES, ..good }), ("bad_value", "flags"));
    let name = std::string::String::from_utf8(vec![b'n'; 4096]).unwrap();
    for (name, reason) in [(&name[..], "too_long"), ("", "bad_value"), ("_x", "bad_value")] {
        let properties = [NewProperty::new(name, PropertyValue::Bool(true))];
        assert_eq!(fault(&NewPut { properties: &properties, ..good }), (reason, "name"));
    }
    let twice = [NewProperty::new("a", PropertyValue::Bool(true)); 2];
    assert_eq!(fault(&NewPut { properties: &twice, ..good }), ("duplicate", "name"));
    let names: Vec<_> = (0..256).map(|n| std::format!("n{n}")).collect();
    let many: Vec<_> = names.iter().map(|n| NewProperty::new(n, PropertyValue::Char(0))).collect();
    assert_eq!(fault(&NewPut { properties: &many, ..good }), ("too_many_items", "numProperties"));
    assert!(put(&NewPut { properties: &many[1..], ..good }).is_ok());
}

#[test]
fn a_message_over_the_limit_leaves_the_event_unchanged() {
    let payload = vec![1; limits::PAYLOAD_SOFT_MAX + 1];
    let too_long = NewPut { payload: &payload, ..NewPut::default() };
    assert_eq!(fault(&too_long), ("too_long", "applicationData"));
    let mut out = vec![0xEE];
    let mut event = PutBuilder::new(&mut out);
    event.push(&NewPut { payload: &payload[1..], ..NewPut::default() }).unwrap();
    let before = event.bytes().len();
    let error = event.push(&NewPut { payload: &payload[..2_100_000], ..NewPut::default() }).unwrap_err();
    assert!(error.is_full());
    assert_eq!((event.bytes().len(), event.len()), (before, 1));
    event.push(&NewPut { payload: b"fits", ..NewPut::default() }).unwrap();
    assert_eq!(out[0], 0xEE);
    assert_eq!(puts(&out[1..]).len(), 2);
}

#[test]
fn a_message_that_does_not_fit_leaves_the_slice_unchanged() {
    for room in 0..HELLO.len() {
        let mut space = vec![0xAA; room];
        let mut event = PutBuilder::new(SliceBuffer::new(&mut space));
        let error = event.push(&NewPut { payload: b"hello", ..NewPut::default() }).unwrap_err();
        assert_eq!(error.reason().name(), "buffer_too_small");
        assert_eq!(event.bytes(), b"");
        assert_eq!(space, vec![0xAA; room]);
    }
}

#[test]
fn an_implicit_payload_has_no_application_data() {
    let flags = PushFlags::IMPLICIT_PAYLOAD;
    let bytes = push(&NewPush { flags, ..NewPush::default() }).unwrap();
    // The official library writes a word of padding, which receivers must not read.
    assert_eq!(bytes[40..], [4; 4]);
    let message = pushes(&bytes)[0];
    assert!(message.is_implicit() && message.app_data().is_empty());
    let error = push(&NewPush { flags, payload: b"x", ..NewPush::default() }).unwrap_err();
    assert_eq!((error.reason().name(), error.field()), ("bad_value", "payload"));
    // The flag describes the properties that the receiver already has.
    let flags = flags | PushFlags::MESSAGE_PROPERTIES;
    let bytes = push(&NewPush { flags, schema_id: SchemaId(4), ..NewPush::default() }).unwrap();
    assert_eq!((pushes(&bytes)[0].flags(), pushes(&bytes)[0].schema_id()), (flags, SchemaId(4)));
}

mod compressed {
    use super::*;
    use crate::compression::Inflater;
    use crate::{AppData, PropertyStyle};

    #[test]
    fn reads_both_styles_compressed_or_not() {
        let payload = vec![b'p'; 2048];
        let properties = [NewProperty::new("k", PropertyValue::Int64(-1))];
        let mut deflater = Deflater::default();
        let mut inflater = Inflater::new();
        for schema_id in [SchemaId(0), SchemaId::NO_SCHEMA] {
            for compress in [false, true] {
                let message =
                    NewPut { schema_id, properties: &properties, payload: &payload, ..NewPut::default() };
                let mut out = vec![];
                let mut event = PutBuilder::new(&mut out);
                if compress {
                    event.push_compressed(&message, &mut deflater).unwrap();
                } else {
                    event.push(&message).unwrap();
                }
                assert_eq!(out.len() < 200, compress);
                let read = puts(&out)[0];
                assert_eq!(read.crc_scope(), CrcScope::Unpadded);
                let contents = read.contents(&mut inflater, 1 << 20).unwrap();
                assert_eq!(contents.payload, payload);
                assert_eq!(contents.properties.unwrap().get("k"), Some(PropertyValue::Int64(-1)));
                // Only old style properties are compressed.
                let readable = read.app().unwrap().properties().is_some();
                assert_eq!(readable, !(compress && read.property_style() == PropertyStyle::Old));
            }
        }
    }

    #[test]
    fn does_not_compress_less_than_1024_bytes() {
        let mut deflater = Deflater::default();
        let mut out = vec![];
        let mut event = PutBuilder::new(&mut out);
        event.push_compressed(&NewPut { payload: &[7; 1023], ..NewPut::default() }, &mut deflater).unwrap();
        event.push_compressed(&NewPut { payload: &[7; 1024], ..NewPut::default() }, &mut deflater).unwrap();
        let compressed: Vec<_> = puts(&out).iter().map(|m| m.compression().name().unwrap()).collect();
        assert_eq!(compressed, ["NONE", "ZLIB"]);
    }

    #[test]
    fn corrupt_compressed_data_affects_its_own_message_only() {
        let mut out = vec![];
        let mut event = PutBuilder::new(&mut out);
        let long = [7; 2000];
        let message = NewPut { payload: &long, ..NewPut::default() };
        event.push_compressed(&message, &mut Deflater::default()).unwrap();
        event.push(&NewPut { payload: b"next", ..NewPut::default() }).unwrap();
        out[46] ^= 0x5A;
        let messages = puts(&out);
        let mut inflater = Inflater::new();
        let error = messages[0].contents(&mut inflater, 1 << 20).unwrap_err();
        assert_eq!(error.reason().name(), "inflate");
        assert!(matches!(messages[0].app(), Ok(AppData::Zlib { .. })));
        assert_eq!(messages[1].contents(&mut inflater, 1 << 20).unwrap().payload, b"next");
    }

    #[test]
    fn an_error_in_inflated_properties_has_the_offset_of_the_compressed_data() {
        // The number of properties is 0.
        let mut payload = vec![0x1B, 0, 0, 4, 0, 0];
        payload.resize(2048, b'p');
        let mut event = PushBuilder::new(Vec::new());
        let push = NewPush { payload: &payload, ..NewPush::default() };
        event.push_compressed(&push, &mut Deflater::default()).unwrap();
        let mut bytes = event.into_buffer();
        // MESSAGE_PROPERTIES.
        bytes[8] |= 0x20;
        let message = pushes(&bytes)[0];
        let error = message.contents(&mut Inflater::new(), 1 << 20).unwrap_err();
        assert_eq!((error.field(), error.offset()), ("numProperties", message.app_data_range().start));
    }
}

#[test]
fn errors_name_the_missing_field() {
    let mut event = PutBuilder::new(Vec::new());
    let empty = event.push(&NewPut::default()).unwrap_err();
    assert_eq!(std::format!("{empty}"), "bmq Message.payload: the payload must not be empty");
    let no_id = NewPut { flags: PutFlags::ACK_REQUESTED, payload: b"p", ..NewPut::default() };
    let text = std::format!("{}", event.push(&no_id).unwrap_err());
    assert_eq!(text, "bmq PutHeader.guid: a message with ACK_REQUESTED needs a GUID or a correlation id");
}
