//! `Debug` for generated events. A fuzzer prints it for a failure, so it hides nothing.

use super::{AnyEvent, AnyMessage, AnyOption};
use crate::{Body, Event, OwnedProperty, PropertyValue};
use alloc::vec::Vec;
use core::fmt;

/// Shows bytes as a literal.
struct Shown<'a>(&'a [u8]);

impl fmt::Debug for Shown<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "b\"{}\"", self.0.escape_ascii())
    }
}

struct ShownProperty<'a>(&'a OwnedProperty);

impl fmt::Debug for ShownProperty<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let property = self.0.as_new();
        let name = property.name.escape_ascii();
        match property.value {
            PropertyValue::String(bytes) => write!(f, "{name}: STRING {:?}", Shown(bytes)),
            PropertyValue::Binary(bytes) => write!(f, "{name}: BINARY {:?}", Shown(bytes)),
            _ => property.fmt(f),
        }
    }
}

impl fmt::Debug for AnyEvent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Put(dialect, messages) => f.debug_tuple("Put").field(dialect).field(messages).finish(),
            Self::Push(dialect, messages) => f.debug_tuple("Push").field(dialect).field(messages).finish(),
            Self::Ack(items) => f.debug_tuple("Ack").field(items).finish(),
            Self::Confirm(items) => f.debug_tuple("Confirm").field(items).finish(),
            Self::Reject(items) => f.debug_tuple("Reject").field(items).finish(),
            Self::Schema(kind, encoding, body) => {
                let mut shown = f.debug_tuple("Schema");
                shown.field(kind).field(encoding);
                // The body can be any bytes, and its decoded form hides credentials. So the bytes always follow.
                if let Ok(bytes) = self.bytes()
                    && let Ok(Body::Control(schema) | Body::Authentication(schema) | Body::Elector(schema)) =
                        Event::decode(&bytes).and_then(|event| event.body())
                    && let Ok(message) = schema.message(&mut Vec::new(), &mut |_| ())
                {
                    shown.field(&message);
                }
                shown.field(&Shown(body)).finish()
            }
            Self::Heartbeat(request) => f.debug_tuple("Heartbeat").field(request).finish(),
            Self::Carried(kind, body) => f.debug_tuple("Carried").field(kind).field(&Shown(body)).finish(),
        }
    }
}

impl fmt::Debug for AnyMessage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let properties: Vec<_> = self.properties.iter().map(ShownProperty).collect();
        f.debug_struct("AnyMessage")
            .field("queue_id", &self.queue_id)
            .field("guid", &self.guid)
            .field("flags", &self.flags)
            .field("schema_id", &self.schema_id)
            .field("options", &self.options)
            .field("properties", &properties)
            .field("payload", &Shown(&self.payload))
            .field("compress", &self.compress)
            .finish()
    }
}

impl fmt::Debug for AnyOption {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::GroupId(id) => f.debug_tuple("MsgGroupId").field(&Shown(id)).finish(),
            _ => self.view().fmt(f),
        }
    }
}
