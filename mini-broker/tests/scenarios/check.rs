//! The checks of a server. One that the official broker fails is wrong.

use crate::{Broker, PRIORITY, Queue};

#[test]
fn the_broker_passes_every_check() {
    let queue = Queue::new(PRIORITY);
    let address = match &queue.broker {
        Broker::Mini(broker) => broker.address("bmq").to_string(),
        Broker::At(address) => address.clone(),
    };
    let mut last_line = String::new();
    mini_broker::check::run(address, PRIORITY, |line| last_line = line.to_owned()).unwrap();
    assert!(last_line.ends_with(" passed, 0 failed, 0 skipped"), "{last_line}");
}
