//! Authentication (`docs/protocols/blazingmq.md#s8.5`).

use super::Status;
use crate::schema::Text;
use crate::schema::table::*;
use codec_common::Secret;

schema! {
    /// The contents of an AUTHENTICATION event.
    message AuthenticationMessage<'a> {
        /// The request of a client, sent before it negotiates and again before its authentication expires.
        0 "authenticationRequest" => AuthenticationRequest(AuthenticationRequest<'a>),
        /// The response of the broker.
        1 "authenticationResponse" => AuthenticationResponse(AuthenticationResponse<'a>),
    }

    /// Credentials of a client.
    sequence AuthenticationRequest<'a> {
        /// The authentication mechanism.
        0 mechanism "mechanism": Text<'a>,
        /// The credentials. `Debug` hides them.
        1 data "data": Option<Secret<&'a [u8]>>,
    }

    /// The result of an authentication.
    sequence AuthenticationResponse<'a> {
        /// Success, or the reason why the client is refused.
        0 status "status": Status<'a>,
        /// The time in milliseconds after which the authentication expires; `None` if it does not.
        1 lifetime_ms "lifetimeMs": Option<u64>,
    }
}
