//! The messages that Fila's and MessageX's generators draw are valid.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use arbitrary::Unstructured;
use fila_codec::generate::AnyMessage;
use fila_codec::{Frame, Layout};
use mx_codec::generate::{Draft, draft};
use mx_codec::payload::*;
use mx_codec::session::broker::{self, BrokerEvent};
use mx_codec::{Envelope, LIMITS, Message, MessageType, names};

/// Calls `check` with random sources of up to 1,000 bytes.
fn with_sources(count: usize, mut check: impl FnMut(&mut Unstructured<'_>)) {
    let mut random = fastrand::Rng::with_seed(1);
    for _ in 0..count {
        let mut source = vec![0; random.usize(..1000)];
        random.fill(&mut source);
        check(&mut Unstructured::new(&source));
    }
}

/// Returns true if the rules of a broker session accept the payload of a command.
fn is_accepted(name: &str, frame: &[u8]) -> bool {
    let mut bytes = Vec::new();
    if name != names::CONNECT {
        Connect { client_name: "c".into() }.encode("1", &mut bytes).unwrap();
    }
    if name != names::CONNECT && name != names::AUTH {
        Auth { username: "u".into(), password: "p".into() }.encode("2", &mut bytes).unwrap();
    }
    bytes.extend(frame);
    let settings = broker::Settings { connection_id: "1".into(), login_timeout: None };
    let (mut input, mut output) = broker::accept(settings, Duration::ZERO);
    codec_testkit::receive!(input, output, bytes, Duration::ZERO);
    while let Some(event) = input.next(&mut output).unwrap() {
        if let BrokerEvent::Auth(command, _) = event {
            output.accept(command, &AuthOk::default());
        }
    }
    let mut answers = Vec::new();
    output.transmit_into(&mut answers);
    // A heartbeat has no rules, and always fails.
    name == names::HEARTBEAT || !String::from_utf8_lossy(&answers).contains(r#""success":false"#)
}

#[test]
fn nine_in_ten_messagex_commands_have_a_valid_payload() {
    let mut results = BTreeMap::<String, Vec<bool>>::new();
    with_sources(5000, |source| {
        let draft = draft(MessageType::Command, source).unwrap();
        let Message::Command(command) = draft.message() else { panic!("{draft:?}") };
        let name = command.command.to_cow();
        results.entry(name.to_string()).or_default().push(is_accepted(&name, &draft.bytes().unwrap()));
    });
    assert_eq!(results.len(), names::COMMANDS.len());
    for (name, results) in &results {
        let valid = results.iter().filter(|is_valid| **is_valid).count();
        println!("{name}: {valid} of {}", results.len());
        assert!(10 * valid >= 9 * results.len(), "{name}: {valid} of {}", results.len());
    }
    assert!(results[names::PUBLISH].contains(&false), "some payloads must test the broker's refusals");
}

#[test]
fn any_messagex_message_decodes_to_its_values() {
    let (mut events, mut deliveries, mut successes, mut failures) = (0, 0, 0, 0);
    with_sources(1000, |source| {
        let draft: Draft = source.arbitrary().unwrap();
        assert_eq!(Envelope::decode(&draft.bytes().unwrap(), &LIMITS).unwrap().message(), &draft.message());
        match draft.message() {
            Message::Event(event) => {
                events += 1;
                deliveries +=
                    usize::from(event.payload.unwrap().deserialize::<MessageDelivered<'_>>().is_ok());
            }
            Message::Response(response) if response.result().is_ok() => successes += 1,
            Message::Response(_) => failures += 1,
            Message::Command(_) => {}
        }
    });
    assert!(events > 100 && 10 * deliveries >= 9 * events, "{deliveries} of {events}");
    assert!(successes > 50 && failures > 50, "{successes} and {failures}");
}

#[test]
fn every_fila_message_is_drawn_and_fits_its_layout() {
    let mut drawn = BTreeSet::new();
    with_sources(3000, |source| {
        let message: AnyMessage = source.arbitrary().unwrap();
        let bytes = message.bytes().unwrap();
        let frame = Frame::decode(&bytes).unwrap();
        assert_eq!((frame.header().request_id, frame.body()), (message.request_id, &message.body[..]));
        assert!(message.layout.fits(frame.header().opcode, frame.body()), "{message:?}");
        drawn.insert((message.layout.name(), frame.header().opcode.0));
    });
    assert_eq!(drawn.len(), Layout::ALL.iter().map(|layout| layout.opcodes().len()).sum::<usize>());
}

#[test]
fn a_queue_that_no_request_can_name_is_an_error() {
    let mut source = Unstructured::new(&[]);
    assert!(AnyMessage::request(&"q".repeat(65_535), &mut source).is_ok());
    assert!(AnyMessage::request(&"q".repeat(65_536), &mut source).is_err());
    assert!(bmq_codec::generate::AnyEvent::request("jobs", &mut source).is_err());
}
