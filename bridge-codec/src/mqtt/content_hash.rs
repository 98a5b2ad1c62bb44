//! Identities for MQTT 3.1.1 publishes, made from their content.

use alloc::{
    format,
    string::{String, ToString},
};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use sha2::{Digest, Sha256};

use super::broker::endpoint;
use crate::{Code, Identity, MapError};
use codec_common::invariant::lossless;

/// Makes identities for MQTT 3.1.1 publishes, which have none, by hashing topic and payload.
///
/// A message that is delivered again gets the same identity, so its retries can be counted.
///
/// # Two messages can get the same identity
///
/// **All messages with the same topic and payload get the same identity.** Where identities are used to remove duplicates,
/// only the first of them arrives: if a sensor reports 21.5 degrees twice, the second report is dropped as a repetition.
/// Use this only if each payload is unique, for example because it contains a time or a number.
///
/// ```
/// use bridge_codec::ContentHash;
///
/// let hash = ContentHash::new("c", &["tcp://broker:1883"])?;
/// assert_eq!(*hash.identity("t", b"p"), *"mqtt-sha256:J9sTAITCmYSboGvwPskEehxc2_vzajBMr1WEj0MBI1k");
/// assert_eq!(hash, ContentHash::new("c", &["MQTT://Broker"])?);
/// # Ok::<(), bridge_codec::MapError>(())
/// ```
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ContentHash {
    client_id: String,
    brokers: String,
}

impl ContentHash {
    /// Takes the client id of the connection and the URLs of its brokers, which are part of what is hashed.
    ///
    /// URLs that reach the same broker count as the same: `MQTT://Broker` and `tcp://broker:1883`.
    ///
    /// # Errors
    /// [`Code::InvalidConfig`]: there is no client id or no URL, or a URL has no host or an unsupported scheme.
    pub fn new(client_id: &str, broker_urls: &[impl AsRef<str>]) -> Result<Self, MapError> {
        let refused = |part: &str, text| MapError::new(Code::InvalidConfig, part, text);
        if client_id.is_empty() {
            return Err(refused("client_id", "is missing"));
        }
        let mut brokers = String::new();
        for url in broker_urls {
            if !brokers.is_empty() {
                brokers.push('\n');
            }
            brokers.push_str(&endpoint(url.as_ref()).map_err(|text| refused("broker_urls", text))?);
        }
        if brokers.is_empty() {
            return Err(refused("broker_urls", "is empty"));
        }
        Ok(Self { client_id: client_id.to_string(), brokers })
    }

    /// Returns the identity of a publish.
    #[must_use]
    pub fn identity(&self, topic: &str, payload: &[u8]) -> Identity {
        let mut hash = Sha256::new();
        for part in [&*self.client_id, &*self.brokers, topic] {
            // Every length fits 64 bits.
            hash.update(lossless::<u64>(part.len()).to_be_bytes());
            hash.update(part);
        }
        hash.update(payload);
        Identity::of_text(format!("mqtt-sha256:{}", URL_SAFE_NO_PAD.encode(hash.finalize())))
    }
}
