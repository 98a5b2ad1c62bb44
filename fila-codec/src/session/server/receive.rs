//! Checks the messages of a client, and handles those that need no decision of the application.

use super::output::{State, Subscription};
use super::{Output, ServerEvent};
use crate::frame::OVERHEAD;
use crate::message::{self, Credit, Handshake, Message, Pong};
use crate::metadata::MAX_VERSION;
use crate::session::Error;
use crate::session::incoming::{Stored, refusal};
use crate::session::peer::Peer;
use crate::wire::field;
use crate::{CreditLedger, ErrorCode, Layout, MaxFrame, Opcode, RequestId, Validate};
use alloc::string::ToString;
use codec_common::Reader;

impl Output {
    /// Reads the handshake.
    pub(super) fn connect(&mut self, message: &mut Stored, layout: &'static Layout) -> Result<(), Error> {
        let (hello, rest) = message.operation().decode_as::<Handshake<'_>>()?;
        // The handshake cannot gain fields: other lengths belong to later drafts, which have the API key elsewhere.
        let end = OVERHEAD.saturating_add(message.body.len()).saturating_sub(rest.len());
        Reader::new_at(rest, end).finish(field!(Handshake))?;
        let least = if layout == Layout::DEPLOYED { MaxFrame::DEFAULT } else { MaxFrame::LEAST };
        self.peer = Peer::new(layout, self.settings.max_frame.max(least), hello.client_capabilities);
        self.state = State::Deciding;
        message.header.request_id = RequestId::HANDSHAKE;
        Ok(())
    }

    /// Handles a message. Returns true if it is for the application.
    pub(super) fn take(&mut self, message: &Stored) -> Result<bool, Error> {
        // The frequent requests have no further rules, which saves decoding them here.
        if matches!(message.header.opcode, Opcode::ENQUEUE | Opcode::ACK | Opcode::NACK) {
            return Ok(true);
        }
        let (id, message) = (message.header.request_id, message.decode()?);
        if !self.peer.is_deployed()
            && let Err(problem) = message.validate()
        {
            self.fail(id, &refusal(problem.code, &problem.to_string()));
            return Ok(false);
        }
        match message {
            Message::Ping(_) => self.emit(Pong {}, id),
            Message::Pong(_) => {}
            Message::Credit(Credit { additional_credit }) => {
                if let Some(state) = self.subscriptions.get_mut(&id) {
                    state.credit.grant(additional_credit);
                    self.events.push_back(ServerEvent::Credit(id));
                }
            }
            Message::CancelConsume(_) => self.unsubscribe(id),
            Message::Disconnect(_) => {
                self.end(State::ClientLeft);
                self.events.push_back(ServerEvent::Disconnect);
            }
            // Deliveries to two subscriptions with the same id would look alike.
            Message::Consume(_) if self.subscriptions.contains_key(&id) => {
                self.fail(id, &refusal(ErrorCode::InvalidFrame, "the request id belongs to a subscription"));
            }
            Message::Consume(consume) => {
                let credit = CreditLedger::new(consume.credit, self.peer.has_credit);
                self.arrivals = self.arrivals.wrapping_add(1);
                self.subscriptions
                    .insert(id, Subscription { credit, is_accepted: false, arrival: self.arrivals });
                return Ok(true);
            }
            _ => return Ok(true),
        }
        Ok(false)
    }

    /// Answers an unreadable message with an error.
    pub(super) fn unreadable(&mut self, message: &Stored, error: &Error) {
        let description = error.to_string();
        match error {
            Error::Handshake(violation) if violation.error_code() == ErrorCode::UnsupportedVersion => {
                let metadata = [(MAX_VERSION.into(), "1".into())];
                let error = refusal(ErrorCode::UnsupportedVersion, &description);
                self.fail(RequestId::HANDSHAKE, &message::Error { metadata: metadata[..].into(), ..error });
            }
            // Do not answer an error with another one.
            _ if message.is_error() => {}
            _ => self.fail(message.header.request_id, &refusal(ErrorCode::InvalidFrame, &description)),
        }
    }
}
