//! Each codec's `fuzz_handler`, and the share of its messages that reach the handler. `--nocapture` prints the counts.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Debug;

use arbitrary::Unstructured;
use bmq_codec::generate::{AnyEvent, FuzzError};
use bmq_codec::schema::{QueueFlags, StatusCategory};
use bmq_codec::session::{Credentials, Subscription, broker as bmq};
use bmq_codec::{AckStatus, MessageGuid};
use fila_codec::generate::AnyMessage;
use fila_codec::message::{ConsumeOk, DeliveredMessage};
use fila_codec::session::server as fila;
use fila_codec::{ErrorCode, Layout, Uuid};
use mx_codec::generate::Draft;
use mx_codec::names;
use mx_codec::payload::{self, AuthOk, MessageDelivered};
use mx_codec::session::broker as mx;
use proptest::collection::vec;
use proptest::prelude::any;
use proptest::strategy::{Strategy, ValueTree};
use proptest::test_runner::TestRunner;

const URI: &str = "bmq://bmq.test.mem.priority/jobs";

/// The first bytes that choose Fila's layouts.
const DEPLOYED: u8 = 0;
const SPECIFIED: u8 = 1;

type Result = std::result::Result<(), FuzzError>;

fn fuzz_bmq(data: &[u8], handle: impl FnMut(bmq::BrokerEvent<'_>, &mut bmq::Output)) -> Result {
    bmq_codec::generate::fuzz_handler(data, bmq::Settings::new([2; 6]), None, URI, handle)
}

fn fuzz_fila(
    layout: u8,
    data: &[u8],
    handle: impl FnMut(fila::ServerEvent<'_>, &mut fila::Output),
) -> Result {
    let data = [&[layout], data].concat();
    fila_codec::generate::fuzz_handler(&data, fila::Settings::default(), Some("key"), "jobs", handle)
}

fn mx_settings() -> mx::Settings {
    mx::Settings { connection_id: "1".into(), login_timeout: None }
}

fn fuzz_mx(data: &[u8], handle: impl FnMut(mx::BrokerEvent<'_>, &mut mx::Output)) -> Result {
    mx_codec::generate::fuzz_handler(data, mx_settings(), ("ada", "secret"), "jobs", handle)
}

/// The number of events of each kind.
type Counts = BTreeMap<String, usize>;

fn count(event: &impl Debug, counts: &mut Counts) {
    let text = format!("{event:?}");
    *counts.entry(text.split('(').next().unwrap().into()).or_default() += 1;
}

/// Fuzzes a handler with the guide's inputs. `messages` draws a request as `fuzz_handler` does, and returns its number of messages.
///
/// Returns the kinds of events that have come from generated messages.
fn assert_half_arrive(
    protocol: &str,
    messages: impl Fn(&mut Unstructured<'_>) -> usize,
    run: impl Fn(&[u8], &mut Counts) -> Result,
) -> Vec<String> {
    let mut login = Counts::new();
    run(&[], &mut login).unwrap();
    let mut runner = TestRunner::default();
    let mut counts = Counts::new();
    let mut generated = 0;
    for _ in 0..256 {
        let data = vec(any::<u8>(), 0..4096).new_tree(&mut runner).unwrap().current();
        let mut source = Unstructured::new(&data);
        while !source.is_empty() {
            generated += messages(&mut source);
        }
        run(&data, &mut counts).unwrap();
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
fn half_of_the_blazingmq_messages_reach_the_handler() {
    use bmq::BrokerEvent::*;
    let messages = |source: &mut Unstructured<'_>| match AnyEvent::request(URI, source).unwrap() {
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
        })
    });
    assert_eq!(kinds, ["Close", "Configure", "Confirm", "Disconnect", "Open", "Put"]);
}

#[test]
fn half_of_the_fila_messages_reach_the_handler_in_each_layout() {
    use fila::ServerEvent::*;
    for (first, layout) in [(SPECIFIED, Layout::SPECIFIED), (DEPLOYED, Layout::DEPLOYED)] {
        let messages = |source: &mut Unstructured<'_>| {
            AnyMessage::request_in(layout, "jobs", source).map(|_| 1).unwrap()
        };
        let kinds = assert_half_arrive(&format!("fila, {layout}"), messages, |data, counts| {
            fuzz_fila(first, data, |event, session| {
                count(&event, counts);
                match event {
                    Connect(request, _) => session.welcome(request),
                    Consume(request, _) => session.accept(request, &ConsumeOk::default()),
                    other => other.refuse(session, ErrorCode::InternalError, ""),
                }
            })
        });
        for kind in ["Enqueue", "Consume", "Cancel", "Ack", "Nack", "CreateQueue", "Disconnect"] {
            assert!(kinds.contains(&kind.into()), "{kind} is not in {kinds:?}");
        }
        assert_eq!(kinds.contains(&"Credit".into()), layout == Layout::SPECIFIED);
    }
}

#[test]
fn half_of_the_messagex_messages_reach_the_handler() {
    let messages = |source: &mut Unstructured<'_>| Draft::request("jobs", source).map(|_| 1).unwrap();
    let kinds = assert_half_arrive("mx", messages, |data, counts| {
        fuzz_mx(data, |event, session| {
            count(&event, counts);
            match event {
                mx::BrokerEvent::Auth(command, _) => session.accept(command, &AuthOk::default()),
                other => other.refuse(session, names::ERR_INTERNAL, ""),
            }
        })
    });
    // All commands but `CONNECT`, `AUTH` and `HEARTBEAT`.
    assert_eq!(kinds.len(), names::COMMANDS.len() - 3, "{kinds:?}");
}

/// The recipe of release 0.3.0 sends it after the handshake of our client.
#[test]
fn a_plain_fila_request_keeps_the_specified_layout() {
    for byte in 0..=255 {
        assert_eq!(
            AnyMessage::request("jobs", &mut Unstructured::new(&[byte; 99])).unwrap().layout,
            Layout::SPECIFIED
        );
    }
}

#[test]
fn the_handler_gets_the_login() {
    let mut logins = Vec::new();
    let credentials = Credentials { mechanism: "BASIC".into(), data: b"ada:secret".into() };
    _ = bmq_codec::generate::fuzz_handler(
        &[],
        bmq::Settings::new([2; 6]),
        Some(credentials),
        URI,
        |event, _| {
            let bmq::BrokerEvent::Authenticate(_, credentials) = event else { panic!("{event:?}") };
            logins.push(String::from_utf8(credentials.data).unwrap());
        },
    );
    for layout in [DEPLOYED, SPECIFIED] {
        _ = fuzz_fila(layout, &[], |event, _| {
            let fila::ServerEvent::Connect(_, hello) = event else { panic!("{event:?}") };
            logins.push(hello.api_key.unwrap().0.to_string());
        });
    }
    _ = fuzz_mx(&[], |event, _| {
        let mx::BrokerEvent::Auth(_, auth) = event else { panic!("{event:?}") };
        logins.push(auth.username.to_cow().into());
    });
    assert_eq!(logins, ["ada:secret", "key", "key", "ada"]);
}

#[test]
fn a_refused_or_unanswered_login_is_an_error() {
    let results = [
        fuzz_fila(DEPLOYED, &[], |event, session| event.refuse(session, ErrorCode::Unauthorized, "")),
        fuzz_fila(SPECIFIED, &[], |event, session| event.refuse(session, ErrorCode::Unauthorized, "")),
        fuzz_mx(&[], |event, session| event.refuse(session, names::ERR_AUTH_FAILED, "")),
        fuzz_bmq(&[], |event, session| {
            if let bmq::BrokerEvent::Connect(request, _) = event {
                session.refuse(request, StatusCategory::E_REFUSED, "");
            }
        }),
        fuzz_fila(DEPLOYED, &[], |_, _| ()),
        fuzz_fila(SPECIFIED, &[], |_, _| ()),
        fuzz_mx(&[], |_, _| ()),
        fuzz_bmq(&[], |_, _| ()),
    ];
    assert_eq!(results, [Err(FuzzError::LoginNotAccepted); 8]);
}

#[test]
fn a_refused_writer_or_an_unanswered_reader_is_an_error() {
    use bmq::BrokerEvent::*;
    for category in [StatusCategory::E_REFUSED, StatusCategory::E_NOT_READY] {
        for accepts_open in [false, true] {
            let result = fuzz_bmq(&[], |event, session| match event {
                Connect(request, _) => session.accept(request),
                Open(request, _) if accepts_open => session.accept(request),
                Open(request, _) => session.refuse(request, category, ""),
                _ => {}
            });
            assert_eq!(result, Err(FuzzError::QueueNotAccepted));
        }
    }
}

fn random_bytes(seed: u64) -> Vec<u8> {
    let mut random = fastrand::Rng::with_seed(seed);
    (0..4096).map(|_| random.u8(..)).collect()
}

#[test]
fn a_server_that_refuses_readers_gets_messages() {
    use bmq::BrokerEvent::*;
    let mut puts = 0;
    for seed in 0..10 {
        let result = fuzz_bmq(&random_bytes(seed), |event, session| match event {
            Open(request, open) if open.flags.contains(QueueFlags::READ) => {
                session.refuse(request, StatusCategory::E_REFUSED, "")
            }
            Connect(request, _) | Open(request, _) => session.accept(request),
            Put(..) => puts += 1,
            _ => {}
        });
        assert_eq!(result, Ok(()));
    }
    assert!(puts >= 10, "{puts}");
}

#[test]
fn a_server_without_priorities_and_expressions_gets_other_windows() {
    use bmq::BrokerEvent::*;
    let is_plain = |one: &Subscription| one.priority == 0 && one.expression.is_empty();
    let mut windows = 0;
    for seed in 0..256 {
        let result = fuzz_bmq(&random_bytes(seed), |event, session| match event {
            Connect(request, _) | Open(request, _) => session.accept(request),
            Configure(request, configure) => {
                let one = &configure.subscriptions[..];
                windows += usize::from(
                    matches!(one, [one] if is_plain(one) && one.max_unconfirmed_messages != 1000),
                );
                session.accept(request);
            }
            _ => {}
        });
        assert_eq!(result, Ok(()));
    }
    assert!(windows >= 10, "{windows}");
}

/// A server's random ids, and how often requests have named them.
struct Ids {
    random: fastrand::Rng,
    sent: BTreeSet<String>,
    /// The id of each request after the first id was sent.
    named: Vec<String>,
}

impl Ids {
    fn new_id(&mut self) -> Uuid {
        Uuid::from_u128(self.random.u128(..))
    }

    fn name(&mut self, id: impl ToString) {
        if !self.sent.is_empty() {
            self.named.push(id.to_string());
        }
    }
}

/// Checks that most requests name an id that the server has sent, that some do not, and that an input repeats them.
fn assert_most_ids_are_known(kind: &str, run: impl Fn(&[u8], &mut Ids) -> Result) {
    let mut known = 0;
    let mut all = 0;
    for seed in 0..100 {
        let [ids, again] = [(); 2].map(|()| {
            let mut ids =
                Ids { random: fastrand::Rng::with_seed(!seed), sent: BTreeSet::new(), named: Vec::new() };
            run(&random_bytes(seed), &mut ids).unwrap();
            ids
        });
        assert_eq!(ids.named, again.named);
        known += ids.named.iter().filter(|id| ids.sent.contains(*id)).count();
        all += ids.named.len();
    }
    println!("{kind}: {known} of {all} ids are known");
    assert!(all >= 100 && 2 * known > all && 10 * known < 9 * all, "{kind}: {known} of {all}");
}

#[test]
fn most_blazingmq_confirmations_are_for_deliveries() {
    use bmq::BrokerEvent::*;
    assert_most_ids_are_known("bmq", |data, ids| {
        let mut consumer = None;
        fuzz_bmq(data, |event, session| match event {
            Connect(request, _) | Open(request, _) => session.accept(request),
            Configure(request, configure) => {
                consumer = configure.subscriptions.first().map(|first| (configure.handle, first.id));
                session.accept(request);
            }
            Put(put, message) => {
                session.ack(put, AckStatus::SUCCESS);
                let Some((handle, subscription)) = consumer else { return };
                let guid = MessageGuid(ids.new_id().into_bytes());
                let to = bmq::Delivery { handle, subscription, guid, is_redelivery: false };
                if session.deliver(&to, &message).is_ok_and(|is_sent| is_sent) {
                    ids.sent.insert(format!("{handle:?} {guid}"));
                }
            }
            Confirm(handle, guid) => ids.name(format!("{handle:?} {guid}")),
            _ => {}
        })
    });
}

#[test]
fn most_fila_settlements_are_for_deliveries_in_each_layout() {
    use fila::ServerEvent::*;
    for layout in [SPECIFIED, DEPLOYED] {
        assert_most_ids_are_known(&format!("fila, first byte {layout}"), |data, ids| {
            fuzz_fila(layout, data, |event, session| {
                match &event {
                    Ack(_, ack) => ack.items.iter().for_each(|item| ids.name(item.message_id)),
                    Nack(_, nack) => nack.items.iter().for_each(|item| ids.name(item.message_id)),
                    _ => {}
                }
                match event {
                    Connect(request, _) => session.welcome(request),
                    Consume(request, _) => {
                        let subscription = request.id();
                        session.accept(request, &ConsumeOk::default());
                        let message_id = ids.new_id();
                        let message =
                            DeliveredMessage { message_id, queue: "jobs".into(), ..Default::default() };
                        if session.deliver(subscription, &message).unwrap() {
                            ids.sent.insert(message_id.to_string());
                        }
                    }
                    other => other.refuse(session, ErrorCode::InternalError, ""),
                }
            })
        });
    }
}

#[test]
fn most_messagex_tags_are_those_of_the_broker() {
    use mx::BrokerEvent::*;
    for counts_consumers in [false, true] {
        assert_most_ids_are_known(&format!("mx, consumer tags: {counts_consumers}"), |data, ids| {
            fuzz_mx(data, |event, session| {
                match &event {
                    Ack(_, ack) if !counts_consumers => ids.name(ack.delivery_tag.to_cow()),
                    Nack(_, nack) if !counts_consumers => ids.name(nack.delivery_tag.to_cow()),
                    Cancel(_, cancel) if counts_consumers => ids.name(cancel.consumer_tag.to_cow()),
                    _ => {}
                }
                match event {
                    Auth(command, _) => session.accept(command, &AuthOk::default()),
                    Consume(command, _) => {
                        let [consumer, delivery] = [(); 2].map(|()| ids.new_id().to_string());
                        let consumer_tag = consumer.as_str().into();
                        let delivery_tag = delivery.as_str().into();
                        let result = payload::ConsumeOk {
                            consumer_tag,
                            queue_name: "jobs".into(),
                            prefetch_count: 1,
                            message: "".into(),
                        };
                        session.accept(command, &result);
                        session
                            .deliver(&MessageDelivered { consumer_tag, delivery_tag, ..Default::default() })
                            .unwrap();
                        ids.sent.insert(if counts_consumers { consumer } else { delivery });
                    }
                    other => other.refuse(session, names::ERR_INTERNAL, ""),
                }
            })
        });
    }
}

#[test]
fn an_invalid_queue_is_an_error() {
    let long = "q".repeat(65_536);
    let results = [
        bmq_codec::generate::fuzz_handler(&[], bmq::Settings::new([2; 6]), None, "jobs", |_, _| ()),
        bmq_codec::generate::fuzz_handler(
            &[],
            bmq::Settings::new([2; 6]),
            None,
            &format!("{URI}?id=a"),
            |_, _| (),
        ),
        mx_codec::generate::fuzz_handler(&[], mx_settings(), ("ada", "secret"), " ", |_, _| ()),
        fila_codec::generate::fuzz_handler(
            &[0; 9],
            fila::Settings::default(),
            None,
            &long,
            |event, session| {
                if let fila::ServerEvent::Connect(request, _) = event {
                    session.welcome(request);
                }
            },
        ),
    ];
    assert_eq!(results, [Err(FuzzError::InvalidQueue); 4]);
}

#[test]
fn debug_shows_a_generated_request() {
    let mut random = fastrand::Rng::with_seed(1);
    let data: Vec<u8> = (0..20_000).map(|_| random.u8(..)).collect();
    let shown = |draw: fn(&mut Unstructured<'_>) -> String| {
        let mut source = Unstructured::new(&data);
        (0..50).map(|_| draw(&mut source)).collect::<String>()
    };
    let text = shown(|source| format!("{:?}", AnyEvent::request(URI, source).unwrap()));
    assert!(text.contains("OpenQueue") && text.contains("jobs-2") && text.contains("payload: b\""), "{text}");
    for text in [
        shown(|source| format!("{:?}", AnyMessage::request("jobs", source).unwrap())),
        shown(|source| format!("{:?}", AnyMessage::request_in(Layout::DEPLOYED, "jobs", source).unwrap())),
    ] {
        assert!(text.contains(r#"AckItem { queue: "jobs""#) && text.contains(r"\x00\x04jobs"), "{text}");
        assert!(text.contains("00000000-0000-0000-0000-00000000000"), "{text}");
    }
    let text = shown(|source| format!("{:?}", Draft::request("jobs", source).unwrap()));
    assert!(text.contains(r#""queueName":"jobs""#), "{text}");
}
