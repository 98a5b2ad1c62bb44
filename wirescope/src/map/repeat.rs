//! Expands `{"repeat": s, "times": n}`, which can replace any string, to `s` repeated `n` times.

use super::InputError;
use crate::fields::FieldError;
use serde_json::Value;

/// The maximum number of bytes that all repetitions in one value may expand to.
const MAX_BYTES: u64 = 64 << 20;

/// Returns the value with all repetitions expanded.
///
/// ```
/// let value = serde_json::json!(["x", {"repeat": "ab", "times": 3}]);
/// assert_eq!(wirescope::map::expand(&value).unwrap(), serde_json::json!(["x", "ababab"]));
/// ```
///
/// # Errors
/// Returns an error if the repetitions expand to more than 64 MiB.
pub fn expand(value: &Value) -> Result<Value, InputError> {
    let mut left = MAX_BYTES;
    written_out(value, &mut left).map_err(InputError)
}

fn written_out(value: &Value, left: &mut u64) -> Result<Value, FieldError> {
    Ok(match value {
        Value::Object(members) => match (members.len(), members.get("repeat"), members.get("times")) {
            (2, Some(Value::String(text)), Some(Value::Number(times))) if times.is_u64() => {
                let times = times.as_u64().unwrap_or(0);
                let bytes = times.saturating_mul(text.len() as u64);
                *left = left
                    .checked_sub(bytes)
                    .ok_or_else(|| FieldError::new("repeat", "repetitions expand to more than 64 MiB"))?;
                text.repeat(times as usize).into()
            }
            _ => {
                let each = |(name, value): (&String, &Value)| Ok((name.clone(), written_out(value, left)?));
                Value::Object(members.iter().map(each).collect::<Result<_, FieldError>>()?)
            }
        },
        Value::Array(items) => {
            Value::Array(items.iter().map(|item| written_out(item, left)).collect::<Result<_, _>>()?)
        }
        other => other.clone(),
    })
}
