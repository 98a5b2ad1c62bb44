//! Reads all parts of an event in every possible way.

use super::super::spans::{Fields, Spans};
use super::super::{change, change_json, hides, points_at_the_fault, show, show_error};
use super::decoded;
use crate::alloc_count;
use bmq_codec::compression::Inflater;
use bmq_codec::interbroker::{ClusterStateRecord, JournalRecordType, Record, Records};
use bmq_codec::{
    AppData, Body, CrcScope, DecodeError, Dialect, EncodingType, Event, Item, Items, Kind, Message,
    MessageGuid, Messages, Properties, PropertyStyle, QueueUri, SchemaEvent, Strictness,
};
use codec_common::inspect::Value;
use std::cell::RefCell;

/// The maximum size of decompressed data.
const INFLATE_LIMIT: usize = 1 << 20;
/// The maximum number of messages that are decompressed in an event. Without it, a small input could take a
/// gibibyte.
const INFLATED_MESSAGES: usize = 8;
/// The memory that an inflater needs in addition to its output, for its window and tables.
const INFLATER_STATE: usize = 64 << 10;

const STRICTNESSES: [Strictness; 2] = [Strictness::Official, Strictness::Lenient];
const DIALECTS: [Dialect; 2] = [Dialect::Official, Dialect::NodeSdk];

thread_local! {
    static INFLATERS: RefCell<[Inflater; 2]> = RefCell::new([Inflater::new(), Inflater::new()]);
}

/// Checks an error whose offset must be inside `len` bytes.
pub(super) fn fault(error: &DecodeError, len: usize) {
    show_error(error);
    assert!(error.offset() <= len, "{error}: outside of {len} bytes");
    assert!(!error.reason().name().is_empty());
}

/// Checks one event.
pub(super) fn event(bytes: &[u8]) {
    alloc_count::none("decoding", || STRICTNESSES.iter().for_each(|strictness| walk(bytes, *strictness)));
    hides_bytes(bytes);
    INFLATERS.with_borrow_mut(|inflaters| {
        let limit = 2 * bytes.len() + inflaters.len() * (INFLATE_LIMIT + INFLATER_STATE);
        alloc_count::at_most("inflating", limit, || inflate(bytes, inflaters));
    });
}

/// Checks that `Debug` shows neither payloads, nor values of properties, nor secrets.
fn hides_bytes(bytes: &[u8]) {
    let mut fields = Fields::new(|at, value| match value {
        Value::Bytes(_) => ["payload", "chunk", "value"].contains(&at.field),
        Value::Text(_) => (at.message, at.field) == ("MessageProperty", "value"),
        value => matches!(value, Value::Secret(_)),
    });
    let Some(event) = decoded(bytes) else { return };
    if event.inspect(Strictness::Official, &mut fields).is_err() {
        return;
    }
    let mut other = bytes.to_vec();
    for (span, len) in fields.hidden {
        match &mut other[span] {
            text @ [b'"', .., b'"'] => change_json(text),
            value => {
                let start = value.len() - len;
                change(&mut value[start..]);
            }
        }
    }
    let is_clear = match event.body() {
        Ok(Body::Put(messages)) => messages.flatten().all(|message| {
            let crc = bmq_codec::crc32c(&other[message.app_data_range()]);
            other[message.offset() + 28..][..4].copy_from_slice(&crc.to_be_bytes());
            // A wrong checksum is shown together with the right one, which depends on the payload.
            message.crc_scope() == CrcScope::Unpadded && is_same_in_both(&message)
        }),
        Ok(Body::Push(messages)) => messages.flatten().all(|message| is_same_in_both(&message)),
        // A journal record and the URI after it describe the queue. They are shown, unlike the data of a message.
        Ok(Body::Storage(messages) | Body::PartitionSync(messages)) => {
            for message in messages.flatten() {
                let Ok(record) = message.journal_record() else { continue };
                let is_queue = record.record_type == JournalRecordType::QUEUE_OP;
                let shown = if is_queue { message.payload() } else { &message.payload()[..60] };
                other[message.offset() + message.header_len()..][..shown.len()].copy_from_slice(shown);
            }
            true
        }
        // If the padding is invalid, its last byte is shown, which may be part of a value.
        Ok(Body::Control(schema) | Body::Elector(schema) | Body::Authentication(schema)) => {
            schema.padding_finding().is_none()
        }
        _ => true,
    };
    if is_clear {
        hides(bytes, &other, |bytes| walk(bytes, Strictness::Official));
    }
}

/// Returns true if both dialects find the same properties and payload.
fn is_same_in_both<K: Kind>(message: &Message<'_, K>) -> bool {
    message.app_bytes().split(Dialect::Official) == message.app_bytes().split(Dialect::NodeSdk)
}

/// Checks bytes without an event header: texts, and property areas.
pub(super) fn bare(data: &[u8]) {
    alloc_count::none("decoding", || {
        for style in [PropertyStyle::Old, PropertyStyle::New] {
            match Properties::decode(data, 0, style) {
                Ok(area) => properties(&area, 0..data.len()),
                Err(error) => fault(&error, data.len()),
            }
        }
        let Ok(text) = core::str::from_utf8(data) else { return };
        match text.parse::<MessageGuid>() {
            Ok(guid) => guid_fields(guid),
            Err(error) => show_error(&error),
        }
        match QueueUri::parse(text) {
            Ok(uri) => {
                show(&uri);
                assert!(text.contains(uri.domain()) && text.contains(uri.queue()), "{text}");
                show(&format_args!("{uri} {}", uri.canonical()));
            }
            Err(error) => {
                show_error(&error);
                assert!(error.offset() <= text.len(), "{error} of {text:?}");
            }
        }
    });
}

fn walk(bytes: &[u8], strictness: Strictness) {
    let Some(event) = decoded(bytes) else { return };
    show(&event);
    assert_eq!(event.bytes(), bytes);
    assert_eq!(
        event.header().to_bytes().as_ref().map(|bytes| &bytes[..]),
        Ok(&bytes[..8]),
        "the header encodes to its bytes"
    );
    assert_eq!(event.body_offset() + event.body_bytes().len(), bytes.len());
    match event.body_with(strictness) {
        Ok(body) => walk_body(&event, &body),
        Err(error) => points_at_the_fault(&error, bytes),
    }
    let mut spans = Spans::new(bytes.len());
    match converting(&event, || event.inspect(strictness, &mut spans)) {
        Ok(()) => spans.finish(),
        Err(error) => points_at_the_fault(&error, bytes),
    }
}

/// Runs `work`. It may allocate only to convert a control message from JSON, in proportion to the length of
/// the message.
fn converting<R>(event: &Event<'_>, work: impl FnOnce() -> R) -> R {
    let is_json = event.header().encoding() == EncodingType::JSON;
    let limit = if is_json { 8 * event.bytes().len() + 1024 } else { 0 };
    alloc_count::uncounted(|| alloc_count::at_most("decoding", limit, work))
}

fn walk_body(event: &Event<'_>, body: &Body<'_>) {
    show(body);
    match body {
        Body::Put(all) => messages(event, all, |message| {
            let scope = message.crc_scope();
            assert_eq!(message.crc_finding().is_none(), scope == CrcScope::Unpadded, "{scope:?}");
            show(&(message.correlation_id(), scope.name(), message.crc_finding()));
        }),
        Body::Push(all) => messages(event, all, |_| {}),
        Body::Ack(all) => items(event, all),
        Body::Confirm(all) => items(event, all),
        Body::Reject(all) => items(event, all),
        Body::Control(schema) | Body::Elector(schema) | Body::Authentication(schema) => {
            walk_schema(event, schema)
        }
        Body::HeartbeatReq | Body::HeartbeatRsp => {}
        Body::ClusterState(record) => cluster_state(event, record),
        Body::Storage(messages) | Body::PartitionSync(messages) => records(event, messages, |message| {
            assert_eq!(message.header_len() + message.payload().len(), message.bytes().len());
            show(&(message.flags(), message.message_type(), message.journal_offset_words()));
            show(&message.journal_record());
            (message.offset(), message.bytes().len())
        }),
        Body::Recovery(messages) => records(event, messages, |message| {
            assert_eq!(message.header_len() + message.chunk().len(), message.bytes().len());
            show(&(message.chunk_type(), message.md5(), message.is_final_chunk()));
            (message.offset(), message.bytes().len())
        }),
        Body::ReplicationReceipt(receipt) => {
            assert_eq!(event.body_bytes().len(), 16);
            show(receipt);
        }
        Body::Unknown(body) => assert_eq!(*body, event.body_bytes()),
        _ => panic!("unknown body: {body:?}"),
    }
}

fn walk_schema(event: &Event<'_>, schema: &SchemaEvent<'_>) {
    show(schema);
    assert_eq!(schema.body().len() + schema.padding().len(), event.body_bytes().len());
    assert_eq!(event.bytes()[schema.offset()..][..schema.body().len()], *schema.body());
    schema.padding_finding().iter().for_each(|error| fault(error, event.bytes().len()));
    let len = event.bytes().len();
    converting(event, || {
        let mut space = Vec::new();
        match schema.message(&mut space, &mut |finding| fault(&finding, len)) {
            Ok(message) => {
                show(&message);
                message.validate(&mut |finding| show(&finding));
            }
            Err(error) => fault(&error, len),
        }
    });
}

/// Checks that messages follow each other without a gap until the end or the first error.
fn records<'a, R: Record<'a>>(
    event: &Event<'a>,
    messages: &Records<'a, R>,
    look: impl Fn(&R) -> (usize, usize),
) {
    show(messages);
    let mut end = event.body_offset();
    for (step, message) in messages.clone().enumerate() {
        assert!(step <= event.bytes().len() / 4, "every step moves on");
        match message {
            Ok(message) => {
                show(&message);
                let (offset, len) = look(&message);
                assert_eq!(offset, end, "messages follow each other");
                end += len;
            }
            Err(error) => return fault(&error, event.bytes().len()),
        }
    }
    assert_eq!(end, event.bytes().len(), "messages fill the event");
}

fn cluster_state(event: &Event<'_>, record: &ClusterStateRecord<'_>) {
    show(record);
    assert_eq!(record.bytes(), event.body_bytes());
    assert_eq!(record.header_len() + record.padded_body().len() + 4, record.bytes().len());
    let len = event.bytes().len();
    let faults = [record.crc_finding(), record.padding_finding()];
    faults.iter().flatten().for_each(|error| fault(error, len));
    assert_eq!(record.body().len() + record.padding().len(), record.padded_body().len());
    match record.message(&mut |finding| fault(&finding, len)) {
        Ok(message) => {
            show(&message);
        }
        Err(error) => fault(&error, event.bytes().len()),
    }
}

fn items<T: Item>(event: &Event<'_>, items: &Items<'_, T>) {
    show(items);
    fault(&items.empty_event_finding(), event.bytes().len());
    assert_eq!(items.iter().len(), items.len());
    assert_eq!(items.iter().count(), items.len());
    assert_eq!(items.raw().map(<[u8]>::len).sum::<usize>() + items.offset(), event.bytes().len());
    assert_eq!(items.offset(), event.body_offset() + items.header_bytes().len());
    assert!(items.stride() * items.len() <= event.bytes().len());
}

fn messages<K: Kind>(event: &Event<'_>, all: &Messages<'_, K>, more: impl Fn(&Message<'_, K>)) {
    show(all);
    skipping(event, all.clone());
    let mut end = event.body_offset();
    for message in all.clone() {
        match message {
            Ok(message) => {
                assert_eq!(message.offset(), end, "messages follow each other");
                end += message.bytes().len();
                walk_message(event, &message);
                more(&message);
            }
            Err(error) => return fault(&error, event.bytes().len()),
        }
    }
    assert_eq!(end, event.bytes().len(), "messages fill the event");
}

/// Checks `skip_malformed` at each message: against the decoder if that accepts the message, and always against the
/// diagram of the header.
fn skipping<K: Kind>(event: &Event<'_>, mut messages: Messages<'_, K>) {
    while !messages.rest().is_empty() {
        let bytes = messages.rest();
        let mut decoder = messages.clone();
        let ids = messages.skip_malformed();
        if let Some(Ok(message)) = decoder.next() {
            assert_eq!(
                message.offset() + bytes.len(),
                event.bytes().len(),
                "the offset after a skipped message"
            );
            assert_eq!(messages.rest(), decoder.rest(), "skipping and decoding end at different bytes");
            assert!(
                ids.is_none_or(|ids| ids == (message.queue_id(), message.guid())),
                "the ids of another message"
            );
        }
        let word =
            |at: usize| bytes.get(at..at + 4).map_or(0, |word| u32::from_be_bytes(word.try_into().unwrap()));
        let len = 4 * (word(0) & 0x0FFF_FFFF) as usize;
        let header_len = 4 * (word(4) & 0x1F) as usize;
        let has_ids = (28..=bytes.len()).contains(&header_len);
        let expected = has_ids.then(|| (word(8), MessageGuid(bytes[12..28].try_into().unwrap())));
        assert_eq!(ids, expected, "the ids of a skipped message");
        let has_end = 8 <= header_len && header_len <= len && len <= bytes.len();
        assert_eq!(
            messages.rest(),
            if has_end { &bytes[len..] } else { &[] },
            "the bytes after a skipped message"
        );
    }
}

fn walk_message<K: Kind>(event: &Event<'_>, message: &Message<'_, K>) {
    let len = event.bytes().len();
    show(message);
    show(&(message.flags(), message.queue_id(), message.guid(), message.compression(), message.schema_id()));
    show(&(message.is_implicit(), message.property_style(), message.strictness()));
    show(&(message.schema_id().schema(), message.schema_id().is_recycled()));
    guid_fields(message.guid());
    assert_eq!(message.message_words() as usize * 4, message.bytes().len());
    let header = message.header_words() as usize * 4;
    let app_start = header + message.options_words() as usize * 4;
    let data = message.app_data_range();
    let end = message.offset() + message.bytes().len();
    assert_eq!(data.start, message.offset() + app_start);
    assert_eq!(data.end + message.padding().len(), end, "no byte is lost");
    message.framing_findings(&mut |error| fault(&error, len));
    walk_options(message, message.offset() + header..data.start);
    match message.plain_payload() {
        Ok(payload) => assert!(payload.len() <= data.len()),
        Err(error) => fault(&error, len),
    }
    let is_official = message.property_style() == message.schema_id().style();
    let dialect = if is_official { Dialect::Official } else { Dialect::NodeSdk };
    assert_eq!(message.app(), message.app_bytes().split(dialect));
    for dialect in DIALECTS {
        match message.app_bytes().split(dialect) {
            Ok(app) => walk_app(message, &app),
            Err(error) => fault(&error, len),
        }
    }
}

fn walk_app<K: Kind>(message: &Message<'_, K>, app: &AppData<'_>) {
    show(app);
    let data = message.app_data_range();
    assert!(super::payload_as_sent(app).len() <= data.len());
    match app {
        AppData::Plain { .. } => assert!(!app.is_compressed()),
        AppData::Zlib { deflated, offset, .. } | AppData::ZlibWithProperties { deflated, offset, .. } => {
            assert_eq!(offset + deflated.len(), data.end, "compressed data is at the end");
        }
        _ => panic!("unknown application data: {app:?}"),
    }
    if let Some(area) = app.properties() {
        assert_eq!(area.bytes().len() + super::payload_as_sent(app).len(), data.len(), "no byte is lost");
        properties(&area, data);
    }
}

fn properties(area: &Properties<'_>, place: core::ops::Range<usize>) {
    show(area);
    assert!(!area.is_empty() && area.iter().len() == area.len() && area.iter().count() == area.len());
    area.findings(&mut |error| fault(&error, place.end));
    let mut end = 0;
    for property in *area {
        show(&property);
        assert!(property.offset() >= end, "properties are in order");
        end = property.offset() + property.name().len() + property.raw().len();
        assert!(end <= area.offset() + area.bytes().len() && end <= place.end, "a property ends at {end}");
        assert_eq!(property.value().encoded_len(), property.raw().len());
        let named = property.value().property_type().name();
        assert!(named.is_some(), "a type without a name: {property:?}");
        assert_eq!(area.get(property.name()), Some(property.value()), "found by its name");
        assert_eq!(property.is_system(), !property.name().first().is_some_and(u8::is_ascii_alphanumeric));
    }
}

fn walk_options<K: Kind>(message: &Message<'_, K>, place: core::ops::Range<usize>) {
    let options = message.options();
    show(&options);
    assert_eq!(options.bytes().len(), place.len());
    let mut end = place.start;
    for option in options.clone() {
        let option = match option {
            Ok(option) => option,
            Err(error) => return fault(&error, place.end),
        };
        show(&option);
        assert_eq!(option.offset(), end, "options follow each other");
        end += option.bytes().len();
        assert_eq!(option.payload().len() + 4, option.bytes().len());
        option.padding_finding().iter().for_each(|error| fault(error, place.end));
        match option.value() {
            Ok(value) => show(&value),
            Err(error) => fault(&error, place.end),
        }
    }
    assert_eq!(end, place.end, "options fill their place");
    if let Err(error) = options.sub_queue_info() {
        fault(&error, place.end);
    }
}

fn guid_fields(guid: MessageGuid) {
    if guid.version() == 1 {
        let again = MessageGuid::from_fields(guid.counter(), guid.timer_tick(), guid.client_id());
        assert_eq!(again, Some(guid), "a GUID is made of its fields");
    }
}

/// Reads the contents of messages with both strictnesses, including decompression.
fn inflate(bytes: &[u8], inflaters: &mut [Inflater; 2]) {
    let Some(event) = decoded(bytes) else { return };
    let bodies = STRICTNESSES.map(|strictness| event.body_with(strictness));
    match bodies {
        [Ok(Body::Put(official)), Ok(Body::Put(lenient))] => {
            contents(official, lenient, bytes.len(), inflaters)
        }
        [Ok(Body::Push(official)), Ok(Body::Push(lenient))] => {
            contents(official, lenient, bytes.len(), inflaters);
        }
        [official, lenient] => assert!(official.is_err() || lenient.is_ok(), "lenient reading refuses less"),
    }
}

fn contents<K: Kind>(
    official: Messages<'_, K>,
    lenient: Messages<'_, K>,
    len: usize,
    inflaters: &mut [Inflater; 2],
) {
    let mut lenient = lenient;
    let mut inflated = 0;
    for strict in official {
        let loose = lenient.next();
        let Ok(strict) = strict else { break };
        let Some(Ok(loose)) = loose else { panic!("{strict:?}, but read leniently {loose:?}") };
        assert_eq!(strict, loose, "lenient reading gives the same message");
        inflated += usize::from(strict.compression().0 != 0);
        if inflated <= INFLATED_MESSAGES {
            read(&strict, &loose, len, inflaters);
        }
    }
    // Messages that only lenient reading accepts.
    for loose in lenient.take(INFLATED_MESSAGES) {
        let Ok(loose) = loose else { break };
        read_all(&loose, len, &mut inflaters[1]);
    }
}

fn read<K: Kind>(strict: &Message<'_, K>, loose: &Message<'_, K>, len: usize, inflaters: &mut [Inflater; 2]) {
    read_all(strict, len, &mut inflaters[0]);
    read_all(loose, len, &mut inflaters[1]);
    let [first, second] = inflaters;
    let [strict, loose] = [strict.contents(first, INFLATE_LIMIT), loose.contents(second, INFLATE_LIMIT)];
    assert_eq!(strict, loose, "lenient reading returns the same contents");
}

fn read_all<K: Kind>(message: &Message<'_, K>, len: usize, inflater: &mut Inflater) {
    for dialect in DIALECTS {
        match message.contents_in(dialect, inflater, INFLATE_LIMIT) {
            Ok(contents) => {
                show(&contents);
                assert!(contents.payload.len() <= len.max(INFLATE_LIMIT));
            }
            Err(error) => fault(&error, len),
        }
    }
}
