//! The recipe in `docs/guide/6-testing.md`, and the share of its messages that reach the handler. `--nocapture` prints the counts.

use std::collections::BTreeMap;
use std::fmt::Debug;

use bmq_codec::AckStatus;
use fila_codec::ErrorCode;
use fila_codec::message::ConsumeOk;
use mx_codec::names;
use mx_codec::payload::AuthOk;
use proptest::collection::vec;
use proptest::prelude::any;
use proptest::strategy::{Strategy, ValueTree};
use proptest::test_runner::TestRunner;

include!("fuzz.rs");

/// The number of events of each kind.
type Counts = BTreeMap<String, usize>;

fn count(event: &impl Debug, counts: &mut Counts) {
    let text = format!("{event:?}");
    *counts.entry(text.split('(').next().unwrap().into()).or_default() += 1;
}

/// Runs a recipe with the guide's inputs. `messages` draws a request as the recipe does, and returns its number of messages.
///
/// Returns the kinds of events that have come from generated messages.
fn assert_half_arrive(
    protocol: &str,
    messages: impl Fn(&mut Unstructured<'_>) -> usize,
    run: impl Fn(&[u8], &mut Counts),
) -> Vec<String> {
    let mut login = Counts::new();
    run(&[], &mut login);
    let mut runner = TestRunner::default();
    let mut counts = Counts::new();
    let mut generated = 0;
    for _ in 0..256 {
        let data = vec(any::<u8>(), 0..4096).new_tree(&mut runner).unwrap().current();
        let mut source = Unstructured::new(&data);
        while !source.is_empty() {
            generated += messages(&mut source);
        }
        run(&data, &mut counts);
        for (kind, count) in &login {
            *counts.get_mut(kind).unwrap() -= count;
        }
    }
    counts.retain(|_, count| *count > 0);
    let arrived: usize = counts.values().sum();
    println!("{protocol}: {arrived} of {generated} messages: {counts:?}");
    assert!(generated > 1000 && 2 * arrived >= generated, "{arrived} of {generated}");
    counts.into_keys().collect()
}

#[test]
fn the_guide_shows_this_recipe() {
    let guide = include_str!("../../../../docs/guide/6-testing.md");
    assert!(guide.contains(include_str!("fuzz.rs")), "copy the guide's recipe to fuzz.rs");
}

#[test]
fn half_of_the_blazingmq_messages_reach_the_handler() {
    use bmq::broker::BrokerEvent::*;
    let messages =
        |source: &mut Unstructured<'_>| match AnyEvent::request("bmq://bmq.test.mem.priority/jobs", source)
            .unwrap()
        {
            AnyEvent::Put(_, messages) => messages.len(),
            AnyEvent::Confirm(messages) => messages.len(),
            _ => 1,
        };
    let kinds = assert_half_arrive("bmq", messages, |data, counts| {
        fuzz_bmq(data, |event, session| {
            count(&event, counts);
            match event {
                Connect(request, _) | Open(request, _) | Configure(request, _) => session.accept(request),
                Put(put, _) => session.ack(put, AckStatus::SUCCESS),
                _ => {}
            }
        });
    });
    assert_eq!(kinds, ["Close", "Configure", "Confirm", "Disconnect", "Open", "Put"]);
}

#[test]
fn half_of_the_fila_messages_reach_the_handler() {
    use fila::server::ServerEvent::*;
    let messages = |source: &mut Unstructured<'_>| AnyMessage::request("jobs", source).map(|_| 1).unwrap();
    let kinds = assert_half_arrive("fila", messages, |data, counts| {
        fuzz_fila(data, |event, session| {
            count(&event, counts);
            match event {
                Connect(request, _) => session.welcome(request),
                Consume(request, _) => session.accept(request, &ConsumeOk::default()),
                other => other.refuse(session, ErrorCode::InternalError, ""),
            }
        });
    });
    for kind in ["Enqueue", "Consume", "Credit", "Cancel", "Ack", "Nack", "CreateQueue", "Disconnect"] {
        assert!(kinds.contains(&kind.into()), "{kind} is not in {kinds:?}");
    }
}

#[test]
fn half_of_the_messagex_messages_reach_the_handler() {
    let messages = |source: &mut Unstructured<'_>| Draft::request("jobs", source).map(|_| 1).unwrap();
    let kinds = assert_half_arrive("mx", messages, |data, counts| {
        fuzz_mx(data, |event, session| {
            count(&event, counts);
            match event {
                mx::broker::BrokerEvent::Auth(command, _) => session.accept(command, &AuthOk::default()),
                other => other.refuse(session, names::ERR_INTERNAL, ""),
            }
        });
    });
    // All commands but `CONNECT`, `AUTH` and `HEARTBEAT`.
    assert_eq!(kinds.len(), names::COMMANDS.len() - 3, "{kinds:?}");
}

#[test]
#[should_panic = "the handler must accept the login"]
fn a_refused_fila_login_is_reported() {
    fuzz_fila(&[], |event, session| event.refuse(session, ErrorCode::Unauthorized, ""));
}

#[test]
#[should_panic = "the handler must accept the login"]
fn a_refused_messagex_login_is_reported() {
    fuzz_mx(&[], |event, session| event.refuse(session, names::ERR_AUTH_FAILED, ""));
}

#[test]
#[should_panic = "the handler must accept the login"]
fn a_refused_blazingmq_login_is_reported() {
    fuzz_bmq(&[], |event, session| {
        if let bmq::broker::BrokerEvent::Connect(request, _) = event {
            session.refuse(request, bmq_codec::schema::StatusCategory::E_REFUSED, "");
        }
    });
}

/// Otherwise the fuzzer would run for hours, and reach nothing.
#[test]
fn an_unanswered_login_or_a_refused_queue_is_reported() {
    use bmq::broker::BrokerEvent::*;
    let runs: [fn(); 4] = [
        || fuzz_bmq(&[], |_, _| ()),
        || fuzz_fila(&[], |_, _| ()),
        || fuzz_mx(&[], |_, _| ()),
        || {
            fuzz_bmq(&[], |event, session| match event {
                Connect(request, _) => session.accept(request),
                Open(request, _) => session.refuse(request, bmq_codec::schema::StatusCategory::E_REFUSED, ""),
                _ => {}
            });
        },
    ];
    let messages = runs.map(|run| std::panic::catch_unwind(run).err()?.downcast_ref::<&str>().copied());
    assert_eq!(messages, [Some("the handler must accept the login, and in BlazingMQ the queue"); 4]);
}
