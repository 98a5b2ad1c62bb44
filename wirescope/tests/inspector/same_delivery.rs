//! Conditions on a consumer and on an outcome apply to the same delivery.

use crate::blind_spots::put;
use crate::messages::{capture, rows};
use crate::partial::{all_on, push};
use crate::program::run;
use crate::views::{bmq_client, event};
use codec_testkit::fixtures::read_testdata;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use wirescope::messages::Ledger;
use wirescope::{Options, Session};

/// Connection 1 sends three messages. On connection 0, `foo` confirms them and `bar` does not.
const TWO_APPS: &str = "bmq/broker/two-apps.pcap";

#[track_caller]
fn count(args: &[&str], input: &[u8]) -> usize {
    let done = run(&[&["messages", "--json", "-"], args].concat(), input);
    assert_eq!(done.status, 0, "{args:?}: {}", done.err);
    done.lines().len()
}

/// Checks the number of messages that each filter selects, in the program and in the library.
#[track_caller]
fn check(input: &[u8], cases: &[(&str, usize)]) {
    let mut session = Session::new(&Options::default());
    let mut ledger = Ledger::new();
    session.record(input, &mut ledger, &mut drop);
    session.finish_record(&mut ledger, &mut drop);
    let messages = ledger.take_messages();
    for (text, expected) in cases {
        let filter = text.parse().unwrap();
        let in_library = messages.iter().filter(|message| ledger.matches(message, &filter)).count();
        assert_eq!([count(&["--where", text], input), in_library], [*expected; 2], "{text}");
    }
}

/// Returns a message from connection 0. `foo` rejects it on connection 1 and confirms it on 2. `bar` leaves it unconfirmed on 3.
fn three_consumers() -> Vec<u8> {
    let mut frames = bmq_client("bmq://d/q", "", 0);
    for (conn, app) in [(1, "foo"), (2, "foo"), (3, "bar")] {
        frames.extend(all_on(conn, bmq_client(&format!("bmq://d/q?id={app}"), app, 1)));
    }
    frames.extend(put(1));
    for (conn, settlement) in [(1, "REJECT"), (2, "CONFIRM")] {
        frames.extend(all_on(conn, vec![push(1), event(settlement, 1, json!({"subQueueId": 1}))]));
    }
    frames.extend(all_on(3, vec![push(1)]));
    capture(&frames)
}

#[test]
fn a_consumer_is_not_blamed_for_the_outcome_of_another() {
    check(
        &read_testdata(TWO_APPS),
        &[
            ("app = foo and outcome = unconfirmed", 0),
            ("app = bar and outcome = unconfirmed", 3),
            ("outcome != confirmed and size > 0 and app = foo", 0),
            ("deliveries.app = foo and deliveries[].outcome = unconfirmed", 0),
            ("(app = foo and queue = two) and (size > 0 and outcome = unconfirmed)", 0),
            ("not (app = foo and outcome = unconfirmed)", 3),
            ("size = 0 or app = foo and outcome = unconfirmed", 0),
        ],
    );
}

#[test]
fn an_or_counts_as_one_condition() {
    check(
        &three_consumers(),
        &[
            ("(conn = 1 or conn = 2) and outcome = unconfirmed", 0),
            ("(conn = 1 or app = bar) and outcome = unconfirmed", 1),
            ("conn = 2 and (outcome = rejected or outcome = unconfirmed)", 0),
            ("conn = 1 and (outcome = rejected or outcome = unconfirmed)", 1),
            ("(conn = 0 or conn = 2) and outcome = unconfirmed", 0),
            ("conn = 2 and (outcome = unconfirmed or fate = refused)", 0),
            ("conn = 2 and (outcome = rejected or fate = unconfirmed)", 1),
            ("(conn = 1 and app = foo or conn = 2 and app = foo) and outcome = unconfirmed", 0),
            ("(conn = 1 and app = foo or conn = 3 and app = bar) and outcome = unconfirmed", 1),
        ],
    );
}

#[test]
fn a_connection_and_an_application_name_one_consumer() {
    let mut frames = Vec::new();
    for (conn, app) in [(0, "foo"), (1, "bar")] {
        frames.extend(all_on(conn, [bmq_client("bmq://d/q", app, 1), vec![push(1)]].concat()));
    }
    check(
        &capture(&frames),
        &[
            ("conn = 0 and app = bar and outcome = unconfirmed", 0),
            ("conn = 0 and app = foo and outcome = unconfirmed", 1),
            ("conn = 0 and app = bar", 1),
        ],
    );
}

#[test]
fn a_condition_that_only_the_producer_satisfies_binds_nothing() {
    check(
        &read_testdata(TWO_APPS),
        &[
            ("conn = 1 and outcome = unconfirmed", 3),
            ("conn = 1 and outcome = rejected", 0),
            ("conn = 1 and app = bar and outcome = unconfirmed", 3),
            ("conn = 1 and app = foo and outcome = unconfirmed", 0),
            ("producer.conn = 1 and outcome = unconfirmed", 3),
            ("deliveries.conn = 1 and outcome = unconfirmed", 0),
        ],
    );
}

#[test]
fn the_recipe_for_a_stuck_consumer_leaves_out_what_it_only_produced() {
    // Connection 0 sends two messages, and holds the first. Connection 1 holds the second.
    let mut frames = bmq_client("bmq://d/q", "", 1);
    frames.extend(all_on(1, bmq_client("bmq://d/q", "", 1)));
    frames.extend([put(1), put(2)].concat());
    frames.push(push(1));
    frames.extend(all_on(1, vec![push(2)]));
    check(
        &capture(&frames),
        &[("deliveries.conn = 0 and outcome = unconfirmed", 1), ("conn = 0 and outcome = unconfirmed", 2)],
    );
}

#[test]
fn a_repeated_member_asks_for_several_deliveries() {
    check(
        &three_consumers(),
        &[
            ("app = foo and app = bar", 1),
            ("outcome = rejected and outcome = confirmed", 1),
            ("app = foo and outcome = rejected and outcome = confirmed", 1),
            ("conn = 1 and outcome = rejected and outcome = confirmed", 0),
            ("app = foo and app = bar and outcome != confirmed", 1),
            ("app = foo and app = bar and outcome = unconfirmed", 0),
            ("(app = foo and outcome = confirmed) and (app = bar and outcome = unconfirmed)", 1),
            ("(app = bar and outcome = confirmed) and (app = foo and outcome = unconfirmed)", 0),
        ],
    );
}

#[test]
fn not_an_index_and_a_single_condition_bind_nothing() {
    check(
        &read_testdata(TWO_APPS),
        &[
            ("not outcome = confirmed", 0),
            ("app = bar and not outcome = confirmed", 0),
            ("app = foo and not outcome = rejected", 3),
            ("app = foo and deliveries[1].outcome = unconfirmed", 3),
            ("deliveries[0].app = foo and outcome = unconfirmed", 3),
            ("app = foo and fate = unconfirmed", 3),
            ("app = foo", 3),
            ("outcome = unconfirmed and latency exists", 3),
        ],
    );
}

#[test]
fn options_count_as_joined_by_and() {
    let input = three_consumers();
    for (args, expected) in [
        (&["--conn=2"][..], 0),
        (&["--conn=3"], 1),
        (&["--conn=1,2"], 0),
        (&["--conn=2,3"], 1),
        (&["--conn=0"], 1),
        (&["--queue=q?id=foo"], 0),
        (&["--queue=q?id=bar"], 1),
        (&["--queue=q?id=foo", "--queue=q"], 1),
        (&["--queue=q", "--conn=2"], 0),
        (&["--where=app = foo"], 0),
        (&["--where=app = bar"], 1),
    ] {
        assert_eq!(count(&[args, &["--where=outcome = unconfirmed"]].concat(), &input), expected, "{args:?}");
    }
    assert_eq!(count(&["--conn=2", "--queue=q?id=bar", "--where=fate = unconfirmed"], &input), 1);
}

#[test]
fn deep_nesting_takes_no_exponential_time() {
    let nested = |inner: String| format!("conn = 0 and outcome = confirmed and (app = foo or not ({inner}))");
    let filter = (0..20).fold("app = bar".to_owned(), |inner, _| nested(inner));
    check(&read_testdata(TWO_APPS), &[(&filter, 3)]);
}

#[test]
fn each_consumer_of_a_recorded_cluster_gets_its_own_unconfirmed_messages() {
    const RUN: &str = "truth/runs/cluster.pcap.gz";
    let all = rows(&[RUN], b"");
    let deliveries = |row: &Value| row["deliveries"].as_array().unwrap().clone();
    for member in ["conn", "address", "app"] {
        let values: BTreeSet<_> =
            all.iter().flat_map(deliveries).filter_map(|one| Some(one.get(member)?.to_string())).collect();
        assert!(values.len() > 1, "{member}");
        for text in values {
            let value: Value = text.parse().unwrap();
            let is_own = |one: &Value| one[member] == value && one["outcome"] == "unconfirmed";
            let expected = all.iter().filter(|row| deliveries(row).iter().any(is_own));
            let filter = format!("{member} = {text} and outcome = unconfirmed");
            assert!(rows(&["--where", &filter, RUN], b"").iter().eq(expected), "{filter}");
        }
    }
}
