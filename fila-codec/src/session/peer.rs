//! Messages to frames that a peer can read.

use super::{Error, convert};
use crate::encode::Encodable;
use crate::frame::OVERHEAD;
use crate::{
    Capabilities, EncodeError, FrameEncoder, Header, Layout, MaxFrame, Message, Operation, RequestId,
};
use alloc::vec::Vec;
use codec_common::FirstError;

/// The capabilities that this crate supports.
pub(super) const CAPABILITIES: Capabilities = Capabilities::CREDIT_FLOW_CONTROL;

/// Properties of the peer, from the handshake.
#[derive(Clone, Copy, Debug)]
pub(super) struct Peer {
    pub layout: &'static Layout,
    /// The maximum length of a frame for the peer.
    pub max_frame: MaxFrame,
    pub has_credit: bool,
    /// A node of such a cluster confirms a whole batch but keeps only its first item, strands a message after a `Nack`, answers a
    /// successful `Ack` with an error code, and drops its consumers without a sign.
    pub is_deployed_cluster: bool,
}

impl Peer {
    pub(super) const fn new(
        layout: &'static Layout,
        max_frame: MaxFrame,
        capabilities: Capabilities,
    ) -> Self {
        let has_credit = capabilities.contains(Capabilities::CREDIT_FLOW_CONTROL);
        Self { layout, max_frame, has_credit, is_deployed_cluster: false }
    }

    pub(super) fn is_deployed(&self) -> bool {
        self.layout == Layout::DEPLOYED
    }

    /// Appends the frames of a message in the peer's layout. After an error, `out` is unchanged.
    pub(super) fn encode(
        &self,
        message: &Message<'_>,
        id: RequestId,
        out: &mut Vec<u8>,
    ) -> Result<(), Error> {
        let encoder = FrameEncoder::new(self.max_frame);
        if !self.is_deployed() {
            encoder.encode(message, id, out)?;
            return Ok(());
        }
        // Nearly all messages fit into one frame, so the body is converted in its final place.
        let start = out.len();
        out.reserve(body_len(message)?.saturating_add(OVERHEAD));
        out.extend([0; OVERHEAD]);
        let body_start = out.len();
        let opcode = convert::to_deployed(message, out).inspect_err(|_| out.truncate(start))?;
        let header = Header::new(opcode, id);
        match (u32::try_from(out.len().saturating_sub(body_start)), out.get_mut(start..body_start)) {
            (Ok(len), Some(head)) if len <= self.max_frame.body() => {
                head.copy_from_slice(&header.encode(len))
            }
            _ => {
                let body = out.split_off(body_start);
                out.truncate(start);
                encoder.with_any_request_id().encode(&Operation::whole(header, &body), id, out)?;
            }
        }
        Ok(())
    }
}

/// Returns the length of a body in the specified layout, or the first value that cannot be encoded.
pub(super) fn body_len(message: &Message<'_>) -> Result<usize, EncodeError> {
    let mut errors = FirstError::new();
    let len = message.measure(&mut errors);
    errors.result().map(|()| len)
}
