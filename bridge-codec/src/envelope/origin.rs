//! How a header arrived. A header remembers this until it is set or removed, and only routes and senders can see it.
//!
//! A name cannot tell it, because any publisher can choose any name.

use alloc::{borrow::Cow, boxed::Box, string::String, vec::Vec};

use super::{Envelope, HeaderValue};
use crate::{AmqpId, AmqpValue, BmqValue, Mapped, Report, Rules, Why};

/// A value, and how it arrived.
#[derive(Clone)]
pub(crate) struct Header {
    pub(crate) value: HeaderValue,
    pub(crate) role: Role,
    pub(crate) form: Option<Box<Form>>,
}

/// The meaning of a header for routes and senders.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Role {
    /// Data of the application.
    #[default]
    Data,
    /// Data with the name of a field's header. The sender of its transport turns it into that field.
    Namesake,
    /// A field of the received message, for which no publisher's header can pass.
    Field,
    /// The address in the source. On the same transport, the sender's address takes its place.
    Address,
    /// A note on the delivery, or the bridge's own copy of something. Nothing is lost without it.
    Note,
}

/// The part of a received value that the header's value does not show.
#[derive(Clone)]
pub(crate) enum Form {
    /// A value of the kind of AMQP whose headers have this prefix.
    Amqp(&'static str, AmqpValue),
    /// An id of AMQP 1.0 that is not a string.
    AmqpId(AmqpId),
    Bmq(BmqValue),
    /// The JSON of a MessageX header.
    Json(String),
    /// The earlier values of a repeated MQTT user property, in their order.
    Repeats(Vec<String>),
    /// The `DataType` of an SQS attribute.
    Sqs(String),
}

impl Role {
    pub(crate) fn header(self, value: impl Into<HeaderValue>) -> Header {
        Header { value: value.into(), role: self, form: None }
    }
}

impl Header {
    pub(crate) fn new(value: impl Into<HeaderValue>, form: Option<Form>) -> Self {
        Self { value: value.into(), role: Role::Data, form: form.map(Box::new) }
    }

    /// Returns the form that the sender of its own transport restores. gobridge's rules restore none.
    pub(crate) fn form(&self, rules: Rules) -> Option<&Form> {
        if rules == Rules::Preserve { self.form.as_deref() } else { None }
    }

    /// Returns the value, or the bytes of AMQP 1.0 that it shows as hexadecimal text.
    pub(crate) fn bytes_or_value(&self, rules: Rules) -> Cow<'_, HeaderValue> {
        match self.form(rules) {
            Some(Form::Amqp(_, AmqpValue::Binary(bytes))) => Cow::Owned(bytes.clone().into()),
            _ => Cow::Borrowed(&self.value),
        }
    }

    /// Returns the received digits of a float, if a sender would write another last digit.
    pub(crate) fn digits(&self, rules: Rules) -> Option<String> {
        match (&self.value, self.form(rules)) {
            (HeaderValue::Float(_), Some(Form::Json(digits))) => Some(digits.clone()),
            _ => None,
        }
    }

    pub(crate) fn earlier_values(&self) -> &[String] {
        match self.form.as_deref() {
            Some(Form::Repeats(earlier)) => earlier,
            _ => &[],
        }
    }
}

impl Envelope {
    /// Returns the role of a header. For gobridge's rules, all headers are data.
    pub(crate) fn role(&self, name: &str) -> Role {
        match self.headers.entries.get(name) {
            Some(header) if self.rules == Rules::Preserve => header.role,
            _ => Role::Data,
        }
    }

    /// Returns a sender's result. Removes the headers from its report whose absence is no loss.
    pub(crate) fn sent<T>(&self, value: T, mut report: Report) -> Mapped<T> {
        report.retain(|lost| match self.role(&lost.name) {
            Role::Data | Role::Namesake => true,
            Role::Field => lost.why != Why::Private,
            Role::Address => lost.why != Why::TransportName,
            Role::Note => false,
        });
        Mapped { value, report }
    }

    /// Reports the values of repeated MQTT user properties that [`headers`](Self::headers) lacks.
    ///
    /// Only MQTT 5 has room for them, so the report of every other sender starts with this one.
    #[must_use]
    pub fn report_repeats(&self) -> Report {
        let mut report = Report::default();
        for (name, header) in &self.headers.entries {
            for _ in header.earlier_values() {
                report.leave_out(name, Why::Superseded);
            }
        }
        report
    }
}
