//! Control messages: what is accepted and refused in each encoding, as seen with the official decoders, and what is
//! written.
#![cfg(feature = "alloc")]
#![allow(
    clippy::arithmetic_side_effects,
    clippy::indexing_slicing,
    clippy::panic,
    clippy::unwrap_used,
    reason = "tests"
)]

mod ber;
mod json;
mod messages;
mod shapes;

use bmq_codec::schema::{
    Array, AuthenticationMessage, AuthenticationResponse, BrokerResponse, ClientIdentity, ClientType,
    CloseQueueResponse, ClusterMessage, ClusterStateFSMMessage, ConfigureStream, ControlChoice,
    ControlMessage, Disconnect, FollowerLsnRequest, LeaderMessageSequence, NegotiationMessage, OpenQueue,
    PartitionMessage, PartitionPrimaryAdvisory, QueueFlags, QueueHandleParameters, ReplicaStateRequest,
    Schema, StateNotification, Status, StatusCategory, StreamParameters, Style, Text,
};
use bmq_codec::{Body, DecodeError, EncodingType, Event, Limits, build::control_event};
use codec_testkit::fixtures::hex;

/// The outcome with the name of the error's reason.
fn named<T>(result: Result<T, DecodeError>) -> Result<T, &'static str> {
    result.map_err(|error| error.reason().name())
}

/// A CONTROL event with this body and padding.
fn event(encoding: u8, body: &[u8]) -> Vec<u8> {
    let padding = 4 - body.len() % 4;
    let len = u8::try_from(8 + body.len() + padding).unwrap();
    [&[0, 0, 0, len, 0x41, 2, encoding, 0], body, &vec![u8::try_from(padding).unwrap(); padding]].concat()
}

/// The names and offsets of what is unusual in the message of an event.
fn findings(event: &[u8]) -> Vec<(&'static str, usize)> {
    let Body::Control(schema) = Event::decode(event).unwrap().body().unwrap() else { panic!() };
    let mut found = Vec::new();
    let mut tell = |finding: DecodeError| found.push((finding.reason().name(), finding.offset()));
    schema.message(&mut Vec::new(), &mut tell).unwrap();
    found
}
