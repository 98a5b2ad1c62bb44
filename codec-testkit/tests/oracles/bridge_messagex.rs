//! Compares the MessageX mappings of the bridge with our session, and with recordings of the real broker and its clients.

use bridge_codec::{Envelope, Identity, MxSender, Timestamp, envelope_to_mx, mx_to_envelope};
use codec_testkit::fixtures::{bins, outside, read};
use mx_codec::json::Object;
use mx_codec::payload::Publish;
use mx_codec::session::client::{Settings, connect};
use mx_codec::{LIMITS, Message, Split, split_frame};
use proptest::prelude::*;
use std::path::PathBuf;
use std::time::Duration;

const NOW: Timestamp = Timestamp::from_millis(0);

/// Returns integers around 2^53 and far beyond it. A float keeps many of those that end in zeros.
fn integer() -> impl Strategy<Value = String> {
    prop_oneof![Just("1541815603606036481".into()), "-?900719925474099[0-9]", "-?[1-9][0-9]{0,18}0{0,5}"]
}

proptest! {
    #[test]
    fn the_session_takes_what_the_sender_returns_and_integers_keep_their_digits(
        number in integer(), header in integer(), depth in prop_oneof![0..3_usize, 998..1002_usize],
    ) {
        let body = format!("{}{number}{}", "[".repeat(depth), "]".repeat(depth));
        let delivered = format!(r#"{{"body":{body},"headers":{{"n":{header},"list":[{{"n":{header}}}]}}}}"#);
        let envelope = mx_to_envelope(Object::new(&delivered).unwrap(), NOW, || Identity::new("i").unwrap()).value;
        let sent = envelope_to_mx(&envelope, &MxSender { exchange: "x".into(), ..MxSender::default() }).unwrap();
        let publish: Publish<'_> = sent.value.as_object().unwrap().deserialize().unwrap();
        let (_, mut session) = connect(Settings::default(), Duration::ZERO);
        prop_assert_eq!(session.send(&publish).err(), None);

        // Below 10^21, Rust writes the same digits as the broker.
        let is_kept = number.parse().is_ok_and(|float: f64| float.abs() < 1e21 && float.to_string() == number);
        let is_text = !is_kept || depth > 1000;
        prop_assert_eq!(publish.message.as_str(), if is_text { format!("\"{body}\"") } else { body });
        prop_assert_eq!(sent.report.lost().iter().any(|lost| lost.name == "mx.body-type"), is_text);
        prop_assert!(["n", "list"].iter().all(|name| publish.headers.get(name).unwrap().as_str().contains(&header)));
    }
}

/// Calls `use_it` with each message of the recorded streams that end in `ending`.
fn each_message(ending: &str, mut use_it: impl FnMut(&Message<'_>)) {
    let folder = outside("mx/real");
    // The frames in subfolders are not recorded. They were written to test parsers.
    let is_session =
        |path: &&PathBuf| path.parent() == Some(&folder) && path.to_string_lossy().ends_with(ending);
    for path in bins(&folder).iter().filter(is_session) {
        let stream = read(path);
        let mut rest = &stream[..];
        // Some of the streams end with deliberate errors.
        while let Ok(Split::Frame { frame, rest: next }) = split_frame(rest, &LIMITS) {
            if let Ok(envelope) = frame.decode(&LIMITS) {
                use_it(envelope.message());
            }
            rest = next;
        }
    }
}

#[test]
#[ignore = "needs outside data: cargo xtask test --only recordings"]
fn outside_every_delivery_keeps_its_body_and_its_identity() {
    let mut deliveries = 0;
    each_message(".b2c.bin", |message| {
        let Message::Event(event) = message else { return };
        assert_eq!(event.event, *"MESSAGE_DELIVERED");
        let payload = event.payload.and_then(|payload| payload.as_object()).expect("an object");
        let got = mx_to_envelope(payload, NOW, || unreachable!("every delivery has an identity"));
        let text = |member| payload.get(member).unwrap().as_text().map(|text| text.to_cow().into_owned());
        let body = text("body").unwrap_or_else(|| payload.get("body").unwrap().as_str().to_owned());
        assert_eq!(&*got.value.payload, body.as_bytes());
        assert_eq!(Some(got.value.id().as_str()), text("messageId").as_deref());
        assert_eq!(Some(got.value.created_at), Timestamp::from_rfc3339(&text("createdAt").unwrap()));
        let is_changed = payload.get("body").unwrap().as_text().is_some_and(|text| text.has_lone_surrogate());
        assert_eq!(got.report.to_string(), if is_changed { r#""body": characters"# } else { "" });
        deliveries += 1;
    });
    assert!(deliveries > 10, "{deliveries} deliveries");
}

#[test]
#[ignore = "needs outside data: cargo xtask test --only recordings"]
fn outside_published_messages_have_the_same_members_as_those_of_official_clients() {
    let envelope = Envelope::new(Identity::new("i").unwrap(), "p", NOW);
    let sender = MxSender { exchange: "x".into(), ..MxSender::default() };
    let sent = envelope_to_mx(&envelope, &sender).unwrap().value;
    let names =
        |payload: Object<'_>| payload.members().map(|member| member.name.to_string()).collect::<Vec<_>>();
    let own = names(sent.as_raw().as_object().unwrap());
    let mut published = 0;
    each_message("js-bodies.c2b.bin", |message| {
        let Message::Command(command) = message else { return };
        // One message was published without `message`, which the broker refused.
        if command.command == *"PUBLISH" && command.payload.get("message").is_some() {
            assert_eq!(own, names(command.payload));
            published += 1;
        }
    });
    assert!(published > 10, "{published} messages");
}
