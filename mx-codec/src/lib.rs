//! The MessageX protocol, version 1, without I/O.
//!
//! | layer | items |
//! |---|---|
//! | frames | [`split_frame`], `FrameDecoder` |
//! | messages | [`Envelope`], [`Message`], [`Encode`] |
//! | payloads | the types in `payload` (feature `serde`), or any [`json`] |
//! | names | [`names`]: commands, the event, error codes |
//! | sessions | `session` (feature `serde`): whole connections of clients and brokers |
//!
//! The protocol is described in `docs/messagex-wire-format.md` of this repository, as the real broker and its SDKs speak it.
//!
//! # Example
//!
//! ```
//! use mx_codec::{Command, Encode, LIMITS, Message, Split, json::Object, names, split_frame};
//!
//! let payload = Object::new(r#"{"name":"orders","durable":true}"#)?;
//! let command = Command::new(names::QUEUE_DECLARE, "request-uuid", payload);
//! let mut stream = Vec::new();
//! command.encode(&mut stream, &LIMITS)?;
//! let mut rest = &stream[..];
//!
//! // An error of `split_frame` ends the stream. `FrameDecoder` does the same for a stream that arrives in chunks.
//! while let Split::Frame { frame, rest: next } = split_frame(rest, &LIMITS)? {
//!     rest = next;
//!     match frame.decode(&LIMITS) {
//!         Ok(envelope) => match envelope.message() {
//!             Message::Command(received) => assert_eq!(*received, command),
//!             other => println!("{other:?}"),
//!         },
//!         // An invalid message does not end the stream.
//!         Err(error) => eprintln!("{error}"),
//!     }
//! }
//! # assert!(rest.is_empty());
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! `examples/mx_client.rs` is a complete client.
//!
//! # What a client must know
//!
//! - **Wait for the responses to `CONNECT` and `AUTH`** before you send anything else. The broker executes commands that arrive
//!   separately at the same time, so later ones can overtake them.
//! - **Responses arrive in any order.** Match them by request id, as `session` does.
//! - **Events arrive before the response to the command that caused them.** The first message of a queue arrives before the
//!   response to `CONSUME`, the next one before the response to `ACK`.
//! - **There are no heartbeats.** The broker never closes an idle connection, and answers `HEARTBEAT` with an error. To test a
//!   connection, repeat `CONNECT` with the same name.
//! - **The broker closes the connection without an answer** when it receives an invalid message, an unknown command, an unknown
//!   member, or a request id that is empty or longer than 128 characters. [`Encode`] refuses to write such messages.
//! - **A message can be too large to deliver although it was published.** A delivery is 163 bytes longer than the command. The
//!   broker drops such a message without an error. `payload::Publish::is_deliverable` checks this.
//! - **A message that no queue takes is lost**, and `PUBLISH` succeeds. Check `routedQueues` in the response.
//! - **A connection gets one message of a queue at a time.** The next one arrives after `ACK` or `NACK`.
//! - **The password is sent in plain text.**
//!
//! # What is accepted
//!
//! Decoding accepts all that real brokers and SDKs send, and more:
//!
//! - Unknown members, commands, events and error codes are kept. An [`Envelope`] encodes to the bytes that it was decoded from.
//! - Payloads remain text. Large numbers, repeated names and the order of members survive. JavaScript, which the broker is
//!   written in, rounds integers beyond 2^53 and uses the last of two members with the same name.
//! - Responses and events can have any payload, or none. `success` decides whether `payload` or `error` is used.
//! - Nesting is unlimited.
//!
//! Repeated members are refused, except in payloads, because parsers disagree about which one counts. So are texts that are not
//! UTF-8, and a byte order mark.
//!
//! # Features
//!
//! | feature | what it adds |
//! |---|---|
//! | `std` (default) | the same as `alloc` |
//! | `alloc` | `FrameDecoder`, encoding into growing buffers, `Text::to_cow`, `RawBuf` |
//! | `serde` | `payload`, `session`, and JSON from and to your own types |
//! | `arbitrary` | random valid messages, for fuzzing and tests |
//! | `tokio-util` | `FrameCodec` for `tokio_util::codec` |
//!
//! Without features, the crate decodes and encodes without an allocator.
//!
//! Paths that start with `docs/` refer to the repository of this crate.
#![no_std]
#![forbid(unsafe_code)]
#![cfg_attr(docsrs, feature(doc_cfg))]
#![cfg_attr(test, allow(clippy::arithmetic_side_effects, clippy::as_conversions, unreachable_pub, dead_code))]

#[cfg(any(feature = "alloc", test))]
extern crate alloc;
#[cfg(any(feature = "std", test))]
extern crate std;

mod encode;
mod envelope;
mod fields;
mod frame;
#[cfg(feature = "arbitrary")]
pub mod generate;
pub mod json;
mod limits;
mod message;
pub mod names;
#[cfg(feature = "serde")]
mod owned;
#[cfg(feature = "serde")]
pub mod payload;
#[cfg(feature = "serde")]
pub mod session;
#[cfg(feature = "tokio-util")]
mod tokio;

#[cfg(feature = "tokio-util")]
pub use codec_common::frame::FrameCodecError;
#[cfg(feature = "alloc")]
pub use codec_common::frame::Frames;
pub use codec_common::frame::{FrameError, FrameReason, Split};
pub use codec_common::{
    Buffer, DecodeError, EncodeError, EncodeReason, Field, FieldRef, Limits, Reason, SliceBuffer, inspect,
};
pub use encode::{Encode, Unchecked};
pub use envelope::Envelope;
#[cfg(feature = "tokio-util")]
pub use frame::FrameCodec;
#[cfg(feature = "alloc")]
pub use frame::FrameDecoder;
pub use frame::{Frame, Mx, split_frame};
pub use limits::{DEFAULT_PORT, LIMITS, MAX_TEXT, VERSION};
pub use message::{Command, Event, Failure, Message, MessageType, Outcome, Response};
#[cfg(feature = "serde")]
pub use owned::OwnedMessage;

/// The examples of the README, compiled and run.
#[cfg(all(doctest, feature = "serde"))]
#[doc = include_str!("../README.md")]
struct Readme;
