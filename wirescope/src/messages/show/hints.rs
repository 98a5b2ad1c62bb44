//! Advice for a filter that selects no message. The command line and the web page both take it from here.

use crate::filter::{CONFIRMED_BY, MessageFilter};
use crate::messages::{Fate, Ledger, Message};

const ADDRESS: &str = "an address includes its port, so try `address starts with \"127.0.0.1:\"`";
const STATUS: &str =
    "a status is SUCCESS or the name of an error, and `status != SUCCESS` selects all errors";
const NO_FAN_OUT: &str = "only the messages of fan-out queues have `confirmations`, and the input shows none";

/// What the messages of an input have that a filter easily misses.
#[doc(hidden)]
#[derive(Debug, Default)]
pub struct Hints {
    has_fan_out: bool,
    has_confirmed_so_far: bool,
    has_unnamed_queue: bool,
}

impl Hints {
    pub(crate) const PROPERTIES: &str =
        "the properties of a message are members with their own names, as in `properties.region = eu`";
    pub(crate) const UNNAMED_QUEUE: &str =
        "the input does not name the queue of some messages; select them with `not queue exists`";

    /// Adds a message, whether it is selected or not.
    pub fn add(&mut self, ledger: &Ledger, message: &Message) {
        self.has_fan_out |= message.confirmations().is_some();
        self.has_confirmed_so_far |= message.fate() == Fate::ConfirmedSoFar;
        self.has_unnamed_queue |= ledger.queue_name(message.queue).is_none();
    }

    /// Returns the likely reasons why these filters together select none of the messages.
    #[must_use]
    pub fn for_filters(&self, filters: &[MessageFilter]) -> Vec<&'static str> {
        let tests = |name| filters.iter().any(|filter| filter.tests_member(name));
        let wants_confirmed = filters.iter().any(MessageFilter::wants_confirmed);
        let hints = [
            (wants_confirmed && self.has_confirmed_so_far, CONFIRMED_BY),
            (tests("confirmations") && !self.has_fan_out, NO_FAN_OUT),
            (tests("queue") && self.has_unnamed_queue, Self::UNNAMED_QUEUE),
            (tests("address"), ADDRESS),
            (tests("status"), STATUS),
            (Self::has_properties_of_frames(filters), Self::PROPERTIES),
        ];
        hints.into_iter().filter(|(applies, _)| *applies).map(|(_, hint)| hint).collect()
    }

    /// Returns true if the filters test `properties.name` and `properties.value`, as a filter for frames does.
    pub(crate) fn has_properties_of_frames(filters: &[MessageFilter]) -> bool {
        ["properties", "name", "value"].iter().all(|name| filters.iter().any(|filter| filter.mentions(name)))
    }
}
