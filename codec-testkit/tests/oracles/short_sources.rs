//! Each public generator gives a valid message, also if its source runs out of bytes.

use arbitrary::Unstructured;
use bmq_codec::generate::{AnyEvent, AnyOption};
use bmq_codec::schema::{
    AuthenticationMessage, ClusterMessage, ControlMessage, ElectorMessage, NegotiationMessage, Part as _,
    Schema as _,
};
use bmq_codec::{Dialect, Event, EventType, Strictness};
use mx_codec::{Encode as _, MessageType};

/// Calls `check` with sources of each length from 0 to 64.
fn with_short_sources(check: impl Fn(&mut Unstructured<'_>)) {
    let mut random = fastrand::Rng::with_seed(1);
    for len in 0..=64 {
        let mut source = vec![0; len];
        check(&mut Unstructured::new(&source));
        source.fill(0xFF);
        check(&mut Unstructured::new(&source));
        for _ in 0..4 {
            random.fill(&mut source);
            check(&mut Unstructured::new(&source));
        }
    }
}

fn assert_valid(event: &AnyEvent) {
    let bytes = event.bytes().unwrap();
    let decoded = Event::decode(&bytes).unwrap();
    let result = match event {
        AnyEvent::Put(Dialect::NodeSdk, _) | AnyEvent::Push(Dialect::NodeSdk, _) => {
            decoded.inspect_with(Strictness::default(), |data| data.split(Dialect::NodeSdk), &mut ())
        }
        _ => decoded.inspect(Strictness::default(), &mut ()),
    };
    assert_eq!(result, Ok(()), "{event:?}");
}

#[test]
fn any_source_gives_a_blazingmq_event() {
    with_short_sources(|source| assert_valid(&source.arbitrary().unwrap()));
}

#[test]
fn any_source_gives_a_blazingmq_event_of_each_type() {
    for &event_type in EventType::ALL {
        with_short_sources(|source| assert_valid(&AnyEvent::of_type(event_type, source).unwrap()));
    }
}

#[test]
fn a_group_id_is_as_short_as_the_rest_of_the_source_but_never_empty() {
    for (rest, expected) in [(&b"abcdef"[..], &b"abcd"[..]), (b"ab", b"ab"), (b"", b"\0")] {
        // A PUT whose only option is a group id of four bytes.
        let source = [&[0; 22][..], &[2, 1, 0, 3], rest].concat();
        let event = AnyEvent::of_type(EventType::PUT, &mut Unstructured::new(&source)).unwrap();
        let AnyEvent::Put(_, messages) = &event else { panic!("{event:?}") };
        assert!(matches!(&messages[0].options[..], [AnyOption::GroupId(id)] if id == expected), "{event:?}");
    }
}

#[test]
fn any_source_gives_a_blazingmq_schema_message() {
    for (event_type, shape) in [
        (EventType::CONTROL, ControlMessage::SHAPE),
        (EventType::CONTROL, NegotiationMessage::SHAPE),
        (EventType::AUTHENTICATION, AuthenticationMessage::SHAPE),
        (EventType::ELECTOR, ElectorMessage::SHAPE),
    ] {
        with_short_sources(|source| assert_valid(&AnyEvent::schema(event_type, shape, &[], source).unwrap()));
    }
    with_short_sources(|source| assert_valid(&AnyEvent::cluster_state(&[], source).unwrap()));
    with_short_sources(|source| {
        let ber = bmq_codec::schema::generate::message(ClusterMessage::SHAPE, &["leaderAdvisory"], source);
        assert_eq!(ClusterMessage::from_ber(&ber.unwrap()).unwrap().name(), "leaderAdvisory");
    });
}

#[test]
fn any_source_gives_a_fila_message_of_each_type() {
    for layout in fila_codec::Layout::ALL {
        for row in layout.opcodes() {
            with_short_sources(|source| {
                let mut body = Vec::new();
                row.shape.generate(source, &mut body).unwrap();
                assert!(layout.fits(row.opcode, &body), "{layout} {}: {body:?}", row.name);
            });
        }
    }
}

#[test]
fn any_source_gives_a_messagex_message_of_each_type() {
    for kind in [MessageType::Command, MessageType::Response, MessageType::Event] {
        with_short_sources(|source| {
            let draft = mx_codec::generate::draft(kind, source).unwrap();
            let mut bytes = Vec::new();
            draft.message().encode(&mut bytes, &mx_codec::LIMITS).unwrap();
            let mut decoder = mx_codec::FrameDecoder::default();
            let mut frames = decoder.frames(&bytes);
            let frame = frames.next().unwrap().unwrap();
            assert_eq!(frame.decode(&mx_codec::LIMITS).unwrap().message(), &draft.message());
        });
    }
}

#[test]
fn any_source_gives_a_request_and_gets_shorter() {
    use fila_codec::generate::AnyMessage;
    let requests: [fn(&mut Unstructured<'_>); 4] = [
        |source| assert_valid(&AnyEvent::request("bmq://domain/queue", source).unwrap()),
        |source| {
            let request = AnyMessage::request("queue", source).unwrap();
            assert!(request.layout.fits(request.opcode, &request.body), "{request:?}");
        },
        |source| {
            let request = AnyMessage::request_in(fila_codec::Layout::DEPLOYED, "queue", source).unwrap();
            assert!(request.layout.fits(request.opcode, &request.body), "{request:?}");
        },
        |source| drop(mx_codec::generate::Draft::request("queue", source).unwrap().bytes().unwrap()),
    ];
    for request in requests {
        with_short_sources(|source| {
            let len = source.len();
            request(source);
            // Otherwise `fuzz_handler` would never end.
            assert!(source.len() < len.max(1));
        });
    }
}
