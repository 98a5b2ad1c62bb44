//! Lets the members of an object be read without scanning the longest one again, which is usually the body of a message.

/// What a scan has found about the longest array or object directly inside a container.
///
/// It counts the bytes before and after that value, because those are few, and so fit into the padding of a `Raw`.
/// Without `serde` it is empty, because only typed payloads read each object twice, and devices have little stack.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Shortcut {
    #[cfg(feature = "serde")]
    around: [u16; 2],
    #[cfg(feature = "serde")]
    may_have_large_integer: bool,
}

#[cfg(feature = "serde")]
impl Shortcut {
    /// The value of a member never starts at the first byte.
    pub(super) const NONE: Self = Self { around: [0; 2], may_have_large_integer: false };

    #[inline]
    pub(super) fn new(before: usize, after: usize, may_have_large_integer: bool) -> Self {
        match (before.try_into(), after.try_into()) {
            (Ok(before), Ok(after)) => Self { around: [before, after], may_have_large_integer },
            _ => Self::NONE,
        }
    }

    /// If the value starts at this index, returns the number of bytes after it, and whether it may have an integer beyond 2^53.
    #[inline]
    pub(super) fn at(self, index: usize) -> Option<(usize, bool)> {
        let [before, after] = self.around.map(usize::from);
        (before == index).then_some((after, self.may_have_large_integer))
    }
}

#[cfg(not(feature = "serde"))]
impl Shortcut {
    pub(super) const NONE: Self = Self {};

    #[inline]
    pub(super) const fn new(_: usize, _: usize, _: bool) -> Self {
        Self::NONE
    }

    #[inline]
    pub(super) const fn at(self, _: usize) -> Option<(usize, bool)> {
        None
    }
}

#[cfg(test)]
#[cfg(feature = "serde")]
mod tests {
    use alloc::{format, string::String, vec::Vec};

    use proptest::prelude::*;
    use proptest::sample::select;

    use crate::json::{Kind, Object, Raw, RawBuf, has_changing_integer, steps};
    use crate::{Envelope, LIMITS, Message, payload::MessageDelivered};

    fn check(text: &str) {
        let owned = RawBuf::from(Raw::new(text).unwrap());
        let without = Object::of(Raw::of(text.trim(), Kind::Object));
        let members: Vec<_> = owned.as_object().unwrap().members().collect();
        assert_eq!(members, without.members().collect::<Vec<_>>());
        for (ours, scanned) in members.iter().zip(without.members()) {
            assert_eq!(ours.value.kind(), scanned.value.kind());
            assert!(
                ours.value.may_have_large_integer() || !has_changing_integer(ours.value.as_str().as_bytes())
            );
        }
    }

    proptest! {
        #[test]
        fn gives_the_members_of_a_second_scan(
            values in prop::collection::vec(select(
                &["1", "{}", "[ ]", r#""[""#, r#"{"a":[1,"}"]}"#, "[[9007199254740993], {}]", " [[], [0, 1, 2]] "][..],
            ), 0..5),
        ) {
            let members: Vec<_> = values.iter().map(|value| format!(r#""a":{value}"#)).collect();
            check(&format!(" {{{}}} ", members.join(",")));
        }
    }

    #[test]
    fn is_right_for_far_and_deep_values() {
        for len in (65_520..65_540).chain([0]) {
            let far = "x".repeat(len);
            check(&format!(r#"{{"a":"{far}","b":[1]}}"#));
            check(&format!(r#"{{"b":[1],"a":"{far}"}}"#));
        }
        check(&format!(r#"{{"a":[1],"b":{}{},"c":{{}}}}"#, "[".repeat(200), "]".repeat(200)));
    }

    #[test]
    fn the_body_of_a_delivery_is_scanned_once() {
        let body: String = format!("[{}0]", "[1,2],".repeat(1000));
        let payload = format!(r#"{{"headers":{{}},"body":{body},"deliveryTag":"d","more":[]}}"#);
        let text = format!(r#"{{"version":1,"type":"EVENT","event":"E","payload":{payload}}}"#);
        let envelope = Envelope::from_text(text.as_bytes(), &LIMITS).unwrap();
        let Message::Event(event) = envelope.message() else { panic!() };
        let steps = steps::of(|| {
            let delivered: MessageDelivered<'_> = event.payload.unwrap().deserialize().unwrap();
            assert_eq!(delivered.body.as_str(), body);
        });
        assert!(steps < 200, "{steps}");
    }
}
