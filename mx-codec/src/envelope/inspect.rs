//! Which bytes of a frame belong to which member.

use core::ops::Range;

use codec_common::invariant::{certain, lossless};
use codec_common::{
    FieldRef,
    frame::PREFIX,
    inspect::{Value, Visitor},
};

use super::{
    Envelope,
    members::{Own, OwnInError},
};
use crate::{
    fields,
    json::{Kind, Member, Raw, Text},
};

impl<'a> Envelope<'a> {
    /// Passes the length and every member to `visitor`, in the order of the text.
    ///
    /// Ranges are offsets in the frame. Those of strings include the quotes, but their values do not. Escapes are not resolved.
    pub fn inspect(&self, visitor: &mut dyn Visitor) {
        let length = lossless::<u64>(self.text.len());
        visitor.value(&fields::LENGTH, 0..PREFIX, Value::Unsigned(length));
        let range = self.range(self.object().as_str());
        visitor.enter(&fields::MESSAGE, range.start, None);
        let mut others = 0;
        for member in self.object().members() {
            let own = Own::of(&member.name).filter(|_| self.message.has_member(&member.name));
            match (own, member.value.as_object()) {
                (Some(Own::Error), Some(error)) => {
                    let range = self.range(error.as_str());
                    visitor.enter(Own::Error.at(), range.start, None);
                    let mut others = 0;
                    for member in error.members() {
                        let at: Option<FieldRef> = OwnInError::of(&member.name).map(|own| match own {
                            OwnInError::Code => &fields::ERROR_CODE,
                            OwnInError::Message => &fields::ERROR_MESSAGE,
                        });
                        self.member(at, &member, &mut others, visitor);
                    }
                    visitor.leave(range.end);
                }
                (own, _) => self.member(own.map(Own::at), &member, &mut others, visitor),
            }
        }
        visitor.leave(range.end);
    }

    /// Passes a member to `visitor`: its value and, unless it is a part of the message, its name. `others` counts such members.
    fn member(
        &self,
        at: Option<FieldRef>,
        member: &Member<'a>,
        others: &mut usize,
        visitor: &mut dyn Visitor,
    ) {
        let range = self.range(member.value.as_str());
        if let Some(at) = at {
            return visitor.value(at, range, value(member.value));
        }
        let name = self.range(member.name.source());
        let name = name.start.saturating_sub(1)..name.end.saturating_add(1);
        visitor.enter(&fields::MEMBERS, name.start, Some(*others));
        visitor.enter(&fields::MEMBERS, name.start, None);
        visitor.value(&fields::MEMBER_NAME, name, text(member.name));
        visitor.value(&fields::MEMBER_VALUE, range.clone(), value(member.value));
        visitor.leave(range.end);
        visitor.leave(range.end);
        *others = others.saturating_add(1);
    }

    /// Returns the range of a part of the text in the frame.
    pub(super) fn range(&self, part: &str) -> Range<usize> {
        let range = certain(self.text.substr_range(part));
        range.start.saturating_add(PREFIX)..range.end.saturating_add(PREFIX)
    }
}

fn value(raw: Raw<'_>) -> Value<'_> {
    match (raw.kind(), raw.as_bool(), raw.as_text()) {
        (_, Some(value), _) => Value::Bool(value),
        (_, _, Some(string)) => text(string),
        (Kind::Number, ..) => match raw.as_str().parse() {
            Ok(number) => Value::Unsigned(number),
            Err(_) => Value::Text(raw.as_str().as_bytes()),
        },
        _ => Value::Text(raw.as_str().as_bytes()),
    }
}

fn text(text: Text<'_>) -> Value<'_> {
    Value::Text(text.source().as_bytes())
}
