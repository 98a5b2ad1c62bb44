//! The tags of a consumer.
//!
//! The broker chooses a new tag for each `CONSUME`, but the application keeps its old one for a restored consumer. So the session
//! translates the tag of each delivery and of each `CANCEL`.

use alloc::string::String;
use alloc::vec::Vec;

/// The maximum number of replaced tags that a consumer keeps. A broker could invent any number of them.
const MAX_REPLACED: usize = 16;

#[derive(Debug)]
pub(super) struct Tags {
    /// The tag that the application got.
    first: String,
    /// The tag that it got when it last repeated the `CONSUME` after a reconnect.
    repeated: Option<String>,
    /// The last tag on this connection; `None` if a new one is expected.
    wire: Option<String>,
    /// The tags before `wire`, which the response to an earlier `CONSUME` can still contain.
    replaced: Vec<String>,
    /// The tag in the application's `CANCEL`, until that has its result. It still finds the consumer if a restore replaces `wire`
    /// meanwhile. The broker would refuse that `CANCEL` if the session sent one first.
    ending: Option<String>,
}

/// # The application's tags
impl Tags {
    pub(super) fn new(tag: &str) -> Self {
        Self { first: tag.into(), repeated: None, wire: None, replaced: Vec::new(), ending: None }
    }

    /// Gives the application this tag instead of its earlier ones, because it belongs to another consumer.
    pub(super) fn start_again(&mut self, tag: &str) {
        self.first = tag.into();
        self.repeated = None;
        self.ending = None;
    }

    pub(super) fn is_known_as(&self, tag: &str) -> bool {
        self.first == tag || [self.repeated.as_deref(), self.ending.as_deref()].contains(&Some(tag))
    }

    /// Returns the application's tag for a delivery, which can arrive before the response with the new tag.
    pub(super) fn for_delivery<'a>(&'a self, wire_tag: &'a str) -> &'a str {
        if self.wire().is_none_or(|known| known == wire_tag || wire_tag.is_empty()) {
            &self.first
        } else {
            wire_tag
        }
    }

    /// Records that the application has got the broker's tag in a response.
    pub(super) fn repeat(&mut self) {
        self.repeated.clone_from(&self.wire);
    }

    pub(super) const fn is_ending(&self) -> bool {
        self.ending.is_some()
    }

    pub(super) fn set_ending(&mut self, tag: Option<String>) {
        self.ending = tag;
    }
}

/// # The broker's tags
impl Tags {
    pub(super) fn wire(&self) -> Option<&str> {
        self.wire.as_deref()
    }

    pub(super) fn set_wire(&mut self, tag: Option<String>) {
        self.wire = tag;
    }

    /// Moves the broker's tag to the replaced ones.
    pub(super) fn replace_wire(&mut self) {
        self.replaced.extend(self.wire.take());
        if self.replaced.len() > MAX_REPLACED {
            self.replaced.remove(0);
        }
    }

    pub(super) fn is_replaced(&self, tag: &str) -> bool {
        self.replaced.iter().any(|replaced| replaced == tag)
    }

    pub(super) fn forget_replaced(&mut self) {
        self.replaced = Vec::new();
    }
}
