//! Recognises repeated messages by their GUIDs, and gives each copy the result of the first.

use std::collections::{HashMap, VecDeque};
use std::time::{Duration, Instant};

use bmq_codec::session::broker::Unacknowledged;
use bmq_codec::{AckStatus, MessageGuid};
use tokio::sync::mpsc::UnboundedSender;

/// The way back to the connection that has sent one copy of a message.
pub struct Reply {
    pub put: Unacknowledged,
    pub to_front: UnboundedSender<(Unacknowledged, AckStatus)>,
}

impl Reply {
    fn send(self, status: AckStatus) {
        // A front waits for all its results, so this fails only while the gateway ends.
        _ = self.to_front.send((self.put, status));
    }
}

/// The GUIDs of all connections.
pub struct Guids {
    /// The copies of the messages that have no result yet. The fronts limit their number.
    unfinished: HashMap<MessageGuid, Vec<Reply>>,
    /// Failures are remembered too: a message with an unknown result may be stored, so its copy must not be sent.
    results: HashMap<MessageGuid, AckStatus>,
    /// The time of each result, the oldest first.
    times: VecDeque<(Instant, MessageGuid)>,
    max_results: usize,
    deduplication_time: Duration,
    /// When the log last said that the table is full.
    logged_at: Option<Instant>,
}

impl Guids {
    pub fn new(max_results: usize, deduplication_time: Duration) -> Self {
        Self {
            unfinished: HashMap::new(),
            results: HashMap::new(),
            times: VecDeque::new(),
            max_results,
            deduplication_time,
            logged_at: None,
        }
    }

    /// Returns true if the message is new, so that it must be stored. `reply` gets the result in any case.
    pub fn begin(&mut self, guid: MessageGuid, reply: Reply) -> bool {
        if let Some(&status) = self.results.get(&guid) {
            reply.send(status);
            return false;
        }
        let copies = self.unfinished.entry(guid).or_default();
        copies.push(reply);
        copies.len() == 1
    }

    /// Answers all copies of a message, and remembers its result. Call `make_room` before you send the message.
    pub fn finish(&mut self, guid: MessageGuid, status: AckStatus) {
        for reply in self.unfinished.remove(&guid).unwrap_or_default() {
            reply.send(status);
        }
        self.results.insert(guid, status);
        self.times.push_back((Instant::now(), guid));
    }

    /// Returns true if there is room for `count` further results.
    ///
    /// It never forgets a GUID within the announced time, because producers rely on that. It forgets older ones only
    /// when it needs their room, because a repetition can wait in a paused connection during a long outage.
    pub fn make_room(&mut self, count: usize) -> bool {
        while self.results.len() + count > self.max_results {
            match self.times.pop_front_if(|(time, _)| time.elapsed() > self.deduplication_time) {
                Some((_, guid)) => _ = self.results.remove(&guid),
                None => {
                    self.log_full();
                    return false;
                }
            }
        }
        true
    }

    /// Under a steady load, the table is full again after each GUID that it forgets. So this logs once in their lifetime.
    fn log_full(&mut self) {
        let (max, time) = (self.max_results, self.deduplication_time);
        if self.logged_at.is_none_or(|logged_at| logged_at.elapsed() > time) {
            log!("the table of GUIDs is full, so new messages wait: the limit is {max} messages in {time:?}");
            self.logged_at = Some(Instant::now());
        }
    }
}
