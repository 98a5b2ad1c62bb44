//! Generates the messages that the bridge receives.
//!
//! The fields and types come from the specification of each transport, and not from the structs of `bridge-codec`. Left out are
//! `durable`, the address, and the delays, which the first broker has used up.

mod convert;
mod generate;

pub use generate::{amqp, amqp091, asb, bmq, fila, mqtt, mx, sqs};

use bridge_codec::AmqpValue::{self as V, Binary, Long, Symbol};
use bridge_codec::{Payload, Timestamp};
use std::collections::BTreeMap;

/// A message. AMQP has the most types, so its values stand for those of all transports.
#[derive(Clone, Debug, Default)]
pub struct Message {
    /// The fields, by their names in a report.
    pub fields: BTreeMap<&'static str, V>,
    /// The application's own names and values.
    pub entries: Vec<(String, V)>,
}

impl Message {
    /// Creates a message with the fields that are present.
    pub fn of<const N: usize>(fields: [(&'static str, Option<V>); N], entries: Vec<(String, V)>) -> Self {
        Self {
            fields: fields.into_iter().filter_map(|(name, value)| Some((name, value?))).collect(),
            entries,
        }
    }

    /// Returns a field.
    pub fn get(&self, name: &str) -> Option<V> {
        self.fields.get(name).cloned()
    }

    /// Returns a field that is a `long`, if it fits.
    pub fn number<T: TryFrom<i64>>(&self, name: &str) -> Option<T> {
        let Long(number) = self.get(name)? else { panic!("{name}") };
        number.try_into().ok()
    }

    fn text(&self, name: &str) -> Option<String> {
        self.fields.get(name).map(text_of)
    }

    fn time(&self, name: &str) -> Option<Timestamp> {
        self.number(name).map(Timestamp::from_millis)
    }

    fn bytes(&self, name: &str) -> Option<Payload> {
        let Binary(bytes) = self.get(name)? else { panic!("{name}") };
        Some(bytes)
    }
}

/// Returns the text of a `string` or a `symbol`.
pub fn text_of(value: &V) -> String {
    let (V::String(text) | Symbol(text)) = value else { panic!("{value:?}") };
    text.clone()
}

/// Returns a `string`.
pub fn string(text: impl ToString) -> V {
    V::String(text.to_string())
}

/// Returns a described value whose descriptor is a symbol.
pub fn described(descriptor: &str, value: V) -> V {
    V::Described(Box::new((Symbol(descriptor.into()), value)))
}
