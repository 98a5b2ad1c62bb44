//! Fuzzing the handler of a broker.

use super::request::parameters;
use super::{AnyEvent, FuzzError, Unstructured};
use crate::build::control_event;
use crate::schema::{
    self, Array, ConfigureStream, ConsumerInfo, ControlChoice, ControlMessage, OpenQueue, QueueFlags,
    StreamParameters,
};
use crate::session::broker::{self, BrokerEvent, Output, Settings};
use crate::session::client::{self, ClientEvent};
use crate::session::{Credentials, Subscription};
use crate::{Body, ConfirmMessage, EncodingType, Event, QueueUri, SchemaMessage, Split, limits, split_frame};
use alloc::vec::Vec;
use codec_common::fuzz::{NOW, SentIds, Side};

/// Lets a client log in and subscribe to `uri`, and then gives `handle` the events of [requests](AnyEvent::request) made from `data`.
///
/// Call it for each input of a fuzzer, with a new state of your server. It is one connection without a socket, whose time never advances.
/// The client opens the queue for writing, and then the same handle for reading. A server that only takes messages may refuse that.
/// Most CONFIRMs are for your deliveries. So an input gives the same requests each time only if their GUIDs repeat.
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
    if !QueueUri::parse(uri).is_ok_and(|uri| uri.app_id().is_none()) {
        return Err(FuzzError::InvalidQueue);
    }
    let user = client::Settings { credentials, ..client::Settings::new([1; 6]) };
    let mut is_accepted = false;
    let mut server = Side::new(broker::accept(settings, NOW), handle);
    server.serve(Side::new(client::connect(user, NOW), |event, _| {
        is_accepted |= matches!(event, ClientEvent::Connected(_))
    }));
    if !is_accepted {
        return Err(FuzzError::LoginNotAccepted);
    }
    let mut delivered = SentIds::default();
    subscribe(&mut server, uri, &mut delivered)?;
    server.send_requests(Unstructured::new(data), |sent, source| {
        read_deliveries(sent, &mut delivered);
        AnyEvent::request_after(&delivered, uri, source).ok()?.bytes().ok()
    })
}

/// Opens the queue with the id 0, which the generated requests use. A client session would choose the ids itself.
fn subscribe(
    server: &mut Side<Output, impl FnMut(BrokerEvent<'_>, &mut Output)>,
    uri: &str,
    delivered: &mut SentIds<ConfirmMessage>,
) -> Result<(), FuzzError> {
    let mut is_accepted = |id, request: ControlChoice<'_>| {
        let mut event = Vec::new();
        control_event(&mut event, EncodingType::BER, &ControlMessage::new(id, request))
            .map_err(|_| FuzzError::InvalidQueue)?;
        let sent = server.feed(&event);
        read_deliveries(&sent, delivered);
        bodies(&sent).find_map(|body| is_acceptance(&body)).ok_or(FuzzError::QueueNotAccepted)
    };
    let open = |flags| OpenQueue { handle_parameters: parameters(uri, 0, flags) }.into();
    if !is_accepted(1, open(QueueFlags::WRITE))? {
        return Err(FuzzError::QueueNotAccepted);
    }
    if is_accepted(2, open(QueueFlags::READ))? {
        let usual = Subscription::default();
        let consumers = [ConsumerInfo {
            max_unconfirmed_messages: usual.max_unconfirmed_messages,
            max_unconfirmed_bytes: usual.max_unconfirmed_bytes,
            consumer_priority: usual.priority,
            consumer_priority_count: 1,
        }];
        let all = [schema::Subscription { s_id: 1, consumers: Array::new(&consumers), ..Default::default() }];
        let stream_parameters = StreamParameters { subscriptions: Array::new(&all), ..Default::default() };
        is_accepted(3, ConfigureStream { q_id: 0, stream_parameters }.into())?;
    }
    Ok(())
}

/// Returns whether a response accepts its request; `None` for any other event.
fn is_acceptance(body: &Body<'_>) -> Option<bool> {
    let Body::Control(event) = body else { return None };
    match event.message(&mut Vec::new(), &mut |_| ()) {
        Ok(SchemaMessage::Control(response)) => Some(!matches!(response.choice, ControlChoice::Status(_))),
        _ => None,
    }
}

/// Adds the confirmation of each delivered message.
fn read_deliveries(sent: &[u8], delivered: &mut SentIds<ConfirmMessage>) {
    for body in bodies(sent) {
        let Body::Push(messages) = body else { continue };
        for push in messages.flatten() {
            delivered.add(ConfirmMessage { queue_id: push.queue_id(), guid: push.guid(), sub_queue_id: 0 });
        }
    }
}

fn bodies(mut sent: &[u8]) -> impl Iterator<Item = Body<'_>> {
    core::iter::from_fn(move || {
        let Ok(Split::Frame { frame, rest }) = split_frame(sent, &limits::client()) else { return None };
        sent = rest;
        Event::decode(frame.bytes()).ok()?.body().ok()
    })
}
