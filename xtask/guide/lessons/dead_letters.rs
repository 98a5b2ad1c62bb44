//! The dead letters of `retrying`.

use bmq_tokio::NewProperty;
use mini_broker::MiniBroker;

use crate::relay::relay;
use crate::{FAILED, ORDERS, Program, RETRYING, receive, send};

#[test]
fn a_dead_letter_that_fails_again_keeps_its_other_properties() {
    let broker = MiniBroker::start().unwrap();
    let properties = [("error", "old".into()), ("original_guid", "first".into()), ("price", 950.into())];
    send(&broker, ORDERS, &properties.map(|(name, value)| NewProperty::new(name, value)), "-1");
    let worker = Program::start(RETRYING, broker.bmq_address(), &[]);
    // The drain waits for the other attempts, and lets the worker send.
    worker.expect(FAILED);
    assert_eq!(worker.stop(), FAILED.repeat(2) + "stored as a dead letter\n");
    receive(&broker, &format!("{ORDERS}.dead"), |letter| {
        assert_eq!(letter.property("error"), Some("invalid digit found in string".into()));
        assert_eq!(letter.property("original_guid"), Some("first".into()));
        assert_eq!(letter.property("price"), Some(950.into()));
    });
}

#[test]
fn a_stop_without_a_connection_waits_for_no_dead_letter() {
    let broker = MiniBroker::start().unwrap();
    send(&broker, ORDERS, &[], "-1");
    let worker = Program::start(RETRYING, broker.bmq_address(), &[]);
    worker.expect(FAILED);
    broker.start_outage();
    worker.wait_for_log("no connection");
    // A drain would fail at its timeout.
    worker.stop();
    broker.end_outage();
    receive(&broker, ORDERS, |job| assert_eq!(job.payload(), "-1"));
}

#[test]
fn a_dead_letter_lacks_only_the_properties_that_cannot_be_sent() {
    let broker = MiniBroker::start().unwrap();
    let names = ["XXTypeId__".into()].into_iter().chain((1..255).map(|number| format!("p{number}")));
    let names: Vec<String> = names.collect();
    let properties: Vec<_> = names.iter().map(|name| NewProperty::new(name, true.into())).collect();
    let guid = send(&broker, ORDERS, &properties, "-1");
    // Our client cannot send this name, and a PUSH has no checksum.
    let rename = |bytes: &mut Vec<u8>| {
        if let Some(start) = bytes.windows(10).position(|name| name == b"XXTypeId__") {
            bytes[start..start + 2].fill(b'_');
        }
    };
    let worker = Program::start(RETRYING, relay(broker.bmq_address(), |_| {}, rename), &[]);
    worker.expect(&(FAILED.repeat(3) + "stored as a dead letter"));
    worker.wait_for_log(&format!("the dead letter of {guid} lacks the property __TypeId__"));
    worker.wait_for_log(&format!("the dead letter of {guid} lacks the property p254"));
    receive(&broker, &format!("{ORDERS}.dead"), |letter| {
        assert_ne!(letter.guid(), guid);
        assert_eq!(letter.property("original_guid"), Some(guid.to_string().as_str().into()));
        assert!(names[1..254].iter().all(|name| letter.property(name).is_some()));
    });
}
