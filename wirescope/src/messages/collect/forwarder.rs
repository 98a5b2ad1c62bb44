//! Notices a TCP forwarder whose two legs are both in the input, so that every frame appears twice.

use crate::messages::state::client::shortest;
use crate::messages::state::clients::Clients;
use crate::messages::state::ids::ClientId;
use crate::model::Protocol;
use crate::protocol::ReadFrame;
use std::collections::HashMap;

/// The number of frames of each direction that are compared. Different clients can have the same handshake.
const FRAMES: usize = 2;

/// The time that a forwarder may take to pass a frame on.
const DELAY_NANOS: u64 = 1_000_000_000;

/// The first frames of a connection.
#[derive(Default)]
pub(crate) struct Start {
    frames: [usize; 2],
    /// The sum of their checksums, which does not depend on the order of the two directions.
    sum: u64,
    /// Their times in nanoseconds, for each direction.
    times: [[u64; FRAMES]; 2],
}

impl Start {
    /// Returns true if the requests of this leg go on to `inner`, and its responses come from there.
    fn encloses(&self, inner: &Self) -> bool {
        let follows = |first: u64, then: u64| first <= then && then - first <= DELAY_NANOS;
        let ([sent, got], [inner_sent, inner_got]) = (self.times, inner.times);
        (0..FRAMES).all(|at| follows(sent[at], inner_sent[at]) && follows(inner_got[at], got[at]))
    }
}

#[derive(Default)]
pub(crate) struct Forwarder {
    /// The latest connection with each start.
    by_start: HashMap<Option<u64>, ClientId>,
    /// The first two connections that began alike, at the same time, with different servers.
    pub(crate) legs: Option<[ClientId; 2]>,
}

impl Forwarder {
    pub(crate) fn frame(&mut self, clients: &mut Clients, client: ClientId, frame: &ReadFrame<'_>) {
        let facts = frame.facts;
        let (Some(direction), Some(time)) = (facts.origin.dir, facts.origin.time) else { return };
        let start = &mut clients.all[client].start;
        let frames = &mut start.frames[direction as usize];
        if *frames == FRAMES || is_common(frame) {
            return;
        }
        start.times[direction as usize][*frames] = time.0;
        *frames += 1;
        start.sum += u64::from(bmq_codec::crc32c(frame.bytes));
        if start.frames == [FRAMES; 2]
            && let Some(earlier) = self.by_start.insert(Some(start.sum), client)
        {
            let [one, other] = [earlier, client].map(|client| &clients.all[client]);
            let is_passed_on = one.start.encloses(&other.start) || other.start.encloses(&one.start);
            // A primary sends the same frames to all its replicas.
            if is_passed_on && one.server() != other.server() && !one.is_broker {
                self.legs.get_or_insert([earlier, client]);
            }
        }
    }
}

/// Returns true if different connections often have this frame: a heartbeat, or a message for several applications.
fn is_common(frame: &ReadFrame<'_>) -> bool {
    frame.facts.length < shortest(Some(frame.protocol))
        || frame.protocol == Protocol::Bmq && matches!(&*frame.facts.kind, "PUSH" | "CONFIRM" | "REJECT")
}
