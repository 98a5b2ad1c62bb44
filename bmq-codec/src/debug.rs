//! `Debug` for types with payloads: it shows their lengths, because payloads are long and may be secret.

use crate::event::Body;
use crate::message::{AppBytes, AppData};
use crate::options::MessageOption;
use crate::properties::NewProperty;
use core::fmt;

/// Shows the length of bytes.
pub(crate) struct Hidden<'a>(pub(crate) &'a [u8]);

impl fmt::Debug for Hidden<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "<{} bytes>", self.0.len())
    }
}

impl fmt::Debug for AppBytes<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("AppBytes")
            .field("bytes", &Hidden(self.bytes))
            .field("has_properties", &self.has_properties)
            .field("compression", &self.compression)
            .field("schema_id", &self.schema_id)
            .finish_non_exhaustive()
    }
}

impl fmt::Debug for AppData<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Plain { properties, payload } => f
                .debug_struct("Plain")
                .field("properties", properties)
                .field("payload", &Hidden(payload))
                .finish(),
            Self::Zlib { properties, deflated, offset } => f
                .debug_struct("Zlib")
                .field("properties", properties)
                .field("deflated", &Hidden(deflated))
                .field("offset", offset)
                .finish(),
            Self::ZlibWithProperties { deflated, offset, style } => f
                .debug_struct("ZlibWithProperties")
                .field("deflated", &Hidden(deflated))
                .field("offset", offset)
                .field("style", style)
                .finish(),
        }
    }
}

impl fmt::Debug for Body<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut one = |name: &str, value: &dyn fmt::Debug| f.debug_tuple(name).field(value).finish();
        match self {
            Self::Control(schema) => one("Control", schema),
            Self::Put(messages) => one("Put", messages),
            Self::Confirm(items) => one("Confirm", items),
            Self::Push(messages) => one("Push", messages),
            Self::Ack(items) => one("Ack", items),
            Self::ClusterState(body) => one("ClusterState", body),
            Self::Elector(schema) => one("Elector", schema),
            Self::Storage(body) => one("Storage", body),
            Self::Recovery(body) => one("Recovery", body),
            Self::PartitionSync(body) => one("PartitionSync", body),
            Self::HeartbeatReq => f.write_str("HeartbeatReq"),
            Self::HeartbeatRsp => f.write_str("HeartbeatRsp"),
            Self::Reject(items) => one("Reject", items),
            Self::ReplicationReceipt(body) => one("ReplicationReceipt", body),
            Self::Authentication(schema) => one("Authentication", schema),
            Self::Unknown(body) => one("Unknown", &Hidden(body)),
        }
    }
}

impl fmt::Debug for MessageOption<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut one = |name: &str, value: &dyn fmt::Debug| f.debug_tuple(name).field(value).finish();
        match self {
            Self::SubQueueInfosPacked(rda) => one("SubQueueInfosPacked", rda),
            Self::SubQueueInfos(infos) => one("SubQueueInfos", infos),
            Self::SubQueueIdsOld(infos) => one("SubQueueIdsOld", infos),
            Self::MsgGroupId(id) => one("MsgGroupId", &Hidden(id)),
            Self::Unknown(view) => one("Unknown", view),
        }
    }
}

/// The same text as for a [`Property`](crate::Property).
impl fmt::Debug for NewProperty<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {:?}", self.name.escape_ascii(), self.value)
    }
}

#[cfg(test)]
#[cfg(feature = "alloc")]
mod tests {
    use super::*;
    use crate::compression::Inflater;
    use crate::{ConfirmBuilder, Event, EventHeader, EventType, NewPush, NewPut, PutBuilder};
    use std::format;
    use std::string::String;
    use std::vec::Vec;

    const PAYLOAD: &[u8] = b"secret";
    /// The payload in a derived `Debug`.
    const DERIVED: &str = "115, 101, 99";

    fn check(texts: &[String]) {
        for text in texts {
            assert!(!text.contains(DERIVED) && !text.contains("secret"), "{text}");
            assert!(["bytes>", "len", "left"].iter().any(|length| text.contains(length)), "{text}");
        }
    }

    #[test]
    fn debug_shows_the_length_of_payloads() {
        let new = NewPut { payload: PAYLOAD, ..NewPut::default() };
        let push = NewPush { payload: PAYLOAD, ..NewPush::default() };
        let mut event = PutBuilder::new(Vec::new());
        event.push(&new).unwrap();
        check(&[format!("{new:?}"), format!("{push:?}"), format!("{event:?}")]);
        let bytes = event.into_buffer();
        let Body::Put(mut messages) = Event::decode(&bytes).unwrap().body().unwrap() else { panic!() };
        let message = messages.next().unwrap().unwrap();
        let mut inflater = Inflater::new();
        let contents = format!("{:?}", message.contents(&mut inflater, 100).unwrap());
        let bytes = format!("{:?}", message.app_bytes());
        check(&[format!("{message:?}"), format!("{:?}", message.app().unwrap()), contents, bytes]);
    }

    #[test]
    fn debug_shows_the_length_of_bodies() {
        for event_type in [EventType::STORAGE, EventType::RECOVERY, EventType(20), EventType::CONTROL] {
            let mut bytes = EventHeader::new(event_type, 14).pack().to_vec();
            bytes.extend(PAYLOAD);
            let event = Event::decode(&bytes).unwrap();
            check(&[format!("{:?}", event.body().unwrap())]);
        }
    }

    #[test]
    fn debug_shows_the_length_of_iterators_and_options() {
        // A CONFIRM event whose GUIDs contain the payload.
        let mut body = [0; 52];
        body[0] = 0x16;
        body[8..14].copy_from_slice(PAYLOAD);
        let items = crate::Confirms::decode(&body, 8).unwrap();
        check(&[format!("{:?}", items.iter())]);
        let mut event = ConfirmBuilder::new(Vec::new());
        items.iter().for_each(|item| event.push(&item).unwrap());
        check(&[format!("{event:?}")]);
        // A message group id and entries that contain the payload.
        let bytes = [&[0x08, 0, 0, 3][..], PAYLOAD, &[2, 2], &[0x0C, 0x40, 0, 3], PAYLOAD, &[0, 0]].concat();
        for option in crate::Options::new(&bytes, 0, crate::Strictness::Official) {
            match option.unwrap().value().unwrap() {
                MessageOption::SubQueueInfos(crate::SubQueueInfos::Encoded(infos)) => {
                    check(&[format!("{infos:?}")]);
                }
                value => check(&[format!("{value:?}")]),
            }
        }
        let subscriptions = [crate::schema::Subscription::default()];
        let array = crate::schema::Array::from(&subscriptions[..]);
        assert_eq!(format!("{:?}", array.iter()), "Iter { left: 1, .. }");
    }

    #[cfg(feature = "arbitrary")]
    #[test]
    fn debug_shows_the_contents_of_random_events() {
        use crate::generate::{AnyEvent, AnyMessage, AnyOption};
        let message = AnyMessage {
            queue_id: 1,
            guid: crate::MessageGuid::UNSET,
            flags: 0,
            schema_id: crate::SchemaId(1),
            options: [AnyOption::GroupId(PAYLOAD.into())].into(),
            properties: [NewProperty::new("p", crate::PropertyValue::Binary(PAYLOAD)).into()].into(),
            payload: PAYLOAD.into(),
            compress: false,
        };
        let option = format!("{:?}", AnyOption::GroupId(PAYLOAD.into()));
        let event = AnyEvent::Carried(EventType::STORAGE, PAYLOAD.into());
        let schema = AnyEvent::Schema(EventType::CONTROL, crate::EncodingType::BER, PAYLOAD.into());
        for (text, count) in
            [(format!("{message:?}"), 3), (option, 1), (format!("{event:?}"), 1), (format!("{schema:?}"), 1)]
        {
            assert_eq!(text.matches(r#"b"secret""#).count(), count, "{text}");
        }
        // The same values are hidden in the types that real messages have.
        check(&[format!("{:?}", message.properties), format!("{:?}", message.options())]);
    }
}
