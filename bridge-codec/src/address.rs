//! Destination addresses.

use alloc::string::String;

use crate::{Code, Counter, Headers, MapError};

/// A template for a destination address: `{name}` is replaced by the text header with exactly that name.
///
/// The text of a header is not expanded again, and a `}` alone is plain text. With a route, see
/// [`Route::carry`](crate::Route::carry) for the moment to render it.
///
/// ```
/// use bridge_codec::{AddressTemplate, Headers};
/// let headers: Headers = [("site", "malmö"), ("dev", "7")].into_iter().collect();
/// assert_eq!(AddressTemplate::new("eu/{site}/dev/{dev}").render(&headers)?.unwrap(), "eu/malmö/dev/7");
/// assert_eq!(AddressTemplate::new("").render(&headers)?, None);
/// # Ok::<(), bridge_codec::MapError>(())
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct AddressTemplate<'t>(&'t str);

impl<'t> AddressTemplate<'t> {
    /// Creates a template. It is checked when it is rendered.
    #[must_use]
    pub const fn new(template: &'t str) -> Self {
        Self(template)
    }

    /// Returns the address for a message with these headers, or `None` if the template is empty.
    ///
    /// Check the address before you use it: with [`mqtt::check_topic`](crate::mqtt::check_topic) for MQTT, and with
    /// [`check_address`] for all other transports.
    ///
    /// # Errors
    /// [`Code::AddressTemplate`], which is counted: a header is missing or not text, the template has `{}` or a `{` that is
    /// not closed, or the address is empty.
    pub fn render(&self, headers: &Headers) -> Result<Option<String>, MapError> {
        let mut rest = self.0;
        if rest.is_empty() {
            return Ok(None);
        }
        let mut address = String::new();
        while let Some((before, after)) = rest.split_once('{') {
            address.push_str(before);
            let (name, after) =
                after.split_once('}').ok_or_else(|| unfit(self.0, "contains an unclosed {"))?;
            if name.is_empty() {
                return Err(unfit(self.0, "contains {} without a name"));
            }
            let value = headers.get(name).ok_or_else(|| unfit(name, "is missing from the headers"))?;
            address.push_str(value.as_text().ok_or_else(|| unfit(name, "is not text"))?);
            rest = after;
        }
        address.push_str(rest);
        if address.is_empty() {
            return Err(unfit(self.0, "produces an empty address"));
        }
        Ok(Some(address))
    }
}

fn unfit(part: &str, text: &'static str) -> MapError {
    MapError::new(Code::AddressTemplate, part, text).counted(Counter::AddressTemplateErrors)
}

/// Checks an address for any transport except MQTT, which has [other rules](crate::mqtt::check_topic).
///
/// # Errors
/// [`Code::InvalidTopic`]: the address is empty or contains a control character.
pub fn check_address(address: &str) -> Result<(), MapError> {
    let text = match address {
        "" => "is missing",
        _ if address.bytes().any(|byte| byte.is_ascii_control()) => "contains a control character",
        _ => return Ok(()),
    };
    Err(MapError::new(Code::InvalidTopic, "address", text))
}

/// Checks that the address of a message is empty or the one that the sender is configured for.
pub(crate) fn check_configured(address: Option<&str>, configured: Option<&str>) -> Result<(), MapError> {
    match address {
        None | Some("") => Ok(()),
        _ if address == configured => Ok(()),
        _ => Err(MapError::new(Code::InvalidTopic, "address", "is not the configured one")),
    }
}
