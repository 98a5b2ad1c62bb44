//! JSON and random messages.

use arbitrary::Unstructured;
use fila_codec::shape::{Shape, Style};
use fila_codec::{FrameEncoder, Layout, Message, Opcode, RequestId, deployed};
use proptest::prelude::*;

const QUEUE: &str = r#"{"name":"q","on_enqueue_script":null,"on_failure_script":"return","visibility_timeout_ms":0,"ordering":2,"ordering_key":[{"kind":0,"name":"tenant"}],"when_ordering_key_missing":0,"dedup_key":[],"dedup_window_ms":0,"script_failure":0,"park_dead_letter_after":0,"max_attempts":0,"backoff":66,"backoff_initial_ms":18446744073709551615,"backoff_max_ms":0,"delivery_durability":0,"reclaim_grace_ms":0}"#;
const ENQUEUE: &str = r#"{"messages":[{"queue":"q","headers":[["k","v"],["k","é\n"]],"payload":"00ff10","fairness_key":null,"weight":7,"delay_ms":null,"idempotency_key":null}]}"#;

fn read(opcode: Opcode, json: &str) -> Result<Vec<u8>, String> {
    let mut body = Vec::new();
    let mut json = serde_json::Deserializer::from_str(json);
    opcode.shape().read_json(&mut json, &mut body).map_err(|error| error.to_string())?;
    Ok(body)
}

fn show(opcode: Opcode, body: &[u8], style: Style) -> String {
    serde_json::to_string(&opcode.shape().json(body, style)).unwrap()
}

#[test]
fn json_becomes_the_same_json_again() {
    for (opcode, json) in
        [(Opcode::CREATE_QUEUE, QUEUE), (Opcode::ENQUEUE, ENQUEUE), (Opcode(0x42), "\"00ff\"")]
    {
        assert_eq!(show(opcode, &read(opcode, json).unwrap(), Style::default()), json);
    }
}

#[test]
fn a_message_serializes_as_json() {
    let body = read(Opcode::ENQUEUE, ENQUEUE).unwrap();
    let (message, _) = Message::decode(Opcode::ENQUEUE, &body).unwrap();
    assert_eq!(serde_json::to_string(&message).unwrap(), ENQUEUE);
}

#[test]
fn secrets_and_names_depend_on_the_style() {
    let json = r#"{"error_code":"Ok","key_id":"id","key":"s3cret","is_superadmin":true}"#;
    let body = read(Opcode::CREATE_API_KEY_RESULT, json).unwrap();
    let shown = |secrets, names| show(Opcode::CREATE_API_KEY_RESULT, &body, Style { secrets, names });
    assert_eq!(shown(true, true), json);
    assert_eq!(
        shown(false, false),
        r#"{"error_code":0,"key_id":"id","key":{"redacted":6},"is_superadmin":true}"#
    );
}

#[test]
fn members_can_have_any_order_and_optional_members_can_be_missing() {
    let json =
        r#"{"messages":[{"payload":"00FF10","weight":7,"headers":[["k","v"],["k","é\n"]],"queue":"q"}]}"#;
    assert_eq!(read(Opcode::ENQUEUE, json), read(Opcode::ENQUEUE, ENQUEUE));
}

#[test]
fn integers_can_be_strings() {
    let strings = QUEUE.replace("18446744073709551615", "\"18446744073709551615\"");
    assert_eq!(read(Opcode::CREATE_QUEUE, &strings), read(Opcode::CREATE_QUEUE, QUEUE));
}

/// The step `versions` also runs this with serde_json's `arbitrary_precision`, which passes a float as an object.
#[test]
fn a_float_is_a_number_and_no_object() {
    let read = |shape: Shape, json: &str| {
        let (mut of_text, mut of_value) = (Vec::new(), Vec::new());
        shape.read_json(&mut serde_json::Deserializer::from_str(json), &mut of_text)?;
        shape.read_json(serde_json::from_str::<serde_json::Value>(json)?, &mut of_value)?;
        assert_eq!(of_text, of_value, "{json}");
        Ok::<_, serde_json::Error>(of_text)
    };
    for (json, number) in [("1.5", 1.5), ("-0.0", -0.0), ("2.50", 2.5), ("1E3", 1000.0), ("7", 7.0_f64)] {
        assert_eq!(read(Shape::Float, json).unwrap(), number.to_be_bytes(), "{json}");
    }
    // JavaScript writes these without a fraction or an exponent.
    for number in [2_147_483_648.0, -3e9, 1e19_f64] {
        assert_eq!(read(Shape::Float, &number.to_string()).unwrap(), number.to_be_bytes());
    }
    for (shape, json, problem) in [
        (Shape::Float, "1e999", "number out of range"),
        (Shape::Float, "{}", "invalid type: map, expected a number"),
        (Shape::Float, r#"{"value":"1.5"}"#, "invalid type: map, expected a number"),
        (Shape::Signed, "1.5", "invalid type: floating point `1.5`, expected an integer"),
    ] {
        let error = read(shape, json).unwrap_err().to_string();
        assert!(error.contains(problem), "{json}: {error}");
    }
}

#[test]
fn errors_in_json_name_the_problem() {
    for (from, to, problem) in [
        (r#""queue":"q","#, "", "missing field `queue`"),
        (r#""queue":"q""#, r#""queue":"q","more":1"#, "unknown field `more`"),
        (r#""queue":"q""#, r#""queue":"q","queue":"q""#, "duplicate field `queue`"),
        (r#""queue":"q""#, r#""queue":null"#, "expected text"),
        (r#""weight":7"#, r#""weight":4294967296"#, "integer `4294967296`, expected 0 to 4294967295"),
        (r#""weight":7"#, r#""weight":-1"#, "integer `-1`, expected 0 to 4294967295"),
        (r#"["k","v"]"#, r#"["k"]"#, "invalid length 1, expected an array of two"),
        ("00ff10", "0", "expected hexadecimal digits"),
        ("00ff10", "0g", "expected hexadecimal digits"),
    ] {
        let error = read(Opcode::ENQUEUE, &ENQUEUE.replace(from, to)).unwrap_err();
        assert!(error.contains(problem), "{error}");
    }
    let error = read(Opcode::UPDATE_QUEUE_RESULT, r#"{"error_code":"Lost"}"#).unwrap_err();
    assert!(error.contains("\"Lost\" is not a value of ErrorCode"), "{error}");
    let items = vec!["0"; 65_536].join(",");
    let json = format!(r#"{{"name":"t","bucket_kind":0,"values":[{}]}}"#, items.replace('0', "\"\""));
    let error = read(Opcode::GET_THROTTLE_BUCKET, &json).unwrap_err();
    assert!(error.contains("65536 items, at most 65535 can be written"), "{error}");
}

proptest! {
    #[test]
    fn random_messages_decode_and_encode_to_the_same_bytes(
        row in 0..Opcode::ALL.len(),
        seed in proptest::collection::vec(any::<u8>(), 0..600),
    ) {
        let opcode = Opcode::ALL[row].opcode;
        let mut body = Vec::new();
        opcode.shape().generate(&mut Unstructured::new(&seed), &mut body).unwrap();
        let (message, trailing) = Message::decode(opcode, &body).unwrap();
        prop_assert!(trailing.is_empty());
        let mut frame = Vec::new();
        FrameEncoder::default().with_any_request_id().encode(&message, RequestId(7), &mut frame).unwrap();
        prop_assert_eq!(&frame[10..], &body[..]);
        let json = show(opcode, &body, Style { secrets: true, names: true });
        prop_assert_eq!(read(opcode, &json).unwrap(), &body[..]);
        for cut in 0..body.len() {
            let error = Message::decode(opcode, &body[..cut]).unwrap_err();
            prop_assert!((10..=10 + cut).contains(&error.offset()) && !error.field().is_empty(), "{}", error);
        }
    }

    #[test]
    fn random_deployed_messages_decode_and_encode_to_the_same_bytes(
        row in 0..deployed::Opcodes::ALL.len(),
        seed in proptest::collection::vec(any::<u8>(), 0..600),
    ) {
        let row = &Layout::DEPLOYED.opcodes()[row];
        let mut body = Vec::new();
        row.shape.generate(&mut Unstructured::new(&seed), &mut body).unwrap();
        let (message, trailing) = deployed::Message::decode(row.opcode, &body).unwrap();
        prop_assert!(trailing.is_empty() && message.opcode() == row.opcode && row.shape.fits(&body));
        let mut frame = Vec::new();
        FrameEncoder::default().with_any_request_id().encode(&message, RequestId(7), &mut frame).unwrap();
        prop_assert_eq!(&frame[10..], &body[..]);
        let json = serde_json::to_string(&row.shape.json(&body, Style { secrets: true, names: true })).unwrap();
        let mut again = Vec::new();
        row.shape.read_json(&mut serde_json::Deserializer::from_str(&json), &mut again).unwrap();
        prop_assert_eq!(&again, &body);
        for cut in 0..body.len() {
            prop_assert!(deployed::Message::decode(row.opcode, &body[..cut]).is_err() && !row.shape.fits(&body[..cut]));
        }
    }
}
