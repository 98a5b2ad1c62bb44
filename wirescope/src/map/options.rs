//! Settings for receivers, routes and senders.

use super::shapes::{self, expect_text};
use super::{InputError, Side, expand};
use crate::fields::{FieldError, Fields};
use bridge_codec::{
    Amqp091Sender, AmqpReceiver, AmqpSender, AsbReceiver, AsbSender, BmqSender, Code, ContentHash,
    DeliveryMode, FilaSender, Identity, Lifted, MapError, MqttProtocol, MqttReceiver, MqttSender, MxSender,
    RejectedRule, RetryHeaders, Route, Rules, SqsReceiver, SqsSender, Timestamp, TraceContext, Unclassified,
};
use serde_json::Value;

/// The names of all options.
const NAMES: [&str; 43] = [
    "now",
    "send_now",
    "id_source",
    "sns_unwrap",
    "max_payload_bytes",
    "protocol",
    "message_id",
    "client_id",
    "broker_urls",
    "link_address",
    "entity",
    "trust_bridge_headers",
    "source",
    "route_id",
    "instance_id",
    "route_override",
    "binding_headers",
    "tracing",
    "delivery_mode",
    "address",
    "address_template",
    "configured_address",
    "transport",
    "queue_url",
    "fifo",
    "message_group_id",
    "delay_seconds",
    "max_message_bytes",
    "default_topic",
    "default_queue",
    "exchange",
    "routing_key",
    "session_id",
    "qos",
    "retain",
    "max_packet_size",
    "durable",
    "retry_headers",
    "lifted",
    "amqp_unclassified",
    "amqp_rejected",
    "amqp_ttl",
    "widen_numbers",
];

/// The names of the rules.
pub(super) const RULES: [(&str, Rules); 2] = [("preserve", Rules::Preserve), ("gobridge", Rules::Gobridge)];

/// Settings for receiver, route and sender. `docs/mapping.md` lists them.
#[derive(Clone, Debug)]
pub struct Settings {
    pub(super) rules: Rules,
    /// The number of earlier messages, which keeps their new IDs apart.
    earlier_messages: u64,
    pub(super) now: Timestamp,
    pub(super) send_now: Timestamp,
    id_source: Vec<Identity>,
    pub(super) sqs_in: SqsReceiver,
    mqtt_in: MqttReceiver,
    /// The client ID and broker URLs, if message IDs are hashes of the content.
    hashed: Option<(String, Vec<String>)>,
    pub(super) amqp_in: AmqpReceiver,
    pub(super) asb_in: AsbReceiver,
    route: Route,
    pub(super) address: Option<String>,
    pub(super) address_template: Option<String>,
    /// The transport whose rules an address must follow.
    pub(super) transport: Side,
    default_queue: Option<String>,
    amqp091_out: Amqp091Sender,
    asb_out: AsbSender,
    mx_out: MxSender,
    sqs_out: SqsSender,
    mqtt_out: MqttSender,
    amqp_out: AmqpSender,
    pub(super) rejected: RejectedRule,
    /// The rules for the `ttl` of AMQP 1.0, if an option chooses them.
    pub(super) ttl_rules: Option<Rules>,
    pub(super) widens_numbers: bool,
}

impl Settings {
    /// Reads options from a JSON object. `now` is the current time, unless the options set it.
    ///
    /// # Errors
    /// Returns an error for an unknown option or an invalid value.
    pub fn read(options: &Value, now: Timestamp) -> Result<Self, InputError> {
        let options = expand(options)?;
        Fields::of(&options).and_then(|options| read(options, now)).map_err(InputError)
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
        [&self.address, &self.address_template].into_iter().flatten().any(|text| !text.is_empty())
    }

    /// Sends MQTT messages at QoS 0.
    pub(super) fn use_qos_0(&mut self) {
        self.mqtt_out.qos = 0;
    }

    /// Returns the source of new message IDs.
    pub(super) fn ids(&self) -> Ids {
        Ids { source: self.id_source.clone().into_iter(), drawn: u128::from(self.earlier_messages) << 64 }
    }

    /// Returns the route for this kind of source. The option `source` takes precedence.
    pub(super) fn route(&self, source: Option<&str>) -> Route {
        let mut route = self.route.clone();
        route.source = route.source.or(source.map(String::from));
        route
    }

    /// Returns the MQTT receiver, or an error for settings that gobridge rejects.
    pub(super) fn mqtt_in(&self) -> Result<MqttReceiver, MapError> {
        let content_hash = match &self.hashed {
            None => None,
            Some(_) if self.mqtt_in.protocol == MqttProtocol::V5 => {
                return Err(MapError::new(Code::InvalidConfig, "message_id", "is for MQTT 3.1.1"));
            }
            Some((client_id, broker_urls)) => Some(ContentHash::new(client_id, broker_urls)?),
        };
        Ok(MqttReceiver { content_hash, ..self.mqtt_in.clone() })
    }

    /// Returns true if the sender of `transport` is configured for one address.
    pub(super) fn has_fixed_address(&self) -> bool {
        match self.transport {
            Side::Sqs => self.sqs_out.queue_name.is_some() || self.sqs_out.queue_url.is_some(),
            Side::Amqp => self.amqp_out.configured_address.is_some(),
            Side::Asb => self.asb_out.configured_address.is_some(),
            _ => false,
        }
    }

    pub(super) fn sqs_out(&self, address: Option<String>) -> SqsSender {
        SqsSender { address, ..self.sqs_out.clone() }
    }

    pub(super) fn mqtt_out(&self, address: Option<String>) -> MqttSender {
        MqttSender { address, ..self.mqtt_out.clone() }
    }

    pub(super) fn amqp091_out(&self, address: Option<String>) -> Amqp091Sender {
        Amqp091Sender { address, ..self.amqp091_out.clone() }
    }

    pub(super) fn asb_out(&self, address: Option<String>) -> AsbSender {
        AsbSender { address, ..self.asb_out.clone() }
    }

    pub(super) fn fila_out(&self, address: Option<String>) -> FilaSender {
        FilaSender { address, default_queue: self.default_queue.clone() }
    }

    pub(super) fn bmq_out(&self, address: Option<String>) -> BmqSender {
        BmqSender { address, default_queue: self.default_queue.clone() }
    }

    pub(super) fn mx_out(&self, address: Option<String>) -> MxSender {
        MxSender { address, ..self.mx_out.clone() }
    }

    pub(super) fn amqp_out(&self, address: Option<String>) -> AmqpSender {
        AmqpSender { address, ..self.amqp_out.clone() }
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

fn read(options: Fields<'_>, now: Timestamp) -> Result<Settings, FieldError> {
    if let Some(name) = options.0.keys().find(|name| !NAMES.contains(&name.as_str())) {
        return Err(FieldError::new(name, "unknown option"));
    }
    let time = |name, default| {
        options
            .optional(name)
            .map_or(Ok(default), |value| shapes::time(value).map_err(|error| error.within(name)))
    };
    let now = time("now", now)?;
    let configured_address = text(options, "configured_address")?;
    let exchange = text(options, "exchange")?.unwrap_or_default();
    let routing_key = text(options, "routing_key")?;
    let durable = flag(options, "durable", true)?;
    let protocol = choice(options, "protocol", &[("5", MqttProtocol::V5), ("3.1.1", MqttProtocol::V311)])?;
    let is_hashed = choice(options, "message_id", &[("random", false), ("content_hash", true)])?;
    let client_id = text(options, "client_id")?.unwrap_or_default();
    let broker_urls = options.each("broker_urls", |url| Ok(expect_text(url)?.to_owned()))?;
    Ok(Settings {
        rules: Rules::default(),
        earlier_messages: 0,
        now,
        send_now: time("send_now", now)?,
        id_source: options.each("id_source", identity)?,
        sqs_in: SqsReceiver { sns_unwrap: flag(options, "sns_unwrap", false)? },
        mqtt_in: MqttReceiver {
            max_payload_bytes: count(options, "max_payload_bytes")?,
            protocol,
            content_hash: None,
        },
        hashed: is_hashed.then_some((client_id, broker_urls)),
        amqp_in: AmqpReceiver { link_address: text(options, "link_address")? },
        asb_in: AsbReceiver { entity: text(options, "entity")?.unwrap_or_default() },
        route: route(options)?,
        address: text(options, "address")?,
        default_queue: text(options, "default_queue")?,
        address_template: text(options, "address_template")?,
        transport: match text(options, "transport")?.as_deref() {
            None | Some("none") => Side::Envelope,
            Some(name) => {
                Side::from_name(name).ok_or_else(|| FieldError::new("transport", "unknown transport"))?
            }
        },
        sqs_out: SqsSender {
            queue_url: text(options, "queue_url")?,
            fifo: flag(options, "fifo", false)?,
            message_group_id: text(options, "message_group_id")?,
            delay_seconds: options.number_or("delay_seconds", 0)?,
            max_message_bytes: options.number_or("max_message_bytes", 0)?,
            queue_name: configured_address.clone(),
            address: None,
        },
        amqp091_out: Amqp091Sender {
            exchange: exchange.clone(),
            routing_key: routing_key.clone(),
            durable,
            address: None,
        },
        asb_out: AsbSender {
            configured_address: configured_address.clone(),
            session_id: text(options, "session_id")?,
            address: None,
        },
        mx_out: MxSender { exchange, routing_key, address: None },
        mqtt_out: MqttSender {
            protocol,
            default_topic: text(options, "default_topic")?,
            qos: options.number_or("qos", MqttSender::default().qos)?,
            retain: flag(options, "retain", false)?,
            max_packet_size: count(options, "max_packet_size")?,
            address: None,
        },
        amqp_out: AmqpSender {
            durable,
            configured_address,
            unclassified: choice(
                options,
                "amqp_unclassified",
                &[("drop", Unclassified::Drop), ("pass", Unclassified::Pass)],
            )?,
            address: None,
        },
        ttl_rules: options
            .optional("amqp_ttl")
            .map(|_| {
                choice(options, "amqp_ttl", &[("received", Rules::Gobridge), ("remaining", Rules::Preserve)])
            })
            .transpose()?,
        widens_numbers: flag(options, "widen_numbers", false)?,
        rejected: choice(
            options,
            "amqp_rejected",
            &[("by_condition", RejectedRule::ByCondition), ("permanent", RejectedRule::Permanent)],
        )?,
    })
}

fn route(options: Fields<'_>) -> Result<Route, FieldError> {
    let tracing = options.optional("tracing").map(|value| {
        let tracing = Fields::of(value)?;
        Ok(TraceContext {
            traceparent: text(tracing, "traceparent")?,
            tracestate: text(tracing, "tracestate")?,
        })
    });
    Ok(Route {
        trust_bridge_headers: flag(options, "trust_bridge_headers", false)?,
        source: text(options, "source")?,
        route_id: text(options, "route_id")?.unwrap_or_default(),
        instance_id: text(options, "instance_id")?.unwrap_or_default(),
        route_override: text(options, "route_override")?,
        binding_headers: shapes::envelope::headers(options, "binding_headers")?,
        tracing: tracing.transpose().map_err(|error: FieldError| error.within("tracing"))?,
        delivery_mode: choice(
            options,
            "delivery_mode",
            &[("direct_hold", DeliveryMode::DirectHold), ("shared_outbox", DeliveryMode::SharedOutbox)],
        )?,
        retry_headers: choice(
            options,
            "retry_headers",
            &[("strip", RetryHeaders::Strip), ("keep", RetryHeaders::Keep)],
        )?,
        lifted: choice(options, "lifted", &[("strip", Lifted::Strip), ("keep", Lifted::Keep)])?,
    })
}

fn identity(value: &Value) -> Result<Identity, FieldError> {
    Identity::new(expect_text(value)?).ok_or_else(|| FieldError::new("", "must not be empty"))
}

fn text(options: Fields<'_>, name: &str) -> Result<Option<String>, FieldError> {
    options.optional(name).map(|_| options.text(name).map(str::to_owned)).transpose()
}

fn count(options: Fields<'_>, name: &str) -> Result<Option<usize>, FieldError> {
    options.optional(name).map(|_| options.number(name)).transpose()
}

fn flag(options: Fields<'_>, name: &str, default: bool) -> Result<bool, FieldError> {
    match options.optional(name) {
        None => Ok(default),
        Some(Value::Bool(flag)) => Ok(*flag),
        Some(_) => Err(FieldError::new(name, "must be true or false")),
    }
}

/// Reads an option that accepts one of several words. The first word is the default.
pub(super) fn choice<T: Copy>(options: Fields<'_>, name: &str, words: &[(&str, T)]) -> Result<T, FieldError> {
    let word = options.optional(name).map(|_| options.text(name)).transpose()?;
    let found = match word {
        None => words.first(),
        Some(word) => words.iter().find(|(known, _)| *known == word),
    };
    found.map(|(_, value)| *value).ok_or_else(|| {
        let words: Vec<_> = words.iter().map(|(word, _)| *word).collect();
        FieldError::new(name, format!("must be one of {}", words.join(", ")))
    })
}
