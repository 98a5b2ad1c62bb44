//! Makes long lists by copying the bytes of their first items, which costs far less than editing and encoding a line.

use super::seed::Seed;
use super::wanted::LISTS;
use super::{GenerateError, Wanted};
use crate::protocol::Protocol;
use crate::protocol::spans::{Span, explain};
use crate::{Options, hex};

/// The number of items of a list that are generated.
pub(super) const DISTINCT: usize = 1000;

/// The maximum length of a frame: the limit of Fila's operations, and about that of BlazingMQ's builders.
const LONGEST: usize = 64 << 20;

/// The fields that differ between real messages, and the number of their last bytes that a copy replaces.
const IDS: [&str; 4] = ["guid", "message_id", "idempotency_key", "key_id"];
const ID_BYTES: usize = 12;

/// Repeats the items in the lists of a frame until each list has the wanted number.
pub(super) fn fill_lists(
    protocol: Protocol,
    frame: Vec<u8>,
    wanted: &Wanted,
    seed: &mut Seed,
) -> Result<Vec<u8>, GenerateError> {
    let Some(count) = wanted.items.filter(|count| *count > DISTINCT) else { return Ok(frame) };
    let layout = Some(wanted.layout);
    let options = Options { show_secrets: true, layout, max_fields: usize::MAX, ..Options::default() };
    let (spans, _) = explain(protocol, &frame, &options);
    let (mut filled, mut copied) = (Vec::new(), 0);
    for (index, list) in spans.iter().enumerate() {
        if !list.path.strip_prefix("/message/").is_some_and(|name| LISTS.contains(&name)) {
            continue;
        }
        let fields = spans[index + 1..].iter().take_while(|field| field.depth > list.depth);
        let items: Vec<_> = fields.clone().filter(|field| field.depth == list.depth + 1).collect();
        if items.len() != DISTINCT {
            return Err(GenerateError::new(format!("cannot make more than {DISTINCT} items of this type")));
        }
        let (start, end) = (items[0].range.start, list.range.end);
        let rest = items[count % DISTINCT].range.start - start;
        let len = (end - start)
            .saturating_mul(count / DISTINCT)
            .saturating_add(filled.len() + start - copied + rest);
        if len > LONGEST {
            return Err(GenerateError::new(format!(
                "the frame would have {len} bytes, over the limit of {LONGEST}"
            )));
        }
        // Fila's lists begin with their count. BlazingMQ's have none.
        let digits = (count as u64).to_be_bytes();
        let (high, low) = digits.split_at(digits.len() - (start - list.range.start));
        if !low.is_empty() && high.iter().any(|byte| *byte != 0) {
            return Err(GenerateError::new(format!("the count of `{}` cannot be {count}", list.name)));
        }
        filled.extend([&frame[copied..list.range.start], low, &frame[start..end]].concat());
        let is_id = |field: &&Span| {
            // The Node.js SDK sends zeros after its correlation id.
            let is_set = |id: &[u8; ID_BYTES]| *id != [0; ID_BYTES];
            wanted.realistic
                && IDS.contains(&&*field.name)
                && frame[field.range.clone()].last_chunk().is_some_and(is_set)
        };
        let id_ends: Vec<_> = fields.filter(is_id).map(|id| id.range.end - start).collect();
        let mut copy = frame[start..end].to_vec();
        while filled.len() < len {
            for end in &id_ends {
                // Digits are valid in binary ids and in texts.
                hex::write(&seed.bytes(ID_BYTES / 2), &mut copy[end - ID_BYTES..*end]);
            }
            filled.extend_from_slice(&copy[..copy.len().min(len - filled.len())]);
        }
        copied = end;
    }
    filled.extend_from_slice(&frame[copied..]);
    // Only BlazingMQ's length includes its own 4 bytes.
    let len = filled.len() - if protocol == Protocol::Bmq { 0 } else { 4 };
    filled[..4].copy_from_slice(&(len as u32).to_be_bytes());
    Ok(filled)
}
