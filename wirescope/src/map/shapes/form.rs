//! The JSON form of each type. One declaration says how to read it and how to show it.

use super::{parse_time, show_time};
use crate::fields::{self, FieldError, Fields, text_or_hex};
use crate::hex;
use bridge_codec::{MqttText, Payload, Timestamp};
use serde_json::{Number, Value, json};

/// A type that has a form in JSON.
pub(in super::super) trait Form: Sized {
    fn read(value: &Value) -> Result<Self, FieldError>;
    fn show(&self) -> Value;
}

/// Names the function `read` or `show` of a module if one is given, or else that of the type's [`Form`].
macro_rules! function {
    ($function:ident) => {
        Form::$function
    };
    ($function:ident $module:ident) => {
        $module::$function
    };
}

/// Gives a struct the form of an object. Each field can have, in this order:
///
/// - `as "name"` if its member has another name
/// - `with module` if it does not have the form of its type
/// - `= default` if it may be absent or null although it is no `Option`
/// - `=> IfSet` or `=> Never` if it is not always [`Shown`]
///
/// The caller handles the members after `also`. Any other member is an error.
macro_rules! object {
    ($type:ident {
        $($field:ident $(as $name:literal)? $(with $with:ident)? $(= $default:expr)? $(=> $shown:ident)?,)+
        $(..$rest:expr)?
    } $(also $also:expr)?) => {
        impl Form for $type {
            fn read(value: &serde_json::Value) -> Result<Self, $crate::fields::FieldError> {
                let names: &[&[&str]] = &[&[$([$($name,)? stringify!($field)][0]),+], $(&$also)?];
                let fields = super::form::known(value, &names.concat())?;
                Ok(Self {
                    $($field: super::form::member(
                        fields,
                        [$($name,)? stringify!($field)][0],
                        None$(.or(Some($default)))?,
                        function!(read $($with)?),
                    )?,)+
                    $(..$rest)?
                })
            }

            fn show(&self) -> serde_json::Value {
                use super::form::Shown;
                let mut object = serde_json::json!({});
                $(let shown = [$(Shown::$shown,)? Shown::Always][0];
                shown.add(&mut object, [$($name,)? stringify!($field)][0], function!(show $($with)?)(&self.$field));)+
                object
            }
        }
    };
}

/// Gives an enum the form of an object with one member, which is named after the variant. The variant after `else` is `null`.
macro_rules! typed {
    ($type:ident { $($name:literal $variant:ident $(with $with:ident)?,)+ } $(else $null:ident)?) => {
        impl Form for $type {
            fn read(value: &serde_json::Value) -> Result<Self, $crate::fields::FieldError> {
                let variants: &[super::form::Variant<Self>] = &[
                    $(($name, |value| function!(read $($with)?)(value).map(Self::$variant)),)+
                    $(("null", |_| Ok(Self::$null)),)?
                ];
                super::form::variant(value, variants)
            }

            fn show(&self) -> serde_json::Value {
                match self {
                    $(Self::$variant(value) => serde_json::json!({ $name: function!(show $($with)?)(value) }),)+
                    $(Self::$null => serde_json::json!({ "null": true }), _ => Self::$null.show(),)?
                }
            }
        }
    };
}

/// When a member is shown. Stored cases expect no other members than theirs, and a message to send lacks those that
/// only the broker sets.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Shown {
    Always,
    IfSet,
    Never,
}

impl Shown {
    pub(super) fn add(self, object: &mut Value, name: &str, value: Value) {
        if self == Self::Always || self == Self::IfSet && !value.is_null() {
            object[name] = value;
        }
    }
}

pub(super) type Read<T> = fn(&Value) -> Result<T, FieldError>;
pub(super) type Variant<T> = (&'static str, Read<T>);

/// Returns the members of an object, unless one is not in `names`.
pub(super) fn known<'j>(value: &'j Value, names: &[&str]) -> Result<Fields<'j>, FieldError> {
    let fields = Fields::of(value)?;
    let unknown = fields.0.keys().find(|name| !names.contains(&name.as_str()));
    unknown.map_or(Ok(fields), |name| Err(FieldError::new(name, "unknown member")))
}

/// Reads a member. Without a `default`, it may be absent only if it may be null.
pub(super) fn member<T>(
    fields: Fields<'_>,
    name: &str,
    default: Option<T>,
    read: Read<T>,
) -> Result<T, FieldError> {
    let absent = || default.or_else(|| read(&Value::Null).ok());
    fields.optional(name).is_none().then(absent).flatten().map_or_else(|| fields.read(name, read), Ok)
}

/// Reads the only member of an object with the function for its name.
pub(super) fn variant<T>(value: &Value, variants: &[Variant<T>]) -> Result<T, FieldError> {
    let fields = Fields::of(value)?;
    let (1, Some(kind)) = (fields.0.len(), fields.0.keys().next()) else {
        return Err(FieldError::new("", "must have one member, named after its type"));
    };
    let Some((_, read)) = variants.iter().find(|(name, _)| name == kind) else {
        let mut names: Vec<_> = variants.iter().map(|(name, _)| *name).collect();
        names.dedup();
        return Err(FieldError::new(kind, format!("unknown type, expected one of {}", names.join(", "))));
    };
    fields.read(kind, read)
}

fn expect<T>(found: Option<T>, what: &str) -> Result<T, FieldError> {
    found.ok_or_else(|| FieldError::new("", format!("must be {what}")))
}

/// Declares the two functions of simple types.
macro_rules! simple {
    ($($($type:ty),+ => $read:expr, $show:expr;)+) => {$($(
        impl Form for $type {
            fn read(value: &Value) -> Result<Self, FieldError> {
                let read: Read<Self> = $read;
                read(value)
            }

            fn show(&self) -> Value {
                let show: fn(&Self) -> Value = $show;
                show(self)
            }
        }
    )+)+};
}

simple! {
    u8, u16, u32, u64, usize => fields::number, |number| json!(number);
    i8, i16, i32, i64 => fields::signed, |number| json!(number);
    f64 => float, |number| show_float(*number);
    // Through text, 0.1 does not become 0.10000000149011612.
    f32 => |value| Ok(float(value)? as f32), |number| show_float(number.to_string().parse().unwrap_or(f64::NAN));
    bool => fields::boolean, |value| json!(value);
    char => |value| expect(String::read(value)?.parse().ok(), "one character"), |char| json!(char);
    String => |value| expect(value.as_str().map(String::from), "text"), |text| json!(text);
    MqttText => |value| Ok(fields::from_text_or_hex(value)?.into()), |text| text_or_hex(text.as_bytes());
    Payload => |value| Ok(fields::bytes(value)?.into()), |bytes| hex::encode(bytes).into();
    [u8; 4], [u8; 8], [u8; 16] => fields::exactly, |bytes| hex::encode(bytes).into();
    Timestamp => time, |time| show_time(*time);
}

/// Reads a float: a number, or the name of a value that JSON numbers cannot express.
fn float(value: &Value) -> Result<f64, FieldError> {
    let named =
        || [f64::NAN, f64::INFINITY, f64::NEG_INFINITY].into_iter().find(|odd| show_float(*odd) == *value);
    expect(value.as_f64().or_else(named), "a number, NaN, +Inf or -Inf")
}

fn show_float(number: f64) -> Value {
    match Number::from_f64(number) {
        Some(number) => number.into(),
        None if number.is_nan() => "NaN".into(),
        None if number > 0.0 => "+Inf".into(),
        None => "-Inf".into(),
    }
}

fn time(value: &Value) -> Result<Timestamp, FieldError> {
    expect(parse_time(&String::read(value)?), "an RFC 3339 time with a zone, such as 2026-01-31T12:00:00Z")
}

/// The form of 16 bytes that are a UUID.
pub(super) mod uuid {
    use super::{FieldError, Form, Value, expect};
    use fila_codec::Uuid;

    pub(in super::super) fn read(value: &Value) -> Result<[u8; 16], FieldError> {
        let text = String::read(value)?;
        // The library also reads the forms without hyphens and with braces.
        expect(Uuid::try_parse(&text).ok().filter(|_| text.len() == 36), "a UUID").map(Uuid::into_bytes)
    }

    pub(in super::super) fn show(bytes: &[u8; 16]) -> Value {
        Uuid::from_bytes(*bytes).to_string().into()
    }
}

impl<T: Form> Form for Option<T> {
    fn read(value: &Value) -> Result<Self, FieldError> {
        (!value.is_null()).then(|| T::read(value)).transpose()
    }

    fn show(&self) -> Value {
        self.as_ref().map(T::show).into()
    }
}

impl<T: Form> Form for Box<T> {
    fn read(value: &Value) -> Result<Self, FieldError> {
        T::read(value).map(Self::new)
    }

    fn show(&self) -> Value {
        T::show(self)
    }
}

impl<T: Form> Form for Vec<T> {
    fn read(value: &Value) -> Result<Self, FieldError> {
        expect(value.as_array(), "a list")?
            .iter()
            .enumerate()
            .map(|(index, value)| item(index, value))
            .collect()
    }

    fn show(&self) -> Value {
        self.iter().map(T::show).collect()
    }
}

impl<K: Form, V: Form> Form for (K, V) {
    fn read(value: &Value) -> Result<Self, FieldError> {
        let pair = expect(value.as_array().filter(|items| items.len() == 2), "a list of a key and a value")?;
        Ok((item(0, &pair[0])?, item(1, &pair[1])?))
    }

    fn show(&self) -> Value {
        json!([self.0.show(), self.1.show()])
    }
}

fn item<T: Form>(index: usize, value: &Value) -> Result<T, FieldError> {
    T::read(value).map_err(|error| error.within(&format!("[{index}]")))
}
