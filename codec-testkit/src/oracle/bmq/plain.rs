//! Reads an event as an application does. Control messages have their own targets.

use crate::alloc_count;
use crate::oracle::points_at_the_fault;
use bmq_codec::{Body, DecodeError, Event, Kind, Messages, Strictness};
use std::hint::black_box;

pub(super) fn event(bytes: &[u8]) {
    // Lenient reading differs only after an error.
    for strictness in [Strictness::Official, Strictness::Lenient] {
        match alloc_count::none("decoding", || read(bytes, strictness)) {
            Ok(()) => return,
            Err(error) => points_at_the_fault(&error, bytes),
        }
    }
}

fn read(bytes: &[u8], strictness: Strictness) -> Result<(), DecodeError> {
    match Event::decode(bytes)?.body_with(strictness)? {
        Body::Put(all) => messages(all)?,
        Body::Push(all) => messages(all)?,
        Body::Ack(all) => all.iter().for_each(keep),
        Body::Confirm(all) => all.iter().for_each(keep),
        Body::Reject(all) => all.iter().for_each(keep),
        Body::Storage(all) | Body::PartitionSync(all) => all.for_each(keep),
        Body::Recovery(all) => all.for_each(keep),
        other => keep(other),
    }
    Ok(())
}

fn messages<K: Kind>(all: Messages<'_, K>) -> Result<(), DecodeError> {
    for message in all {
        let message = message?;
        for option in message.options() {
            keep(option?.value()?);
        }
        message.app()?.properties().into_iter().flatten().for_each(|property| keep(property.value()));
    }
    Ok(())
}

fn keep<T>(value: T) {
    black_box(value);
}
