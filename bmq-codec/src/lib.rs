//! The wire protocol of BlazingMQ without I/O: events, messages, options, properties, compression and checksums.
//!
//! | to | use |
//! |---|---|
//! | connect to a broker, produce and consume | [`session::Connection`] with [`session::client`] |
//! | accept clients, as a broker does | [`session::Connection`] with [`session::broker`] |
//! | find events in a stream | [`FrameDecoder`], or [`split_frame`] without an allocator |
//! | read the messages of an event | [`Event::body`], then [`PutMessage`] or [`PushMessage`] |
//! | keep a message, or pass it to another task | [`OwnedMessage`] |
//! | build events | [`PutBuilder`], [`PushBuilder`], [`AckBuilder`], [`ConfirmBuilder`] |
//! | read and write control messages | [`schema`], [`build::control_event`] |
//! | read and build events between brokers | [`interbroker`] |
//! | check queue URIs and subscription expressions | [`QueueUri`], [`expression`] |
//! | get the byte ranges of fields | [`inspect`] |
//!
//! The guide `docs/embedding.md` builds a client and a server.
//!
//! The layouts are described in `docs/blazingmq-wire-format.md`. The documentation refers to its sections: `#s4.2` is
//! section 4.2.
//!
//! # Reading
//!
//! [`split_frame`] (without state or allocation) or [`FrameDecoder`] (for streams) finds events. [`Event::decode`] reads the
//! header of an event, and [`Event::body`] its messages. These are views of the event's bytes.
//!
//! ```
//! use bmq_codec::compression::Inflater;
//! use bmq_codec::{Body, Split, limits, split_frame};
//! # let mut stream = Vec::new();
//! # stream.extend([0, 0, 0, 0x34, 0x42, 2, 0, 0, 0x10, 0, 0, 0x0b, 0, 0, 0, 9, 0, 0, 0, 0, 0, 0, 0, 1]);
//! # stream.extend([0; 12]);
//! # stream.extend([0x9a, 0x71, 0xbb, 0x4c, 0, 0, 0, 0, b'h', b'e', b'l', b'l', b'o', 3, 3, 3]);
//! let mut inflater = Inflater::new();
//! let mut rest = &stream[..];
//! while let Split::Frame { frame, rest: next } = split_frame(rest, &limits::broker())? {
//!     rest = next;
//!     if let Body::Put(messages) = frame.decode()?.body()? {
//!         for message in messages {
//!             let message = message?;
//!             let contents = message.contents(&mut inflater, 1 << 20)?;
//!             assert_eq!((message.queue_id(), contents.payload), (0, &b"hello"[..]));
//!         }
//!     }
//! }
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! [`Message::contents`] returns properties and payload, and inflates compressed ones. [`Message::plain_payload`] needs no
//! allocator and refuses compressed messages.
//!
//! # Writing
//!
//! An [`EventBuilder`] packs messages into an event, in a slice or a growing buffer, byte for byte as the official library does.
//!
//! ```
//! use bmq_codec::{CorrelationId, NewProperty, NewPut, PropertyValue, PutBuilder, PutFlags};
//! let mut space = [0; 256];
//! let mut event = PutBuilder::new(bmq_codec::SliceBuffer::new(&mut space));
//! event.push(&NewPut {
//!     queue_id: 1,
//!     guid: CorrelationId::MIN.into(),
//!     flags: PutFlags::ACK_REQUESTED,
//!     properties: &[NewProperty::new("id", PropertyValue::Int32(7))],
//!     payload: b"hello",
//!     ..NewPut::default()
//! })?;
//! let bytes = event.bytes();
//! assert_eq!(bmq_codec::Event::decode(bytes).unwrap().event_type(), bmq_codec::EventType::PUT);
//! # Ok::<(), bmq_codec::EncodeError>(())
//! ```
//!
//! # Control
//!
//! CONTROL, AUTHENTICATION and ELECTOR events contain one message of the [`schema`], in BER or JSON. [`SchemaEvent`] reads
//! them, and functions such as [`build::control_event`] write them. [`interbroker`] has the events between brokers.
//!
//! ```
//! use bmq_codec::schema::{ControlChoice, ControlMessage, OpenQueue, QueueFlags, QueueHandleParameters};
//! use bmq_codec::{Body, Buffer, EncodingType, Event, SliceBuffer, build::control_event};
//! let open = OpenQueue {
//!     handle_parameters: QueueHandleParameters {
//!         uri: "bmq://bmq.test.mem.priority/q1".into(),
//!         q_id: 1,
//!         flags: QueueFlags::WRITE | QueueFlags::ACK,
//!         write_count: 1,
//!         ..QueueHandleParameters::default()
//!     },
//! };
//! let mut space = [0; 256];
//! let mut out = SliceBuffer::new(&mut space);
//! control_event(&mut out, EncodingType::BER, &ControlMessage::new(1, open))?;
//!
//! let event = Event::decode(out.written())?;
//! let Body::Control(schema) = event.body()? else { panic!() };
//! let mut space = Vec::new(); // for messages in JSON
//! let ControlChoice::OpenQueue(open) = schema.control(&mut space)?.choice else { panic!() };
//! assert_eq!(open.handle_parameters.uri, "bmq://bmq.test.mem.priority/q1");
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! # Features
//!
//! | feature | what it adds |
//! |---|---|
//! | `std` (default) | CRC32-C with instructions of the processor, fast zlib, and everything in `alloc` |
//! | `alloc` | [`session`], [`FrameDecoder`], building into `Vec` and `BytesMut`, compression (miniz_oxide), control messages in JSON, [`expression`] |
//! | `serde` | serialising GUIDs and values of properties |
//! | `arbitrary` | random valid events and [`schema`] messages |
//! | `tokio-util` | [`FrameCodec`] for `tokio_util::codec` |
//!
//! Without features the crate needs no allocator. It can then forward compressed messages ([`EventBuilder::forward`]) but not
//! inflate them, and control messages must be in BER.
//!
//! # Hostile input
//!
//! Every error has an offset and the names of message and field, and the messages before it are valid. A wrong length ends the
//! stream ([`FrameError`]), a wrong message does not. Decoding does not panic, and memory grows only with the
//! bytes received. Only control messages are read by recursion, to a depth of 64 or a lower
//! [`Limits::max_depth`].
//!
//! Paths that start with `docs/` refer to the repository of this crate.
#![no_std]
#![forbid(unsafe_code)]
#![cfg_attr(docsrs, feature(doc_cfg))]
#![cfg_attr(
    test,
    allow(clippy::arithmetic_side_effects, clippy::as_conversions, clippy::indexing_slicing, clippy::panic)
)]

#[cfg(any(feature = "alloc", test))]
extern crate alloc;
#[cfg(any(feature = "std", test))]
extern crate std;

/// The short name of the protocol in errors.
pub const PROTOCOL: &str = "bmq";

#[macro_use]
mod header;

pub mod build;
#[cfg(feature = "alloc")]
pub mod compression;
mod crc;
mod debug;
mod event;
#[cfg(feature = "alloc")]
pub mod expression;
mod features;
#[cfg(feature = "arbitrary")]
pub mod generate;
mod guid;
pub mod inspect;
pub mod interbroker;
mod items;
mod message;
mod names;
mod options;
pub mod properties;
pub mod schema;
#[cfg(feature = "serde")]
mod serde;
#[cfg(feature = "alloc")]
pub mod session;
mod uri;

pub use build::{
    AckBuilder, ConfirmBuilder, EventBuilder, NewMessage, NewPush, NewPut, PushBuilder, PutBuilder,
    RejectBuilder,
};
#[cfg(feature = "tokio-util")]
pub use codec_common::frame::FrameCodecError;
#[cfg(feature = "alloc")]
pub use codec_common::frame::Frames;
pub use codec_common::frame::{FrameError, FrameReason, Split};
pub use codec_common::{
    Buffer, DecodeError, EncodeError, EncodeReason, Field, FieldRef, Limits, Reason, Secret, SliceBuffer,
};
pub use crc::crc32c;
#[cfg(feature = "tokio-util")]
pub use event::FrameCodec;
pub use event::{
    Bmq, Body, EncodingType, Event, EventHeader, EventType, Frame, SchemaEvent, limits, split_frame,
};
#[cfg(feature = "alloc")]
pub use event::{FrameDecoder, SchemaMessage};
pub use features::{Feature, Features, FeaturesError, FeaturesErrorKind};
pub use guid::{GuidError, MessageGuid};
pub use inspect::SplitAppData;
pub use items::{
    AckMessage, AckStatus, Acks, ConfirmMessage, Confirms, Item, Items, ItemsIter, RejectMessage, Rejects,
};
pub use message::{
    AppBytes, AppData, CompressionAlgorithmType, CorrelationId, CrcScope, Dialect, Kind, Message, Messages,
    Push, PushFlags, PushMessage, Put, PutFlags, PutMessage, SchemaId, Strictness,
};
#[cfg(feature = "alloc")]
pub use message::{Contents, owned::OwnedMessage};
pub use options::{Infos, MessageOption, OptionType, OptionView, Options, Rda, SubQueueInfo, SubQueueInfos};
#[cfg(feature = "alloc")]
pub use properties::OwnedProperty;
pub use properties::{NewProperty, Properties, Property, PropertyStyle, PropertyType, PropertyValue};
pub use uri::{MAX_QUEUE_NAME, QueueUri, UriError, UriErrorKind};

/// The examples of the README, compiled and run.
#[cfg(all(doctest, feature = "alloc"))]
#[doc = include_str!("../README.md")]
struct Readme;
