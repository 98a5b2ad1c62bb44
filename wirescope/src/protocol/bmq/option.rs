//! Converts message options to JSON and back.

use crate::fields::{FieldError, Fields, from_text_or_hex};
use crate::model::{Facts, Fault};
use crate::sink::Sink;
use bmq_codec::{
    Kind, Message, MessageOption, OptionType, OptionView, Options, Rda, Strictness, SubQueueInfo,
    SubQueueInfos,
};
use serde_json::{Value, json};

/// Adds the errors and findings of a message's options. Returns the number of subscriptions that they list.
pub(super) fn check<K: Kind>(message: &Message<'_, K>, strictness: Strictness, facts: &mut Facts) -> usize {
    let mut subscriptions = 0;
    for option in message.options() {
        let read = option.and_then(|option| Ok((option, option.value()?)));
        let Ok((option, value)) = read.map_err(|error| facts.fail(error)) else { continue };
        facts.add_finding(option.padding_finding());
        match value {
            MessageOption::SubQueueInfos(infos) | MessageOption::SubQueueIdsOld(infos) => {
                subscriptions += infos.iter().count()
            }
            MessageOption::Unknown(view) if strictness == Strictness::Lenient => {
                facts.add_finding(Options::unknown_type_finding(&view))
            }
            _ => {}
        }
    }
    subscriptions
}

/// Writes the options of a message. An error is written in place of the option.
pub(super) fn write<K: Kind>(message: &Message<'_, K>, json: &mut dyn Sink) {
    json.list("options");
    for option in message.options() {
        json.object("");
        match option.and_then(|option| Ok((option, option.value()?))) {
            Ok((option, value)) => members(&option, &value, json),
            Err(error) => json.value("error", Fault::from(error).json()),
        }
        json.end();
    }
    json.end();
}

fn members(option: &OptionView<'_>, value: &MessageOption<'_>, json: &mut dyn Sink) {
    json.code("type", option.option_type().name(), option.option_type().0);
    match value {
        MessageOption::SubQueueInfosPacked(rda) => {
            json.value("packed", true.into());
            json.value("rda", rda_json(*rda));
        }
        MessageOption::SubQueueInfos(infos) => {
            json.list("infos");
            for info in infos.iter() {
                json.object("");
                json.number("id", info.id.into());
                json.value("rda", rda_json(info.rda));
                json.end();
            }
            json.end();
        }
        MessageOption::SubQueueIdsOld(infos) => {
            json.list("ids");
            infos.iter().for_each(|info| json.number("", info.id.into()));
            json.end();
        }
        MessageOption::MsgGroupId(id) => json.text_or_hex("id", id),
        _ => json.bytes("raw", option.bytes()),
    }
}

/// `"unlimited"`, or the counter and whether the message may be poisonous; the number of an odd byte.
fn rda_json(rda: Rda) -> Value {
    match rda.counter() {
        _ if !rda.is_canonical() => rda.0.into(),
        None => "unlimited".into(),
        Some(counter) => {
            json!({ "counter": counter, "potentiallyPoisonous": rda.is_potentially_poisonous() })
        }
    }
}

fn to_rda(value: &Value) -> Result<Rda, FieldError> {
    match value {
        Value::String(text) if text == "unlimited" => Ok(Rda::UNLIMITED),
        Value::Number(_) => crate::fields::number(value).map(Rda),
        Value::Object(_) => {
            let fields = Fields::of(value)?;
            let counter = fields.number("counter")?;
            let poisonous = fields.optional("potentiallyPoisonous").is_some_and(|value| *value == true);
            Rda::limited(counter, poisonous)
                .ok_or_else(|| FieldError::new("counter", format!("{counter} is more than 63")))
        }
        _ => Err(FieldError::new("", "must be \"unlimited\", an object or a number")),
    }
}

/// An option that owns its data.
pub(super) enum OwnedOption {
    Packed(Rda),
    Infos(Vec<SubQueueInfo>),
    IdsOld(Vec<SubQueueInfo>),
    GroupId(Vec<u8>),
}

impl OwnedOption {
    pub(super) fn read(value: &Value) -> Result<Self, FieldError> {
        let fields = Fields::of(value)?;
        match fields.required("type")?.as_str().and_then(OptionType::from_name) {
            Some(OptionType::SUB_QUEUE_INFOS) if fields.optional("rda").is_some() => {
                fields.read("rda", to_rda).map(Self::Packed)
            }
            Some(OptionType::SUB_QUEUE_INFOS) => {
                let info = |value| {
                    let fields = Fields::of(value)?;
                    Ok(SubQueueInfo { id: fields.number("id")?, rda: fields.read("rda", to_rda)? })
                };
                fields.each("infos", info).map(Self::Infos)
            }
            Some(OptionType::SUB_QUEUE_IDS_OLD) => {
                let id =
                    |value| crate::fields::number(value).map(|id| SubQueueInfo { id, rda: Rda::UNLIMITED });
                fields.each("ids", id).map(Self::IdsOld)
            }
            Some(OptionType::MSG_GROUP_ID) => fields.read("id", from_text_or_hex).map(Self::GroupId),
            _ => Err(FieldError::new("type", "cannot be encoded")),
        }
    }

    pub(super) fn borrow(&self) -> MessageOption<'_> {
        match self {
            Self::Packed(rda) => MessageOption::SubQueueInfosPacked(*rda),
            Self::Infos(infos) => MessageOption::SubQueueInfos(SubQueueInfos::Items(infos)),
            Self::IdsOld(infos) => MessageOption::SubQueueIdsOld(SubQueueInfos::Items(infos)),
            Self::GroupId(id) => MessageOption::MsgGroupId(id),
        }
    }
}
