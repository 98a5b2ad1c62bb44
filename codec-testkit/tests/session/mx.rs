//! The simulations of MessageX. Other tests of its sessions are in `mx-codec/tests/behaviour`.

use codec_testkit::simulation::mx::{broker, client};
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
