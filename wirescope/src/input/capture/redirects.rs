//! Joins the directions of a connection whose server has another address in each. A redirect to a sidecar
//! translates only the packets to the server.

use super::packet::Segment;
use super::tracker::Ends;
use std::collections::HashMap;
use std::net::SocketAddr;

/// The maximum distance between a sequence number and the acknowledgement of the other direction.
const NEAR: u32 = 1 << 22;

/// The last segment of a one-sided connection.
struct OneSided {
    ends: Ends,
    is_from_client: bool,
    seq: u32,
    ack: Option<u32>,
}

#[derive(Default)]
pub(super) struct Redirects {
    /// The connections with a single direction, by their client.
    one_sided: HashMap<SocketAddr, OneSided>,
    /// The ends under which a connection is known, by the ends of its other direction.
    joined: HashMap<Ends, Ends>,
}

impl Redirects {
    /// Returns the connection to which a segment with unknown ends belongs.
    pub(super) fn find(&mut self, ends: Ends, segment: &Segment<'_>) -> Option<Ends> {
        if let Some(known) = self.joined.get(&ends) {
            return Some(*known);
        }
        let is_near = |seq: u32, ack: u32| seq.wrapping_sub(ack).cast_signed().unsigned_abs() <= NEAR;
        let ack = segment.ack?;
        let (client, _) =
            [(segment.to, true), (segment.from, false)].into_iter().find(|(client, sent)| {
                self.one_sided.get(client).is_some_and(|other| {
                    other.is_from_client == *sent
                        && is_near(other.seq, ack)
                        && other.ack.is_none_or(|ack| is_near(segment.seq, ack))
                })
            })?;
        let known = self.one_sided.remove(&client)?.ends;
        self.joined.insert(ends, known);
        Some(known)
    }

    /// Records a segment of a connection whose other direction was not seen.
    pub(super) fn offer(&mut self, ends: Ends, client: SocketAddr, segment: &Segment<'_>) {
        let Segment { from, seq, ack, .. } = *segment;
        self.one_sided.insert(client, OneSided { ends, is_from_client: from == client, seq, ack });
    }

    /// Records that a connection no longer lacks a direction.
    pub(super) fn withdraw(&mut self, ends: Ends, client: SocketAddr) {
        if self.one_sided.get(&client).is_some_and(|other| other.ends == ends) {
            self.one_sided.remove(&client);
        }
    }

    /// Forgets the other address of a server, because its connection is closed.
    pub(super) fn forget(&mut self, client: SocketAddr, server: SocketAddr) {
        self.joined.remove(&(client.min(server), client.max(server)));
    }
}
