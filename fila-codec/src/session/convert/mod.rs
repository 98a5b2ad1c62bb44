//! Conversion between the layouts: batches through their types, which is fast, and other messages by their [`shapes`].

mod items;
mod shapes;

use super::Error;
use super::incoming::Stored;
use crate::deployed::{self, Opcodes};
use crate::types::List32;
use crate::wire::{Wire, encode_length};
use crate::{Batch, Layout, Message, Opcode, Operation, RequestId};
use alloc::vec::Vec;
use codec_common::Rule;
use items::Item;

static UNKNOWN_FIELD: Rule = Rule("the peer does not support this field");

/// Appends the deployed body of a message that was measured without an error, and returns its deployed opcode.
pub(super) fn to_deployed(message: &Message<'_>, out: &mut Vec<u8>) -> Result<Opcode, Error> {
    match message {
        Message::Enqueue(batch) => write(batch.messages, Opcodes::ENQUEUE, out),
        Message::EnqueueResult(batch) => write(batch.results, Opcodes::ENQUEUE_RESULT, out),
        Message::Delivery(batch) => write(batch.messages, Opcodes::DELIVERY, out),
        Message::Ack(batch) => write(batch.items, Opcodes::ACK, out),
        Message::AckResult(batch) => write(batch.results, Opcodes::ACK_RESULT, out),
        Message::Nack(batch) => write(batch.items, Opcodes::NACK, out),
        Message::NackResult(batch) => write(batch.results, Opcodes::NACK_RESULT, out),
        _ => {
            let body = Stored::new(message, RequestId::HANDSHAKE).body;
            shapes::convert(Layout::SPECIFIED, Layout::DEPLOYED, message.opcode(), &body, out)
        }
    }
}

/// Checks a deployed operation, appends its specified body, and returns its specified opcode.
pub(super) fn from_deployed(operation: &Operation<'_>, out: &mut Stored) -> Result<Opcode, Error> {
    use crate::message as specified;
    match operation.opcode() {
        Opcodes::ENQUEUE => read::<deployed::Enqueue, specified::Enqueue>(operation, out),
        Opcodes::ENQUEUE_RESULT => read::<deployed::EnqueueResult, specified::EnqueueResult>(operation, out),
        Opcodes::DELIVERY => read::<deployed::Delivery, specified::Delivery>(operation, out),
        Opcodes::ACK => read::<deployed::Ack, specified::Ack>(operation, out),
        Opcodes::ACK_RESULT => read::<deployed::AckResult, specified::AckResult>(operation, out),
        Opcodes::NACK => read::<deployed::Nack, specified::Nack>(operation, out),
        Opcodes::NACK_RESULT => read::<deployed::NackResult, specified::NackResult>(operation, out),
        opcode => {
            deployed::Message::of(operation)?;
            shapes::convert(Layout::DEPLOYED, Layout::SPECIFIED, opcode, operation.body(), &mut out.body)
        }
    }
}

fn write<'a, T: Item + Wire<'a> + Copy + 'a>(
    items: List32<'a, T>,
    opcode: Opcode,
    out: &mut Vec<u8>,
) -> Result<Opcode, Error> {
    encode_length(size_of::<u32>(), items.len(), out);
    items.iter().try_for_each(|item| item.convert(out))?;
    Ok(opcode)
}

fn read<'a, Old: Batch<Item<'a>: Item>, New: Batch>(
    operation: &Operation<'a>,
    out: &mut Stored,
) -> Result<Opcode, Error> {
    let items = operation.stream::<Old>()?;
    // The count is the same in both layouts.
    out.body.extend(operation.body().iter().take(Old::COUNT_LEN));
    for item in items {
        let item = item?;
        if let Some(reason) = item.reason() {
            out.reason.get_or_insert_with(|| reason.into());
        }
        item.convert(&mut out.body)?;
    }
    out.body.extend_from_slice(New::EMPTY_TAIL);
    Ok(New::OPCODE)
}

#[cfg(test)]
#[cfg(feature = "arbitrary")]
mod tests {
    use super::*;
    use crate::Header;

    proptest::proptest! {
        #[test]
        fn every_message_can_be_converted_in_both_directions(
            seed in proptest::collection::vec(proptest::prelude::any::<u8>(), 0..900)
        ) {
            for row in Layout::DEPLOYED.opcodes() {
                let (mut body, mut source) = (Vec::new(), arbitrary::Unstructured::new(&seed));
                row.shape.generate(&mut source, &mut body).unwrap();
                let read = |body: &[u8]| {
                    let operation = Operation::whole(Header::new(row.opcode, RequestId(1)), body);
                    let mut specified = Stored::default();
                    (from_deployed(&operation, &mut specified).unwrap(), specified.body)
                };
                let (opcode, specified) = read(&body);
                assert!(opcode.name() == Some(row.name) && Layout::SPECIFIED.fits(opcode, &specified));
                let (message, mut deployed) = (Message::decode(opcode, &specified).unwrap().0, Vec::new());
                assert_eq!(to_deployed(&message, &mut deployed), Ok(row.opcode));
                assert!(Layout::DEPLOYED.fits(row.opcode, &deployed), "{}", row.name);
                // The first conversion dropped the fields that only one layout has.
                assert_eq!(read(&deployed).1, specified);
            }
        }
    }
}
