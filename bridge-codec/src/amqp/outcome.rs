//! Outcomes of deliveries, and the errors they mean.

use crate::{Code, Failure, Kind};

/// The outcome of a delivery.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct AmqpOutcome<'a> {
    /// `accepted`, `released`, `modified`, `rejected`, or an unknown state.
    pub state: &'a str,
    /// The condition of a rejection, such as `amqp:not-found`.
    pub condition: Option<&'a str>,
}

/// Whether a rejected message may be sent again.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum RejectedRule {
    /// The condition decides.
    #[default]
    ByCondition,
    /// No rejected message is sent again, as older documents of gobridge have it.
    Permanent,
}

impl AmqpOutcome<'_> {
    /// Returns what the outcome means.
    ///
    /// # Errors
    /// All states except `accepted`.
    pub fn check(&self, rule: RejectedRule) -> Result<(), Failure> {
        match self.state {
            "accepted" => Ok(()),
            "rejected" => {
                let mut failure = Failure::from(condition(self.condition));
                if rule == RejectedRule::Permanent && failure.kind.retry() {
                    failure.kind = Kind::Permanent;
                }
                Err(failure)
            }
            _ => Err(Code::Unavailable.into()),
        }
    }
}

fn condition(condition: Option<&str>) -> Code {
    let Some(condition) = condition else { return Code::InvalidPayload };
    match condition.trim_prefix("amqp:") {
        "not-found" | "resource-deleted" => Code::NotFound,
        "unauthorized-access" => Code::NotAuthorized,
        "not-allowed" | "link:stolen" => Code::Forbidden,
        "resource-limit-exceeded" | "link:transfer-limit-exceeded" => Code::Throttled,
        "connection:forced" | "link:detach-forced" => Code::ConnectionLost,
        "connection:framing-error" | "decode-error" => Code::ProtocolError,
        "link:message-size-exceeded" => Code::PayloadTooLarge,
        "not-implemented" => Code::NotSupported,
        "invalid-field" => Code::InvalidPayload,
        _ => Code::Unavailable,
    }
}
