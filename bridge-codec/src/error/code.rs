//! Error codes and their kinds.

use core::fmt;

use crate::named::named;

named! {
    /// The kind of an error, which decides whether the message is sent again.
    pub enum Kind {
        /// A temporary failure. The message is sent again.
        Transient = "transient",
        /// The destination cannot be used. The message is not sent again.
        Permanent = "permanent",
        /// The destination will never accept this message. It is not sent again.
        Rejected = "rejected",
        /// The message has expired. It is not sent again.
        Expired = "expired",
        /// The settings are invalid. No message is sent.
        Config = "config",
    }
}

impl Kind {
    /// Returns true if the message is sent again.
    #[must_use]
    pub const fn retry(self) -> bool {
        matches!(self, Self::Transient)
    }
}

macro_rules! codes {
    ($($(#[$doc:meta])* $variant:ident $name:literal $kind:ident;)+) => {
        named! {
            /// The code of an error.
            pub enum Code { $($(#[$doc])* $variant = $name,)+ }
        }

        impl Code {
            /// Returns the kind of the error.
            #[must_use]
            pub const fn kind(self) -> Kind {
                match self { $(Self::$variant => Kind::$kind,)+ }
            }
        }
    };
}

codes! {
    /// The broker did not answer in time.
    Timeout "TIMEOUT" Transient;
    /// The connection was lost.
    ConnectionLost "CONNECTION_LOST" Transient;
    /// The destination is not available, or gave an unknown answer.
    Unavailable "UNAVAILABLE" Transient;
    /// Too many requests.
    Throttled "THROTTLED" Transient;
    /// The broker is busy.
    BrokerBusy "BROKER_BUSY" Transient;
    /// A permission is missing, but may have been granted a moment ago.
    TemporaryAuthFailure "TEMPORARY_AUTH_FAILURE" Transient;
    /// A quota is used up.
    TenantQuotaExceeded "TENANT_QUOTA_EXCEEDED" Transient;
    /// A permission is missing.
    NotAuthorized "NOT_AUTHORIZED" Permanent;
    /// The broker forbids the operation.
    Forbidden "FORBIDDEN" Permanent;
    /// The queue or address does not exist.
    NotFound "NOT_FOUND" Permanent;
    /// One side violated the protocol.
    ProtocolError "PROTOCOL_ERROR" Permanent;
    /// The broker does not support this quality of service.
    QosNotSupported "QOS_NOT_SUPPORTED" Permanent;
    /// The broker does not support the operation.
    NotSupported "NOT_SUPPORTED" Permanent;
    /// The destination does not accept this payload.
    InvalidPayload "INVALID_PAYLOAD" Rejected;
    /// The message is too large for the destination.
    PayloadTooLarge "PAYLOAD_TOO_LARGE" Rejected;
    /// The address is invalid or missing.
    InvalidTopic "INVALID_TOPIC" Rejected;
    /// The message does not match its schema.
    SchemaViolation "SCHEMA_VIOLATION" Rejected;
    /// A filter stopped the message.
    MessageFiltered "MESSAGE_FILTERED" Rejected;
    /// The message does not have a header that the address template needs.
    AddressTemplate "ADDRESS_TEMPLATE" Rejected;
    /// The message has expired.
    MessageExpired "MESSAGE_EXPIRED" Expired;
    /// The settings are invalid.
    InvalidConfig "INVALID_CONFIG" Config;
}

impl Code {
    /// Returns true if the message is sent again.
    #[must_use]
    pub const fn retry(self) -> bool {
        self.kind().retry()
    }

    /// Returns the code with this name.
    ///
    /// ```
    /// use bridge_codec::Code;
    /// assert_eq!(Code::from_name("THROTTLED"), Some(Code::Throttled));
    /// ```
    #[must_use]
    pub fn from_name(name: &str) -> Option<Self> {
        Self::ALL.iter().copied().find(|code| code.name() == name)
    }
}

impl fmt::Display for Code {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// A failure that a broker reported.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Failure {
    /// The code of an error.
    pub code: Code,
    /// The kind of the failure. It can differ from [`Code::kind`].
    pub kind: Kind,
}

impl From<Code> for Failure {
    fn from(code: Code) -> Self {
        Self { code, kind: code.kind() }
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} ({})", self.code, self.kind.name())
    }
}

impl core::error::Error for Failure {}
