//! Fuzzing the handler of a broker.

use super::{AnyEvent, FuzzError, Unstructured};
use crate::schema::QueueFlags;
use crate::session::broker::{self, BrokerEvent, Output, Settings};
use crate::session::client::{self, ClientEvent};
use crate::session::{Credentials, Subscription};
use codec_common::fuzz::{NOW, Side};

/// Lets a client log in and subscribe to `uri`, and then gives `handle` the events of [requests](AnyEvent::request) made from `data`.
///
/// Call it for each input of a fuzzer, with a new state of your server. It is one connection without a socket, whose time never advances.
/// As bmq-tokio's `open` does, the client opens the queue for writing, and then for reading. A server that only takes messages may refuse that.
///
/// ```
/// use bmq_codec::AckStatus;
/// use bmq_codec::generate::fuzz_handler;
/// use bmq_codec::session::broker::{BrokerEvent::*, Settings};
///
/// fuzz_handler(&[7; 999], Settings::new([1; 6]), None, "bmq://domain/jobs", |event, session| match event {
///     Authenticate(request, _) | Connect(request, _) | Open(request, _) | Configure(request, _) => session.accept(request),
///     Put(put, _) => session.ack(put, AckStatus::SUCCESS),
///     Confirm(..) | Close(_) | Disconnect => {}
/// })?;
/// # Ok::<(), bmq_codec::generate::FuzzError>(())
/// ```
///
/// # Errors
/// If `uri` is invalid or names an application. Also if `handle` returns before it has accepted the login and the `Open` for writing, or
/// before it has answered the requests to read.
pub fn fuzz_handler(
    data: &[u8],
    settings: Settings,
    credentials: Option<Credentials>,
    uri: &str,
    handle: impl FnMut(BrokerEvent<'_>, &mut Output),
) -> Result<(), FuzzError> {
    let (input, mut session) =
        client::connect(client::Settings { credentials, ..client::Settings::new([1; 6]) }, NOW);
    let flags = QueueFlags::READ | QueueFlags::WRITE;
    session.open(uri, flags, &[]).map_err(|_| FuzzError::InvalidQueue)?;

    let mut start = Err(FuzzError::LoginNotAccepted);
    let mut server = Side::new(broker::accept(settings, NOW), handle);
    server.serve(Side::new((input, session), |event, session: &mut client::Output| match event {
        ClientEvent::Connected(_) => start = Err(FuzzError::QueueNotAccepted),
        ClientEvent::Opened(queue, Ok(())) => _ = session.configure(queue, &[Subscription::default()]),
        ClientEvent::Configured(..) => start = Ok(()),
        _ => {}
    }));
    start?;
    server.send_requests(Unstructured::new(data), |source| AnyEvent::request(uri, source).ok()?.bytes().ok())
}
