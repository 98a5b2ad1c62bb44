//! Writes the members of an event.

use super::message::{self, Checked, DataMessage};
use super::{build, control, interbroker, item};
use crate::Options;
use crate::model::{Facts, Fault};
use crate::protocol::Decoded;
use crate::protocol::secrets::{Secrets, redacted};
use crate::sink::Sink;
use bmq_codec::build::cluster_state_event;
use bmq_codec::compression::Inflater;
use bmq_codec::interbroker::{ClusterStateRecord, NewClusterStateRecord};
use bmq_codec::schema::ControlChoice;
use bmq_codec::{
    Body, DecodeError, Dialect, EncodingType, Event, EventHeader, EventType, Messages, SchemaMessage,
};
use codec_common::inspect::Value::Filler;
use std::cell::{OnceCell, RefCell};

/// An event that was read.
pub(crate) struct DecodedEvent<'a> {
    pub(super) event: Event<'a>,
    pub(super) content: Content<'a>,
    pub(super) options: &'a Options,
    pub(super) secrets: Secrets<'a>,
    pub(super) inflater: RefCell<&'a mut Inflater>,
    pub(super) in_ber: OnceCell<Vec<u8>>,
}

/// The result of reading the body of an event.
pub(super) enum Content<'a> {
    /// A body without a control message. For PUT and PUSH, the contents of each message with a valid header.
    Binary(Vec<Checked<'a>>),
    Control(EncodingType, Box<SchemaMessage<'a>>),
    ClusterState(ClusterStateRecord<'a>, Box<NewClusterStateRecord<'a>>),
    /// The body may contain another event with credentials.
    Hidden,
    Malformed,
}

impl Decoded for DecodedEvent<'_> {
    fn write(&self, sink: &mut dyn Sink) {
        header(self.event.header(), sink);
        if matches!(self.content, Content::Malformed) {
            return;
        }
        sink.object("message");
        match &self.content {
            Content::Binary(checked) => self.binary(checked, sink),
            Content::Control(encoding, _) => {
                sink.code("encoding", encoding.name(), encoding.0);
                control::write(self.in_ber(), &self.secrets, sink);
            }
            Content::ClusterState(record, _) => {
                interbroker::cluster_state(record, sink);
                control::write(self.in_ber(), &self.secrets, sink);
            }
            Content::Hidden | Content::Malformed => {
                sink.value("body", redacted(self.event.body_bytes().len()))
            }
        }
        sink.end();
    }

    fn is_masked(&self) -> bool {
        let Content::Control(_, message) = &self.content else { return false };
        let SchemaMessage::Control(message) = **message else { return false };
        match message.choice {
            ControlChoice::AdminCommand(command) => self.secrets.masks(command.command.as_bytes()),
            ControlChoice::AdminCommandResponse(response) => self.secrets.masks(response.text.as_bytes()),
            _ => false,
        }
    }

    fn is_canonical(&self, facts: &Facts) -> Option<bool> {
        let frame = self.event.bytes();
        match &self.content {
            // zlib libraries compress in different ways.
            Content::Binary(checked) if checked.iter().any(Checked::is_compressed) => Some(false),
            _ if !facts.findings.is_empty() || !self.event.header().is_canonical() => None,
            // The check below builds official messages, but `encode` builds those of the dialect that the line names.
            Content::Binary(_) if self.options.dialect == Some(Dialect::NodeSdk) => None,
            // Other messages may be canonical in another dialect.
            Content::Binary(checked) => build::is_canonical(&self.event, checked).then_some(true),
            Content::Control(..) | Content::ClusterState(..) if self.in_ber() == frame => Some(true),
            Content::Control(encoding, message) if self.event.event_type() != EventType::AUTHENTICATION => {
                let mut built = Vec::with_capacity(frame.len());
                Some(message.build(&mut built, *encoding).is_ok() && built == frame)
            }
            _ => None,
        }
    }
}

impl DecodedEvent<'_> {
    /// Returns the event of a control message, built again. So it has all members, in the order of the schema.
    fn in_ber(&self) -> &[u8] {
        self.in_ber.get_or_init(|| {
            let mut event = Vec::new();
            // Every decoded message can be built again.
            let _ = match &self.content {
                Content::Control(_, message) => message.build(&mut event, EncodingType::BER),
                Content::ClusterState(_, record) => cluster_state_event(&mut event, record),
                _ => Ok(()),
            };
            event
        })
    }

    fn binary(&self, checked: &[Checked<'_>], sink: &mut dyn Sink) {
        match self.event.body_with(self.options.strictness) {
            Ok(Body::Put(messages)) => self.data_messages(messages, checked, sink),
            Ok(Body::Push(messages)) => self.data_messages(messages, checked, sink),
            Ok(Body::Ack(items)) => self.list(items.iter().map(Ok), item::ack, sink),
            Ok(Body::Confirm(items)) => self.list(items.iter().map(Ok), item::confirm, sink),
            Ok(Body::Reject(items)) => self.list(items.iter().map(Ok), item::reject, sink),
            Ok(Body::Storage(messages) | Body::PartitionSync(messages)) => {
                self.list(messages, interbroker::storage, sink)
            }
            Ok(Body::Recovery(messages)) => self.list(messages, interbroker::recovery, sink),
            Ok(Body::ReplicationReceipt(receipt)) => interbroker::receipt(&receipt, sink),
            Ok(Body::HeartbeatReq | Body::HeartbeatRsp) if self.event.body_bytes().is_empty() => {}
            _ => self.secrets.write("body", &Filler(self.event.body_bytes()), sink),
        }
    }

    fn data_messages<K: DataMessage>(
        &self,
        messages: Messages<'_, K>,
        checked: &[Checked<'_>],
        sink: &mut dyn Sink,
    ) {
        let (mut checked, mut inflater) = (checked.iter(), self.inflater.borrow_mut());
        inflater.set_budget(self.options.max_inflated);
        let write = |message, sink: &mut dyn Sink| {
            if let Some(checked) = checked.next() {
                message::write(&message, checked, self.options.dialect, &mut inflater, sink);
            }
        };
        self.list(messages, write, sink);
    }

    /// Writes the list of messages. Those with an invalid header have only the member `error`.
    fn list<T>(
        &self,
        messages: impl Iterator<Item = Result<T, DecodeError>>,
        mut write: impl FnMut(T, &mut dyn Sink),
        sink: &mut dyn Sink,
    ) {
        sink.list("messages");
        // The error of an empty event is not that of a message.
        for message in messages.filter(|_| !self.event.body_bytes().is_empty()) {
            sink.object("");
            match message {
                Ok(message) => write(message, sink),
                Err(error) => sink.value("error", Fault::from(error).json()),
            }
            sink.end();
        }
        sink.end();
    }
}

/// Writes the type, and the rest of the header unless it is canonical.
fn header(header: &EventHeader, sink: &mut dyn Sink) {
    sink.code("type", header.event_type.name(), header.event_type.0);
    if !header.is_canonical() {
        sink.object("header");
        sink.number("protocolVersion", header.protocol_version.into());
        sink.number("headerWords", header.header_words.into());
        sink.number("typeSpecific", header.type_specific.into());
        if header.reserved != 0 {
            sink.number("reserved", header.reserved.into());
        }
        sink.end();
    }
}
