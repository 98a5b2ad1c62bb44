//! Reports of what is lost in a conversion.

use alloc::{collections::BTreeMap, string::String, vec::Vec};
use core::fmt;

use crate::Counter;
use crate::named::named;

/// The name of the expiry in reports.
pub(crate) const EXPIRY: &str = "expiry";

named! {
    /// Why a header, attribute or property was left out.
    pub enum Why {
        /// The name is reserved for bridges.
        Reserved = "reserved",
        /// The header is only for use inside a bridge.
        Private = "private",
        /// The name is reserved for the native properties of a transport.
        TransportName = "transport_name",
        /// It is a retry count of another broker, or one that the publisher has set.
        RetryCount = "retry_count",
        /// Another value with the same name or purpose takes precedence.
        Superseded = "superseded",
        /// The value is not text.
        NotText = "not_text",
        /// The destination does not support the type of the value.
        UnsupportedType = "unsupported_type",
        /// The number is out of range or has a fraction.
        OutOfRange = "out_of_range",
        /// The name or value is too long.
        TooLong = "too_long",
        /// The text is not valid UTF-8 or has control characters.
        Unsafe = "unsafe",
        /// The destination does not allow the name.
        InvalidName = "invalid_name",
        /// The value is empty, which the destination does not allow.
        Empty = "empty",
        /// The value has characters that the destination does not allow.
        Characters = "characters",
        /// The text is not valid base64, or is empty.
        Undecodable = "undecodable",
        /// The message already has the maximum number of them.
        NoPlace = "no_place",
        /// The message would be too large.
        NoRoom = "no_room",
        /// The protocol version does not support it.
        NotInProtocol = "not_in_protocol",
    }
}

/// A header, attribute or property that was left out.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Lost {
    /// Its name. Bytes that are not UTF-8 are replaced.
    pub name: String,
    /// Why it was left out.
    pub why: Why,
    /// The counter that it increases, if any.
    pub counter: Option<Counter>,
}

/// Everything that a conversion left out or changed.
///
/// [`lost`](Self::lost) is displayed as one line for a log, without values: `"sig": not_text, "expiry": out_of_range`.
///
/// Two reports are equal only if the same values [became text](Self::became_text). So to ask whether nothing was left out, call
/// [`is_empty`](Self::is_empty), and do not compare with `Report::default()`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Report {
    lost: Vec<Lost>,
    /// False for a header whose type a sender has restored.
    became_text: BTreeMap<String, bool>,
}

impl Report {
    /// Returns everything that was left out, in the order in which it was found.
    #[must_use]
    pub fn lost(&self) -> &[Lost] {
        &self.lost
    }

    /// Returns the sorted names of the headers in which a value became text, because headers do not have its type.
    ///
    /// Such values are AMQP's decimals, characters, arrays and described values. .NET sends a `DateTimeOffset` or a `TimeSpan` as
    /// a described value, so 30 seconds become `300000000`. A decimal becomes its bytes in hexadecimal.
    ///
    /// Where lists and maps keep their type, this also covers their items, keys that are not text, and lists and maps below 16
    /// levels. It does not cover other types that a mapping's table turns into text, such as UUIDs.
    ///
    /// A receiver names them. The sender of Service Bus restores the types that came from there, so appending its report
    /// removes their names.
    pub fn became_text(&self) -> impl Iterator<Item = &str> {
        self.became_text.iter().filter(|(_, is_text)| **is_text).map(|(name, _)| name.as_str())
    }

    /// Returns true if nothing was left out. A value can still have [become text](Self::became_text).
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.lost.is_empty()
    }

    /// Returns how much each counter increases.
    #[must_use]
    pub fn counters(&self) -> BTreeMap<Counter, u64> {
        let mut counters = BTreeMap::new();
        for counter in self.lost.iter().filter_map(|lost| lost.counter) {
            let count: &mut u64 = counters.entry(counter).or_default();
            *count = count.saturating_add(1);
        }
        counters
    }

    /// Appends the report of a later step.
    pub fn append(&mut self, mut later: Self) {
        self.lost.append(&mut later.lost);
        self.became_text.extend(later.became_text);
    }

    /// Records whether the value of a header became text. If a name is repeated, the last value counts, as in the headers.
    pub(crate) fn set_became_text(&mut self, name: &str, became_text: bool) {
        if became_text {
            self.became_text.insert(name.into(), true);
        } else {
            self.became_text.remove(name);
        }
    }

    /// Records that a sender has restored the type of a value that became text.
    pub(crate) fn set_restored(&mut self, name: &str) {
        self.became_text.insert(name.into(), false);
    }

    pub(crate) fn retain(&mut self, keep: impl FnMut(&Lost) -> bool) {
        self.lost.retain(keep);
    }

    pub(crate) fn leave_out(&mut self, name: impl Into<String>, why: Why) {
        self.lost.push(Lost { name: name.into(), why, counter: None });
    }

    pub(crate) fn count(&mut self, name: impl Into<String>, why: Why, counter: Counter) {
        self.lost.push(Lost { name: name.into(), why, counter: Some(counter) });
    }
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (index, lost) in self.lost.iter().enumerate() {
            let separator = if index == 0 { "" } else { ", " };
            write!(f, "{separator}{:?}: {}", lost.name, lost.why.name())?;
        }
        Ok(())
    }
}

/// A converted message, with a report of what was left out.
#[derive(Clone, Debug, PartialEq)]
pub struct Mapped<T> {
    /// The converted message.
    pub value: T,
    /// Everything that was left out.
    pub report: Report,
}
