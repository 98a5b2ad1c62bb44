//! The rules of a connection.

use crate::{raw, whole};
use fila_codec::connection::{Phase, Role, Rules, ViolationReason};
use fila_codec::{Capabilities, ErrorCode, Layout, Opcode};

/// Returns the rule that a frame violates.
fn judged(role: Role, phase: Phase, opcode: u8, id: u32, body: &[u8]) -> Option<ViolationReason> {
    let bytes = raw(opcode, 0, id, body);
    let rules = Rules::new(role, phase).with_layout(Layout::SPECIFIED);
    rules.check(&whole(&bytes)).err().map(|violation| violation.reason())
}

#[test]
fn request_ids_depend_on_the_sender() {
    use ViolationReason as V;
    const SERVER_ID: u32 = 0x8000_0001;
    for (role, opcode, id, outcome) in [
        // These can concern the whole connection.
        (Role::Server, 0x05, 0, None),
        (Role::Client, 0x05, 0, None),
        (Role::Client, 0x05, SERVER_ID, None),
        (Role::Client, 0xFE, 0, None),
        (Role::Server, 0x10, 0, Some(V::RequestIdZero)),
        (Role::Client, 0x11, 0, Some(V::RequestIdZero)),
        (Role::Server, 0x10, 0x8000_0000, Some(V::RequestIdOutOfRange)),
        // A client only answers the server's pings.
        (Role::Server, 0x04, SERVER_ID, None),
        (Role::Server, 0x03, SERVER_ID, Some(V::RequestIdWrongSide)),
        (Role::Server, 0x17, SERVER_ID, Some(V::RequestIdWrongSide)),
        (Role::Server, 0x42, SERVER_ID, Some(V::RequestIdWrongSide)),
        (Role::Client, 0x03, SERVER_ID, None),
        (Role::Client, 0x03, 5, Some(V::RequestIdWrongSide)),
        (Role::Client, 0x04, 5, None),
        (Role::Client, 0x14, 5, None),
        (Role::Client, 0x14, SERVER_ID, Some(V::RequestIdWrongSide)),
        // This can be a new request of the server.
        (Role::Client, 0x42, SERVER_ID, Some(V::UnknownOpcode)),
    ] {
        assert_eq!(judged(role, Phase::Ready, opcode, id, &[0; 5]), outcome, "{role:?} {opcode:#x} {id:#x}");
    }
}

#[test]
fn refuses_messages_from_the_wrong_side_and_unknown_opcodes() {
    use ViolationReason as V;
    for (role, opcode, outcome) in [
        (Role::Server, 0x10, None),
        (Role::Server, 0x14, Some(V::WrongDirection)),
        (Role::Server, 0xFE, Some(V::WrongDirection)),
        (Role::Client, 0x14, None),
        (Role::Client, 0x10, Some(V::WrongDirection)),
        (Role::Server, 0x01, Some(V::UnexpectedHandshake)),
        (Role::Client, 0x02, Some(V::UnexpectedHandshake)),
        (Role::Server, 0x00, Some(V::UnknownOpcode)),
        (Role::Server, 0x06, Some(V::UnknownOpcode)),
        (Role::Server, 0x1D, Some(V::UnknownOpcode)),
        (Role::Server, 0xD3, Some(V::UnknownOpcode)),
        (Role::Client, 0xFF, Some(V::UnknownOpcode)),
    ] {
        let judged = judged(role, Phase::Ready, opcode, 5, &[0; 5]);
        assert_eq!(judged, outcome, "{role:?} {opcode:#x}");
        assert!(judged.is_none_or(|reason| !reason.is_fatal()), "one request fails, not the connection");
    }
}

#[test]
fn errors_in_the_handshake_are_fatal() {
    use ViolationReason as V;
    let hello = |version: u8| [0, version, 0, 0, 0, 0, 0];
    let ok = |version: u8, size: u8| [0, version, 0, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0, size, 0, 0, 0, 1];
    let (server, client) = ((Role::Server, Phase::New), (Role::Client, Phase::Handshaking));
    for ((role, phase), opcode, id, body, outcome) in [
        (server, 0x01, 0, &hello(1)[..], None),
        (server, 0x01, 0, &hello(2), None),
        (server, 0x01, 0, &hello(0), Some(V::UnsupportedVersion)),
        (server, 0x01, 3, &hello(1), Some(V::HandshakeRequestId)),
        (server, 0x03, 1, &[], Some(V::HandshakeExpected)),
        (client, 0x02, 0, &ok(1, 0), None),
        (client, 0x02, 0, &ok(1, 7), None),
        (client, 0x02, 0, &ok(0, 0), Some(V::UnsupportedVersion)),
        (client, 0x02, 0, &ok(2, 0), Some(V::UnsupportedVersion)),
        (client, 0x02, 0, &ok(1, 6), Some(V::MaxFrameSizeTooSmall)),
        (client, 0x02, 9, &ok(1, 0), Some(V::HandshakeRequestId)),
        (client, 0x14, 1, &[0; 4], Some(V::HandshakeExpected)),
        // The server refuses the handshake.
        (client, 0xFE, 0, &[0x0A, 0, 0, 0, 0], None),
    ] {
        let judged = judged(role, phase, opcode, id, body);
        assert_eq!(judged, outcome, "{role:?} {opcode:#x} {id} {body:?}");
        assert!(judged.is_none_or(ViolationReason::is_fatal));
    }
}

#[test]
fn an_unexpected_handshake_is_not_fatal() {
    let hello = [0, 1, 0, 0, 0, 0, 0];
    let ok = [0, 1, 0, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 1];
    for (role, phase, opcode, body) in [
        (Role::Server, Phase::Handshaking, 0x01, &hello[..]),
        (Role::Server, Phase::Ready, 0x01, &hello),
        (Role::Client, Phase::New, 0x02, &ok),
        (Role::Client, Phase::Ready, 0x02, &ok),
    ] {
        let judged = judged(role, phase, opcode, 0, body);
        assert_eq!(judged, Some(ViolationReason::UnexpectedHandshake), "{role:?} {phase:?}");
        assert!(!judged.unwrap().is_fatal());
    }
    // A server can refuse a client before the handshake.
    assert_eq!(judged(Role::Client, Phase::New, 0xFE, 0, &[0x0A, 0, 0, 0, 0]), None);
    assert!(judged(Role::Client, Phase::New, 0x14, 1, &[0; 4]).unwrap().is_fatal());
}

#[test]
fn a_capability_is_active_only_when_both_sides_offer_it() {
    let (credit, none) = (Capabilities::CREDIT_FLOW_CONTROL, Capabilities::empty());
    for (ours, theirs, active) in
        [(credit, credit, credit), (credit, none, none), (none, credit, none), (none, none, none)]
    {
        assert_eq!(ours.active_with(theirs), active, "{ours:?} {theirs:?}");
    }
    // Unknown capabilities are never active.
    assert_eq!(Capabilities(3).active_with(Capabilities(3)), credit);
}

#[test]
fn a_violation_names_its_frame_and_the_code_to_answer_with() {
    let rules = Rules::new(Role::Server, Phase::New);
    let version_0 = raw(0x01, 0, 0, &[0; 7]);
    let violation = rules.check(&whole(&version_0)).unwrap_err();
    assert_eq!((violation.error_code(), violation.is_fatal()), (ErrorCode::UnsupportedVersion, true));
    let rules = Rules::new(Role::Server, Phase::Ready);
    assert_eq!((rules.role(), rules.phase()), (Role::Server, Phase::Ready));
    let unknown = raw(0x42, 0, 9, &[]);
    let violation = rules.check(&whole(&unknown)).unwrap_err();
    assert_eq!((violation.error_code(), violation.is_fatal()), (ErrorCode::InvalidFrame, false));
    assert_eq!((violation.header().opcode, violation.header().request_id.0), (Opcode(0x42), 9));
    assert_eq!(violation.to_string(), "fila 0x42, request 9: unknown_opcode");
}

#[test]
fn a_peer_of_another_layout_is_refused_by_its_handshake() {
    let key = [&[0, 1, 1, 0, 3][..], b"key"].concat();
    let (deployed, specified) = (Layout::DEPLOYED, Layout::SPECIFIED);
    for (role, phase, opcode, body, speaks) in [
        (Role::Server, Phase::New, 0x01, &[0, 1, 0][..], deployed),
        (Role::Server, Phase::New, 0x01, &key, deployed),
        (Role::Server, Phase::New, 0x01, &[0, 1, 0, 0, 0, 0, 1], specified),
        (Role::Server, Phase::New, 0x01, &[&key[..], &[0; 4]].concat(), specified),
        (Role::Client, Phase::Handshaking, 0x02, &[0, 1, 0, 0, 0, 0, 0, 0, 0, 1, 1, 0, 0, 0], deployed),
        (Role::Client, Phase::Handshaking, 0x02, &[&[0, 1][..], &[0; 16]].concat(), specified),
    ] {
        assert_eq!(Layout::detect(Opcode(opcode), body), Some(speaks));
        let bytes = raw(opcode, 0, 0, body);
        for ours in [deployed, specified] {
            let result = Rules::new(role, phase).with_layout(ours).check(&whole(&bytes));
            if ours == speaks {
                assert_eq!(result, Ok(()), "{body:?}");
                continue;
            }
            let violation = result.unwrap_err();
            assert_eq!((violation.error_code(), violation.is_fatal()), (ErrorCode::UnsupportedVersion, true));
            let expected = format!("other_layout: the peer speaks the {speaks} layout, not the {ours} one");
            assert!(violation.to_string().ends_with(&expected), "{violation}");
        }
    }
}

#[test]
fn a_deployed_server_accepts_only_version_1() {
    let rules = Rules::new(Role::Server, Phase::New);
    assert_eq!(rules.check(&whole(&raw(0x01, 0, 1, &[0, 1, 0]))), Ok(()));
    let bytes = raw(0x01, 0, 1, &[0, 2, 0]);
    let violation = rules.check(&whole(&bytes)).unwrap_err();
    assert_eq!(violation.to_string(), "fila 0x01 Handshake, request 1: unsupported_version");
}

#[test]
fn deployed_messages_are_checked_with_their_own_opcodes() {
    let rules = Rules::new(Role::Client, Phase::Ready).with_layout(Layout::DEPLOYED);
    // AckResult, which is an Ack in the specification.
    assert_eq!(rules.check(&whole(&raw(0x17, 0, 3, &[0; 4]))), Ok(()));
    let violation = rules.check(&whole(&raw(0x16, 0, 3, &[0; 4]))).unwrap_err();
    assert_eq!(violation.to_string(), "fila 0x16 Ack, request 3: wrong_direction");
}
