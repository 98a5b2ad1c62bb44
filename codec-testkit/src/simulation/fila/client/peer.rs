//! A server on the bare codec. It ignores credit, and reads and answers only when the simulation says so.

use fila_codec::message::*;
use fila_codec::{
    Capabilities, ErrorCode, FrameEncoder, LIMITS, RequestId, Split, Uuid, deployed, split_frame,
};

/// A message of the client.
#[derive(Debug)]
pub(super) enum Request {
    Handshake,
    Enqueue,
    Consume,
    Ack(Vec<Uuid>),
    Nack(Vec<Uuid>),
    Credit(u32),
    Cancel,
    Ping,
    Pong,
    Disconnect,
}

#[derive(Clone, Copy)]
pub(super) struct Peer {
    pub is_deployed: bool,
    /// 0 without a cluster.
    pub node_id: u64,
}

impl Peer {
    pub(super) const fn is_deployed_cluster(self) -> bool {
        self.is_deployed && self.node_id != 0
    }

    pub(super) fn read(self, mut bytes: &[u8]) -> Vec<(RequestId, Request)> {
        macro_rules! request {
            ($layout:ident, $message:expr) => {
                match $message {
                    $layout::Handshake(_) => Request::Handshake,
                    $layout::Enqueue(_) => Request::Enqueue,
                    $layout::Consume(_) => Request::Consume,
                    $layout::Ack(ack) => {
                        Request::Ack(ack.items.iter().map(|item| uuid(item.message_id)).collect())
                    }
                    $layout::Nack(nack) => {
                        Request::Nack(nack.items.iter().map(|item| uuid(item.message_id)).collect())
                    }
                    $layout::CancelConsume(_) => Request::Cancel,
                    $layout::Ping(_) => Request::Ping,
                    $layout::Pong(_) => Request::Pong,
                    $layout::Disconnect(_) => Request::Disconnect,
                    other => panic!("{other:?}"),
                }
            };
        }
        use deployed::Message as Deployed;
        let mut requests = Vec::new();
        while let Split::Frame { frame, rest } = split_frame(bytes, &LIMITS).unwrap() {
            let operation = frame.operation();
            let request = match operation.decode() {
                _ if self.is_deployed => request!(Deployed, Deployed::of(&operation).unwrap().0),
                Ok((Message::Credit(credit), _)) => Request::Credit(credit.additional_credit),
                message => request!(Message, message.unwrap().0),
            };
            requests.push((operation.request_id(), request));
            bytes = rest;
        }
        assert!(bytes.is_empty());
        requests
    }

    pub(super) fn answer(self, id: RequestId, request: &Request) -> Vec<u8> {
        match request {
            Request::Handshake => self.frame(
                id,
                HandshakeOk {
                    negotiated_version: 1,
                    server_capabilities: Capabilities::CREDIT_FLOW_CONTROL,
                    ..Default::default()
                },
                deployed::HandshakeOk { negotiated_version: 1, node_id: self.node_id, ..Default::default() },
            ),
            Request::Enqueue => self.frame(id, EnqueueResult::default(), deployed::EnqueueResult::default()),
            Request::Ping => self.shared(id, Pong {}),
            Request::Consume => self.shared(id, ConsumeOk::default()),
            Request::Ack(ids) | Request::Nack(ids) => {
                let codes = vec![ErrorCode::Ok; ids.len()];
                let results = codes[..].into();
                match request {
                    Request::Ack(_) => self.frame(id, AckResult { results }, deployed::AckResult { results }),
                    _ => self.frame(id, NackResult { results }, deployed::NackResult { results }),
                }
            }
            other => panic!("{other:?} has no answer"),
        }
    }

    pub(super) fn delivery(self, id: RequestId, message_id: Uuid) -> Vec<u8> {
        let text = message_id.to_string();
        let specified = [DeliveredMessage { message_id, attempt_count: 1, ..Default::default() }];
        let deployed =
            [deployed::DeliveredMessage { message_id: text.as_str().into(), ..Default::default() }];
        self.frame(
            id,
            Delivery { messages: specified[..].into() },
            deployed::Delivery { messages: deployed[..].into() },
        )
    }

    pub(super) fn refusal(self, id: RequestId) -> Vec<u8> {
        self.shared(id, Error { error_code: ErrorCode::Forbidden, ..Default::default() })
    }

    pub(super) fn shared<'a>(self, id: RequestId, message: impl MessageType<'a> + Copy) -> Vec<u8> {
        self.frame(id, message, message)
    }

    fn frame<'a>(
        self,
        id: RequestId,
        specified: impl MessageType<'a>,
        deployed: impl MessageType<'a>,
    ) -> Vec<u8> {
        let (encoder, mut bytes) = (FrameEncoder::default(), Vec::new());
        if self.is_deployed {
            encoder.encode(&deployed, id, &mut bytes).unwrap()
        } else {
            encoder.encode(&specified, id, &mut bytes).unwrap()
        };
        bytes
    }
}

/// Removes the last byte of a frame's body.
pub(super) fn damage(mut frame: Vec<u8>) -> Vec<u8> {
    frame.pop();
    let len = frame.len() as u32 - 4;
    frame[..4].copy_from_slice(&len.to_be_bytes());
    frame
}

fn uuid(id: impl ToString) -> Uuid {
    id.to_string().parse().unwrap()
}
