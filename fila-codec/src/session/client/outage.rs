//! The end of a connection: which requests get their results, and which wait for the next one.

use super::Output;
use super::connection::State;
use super::line::Line;
use super::output::{Open, Purpose};
use crate::session::incoming::Stored;
use crate::{Header, LIMITS, Opcode, Operation, Split, split_frame};
use alloc::vec::Vec;
use core::mem;
use core::time::Duration;

impl Output {
    /// Gives up the connection and reports its open requests.
    pub(super) fn end(&mut self, state: State) {
        // After a failure the application can try again, so a request that waits out an outage goes on waiting.
        let may_retry = matches!(state, State::Failing(_)) && !self.has_disconnected;
        self.close(state, |open| open.outlasts && may_retry);
    }

    /// Enters the state without a connection.
    pub(super) fn lose_connection(&mut self) {
        if self.state == State::Disconnecting {
            return self.end(State::Ending);
        }
        if self.has_disconnected {
            return;
        }
        self.close(State::Offline, |_| true);
        self.peer = None;
        for (id, open) in self.pending.drain() {
            self.pending.insert(id, Open { outlasts: true, ..open }, Duration::ZERO);
        }
    }

    /// Gives up the connection, or an attempt to make one, for a new one.
    pub(super) fn replace_connection(&mut self) {
        // A lease belongs to no connection. Giving up the settlement would make a worker do the job again.
        self.close(State::Ended, |open| open.outlasts || matches!(open.purpose, Purpose::Settle(_)));
        self.begin();
    }

    /// Gives up the connection. Requests that were never transmitted wait for the next one if `keeps` returns true. The
    /// others are reported.
    pub(super) fn close(&mut self, state: State, keeps: impl Fn(&Open) -> bool) {
        self.flush_settlements();
        self.state = state;
        self.guard.close();
        self.line = Line::default();
        self.heartbeat.restart(Duration::ZERO, 0);
        if self.notices.is_empty() && self.calls > 0 {
            self.never_sent.clear();
        }
        let mut has_kept = false;
        for id in self.pending.ids() {
            let Some(open) = self.pending.get(id) else { continue };
            let is_unsent = open.transmission == self.transmissions;
            if is_unsent && open.purpose != Purpose::Restore && keeps(open) {
                has_kept = true;
                continue;
            }
            if is_unsent && open.purpose.is_call() {
                self.never_sent.insert(id);
            }
            // The next connection restores the subscription again.
            if let Some(open) = self.pending.remove(id).filter(|open| open.purpose != Purpose::Restore) {
                self.give_up(id, open);
            }
        }
        self.subscriptions.restart(|id| self.pending.get(id).is_some());
        self.pausing = None;
        let outgoing = mem::take(&mut self.outgoing.0);
        let mut waiting = mem::take(&mut self.waiting);
        if has_kept {
            self.read_back(&outgoing, &mut waiting);
        }
        waiting.retain(|request| self.pending.get(request.header.request_id).is_some());
        waiting.shrink_to_fit();
        self.waiting_bytes = waiting.iter().map(|request| request.body.len()).sum();
        self.waiting = waiting;
    }

    /// Decodes the requests among bytes that were not transmitted. The next server can have another layout or frame size.
    ///
    /// Keeping a copy of each request instead would slow down all sending.
    fn read_back(&self, mut bytes: &[u8], requests: &mut Vec<Stored>) {
        let Some(peer) = self.peer else { return };
        let mut body = Vec::new();
        while let Ok(Split::Frame { frame, rest }) = split_frame(bytes, &LIMITS.with_max_frame(usize::MAX)) {
            bytes = rest;
            body.extend_from_slice(frame.body());
            if frame.header().continues() {
                continue;
            }
            let header = Header::new(frame.header().opcode, frame.header().request_id);
            let mut request = Stored { header, ..Stored::default() };
            let result = request.read(&Operation::whole(header, &mem::take(&mut body)), peer.layout);
            debug_assert!(result.is_ok(), "{result:?}");
            match request.header.opcode {
                // The deployed layout has no field for the credit.
                Opcode::CONSUME => requests.extend(self.subscriptions.request(header.request_id).cloned()),
                // These can have the id of a request.
                Opcode::CREDIT | Opcode::CANCEL_CONSUME | Opcode::PONG => {}
                _ => requests.push(request),
            }
        }
    }
}
