//! Reads headers that become properties of a message.

use alloc::format;

use crate::{HeaderValue, Headers, Report, Why};

/// The headers for one transport's properties, such as `amqp10.to`.
pub(crate) struct Properties<'e> {
    /// The start of their names, such as `amqp10.`.
    pub(crate) prefix: &'static str,
    pub(crate) headers: &'e Headers,
    pub(crate) report: &'e mut Report,
}

impl Properties<'_> {
    /// Reads the header for a property. If the value cannot be used, adds the reason to the report.
    pub(crate) fn read<T>(
        &mut self,
        name: &str,
        read: impl FnOnce(&HeaderValue) -> Result<T, Why>,
    ) -> Option<T> {
        let name = format!("{}{name}", self.prefix);
        let value = read(self.headers.get(&name)?);
        value.map_err(|why| self.report.leave_out(name, why)).ok()
    }

    /// Returns `preferred`, or else reads the header. A header with another value is reported.
    pub(crate) fn read_unless<T: PartialEq>(
        &mut self,
        preferred: Option<T>,
        name: &str,
        read: impl FnOnce(&HeaderValue) -> Result<T, Why>,
    ) -> Option<T> {
        let header = self.read(name, |value| match (read(value)?, &preferred) {
            (value, Some(preferred)) if value != *preferred => Err(Why::Superseded),
            (value, _) => Ok(value),
        });
        preferred.or(header)
    }
}

/// Reads a priority of either version of AMQP.
pub(crate) fn priority(value: &HeaderValue) -> Result<u8, Why> {
    let number = value.as_text().map_or_else(|| value.as_whole(), |text| text.trim().parse().ok());
    number.and_then(|number| number.try_into().ok()).ok_or(Why::OutOfRange)
}
