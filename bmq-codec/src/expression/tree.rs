//! A parsed expression and its evaluation. `None` is an error, which ends the evaluation.

use alloc::boxed::Box;
use core::cmp::Ordering;

use crate::PropertyValue;

/// An operator between two operands.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Operator {
    Or,
    And,
    Equal,
    NotEqual,
    Less,
    LessOrEqual,
    Greater,
    GreaterOrEqual,
    Add,
    Subtract,
    Multiply,
    Divide,
    Remainder,
}

#[derive(Clone, Debug)]
pub(super) enum Node {
    Boolean(bool),
    Integer(i64),
    String(Box<str>),
    Property(Box<str>),
    Exists(Box<str>),
    Not(Box<Node>),
    Negate(Box<Node>),
    Binary(Box<Node>, Operator, Box<Node>),
}

enum Value<'a> {
    Boolean(bool),
    Integer(i64),
    String(&'a [u8]),
}

impl<'a> Value<'a> {
    fn of(property: PropertyValue<'a>) -> Option<Self> {
        Some(match property {
            PropertyValue::Bool(value) => Self::Boolean(value),
            PropertyValue::Char(value) => Self::Integer(value.cast_signed().into()),
            PropertyValue::Short(value) => Self::Integer(value.into()),
            PropertyValue::Int32(value) => Self::Integer(value.into()),
            PropertyValue::Int64(value) => Self::Integer(value),
            PropertyValue::String(text) => Self::String(text),
            PropertyValue::Binary(_) => return None,
        })
    }
}

/// Returns a property of the message by name.
type Lookup<'f, 'p> = &'f mut dyn FnMut(&str) -> Option<PropertyValue<'p>>;

impl Node {
    /// Joins two operands.
    ///
    /// The broker cannot compare booleans. It replaces `x == true` with `x` and `x == false` with `!x`,
    /// for any type of `x`.
    pub(super) fn binary(left: Self, operator: Operator, right: Self) -> Self {
        match (left, operator, right) {
            (Self::Boolean(literal), Operator::Equal | Operator::NotEqual, other)
            | (other, Operator::Equal | Operator::NotEqual, Self::Boolean(literal)) => match other {
                _ if literal == (operator == Operator::Equal) => other,
                Self::Boolean(value) => Self::Boolean(!value),
                _ => Self::Not(Box::new(other)),
            },
            (left, _, right) => Self::Binary(Box::new(left), operator, Box::new(right)),
        }
    }

    pub(super) fn boolean(&self, get: Lookup<'_, '_>) -> Option<bool> {
        let Value::Boolean(value) = self.value(get)? else { return None };
        Some(value)
    }

    fn integer(&self, get: Lookup<'_, '_>) -> Option<i64> {
        let Value::Integer(value) = self.value(get)? else { return None };
        Some(value)
    }

    fn compare(&self, other: &Self, get: Lookup<'_, '_>) -> Option<Ordering> {
        match (self.value(get)?, other.value(get)?) {
            (Value::Integer(left), Value::Integer(right)) => Some(left.cmp(&right)),
            (Value::String(left), Value::String(right)) => Some(left.cmp(right)),
            _ => None,
        }
    }

    fn value<'a, 'p: 'a>(&'a self, get: Lookup<'_, 'p>) -> Option<Value<'a>> {
        use Value::{Boolean, Integer};
        Some(match self {
            Self::Boolean(value) => Boolean(*value),
            Self::Integer(value) => Integer(*value),
            Self::String(text) => Value::String(text.as_bytes()),
            Self::Property(name) => Value::of(get(name)?)?,
            Self::Exists(name) => Boolean(get(name).and_then(Value::of).is_some()),
            Self::Not(operand) => Boolean(!operand.boolean(get)?),
            Self::Negate(operand) => Integer(operand.integer(get)?.wrapping_neg()),
            Self::Binary(left, operator, right) => match operator {
                Operator::Or => Boolean(left.boolean(get)? || right.boolean(get)?),
                Operator::And => Boolean(left.boolean(get)? && right.boolean(get)?),
                Operator::Equal => Boolean(left.compare(right, get)?.is_eq()),
                Operator::NotEqual => Boolean(left.compare(right, get)?.is_ne()),
                Operator::Less => Boolean(left.compare(right, get)?.is_lt()),
                Operator::LessOrEqual => Boolean(left.compare(right, get)?.is_le()),
                Operator::Greater => Boolean(left.compare(right, get)?.is_gt()),
                Operator::GreaterOrEqual => Boolean(left.compare(right, get)?.is_ge()),
                Operator::Add => Integer(left.integer(get)?.wrapping_add(right.integer(get)?)),
                Operator::Subtract => Integer(left.integer(get)?.wrapping_sub(right.integer(get)?)),
                Operator::Multiply => Integer(left.integer(get)?.wrapping_mul(right.integer(get)?)),
                Operator::Divide => Integer(left.integer(get)?.checked_div(right.integer(get)?)?),
                Operator::Remainder => Integer(left.integer(get)?.checked_rem(right.integer(get)?)?),
            },
        })
    }
}
