//! The oracle for subscription expressions.

use bmq_codec::PropertyValue;
use bmq_codec::expression::Expression;

use crate::alloc_count;
use crate::oracle::{show, show_error};

/// Values of every type, with the extremes of arithmetic.
const VALUES: [PropertyValue<'_>; 9] = [
    PropertyValue::Bool(true),
    PropertyValue::Bool(false),
    PropertyValue::Char(255),
    PropertyValue::Short(0),
    PropertyValue::Int32(7),
    PropertyValue::Int64(i64::MIN),
    PropertyValue::Int64(i64::MAX),
    PropertyValue::String(b"eu"),
    PropertyValue::Binary(b"eu"),
];

/// Checks that errors point into the text, and that evaluation does not allocate and follows the laws of logic.
/// The text is also parsed as a queue URI.
///
/// # Panics
/// Panics if a check fails.
pub fn bmq_expression(data: &[u8]) {
    let text = String::from_utf8_lossy(data);
    super::uri::check(&text);
    let expression = match Expression::parse(&text) {
        Ok(expression) => expression,
        Err(error) => {
            show_error(&error);
            return assert!(text.is_char_boundary(error.position()), "{error}");
        }
    };
    show(&expression);
    let matched = matches(&expression);
    for same in
        [format!("( {text}\n)"), format!("!~({text})"), format!("{text}||false"), format!("true&&{text}")]
    {
        assert!(extended(&same).is_none_or(|same| matches(&same) == matched), "{same}");
    }
    if let Some(opposite) = extended(&format!("!({text})")) {
        assert!(
            !matches(&opposite).iter().any(|message| matched.contains(message)),
            "{text} and its negation match"
        );
    }
}

/// Parses a text that was built from a valid expression. Returns `None` if it exceeds a limit.
fn extended(text: &str) -> Option<Expression> {
    Expression::parse(text)
        .inspect_err(|error| assert!(text.len() > 128 || error.reason().contains("10 operators"), "{error}"))
        .ok()
}

/// Returns the numbers of the matching messages. Each property has each value once, and is missing once.
fn matches(expression: &Expression) -> Vec<usize> {
    let messages = VALUES.len() + 1;
    let is_match = |message: &usize| {
        let property =
            |name: &str| VALUES.get((usize::from(name.as_bytes()[0]) + message) % messages).copied();
        alloc_count::none("evaluation", || expression.matches(property))
    };
    (0..messages).filter(is_match).collect()
}
