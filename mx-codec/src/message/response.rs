//! RESPONSE.

use codec_common::{Buffer, EncodeError, FieldRef};

use super::{NOT_EMPTY, check_payload, check_request_id};
use crate::{
    encode::{Body, total},
    fields,
    json::{Object, Raw, Text},
};

/// The broker's answer to a command.
///
/// ```text
/// {"version":1,"type":"RESPONSE","requestId":TEXT,"success":true,"payload":OBJECT}
/// {"version":1,"type":"RESPONSE","requestId":TEXT,"success":false,"error":{"code":TEXT,"message":TEXT}}
/// ```
///
/// ```
/// use mx_codec::{Encode, LIMITS, Response, names};
/// let response = Response::failure("r-1", names::ERR_QUEUE_NOT_FOUND, "no queue \"orders\"");
/// let mut frame = Vec::new();
/// response.encode(&mut frame, &LIMITS)?;
/// assert!(frame.ends_with(br#","error":{"code":"ERR_QUEUE_NOT_FOUND","message":"no queue \"orders\""}}"#));
/// # Ok::<(), mx_codec::EncodeError>(())
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Response<'a> {
    /// The request id of the command.
    pub request_id: Text<'a>,
    /// Whether the command succeeded.
    pub outcome: Outcome<'a>,
}

/// The result of a command: the member `success`, with `payload` or `error`.
///
/// Members that do not belong to the result are not part of this type: `error` next to `success: true`, `payload` next to
/// `success: false`, and other members of `error`. [`Envelope::object`](crate::Envelope::object) has them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome<'a> {
    /// `success: true`
    Success {
        /// The result. Brokers always send an object; any value, or none, is accepted when decoding.
        payload: Option<Raw<'a>>,
    },
    /// `success: false`
    Failure(Failure<'a>),
}

/// Why a command failed: the member `error`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Failure<'a> {
    /// The error code, for programs. The known ones are in [`names::ERROR_CODES`](crate::names::ERROR_CODES).
    pub code: Text<'a>,
    /// A description for people. It can be empty, and can contain internal details of the broker.
    pub message: Text<'a>,
}

impl<'a> Response<'a> {
    /// Creates the response to a command that succeeded.
    #[inline]
    #[must_use]
    pub fn success(request_id: impl Into<Text<'a>>, payload: impl Into<Raw<'a>>) -> Self {
        Self { request_id: request_id.into(), outcome: Outcome::Success { payload: Some(payload.into()) } }
    }

    /// Creates the response to a command that failed.
    #[inline]
    #[must_use]
    pub fn failure(
        request_id: impl Into<Text<'a>>,
        code: impl Into<Text<'a>>,
        message: impl Into<Text<'a>>,
    ) -> Self {
        let failure = Failure { code: code.into(), message: message.into() };
        Self { request_id: request_id.into(), outcome: Outcome::Failure(failure) }
    }

    /// Returns true if the command succeeded.
    #[must_use]
    pub const fn is_success(&self) -> bool {
        matches!(self.outcome, Outcome::Success { .. })
    }

    /// Returns the payload, or the failure as an error. An absent payload counts as `{}`, as it does for the SDKs.
    ///
    /// # Errors
    /// The failure.
    pub fn result(&self) -> Result<Raw<'a>, Failure<'a>> {
        match self.outcome {
            Outcome::Success { payload } => Ok(payload.unwrap_or(Object::EMPTY.raw())),
            Outcome::Failure(failure) => Err(failure),
        }
    }
}

impl core::fmt::Display for Failure<'_> {
    fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        write!(f, "{}: {}", self.code, self.message)
    }
}

impl core::error::Error for Failure<'_> {}

const HEAD: &[u8] = br#"{"version":1,"type":"RESPONSE","requestId":""#;
const SUCCESS: &[u8] = br#"","success":true"#;
const PAYLOAD: &[u8] = br#","payload":"#;
const ERROR_CODE: &[u8] = br#"","success":false,"error":{"code":""#;
const ERROR_MESSAGE: &[u8] = br#"","message":""#;
const ERROR_END: &[u8] = br#""}"#;

impl Body for Response<'_> {
    fn at(&self) -> FieldRef {
        &fields::RESPONSE
    }

    #[inline]
    fn is_utf8(&self) -> bool {
        let error = match self.outcome {
            Outcome::Success { .. } => false,
            Outcome::Failure(error) => error.code.has_lone_surrogate() || error.message.has_lone_surrogate(),
        };
        !self.request_id.has_lone_surrogate() && !error
    }

    #[inline]
    fn check(&self) -> Result<(), EncodeError> {
        check_request_id(&self.request_id, &fields::RESPONSE_REQUEST_ID)?;
        match self.outcome {
            Outcome::Success { payload: None } => Ok(()),
            Outcome::Success { payload } => check_payload(payload, &fields::RESPONSE_PAYLOAD),
            Outcome::Failure(Failure { code, .. }) if code.is_empty() => {
                Err(EncodeError::refused(&NOT_EMPTY, &fields::RESPONSE_ERROR_CODE))
            }
            Outcome::Failure(_) => Ok(()),
        }
    }

    #[inline]
    fn measure(&self) -> usize {
        const FIXED: usize = HEAD.len() + 1;
        const FAILURE: usize = ERROR_CODE.len() + ERROR_MESSAGE.len() + ERROR_END.len();
        let outcome = match self.outcome {
            Outcome::Success { payload: None } => SUCCESS.len(),
            Outcome::Success { payload: Some(payload) } => {
                total([SUCCESS.len(), PAYLOAD.len(), payload.as_str().len()])
            }
            Outcome::Failure(failure) => total([FAILURE, failure.code.measure(), failure.message.measure()]),
        };
        total([FIXED, self.request_id.measure(), outcome])
    }

    #[inline]
    fn write<B: Buffer>(&self, out: &mut B) {
        out.put(HEAD);
        self.request_id.write(out);
        match self.outcome {
            Outcome::Success { payload } => {
                out.put(SUCCESS);
                if let Some(payload) = payload {
                    out.put(PAYLOAD);
                    out.put(payload.as_str().as_bytes());
                }
            }
            Outcome::Failure(failure) => {
                out.put(ERROR_CODE);
                failure.code.write(out);
                out.put(ERROR_MESSAGE);
                failure.message.write(out);
                out.put(ERROR_END);
            }
        }
        out.put(b"}");
    }
}
