//! The messages and clients of a capture, and an overview of them.

use super::Capture;
use crate::Failure;
use serde_json::{Map, Value};
use wasm_bindgen::prelude::wasm_bindgen;
use wirescope::filter::MessageFilter;
use wirescope::messages::{Fate, Hints, Ledger, Message};
use wirescope::time::Time;

/// The number of periods in the overview.
const PERIODS: usize = 120;

/// The approximate memory of a message without its payload.
const MESSAGE: usize = 512;

/// The memory of the list of messages. WebAssembly has 4 GiB; the frames may take half of it, and the ledger
/// another 512 MiB.
const MAX_MEMORY: usize = 512 << 20;

/// The ledger, and the messages that it has completed.
pub(super) struct Messages {
    pub(super) ledger: Ledger,
    all: Vec<Message>,
    /// The number of messages with each fate, including those that are not kept.
    fates: Vec<(Fate, u64)>,
    /// The number of those that are `confirmed_so_far`, at the index of their confirmations.
    confirmed_by: Vec<u64>,
    cost: usize,
    max_memory: usize,
    is_finished: bool,
}

impl Messages {
    pub(super) fn new(is_for_page: bool) -> Self {
        let mut ledger = Ledger::new();
        ledger.is_for_page = is_for_page;
        Self {
            ledger,
            all: Vec::new(),
            fates: Vec::new(),
            confirmed_by: Vec::new(),
            cost: 0,
            max_memory: MAX_MEMORY,
            is_finished: false,
        }
    }

    /// Counts the messages that are complete, and keeps those that fit.
    pub(super) fn collect(&mut self, is_finished: bool) {
        self.is_finished |= is_finished;
        for message in self.ledger.take_messages() {
            let fate = message.fate();
            match self.fates.iter_mut().find(|(known, _)| *known == fate) {
                Some((_, count)) => *count += 1,
                None => self.fates.push((fate, 1)),
            }
            if let (Fate::ConfirmedSoFar, Some(confirmations)) = (fate, message.confirmations()) {
                let index = usize::from(confirmations);
                self.confirmed_by.resize(self.confirmed_by.len().max(index + 1), 0);
                self.confirmed_by[index] += 1;
            }
            // People look for the problems, and the ledger completes those last. So they get more room.
            let is_problem = matches!(fate, Fate::Refused | Fate::Unconfirmed | Fate::Rejected);
            let room = self.max_memory + if is_problem { self.max_memory / 2 } else { 0 };
            let cost = self.cost.saturating_add(MESSAGE + message.payload().map_or(0, <[u8]>::len));
            if cost <= room {
                self.cost = cost;
                self.all.push(message);
            }
        }
    }

    /// Counts the new messages in each period, and the most that were unconfirmed at once.
    fn timeline(&self, start: Time, nanos: u64) -> Value {
        let period = |since: u64| usize::try_from(since / nanos).unwrap_or(PERIODS).min(PERIODS - 1);
        let mut messages = vec![0_u64; PERIODS];
        // A time, and 1 for a delivery or 0 for a settlement in the lowest bit. So settlements sort first.
        let mut changes = Vec::new();
        let change = |time: Time, bit: u64| time.since(start).saturating_mul(2) | bit;
        for message in &self.all {
            if let Some(time) = message.time() {
                messages[period(time.since(start))] += 1;
            }
            for (from, to) in message.unconfirmed_times().filter(|(from, to)| to.is_none_or(|to| to > *from))
            {
                changes.push(change(from, 1));
                changes.extend(to.map(|to| change(to, 0)));
            }
        }
        changes.sort_unstable();
        let mut changes = changes.into_iter().peekable();
        let mut now = 0_u64;
        let mut unconfirmed = vec![0; PERIODS];
        for (index, most) in unconfirmed.iter_mut().enumerate() {
            *most = now;
            while let Some(change) = changes.next_if(|change| period(change / 2) == index) {
                now = if change & 1 == 1 { now + 1 } else { now.saturating_sub(1) };
                *most = now.max(*most);
            }
        }
        let mut timeline = Map::new();
        timeline.insert("start".into(), start.to_string().into());
        timeline.insert("seconds".into(), (nanos as f64 / 1e9).into());
        timeline.insert("messages".into(), messages.into());
        timeline.insert("unconfirmed".into(), unconfirmed.into());
        timeline.into()
    }
}

#[wasm_bindgen]
impl Capture {
    /// Returns the messages if they are known. Empty results would look like a capture without problems.
    fn messages(&self) -> Result<&Messages, Failure> {
        match &self.messages {
            Some(messages) if messages.is_finished => Ok(messages),
            Some(_) => Err("messages and clients are not known yet; call finish first".into()),
            None => Err("messages and clients were not recorded; set the option `messages`".into()),
        }
    }

    /// Returns the number of messages.
    ///
    /// # Errors
    /// Returns an error without the option `messages`, or before [`finish`](Self::finish). So do all other
    /// methods for messages and clients.
    #[wasm_bindgen(js_name = messageCount)]
    pub fn message_count(&self) -> Result<usize, Failure> {
        Ok(self.messages()?.all.len())
    }

    /// Returns the record of a message, or an error if it does not exist.
    pub(crate) fn record(&self, index: usize) -> Result<&Message, Failure> {
        self.messages()?.all.get(index).ok_or_else(|| Failure(format!("message {index} does not exist")))
    }

    /// Returns the row of a message as JSON text.
    ///
    /// # Errors
    /// Returns an error if the message does not exist.
    pub fn message(&self, index: usize) -> Result<String, Failure> {
        Ok(Value::Object(self.messages()?.ledger.json(self.record(index)?)).to_string())
    }

    /// Returns the messages between `from` and `to` that match a filter.
    ///
    /// # Errors
    /// Returns an error if the filter is invalid.
    #[wasm_bindgen(js_name = matchingMessages)]
    pub fn matching_messages(&self, filter: &str, from: usize, to: usize) -> Result<Vec<u32>, Failure> {
        let filter: MessageFilter = filter.parse()?;
        let Messages { ledger, all, .. } = self.messages()?;
        let range = (0..).zip(all).take(to).skip(from);
        Ok(range.filter(|(_, message)| ledger.matches(message, &filter)).map(|(index, _)| index).collect())
    }

    /// Returns the likely reasons why a filter selects no message.
    ///
    /// # Errors
    /// Returns an error if the filter is invalid.
    #[wasm_bindgen(js_name = messageHints)]
    pub fn message_hints(&self, filter: &str) -> Result<Vec<String>, Failure> {
        let Messages { ledger, all, .. } = self.messages()?;
        let mut hints = Hints::default();
        for message in all {
            hints.add(ledger, message);
        }
        Ok(hints.for_filters(&[filter.parse()?]).into_iter().map(String::from).collect())
    }

    /// Returns the connections with their consumers as a JSON array.
    ///
    /// # Errors
    /// See [`Self::message_count`].
    pub fn clients(&self) -> Result<String, Failure> {
        let clients = self.messages()?.ledger.clients();
        Ok(Value::Array(clients.into_iter().map(Value::Object).collect()).to_string())
    }

    /// Returns the number of messages by fate and over time, as JSON text of the TypeScript type `Overview`.
    ///
    /// # Errors
    /// See [`Self::message_count`].
    pub fn overview(&self) -> Result<String, Failure> {
        let messages = self.messages()?;
        let mut fates = Map::new();
        let mut total = 0;
        for (fate, count) in &messages.fates {
            fates.insert(fate.name().into(), (*count).into());
            total += count;
        }
        let mut overview = Map::new();
        overview.insert("fates".into(), fates.into());
        let mut confirmed_by = Map::new();
        for (confirmations, count) in
            messages.confirmed_by.iter().enumerate().filter(|(_, count)| **count > 0)
        {
            confirmed_by.insert(confirmations.to_string(), (*count).into());
        }
        overview.insert("confirmedBy".into(), confirmed_by.into());
        overview.insert("omitted".into(), (total - messages.all.len() as u64).into());
        if let Some(text) = messages.ledger.too_recent() {
            overview.insert("tooRecent".into(), text.into());
        }
        if let Some((first, last)) = self.frames.period() {
            overview
                .insert("timeline".into(), messages.timeline(first, last.since(first) / PERIODS as u64 + 1));
        }
        Ok(Value::Object(overview).to_string())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use codec_testkit::fixtures::read_testdata;
    use serde_json::json;

    #[test]
    fn counts_all_messages_and_keeps_the_problems_when_memory_is_short() {
        let mut capture = Capture::new(r#"{"messages":true}"#).unwrap();
        capture.messages.as_mut().unwrap().max_memory = 6 * (MESSAGE + 3);
        capture.feed(&read_testdata("bmq/broker/flow.pcap")).unwrap();
        capture.finish().unwrap();
        let overview: Value = serde_json::from_str(&capture.overview().unwrap()).unwrap();
        assert_eq!(overview["fates"], json!({"confirmed": 8, "unconfirmed": 4}));
        assert_eq!(overview["omitted"], 3);
        assert_eq!(capture.matching_messages("fate = unconfirmed", 0, 12).unwrap(), [6, 7, 8]);
    }

    #[test]
    fn the_overview_counts_fan_out_messages_by_their_confirmations() {
        for (file, expected) in
            [("bmq/broker/two-apps-python.pcap", json!({"2": 1})), ("bmq/broker/flow.pcap", json!({}))]
        {
            let mut capture = Capture::new(r#"{"messages":true}"#).unwrap();
            capture.feed(&read_testdata(file)).unwrap();
            capture.finish().unwrap();
            let overview: Value = serde_json::from_str(&capture.overview().unwrap()).unwrap();
            assert_eq!(overview["confirmedBy"], expected, "{file}");
        }
    }
}
