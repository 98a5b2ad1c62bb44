//! The simulations of MessageX. Other tests of its sessions are in `mx-codec/tests/behaviour`.

use codec_testkit::simulation::mx::{broker, client, delivery};
use mx_codec::MAX_TEXT;
use mx_codec::session::MAX_PUBLISH;
use proptest::prelude::*;

proptest! {
    #[test]
    fn a_client_keeps_the_laws(bytes in prop::collection::vec(any::<u8>(), 0..3000)) {
        client::run(&bytes);
    }

    #[test]
    fn a_broker_keeps_the_laws(bytes in prop::collection::vec(any::<u8>(), 0..500)) {
        broker::run(&bytes);
    }
}

#[test]
fn both_sides_keep_the_laws_with_inputs_from_fuzzing() {
    crate::replay("session_mx_client", client::run);
    crate::replay("session_mx_broker", broker::run);
}

#[test]
fn a_broker_can_deliver_what_it_has_confirmed() {
    for len in [100, MAX_PUBLISH - 1, MAX_PUBLISH, MAX_PUBLISH + 1, MAX_TEXT - 200, MAX_TEXT - 100] {
        assert_eq!(delivery::run(len, &r"\u0001".repeat(255), 0), len <= MAX_PUBLISH, "{len}");
    }
    assert!(delivery::run(0, r"\ud83d\ude00", 0) && !delivery::run(0, r"\ud83d", 0));
    assert!(delivery::run(0, "", 100_000));
}
