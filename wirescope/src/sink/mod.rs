//! Receivers for the members of a line. They all get the same calls, so all outputs agree.

#[cfg(feature = "cli")]
mod json;
pub(crate) mod members;
mod values;

#[cfg(feature = "cli")]
pub(crate) use json::JsonText;
pub(crate) use values::Values;

use crate::fields::text_or_hex;
use crate::hex;
use bmq_codec::MessageGuid;
use serde_json::Value;

/// Receives the members of an object in order. Items of lists have no names.
pub(crate) trait Sink {
    /// Begins an object.
    fn object(&mut self, name: &str);
    /// Starts a list.
    fn list(&mut self, name: &str);
    /// Ends the last object or list that was started.
    fn end(&mut self);
    /// Adds text, which is not escaped for terminals.
    fn text(&mut self, name: &str, text: &str);
    /// Adds a number.
    fn number(&mut self, name: &str, number: u64);
    /// Adds a number that may be negative.
    fn signed(&mut self, name: &str, number: i64) {
        match u64::try_from(number) {
            Ok(number) => self.number(name, number),
            Err(_) => self.value(name, number.into()),
        }
    }
    /// Adds bytes in hexadecimal.
    fn bytes(&mut self, name: &str, bytes: &[u8]);
    /// Adds a GUID.
    fn guid(&mut self, name: &str, guid: MessageGuid) {
        let mut digits = [0; 32];
        hex::write(&guid.0, &mut digits);
        digits.make_ascii_uppercase();
        self.text(name, std::str::from_utf8(&digits).unwrap_or_default());
    }
    /// Adds JSON text.
    fn raw(&mut self, name: &str, text: &str) {
        self.value(name, serde_json::from_str(text).unwrap_or_else(|_| text.into()));
    }
    /// Adds any other value.
    fn value(&mut self, name: &str, value: Value);
}

impl dyn Sink + '_ {
    /// Adds the name of a code, or its number if it has none.
    pub(crate) fn code(&mut self, member: &str, name: Option<&str>, number: impl Into<u64>) {
        match name {
            Some(name) => self.text(member, name),
            None => self.number(member, number.into()),
        }
    }

    /// Adds the list `flags`: their names, and the number of the bits without a name.
    pub(crate) fn flags(&mut self, names: impl Iterator<Item = &'static str>, unknown: u8) {
        self.list("flags");
        names.for_each(|name| self.text("", name));
        if unknown != 0 {
            self.number("", unknown.into());
        }
        self.end();
    }

    /// Adds text that may not be UTF-8.
    pub(crate) fn text_or_hex(&mut self, name: &str, bytes: &[u8]) {
        match std::str::from_utf8(bytes) {
            Ok(text) => self.text(name, text),
            Err(_) => self.value(name, text_or_hex(bytes)),
        }
    }
}
