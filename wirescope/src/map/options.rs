//! Settings for receivers, routes and senders.

use super::shapes::Form;
use super::{InputError, Side, expand};
use crate::fields::{FieldError, Fields};
use bridge_codec::{
    Code, ContentHash, DeliveryMode, Headers, Identity, Lifted, MapError, MqttProtocol, MqttReceiver,
    RejectedRule, RetryHeaders, Route, Rules, Timestamp, TraceContext, Unclassified,
};
use serde_json::Value;

/// Declares the struct of the options. Each field has the [`Form`] of its type, unless `with` names a function that reads it.
macro_rules! options {
    ($($visibility:vis $name:ident: $type:ty $(, with $read:expr)?;)+) => {
        /// The options of `docs/inspector/mapping.md`.
        #[derive(Clone, Debug, Default)]
        pub(super) struct Options {
            $($visibility $name: $type,)+
        }

        impl Options {
            /// Sets an option. Null leaves it at its default.
            fn set(&mut self, name: &str, value: &Value) -> Result<(), FieldError> {
                match name {
                    $(stringify!($name) if value.is_null() => {})+
                    $(stringify!($name) => self.$name = options!(@reader $($read)?)(value)?,)+
                    _ => return Err(FieldError::new("", "unknown option")),
                }
                Ok(())
            }
        }
    };
    (@reader) => { Form::read };
    (@reader $read:expr) => { $read };
}

options! {
    now: Option<Timestamp>;
    send_now: Option<Timestamp>;
    id_source: Vec<Identity>, with identities;

    pub(super) sns_unwrap: bool;
    pub(super) protocol: MqttProtocol, with either(("5", MqttProtocol::V5), ("3.1.1", MqttProtocol::V311));
    max_payload_bytes: Option<usize>;
    message_id: MessageId, with either(("random", MessageId::Random), ("content_hash", MessageId::ContentHash));
    client_id: String;
    broker_urls: Vec<String>, with texts;
    pub(super) link_address: Option<String>;
    pub(super) entity: String;

    trust_bridge_headers: bool;
    source: Option<String>;
    route_id: String;
    instance_id: String;
    route_override: Option<String>;
    binding_headers: Headers;
    tracing: Option<TraceContext>, with tracing;
    delivery_mode: DeliveryMode,
        with either(("direct_hold", DeliveryMode::DirectHold), ("shared_outbox", DeliveryMode::SharedOutbox));
    retry_headers: RetryHeaders, with either(("strip", RetryHeaders::Strip), ("keep", RetryHeaders::Keep));
    lifted: Lifted, with either(("strip", Lifted::Strip), ("keep", Lifted::Keep));

    pub(super) address: Option<String>;
    pub(super) address_template: Option<String>;
    pub(super) configured_address: Option<String>;
    pub(super) transport: Option<Side>, with transport;

    pub(super) queue_url: Option<String>;
    pub(super) message_group_id: Option<String>;
    pub(super) fifo: bool;
    pub(super) delay_seconds: Option<u32>;
    pub(super) max_message_bytes: Option<usize>;
    pub(super) widen_numbers: bool;
    pub(super) default_topic: Option<String>;
    pub(super) qos: Option<u8>;
    pub(super) retain: bool;
    pub(super) max_packet_size: Option<usize>;
    pub(super) durable: Option<bool>;
    pub(super) amqp_ttl: Option<Ttl>, with either(("received", Some(Ttl::Received)), ("remaining", Some(Ttl::Remaining)));
    pub(super) amqp_unclassified: Unclassified, with either(("drop", Unclassified::Drop), ("pass", Unclassified::Pass));
    pub(super) amqp_rejected: RejectedRule,
        with either(("by_condition", RejectedRule::ByCondition), ("permanent", RejectedRule::Permanent));
    pub(super) exchange: String;
    pub(super) routing_key: Option<String>;
    pub(super) session_id: Option<String>;
    pub(super) default_queue: Option<String>;
}

/// The source of the ids of MQTT 3.1.1.
#[derive(Clone, Copy, Debug, Default)]
enum MessageId {
    #[default]
    Random,
    ContentHash,
}

/// The `ttl` that an AMQP 1.0 sender sets.
#[derive(Clone, Copy, Debug)]
pub(super) enum Ttl {
    Received,
    Remaining,
}

/// Settings for receiver, route and sender. `docs/inspector/mapping.md` lists them.
#[derive(Clone, Debug)]
pub struct Settings {
    pub(super) options: Options,
    pub(super) rules: Rules,
    /// The number of earlier messages, which keeps their new IDs apart.
    earlier_messages: u64,
    pub(super) now: Timestamp,
    pub(super) send_now: Timestamp,
}

impl Settings {
    /// Reads options from a JSON object. `now` is the current time, unless the options set it.
    ///
    /// # Errors
    /// Returns an error for an unknown option or an invalid value.
    pub fn read(options: &Value, now: Timestamp) -> Result<Self, InputError> {
        let given = expand(options)?;
        let mut options = Options::default();
        for (name, value) in Fields::of(&given).map_err(InputError)?.0 {
            options.set(name, value).map_err(|error| InputError(FieldError::new(name, error.to_string())))?;
        }
        let now = options.now.unwrap_or(now);
        let send_now = options.send_now.unwrap_or(now);
        Ok(Self { options, rules: Rules::default(), earlier_messages: 0, now, send_now })
    }

    /// Sets the rules of the mapping.
    #[must_use]
    pub fn with_rules(self, rules: Rules) -> Self {
        Self { rules, ..self }
    }

    /// Moves on to the next message, so that its new IDs differ from those of the earlier ones. With gobridge's
    /// rules, each message gets the same ones.
    pub fn next_message(&mut self) {
        self.earlier_messages += u64::from(self.rules == Rules::Preserve);
    }

    /// Returns true if an option gives the messages an address.
    #[must_use]
    pub fn has_address(&self) -> bool {
        let Options { address, address_template, .. } = &self.options;
        [address, address_template].into_iter().flatten().any(|text| !text.is_empty())
    }

    /// Returns the source of new message IDs.
    pub(super) fn ids(&self) -> Ids {
        let source = self.options.id_source.clone().into_iter();
        Ids { source, drawn: u128::from(self.earlier_messages) << 64 }
    }

    /// Returns the route for this kind of source. The option `source` takes precedence.
    pub(super) fn route(&self, source: Option<&str>) -> Route {
        let options = self.options.clone();
        Route {
            trust_bridge_headers: options.trust_bridge_headers,
            source: options.source.or(source.map(String::from)),
            route_id: options.route_id,
            instance_id: options.instance_id,
            route_override: options.route_override,
            binding_headers: options.binding_headers,
            tracing: options.tracing,
            delivery_mode: options.delivery_mode,
            retry_headers: options.retry_headers,
            lifted: options.lifted,
        }
    }

    /// Returns the MQTT receiver, or an error for settings that gobridge rejects.
    pub(super) fn mqtt_in(&self) -> Result<MqttReceiver, MapError> {
        let Options { max_payload_bytes, protocol, ref client_id, ref broker_urls, .. } = self.options;
        let content_hash = match self.options.message_id {
            MessageId::Random => None,
            _ if protocol == MqttProtocol::V5 => {
                return Err(MapError::new(Code::InvalidConfig, "message_id", "is for MQTT 3.1.1"));
            }
            MessageId::ContentHash => Some(ContentHash::new(client_id, broker_urls)?),
        };
        Ok(MqttReceiver { max_payload_bytes, protocol, content_hash })
    }
}

/// Generates message IDs: first those of the option `id_source`, then consecutive numbers.
#[derive(Debug)]
pub(super) struct Ids {
    source: std::vec::IntoIter<Identity>,
    drawn: u128,
}

impl Ids {
    pub(super) fn draw(&mut self) -> Identity {
        self.source.next().unwrap_or_else(|| {
            self.drawn += 1;
            Identity::new(format!("{:032x}", self.drawn)).expect("32 digits")
        })
    }
}

/// Returns a function that reads one of two words. Its error does not repeat the value, which can be a URL with a password.
fn either<T>(first: (&str, T), second: (&str, T)) -> impl FnOnce(&Value) -> Result<T, FieldError> {
    move |value| match String::read(value)? {
        word if word == first.0 => Ok(first.1),
        word if word == second.0 => Ok(second.1),
        _ => Err(FieldError::new("", format!("must be `{}` or `{}`", first.0, second.0))),
    }
}

fn texts(value: &Value) -> Result<Vec<String>, FieldError> {
    let items = value.as_array().ok_or_else(|| FieldError::new("", "must be a list"))?;
    items.iter().map(String::read).collect()
}

fn tracing(value: &Value) -> Result<Option<TraceContext>, FieldError> {
    let fields = Fields::of(value)?;
    let text = |name| fields.optional(name).map(|_| fields.read(name, String::read)).transpose();
    Ok(Some(TraceContext { traceparent: text("traceparent")?, tracestate: text("tracestate")? }))
}

fn identities(value: &Value) -> Result<Vec<Identity>, FieldError> {
    let ids: Option<_> = texts(value)?.into_iter().map(Identity::new).collect();
    ids.ok_or_else(|| FieldError::new("", "an ID must not be empty"))
}

fn transport(value: &Value) -> Result<Option<Side>, FieldError> {
    match String::read(value)?.as_str() {
        "none" => Ok(None),
        name => Side::from_name(name).map(Some).ok_or_else(|| FieldError::new("", "unknown transport")),
    }
}
