//! Maps messages between brokers as the message bridge gobridge does, without I/O.
//!
//! A receiver turns the message of its transport into an [`Envelope`], a [`Route`] changes its headers, and a sender turns
//! it into the message of another transport.
//!
//! | transport | into the envelope | out of the envelope |
//! |---|---|---|
//! | AWS SQS | [`sqs_to_envelope`] | [`envelope_to_sqs`] |
//! | MQTT 5 and 3.1.1 | [`mqtt_to_envelope`] | [`envelope_to_mqtt`] |
//! | AMQP 1.0 | [`amqp_to_envelope`] | [`envelope_to_amqp`] |
//! | AMQP 0.9.1 (RabbitMQ) | [`amqp091_to_envelope`] | [`envelope_to_amqp091`] |
//! | Azure Service Bus | [`asb_to_envelope`] | [`envelope_to_asb`] |
//! | Fila | [`fila_to_envelope`] | [`envelope_to_fila`]; for today's servers [`envelope_to_deployed_fila`] |
//! | BlazingMQ | [`bmq_to_envelope`] | [`envelope_to_bmq`] |
//! | MessageX | [`mx_to_envelope`] | [`envelope_to_mx`] |
//!
//! gobridge does not support Fila, BlazingMQ and MessageX, so this crate defines their mappings.
//!
//! All of these are pure functions; the time and new ids are arguments. They return a [`Report`] of what was left out, why,
//! and under which [`Counter`]. An error has a [`Code`], which says whether to try again.
//!
//! ```
//! # #[cfg(feature = "alloc")]
//! # fn example() -> Result<(), Box<dyn std::error::Error>> {
//! use bridge_codec::{Identity, MqttPublish, Route, SqsSender, Timestamp};
//! use bridge_codec::{envelope_to_sqs, mqtt_to_envelope};
//!
//! let now = Timestamp::from_millis(1_772_366_400_000);
//! let new_id = || Identity::new("5f2b9c1e-8a4d-4c36-9b70-2d1e6f3a8c55").unwrap();
//! let publish = MqttPublish { topic: "plant/7/temp".into(), payload: "21.5".into(), ..MqttPublish::default() };
//!
//! let received = mqtt_to_envelope(publish, &Default::default(), now, new_id)?;
//! let carried = Route::default().carry(received.value, now, new_id)?;
//! let sent = envelope_to_sqs(&carried.envelope, &SqsSender::default())?;
//!
//! assert_eq!(sent.value.body, "21.5");
//! assert_eq!(sent.value.attribute("mqtt.topic").unwrap().as_text(), Some("plant/7/temp"));
//! # Ok(())
//! # }
//! # #[cfg(feature = "alloc")]
//! # example().unwrap();
//! ```
//!
//! # Differences from gobridge
//!
//! The defaults are what a running bridge does, by its source code of October 2026. Where its page "Message mapping between
//! transports" or other documents say something else, an option selects that: [`RetryHeaders`], [`Lifted`],
//! [`Unclassified`], [`RejectedRule`].
//!
//! On these points, this crate differs on purpose:
//!
//! - **Headers are a map** in the byte order of their names, so every mapping gives the same message every time.
//! - **Times have milliseconds**, as SQS and AMQP have them.
//! - **SNS notifications** are recognised by the exact names of their members, not in any case.
//! - **SQS attributes** that SQS would refuse (empty values, invalid characters) are left out and counted. gobridge sends
//!   them, and SQS refuses the whole message each time.
//! - **An empty `amqp10.message-id`** gives way to the identity.
//! - **AMQP conditions** are also recognised without `amqp:`.
//! - **Tables of AMQP 0.9.1** get signed numbers instead of unsigned ones. The library that gobridge uses refuses the whole
//!   message for an unsigned number of over 8 bits, and also for a table inside a table.
//! - **UUIDs of Azure Service Bus** become text. gobridge keeps them as they are, and only AMQP senders can send that.
//! - **Malformed SQS messages** stay in the queue. They are deleted after `poison_max_receives` receives.
//! - **MQTT publishes with too many properties** are detected before any property is kept, with the Packet Identifier to
//!   acknowledge. A packet that MQTT calls malformed or a protocol error closes the connection.
//! - **AMQP sections** must be in their order, and only parts of the body may repeat. Text fields may be strings or symbols,
//!   and a missing body is an empty one.
//!
//! # Features
//!
//! | feature | what it adds |
//! |---|---|
//! | `std` (default) | the same as `alloc` |
//! | `alloc` | messages and mappings; without it only names, times, error codes and brokers' answers are available |
//! | `mqtt` | `MqttPacket`: PUBLISH packets of MQTT 5 |
//! | `amqp` | `AmqpSections`: the sections of AMQP 1.0 messages |
//! | `sqs` | `sqs::api`: the JSON of SendMessage, SendMessageBatch and ReceiveMessage |
//! | `fila`, `bmq` | conversion from and to the types of `fila-codec` and `bmq-codec` |
#![no_std]
#![forbid(unsafe_code)]
#![cfg_attr(docsrs, feature(doc_cfg))]
#![cfg_attr(test, allow(clippy::arithmetic_side_effects, clippy::as_conversions, unreachable_pub))]

#[cfg(any(feature = "alloc", test))]
extern crate alloc;
#[cfg(any(feature = "std", test))]
extern crate std;

#[cfg(feature = "alloc")]
mod address;
pub mod amqp;
#[cfg(feature = "alloc")]
pub mod amqp091;
#[cfg(feature = "alloc")]
pub mod asb;
#[cfg(feature = "alloc")]
pub mod bmq;
#[cfg(feature = "alloc")]
mod envelope;
mod error;
#[cfg(feature = "alloc")]
pub mod fila;
#[cfg(feature = "alloc")]
mod json;
pub mod mqtt;
#[cfg(feature = "alloc")]
pub mod mx;
pub mod names;
#[cfg(feature = "alloc")]
mod own;
#[cfg(feature = "alloc")]
mod properties;
#[cfg(feature = "alloc")]
mod report;
#[cfg(feature = "alloc")]
mod route;
pub mod sqs;
mod time;

#[cfg(feature = "alloc")]
pub use address::{AddressTemplate, check_address};
#[cfg(feature = "amqp")]
pub use amqp::{AmqpAnnotations, AmqpSections};
#[cfg(feature = "alloc")]
pub use amqp::{
    AmqpArray, AmqpBody, AmqpHeader, AmqpId, AmqpMessage, AmqpProperties, AmqpReceiver, AmqpSender,
    AmqpValue, Unclassified, amqp_to_envelope, envelope_to_amqp,
};
pub use amqp::{AmqpOutcome, RejectedRule};
#[cfg(feature = "alloc")]
pub use amqp091::{Amqp091Message, Amqp091Sender, amqp091_to_envelope, envelope_to_amqp091};
#[cfg(feature = "alloc")]
pub use asb::{AsbMessage, AsbReceiver, AsbSender, asb_to_envelope, envelope_to_asb};
#[cfg(feature = "alloc")]
pub use bmq::{BmqMessage, BmqSender, BmqValue, bmq_to_envelope, envelope_to_bmq};
#[cfg(feature = "amqp")]
pub use codec_common::{DecodeError, EncodeError, Limits};
#[cfg(feature = "alloc")]
pub use envelope::{Envelope, ExpiryBeforeCreation, HeaderValue, Headers, Identity, Payload};
pub use error::Counter;
pub use error::{Code, Failure, Kind};
#[cfg(feature = "alloc")]
pub use error::{MapError, Poison, PoisonClass, Settle};
#[cfg(feature = "alloc")]
pub use fila::{
    FilaDelivery, FilaEnqueue, FilaSender, envelope_to_deployed_fila, envelope_to_fila, fila_to_envelope,
};
#[cfg(feature = "alloc")]
pub use mqtt::{
    ContentHash, MqttProtocol, MqttPublish, MqttReceiver, MqttSender, MqttText, envelope_to_mqtt,
    mqtt_to_envelope,
};
#[cfg(feature = "mqtt")]
pub use mqtt::{MqttPacket, MqttPacketError};
#[cfg(feature = "alloc")]
pub use mx::{MxSender, envelope_to_mx, mx_to_envelope};
#[cfg(feature = "alloc")]
pub use report::{Lost, Mapped, Report, Why};
#[cfg(feature = "alloc")]
pub use route::{Carried, DeliveryMode, Lifted, RetryCount, RetryHeaders, Route, TraceContext};
pub use sqs::SqsFailure;
#[cfg(feature = "alloc")]
pub use sqs::{SqsAttribute, SqsMessage, SqsReceiver, SqsSender, SqsValue, envelope_to_sqs, sqs_to_envelope};
pub use time::Timestamp;

/// The examples of the README, compiled and run.
#[cfg(all(doctest, feature = "amqp"))]
#[doc = include_str!("../README.md")]
struct Readme;
