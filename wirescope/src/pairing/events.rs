//! The requests and responses in a frame.

use crate::model::control::is_answer;
use crate::model::{Facts, Item, Protocol, RequestId};
use bmq_codec::MessageGuid;

/// The maximum length of a MessageX request id that is paired, in bytes.
const MAX_ID: usize = 256;

/// The value that a request and its response have in common.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Id {
    /// BlazingMQ: a control message, by `rId`.
    Control(i64),
    /// BlazingMQ: a negotiation. Each connection has only one.
    Negotiation,
    /// BlazingMQ: an authentication. Responses arrive in order.
    Authentication,
    /// BlazingMQ: a heartbeat. Responses arrive in order.
    Heartbeat,
    /// BlazingMQ: a PUT and its ACK, by queue and GUID.
    Put(u64, MessageGuid),
    /// BlazingMQ: a PUT of a client without GUIDs and its ACK, by queue and correlation id.
    Correlated(u64, u64),
    /// BlazingMQ: a PUSH and its CONFIRM, by queue and GUID.
    Push(u64, MessageGuid),
    /// Fila: `request_id`.
    Fila(i64),
    /// MessageX: `requestId`.
    Mx(Box<str>),
}

/// A request or a response.
#[derive(Clone, Debug)]
pub(crate) struct Event<'e> {
    pub(super) id: Id,
    /// The kind of request. For a response, this is a guess.
    pub(super) kind: &'e str,
    pub(super) is_answer: bool,
    /// True if the id is used once. A second request replaces the first one.
    pub(super) is_unique: bool,
    /// True for a response that always has a request.
    pub(super) must_be_asked: bool,
    /// The index in the list of messages, if the event has several.
    pub(super) item: Option<usize>,
}

impl<'e> Event<'e> {
    fn ask(id: Id, kind: &'e str) -> Self {
        let is_unique = !matches!(id, Id::Heartbeat | Id::Put(..) | Id::Correlated(..) | Id::Push(..));
        Self { id, kind, is_answer: false, is_unique, must_be_asked: true, item: None }
    }

    fn answer(id: Id, kind: &'e str) -> Self {
        Self { is_answer: true, ..Self::ask(id, kind) }
    }

    /// A message of Fila; none for those that are neither requests nor answers.
    fn fila(kind: &'e str, request_id: i64) -> Option<Self> {
        let id = Id::Fila(request_id);
        Some(match kind {
            "" | "Credit" | "CancelConsume" | "Delivery" | "Disconnect" => return None,
            // An error can also end a subscription, or concern the whole connection.
            "Error" => Self { must_be_asked: false, ..Self::answer(id, kind) },
            "ConsumeOk" => Self::answer(id, "Consume"),
            "HandshakeOk" => Self::answer(id, "Handshake"),
            "Pong" => Self::answer(id, "Ping"),
            kind => match kind.strip_suffix("Result") {
                Some(request) => Self::answer(id, request),
                None => Self::ask(id, kind),
            },
        })
    }

    /// A COMMAND of MessageX by its name, or a RESPONSE; none for ids that are too long to be kept.
    fn mx(request_id: &str, command: Option<&'e str>) -> Option<Self> {
        let id = (request_id.len() <= MAX_ID).then(|| Id::Mx(request_id.into()))?;
        Some(match command {
            Some(command) => Self::ask(id, crate::text::names::cut(command)),
            None => Self::answer(id, "RESPONSE"),
        })
    }
}

/// Passes on the requests and responses of a frame.
pub(super) fn of(facts: &Facts, mut give: impl FnMut(Event<'_>)) {
    let Some(protocol) = facts.protocol.filter(|_| facts.has_message) else { return };
    let event = match (protocol, &*facts.kind, facts.request) {
        (Protocol::Bmq, "HEARTBEAT_REQ", _) => Some(Event::ask(Id::Heartbeat, "HEARTBEAT_REQ")),
        (Protocol::Bmq, "HEARTBEAT_RSP", _) => Some(Event::answer(Id::Heartbeat, "HEARTBEAT_REQ")),
        (Protocol::Bmq, "CONTROL" | "AUTHENTICATION", id) => facts.name().and_then(|name| control(name, id)),
        (Protocol::Bmq, kind, _) => {
            for (index, item) in facts.items.iter().enumerate() {
                let events = bmq_item(kind, item, item.status.map(|status| &facts[status]));
                events.for_each(|event| give(Event { item: Some(index), ..event }));
            }
            None
        }
        (Protocol::Fila, kind, Some(RequestId::Number(id))) => Event::fila(kind, id),
        (Protocol::Mx, kind, Some(RequestId::Text(id))) => {
            Event::mx(&facts[id], facts.name().filter(|_| kind == "COMMAND"))
        }
        _ => None,
    };
    event.into_iter().for_each(give);
}

/// Returns true for the first frames of a connection.
pub(super) fn is_handshake(facts: &Facts) -> bool {
    facts.kind == "Handshake" || matches!(facts.name(), Some("clientIdentity" | "brokerResponse" | "CONNECT"))
}

fn control(name: &str, request: Option<RequestId>) -> Option<Event<'_>> {
    Some(match (name, request) {
        ("clientIdentity", _) => Event::ask(Id::Negotiation, name),
        ("brokerResponse", _) => Event::answer(Id::Negotiation, "clientIdentity"),
        ("authenticationRequest", _) => Event::ask(Id::Authentication, name),
        ("authenticationResponse", _) => Event::answer(Id::Authentication, "authenticationRequest"),
        (_, Some(RequestId::Number(id))) if is_answer(name) => {
            Event::answer(Id::Control(id), name.trim_suffix("Response"))
        }
        (_, Some(RequestId::Number(id))) => Event::ask(Id::Control(id), name),
        _ => return None,
    })
}

fn bmq_item<'e>(kind: &str, item: &Item, status: Option<&str>) -> impl Iterator<Item = Event<'e>> {
    let event = item.queue_id().zip(item.guid).and_then(|(queue, guid)| {
        let id = item.correlation_id;
        let put = if id == 0 { Id::Put(queue, guid) } else { Id::Correlated(queue, id) };
        match kind {
            // Without a GUID or a correlation id, the ACK has nothing to repeat.
            "PUT" if item.wants_ack && (id != 0 || !guid.is_unset()) => Some(Event::ask(put, "PUT")),
            // The broker reports a failure even if no ACK was requested.
            "ACK" => Some(Event { must_be_asked: status == Some("SUCCESS"), ..Event::answer(put, "PUT") }),
            "PUSH" => Some(Event::ask(Id::Push(queue, guid), "PUSH")),
            "CONFIRM" | "REJECT" => Some(Event::answer(Id::Push(queue, guid), "PUSH")),
            _ => None,
        }
    });
    // Each subscription confirms for itself.
    let count = if kind == "PUSH" { item.subscriptions.max(1) } else { 1 };
    event.into_iter().flat_map(move |event| std::iter::repeat_n(event, count))
}
