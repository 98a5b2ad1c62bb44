//! BlazingMQ properties are read in the dialect that wrote them, also where lengths can pass for offsets.

use crate::library::lines_with;
use crate::program::run;
use bmq_codec::compression::Deflater;
use bmq_codec::{NewProperty, NewPush, NewPut, PropertyValue, PushBuilder, PutBuilder, SchemaId};
use codec_testkit::fixtures::{read_testdata, testdata};
use proptest::prelude::*;
use serde_json::{Value, json};
use wirescope::Dialect::{self, NodeSdk, Official};
use wirescope::protocol::Protocol;
use wirescope::{Encoder, Line, Options, Stream, Strictness};

type Texts = [(&'static str, &'static str); 2];

/// Properties whose lengths are valid offsets too, which give `MISREAD`.
const LENGTHS: Texts = [("note", ""), ("user", "alice")];
const MISREAD: Texts = [("note", "u"), ("sera", "lice")];
/// Properties whose offsets are valid lengths too.
const OFFSETS: Texts = [("id", "7"), ("to", "me")];
/// Properties that have only one reading in each dialect.
const CLEAR: Texts = [("id", "7"), ("name", "bob")];

fn properties(texts: Texts) -> [NewProperty<'static>; 2] {
    texts.map(|(name, value)| NewProperty::new(name, PropertyValue::String(value.as_bytes())))
}

fn put_event(messages: &[(Dialect, Texts)]) -> Vec<u8> {
    let mut event = PutBuilder::new(Vec::new());
    for &(dialect, texts) in messages {
        event.set_dialect(dialect);
        event
            .push(&NewPut { properties: &properties(texts), payload: b"hello", ..NewPut::default() })
            .unwrap();
    }
    event.into_buffer()
}

fn options(strictness: Strictness, dialect: Option<Dialect>) -> Options {
    let mut options = Options::default();
    options.strictness = strictness;
    options.dialect = dialect;
    // The line of a malformed event needs its bytes to be encoded.
    options.show_secrets = true;
    options
}

/// Decodes an event, and checks that its line encodes to the same bytes.
fn line(event: &[u8], options: &Options) -> Line {
    let mut lines = Vec::new();
    Stream::new(Protocol::Bmq, options).feed(event, &mut |line| lines.push(line));
    let line = lines.pop().unwrap();
    assert_eq!(Encoder::new().encode(&line.json).unwrap(), event);
    line
}

/// Returns the names and values of all properties in turn, as JSON texts.
fn decoded(line: &Line) -> Vec<String> {
    let messages = line.json["message"]["messages"].as_array().unwrap();
    let properties = messages.iter().flat_map(|message| message["properties"].as_array().unwrap());
    properties.flat_map(|property| [&property["name"], &property["value"]]).map(Value::to_string).collect()
}

/// Returns the same from the fields of `explain`.
fn explained(line: &Line, options: &Options) -> Vec<String> {
    let (spans, error) = line.spans(options);
    assert_eq!(error, None);
    spans.into_iter().filter(|span| matches!(&*span.name, "name" | "value")).map(|span| span.value).collect()
}

fn quoted(messages: &[Texts]) -> Vec<String> {
    let texts = messages.iter().flatten().flat_map(|&(name, value)| [name, value]);
    texts.map(|text| json!(text).to_string()).collect()
}

/// Checks the properties that `decode` and `explain` show.
#[track_caller]
fn assert_shown(event: &[u8], options: &Options, expected: &[Texts]) {
    let line = line(event, options);
    assert_eq!(decoded(&line), quoted(expected), "decode");
    assert_eq!(explained(&line, options), quoted(expected), "explain");
}

/// Short names and values, because their lengths most often pass for offsets.
fn any_properties() -> impl Strategy<Value = Vec<(String, Value)>> {
    let value = prop_oneof![
        2 => Just(json!("")),
        3 => "[a-z]{1,6}".prop_map(Value::from),
        1 => any::<i32>().prop_map(Value::from),
    ];
    prop::collection::btree_map("[a-z]{1,3}", value, 1..5).prop_map(Vec::from_iter).prop_shuffle()
}

proptest! {
    #[test]
    fn decode_and_explain_return_the_properties_of_a_put(written in any_properties()) {
        let properties = written.iter().map(|(name, value)| match value.as_str() {
            Some(text) => NewProperty::new(name, PropertyValue::String(text.as_bytes())),
            None => NewProperty::new(name, PropertyValue::Int32(value.as_i64().unwrap().try_into().unwrap())),
        });
        let properties: Vec<_> = properties.collect();
        let expected = written.iter().flat_map(|(name, value)| [json!(name).to_string(), value.to_string()]);
        let expected: Vec<_> = expected.collect();
        let mut deflater = Deflater::default();
        // The builder compresses only the longer payload.
        for (dialect, len) in [(Official, 5), (Official, 1024), (NodeSdk, 5), (NodeSdk, 1024)] {
            let mut event = PutBuilder::new(Vec::new());
            event.set_dialect(dialect);
            let put = NewPut { properties: &properties, payload: &vec![b'p'; len], ..NewPut::default() };
            event.push_compressed(&put, &mut deflater).unwrap();
            for given in [None, Some(dialect)] {
                let options = options(Strictness::Lenient, given);
                let line = line(event.bytes(), &options);
                let is_compressed = line.json["message"]["messages"][0]["compression"] == "ZLIB";
                prop_assert_eq!(is_compressed, len == 1024);
                prop_assert_eq!(&decoded(&line), &expected);
                // Compressed properties have no bytes of their own.
                let fields = if dialect == NodeSdk && is_compressed { &[] } else { &expected[..] };
                prop_assert_eq!(explained(&line, &options), fields);
            }
        }
    }
}

#[test]
fn the_commands_show_what_the_real_sdk_wrote() {
    let stream = read_testdata("released/node-sdk.bin");
    let selected = run(&["decode", "--json", "--where", "properties.name = user", "-"], &stream);
    assert_eq!(selected.lines().len(), 1, "{}", selected.err);
    let explained = run(&["explain", "-"], &stream);
    assert!(explained.text().contains(r#"name "user""#), "{}", explained.text());
}

#[test]
fn findings_in_inflated_data_have_the_offset_of_the_compressed_data() {
    // A BOOL of 2, and padding bytes that differ.
    let mut payload = vec![0x1B, 0, 0, 4, 0, 1, 0x04, 0, 0, 1, 0, 1, b'k', 2, 3, 2];
    payload.resize(2048, b'p');
    let mut event = PushBuilder::new(Vec::new());
    let push = NewPush { payload: &payload, ..NewPush::default() };
    event.push_compressed(&push, &mut Deflater::default()).unwrap();
    let mut bytes = event.into_buffer();
    // MESSAGE_PROPERTIES.
    bytes[8] |= 0x20;
    let line = line(&bytes, &Options::default());
    let found =
        line.json["findings"].as_array().unwrap().iter().map(|one| json!([one["reason"], one["offset"]]));
    assert_eq!(found.collect::<Value>(), json!([["padding", 40], ["bad_bool", 40]]));
}

/// Writes a PUT in a dialect, optionally with the CRC of the other one, and returns the dialect that is found.
fn found_dialect(put: &NewPut<'_>, written_in: Dialect, other_crc: bool) -> Value {
    let mut event = PutBuilder::new(Vec::new());
    event.set_dialect(written_in);
    event.push(put).unwrap();
    let mut bytes = event.into_buffer();
    if other_crc {
        let end = bytes.len() - usize::from(bytes[bytes.len() - 1]);
        let crc = bmq_codec::crc32c(&bytes[44..end]);
        bytes[36..40].copy_from_slice(&crc.to_be_bytes());
    }
    line(&bytes, &Options::default()).json["message"]["messages"][0]["dialect"].clone()
}

#[test]
fn the_layout_of_properties_is_stronger_evidence_than_the_crc() {
    let properties = properties(CLEAR);
    let put = NewPut { properties: &properties, payload: b"hello", ..NewPut::default() };
    assert_eq!(found_dialect(&put, NodeSdk, true), "node-sdk");
    // Without properties, and in the old style, the dialects differ only in the CRC.
    for put in [put, NewPut { properties: &[], ..put }, NewPut { schema_id: SchemaId(0), ..put }] {
        assert_eq!(found_dialect(&put, NodeSdk, false), "node-sdk");
        assert_eq!(found_dialect(&put, Official, false), "official");
    }
}

#[test]
fn a_message_of_the_sdk_does_not_change_an_official_one_in_its_event() {
    let options = Options::default();
    assert_shown(&put_event(&[(NodeSdk, CLEAR), (Official, OFFSETS)]), &options, &[CLEAR, OFFSETS]);
    assert_shown(&put_event(&[(NodeSdk, LENGTHS), (Official, CLEAR)]), &options, &[LENGTHS, CLEAR]);
    // If both are ambiguous, `explain` keeps the official reading.
    let line = line(&put_event(&[(NodeSdk, LENGTHS), (Official, OFFSETS)]), &options);
    assert_eq!(decoded(&line), quoted(&[LENGTHS, OFFSETS]));
    assert_eq!(explained(&line, &options), quoted(&[MISREAD, OFFSETS]));
}

#[test]
fn strict_keeps_the_official_reading_unless_the_dialect_is_given() {
    let event = put_event(&[(NodeSdk, LENGTHS)]);
    assert_shown(&event, &options(Strictness::Official, None), &[MISREAD]);
    assert_shown(&event, &options(Strictness::Official, Some(NodeSdk)), &[LENGTHS]);
    assert_shown(&event, &options(Strictness::Lenient, Some(Official)), &[MISREAD]);
    let strict = options(Strictness::Official, None);
    assert!(line(&put_event(&[(NodeSdk, CLEAR)]), &strict).spans(&strict).1.is_some());
}

#[test]
fn a_push_keeps_the_official_reading_unless_the_dialect_is_given() {
    let mut event = PushBuilder::new(Vec::new());
    event.set_dialect(NodeSdk);
    event
        .push(&NewPush { properties: &properties(LENGTHS), payload: b"hello", ..NewPush::default() })
        .unwrap();
    assert_shown(event.bytes(), &Options::default(), &[MISREAD]);
    assert_shown(event.bytes(), &options(Strictness::Lenient, Some(NodeSdk)), &[LENGTHS]);
}

#[test]
fn every_capture_of_the_broker_encodes_to_the_same_bytes_in_a_forced_dialect() {
    let files = std::fs::read_dir(testdata().join("bmq/broker")).unwrap().map(|entry| entry.unwrap().path());
    let captures: Vec<_> = files.filter(|path| path.extension() == Some("pcap".as_ref())).collect();
    assert!(!captures.is_empty());
    for path in captures {
        let capture = std::fs::read(&path).unwrap();
        for dialect in [Official, NodeSdk] {
            for strictness in [Options::default().strictness, Strictness::Official] {
                let lines = lines_with(&capture, &options(strictness, Some(dialect)));
                assert!(!lines.is_empty(), "{path:?}");
                for line in lines {
                    // Convert the line to text, as between two programs.
                    let text = serde_json::to_string(&line.json).unwrap();
                    let encoded = Encoder::new().encode(&serde_json::from_str(&text).unwrap());
                    assert!(encoded == Ok(line.bytes), "{path:?}, {dialect:?}: {text}");
                }
            }
        }
    }
}
