//! The events of a server, and the values that answer them.

use super::Output;
use crate::message::*;
use crate::session::{item_count, requests};
use crate::{ErrorCode, Opcode, RequestId};
use core::fmt;
use core::marker::PhantomData;

/// Replaces the lifetime of a type, if it has one, by `'static`.
macro_rules! owned {
    ($name:ident) => { $name };
    ($name:ident $lt:lifetime) => { $name<'static> };
}

macro_rules! events {
    ($($request:ident $(<$lt:lifetime>)? $result:ident $(<$result_lt:lifetime>)?;)*) => {
        /// A request or a notice of the client.
        ///
        /// The session answers `Ping`, unknown messages and malformed messages. For clients of the specified layout, it also
        /// refuses the values that [`Validate`](crate::Validate) reports.
        #[derive(Debug)]
        #[doc(alias("BrokerEvent"))]
        pub enum ServerEvent<'a> {
            /// A client connects. Check its API key, and pass the request to [`Output::welcome`] or [`Output::refuse`].
            /// Further frames wait until then, and the session wants no more input. If you read on, 1 MiB ends the connection.
            Connect(Unanswered<Handshake<'static>>, Handshake<'a>),
            $(
                #[doc = concat!("The request [`", stringify!($request), "`].")]
                $request(Unanswered<owned!($request $($lt)?)>, $request $(<$lt>)?),
            )*
            /// A subscription can receive more messages than before.
            Credit(RequestId),
            /// A subscription has ended. The client can still settle the messages that it received.
            Cancel(RequestId),
            /// The client disconnects, which ends its subscriptions. Answer its open requests: the connection ends
            /// after the last answer.
            Disconnect,
        }

        impl<'a> ServerEvent<'a> {
            pub(super) fn read(message: Message<'a>, request_id: RequestId, len: usize) -> Option<Self> {
                let token = Token { request_id, opcode: message.opcode(), len, count: item_count(&message) };
                Some(match message {
                    Message::Handshake(hello) => Self::Connect(Unanswered { token, request: PhantomData }, hello),
                    $(Message::$request(request) => Self::$request(Unanswered { token, request: PhantomData }, request),)*
                    _ => return None,
                })
            }

            /// Answers any request with an error. Does nothing for other events.
            pub fn refuse(self, output: &mut Output, code: ErrorCode, description: &str) {
                match self {
                    Self::Connect(request, _) => output.refuse(request, code, description),
                    $(Self::$request(request, _) => output.refuse(request, code, description),)*
                    Self::Credit(_) | Self::Cancel(_) | Self::Disconnect => {}
                }
            }
        }
    };
}
requests!(events);

/// A request that waits for its answer.
///
/// Pass it to [`Output::accept`] or [`Output::refuse`], now or later, in any order. If you drop it, it counts as
/// [unanswered](Output::fill) until the connection ends.
#[must_use = "the client waits for an answer"]
pub struct Unanswered<R> {
    pub(super) token: Token,
    request: PhantomData<fn() -> R>,
}

/// The properties of a request that its answer depends on.
#[derive(Clone, Copy, Debug)]
pub(super) struct Token {
    request_id: RequestId,
    pub opcode: Opcode,
    /// The length of its body.
    pub len: usize,
    /// The number of items of a batch.
    pub count: Option<usize>,
}

impl<R> Unanswered<R> {
    /// Returns the id of the request. The id of a `Consume` identifies the subscription.
    #[must_use]
    pub const fn id(&self) -> RequestId {
        self.token.request_id
    }

    /// Returns true if a result has as many items as the request.
    pub(super) fn is_answered_by(&self, result: &Message<'_>) -> bool {
        self.token.count == item_count(result)
    }
}

impl<R> fmt::Debug for Unanswered<R> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Unanswered({})", self.id())
    }
}
