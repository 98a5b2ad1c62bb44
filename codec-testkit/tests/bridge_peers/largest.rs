//! The largest messages that a sender returns for RabbitMQ.

use bridge_codec::*;

/// A size in bytes that exceeds a frame.
const TOO_LARGE: usize = 140_000;

/// The fields that RabbitMQ puts into the frame of the headers.
const FIELDS: &str = "amqp10.message-id amqp10.correlation-id amqp10.content-type amqp10.content-encoding amqp10.reply-to \
    amqp10.group-id amqp091.message-id amqp091.correlation-id amqp091.content-type amqp091.content-encoding amqp091.reply-to \
    amqp091.type amqp091.app-id";

/// The ways in which an envelope can grow to a size.
const SHAPES: [fn(&mut Envelope, usize); 8] = [
    |made, size| fill(made, "k", size),
    |made, size| fill(made, names::ORDERING_KEY, size),
    |made, size| fill(made, "amqp10.message-id", size),
    |made, size| {
        made.headers.insert("amqp10.correlation-id", HeaderValue::Bytes(vec![255; size].into()));
    },
    |made, size| made.headers = (0..size / 14).map(|number| (format!("{number:04x}"), 1_i64)).collect(),
    |made, size| {
        for name in FIELDS.split(' ') {
            fill(made, name, 255);
        }
        fill(made, "amqp10.message-id", size);
        made.headers.insert("amqp10.priority", 1_i64);
        made.expires_at = Some(made.created_at.plus_seconds(4_000_000));
    },
    |made, size| {
        for name in FIELDS.split(' ') {
            fill(made, name, 255);
        }
        fill(made, "k", size);
    },
    |made, size| {
        made.set_subject("v".repeat(size));
        for name in ["amqp10.to", "amqp10.reply-to", "amqp10.group-id", "amqp10.reply-to-group-id"] {
            fill(made, name, size);
        }
    },
];

fn fill(made: &mut Envelope, name: &str, len: usize) {
    made.headers.insert(name, "v".repeat(len));
}

/// Returns for each shape the largest message in which all has room, and what the sender makes of larger envelopes.
pub(crate) fn largest<M>(
    now: Timestamp,
    send: impl Fn(&Envelope, Timestamp) -> Result<Mapped<M>, MapError>,
) -> Vec<M> {
    let sizes: Vec<_> = (0..TOO_LARGE).collect();
    let mut messages = Vec::new();
    for grow in SHAPES {
        let sent = |size| {
            let mut made = Envelope::new(Identity::new("large").unwrap(), "p", now);
            grow(&mut made, size);
            send(&made, now).ok()
        };
        let limit = sizes.partition_point(|size| {
            sent(*size).is_some_and(|sent| sent.report.lost().iter().all(|lost| lost.why != Why::NoRoom))
        });
        messages.extend([limit - 1, limit, TOO_LARGE].into_iter().filter_map(sent).map(|sent| sent.value));
    }
    messages
}
