//! Random valid messages (feature `arbitrary`), for fuzzing, property tests and fixtures.
//!
//! [`Draft`] implements `Arbitrary`, which tests a decoder. To test the handler of a broker, use [`fuzz_handler`].
//! Generated data is no secret, so `Debug` shows all of it.
//!
//! ```
//! use mx_codec::generate::{Draft, Unstructured};
//! use mx_codec::{Envelope, LIMITS};
//! let draft: Draft = Unstructured::new(&[7; 64]).arbitrary()?;
//! let bytes = draft.bytes()?;
//! assert_eq!(Envelope::decode(&bytes, &LIMITS)?.message(), &draft.message());
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```

mod handler;
#[doc(hidden)]
pub mod payloads;

use crate::json::{Object, RawBuf};
use crate::{Command, Encode, EncodeError, Event, LIMITS, Message, MessageType, Response, names};
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;
use arbitrary::Arbitrary;
use codec_common::fuzz::SentIds;
use core::fmt;
use payloads::Values;
use serde_json::{Map, Value};

pub use arbitrary::{Result, Unstructured};
pub use codec_common::fuzz::FuzzError;
pub use handler::fuzz_handler;

/// A message that owns its parts.
#[derive(Clone)]
#[doc(alias("AnyEvent", "AnyMessage"))]
pub struct Draft {
    kind: MessageType,
    /// The name of the command or event, or the error code.
    name: String,
    request_id: String,
    /// The description of a failure.
    failure: Option<String>,
    payload: RawBuf,
}

// A fuzzer prints this for a failure, and the `Debug` of the payload would show only its length.
impl fmt::Debug for Draft {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Draft")
            .field("kind", &self.kind)
            .field("name", &self.name)
            .field("request_id", &self.request_id)
            .field("failure", &self.failure)
            .field("payload", &format_args!("{}", self.payload.as_raw()))
            .finish()
    }
}

impl<'a> Arbitrary<'a> for Draft {
    /// Returns a message of any type, as [`draft`] does.
    fn arbitrary(u: &mut Unstructured<'a>) -> Result<Self> {
        draft(*u.choose(&MessageType::ALL)?, u)
    }
}

impl Draft {
    /// Draws a command that a client sends after its login, with a valid payload.
    ///
    /// Most of these commands name `queue`, the exchange `shop` and the routing key `order.created`. Most tags are from a small set.
    /// So a command often refers to an earlier one.
    ///
    /// # Errors
    /// None. When the bytes are used up, each call draws the same command.
    pub fn request(queue: &str, u: &mut Unstructured<'_>) -> Result<Self> {
        Self::request_after(&Tags::default(), queue, u)
    }

    /// Draws a [`request`](Self::request) whose tag is mostly one that the broker has sent.
    fn request_after(tags: &Tags, queue: &str, u: &mut Unstructured<'_>) -> Result<Self> {
        // A session answers these itself after the login.
        let is_for_session = |name: &&str| [names::CONNECT, names::AUTH, names::HEARTBEAT].contains(name);
        let commands: Vec<&str> =
            names::COMMANDS.iter().copied().filter(|name| !is_for_session(name)).collect();
        let command = if u.ratio(1u8, 4)? { names::PUBLISH } else { u.choose(&commands)? };
        let tags = if command == names::CANCEL { &tags.consumers } else { &tags.deliveries };
        Self::with_valid_payload(MessageType::Command, command, &mut Drawn { queue, tags, u })
    }

    /// Draws a message of this type whose payload is a random object. A broker refuses nearly all such commands.
    ///
    /// # Errors
    /// None. When the bytes are used up, each call draws the same message.
    pub fn with_random_payload(kind: MessageType, u: &mut Unstructured<'_>) -> Result<Self> {
        let known = match kind {
            MessageType::Command => names::COMMANDS,
            MessageType::Response => names::ERROR_CODES,
            MessageType::Event => &[names::MESSAGE_DELIVERED],
        };
        // Brokers refuse unknown commands, but an event or an error code can have any name.
        let is_known = kind == MessageType::Command || u.ratio(7, 8)?;
        let name = if is_known { (*u.choose(known)?).into() } else { text(u)? };
        let payload = serialize(&Value::Object(members(u, 4)?))?;
        Ok(Self { kind, name, request_id: text(u)?, failure: u.arbitrary()?, payload })
    }

    /// Draws the command with this name, a response to it, or a delivery.
    fn with_valid_payload(kind: MessageType, command: &str, values: &mut Drawn<'_, '_>) -> Result<Self> {
        let has_body = kind == MessageType::Event || command == names::PUBLISH;
        let body = if has_body { value(values.u, 4)? } else { Value::Null };
        let (name, payload) = match kind {
            MessageType::Command => (command, payloads::of_command(command, &body, values).0),
            MessageType::Response => {
                let (_, payload) = payloads::of_command(command, &body, values);
                (*values.u.choose(names::ERROR_CODES)?, payload)
            }
            MessageType::Event => (names::MESSAGE_DELIVERED, payloads::of_delivery(&body, values)),
        };
        let u = &mut *values.u;
        let has_failed = kind == MessageType::Response && (payload.is_null() || u.ratio(1u8, 4)?);
        let failure = if has_failed { Some(text(u)?) } else { None };
        Ok(Self { kind, name: name.into(), request_id: text(u)?, failure, payload: serialize(&payload)? })
    }

    /// Returns the frame of the message.
    ///
    /// # Errors
    /// Those of [`Encode::encode`]. A random message has none.
    pub fn bytes(&self) -> core::result::Result<Vec<u8>, EncodeError> {
        let mut bytes = Vec::new();
        self.message().encode(&mut bytes, &LIMITS)?;
        Ok(bytes)
    }

    /// Returns the message.
    #[must_use]
    pub fn message(&self) -> Message<'_> {
        let payload = self.payload.as_object().unwrap_or(Object::EMPTY);
        match (self.kind, &self.failure) {
            (MessageType::Command, _) => Command::new(&self.name, &self.request_id, payload).into(),
            (MessageType::Response, None) => Response::success(&self.request_id, payload).into(),
            (MessageType::Response, Some(text)) => {
                Response::failure(&self.request_id, &self.name, text).into()
            }
            (MessageType::Event, _) => Event::new(&self.name, payload).into(),
        }
    }
}

/// Draws a message of this type. About 19 in 20 have a valid payload: that of their command, of a response, or of a delivery. The
/// others have [a random one](Draft::with_random_payload).
///
/// # Errors
/// None. When the bytes are used up, each call draws the same message.
pub fn draft(kind: MessageType, u: &mut Unstructured<'_>) -> Result<Draft> {
    if u.ratio(19u8, 20)? {
        let command = u.choose(names::COMMANDS)?;
        Draft::with_valid_payload(kind, command, &mut Drawn { queue: "orders", tags: &SentIds::default(), u })
    } else {
        Draft::with_random_payload(kind, u)
    }
}

/// The tags that a broker has sent.
#[derive(Default)]
struct Tags {
    consumers: SentIds<String>,
    deliveries: SentIds<String>,
}

/// Draws the parts of a valid payload from a fuzzer's bytes. An `Unstructured` that has run out gives no error here, but zeros.
struct Drawn<'d, 'a> {
    queue: &'d str,
    tags: &'d SentIds<String>,
    u: &'d mut Unstructured<'a>,
}

impl Drawn<'_, '_> {
    /// Returns the usual name, or sometimes any other.
    fn mostly(&mut self, usual: &str) -> String {
        if self.below(8) < 7 {
            return usual.into();
        }
        // A broker refuses a blank name.
        format!("x{}", text(self.u).unwrap_or_default())
    }
}

impl Values for Drawn<'_, '_> {
    fn below(&mut self, end: u64) -> u64 {
        self.u.int_in_range(0..=end.saturating_sub(1)).unwrap_or_default()
    }

    fn queue(&mut self) -> String {
        self.mostly(self.queue)
    }

    fn id(&mut self) -> String {
        let number = u8::try_from(self.below(8)).unwrap_or_default();
        match self.tags.instead_of(number) {
            Some(tag) => self.mostly(tag),
            None => self.mostly(&format!("00000000-0000-4000-a000-{number:012}")),
        }
    }

    fn headers(&mut self) -> Value {
        Value::Object(members(self.u, 1).unwrap_or_default())
    }

    fn exchange(&mut self) -> String {
        self.mostly(payloads::EXCHANGE)
    }

    fn routing_key(&mut self) -> String {
        self.mostly(payloads::ROUTING_KEY)
    }
}

fn serialize(payload: &Value) -> Result<RawBuf> {
    RawBuf::serialize(payload).map_err(|_| arbitrary::Error::IncorrectFormat)
}

/// Draws a text of 1 to 32 characters: mostly printable ASCII, sometimes any characters.
fn text(u: &mut Unstructured<'_>) -> Result<String> {
    let (len, is_printable) = (u.int_in_range(1..=32)?, u.ratio(7, 8)?);
    (0..len)
        .map(|_| match is_printable {
            true => u.int_in_range(b' '..=b'~').map(char::from),
            false => u.arbitrary(),
        })
        .collect()
}

fn members(u: &mut Unstructured<'_>, depth: u8) -> Result<Map<String, Value>> {
    (0..u.int_in_range(0..=4)?).map(|_| Ok((text(u)?, value(u, depth)?))).collect()
}

fn value(u: &mut Unstructured<'_>, depth: u8) -> Result<Value> {
    Ok(match (u.int_in_range(0..=7)?, depth.checked_sub(1)) {
        (0, _) => Value::Null,
        (1, _) => u.arbitrary::<bool>()?.into(),
        (2, _) => u.arbitrary::<u64>()?.into(),
        (3, _) => u.arbitrary::<i64>()?.into(),
        (4, _) => u.arbitrary::<f64>()?.into(),
        (5, Some(depth)) => (0..u.int_in_range(0..=4)?).map(|_| value(u, depth)).collect::<Result<_>>()?,
        (6, Some(depth)) => Value::Object(members(u, depth)?),
        _ => text(u)?.into(),
    })
}
