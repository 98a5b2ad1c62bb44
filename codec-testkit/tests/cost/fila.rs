//! Every message of both layouts, for the side that receives it.

use fila_codec::message::{Consume, ConsumeOk};
use fila_codec::session::server::ServerEvent;
use fila_codec::session::{client, server};
use fila_codec::shape::Shape;
use fila_codec::{Direction, ErrorCode, Layout, Opcode};

use crate::sizes::Sizes;
use crate::{NOW, Receiver, Subject, feed};

pub fn subjects() -> Vec<Subject> {
    let mut subjects = Vec::new();
    for &layout in Layout::ALL {
        for info in layout.opcodes() {
            let is_ready = !matches!(info.opcode, Opcode::HANDSHAKE | Opcode::HANDSHAKE_OK);
            let sides: [(_, fn(_, _) -> _, _); 2] = [
                ("server", server, Direction::ServerToClient),
                ("client", client, Direction::ClientToServer),
            ];
            for (side, receiver, _) in sides.into_iter().filter(|(.., other)| info.direction != *other) {
                let write = move |sizes: &mut Sizes| {
                    let mut body = Vec::new();
                    value(info.shape, sizes, &mut body);
                    // The client's subscription has the first id.
                    let id = if side == "server" { sizes.index + 1 } else { 1 };
                    frame(info.opcode, if is_ready { id } else { 0 }, &body)
                };
                subjects.push(Subject {
                    name: format!("{layout} {} to a {side}", info.name),
                    receiver: Box::new(move || receiver(layout, is_ready)),
                    // Only these store state that could make later frames expensive.
                    writer: match info.name {
                        "Consume" | "Delivery" => Box::new(move |sizes| sizes.list(write).concat()),
                        _ => Box::new(write),
                    },
                });
            }
        }
    }
    subjects
}

fn server(layout: &'static Layout, is_ready: bool) -> Receiver {
    let mut session = server::accept(server::Settings::default(), NOW);
    let mut receive = move |bytes: &[u8]| {
        let mut consumes = Vec::new();
        let events = feed(&mut session, bytes, |event, output| match event {
            ServerEvent::Connect(request, _) => output.welcome(request),
            ServerEvent::Consume(request, _) => consumes.push(request),
            other => other.refuse(output, ErrorCode::InternalError, ""),
        });
        // Late answers, in the other order.
        consumes.into_iter().rev().for_each(|request| session.1.accept(request, &ConsumeOk::default()));
        events
    };
    if is_ready {
        assert_eq!(receive(&handshake(layout, Opcode::HANDSHAKE)), 1);
    }
    Box::new(receive)
}

fn client(layout: &'static Layout, is_ready: bool) -> Receiver {
    let mut session = client::connect(client::Settings::default(), NOW);
    if is_ready {
        assert_eq!(feed(&mut session, &handshake(layout, Opcode::HANDSHAKE_OK), |_, _| ()), 1);
        session.1.send(&Consume { queue: "a".into(), credit: 1000, ..Consume::default() }).unwrap();
    }
    Box::new(move |bytes| {
        let events = feed(&mut session, bytes, |event, output| {
            if let client::ClientEvent::Delivered(unsettled, _) = event {
                output.ack(unsettled);
            }
        });
        drop(session.1.transmit());
        events
    })
}

/// Returns a handshake of version 1, without anything optional.
fn handshake(layout: &Layout, opcode: Opcode) -> Vec<u8> {
    let mut body = vec![0; layout.shape(opcode).min_len()];
    body[1] = 1;
    frame(opcode, 0, &body)
}

fn frame(opcode: Opcode, id: usize, body: &[u8]) -> Vec<u8> {
    [&number(4, body.len() + 6)[..], &[opcode.0, 0], &number(4, id), body].concat()
}

fn number(len: usize, value: usize) -> Vec<u8> {
    (value as u128).to_be_bytes()[16 - len..].to_vec()
}

fn value(shape: &Shape, sizes: &mut Sizes, out: &mut Vec<u8>) {
    match *shape {
        Shape::Text { prefix } | Shape::Blob { prefix } => {
            let text = sizes.text("a");
            out.extend(number(prefix, text.len()));
            out.extend(text.bytes());
        }
        Shape::List { prefix, item } => {
            let mut items = Vec::new();
            let count = sizes.list(|sizes| value(item, sizes, &mut items)).len();
            out.extend(number(prefix, count));
            out.extend(items);
        }
        Shape::Record { fields, .. } => {
            for field in fields {
                sizes.member(field.at.field, |sizes| value(field.shape, sizes, out));
            }
        }
        Shape::Pair(key, other) => {
            sizes.member("key", |sizes| value(key, sizes, out));
            sizes.member("value", |sizes| value(other, sizes, out));
        }
        Shape::Optional(of) => {
            out.push(1);
            value(of, sizes, out);
        }
        Shape::Secret(of) => value(of, sizes, out),
        Shape::Enum { len, values, .. } => out.extend(number(len, values[0].1 as usize)),
        Shape::Uuid => out.extend(number(16, sizes.index + 1)),
        _ => out.extend(number(shape.min_len(), 1)),
    }
}
