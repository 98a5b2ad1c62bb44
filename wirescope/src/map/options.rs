//! Settings for receivers, routes and senders.

use super::shapes::Form;
use super::{InputError, Side, expand};
use crate::fields::{FieldError, Fields};
use bridge_codec::{
    Code, ContentHash, DeliveryMode, Headers, Identity, Lifted, MapError, MqttProtocol, MqttReceiver,
    RejectedRule, RetryHeaders, Route, Rules, Timestamp, TraceContext, Unclassified,
};
use serde::de::Error;
use serde::de::value::MapDeserializer;
use serde::{Deserialize, Deserializer};
use serde_json::Value;
use std::iter;

const UNKNOWN: &str = "unknown option";

/// The options of `docs/mapping.md`.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(super) struct Options {
    #[serde(deserialize_with = "form")]
    now: Option<Timestamp>,
    #[serde(deserialize_with = "form")]
    send_now: Option<Timestamp>,
    #[serde(deserialize_with = "identities")]
    id_source: Vec<Identity>,

    pub(super) sns_unwrap: bool,
    #[serde(with = "ProtocolName")]
    pub(super) protocol: MqttProtocol,
    #[serde(deserialize_with = "form")]
    max_payload_bytes: Option<usize>,
    message_id: Option<MessageId>,
    client_id: String,
    broker_urls: Vec<String>,
    pub(super) link_address: Option<String>,
    pub(super) entity: String,

    trust_bridge_headers: bool,
    source: Option<String>,
    route_id: String,
    instance_id: String,
    route_override: Option<String>,
    #[serde(deserialize_with = "form")]
    binding_headers: Headers,
    #[serde(deserialize_with = "tracing")]
    tracing: Option<TraceContext>,
    #[serde(with = "DeliveryModeName")]
    delivery_mode: DeliveryMode,
    #[serde(with = "RetryHeadersName")]
    retry_headers: RetryHeaders,
    #[serde(with = "LiftedName")]
    lifted: Lifted,

    pub(super) address: Option<String>,
    pub(super) address_template: Option<String>,
    pub(super) configured_address: Option<String>,
    #[serde(deserialize_with = "transport")]
    pub(super) transport: Option<Side>,

    pub(super) queue_url: Option<String>,
    pub(super) message_group_id: Option<String>,
    pub(super) fifo: bool,
    #[serde(deserialize_with = "form")]
    pub(super) delay_seconds: Option<u32>,
    #[serde(deserialize_with = "form")]
    pub(super) max_message_bytes: Option<usize>,
    pub(super) widen_numbers: bool,
    pub(super) default_topic: Option<String>,
    #[serde(deserialize_with = "form")]
    pub(super) qos: Option<u8>,
    pub(super) retain: bool,
    #[serde(deserialize_with = "form")]
    pub(super) max_packet_size: Option<usize>,
    pub(super) durable: Option<bool>,
    pub(super) amqp_ttl: Option<Ttl>,
    #[serde(with = "UnclassifiedName")]
    pub(super) amqp_unclassified: Unclassified,
    #[serde(with = "RejectedName")]
    pub(super) amqp_rejected: RejectedRule,
    pub(super) exchange: String,
    pub(super) routing_key: Option<String>,
    pub(super) session_id: Option<String>,
    pub(super) default_queue: Option<String>,
}

/// Settings for receiver, route and sender. `docs/mapping.md` lists them.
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
        let options = expand(options)?;
        let mut given = Fields::of(&options).map_err(InputError)?.0.clone();
        // serde's errors do not say where they are, so each option is first read alone.
        for (name, value) in &given {
            let alone = Options::deserialize(MapDeserializer::new(iter::once((name.as_str(), value))));
            // Null selects the default of a known option.
            if let Some(reason) =
                alone.err().as_ref().map(reason).filter(|reason| !value.is_null() || reason == UNKNOWN)
            {
                return Err(InputError(FieldError::new(name, reason)));
            }
        }
        given.retain(|_, value| !value.is_null());
        let options = Options::deserialize(&Value::Object(given))
            .map_err(|error| InputError(FieldError::new("", reason(&error))))?;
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
            None | Some(MessageId::Random) => None,
            _ if protocol == MqttProtocol::V5 => {
                return Err(MapError::new(Code::InvalidConfig, "message_id", "is for MQTT 3.1.1"));
            }
            Some(MessageId::ContentHash) => Some(ContentHash::new(client_id, broker_urls)?),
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

/// Declares the words that options accept. A `remote` enum belongs to bridge-codec, which does not use serde.
macro_rules! words {
    ($($(#[$remote:meta])? $name:ident: $($word:literal $variant:ident),+;)+) => {$(
        #[derive(Clone, Copy, Debug, Deserialize)]
        $(#[$remote])?
        pub(super) enum $name {
            $(#[serde(rename = $word)] $variant),+
        }
    )+};
}

words! {
    MessageId: "random" Random, "content_hash" ContentHash;
    Ttl: "received" Received, "remaining" Remaining;
    #[serde(remote = "MqttProtocol")] ProtocolName: "5" V5, "3.1.1" V311;
    #[serde(remote = "DeliveryMode")] DeliveryModeName: "direct_hold" DirectHold, "shared_outbox" SharedOutbox;
    #[serde(remote = "RetryHeaders")] RetryHeadersName: "strip" Strip, "keep" Keep;
    #[serde(remote = "Lifted")] LiftedName: "strip" Strip, "keep" Keep;
    #[serde(remote = "Unclassified")] UnclassifiedName: "drop" Drop, "pass" Pass;
    #[serde(remote = "RejectedRule")] RejectedName: "by_condition" ByCondition, "permanent" Permanent;
}

/// Says what an option must be. serde's own text repeats the value, which can be a URL with a password.
fn reason(error: &serde_json::Error) -> String {
    let text = error.to_string();
    if text.starts_with("unknown field") {
        return UNKNOWN.into();
    }
    let is_of_serde = text.starts_with("invalid ") || text.starts_with("unknown variant");
    match text.rsplit_once(", expected ") {
        Some((_, "a boolean")) => "must be true or false".into(),
        Some((_, "a sequence")) => "must be a list".into(),
        Some((_, "a string" | "string or map")) => "must be text".into(),
        Some((_, expected)) if is_of_serde => format!("must be {expected}"),
        _ => text,
    }
}

fn form<'de, D: Deserializer<'de>, T: Form>(json: D) -> Result<T, D::Error> {
    T::read(&Value::deserialize(json)?).map_err(Error::custom)
}

/// A derived struct would also be read from a list.
fn tracing<'de, D: Deserializer<'de>>(json: D) -> Result<Option<TraceContext>, D::Error> {
    let value = Value::deserialize(json)?;
    let fields = Fields::of(&value).map_err(Error::custom)?;
    let text = |name| {
        fields.optional(name).map(|_| fields.read(name, String::read).map_err(D::Error::custom)).transpose()
    };
    Ok(Some(TraceContext { traceparent: text("traceparent")?, tracestate: text("tracestate")? }))
}

fn identities<'de, D: Deserializer<'de>>(json: D) -> Result<Vec<Identity>, D::Error> {
    let ids: Option<_> = Vec::<String>::deserialize(json)?.into_iter().map(Identity::new).collect();
    ids.ok_or_else(|| Error::custom("an ID must not be empty"))
}

fn transport<'de, D: Deserializer<'de>>(json: D) -> Result<Option<Side>, D::Error> {
    match String::deserialize(json)?.as_str() {
        "none" => Ok(None),
        name => Side::from_name(name).map(Some).ok_or_else(|| Error::custom("unknown transport")),
    }
}
