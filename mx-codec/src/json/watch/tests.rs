//! `RawBuf::serialize` gives what a scan of serde_json's text gives, whatever a `Serialize` does.

use alloc::string::{String, ToString};
use alloc::{vec, vec::Vec};

use proptest::prelude::*;
use proptest::sample::select;
use serde::ser::{self, Error as _, Serialize, SerializeMap, SerializeSeq, Serializer};

use crate::json::{RawBuf, has_changing_integer, steps};

/// The name of the struct and the field by which a `RawValue` reaches serde_json.
const RAW: &str = "$serde_json::private::RawValue";

/// The calls of a `Serialize`, which goes on after each error of an item.
#[derive(Clone, Debug)]
enum Calls {
    Fail,
    Integer(i128),
    Text(&'static str),
    Raw(&'static str),
    /// One of the three calls with an inner value.
    Wrapped(u8, Vec<Calls>),
    /// One of the six containers other than a map, and the length that it announces.
    Items(u8, usize, Vec<Calls>),
    /// `None` is a key.
    Map(Option<usize>, Vec<Option<Calls>>),
}

impl Serialize for Calls {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        macro_rules! fill {
            ($open:expr, $items:expr, $trait:ident::$method:ident($($key:expr)?)) => {{
                let mut container = $open?;
                for item in $items {
                    let _ = ser::$trait::$method(&mut container, $($key,)? item);
                }
                ser::$trait::end(container)
            }};
        }
        match self {
            Self::Fail => Err(S::Error::custom("no")),
            Self::Integer(number) => {
                match (u64::try_from(*number), i64::try_from(*number), u128::try_from(*number)) {
                    (Ok(number), ..) => serializer.serialize_u64(number),
                    (_, Ok(number), _) => serializer.serialize_i64(number),
                    (.., Ok(number)) => serializer.serialize_u128(number),
                    _ => serializer.serialize_i128(*number),
                }
            }
            Self::Text(text) => serializer.serialize_str(text),
            Self::Raw(text) => {
                fill!(serializer.serialize_struct(RAW, 1), [text], SerializeStruct::serialize_field(RAW))
            }
            Self::Wrapped(0, inner) => serializer.serialize_some(&inner[0]),
            Self::Wrapped(1, inner) => serializer.serialize_newtype_struct("N", &inner[0]),
            Self::Wrapped(_, inner) => serializer.serialize_newtype_variant("E", 0, "V", &inner[0]),
            Self::Items(0, len, items) => {
                fill!(serializer.serialize_seq(Some(*len)), items, SerializeSeq::serialize_element())
            }
            Self::Items(1, len, items) => {
                fill!(serializer.serialize_tuple(*len), items, SerializeTuple::serialize_element())
            }
            Self::Items(2, len, items) => {
                fill!(
                    serializer.serialize_tuple_struct("T", *len),
                    items,
                    SerializeTupleStruct::serialize_field()
                )
            }
            Self::Items(3, len, items) => {
                let open = serializer.serialize_tuple_variant("E", 0, "V", *len);
                fill!(open, items, SerializeTupleVariant::serialize_field())
            }
            Self::Items(4, len, items) => {
                fill!(serializer.serialize_struct("S", *len), items, SerializeStruct::serialize_field("f"))
            }
            Self::Items(_, len, items) => {
                let open = serializer.serialize_struct_variant("E", 0, "V", *len);
                fill!(open, items, SerializeStructVariant::serialize_field("f"))
            }
            Self::Map(len, steps) => {
                let mut map = serializer.serialize_map(*len)?;
                for step in steps {
                    let _ = match step {
                        Some(value) => map.serialize_value(value),
                        None => map.serialize_key("k"),
                    };
                }
                map.end()
            }
        }
    }
}

fn calls() -> impl Strategy<Value = Calls> {
    const LARGE: i128 = (1 << 53) + 1;
    let leaf = prop_oneof![
        1 => Just(Calls::Fail),
        6 => select(vec![0, -1, LARGE - 1, LARGE, -LARGE, (1 << 64) + 1, -(1 << 64) - 1]).prop_map(Calls::Integer),
        4 => select(vec!["", "é", "a\"b", "\n"]).prop_map(Calls::Text),
        2 => select(vec!["[9007199254740993]", " 1 ", r#""\/""#, "{", "", "1,2"]).prop_map(Calls::Raw),
    ];
    leaf.prop_recursive(3, 8, 2, |inner| {
        let items = prop::collection::vec(inner.clone(), 0..3);
        let pairs = items
            .clone()
            .prop_map(|values| values.into_iter().flat_map(|value| [None, Some(value)]).collect::<Vec<_>>());
        let steps =
            prop_oneof![3 => pairs, 1 => prop::collection::vec(prop::option::of(inner.clone()), 0..4)];
        prop_oneof![
            1 => (0..3_u8, inner).prop_map(|(kind, inner)| Calls::Wrapped(kind, vec![inner])),
            3 => (0..6_u8, 0..4_usize, items).prop_map(|(kind, len, items)| Calls::Items(kind, len, items)),
            2 => (prop::option::of(0..4_usize), steps).prop_map(|(len, steps)| Calls::Map(len, steps)),
        ]
    })
}

fn scanned(value: &impl Serialize) -> Result<RawBuf, String> {
    let text = serde_json::to_string(value).map_err(|error| error.to_string())?;
    RawBuf::new(text).map_err(|error| error.to_string())
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(2000))]

    #[test]
    fn gives_the_results_and_errors_of_a_scan(calls in calls()) {
        let (ours, scanned) = (RawBuf::serialize(&calls).map_err(|error| error.to_string()), scanned(&calls));
        prop_assert_eq!(&ours, &scanned);
        if let (Ok(ours), Ok(scanned)) = (ours, scanned) {
            let (ours, scanned) = (ours.as_raw(), scanned.as_raw());
            prop_assert_eq!(ours.kind(), scanned.kind());
            prop_assert_eq!(ours.as_text().map(|text| text.is_escaped()), scanned.as_text().map(|text| text.is_escaped()));
            prop_assert!(ours.may_have_large_integer() || !has_changing_integer(ours.as_str().as_bytes()));
        }
    }
}

#[test]
fn a_caught_panic_of_an_item_is_an_error() {
    struct Panics;
    struct Catches;
    impl Serialize for Panics {
        fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
            let _open = serializer.serialize_seq(None)?;
            std::panic::resume_unwind(alloc::boxed::Box::new(()))
        }
    }
    impl Serialize for Catches {
        fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
            let mut items = serializer.serialize_seq(None)?;
            let _ =
                std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| items.serialize_element(&Panics)));
            items.end()
        }
    }
    assert_eq!(RawBuf::serialize(&Catches).unwrap_err().to_string(), scanned(&Catches).unwrap_err());
}

#[test]
fn an_ordinary_value_is_scanned_neither_here_nor_by_a_session() {
    let value = serde_json::json!({"id": 1_u64 << 53, "items": [{"price": 1e300, "note": "a\"b"}, {}, []]});
    let steps = steps::of(|| assert!(!RawBuf::serialize(&value).unwrap().as_raw().may_have_large_integer()));
    assert_eq!(steps, 0);
}
