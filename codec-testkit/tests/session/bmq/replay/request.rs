//! Describes the requests of a client without its ids, so that those of two clients can be compared.

use bmq_codec::compression::Inflater;
use bmq_codec::schema::{AuthenticationMessage, ControlChoice, Subscription};
use bmq_codec::session::Handle;
use bmq_codec::{Body, CorrelationId, Event, Kind, Message, MessageGuid, limits};
use std::collections::HashMap;

pub(crate) struct Request {
    /// A description such as `put orders hello`.
    pub(crate) text: String,
    pub(crate) detail: Detail,
}

pub(crate) enum Detail {
    /// The whole event.
    Control(Vec<u8>),
    Put(MessageGuid, Option<CorrelationId>),
    Confirm(Handle, MessageGuid),
    Heartbeat,
    Other,
}

/// Reads the frames of one client on one connection.
#[derive(Default)]
pub(crate) struct Reader {
    is_introduced: bool,
    /// The names of queues, by id.
    queues: HashMap<u32, String>,
}

impl Reader {
    pub(crate) fn read(&mut self, frame: &[u8]) -> Vec<Request> {
        let mut space = Vec::new();
        let mut requests = Vec::new();
        let mut add = |text, detail| requests.push(Request { text, detail });
        match Event::decode(frame).unwrap().body().unwrap() {
            Body::Authentication(event) => match event.authentication(&mut space).unwrap() {
                AuthenticationMessage::AuthenticationRequest(request) => {
                    let data = request.data.unwrap().0.escape_ascii();
                    add(format!("authenticate {} {data}", request.mechanism), Detail::Other);
                }
                other => panic!("a client sent {other:?}"),
            },
            Body::Control(event) if !self.is_introduced => {
                event.negotiation(&mut space).unwrap();
                self.is_introduced = true;
                add(format!("negotiate {:?}", event.encoding()), Detail::Other);
            }
            Body::Control(event) => {
                let text = self.control(&event.control(&mut space).unwrap().choice);
                add(text, Detail::Control(frame.to_vec()));
            }
            Body::Put(puts) => {
                for put in puts.map(Result::unwrap) {
                    let text = format!("put {} {}", self.queues[&put.queue_id()], payload(&put));
                    add(text, Detail::Put(put.guid(), put.correlation_id()));
                }
            }
            Body::Confirm(confirms) => {
                for confirm in confirms {
                    let handle = Handle { queue_id: confirm.queue_id, sub_queue_id: confirm.sub_queue_id };
                    add("confirm".into(), Detail::Confirm(handle, confirm.guid));
                }
            }
            Body::HeartbeatReq => add("heartbeat".into(), Detail::Heartbeat),
            Body::HeartbeatRsp => add("heartbeat response".into(), Detail::Other),
            other => panic!("a client sent {other:?}"),
        }
        requests
    }

    fn control(&mut self, request: &ControlChoice<'_>) -> String {
        match request {
            ControlChoice::OpenQueue(open) => {
                let handle = open.handle_parameters;
                let uri = handle.uri.to_string();
                self.queues.insert(handle.q_id, name(&uri).split('?').next().unwrap().into());
                format!("open {uri} readers={} writers={}", handle.read_count, handle.write_count)
            }
            ControlChoice::ConfigureStream(configure) => {
                let stream = configure.stream_parameters;
                let list: Vec<_> = stream.subscriptions.iter().map(subscription).collect();
                format!("configure {} {} [{}]", self.queues[&configure.q_id], stream.app_id, list.join(", "))
            }
            ControlChoice::CloseQueue(close) => {
                format!("close {} final={}", name(&close.handle_parameters.uri.to_string()), close.is_final)
            }
            ControlChoice::Disconnect(_) => "disconnect".into(),
            other => panic!("a client sent {other:?}"),
        }
    }
}

fn subscription(subscription: Subscription<'_>) -> String {
    let consumer = subscription.consumers.iter().next().unwrap();
    let (messages, bytes) = (consumer.max_unconfirmed_messages, consumer.max_unconfirmed_bytes);
    format!("'{}' {messages} {bytes} {}", subscription.expression.text, consumer.consumer_priority)
}

/// Returns a URI without its domain.
pub(crate) fn name(uri: &str) -> &str {
    uri.rsplit('/').next().unwrap()
}

/// Returns the inflated payload as text. A long run of one letter is written as `3000*x`.
pub(crate) fn payload<K: Kind>(message: &Message<'_, K>) -> String {
    let mut inflater = Inflater::new();
    let payload = message.contents(&mut inflater, limits::PAYLOAD_SOFT_MAX).unwrap().payload;
    if payload.len() > 20 && payload.iter().all(|byte| *byte == payload[0]) {
        return format!("{}*{}", payload.len(), payload[0].escape_ascii());
    }
    payload.escape_ascii().to_string()
}
