//! The errors of the parser.

/// The reason why a text is not a valid expression, and the position of the problem.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{} (at byte {position})", self.reason())]
pub struct ExpressionError {
    problem: Problem,
    position: usize,
}

impl ExpressionError {
    /// Returns the offset of the problem in bytes. It is the start of a character or the end of the text.
    #[must_use]
    pub fn position(&self) -> usize {
        self.position
    }

    /// Returns the message without the position.
    #[must_use]
    pub fn reason(&self) -> &'static str {
        match self.problem {
            Problem::TooLong => "the expression is longer than 128 bytes",
            Problem::TooManyOperators => {
                "the expression has more than 10 operators; each use of a property counts as one"
            }
            Problem::NoProperty => "the expression must use at least one property",
            Problem::Character => "the expression contains an invalid character",
            Problem::SingleEquals => "the expression contains `=`; to compare, write `==`",
            Problem::Integer => "an integer in the expression does not fit in 64 bits",
            Problem::String => {
                "a string in the expression is not closed, or contains NUL or an escaped line feed"
            }
            Problem::Operand => "the expression lacks an operand; expected a property, a value or `(`",
            Problem::Operator => "the expression lacks an operator between two operands",
            Problem::Subtraction => "the expression lacks an operator; to subtract, write a space after `-`",
            Problem::Chained => "the expression chains two comparisons; join them with `&&`",
            Problem::Unclosed => "the expression lacks a `)`",
            Problem::Unopened => "the expression has a `)` without a `(`",
            Problem::Exists => "`exists` in the expression takes the name of one property",
        }
    }
}

/// An error without its position.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Problem {
    TooLong,
    TooManyOperators,
    NoProperty,
    Character,
    SingleEquals,
    Integer,
    String,
    Operand,
    Operator,
    Subtraction,
    Chained,
    Unclosed,
    Unopened,
    Exists,
}

impl Problem {
    pub(super) fn at(self, position: usize) -> ExpressionError {
        ExpressionError { problem: self, position }
    }
}
