//! Messages and clients as text for people.

use super::payload::{Payload, compact};
use super::record::{Delivery, Fate, Id, Place};
use super::{Ledger, Message};
use crate::filter::is_queue;
use crate::model::control::short_queue;
use crate::text::plain::{Plain, count};
use crate::text::table::Table;
use crate::time::span;
use std::fmt::Write as _;

/// The maximum number of deliveries in a row.
const DELIVERIES: usize = 3;

/// The maximum number of bytes of a payload that are looked at for a row.
const PREVIEW: usize = 400;

/// The rows to show. Each list that is not empty must contain a value that matches.
pub(crate) struct Wanted<'w> {
    pub(crate) queues: &'w [String],
    pub(crate) conns: &'w [u64],
}

impl Wanted<'_> {
    fn has_queue(&self, name: Option<&str>) -> bool {
        self.queues.is_empty()
            || name.is_some_and(|name| self.queues.iter().any(|wanted| is_queue(name, wanted)))
    }

    fn has_conn(&self, conn: Option<u64>) -> bool {
        self.conns.is_empty() || conn.is_some_and(|conn| self.conns.contains(&conn))
    }
}

pub(crate) fn message_table() -> Table {
    Table::new(8, &["time", "queue", "id", "producer", "status", "fate", "deliveries", "payload"])
}

impl Ledger {
    pub(crate) fn is_wanted(&self, message: &Message, wanted: &Wanted<'_>) -> bool {
        let places = message.deliveries.iter().map(|one| one.at).chain(message.producer);
        let mut places = places.chain(message.answer.as_ref().map(|answer| answer.at));
        wanted.has_queue(self.queue_name(message.queue))
            && places.any(|at| wanted.has_conn(self.clients.all[at.client].conn))
    }

    /// Returns true if the message belongs to a BlazingMQ queue of which only the id is known.
    pub(crate) fn lacks_queue_name(&self, message: &Message) -> bool {
        self.queue_name(message.queue).is_none()
    }

    pub(crate) fn add_row(&self, message: &Message, table: &mut Table) {
        match message.time.map(|time| time.0 / 1000 % 86_400_000_000) {
            Some(micros) => {
                let seconds = micros / 1_000_000;
                let [hour, minute, second] = [seconds / 3600, seconds / 60 % 60, seconds % 60];
                table.cell(format_args!("{hour:02}:{minute:02}:{second:02}.{:06}", micros % 1_000_000));
            }
            None => table.text("-"),
        }
        table.text(&self.queue_label(message.queue, message));
        table.text(&id(message));
        table.text(&message.producer.map_or_else(|| "-".into(), |at| self.party(at)));
        table.text(message.answer.as_ref().map_or("-", |answer| &answer.status));
        table.text(message.fate.name());
        let mut deliveries: Vec<_> =
            message.deliveries.iter().take(DELIVERIES).map(|one| self.delivery(one)).collect();
        if let more @ 1.. = message.deliveries.len().saturating_sub(DELIVERIES) {
            deliveries.push(format!("and {more} more"));
        }
        table.text(&if deliveries.is_empty() { "-".into() } else { deliveries.join(", ") });
        let start = |text: &'_ str| {
            (0..=PREVIEW.min(text.len())).rfind(|end| text.is_char_boundary(*end)).unwrap_or(0)
        };
        match message.payload().map(Payload::of) {
            Some(Payload::Json(json)) => table.text(&compact(&json[..start(json)])),
            Some(Payload::Text(text)) => table.cell(format_args!("\"{}\"", &text[..start(text)])),
            Some(Payload::Binary(bytes)) => table.text(&count(bytes.len() as u64, "byte", "bytes")),
            None => table.text("-"),
        }
    }

    /// Describes a message on several lines, with its whole payload.
    pub(crate) fn details(&self, message: &Message) -> String {
        let mut text = format!("{}  {}\n", Plain(id(message)), message.fate.name());
        let mut line = |name: &str, value: &str| _ = writeln!(text, "  {name:10}  {}", Plain(value));
        let at = |at: Place| {
            let client = &self.clients.all[at.client];
            let time = at.time.map(|time| time.to_string());
            let parts = [client.process.as_deref(), client.address.as_deref(), time.as_deref()];
            parts.into_iter().flatten().fold(String::new(), |all, part| all + ", " + part)
        };
        line("queue", self.queue_name(message.queue).unwrap_or(&self.queue_label(message.queue, message)));
        message.producer.iter().for_each(|place| line("producer", &(self.party(*place) + &at(*place))));
        message.answer.iter().for_each(|answer| line("status", &answer.status));
        message.deliveries.iter().for_each(|one| line("delivery", &(self.delivery(one) + &at(one.at))));
        if !message.content.properties.is_empty() {
            line("properties", &message.content.properties);
        }
        if let Some((bytes, payload)) = message.payload().zip(message.readable_payload()) {
            line(
                "payload",
                &format!("{}, {}", count(bytes.len() as u64, "byte", "bytes"), Payload::of(bytes).format()),
            );
            payload.lines().for_each(|line| _ = writeln!(text, "    {line}"));
        }
        text
    }

    /// Returns the positions in [`clients`](Self::clients) of those that are wanted, and their tables.
    pub(crate) fn client_tables(&self, wanted: &Wanted<'_>, most: usize) -> (Vec<usize>, [Table; 2]) {
        let mut clients =
            Table::new(5, &["conn", "protocol", "address", "process", "end", "published", "refused"]);
        let head = [
            "conn",
            "queue",
            "app",
            "window",
            "deliveries",
            "most unconfirmed",
            "last unconfirmed",
            "window full",
            "mean to confirm",
            "max",
        ];
        let mut consumers = Table::new(4, &head);
        let mut chosen = Vec::new();
        let or_dash =
            |text: Option<String>| text.filter(|text| !text.is_empty()).unwrap_or_else(|| "-".into());
        for (index, (client, mut own)) in self.listed().into_iter().enumerate() {
            own.retain(|consumer| wanted.has_queue(self.queue_name(Some(consumer.queue))));
            if !wanted.has_conn(client.conn)
                || own.is_empty() && !wanted.queues.is_empty()
                || chosen.len() >= most
            {
                continue;
            }
            chosen.push(index);
            let conn = or_dash(client.conn.map(|conn| conn.to_string()));
            let process = [
                client.process.as_deref().map(str::to_owned),
                client.pid.map(|pid| format!("pid {pid}")),
                client.host.as_ref().map(|host| format!("on {host}")),
                client.is_broker.then(|| "(broker)".into()),
            ];
            clients.row(&[
                conn.clone(),
                or_dash(client.protocol.map(|protocol| protocol.name().into())),
                or_dash(client.address.as_deref().map(str::to_owned)),
                or_dash(Some(process.into_iter().flatten().collect::<Vec<_>>().join(" "))),
                client.end().into(),
                client.published.to_string(),
                client.refused.to_string(),
            ]);
            for consumer in own {
                let mut windows: Vec<_> =
                    consumer.windows.iter().map(|window| window.messages.to_string()).collect();
                windows.dedup();
                let queue = &self.clients.queues[consumer.queue];
                let [mean, max] =
                    [0, 1].map(|at| or_dash(consumer.time_to_confirm().map(|times| span(times[at]))));
                let unknown = if consumer.unknown > 0 {
                    format!(" ({} unknown)", consumer.unknown)
                } else {
                    String::new()
                };
                consumers.row(&[
                    conn.clone(),
                    or_dash(
                        queue
                            .name
                            .as_deref()
                            .map(str::to_owned)
                            .or(queue.number.map(|id| format!("queue {id}"))),
                    ),
                    or_dash(consumer.app.as_deref().map(str::to_owned)),
                    or_dash(Some(windows.join(", "))),
                    consumer.deliveries.to_string(),
                    or_dash(consumer.now.map(|_| consumer.most_unconfirmed.to_string())),
                    format!("{}{unknown}", consumer.unconfirmed),
                    or_dash((consumer.full > 0).then(|| span(consumer.full))),
                    mean,
                    max,
                ]);
            }
        }
        (chosen, [clients, consumers])
    }

    fn queue_label(&self, queue: Option<usize>, message: &Message) -> String {
        let exchange = || message.content.route.as_ref()?.exchange.as_ref();
        match queue.map(|queue| &self.clients.queues[queue]).map(|queue| (&queue.name, queue.number)) {
            Some((Some(name), _)) if name.starts_with("bmq://") => short_queue(name).into(),
            Some((Some(name), _)) => name.to_string(),
            Some((None, Some(number))) => format!("queue {number}"),
            _ => exchange().map_or_else(|| "-".into(), |name| format!("exchange {name}")),
        }
    }

    fn party(&self, at: Place) -> String {
        self.clients.all[at.client].conn.map_or_else(|| "client".into(), |conn| format!("conn {conn}"))
    }

    fn delivery(&self, delivery: &Delivery) -> String {
        let mut text = self.party(delivery.at);
        let app = self.clients.consumers[delivery.consumer].app.as_deref().unwrap_or_default();
        let latency = delivery.latency().map(span);
        let is_implied =
            delivery.outcome == Fate::Delivered || delivery.outcome == Fate::Confirmed && latency.is_some();
        let outcome = if is_implied { "" } else { delivery.outcome.name() };
        for word in [
            app,
            outcome,
            if latency.is_some() { "after" } else { "" },
            latency.as_deref().unwrap_or_default(),
        ] {
            text.extend([if word.is_empty() { "" } else { " " }, word]);
        }
        text
    }
}

fn id(message: &Message) -> String {
    match &message.id {
        Some(Id::Guid(guid)) => crate::hex::encode(&guid.0).to_ascii_uppercase(),
        Some(Id::Text(id)) => id.to_string(),
        None => "-".into(),
    }
}
