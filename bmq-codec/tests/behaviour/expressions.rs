//! Subscription expressions follow the rules of the official broker.

use bmq_codec::PropertyValue;
use bmq_codec::expression::Expression;
use proptest::prelude::*;

fn property(name: &str) -> Option<PropertyValue<'static>> {
    Some(match name {
        "yes" | "exists" | "true.A_1" => PropertyValue::Bool(true),
        "no" => PropertyValue::Bool(false),
        "byte" => PropertyValue::Char(255),
        "short" => PropertyValue::Short(-300),
        "n" => PropertyValue::Int32(7),
        "min" => PropertyValue::Int64(i64::MIN),
        "text" => PropertyValue::String(b"eu"),
        "escaped" => PropertyValue::String(br#"\"\n"#),
        "blob" => PropertyValue::Binary(b"eu"),
        _ => return None,
    })
}

/// Returns the value of an expression, or `None` if neither it nor its negation matches.
fn value(text: &str) -> Option<bool> {
    let matches = |text: &str| Expression::parse(text).unwrap().matches(property);
    if matches(text) { Some(true) } else { matches(&format!("!({text})")).then_some(false) }
}

#[track_caller]
fn assert_all(expected: Option<bool>, texts: &[&str]) {
    for text in texts {
        assert_eq!(value(text), expected, "{text}");
    }
}

#[test]
fn applies_operators_by_precedence_and_from_the_left() {
    assert_all(Some(true), &["1 + n * 2 == 15", "(1 + n) * 2 == 16", "n - 2 - 1 == 4", "n / 2 * 2 == 6"]);
    assert_all(Some(true), &["yes || no && no", "-n + 1 == -6", "n--1==8", "true == n < 8", "\t~no\n"]);
    assert_all(Some(false), &["!no && no", "no && no == false"]);
}

#[test]
fn reads_properties_of_every_type() {
    assert_all(Some(true), &["byte == -1", "short == -0300", "min == -9223372036854775808"]);
    assert_all(Some(true), &[r#"text == "eu""#, r#"text > """#, r#"text < "é""#, r#"escaped == "\"\n""#]);
    assert_all(Some(true), &["exists (no)", "exists", "exists(exists)", "true.A_1"]);
    assert_all(Some(false), &["exists(blob)", "exists(N)"]);
}

#[test]
fn compares_booleans_only_with_literals() {
    assert_all(Some(true), &["yes == true", "false == no", "no != (true)", "no == (true == false)"]);
    assert_all(Some(true), &["(n == true) == 7"]);
    assert_all(None, &["yes == yes", "yes == !false", "yes > false", "n == true", "n != true"]);
}

#[test]
fn an_error_ends_the_evaluation() {
    assert_all(None, &["absent || yes", "yes && n", "n", "text != 1", r#"blob == "eu""#, "-text < 0"]);
    assert_all(None, &["n / 0 == 0", "n % 0 == 0", "min / -1 < 0", "min % -1 == 0"]);
    assert_all(Some(true), &["yes || absent", "no && absent || yes", "-min == min"]);
}

#[test]
fn errors_give_the_position_and_the_reason() {
    for (text, position, reason) in [
        ("", 0, "lacks an operand"),
        ("n > ", 4, "lacks an operand"),
        ("n <> 1", 3, "lacks an operand"),
        ("n = 5", 2, "write `==`"),
        ("n-1 > 0", 1, "a space after `-`"),
        ("yes and no", 4, "between two operands"),
        ("1 < n <= 9", 6, "chains"),
        ("a == b < c != d", 11, "chains"),
        ("(yes", 4, "lacks a `)`"),
        ("exists(n + 1)", 9, "lacks a `)`"),
        ("yes)", 3, "without a `(`"),
        ("exists(true)", 7, "name of one property"),
        ("n > 1.5", 5, "invalid character"),
        ("_n", 0, "invalid character"),
        ("yes\r\n", 3, "invalid character"),
        ("n < 9223372036854775808", 4, "64 bits"),
        (r#"a == "\""#, 5, "not closed"),
        ("a == \"\\\n\"", 5, "line feed"),
        ("a == \"b\0\"", 5, "NUL"),
        ("1 < 2", 0, "at least one property"),
        ("a>1 && b>1 && c>1 && d>1", 22, "10 operators"),
        ("!!!!!!!!!!no", 10, "10 operators"),
        (&"(".repeat(128), 128, "lacks an operand"),
        (&"a".repeat(129), 128, "128 bytes"),
        (&"€".repeat(43), 126, "128 bytes"),
    ] {
        let error = Expression::parse(text).expect_err(text);
        assert!(error.position() == position && error.reason().contains(reason), "{text}: {error}");
        assert_eq!(error.to_string(), format!("{} (at byte {position})", error.reason()));
    }
}

#[test]
fn accepts_expressions_at_the_limits() {
    let nested = format!("{}n{}>1", "(".repeat(62), ")".repeat(62));
    assert_all(Some(true), &[&format!("{nested:128}"), "!!!!!!!!!no", "n>-1 && n>1 && n>2 && exists(n)"]);
}

proptest! {
    #[test]
    fn calculates_like_rust(a: i64, b in prop_oneof![any::<i64>(), -2..3_i64]) {
        for (operator, result) in [
            ("+", Some(a.wrapping_add(b))),
            ("-", Some(a.wrapping_sub(b))),
            ("*", Some(a.wrapping_mul(b))),
            ("/", a.checked_div(b)),
            ("%", a.checked_rem(b)),
        ] {
            let text = format!("yes && {a} {operator} {b} == {}", result.unwrap_or(0));
            prop_assert_eq!(value(&text), result.map(|_| true), "{}", text);
        }
    }

    #[test]
    fn compares_like_rust(number in 5..10_i32, text in "[eué]{0,3}") {
        let operands = [("n", number.to_string(), 7.cmp(&number)), ("text", format!("\"{text}\""), "eu".cmp(&*text))];
        for (name, literal, order) in operands {
            let results = [order.is_eq(), order.is_ne(), order.is_lt(), order.is_le(), order.is_gt(), order.is_ge()];
            for (operator, result) in ["==", "!=", "<", "<=", ">", ">="].into_iter().zip(results) {
                prop_assert_eq!(value(&format!("{name} {operator} {literal}")), Some(result));
            }
        }
    }
}
