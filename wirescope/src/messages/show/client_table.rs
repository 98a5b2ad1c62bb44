//! The tables of consumers and connections, for people.

use super::row::ClientRow;
use crate::messages::Ledger;
use crate::messages::state::client::Client;
use crate::messages::state::consumer::Consumer;
use crate::text::table::Table;
use crate::time::span;
use std::cmp::Reverse;
use std::collections::HashMap;

/// The title of a column, and its cell in a row.
type Column<Row> = (&'static str, fn(&Row) -> Option<String>);

struct ConsumerRow<'l> {
    client: &'l Client,
    queue: Option<String>,
    app: Option<String>,
    consumer: &'l Consumer,
}

fn consumer_columns<'l>() -> [Column<ConsumerRow<'l>>; 16] {
    [
        ("conn", |row| number(row.client.conn?)),
        ("address", |row| text(&row.client.address)),
        ("queue", |row| row.queue.clone()),
        ("app", |row| row.app.clone()),
        ("window", |row| windows(row.consumer)),
        ("deliveries", |row| number(row.consumer.deliveries)),
        ("confirmed", |row| number(row.consumer.confirmed)),
        ("rejected", |row| number(row.consumer.rejected)),
        ("stuck", |row| number(row.consumer.stuck)),
        ("handed back", |row| number(row.consumer.handed_back)),
        ("most unconfirmed", |row| row.consumer.now.and(number(row.consumer.most_unconfirmed))),
        ("last unconfirmed", |row| match (row.consumer.unconfirmed, row.consumer.unknown) {
            (last, 0) => number(last),
            (last, unknown) => Some(format!("{last} ({unknown} unknown)")),
        }),
        ("oldest", |row| row.consumer.oldest.map(span)),
        ("held back", |row| (row.consumer.held_back > 0).then(|| span(row.consumer.held_back))),
        ("mean to confirm", |row| Some(span(row.consumer.latency.mean()?))),
        ("max", |row| row.consumer.latency.max.map(span)),
    ]
}

const CONNECTIONS: [Column<Client>; 8] = [
    ("conn", |client| number(client.conn?)),
    ("protocol", |client| Some(client.protocol?.name().into())),
    ("address", |client| text(&client.address)),
    ("process", process),
    ("end", |client| Some(client.end().into())),
    ("published", |client| number(client.published)),
    ("refused", |client| number(client.refused)),
    ("refused requests", |client| number(client.refused_requests)),
];

impl Ledger {
    /// Returns both tables, each with at most `most` rows.
    pub(crate) fn client_tables(&self, rows: &[ClientRow<'_>], most: usize) -> String {
        let mut consumers = Vec::new();
        for ClientRow { client, consumers: own } in rows {
            let queues = &self.clients.queues;
            let mut readers: HashMap<_, usize> = HashMap::new();
            for consumer in own {
                *readers.entry(queues.root(consumer.queue)).or_default() += 1;
            }
            for consumer in own {
                // Without their `openQueue`, only the ids tell the readers of one queue apart.
                let id = queues
                    .unmerged(consumer.queue)
                    .number
                    .filter(|_| readers[&queues.root(consumer.queue)] > 1);
                let app = text(&consumer.app).or_else(|| id.map(|id| format!("id {id}")));
                let name = self.queue_name(Some(consumer.queue)).map(str::to_owned);
                let queue = name.or_else(|| self.clients.queue_label(consumer.queue));
                consumers.push(ConsumerRow { client, queue, app, consumer });
            }
        }
        consumers.sort_by_key(|row| Reverse(row.consumer.trouble()));
        let consumers = table(&consumer_columns(), consumers.iter().take(most));
        let between = if consumers.is_empty() { "" } else { "\n" };
        consumers + between + &table(&CONNECTIONS, rows.iter().map(|row| row.client).take(most))
    }
}

fn table<'r, Row: 'r>(columns: &[Column<Row>], rows: impl Iterator<Item = &'r Row>) -> String {
    let mut table = Table::new(5, &columns.iter().map(|(title, _)| *title).collect::<Vec<_>>());
    for row in rows {
        columns.iter().for_each(|(_, cell)| table.text(cell(row).as_deref().unwrap_or("-")));
    }
    table.take()
}

fn process(client: &Client) -> Option<String> {
    let parts = [
        text(&client.process),
        client.pid.map(|pid| format!("pid {pid}")),
        text(&client.host).map(|host| format!("on {host}")),
        client.is_broker.then(|| "(broker)".into()),
    ];
    parts.into_iter().flatten().reduce(|all, part| all + " " + &part)
}

fn windows(consumer: &Consumer) -> Option<String> {
    let mut all: Vec<_> = consumer.windows.iter().map(|window| window.messages.to_string()).collect();
    all.dedup();
    (!all.is_empty()).then(|| all.join(", "))
}

fn number(number: u64) -> Option<String> {
    Some(number.to_string())
}

fn text(text: &Option<Box<str>>) -> Option<String> {
    text.as_deref().filter(|text| !text.is_empty()).map(str::to_owned)
}
