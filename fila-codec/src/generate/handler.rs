//! Fuzzing the handler of a server.

use super::{AnyMessage, FuzzError, Unstructured};
use crate::connection::VERSION;
use crate::session::client::{self, ClientEvent};
use crate::session::server::{self, Output, ServerEvent, Settings};
use crate::types::Secret;
use crate::{FrameEncoder, LIMITS, Layout, Message, Opcode, RequestId, Split, Uuid, deployed, split_frame};
use alloc::vec::Vec;
use codec_common::fuzz::{NOW, SentIds, Side};

/// Lets a client log in, and then gives `handle` the events of [requests](AnyMessage::request_in) for `queue`, made from `data`.
///
/// Call it for each input of a fuzzer, with a new state of your server. It is one connection without a socket, whose time never advances.
/// If the first byte of `data` is odd, the client speaks the specified layout. Otherwise it speaks the deployed one, as Fila's SDKs do.
/// Most message ids in these requests are those of your deliveries. So an input gives the same requests each time only if your ids repeat.
///
/// ```
/// use fila_codec::generate::fuzz_handler;
/// use fila_codec::session::server::{ServerEvent, Settings};
///
/// fuzz_handler(&[7; 999], Settings::default(), None, "jobs", |event, session| match event {
///     ServerEvent::Connect(request, _) => session.welcome(request),
///     other => other.refuse(session, fila_codec::ErrorCode::InvalidFrame, "not supported"),
/// })?;
/// # Ok::<(), fila_codec::generate::FuzzError>(())
/// ```
///
/// # Errors
/// If `queue` has more than 65,535 bytes, or `handle` does not accept the login before it returns.
pub fn fuzz_handler(
    data: &[u8],
    settings: Settings,
    api_key: Option<&str>,
    queue: &str,
    handle: impl FnMut(ServerEvent<'_>, &mut Output),
) -> Result<(), FuzzError> {
    let (first, data) = data.split_first().unwrap_or((&0, &[]));
    let layout = if first.is_multiple_of(2) { Layout::DEPLOYED } else { Layout::SPECIFIED };
    let mut server = Side::new(server::accept(settings, NOW), handle);
    let mut is_accepted = false;
    if layout == Layout::DEPLOYED {
        // Our client session sends the specified handshake to every server.
        let hello =
            deployed::Handshake { protocol_version: VERSION, api_key: api_key.map(|key| Secret(key.into())) };
        let mut bytes = Vec::new();
        FrameEncoder::default()
            .encode(&hello, RequestId::HANDSHAKE, &mut bytes)
            .map_err(|_| FuzzError::LoginNotAccepted)?;
        if let Ok(Split::Frame { frame, .. }) = split_frame(&server.feed(&bytes), &LIMITS) {
            is_accepted = frame.header().opcode == Opcode::HANDSHAKE_OK;
        }
    } else {
        let user = client::Settings { api_key: api_key.map(Into::into), ..Default::default() };
        server.serve(Side::new(client::connect(user, NOW), |event, _| {
            is_accepted |= matches!(event, ClientEvent::Connected(_))
        }));
    }
    if !is_accepted {
        return Err(FuzzError::LoginNotAccepted);
    }
    let mut ids = SentIds::default();
    server.send_requests(Unstructured::new(data), |sent, source| {
        read_ids(layout, sent, &mut ids);
        AnyMessage::request_after(&ids, layout, queue, source).ok()?.bytes().ok()
    })
}

/// Adds the ids of the delivered messages.
fn read_ids(layout: &Layout, mut sent: &[u8], ids: &mut SentIds<Uuid>) {
    while let Ok(Split::Frame { frame, rest }) = split_frame(sent, &LIMITS) {
        sent = rest;
        let opcode = frame.header().opcode;
        if layout == Layout::DEPLOYED {
            if let Ok((deployed::Message::Delivery(delivery), _)) =
                deployed::Message::decode(opcode, frame.body())
            {
                for message in delivery.messages.iter() {
                    if let Ok(id) = Uuid::try_parse(message.message_id.as_str()) {
                        ids.add(id);
                    }
                }
            }
        } else if let Ok((Message::Delivery(delivery), _)) = Message::decode(opcode, frame.body()) {
            for message in delivery.messages.iter() {
                ids.add(message.message_id);
            }
        }
    }
}
