//! Checks the parser of queue URIs.

use crate::oracle::show_error;
use bmq_codec::QueueUri;
use bmq_codec::schema::QueueFlags;
use bmq_codec::session::client::{Settings, connect};
use std::time::Duration;

/// Checks that an error points into the text, and that a URI consists of its parts and parses again from its own text.
/// A client opens exactly the valid ones.
pub(super) fn check(text: &str) {
    let (_, mut client) = connect(Settings::new([1; 6]), Duration::ZERO);
    assert_eq!(client.open(text, QueueFlags::READ, &[]).is_ok(), QueueUri::parse(text).is_ok());
    let uri = match QueueUri::parse(text) {
        Ok(uri) => uri,
        Err(error) => {
            show_error(&error);
            return assert!(text.is_char_boundary(error.offset()), "{}: {error}", error.kind().name());
        }
    };
    let tier = uri.tier().map(|tier| format!(".~{tier}")).unwrap_or_default();
    let canonical = format!("bmq://{}{tier}/{}", uri.domain(), uri.queue());
    assert_eq!(uri.canonical().to_string(), canonical);
    assert!(text.starts_with(&canonical) && text.ends_with(uri.app_id().unwrap_or_default()), "{uri}");
    assert_eq!(QueueUri::parse(&uri.to_string()), Ok(uri));
}
