//! A law: each length and count keeps its high bits, as far as 64 MiB can set them.
//!
//! Builders write only the shortest headers, so the tests of their sizes lengthen a built one.

use std::sync::{Mutex, MutexGuard, PoisonError};

use bmq_codec::build::{RecoveryBuilder, StorageBuilder, cluster_state_event, control_event};
use bmq_codec::interbroker::*;
use bmq_codec::properties::limits::{MAX_NAME, MAX_PROPERTIES, MAX_VALUE};
use bmq_codec::schema::{AdminCommand, ClusterMessage, ControlMessage, StopRequest, Text};
use bmq_codec::*;

/// Lengths that leave room for the headers. The first sets only the highest bit, and the second nearly all.
const LONG: [usize; 2] = [32 << 20, (64 << 20) - 256];

/// Lets one test at a time use its memory.
fn alone() -> MutexGuard<'static, ()> {
    static MEMORY: Mutex<()> = Mutex::new(());
    MEMORY.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Returns text in which a shifted part differs.
fn text(len: usize) -> Vec<u8> {
    let mut text = b"abcdefg".repeat(len.div_ceil(7));
    text.truncate(len);
    text
}

fn body(bytes: &[u8]) -> Body<'_> {
    let Ok(Split::Frame { frame, rest: [] }) = split_frame(bytes, &limits::client()) else {
        panic!("not one event")
    };
    frame.decode().unwrap().body_with(Strictness::Lenient).unwrap()
}

fn only<T>(mut items: impl Iterator<Item = Result<T, DecodeError>>) -> T {
    let first = items.next().unwrap().unwrap();
    assert!(items.next().is_none());
    first
}

fn push_event(message: &NewPush<'_>) -> Vec<u8> {
    let mut event = PushBuilder::new(Vec::new());
    event.push(message).unwrap();
    event.into_buffer()
}

fn push(bytes: &[u8]) -> PushMessage<'_> {
    let Body::Push(messages) = body(bytes) else { panic!("not a PUSH") };
    only(messages)
}

fn put_event(message: &NewPut<'_>) -> Vec<u8> {
    let mut event = PutBuilder::new(Vec::new());
    event.push(message).unwrap();
    event.into_buffer()
}

fn put(bytes: &[u8]) -> PutMessage<'_> {
    let Body::Put(messages) = body(bytes) else { panic!("not a PUT") };
    only(messages)
}

/// Adds a number to the word at an offset.
fn add(bytes: &mut [u8], offset: usize, number: usize) {
    let word = bytes[offset..].first_chunk_mut().unwrap();
    *word = (u32::from_be_bytes(*word) + number as u32).to_be_bytes();
}

/// Inserts words of zeros into an event, and adds their number to the fields that count them. A field is given by the offset of
/// its word, and by the number of bits after it.
fn lengthen(mut event: Vec<u8>, at: usize, words: usize, fields: &[(usize, u32)]) -> Vec<u8> {
    event.splice(at..at, vec![0; 4 * words]);
    add(&mut event, 0, 4 * words);
    for (offset, shift) in fields {
        add(&mut event, *offset, words << shift);
    }
    event
}

#[test]
fn the_lengths_of_events_and_messages() {
    let _alone = alone();
    for payload in LONG.map(text) {
        let bytes = push_event(&NewPush { payload: &payload, ..NewPush::default() });
        assert!(push(&bytes).plain_payload().unwrap() == payload);
        let bytes = put_event(&NewPut { payload: &payload, ..NewPut::default() });
        assert!(put(&bytes).plain_payload().unwrap() == payload);
    }
}

/// Checks properties in both styles: the old one stores the lengths of values, and the new one their offsets.
fn assert_properties_round_trip(properties: &[NewProperty<'_>]) {
    for schema_id in [SchemaId(0), SchemaId(1)] {
        let bytes = push_event(&NewPush { schema_id, properties, payload: b"end", ..NewPush::default() });
        let message = push(&bytes);
        let read = message.app().unwrap().properties().unwrap();
        assert_eq!(read.len(), properties.len());
        assert!(read.iter().map(NewProperty::from).eq(properties.iter().copied()));
        assert_eq!(message.plain_payload().unwrap(), b"end");
    }
}

#[test]
fn the_lengths_of_properties_and_their_values() {
    let _alone = alone();
    for value in [LONG[0], MAX_VALUE].map(text) {
        let long = NewProperty::new("long", PropertyValue::Binary(&value));
        assert_properties_round_trip(&[long, NewProperty::new("next", PropertyValue::Int32(7))]);
    }
}

/// The reader recognises this dialect by adding up the lengths.
#[test]
fn the_lengths_of_properties_from_the_node_sdk() {
    let _alone = alone();
    let value = text(LONG[0]);
    let properties = [
        NewProperty::new("long", PropertyValue::Binary(&value)),
        NewProperty::new("next", PropertyValue::Int32(7)),
    ];
    let mut event = PutBuilder::new(Vec::new());
    event.set_dialect(Dialect::NodeSdk);
    event
        .push(&NewPut {
            schema_id: SchemaId(1),
            properties: &properties,
            payload: b"end",
            ..NewPut::default()
        })
        .unwrap();
    let mut inflater = compression::Inflater::new();
    let contents = put(event.bytes()).contents(&mut inflater, 0).unwrap();
    assert!(contents.properties.unwrap().iter().map(NewProperty::from).eq(properties));
    assert_eq!(contents.payload, b"end");
}

#[test]
fn the_number_of_properties_and_the_lengths_of_their_names() {
    for (count, name_len) in [(128, 2048), (MAX_PROPERTIES, MAX_NAME)] {
        let names: Vec<_> = (0..count).map(|index| format!("{index:0name_len$}")).collect();
        let properties: Vec<_> =
            names.iter().map(|name| NewProperty::new(name, PropertyValue::Bool(true))).collect();
        assert_properties_round_trip(&properties);
    }
}

#[test]
fn the_length_of_an_option() {
    for count in [1 << 19, (1 << 20) - 1] {
        let infos: Vec<_> = (0..count).map(|id| SubQueueInfo { id, rda: Rda::UNLIMITED }).collect();
        let options = [MessageOption::SubQueueInfos(SubQueueInfos::Items(&infos))];
        let bytes = push_event(&NewPush { options: &options, payload: b"end", ..NewPush::default() });
        assert!(only(push(&bytes).options()).value().unwrap() == options[0]);
    }
}

#[test]
fn the_length_of_all_options() {
    const OPTION_WORDS: usize = (1 << 21) - 1;
    let _alone = alone();
    // Only options of types that are not assigned can fill the area.
    let plain = push_event(&NewPush { payload: b"end", ..NewPush::default() });
    let mut bytes = plain[..40].to_vec();
    for kind in 4..12 {
        bytes.extend(((kind << 26 | OPTION_WORDS) as u32).to_be_bytes());
        bytes.append(&mut text(4 * OPTION_WORDS - 4));
    }
    bytes.extend(&plain[40..]);
    for (offset, shift) in [(0, 2), (8, 0), (12, 8)] {
        add(&mut bytes, offset, (8 * OPTION_WORDS) << shift);
    }
    let options: Vec<_> = push(&bytes).options().map(|option| option.unwrap().value().unwrap()).collect();
    assert_eq!(options.len(), 8);
    assert!(push_event(&NewPush { options: &options, payload: b"end", ..NewPush::default() }) == bytes);
    let bytes = put_event(&NewPut { options: &options, payload: b"end", ..NewPut::default() });
    assert_eq!((put(&bytes).options().count(), put(&bytes).plain_payload().unwrap()), (8, &b"end"[..]));
}

#[test]
fn the_lengths_in_control_messages() {
    let _alone = alone();
    // BER gives each of these lengths one more byte.
    let lengths = [0x80, 0xFF, 0x8000, 0xFFFF, 0x80_0000, 0xFF_FFFF].into_iter().chain(LONG);
    // JSON has no lengths of its own.
    for (encoding, len) in lengths.map(|len| (EncodingType::BER, len)).chain([(EncodingType::JSON, 0x1_FFFF)])
    {
        let command = text(len);
        let message = ControlMessage::new(1, AdminCommand { command: Text::from_bytes(&command) });
        let mut bytes = Vec::new();
        control_event(&mut bytes, encoding, &message).unwrap();
        let Body::Control(event) = body(&bytes) else { panic!("not a control event") };
        assert!(event.control(&mut Vec::new()).unwrap() == message, "{len}");
    }
}

fn storage_event(payload: &[u8]) -> Vec<u8> {
    let mut event = StorageBuilder::new(Vec::new());
    let message = NewStorage {
        flags: StorageFlags(0),
        message_type: StorageMessageType::QLIST,
        partition_id: 1,
        journal_offset_words: u32::MAX,
        payload,
    };
    event.push(&message).unwrap();
    event.into_buffer()
}

fn storage(bytes: &[u8]) -> StorageMessage<'_> {
    let Body::Storage(messages) = body(bytes) else { panic!("not a STORAGE event") };
    only(messages)
}

fn recovery_event(chunk: &[u8]) -> Vec<u8> {
    let mut event = RecoveryBuilder::new(Vec::new());
    let message = NewRecovery {
        is_final_chunk: true,
        chunk_type: RecoveryFileChunkType::DATA,
        partition_id: 1,
        chunk_sequence_number: u32::MAX,
        md5: None,
        chunk,
    };
    event.push(&message).unwrap();
    event.into_buffer()
}

fn recovery(bytes: &[u8]) -> RecoveryMessage<'_> {
    let Body::Recovery(messages) = body(bytes) else { panic!("not a RECOVERY event") };
    only(messages)
}

fn ledger_event(message: ClusterMessage<'_>) -> Vec<u8> {
    let record_type = ClusterStateRecordType::UPDATE;
    let record =
        NewClusterStateRecord { record_type, elector_term: 1, sequence_number: 2, timestamp: 3, message };
    let mut bytes = Vec::new();
    cluster_state_event(&mut bytes, &record).unwrap();
    bytes
}

fn ledger(bytes: &[u8]) -> ClusterMessage<'_> {
    let Body::ClusterState(record) = body(bytes) else { panic!("not a CLUSTER_STATE event") };
    record.message(&mut |finding| panic!("{finding}")).unwrap()
}

fn stop(name: &[u8]) -> ClusterMessage<'_> {
    StopRequest { cluster_name: Text::from_bytes(name), version: 2 }.into()
}

#[test]
fn the_lengths_of_messages_between_brokers() {
    let _alone = alone();
    for payload in LONG.map(text) {
        let bytes = storage_event(&payload);
        assert!(storage(&bytes).payload() == payload && storage(&bytes).journal_offset_words() == u32::MAX);
        let bytes = recovery_event(&payload);
        assert!(recovery(&bytes).chunk() == payload && recovery(&bytes).chunk_sequence_number() == u32::MAX);
        assert!(ledger(&ledger_event(stop(&payload))) == stop(&payload));
    }
}

#[test]
fn the_lengths_in_a_journal_record() {
    let uri = text(4 * 0xFFFF - 1);
    // A QUEUE_OP record, and the description of its queue with a header of 255 words.
    let mut payload = vec![0; 60 + 4 * 255];
    payload[0] = 0x40;
    payload[56..65].copy_from_slice(b"*rEc\xFF\xFF\0\0\xFF");
    payload.extend(&uri);
    payload.push(1);
    let bytes = storage_event(&payload);
    let entry = storage(&bytes).journal_record().unwrap().entry;
    assert!(matches!(entry, JournalEntry::QueueOp { uri: Some(read), .. } if read.as_bytes() == uri));
}

#[test]
fn the_sizes_of_headers() {
    let event = push_event(&NewPush { payload: b"end", ..NewPush::default() });
    assert_eq!(push(&lengthen(event.clone(), 8, 255 - 2, &[(4, 16)])).plain_payload().unwrap(), b"end");
    assert_eq!(push(&lengthen(event, 40, 31 - 8, &[(8, 0), (12, 0)])).plain_payload().unwrap(), b"end");
    let event = put_event(&NewPut { payload: b"end", ..NewPut::default() });
    assert_eq!(put(&lengthen(event, 44, 31 - 9, &[(8, 0), (12, 0)])).plain_payload().unwrap(), b"end");

    let event = lengthen(storage_event(b"last"), 20, 15 - 3, &[(8, 0), (12, 24)]);
    assert_eq!(storage(&event).payload(), b"last");
    let event = lengthen(recovery_event(b"last"), 36, 15 - 7, &[(8, 0), (12, 20)]);
    assert_eq!(recovery(&event).chunk(), b"last");
    let event = lengthen(ledger_event(stop(b"name")), 40, 15 - 8, &[(8, 28)]);
    assert_eq!(ledger(&event), stop(b"name"));

    // The headers of the area and of its one property have 14 bytes each.
    let mut area = [0; 32];
    area[..6].copy_from_slice(&[0x3F, 0, 0, 8, 0, 1]);
    area[14..20].copy_from_slice(&[PropertyType::STRING.0 << 2, 0, 0, 1, 0, 1]);
    area[28..].copy_from_slice(b"ab\x02\x02");
    let properties = Properties::decode(&area, 0, PropertyStyle::Old).unwrap();
    assert_eq!(properties.get("a"), Some(PropertyValue::String(b"b")));
}

#[test]
fn the_sizes_of_items() {
    let items =
        [1, 2].map(|queue_id| ConfirmMessage { queue_id, guid: MessageGuid([7; 16]), sub_queue_id: 3 });
    let mut event = ConfirmBuilder::new(Vec::new());
    items.iter().for_each(|item| event.push(item).unwrap());
    let event = lengthen(event.into_buffer(), 60, 15 - 6, &[]);
    let event = lengthen(event, 36, 15 - 6, &[(8, 24)]);
    let event = lengthen(event, 12, 15 - 1, &[(8, 28)]);
    let Body::Confirm(read) = body(&event) else { panic!("not a CONFIRM") };
    assert_eq!(read.iter().collect::<Vec<_>>(), items);

    let infos = [1, 2].map(|id| SubQueueInfo { id, rda: Rda(5) });
    let options = [MessageOption::SubQueueInfos(SubQueueInfos::Items(&infos))];
    let event = push_event(&NewPush { options: &options, payload: b"end", ..NewPush::default() });
    let event = lengthen(event, 60, 15 - 2, &[(8, 0), (12, 8), (40, 0)]);
    let event = lengthen(event, 52, 15 - 2, &[(8, 0), (12, 8), (40, 0), (40, 21)]);
    assert_eq!(only(push(&event).options()).value().unwrap(), options[0]);
}
