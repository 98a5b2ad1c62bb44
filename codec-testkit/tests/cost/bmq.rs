//! The control messages between clients and brokers in both encodings, and the binary events.

use bmq_codec::build::schema_event;
use bmq_codec::schema::*;
use bmq_codec::session::broker::BrokerEvent;
use bmq_codec::session::client::ClientEvent;
use bmq_codec::session::{Subscription, broker, client};
use bmq_codec::*;

use crate::sizes::{Sizes, Writer};
use crate::{NOW, Receiver, Subject, feed};

pub fn subjects() -> Vec<Subject> {
    let mut subjects = Vec::new();
    let mut add = |name: String, is_for_client, is_ready, writer: Writer| {
        let receiver = if is_for_client { client } else { broker };
        subjects.push(Subject { name, receiver: Box::new(move || receiver(is_ready)), writer });
    };
    type ToBer = fn(&[u8]) -> Vec<u8>;
    macro_rules! table {
        ($message:ident) => {
            (
                $message::SHAPE,
                (|json| $message::from_json(json, &mut Vec::new()).unwrap().to_ber().unwrap()) as ToBer,
            )
        };
    }
    for ((shape, to_ber), event_type, is_ready) in [
        (table!(AuthenticationMessage), EventType::AUTHENTICATION, false),
        (table!(NegotiationMessage), EventType::CONTROL, false),
        (table!(ControlMessage), EventType::CONTROL, true),
    ] {
        // Cluster messages pass only between brokers, which have no session here.
        for selection in selections(shape).iter().filter(|selection| selection.name() != "clusterMessage") {
            for encoding in [EncodingType::BER, EncodingType::JSON] {
                let name = selection.name();
                let write = move |sizes: &mut Sizes| {
                    let id = if is_ready { format!(r#""rId":{},"#, sizes.index + 1) } else { String::new() };
                    let json = format!("{{{id}{}}}", member(selection, name, sizes)).into_bytes();
                    let body = if encoding == EncodingType::BER { to_ber(&json) } else { json };
                    let mut event = Vec::new();
                    schema_event(&mut event, event_type, encoding, &body).unwrap();
                    event
                };
                // Only these store state that could make later events expensive.
                let writer: Writer = match (name, encoding) {
                    ("openQueue" | "configureStream", EncodingType::BER) => {
                        Box::new(move |sizes| sizes.list(write).concat())
                    }
                    _ => Box::new(write),
                };
                add(format!("{name} in {encoding:?}"), name.ends_with("Response"), is_ready, writer);
            }
        }
    }
    macro_rules! messages {
        ($builder:ident, $new:ident) => {
            Box::new(|sizes| {
                let mut event = $builder::new(Vec::new());
                sizes.list(|sizes| {
                    let texts = properties(sizes);
                    let properties: Vec<_> = texts
                        .iter()
                        .map(|(name, text)| NewProperty::new(name, PropertyValue::String(text.as_bytes())))
                        .collect();
                    let payload = sizes.member("payload", |sizes| sizes.text("a")).into_bytes();
                    let guid = guid(sizes);
                    event
                        .push(&$new { guid, properties: &properties, payload: &payload, ..$new::default() })
                        .unwrap();
                });
                event.into_buffer()
            })
        };
    }
    macro_rules! items {
        ($builder:ident, $item:expr) => {
            Box::new(|sizes| {
                let mut event = $builder::new(Vec::new());
                sizes.list(|sizes| event.push(&$item(guid(sizes))).unwrap());
                event.into_buffer()
            })
        };
    }
    add("PUT".into(), false, true, messages!(PutBuilder, NewPut));
    add("PUSH".into(), true, true, messages!(PushBuilder, NewPush));
    add("PUSH for several subscriptions".into(), true, true, Box::new(push_with_subscriptions));
    add(
        "ACK".into(),
        true,
        true,
        items!(AckBuilder, |guid| AckMessage::new(AckStatus::SUCCESS, None, guid, 0)),
    );
    add(
        "CONFIRM".into(),
        false,
        true,
        items!(ConfirmBuilder, |guid| ConfirmMessage { queue_id: 0, guid, sub_queue_id: 0 }),
    );
    add(
        "REJECT".into(),
        false,
        true,
        items!(RejectBuilder, |guid| RejectMessage { queue_id: 0, guid, sub_queue_id: 0 }),
    );
    subjects
}

fn guid(sizes: &Sizes) -> MessageGuid {
    MessageGuid((0x40 << 120 | sizes.index as u128).to_be_bytes())
}

fn properties(sizes: &mut Sizes) -> Vec<(String, String)> {
    // Names with the same start and end are the worst case for the search for repeated ones.
    let property = |sizes: &mut Sizes| {
        let name = sizes.member("name", |sizes| sizes.text("the_same_start") + "the_same_end");
        (name, sizes.member("value", |sizes| sizes.text("a")))
    };
    sizes.member("properties", |sizes| sizes.list(property))
}

fn push_with_subscriptions(sizes: &mut Sizes) -> Vec<u8> {
    let info = |sizes: &mut Sizes| SubQueueInfo { id: sizes.index as u32 + 1, ..SubQueueInfo::DEFAULT };
    let infos = sizes.member("subscriptions", |sizes| sizes.list(info));
    let options = [MessageOption::SubQueueInfos(SubQueueInfos::Items(&infos))];
    let payload = sizes.member("payload", |sizes| sizes.text("a")).into_bytes();
    let mut event = PushBuilder::new(Vec::new());
    event.push(&NewPush { options: &options, payload: &payload, ..NewPush::default() }).unwrap();
    event.into_buffer()
}

fn selections(message: &Shape) -> &'static [Member] {
    let Shape::Sequence { members: [.., Member { shape: Shape::Choice { selections, .. }, .. }], .. } =
        message
    else {
        panic!("a message ends with a choice")
    };
    selections
}

/// Returns a member in JSON.
fn member(member: &Member, message: &str, sizes: &mut Sizes) -> String {
    let name = member.name();
    format!(r#""{name}":{}"#, sizes.member(name, |sizes| value(member.shape, name, message, sizes)))
}

/// Returns a value that the session accepts, as long as it is short.
fn value(shape: &Shape, name: &str, message: &str, sizes: &mut Sizes) -> String {
    match shape {
        Shape::Integer { .. } => match name {
            // Queue 0 is open.
            "qId" if message == "openQueue" => sizes.index + 1,
            "qId" | "subId" => 0,
            "sId" => sizes.index + 1,
            "flags" => 6,
            "adminCount" => 0,
            _ => 1,
        }
        .to_string(),
        Shape::Bool => "true".into(),
        Shape::Text if name == "uri" => format!("{:?}", sizes.text("bmq://d/q")),
        Shape::Text if name == "appId" => format!("{:?}", sizes.text("__default")),
        Shape::Text => format!("{:?}", sizes.text("a")),
        Shape::Binary | Shape::Secret => format!("{:?}", sizes.text("a").repeat(4)),
        Shape::Enumeration { values, .. } if name == "clientType" => format!("{:?}", values[1].0),
        Shape::Enumeration { values, .. } => format!("{:?}", values[0].0),
        Shape::Optional(of) => value(of, name, message, sizes),
        Shape::Array(of) => format!("[{}]", sizes.list(|sizes| value(of, name, message, sizes)).join(",")),
        Shape::Sequence { members, .. } => {
            let members: Vec<_> = members.iter().map(|each| member(each, message, sizes)).collect();
            format!("{{{}}}", members.join(","))
        }
        Shape::Choice { .. } => panic!("only cluster messages have further choices"),
    }
}

type Sessions = ((client::Input, client::Output), (broker::Input, broker::Output));

/// Returns both sides, with an open queue if they are to be ready.
fn sessions(is_ready: bool) -> Sessions {
    let mut client = client::connect(client::Settings::new([1; 6]), NOW);
    let mut broker = broker::accept(broker::Settings::new([2; 6]), NOW);
    if is_ready {
        let flags = QueueFlags::READ | QueueFlags::WRITE;
        let queue = client.1.open("bmq://d/q", flags, &[Subscription::default()]).unwrap();
        for _ in 0..3 {
            feed(&mut broker, &client.1.transmit(), answer);
            feed(&mut client, &broker.1.transmit(), |_, _| ());
        }
        assert_eq!((queue.queue_id, broker.1.queue_flags(queue)), (0, flags));
        // Without optimisation, zeroing a new buffer costs more than the messages in it, and only a long case
        // would pay for that. An ignored event grows the buffers first.
        let mut ignored = vec![0; 0x6000];
        ignored[..6].copy_from_slice(&[0, 0, 0x60, 0, 0x4C, 2]);
        feed(&mut broker, &ignored, answer);
        feed(&mut client, &ignored, |_, _| ());
    }
    (client, broker)
}

fn answer(event: BrokerEvent<'_>, output: &mut broker::Output) {
    match event {
        BrokerEvent::Connect(request, _)
        | BrokerEvent::Authenticate(request, _)
        | BrokerEvent::Open(request, _)
        | BrokerEvent::Configure(request, _) => output.accept(request),
        BrokerEvent::Put(put, message) => {
            std::hint::black_box(
                message.app().map(|app| app.properties().map(|all| all.iter().count())).ok(),
            );
            output.ack(put, AckStatus::SUCCESS);
        }
        _ => {}
    }
}

fn broker(is_ready: bool) -> Receiver {
    let (_, mut session) = sessions(is_ready);
    Box::new(move |bytes| feed(&mut session, bytes, answer))
}

fn client(is_ready: bool) -> Receiver {
    let (mut session, _) = sessions(is_ready);
    Box::new(move |bytes| {
        feed(&mut session, bytes, |event, output| {
            if let ClientEvent::Delivered(unconfirmed, _) = event {
                output.confirm(unconfirmed);
            }
        })
    })
}
