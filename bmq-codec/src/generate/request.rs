//! Drawing the events of a client that has logged in.

use super::{AnyEvent, AnyMessage, draw};
use crate::schema::{
    Array, CloseQueue, ConfigureStream, ConsumerInfo, ControlChoice, ControlMessage, Disconnect, Expression,
    ExpressionVersion, OpenQueue, QueueFlags, QueueHandleParameters, Schema as _, StreamParameters,
    Subscription, Text,
};
use crate::{ConfirmMessage, Dialect, EncodingType, EventType, MessageGuid, QueueUri};
use alloc::format;
use alloc::vec::Vec;
use arbitrary::{Error, Result, Unstructured};
use codec_common::fuzz::SentIds;

/// Expressions for subscriptions. The generated messages do not have their properties.
const EXPRESSIONS: [&str; 3] = ["", "price > 10", r#"city == "London" || !urgent"#];

impl AnyEvent {
    /// Returns an event of a client that has logged in, and has opened `uri` for reading and writing, with the queue id 0.
    /// That is the id of a [client session](crate::session::client)'s first queue.
    ///
    /// Most events are PUTs, CONFIRMs and subscriptions for that queue, which stays open. Others open, use and close a second queue
    /// of the same domain, and a few disconnect. Most GUIDs are from a small set, so a message often refers to an earlier one.
    ///
    /// # Errors
    /// `IncorrectFormat` if `uri` is invalid.
    pub fn request(uri: &str, u: &mut Unstructured<'_>) -> Result<Self> {
        Self::request_after(&SentIds::default(), uri, u)
    }

    /// Returns a [`request`](Self::request) whose CONFIRMs are mostly for messages that the broker has delivered.
    pub(super) fn request_after(
        delivered: &SentIds<ConfirmMessage>,
        uri: &str,
        u: &mut Unstructured<'_>,
    ) -> Result<Self> {
        let uri = QueueUri::parse(uri).map_err(|_| Error::IncorrectFormat)?;
        let second_uri = format!("{}-2", uri.canonical());
        match u.int_in_range(0..=99u8)? {
            0..50 => Ok(Self::Put(Dialect::Official, draw::some(u, put)?)),
            50..70 => Ok(Self::Confirm(draw::some(u, |u| confirm(delivered, u))?)),
            70..80 => configure(u),
            80..92 => control(OpenQueue { handle_parameters: second_queue(&second_uri, u)? }.into(), u),
            92..99 => {
                let handle_parameters = second_queue(&second_uri, u)?;
                control(CloseQueue { handle_parameters, is_final: u.arbitrary()? }.into(), u)
            }
            _ => control(Disconnect {}.into(), u),
        }
    }
}

fn queue_id(u: &mut Unstructured<'_>) -> Result<u32> {
    Ok(if u.ratio(7u8, 8)? { 0 } else { 1 })
}

/// Returns a GUID, and its number if it is from the small set.
fn guid(u: &mut Unstructured<'_>) -> Result<(MessageGuid, Option<u8>)> {
    let mut guid = [0x40; 16];
    if u.ratio(3u8, 4)? {
        guid[15] = u.int_in_range(0..=15)?;
        return Ok((MessageGuid(guid), Some(guid[15])));
    }
    // The first byte stays, because a GUID of zeros is no GUID.
    u.fill_buffer(&mut guid[1..])?;
    Ok((MessageGuid(guid), None))
}

fn put(u: &mut Unstructured<'_>) -> Result<AnyMessage> {
    Ok(AnyMessage { queue_id: queue_id(u)?, guid: guid(u)?.0, ..draw::message(u, false)? })
}

fn confirm(delivered: &SentIds<ConfirmMessage>, u: &mut Unstructured<'_>) -> Result<ConfirmMessage> {
    let queue_id = queue_id(u)?;
    let (guid, number) = guid(u)?;
    let known = number.and_then(|number| delivered.instead_of(number));
    Ok(known.copied().unwrap_or(ConfirmMessage { queue_id, guid, sub_queue_id: 0 }))
}

fn second_queue<'t>(uri: &'t str, u: &mut Unstructured<'_>) -> Result<QueueHandleParameters<'t>> {
    let flags = *u.choose(&[QueueFlags::READ | QueueFlags::WRITE, QueueFlags::READ, QueueFlags::WRITE])?;
    Ok(parameters(uri, 1, flags))
}

pub(super) fn parameters(uri: &str, q_id: u32, flags: QueueFlags) -> QueueHandleParameters<'_> {
    QueueHandleParameters {
        uri: Text::new(uri),
        q_id,
        flags,
        read_count: flags.contains(QueueFlags::READ).into(),
        write_count: flags.contains(QueueFlags::WRITE).into(),
        ..QueueHandleParameters::default()
    }
}

fn configure(u: &mut Unstructured<'_>) -> Result<AnyEvent> {
    let consumers = [ConsumerInfo {
        max_unconfirmed_messages: limit(u)?,
        max_unconfirmed_bytes: limit(u)?,
        consumer_priority: priority(u)?,
        consumer_priority_count: 1,
    }];
    let mut subscriptions = Vec::new();
    for _ in 0..u.int_in_range(0..=2u8)? {
        let text = Text::new(u.choose(&EXPRESSIONS)?);
        subscriptions.push(Subscription {
            s_id: u.arbitrary()?,
            expression: Expression { version: ExpressionVersion::E_VERSION_1, text },
            consumers: Array::new(&consumers),
        });
    }
    let stream_parameters =
        StreamParameters { subscriptions: Array::new(&subscriptions), ..StreamParameters::default() };
    control(ConfigureStream { q_id: queue_id(u)?, stream_parameters }.into(), u)
}

/// Returns mostly the default priority, because a server may refuse all others.
fn priority(u: &mut Unstructured<'_>) -> Result<i32> {
    let any: i32 = u.arbitrary()?;
    // Most random numbers have about half of their bits set, and the extreme ones do not.
    Ok(if (13..=19).contains(&any.count_ones()) { 0 } else { any })
}

/// Returns a limit of unconfirmed messages or bytes: a small one, or any.
fn limit(u: &mut Unstructured<'_>) -> Result<i64> {
    if u.ratio(1u8, 2)? { u.int_in_range(0..=3) } else { u.arbitrary() }
}

fn control(choice: ControlChoice<'_>, u: &mut Unstructured<'_>) -> Result<AnyEvent> {
    let message = ControlMessage::new(u.int_in_range(0..=i32::MAX)?, choice);
    let ber = message.to_ber().map_err(|_| Error::IncorrectFormat)?;
    Ok(AnyEvent::Schema(EventType::CONTROL, EncodingType::BER, ber))
}
