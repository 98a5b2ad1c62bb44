//! The simulations of Fila. Other tests of its sessions are in `fila-codec/tests/session`.

use codec_testkit::simulation::fila::{client, server};
use fila_codec::Layout;
use fila_codec::message::EnqueueMessage;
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

proptest! {
    #![proptest_config(ProptestConfig { max_shrink_iters: 0, ..ProptestConfig::with_cases(16) })]

    #[test]
    fn a_server_can_deliver_what_it_has_confirmed(
        layout in prop::sample::select(Layout::ALL),
        len in prop_oneof![4 => (16_usize << 20) - 160..(16 << 20) - 40, 1 => (16_usize << 20)..(21 << 20)],
        queue in "[a-z]{0,20}",
        headers in prop::collection::vec("[a-z]{0,5}", 0..3),
        key in prop::option::of("[a-z]{0,20}"),
    ) {
        let payload = vec![1; len];
        let headers: Vec<_> = headers.iter().map(|text| (text.as_str().into(), "value".into())).collect();
        let message = EnqueueMessage {
            queue: queue.as_str().into(),
            headers: headers[..].into(),
            payload: payload[..].into(),
            fairness_key: key.as_deref().map(Into::into),
            ..Default::default()
        };
        // The longest fields above leave room for this payload.
        prop_assert!(server::deliverable::run(layout, message) || len > (16 << 20) - 152);
    }
}

#[test]
fn both_sides_keep_the_laws_with_inputs_from_fuzzing() {
    crate::replay("session_fila_client", client::run);
    crate::replay("session_fila_server", server::run);
}
