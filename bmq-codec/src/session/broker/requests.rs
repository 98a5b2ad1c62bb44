//! Reads the requests in control and authentication messages.

use super::answers::status;
use super::output::{Client, Output, State};
use super::queues::{Closed, Names, Users};
use super::{BrokerEvent, Configure, Open, RequestKind};
use crate::build::control_event;
use crate::schema::{
    AuthenticationMessage, AuthenticationRequest, CloseQueue, CloseQueueResponse, ConfigureQueueStream,
    ConfigureQueueStreamResponse, ConfigureStream, ConfigureStreamResponse, ControlChoice, ControlMessage,
    DisconnectResponse, NegotiationMessage, OpenQueue, OpenQueueResponse, QueueFlags, QueueHandleParameters,
    StatusCategory, SubQueueIdInfo,
};
use crate::session::{Credentials, DEFAULT_APP, Error, Handle, Identity, Subscription};
use crate::{Dialect, Features, QueueUri, SchemaEvent};
use alloc::borrow::ToOwned;
use alloc::string::{String, ToString};
use alloc::vec::Vec;

/// The most memory for the subscriptions of a request. Each consumer gets a copy of its expression, so the
/// length of the request is no limit.
const MAX_SUBSCRIPTION_BYTES: usize = 32 << 20;

/// The first reserved number for queues and applications.
const RESERVED: u32 = 0xFFFF_FFF6;

/// An event for the application, or `None` if the request was answered here.
type Taken<E = Refusal<'static>> = Result<Option<BrokerEvent<'static>>, E>;

/// The reason why a request is refused.
pub(super) type Refusal<'a> = (StatusCategory, &'a str);

const INVALID: StatusCategory = StatusCategory::E_INVALID_ARGUMENT;

pub(super) const NOT_OPEN: Refusal<'_> = (INVALID, "the queue is not open");

/// # The end
impl Output {
    /// Returns true after a disconnect, a refused client or a fatal error. Transmit the remaining bytes, then
    /// close the connection.
    #[must_use]
    pub const fn has_ended(&self) -> bool {
        matches!(self.state, State::Disconnected | State::Refused(_) | State::Failed(_))
    }
}

impl Output {
    pub(super) fn authentication(&mut self, message: &SchemaEvent<'_>) -> Taken<Error> {
        let mut space = Vec::new();
        let AuthenticationMessage::AuthenticationRequest(AuthenticationRequest { mechanism, data }) =
            message.authentication(&mut space)?
        else {
            return if self.client().is_some() { Ok(None) } else { Err(Error::NoNegotiation) };
        };
        self.check_room().map_err(|(_, reason)| Error::Ended(reason))?;
        let credentials = Credentials {
            mechanism: mechanism.to_string(),
            data: data.map(|data| data.0.to_vec()).unwrap_or_default(),
        };
        if self.client().is_none() {
            self.state = State::Authenticating;
        }
        // The features of the client may not be known yet.
        let request = self.ask(RequestKind::Authenticate(message.encoding()));
        Ok(Some(BrokerEvent::Authenticate(request, credentials)))
    }

    pub(super) fn control(&mut self, message: &SchemaEvent<'_>) -> Taken<Error> {
        let mut space = Vec::new();
        let ControlMessage { r_id, choice } = message.control(&mut space)?;
        // As in the official broker, a request without an id gets no response.
        let Some(id) = r_id.filter(|id| *id >= 0) else { return Ok(None) };
        let taken = match choice {
            ControlChoice::OpenQueue(request) => self.open(id, request),
            ControlChoice::ConfigureStream(request) => self.configure(id, request),
            ControlChoice::ConfigureQueueStream(request) => self.configure_old(id, request),
            ControlChoice::CloseQueue(request) => self.close(id, &request),
            ControlChoice::Disconnect(_) => {
                self.answer(id, DisconnectResponse {});
                self.end(State::Disconnected);
                Ok(Some(BrokerEvent::Disconnect))
            }
            ControlChoice::AdminCommand(_) => {
                Err((StatusCategory::E_NOT_SUPPORTED, "admin commands are not supported"))
            }
            // Responses to requests that were never sent.
            _ => return Ok(None),
        };
        Ok(taken.unwrap_or_else(|refusal| {
            self.answer(id, status(refusal));
            None
        }))
    }

    pub(super) fn connect(&mut self, message: &SchemaEvent<'_>) -> Result<BrokerEvent<'static>, Error> {
        let mut space = Vec::new();
        let NegotiationMessage::ClientIdentity(identity) = message.negotiation(&mut space)? else {
            return Err(Error::NoNegotiation);
        };
        let features = identity.features.to_string();
        let features = Features::new(&features);
        let is_node = identity.user_agent.as_bytes().starts_with(NODE.as_bytes());
        let client = Client {
            client_type: identity.client_type,
            encoding: features.encoding(),
            dialect: if is_node { Dialect::NodeSdk } else { Dialect::Official },
            assigns_guids: identity.guid_info.client_id != "",
            // The Node.js SDK announces the feature but reads only old style properties.
            reads_new_properties: !is_node && features.has(Features::MPS, Features::MESSAGE_PROPERTIES_EX),
        };
        self.state = State::Connecting;
        Ok(BrokerEvent::Connect(self.ask(RequestKind::Connect(client)), Identity::decode(&identity)))
    }

    fn open(&mut self, id: i32, request: OpenQueue<'_>) -> Taken {
        self.check_room()?;
        let parameters = &request.handle_parameters;
        let uri = parameters.uri.to_string();
        let uri = QueueUri::parse(&uri).map_err(|_| (StatusCategory::E_REFUSED, "the URI is invalid"))?;
        let flags = parameters.flags;
        let (reads, writes) = (flags.contains(QueueFlags::READ), flags.contains(QueueFlags::WRITE));
        if reads != (parameters.read_count > 0) || writes != (parameters.write_count > 0) {
            return Err((INVALID, "flags and counts do not agree"));
        }
        if parameters.admin_count != 0 || flags.contains(QueueFlags::ADMIN) || !(reads || writes) {
            return Err((INVALID, "a queue is opened for reading, writing or both"));
        }
        if writes && uri.app_id().is_some() {
            return Err((INVALID, "a producer has no application"));
        }
        let handle = handle(parameters);
        if handle.queue_id >= RESERVED || handle.sub_queue_id >= RESERVED {
            return Err((INVALID, "the queue id is reserved"));
        }
        let queue = uri.canonical().to_string();
        let stream = app(parameters.sub_id_info);
        // The Node.js SDK names the application only in the URI.
        let app = uri.app_id().map_or_else(|| stream.clone(), ToOwned::to_owned);
        let response = OpenQueueResponse { original_request: request, ..OpenQueueResponse::default() };
        let response = self.acceptance(id, response)?;
        let names = Names { uri: queue.clone(), app: app.clone(), stream };
        self.queues.reserve(handle, names).map_err(|reason| (INVALID, reason))?;
        let request = self.ask(RequestKind::Open { id, handle, users: Users::of(parameters), response });
        Ok(Some(BrokerEvent::Open(request, Open { handle, queue, app, flags })))
    }

    fn configure(&mut self, id: i32, request: ConfigureStream<'_>) -> Taken {
        let parameters = &request.stream_parameters;
        let app = parameters.app_id.to_string();
        let handle = self.queues.find(request.q_id, Some(&app)).ok_or(NOT_OPEN)?;
        let mut room = MAX_SUBSCRIPTION_BYTES;
        let mut subscriptions = Vec::new();
        for subscription in parameters.subscriptions.iter() {
            for consumer in subscription.consumers.iter() {
                let expression = subscription.expression.text.to_string();
                let size = expression.len().saturating_add(size_of::<Subscription>());
                room = room.checked_sub(size).ok_or((INVALID, "the subscriptions are too large"))?;
                subscriptions.push(Subscription {
                    id: subscription.s_id,
                    expression,
                    max_unconfirmed_messages: consumer.max_unconfirmed_messages,
                    max_unconfirmed_bytes: consumer.max_unconfirmed_bytes,
                    priority: consumer.consumer_priority,
                });
            }
        }
        let acceptance = self.acceptance(id, ConfigureStreamResponse { request })?;
        self.subscribe(id, Configure { handle, subscriptions }, acceptance)
    }

    /// Reads `configureQueueStream`, which clients send to brokers without `SUBSCRIPTIONS:CONFIGURE_STREAM`.
    fn configure_old(&mut self, id: i32, request: ConfigureQueueStream<'_>) -> Taken {
        let parameters = &request.stream_parameters;
        let sub_queue_id = parameters.sub_id_info.map_or(0, |info| info.sub_id);
        let handle = Handle { queue_id: request.q_id, sub_queue_id };
        let acceptance = self.acceptance(id, ConfigureQueueStreamResponse { request })?;
        let is_consumer = parameters.consumer_priority_count > 0;
        let subscription = is_consumer.then(|| Subscription {
            id: sub_queue_id,
            expression: String::new(),
            max_unconfirmed_messages: parameters.max_unconfirmed_messages,
            max_unconfirmed_bytes: parameters.max_unconfirmed_bytes,
            priority: parameters.consumer_priority,
        });
        self.subscribe(
            id,
            Configure { handle, subscriptions: subscription.into_iter().collect() },
            acceptance,
        )
    }

    fn subscribe(&mut self, id: i32, configure: Configure, response: Vec<u8>) -> Taken {
        let handle = configure.handle;
        let Some(consumer) = &self.queues.get(handle).ok_or(NOT_OPEN)?.consumer else {
            // As in the official broker, the request of a producer succeeds without effect.
            self.outgoing.events().extend_from_slice(&response);
            return Ok(None);
        };
        self.check_room()?;
        let subscriptions = configure.subscriptions.iter().map(|subscription| subscription.id).collect();
        let kind = RequestKind::Configure { id, handle, grant: consumer.grant, subscriptions, response };
        Ok(Some(BrokerEvent::Configure(self.ask(kind), configure)))
    }

    fn close(&mut self, id: i32, request: &CloseQueue<'_>) -> Taken {
        let handle = handle(&request.handle_parameters);
        self.queues.get(handle).ok_or(NOT_OPEN)?;
        if request.is_final {
            self.closing = Some((id, handle.queue_id));
            return Ok(self.close_next());
        }
        let users = Users::of(&request.handle_parameters);
        if users == Users::default() {
            return Err((INVALID, "a queue is closed for reading, writing or both"));
        }
        self.answer(id, CloseQueueResponse {});
        Ok(self.queues.close(handle, users).map(|closed| match closed {
            Closed::Handle => BrokerEvent::Close(handle),
            Closed::Consumer => {
                let configure = Configure { handle, subscriptions: Vec::new() };
                BrokerEvent::Configure(self.ask(RequestKind::Settled), configure)
            }
        }))
    }

    /// Continues a final `closeQueue`. Each handle closes with its event, so that the application and the
    /// session always agree about the open ones.
    pub(super) fn close_next(&mut self) -> Option<BrokerEvent<'static>> {
        let (id, queue_id) = self.closing?;
        let handle = self.queues.find(queue_id, None);
        debug_assert!(handle.is_some(), "the request ends with the last handle");
        self.queues.close(handle?, Users::ALL);
        if self.queues.find(queue_id, None).is_none() {
            self.closing = None;
            self.answer(id, CloseQueueResponse {});
        }
        handle.map(BrokerEvent::Close)
    }

    fn check_room(&self) -> Result<(), Refusal<'static>> {
        if self.unanswered >= self.max_unanswered {
            return Err((StatusCategory::E_NOT_READY, "too many requests wait for their answer"));
        }
        Ok(())
    }

    /// Creates the event that accepts a request by repeating it.
    fn acceptance<'m>(
        &self,
        id: i32,
        choice: impl Into<ControlChoice<'m>>,
    ) -> Result<Vec<u8>, Refusal<'static>> {
        let mut event = Vec::new();
        control_event(&mut event, self.encoding(), &ControlMessage::new(id, choice))
            .map_err(|_| (INVALID, "the request cannot be repeated in JSON"))?;
        Ok(event)
    }
}

/// The start of the Node.js SDK's user agent.
const NODE: &str = "blazingmq-nodejs/";

fn handle(parameters: &QueueHandleParameters<'_>) -> Handle {
    let sub_queue_id = parameters.sub_id_info.map_or(0, |info| info.sub_id);
    Handle { queue_id: parameters.q_id, sub_queue_id }
}

fn app(info: Option<SubQueueIdInfo<'_>>) -> String {
    info.map_or_else(|| DEFAULT_APP.to_owned(), |info| info.app_id.to_string())
}
