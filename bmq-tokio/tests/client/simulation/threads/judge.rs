//! Compares what a program has printed with the messages that the broker still has.

use std::collections::{BTreeMap, BTreeSet};
use std::process;

use super::link::Link;
use super::{Ending, LastWork, PATIENCE, Program, name_of};
use crate::scripted::SECOND;
use crate::{Broker, soon};

/// The words that a program has printed after `fact`.
struct Facts<'o>(Vec<Vec<&'o str>>);

impl<'o> Facts<'o> {
    fn of(&self, kind: &'o str) -> impl Iterator<Item = &[&'o str]> {
        self.0.iter().filter(move |words| words[0] == kind).map(|words| &words[1..])
    }

    fn count(&self, kind: &'o str) -> usize {
        self.of(kind).count()
    }

    fn has(&self, kind: &'o str) -> bool {
        self.count(kind) > 0
    }

    fn names(&self, kind: &'o str) -> BTreeSet<&'o str> {
        self.of(kind).map(|words| words[0]).collect()
    }

    /// Returns the sums of the first numbers of a kind, of the second ones, and so on.
    fn sums<const N: usize>(&self, kind: &'o str) -> [usize; N] {
        std::array::from_fn(|index| self.of(kind).map(|words| words[index].parse::<usize>().unwrap()).sum())
    }
}

/// The losses of which a program has learnt without reading a receipt.
#[derive(Debug)]
struct Report {
    sends: usize,
    confirmations: usize,
    /// True if the ending has failed, or the last drop has written to standard error. Refused confirmations alone do not count.
    is_failure: bool,
}

/// The broker's record.
struct Record {
    /// The GUID of each message that it has stored.
    stored: BTreeMap<String, String>,
    /// The messages that it still had after the program.
    left: BTreeSet<String>,
}

pub(super) async fn judge(program: Program, broker: &Broker, uri: &str, output: process::Output) {
    let stdout = String::from_utf8(output.stdout).unwrap();
    let stderr = String::from_utf8(output.stderr).unwrap();
    let lines = stdout.lines().filter_map(|line| line.split_once("fact "));
    let facts = Facts(lines.map(|(_, fact)| fact.split(' ').collect()).collect());
    assert!(stderr.lines().count() <= usize::from(program.ending == Ending::Drop), "{stderr}");
    let report = read_report(program, &facts, &stderr);
    an_ending_gives_up_only_for_a_reason(program, &facts, &report);
    an_ending_reports_the_last_work_that_is_lost(program, &facts, &report);

    let record = read_record(program, &facts, &report, broker, uri).await;
    let Record { stored, left } = &record;
    assert!(facts.of("acknowledged").all(|words| stored[words[0]] == words[1]), "a receipt has a wrong GUID");
    let unsent = &facts.names("unsent") | &facts.names("rejected");
    assert!(unsent.iter().all(|name| !stored.contains_key(*name)), "an unsent one is stored");
    if !program.has_cuts && !program.loses_last_work() && !report.is_failure {
        assert!(facts.names("confirmed").iter().all(|name| !left.contains(*name)), "a confirmation is lost");
    }
    if program.ending != Ending::Drop {
        the_counters_are_true(program, &facts, &report, &record);
    }
}

/// Returns the number of failed sends that the counters have, and whose results the program has not read.
fn unread_failures(facts: &Facts<'_>) -> usize {
    let [_, _, unknown, never_sent] = facts.sums("counters");
    let read = facts.count("unknown") + facts.count("unsent");
    (unknown + never_sent).checked_sub(read).expect("the counters omit a failure")
}

fn read_report(program: Program, facts: &Facts<'_>, stderr: &str) -> Report {
    if program.ending == Ending::Drop {
        let number_before = |unit| {
            let text = stderr.split_once(unit).map_or("0", |(text, _)| text);
            text.rsplit(' ').next().unwrap().parse::<usize>().unwrap()
        };
        let [flushed] = facts.sums("flushed");
        let sends = flushed + number_before(" sends");
        return Report {
            sends,
            confirmations: number_before(" confirmations"),
            is_failure: !stderr.is_empty(),
        };
    }
    let [sends, confirmations] = facts.sums("ended");
    if facts.names("broken").contains("ended") {
        return Report { sends: unread_failures(facts), confirmations, is_failure: true };
    }
    // `close` does not wait for jobs, and reports their confirmations if they come before its end.
    let is_only_late = sends == 0 && (1..=facts.count("late")).contains(&confirmations);
    Report { sends, confirmations, is_failure: facts.has("ended") && !is_only_late }
}

fn an_ending_gives_up_only_for_a_reason(program: Program, facts: &Facts<'_>, report: &Report) {
    assert!(!facts.names("broken").contains("flushed"), "a flush has failed without a count");
    let may_give_up = match program.ending {
        Ending::Close => program.has_cuts || program.loses_last_work(),
        Ending::Drain => program.loses_last_work(),
        // Only a machine that stops the whole program can stall a slow link.
        Ending::Drop if program.link == Link::Slow => facts.has("waited") && facts.has("stalled"),
        Ending::Drop => facts.has("waited") || program.close_timeout < PATIENCE,
    };
    let may_fail = may_give_up || !program.send_timeout.is_zero();
    assert!(may_fail || (report.sends == 0 && !facts.has("unknown")), "gave up early: {report:?}");
    assert!(may_fail || program.has_cuts || !report.is_failure, "failed without a loss: {report:?}");
    assert!(!program.link.is_silent() || !facts.has("overstayed"), "the drop has waited too long");
}

fn an_ending_reports_the_last_work_that_is_lost(program: Program, facts: &Facts<'_>, report: &Report) {
    let doomed = facts.count("doomed");
    assert!(report.is_failure || (doomed == 0 && !program.link.is_silent()), "a loss is not reported");
    // `close` and `drain` can fail with the error of the connection instead.
    if program.ending == Ending::Drop || facts.has("ended") {
        assert!(report.confirmations >= doomed, "{doomed} confirmations are lost: {report:?}");
    }
    if program.last_work == LastWork::Confirmations {
        assert!(report.sends == 0 && report.confirmations <= facts.count("confirmed"), "{report:?}");
    }
}

/// Takes all messages from the queue.
async fn read_record(
    program: Program,
    facts: &Facts<'_>,
    report: &Report,
    broker: &Broker,
    uri: &str,
) -> Record {
    let mut stored = BTreeMap::new();
    for words in facts.of("received") {
        let first = stored.insert(words[0].to_owned(), words[1].to_owned());
        assert!(first.is_none_or(|guid| guid == words[1] && program.has_cuts), "{words:?} came twice");
    }
    let client = broker.client().await;
    let (producer, mut consumer) = client.open(uri).await.unwrap();
    let forgotten = facts.names("forgotten");
    let acknowledged = facts.names("acknowledged");
    let doomed = facts.names("doomed");
    let mut left = BTreeSet::<String>::new();
    let mut has_sent_end = false;
    while !left.contains("end") {
        // The broker may notice the exit late, so its redeliveries could follow an early marker.
        let missing =
            |names: &BTreeSet<&str>| names.iter().filter(|name| !stored.contains_key(**name)).count();
        let has_doomed = doomed.iter().all(|name| left.contains(*name));
        if !has_sent_end && missing(&acknowledged) == 0 && missing(&forgotten) <= report.sends && has_doomed {
            producer.send("end").await.unwrap();
            has_sent_end = true;
        }
        let message = tokio::time::timeout(SECOND * 120, consumer.receive()).await;
        let message = message.expect("a message is neither stored nor reported").unwrap();
        let name = name_of(message.payload());
        let guid = message.guid().to_string();
        let first = stored.insert(name.clone(), guid.clone());
        assert!(first.is_none_or(|first| first == guid) && left.insert(name), "{guid} is stored twice");
        message.confirm();
    }
    soon(client.close()).await.unwrap();
    stored.remove("end");
    if program.link.is_silent() {
        // All earlier sends were acknowledged, and no later one has arrived.
        let missing = forgotten.iter().filter(|name| !stored.contains_key(**name)).count();
        assert_eq!(report.sends, missing, "the report has a wrong number of sends");
    }
    Record { stored, left }
}

fn the_counters_are_true(program: Program, facts: &Facts<'_>, report: &Report, record: &Record) {
    let [sent, acknowledged, unknown, never_sent, delivered, confirmed, lost] = facts.sums("counters");
    let stored = record.stored.len();
    assert!((acknowledged..=acknowledged + unknown).contains(&stored), "{stored} messages are stored");
    let accepted = facts.count("acknowledged") + facts.count("unknown") + facts.count("forgotten");
    let calls = accepted + facts.count("unsent");
    assert!((accepted..=calls).contains(&sent), "{sent} messages count as sent");
    assert_eq!(acknowledged + unknown + never_sent, calls, "a send does not have exactly one result");
    assert_eq!(report.sends, unread_failures(facts), "the ending and the counters differ");
    assert_eq!((delivered, confirmed), (facts.count("received"), facts.count("confirmed")));
    if program.link == Link::Down {
        assert!(lost >= facts.count("doomed"), "the counters omit a confirmation that was never written");
    }
}
