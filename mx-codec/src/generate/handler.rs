//! Fuzzing the handler of a broker.

use super::{Draft, FuzzError, Tags, Unstructured};
use crate::json::Raw;
use crate::payload::trim_name;
use crate::session::broker::{self, BrokerEvent, Output, Settings};
use crate::session::client::{self, ClientEvent};
use crate::{LIMITS, Message, Outcome, Response, Split, split_frame};
use alloc::string::String;
use codec_common::fuzz::{NOW, Side};

/// Lets a client log in, and then gives `handle` the events of [commands](Draft::request) for `queue`, made from `data`.
///
/// Call it for each input of a fuzzer, with a new state of your server. It is one connection without a socket, whose time never advances.
/// Most tags in these commands are those of your deliveries and of your answers to `CONSUME`. So an input gives the same commands each
/// time only if your tags repeat.
///
/// ```
/// use mx_codec::generate::fuzz_handler;
/// use mx_codec::session::broker::{BrokerEvent, Settings};
///
/// let settings = Settings { connection_id: "1".into(), login_timeout: None };
/// fuzz_handler(&[7; 999], settings, ("ada", "secret"), "jobs", |event, session| match event {
///     BrokerEvent::Auth(command, _) => session.accept(command, &Default::default()),
///     other => other.refuse(session, mx_codec::names::ERR_INTERNAL, "not supported"),
/// })?;
/// # Ok::<(), mx_codec::generate::FuzzError>(())
/// ```
///
/// # Errors
/// If `queue` is blank, or `handle` does not accept the login before it returns.
pub fn fuzz_handler(
    data: &[u8],
    settings: Settings,
    (username, password): (&str, &str),
    queue: &str,
    handle: impl FnMut(BrokerEvent<'_>, &mut Output),
) -> Result<(), FuzzError> {
    if trim_name(queue).is_empty() {
        return Err(FuzzError::InvalidQueue);
    }
    let user =
        client::Settings { username: username.into(), password: password.into(), ..Default::default() };
    let mut is_accepted = false;
    let mut server = Side::new(broker::accept(settings, NOW), handle);
    server.serve(Side::new(client::connect(user, NOW), |event, _| {
        is_accepted |= matches!(event, ClientEvent::Connected)
    }));
    if !is_accepted {
        return Err(FuzzError::LoginNotAccepted);
    }
    let mut tags = Tags::default();
    server.send_requests(Unstructured::new(data), |sent, source| {
        read_tags(sent, &mut tags);
        Draft::request_after(&tags, queue, source).ok()?.bytes().ok()
    })
}

fn read_tags(mut sent: &[u8], tags: &mut Tags) {
    while let Ok(Split::Frame { frame, rest }) = split_frame(sent, &LIMITS) {
        sent = rest;
        let Ok(envelope) = frame.decode(&LIMITS) else { continue };
        let (ids, tag) = match *envelope.message() {
            Message::Event(event) => (&mut tags.deliveries, text_in(event.payload, "deliveryTag")),
            Message::Response(Response { outcome: Outcome::Success { payload }, .. }) => {
                (&mut tags.consumers, text_in(payload, "consumerTag"))
            }
            _ => continue,
        };
        if let Some(tag) = tag {
            ids.add(tag);
        }
    }
}

fn text_in(payload: Option<Raw<'_>>, member: &str) -> Option<String> {
    Some(payload?.as_object()?.get(member)?.as_text()?.to_cow().into())
}
