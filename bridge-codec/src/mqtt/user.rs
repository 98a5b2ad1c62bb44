//! User properties of a received publish.

use alloc::string::{String, ToString};

use super::{GENERATED, MESSAGE_ID, MqttText, QOS, RETAINED, SUBJECT, TOPIC};
use crate::names::is_reserved_bytes;
use crate::{Counter, Headers, Report, Why};

/// The maximum number of user properties.
pub const MAX_USER_PROPERTIES: usize = 128;

/// The result of reading user properties.
#[derive(Debug, Default)]
pub(super) struct User {
    pub(super) headers: Headers,
    /// `mqtt.message-id`, which may be empty.
    pub(super) id: Option<String>,
    pub(super) subject: String,
}

/// The outcome for a user property.
enum Fate<'p> {
    Subject(&'p str),
    Id(&'p str),
    Header(&'p str, &'p str),
    Lost(Why),
    Counted(Why),
}

impl User {
    /// Reads the user properties in order. The last valid one of each name is used.
    pub(super) fn read(properties: &[(MqttText, MqttText)], report: &mut Report) -> Self {
        let mut user = Self::default();
        for (key, value) in properties {
            match fate(key, value) {
                Fate::Subject(subject) => {
                    if !core::mem::replace(&mut user.subject, subject.to_string()).is_empty() {
                        report.leave_out(SUBJECT, Why::Superseded);
                    }
                }
                Fate::Id(id) => {
                    if user.id.replace(id.to_string()).is_some() {
                        report.leave_out(MESSAGE_ID, Why::Superseded);
                    }
                }
                Fate::Header(name, text) => {
                    if user.headers.insert(name, text).is_some() {
                        report.leave_out(name, Why::Superseded);
                    }
                }
                Fate::Lost(why) => report.leave_out(key.to_string(), why),
                Fate::Counted(why) => report.count(key.to_string(), why, Counter::MqttIngressHeaderDropped),
            }
        }
        user
    }
}

fn fate<'p>(key: &'p MqttText, value: &'p MqttText) -> Fate<'p> {
    match key.as_str() {
        Some(SUBJECT) => value.safe().map_or(Fate::Lost(unfit(value)), Fate::Subject),
        Some(GENERATED | TOPIC | RETAINED | QOS) => Fate::Lost(Why::TransportName),
        Some(MESSAGE_ID) => value.safe().map_or(Fate::Lost(unfit(value)), Fate::Id),
        _ if is_reserved_bytes(key.as_bytes()) => Fate::Lost(Why::Reserved),
        _ => match (key.safe(), value.safe()) {
            (Some(name), Some(text)) => Fate::Header(name, text),
            (None, _) => Fate::Counted(unfit(key)),
            (_, None) => Fate::Counted(unfit(value)),
        },
    }
}

/// Returns the reason why a text is not safe.
fn unfit(text: &MqttText) -> Why {
    if text.len() > super::MAX_TEXT { Why::TooLong } else { Why::Unsafe }
}
