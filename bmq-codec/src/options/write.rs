//! Writing options.

use super::{MessageOption, OptionType, OptionView, Options, Rda};
use crate::names::{message, option as at};
use codec_common::invariant::lossless;
use codec_common::padding::{padded_len, word_padding};
use codec_common::{Buffer, EncodeError, EncodeReason, FirstError, Rule};

/// The longest option in bytes: 2^21 - 1 words.
const MAX_OPTION: usize = 8_388_604;
/// The longest options of a message in bytes: 2^24 - 1 words.
const MAX_AREA: usize = 67_108_860;

static GROUP_ID_LENGTH: Rule = Rule("a message group id has 1 to 31 bytes");

/// Returns the length of the options and reports those that cannot be written. An option without entries is left out.
pub(crate) fn options_len(options: &[MessageOption<'_>], fault: &mut FirstError) -> usize {
    let mut seen = 0u64;
    if options.len() > Options::MAX_OPTIONS {
        fault.report(EncodeError::too_many_items(options.len(), Options::MAX_OPTIONS, OptionView::HEADER));
    }
    let len = options.iter().fold(0usize, |sum, option| {
        let bit = 1u64.wrapping_shl(kind(option).0.into());
        if seen & bit != 0 {
            fault.report(EncodeError::new(EncodeReason::Duplicate, OptionView::TYPE.at));
        }
        seen |= bit;
        let len = option_len(option);
        fault.check_len(len, MAX_OPTION, &at::PAYLOAD);
        if let MessageOption::MsgGroupId(id) = option
            && !(1..=31).contains(&id.len())
        {
            fault.report(EncodeError::refused(&GROUP_ID_LENGTH, &at::GROUP_ID));
        }
        sum.saturating_add(len)
    });
    fault.check_len(len, MAX_AREA, &message::OPTIONS);
    len
}

fn kind(option: &MessageOption<'_>) -> OptionType {
    match option {
        MessageOption::SubQueueInfosPacked(_) | MessageOption::SubQueueInfos(_) => {
            OptionType::SUB_QUEUE_INFOS
        }
        MessageOption::SubQueueIdsOld(_) => OptionType::SUB_QUEUE_IDS_OLD,
        MessageOption::MsgGroupId(_) => OptionType::MSG_GROUP_ID,
        MessageOption::Unknown(view) => view.option_type(),
    }
}

/// The value of a packed option. A single entry with id 0 is always packed.
fn packed(option: &MessageOption<'_>) -> Option<Rda> {
    match option {
        MessageOption::SubQueueInfosPacked(rda) => Some(*rda),
        MessageOption::SubQueueInfos(infos) => {
            let mut infos = infos.iter();
            let first = infos.next()?;
            (first.id == 0 && infos.next().is_none()).then_some(first.rda)
        }
        _ => None,
    }
}

#[inline]
fn option_len(option: &MessageOption<'_>) -> usize {
    match option {
        MessageOption::SubQueueInfosPacked(_) => 4,
        MessageOption::SubQueueInfos(_) if packed(option).is_some() => 4,
        MessageOption::SubQueueInfos(infos) if infos.is_empty() => 0,
        MessageOption::SubQueueInfos(infos) => infos.len().saturating_mul(8).saturating_add(4),
        MessageOption::SubQueueIdsOld(infos) if infos.is_empty() => 0,
        MessageOption::SubQueueIdsOld(infos) => infos.len().saturating_mul(4).saturating_add(4),
        MessageOption::MsgGroupId(id) => padded_len(id.len()).saturating_add(4),
        MessageOption::Unknown(view) => view.bytes().len(),
    }
}

/// Writes the options that `options_len` measured.
pub(crate) fn write_options(options: &[MessageOption<'_>], buffer: &mut impl Buffer) {
    for option in options {
        if let Some(rda) = packed(option) {
            buffer.put(&[0x0E, 0, 0, rda.0]);
            continue;
        }
        let words = lossless::<u32>(option_len(option) >> 2);
        if words == 0 {
            continue;
        }
        let header = |type_specific| {
            let kind = OptionView::TYPE.place(kind(option).0.into());
            (kind | OptionView::TYPE_SPECIFIC.place(type_specific) | OptionView::WORDS.place(words))
                .to_be_bytes()
        };
        match option {
            MessageOption::SubQueueInfosPacked(_) => {}
            MessageOption::SubQueueInfos(infos) => {
                // An entry has 2 words.
                buffer.put(&header(2));
                for info in infos.iter() {
                    buffer.put(&info.id.to_be_bytes());
                    buffer.put(&[info.rda.0, 0, 0, 0]);
                }
            }
            MessageOption::SubQueueIdsOld(infos) => {
                buffer.put(&header(0));
                infos.iter().for_each(|info| buffer.put(&info.id.to_be_bytes()));
            }
            MessageOption::MsgGroupId(id) => {
                buffer.put(&header(0));
                buffer.put(id);
                buffer.put(word_padding(id.len()));
            }
            MessageOption::Unknown(view) => buffer.put(view.bytes()),
        }
    }
}

#[cfg(test)]
#[cfg(feature = "alloc")]
mod tests {
    use super::*;
    use crate::Strictness;
    use crate::options::{SubQueueInfo, SubQueueInfos};
    use std::vec;
    use std::vec::Vec;

    fn written(options: &[MessageOption<'_>]) -> Vec<u8> {
        let mut fault = FirstError::new();
        let len = options_len(options, &mut fault);
        fault.result().unwrap();
        let mut out = Vec::new();
        write_options(options, &mut out);
        assert_eq!(out.len(), len);
        out
    }

    #[test]
    fn packs_a_single_entry_with_id_0() {
        let info = |id, rda| SubQueueInfo { id, rda: Rda(rda) };
        let built =
            |infos: &[SubQueueInfo]| written(&[MessageOption::SubQueueInfos(SubQueueInfos::Items(infos))]);
        assert_eq!(built(&[info(0, 5)]), [0x0E, 0, 0, 5]);
        assert_eq!(built(&[info(0, 0x80)]), [0x0E, 0, 0, 0x80]);
        assert_eq!(built(&[info(7, 0x80)]), [0x0C, 0x40, 0, 3, 0, 0, 0, 7, 0x80, 0, 0, 0]);
        assert_eq!(built(&[info(0, 5), info(0, 5)]).len(), 20);
        assert_eq!(built(&[]), b"");
        // The same entry, read from an option that is not packed.
        let unpacked = [0x0C, 0x40, 0, 3, 0, 0, 0, 0, 5, 0, 0, 0];
        let read: Vec<_> = Options::new(&unpacked, 0, Strictness::Official)
            .map(|option| option.and_then(|option| option.value()).unwrap())
            .collect();
        assert_eq!(written(&read), [0x0E, 0, 0, 5]);
    }

    #[test]
    fn refuses_options_of_more_than_2_to_the_24_words() {
        // Options of the maximum length, with types that are not assigned.
        let mut bytes = vec![0; 9 * MAX_OPTION];
        for (kind, option) in (4u32..).zip(bytes.as_chunks_mut::<MAX_OPTION>().0) {
            option[..4].copy_from_slice(&(kind << 26 | 0x001F_FFFF).to_be_bytes());
        }
        let read: Vec<_> = Options::new(&bytes, 0, Strictness::Lenient)
            .map(|option| option.and_then(|option| option.value()).unwrap())
            .collect();
        let result = |options: &[MessageOption<'_>]| {
            let mut fault = FirstError::new();
            options_len(options, &mut fault);
            fault.result().map_err(|error| (error.reason().name(), error.field()))
        };
        // Eight of them are 7 words shorter than the maximum.
        assert_eq!(MAX_AREA - 8 * MAX_OPTION, 28);
        assert_eq!(result(&read[..8]), Ok(()));
        assert_eq!(result(&read), Err(("too_long", "options")));
    }
}
