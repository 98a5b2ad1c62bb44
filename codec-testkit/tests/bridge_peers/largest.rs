//! The largest messages that a sender returns for RabbitMQ.

use bridge_codec::*;
use codec_testkit::awkward::long_text;

/// A size in bytes that exceeds a frame.
const TOO_LARGE: usize = 140_000;

/// The longest Correlation Data of MQTT. The senders leave out a longer correlation id, also if the frame has room.
const MAX_CORRELATION_BYTES: usize = 65_535;

/// The fields that RabbitMQ puts into the frame of the headers.
const FIELDS: &str = "amqp10.message-id amqp10.correlation-id amqp10.content-type amqp10.content-encoding amqp10.reply-to \
    amqp10.group-id amqp091.message-id amqp091.correlation-id amqp091.content-type amqp091.content-encoding amqp091.reply-to \
    amqp091.type amqp091.app-id";

/// The ways in which an envelope can grow to a size.
const SHAPES: [fn(&mut Envelope, usize); 8] = [
    fill_halves,
    |made, size| fill(made, names::ORDERING_KEY, size),
    |made, size| fill(made, "amqp10.message-id", size),
    |made, size| {
        let len = size.min(MAX_CORRELATION_BYTES);
        made.headers.insert("amqp10.correlation-id", HeaderValue::Bytes(vec![255; len].into()));
        made.headers.insert("amqp10.message-id", HeaderValue::Bytes(vec![255; 1 + size - len].into()));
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
        fill_halves(made, size);
    },
    |made, size| {
        made.set_subject(long_text(size / 2));
        fill(made, "k", size - size / 2);
        for name in ["amqp10.to", "amqp10.reply-to", "amqp10.group-id", "amqp10.reply-to-group-id"] {
            fill(made, name, size);
        }
    },
];

fn fill(made: &mut Envelope, name: &str, len: usize) {
    // The content type and encoding are symbols, which must be ASCII.
    made.headers.insert(name, if name.contains(".content-") { "v".repeat(len) } else { long_text(len) });
}

/// Adds two headers, because the senders leave out a text over 65,535 bytes before it can fill the frame.
fn fill_halves(made: &mut Envelope, len: usize) {
    fill(made, "k", len / 2);
    fill(made, "l", len - len / 2);
}

/// Returns true if a header of [`fill_halves`] is too long, or any header has no room.
fn is_for_size(lost: &Lost) -> bool {
    lost.why == Why::NoRoom || ["k", "l"].contains(&lost.name.as_str())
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
            sent(*size).is_some_and(|sent| sent.report.lost().iter().all(|lost| !is_for_size(lost)))
        });
        messages.extend([limit - 1, limit, TOO_LARGE].into_iter().filter_map(sent).map(|sent| sent.value));
    }
    messages
}
