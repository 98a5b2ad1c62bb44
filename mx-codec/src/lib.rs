//! The MessageX protocol, version 1, without I/O.
//!
//! | to | use |
//! |---|---|
//! | connect to a broker, publish and consume | [`session::Connection`] with [`session::client`] |
//! | accept clients, as a broker does | [`session::Connection`] with [`session::broker`] |
//! | find frames in a stream | [`FrameDecoder`], or [`split_frame`] without an allocator |
//! | read a message | [`Frame::decode`], then [`Envelope::message`] |
//! | read or write a payload | the types in [`payload`], or any [`json`] |
//! | keep a delivered message, or pass it to another task | [`OwnedMessage`] |
//! | write a message | [`Command`], [`Response`] or [`Event`], with [`Encode`] |
//! | look up commands and error codes | [`names`] |
//!
//! Sessions, typed payloads and owned messages need the feature `serde`. The guide `docs/embedding.md` builds a client and a
//! server.
//!
//! `docs/messagex-wire-format.md` describes the protocol as the real broker and its SDKs speak it. Read its
//! section 13, "What a client must know", before you write a client.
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
//! | `std` (default) | `alloc`, and a faster check of UTF-8 (`simdutf8`) |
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
// The first page links to items of this feature, which is off by default.
#![cfg_attr(not(feature = "serde"), allow(rustdoc::broken_intra_doc_links))]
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
