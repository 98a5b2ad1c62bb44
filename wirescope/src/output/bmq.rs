//! Describes BlazingMQ events in a few words.

use super::summary::{also_in, members, more, other_queues, payload_of, statuses, text};
use crate::model::control::{OUTER, short_queue};
use crate::sink::members::{Group, Member};
use crate::text::plain::count;

/// The members that tell an operator most about a message between brokers, with their labels.
const ESSENTIALS: [(&str, &str); 5] = [
    ("term", "term"),
    ("electorTerm", "term"),
    ("primaryNodeId", "primary node"),
    ("sequenceNumber", "sequence"),
    ("endSequenceNumber", "up to"),
];

pub(super) fn describe<'q>(
    message: Group<'_>,
    queue: &dyn Fn(u64) -> Option<&'q str>,
    parts: &mut Vec<String>,
) {
    let queue = |id| queue(id).map_or_else(|| format!("queue {id}"), str::to_owned);
    if let Some(control) = message.get("control").and_then(Member::object) {
        return self::control(control, &queue, parts);
    }
    let Some(messages) = message.get("messages").and_then(Member::list) else {
        return members(message, parts);
    };
    let Some(first) = messages.values().next().and_then(Member::object) else {
        return parts.push("no messages".into());
    };
    let queue_id = first.get("queueId").and_then(Member::number);
    if queue_id.is_none()
        && let Some(record) = first.get("record").and_then(Member::object)
    {
        journal_record(first, record, parts);
        return more(messages, parts);
    }
    let id_of = |item: Member<'_>| item.object()?.get("queueId")?.number();
    let others = other_queues(messages, id_of);
    if first.get("status").is_some() {
        let mut queues: Vec<_> = queue_id.into_iter().chain(others).map(|id| (id, Vec::new())).collect();
        let mut rest = Vec::new();
        for ack in messages.values() {
            let known = queues.iter_mut().find(|(id, _)| Some(*id) == id_of(ack));
            known
                .map_or(&mut rest, |(_, all)| all)
                .push(text(ack.object().and_then(|ack| ack.get("status"))));
        }
        let queues = queues.into_iter().map(|(id, all)| (queue(id), all));
        let queues = queues.chain((!rest.is_empty()).then(|| ("other queues".into(), rest)));
        // The row may be truncated, so refusals come first.
        let (refused, accepted): (Vec<_>, Vec<_>) =
            queues.partition(|(_, all)| all.iter().any(|status| *status != "SUCCESS"));
        let described =
            refused.iter().chain(&accepted).map(|(name, all)| format!("{name}, {}", statuses(all)));
        return parts.push(described.collect::<Vec<_>>().join("; "));
    }
    match queue_id {
        Some(id) => parts.push(queue(id)),
        None => members(first, parts),
    }
    let properties = first.get("properties").and_then(Member::list).map_or(0, |all| all.values().count());
    if properties > 0 {
        parts.push(count(properties as u64, "property", "properties"));
    }
    let chunk = || Some(count(first.get("chunk")?.text()?.len() as u64 / 2, "byte", "bytes"));
    parts.extend(payload_of(first).or_else(chunk));
    more(messages, parts);
    // A connection can have several ids for one queue.
    let mut names: Vec<String> = Vec::new();
    for name in queue_id.into_iter().chain(others).map(queue) {
        if !names.contains(&name) {
            names.push(name);
        }
    }
    also_in(names.into_iter().skip(queue_id.is_some().into()), parts);
}

fn journal_record(message: Group<'_>, record: Group<'_>, parts: &mut Vec<String>) {
    let at = |name| text(record.get(name));
    let sync_point = if at("syncPointType").is_empty() { "" } else { "sync point" };
    let what = [
        at("recordType"),
        at("operation"),
        at("reason"),
        at("syncPointType"),
        sync_point,
        short_queue(at("queueUri")),
    ];
    parts.push(what.into_iter().filter(|word| !matches!(*word, "" | "NONE")).collect::<Vec<_>>().join(" "));
    let partition = text(message.get("partitionId"));
    parts.push(format!(
        "partition {partition}, lease {}, sequence {}",
        at("primaryLeaseId"),
        at("sequenceNumber")
    ));
    let flags = message.get("flags").and_then(Member::list).into_iter().flat_map(Group::values);
    parts.extend(flags.map(|flag| text(Some(flag)).to_owned()));
}

/// Describes a control message: its name, its queue or peer, its refusal, and its most important members.
fn control(control: Group<'_>, queue: &dyn Fn(u64) -> String, parts: &mut Vec<String>) {
    let (mut name, mut value) = ("", control);
    while let Some((inner, next)) = value.iter().find_map(|(name, value)| Some((name, value.object()?))) {
        (name, value) = (inner, next);
        if !OUTER.contains(&name) {
            break;
        }
    }
    let names = ["uri", "queueUri", "qId", "processName", "category", "message", "appId", "expression"];
    let [uri, queue_uri, id, process, category, message, app, expression] = find(value, names);
    let about = Some(short_queue(text(uri.or(queue_uri)))).filter(|name| !name.is_empty()).map(str::to_owned);
    let about = about.or_else(|| id?.number().map(queue)).or_else(|| peer(value, process?.text()?));
    // An advisory can list many queues.
    let about = about
        .filter(|_| value.get("queues").and_then(Member::list).is_none_or(|all| all.values().count() == 1));
    parts.push(about.as_ref().map_or_else(|| name.to_owned(), |about| format!("{name} {about}")));
    if name == "status" || !matches!(text(category), "E_SUCCESS" | "") {
        parts.push(format!("{} {}", text(category), text(message)).trim_end().into());
        parts.extend(value.get("code").map(|code| format!("code {}", text(Some(code)))));
    }
    if id.is_some() {
        parts.extend(
            Some(text(app)).filter(|app| !matches!(*app, "" | "__default")).map(|app| format!("app {app}")),
        );
        parts.push(text(expression.and_then(|expression| expression.object()?.get("text"))).into());
    } else if name != "status" {
        if about.is_none() {
            members(value, parts);
        }
        for ((name, label), found) in ESSENTIALS.iter().zip(find(control, ESSENTIALS.map(|(name, _)| name))) {
            let number =
                found.and_then(|found| found.object().map_or(Some(found), |pair| pair.get("sequenceNumber")));
            let is_shown = || about.is_none() && value.get(name).and_then(Member::scalar).is_some();
            parts.extend(
                number.filter(|_| !is_shown()).map(|number| format!("{label} {}", text(Some(number)))),
            );
        }
    }
}

/// Names the sender of a negotiation. All official brokers run the same program, so they get their host and node.
fn peer(identity: Group<'_>, process: &str) -> Option<String> {
    let [host, node] = find(identity, ["hostName", "clusterNodeId"]);
    let name = match (text(host), node.and_then(Member::number)) {
        (host, Some(node)) => format!("{host} (node {node})"),
        (host, None) if process.contains("bmqbrkr") && !host.is_empty() => host.into(),
        _ => process.into(),
    };
    Some(name).filter(|name| !name.is_empty())
}

/// Returns the first member with each name, at any depth.
fn find<'m, const N: usize>(group: Group<'m>, names: [&str; N]) -> [Option<Member<'m>>; N] {
    fn visit<'m>(group: Group<'m>, names: &[&str], found: &mut [Option<Member<'m>>]) {
        for (name, value) in group.iter() {
            if let Some(index) = names.iter().position(|wanted| *wanted == name) {
                found[index].get_or_insert(value);
            }
            if let Member::Object(inner) | Member::List(inner) = value {
                visit(inner, names, found);
            }
        }
    }
    let mut found = [None; N];
    visit(group, &names, &mut found);
    found
}
