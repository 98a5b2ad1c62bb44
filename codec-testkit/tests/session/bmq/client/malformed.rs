//! PUSH events with a malformed message among others.

use bmq_codec::MessageGuid;
use bmq_codec::session::client::ClientEvent;

use super::rig::Rig;

/// Returns what a client makes of three messages in one event, after a change to the second one.
fn events(change: impl FnOnce(&mut [u8])) -> String {
    let (mut rig, _) = Rig::with("bmq://d/q");
    let mut messages = [1, 2, 3].map(|number| {
        rig.peer.push(0, MessageGuid([number; 16]), 0);
        rig.peer.connection.wire.drain(..).skip(8).collect::<Vec<_>>()
    });
    change(&mut messages[1]);
    let messages = messages.concat();
    let len = u32::try_from(8 + messages.len()).unwrap();
    let event = [&len.to_be_bytes()[..], &[0x44, 2, 0, 0], &messages].concat();
    codec_testkit::receive!(rig.input, rig.output, event, rig.now);
    let mut events = Vec::new();
    while let Some(event) = rig.input.next(&mut rig.output).transpose() {
        events.push(match event {
            Ok(ClientEvent::Delivered(_, message)) => message.guid().0[0].to_string(),
            Err(error) if !error.is_fatal() => "error".into(),
            other => panic!("{other:?}"),
        });
    }
    events.join(" ")
}

#[test]
fn the_event_continues_after_a_malformed_message_with_valid_lengths() {
    assert_eq!(events(|_| {}), "1 2 3");
    assert_eq!(events(|message| *message.last_mut().unwrap() = 9), "1 error 3");
    // An unknown compression, and an option without a length.
    assert_eq!(events(|message| message[7] |= 0x40), "1 error 3");
    assert_eq!(events(|message| message[35] = 0), "1 error 3");
}

#[test]
fn a_wrong_length_ends_the_event() {
    assert_eq!(events(|message| message[3] = 100), "1 error");
    assert_eq!(events(|message| message[7] = 1), "1 error");
}
