//! The values that a broker session gives to the application.

use alloc::string::String;
use core::fmt;
use core::marker::PhantomData;

use super::consumers::Change;
use super::{Output, rules};
use crate::payload::{
    Ack, Auth, Bind, Cancel, Consume, ExchangeDeclare, ExchangeDelete, Nack, Publish, QueueDeclare,
    QueueDelete, Request, Unbind,
};
use crate::{Command, names};

/// Declares the commands that are events.
macro_rules! events {
    ($($command:ident: $payload:ident,)*) => {
        /// A command of a client, with its payload.
        ///
        /// The session itself answers `CONNECT` and `HEARTBEAT`, commands before the login, invalid payloads,
        /// and commands beyond the [limits](super#limits). You answer the others: pass the [`Unanswered`] to
        /// [`Output::accept`] or [`Output::refuse`].
        ///
        /// Commands after `AUTH` wait until you have answered it, up to 4 MiB.
        ///
        /// Names of queues and exchanges are as the client sent them. The official broker [trims](crate::payload::trim_name) them.
        #[derive(Debug)]
        #[doc(alias("ServerEvent"))]
        pub enum BrokerEvent<'i> {
            $(
                #[doc = concat!("The command [`", stringify!($command), "`](names::", stringify!($command), ").")]
                $payload(Unanswered<$payload<'static>>, $payload<'i>),
            )*
        }

        impl<'i> BrokerEvent<'i> {
            pub(super) fn read(command: &Command<'i>, members: &rules::Members<'i>, open: Open) -> Option<Self> {
                match &*command.command.to_cow() {
                    $(names::$command => {
                        let payload = members.read()?;
                        Some(Self::$payload(Unanswered { open, command: PhantomData }, payload))
                    })*
                    _ => None,
                }
            }

            /// Refuses the command.
            pub fn refuse(self, output: &mut Output, code: &str, message: &str) {
                match self {
                    $(Self::$payload(command, _) => output.refuse(command, code, message),)*
                }
            }
        }
    };
}

events! {
    AUTH: Auth,
    QUEUE_DECLARE: QueueDeclare,
    QUEUE_DELETE: QueueDelete,
    EXCHANGE_DECLARE: ExchangeDeclare,
    EXCHANGE_DELETE: ExchangeDelete,
    BIND: Bind,
    UNBIND: Unbind,
    PUBLISH: Publish,
    CONSUME: Consume,
    ACK: Ack,
    NACK: Nack,
    CANCEL: Cancel,
}

/// A command that waits for its answer.
///
/// Pass it to [`Output::accept`] or [`Output::refuse`], now or later, in any order.
#[must_use = "the client waits for an answer"]
pub struct Unanswered<C> {
    pub(super) open: Open,
    command: PhantomData<fn() -> C>,
}

/// The facts that the session needs for the answer to a command.
pub(super) struct Open {
    pub(super) request_id: String,
    pub(super) is_auth: bool,
    /// The length of the payload.
    pub(super) len: usize,
    pub(super) change: Option<Change>,
}

impl<C: Request> fmt::Debug for Unanswered<C> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", C::COMMAND, self.open.request_id.escape_debug())
    }
}
