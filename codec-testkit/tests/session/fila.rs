//! The simulations of Fila. Other tests of its sessions are in `fila-codec/tests/session`.

use codec_testkit::simulation::fila::{client, server};
use proptest::prelude::*;

proptest! {
    #![proptest_config(ProptestConfig::with_cases(1000))]

    #[test]
    fn a_client_keeps_the_laws(bytes in prop::collection::vec(any::<u8>(), 0..800)) {
        client::run(&bytes);
    }

    #[test]
    fn a_server_keeps_the_laws(bytes in prop::collection::vec(any::<u8>(), 0..800)) {
        server::run(&bytes);
    }
}

#[test]
fn both_sides_keep_the_laws_with_inputs_from_fuzzing() {
    crate::replay("session_fila_client", client::run);
    crate::replay("session_fila_server", server::run);
}
