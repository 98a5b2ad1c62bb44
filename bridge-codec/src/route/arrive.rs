//! The rules on arrival.

use alloc::string::String;

use super::{Lifted, Route, retry};
use crate::envelope::Role;
use crate::names::{
    CORRELATION_ID, GENERATED_ID, LIFTED, ROUTE_ID, ROUTE_OVERRIDE, SOURCE_ID, is_internal_only, is_reserved,
    retry_counts,
};
use crate::{Envelope, Identity, Report, Rules, Why};

impl Route {
    /// Applies the rules on arrival. `new_id` is called only if the message has no correlation id.
    pub fn arrive(&self, envelope: &mut Envelope, new_id: impl FnOnce() -> Identity) -> Report {
        let mut report = Report::default();
        let own = self.source.as_deref().filter(|source| !source.is_empty());
        let own = own.map(|source| retry::count_of_source(source.trim()));
        let headers = &mut envelope.headers;
        headers.entries.retain(|name, header| {
            let why = if name == GENERATED_ID {
                None
            } else if is_internal_only(name) {
                Some(Why::Private)
            } else if is_reserved(name) && !self.believes(name) {
                Some(Why::Reserved)
            } else {
                // All counts stay if the source has no name.
                let others = own.is_some_and(|own| {
                    retry_counts().any(|count| count == name) && own != Some(name.as_str())
                });
                others.then_some(Why::RetryCount)
            };
            if let Some(why) = why
                && (header.role != Role::Note || envelope.rules == Rules::Gobridge)
            {
                report.leave_out(name, why);
            }
            why.is_none()
        });
        if headers.get(CORRELATION_ID).is_none() {
            headers.insert_as(Role::Note, CORRELATION_ID, new_id().into_string());
        }
        let mut stamp = |name: &str, value: &String| {
            if !value.is_empty() {
                headers.insert_as(Role::Note, name, value.as_str());
            }
        };
        stamp(ROUTE_ID, &self.route_id);
        stamp(SOURCE_ID, &self.instance_id);
        if let Some(route) = &self.route_override {
            stamp(ROUTE_OVERRIDE, route);
        }
        report
    }

    /// Returns true if a reserved header that is not private stays.
    fn believes(&self, name: &str) -> bool {
        self.trust_bridge_headers || (self.lifted == Lifted::Keep && LIFTED.contains(&name))
    }
}
