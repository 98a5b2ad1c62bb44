//! The tokens of the language.

use nom::branch::alt;
use nom::bytes::complete::{tag, take_while};
use nom::character::complete::{alpha1, char, digit1, none_of, one_of};
use nom::combinator::{eof, opt, recognize, value};
use nom::multi::many0_count;
use nom::sequence::{delimited, preceded};
use nom::{IResult, Parser};

use super::error::Problem;
use super::tree::Operator;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Token<'a> {
    Name(&'a str),
    Boolean(bool),
    /// The digits with their sign.
    Integer(&'a str),
    /// The text between the quotes.
    String(&'a str),
    Operator(Operator),
    Not,
    Open,
    Close,
    End,
}

/// The characters that are skipped between tokens.
pub(super) const SPACE: [char; 3] = [' ', '\t', '\n'];

type Parsed<'a, T> = IResult<&'a str, T, ()>;

/// Returns the text after the first token, and that token.
pub(super) fn token(text: &str) -> Result<(&str, Token<'_>), Problem> {
    alt((
        word,
        recognize((opt(char('-')), digit1)).map(Token::Integer),
        string.map(Token::String),
        operator.map(Token::Operator),
        value(Token::Not, one_of("!~")),
        value(Token::Open, char('(')),
        value(Token::Close, char(')')),
        value(Token::End, eof),
    ))
    .parse(text)
    .map_err(|_| match text.chars().next() {
        Some('"') => Problem::String,
        Some('=') => Problem::SingleEquals,
        _ => Problem::Character,
    })
}

fn word(text: &str) -> Parsed<'_, Token<'_>> {
    recognize((alpha1, take_while(|c: char| c.is_ascii_alphanumeric() || c == '_' || c == '.')))
        .map(|word| match word {
            "true" => Token::Boolean(true),
            "false" => Token::Boolean(false),
            name => Token::Name(name),
        })
        .parse(text)
}

fn string(text: &str) -> Parsed<'_, &str> {
    let character = alt((none_of("\"\\\0"), preceded(char('\\'), none_of("\n\0"))));
    delimited(char('"'), recognize(many0_count(character)), char('"')).parse(text)
}

fn operator(text: &str) -> Parsed<'_, Operator> {
    alt((
        value(Operator::Or, tag("||")),
        value(Operator::And, tag("&&")),
        value(Operator::Equal, tag("==")),
        value(Operator::NotEqual, tag("!=")),
        value(Operator::LessOrEqual, tag("<=")),
        value(Operator::Less, tag("<")),
        value(Operator::GreaterOrEqual, tag(">=")),
        value(Operator::Greater, tag(">")),
        value(Operator::Add, tag("+")),
        value(Operator::Subtract, tag("-")),
        value(Operator::Multiply, tag("*")),
        value(Operator::Divide, tag("/")),
        value(Operator::Remainder, tag("%")),
    ))
    .parse(text)
}
