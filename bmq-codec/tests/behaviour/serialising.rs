//! The feature `serde`.

use bmq_codec::{MessageGuid, PropertyValue};
use serde::Deserialize;
use serde_json::json;

#[test]
fn guids_are_text_and_values_are_plain() {
    let (guid, text) = (MessageGuid([0xAB; 16]), json!("AB".repeat(16)));
    assert_eq!((json!(guid), MessageGuid::deserialize(&text).unwrap()), (text, guid));
    let values = [true.into(), 5.into(), "a".into(), PropertyValue::String(&[255])];
    assert_eq!(json!(values), json!([true, 5, "a", [255]]));
}
