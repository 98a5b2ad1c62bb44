use super::*;

/// The `Debug` form of a control message.
fn read(text: &str) -> Result<String, &'static str> {
    named(ControlMessage::from_json(text.as_bytes(), &mut Vec::new()).map(|message| format!("{message:?}")))
}

#[test]
fn reads_what_the_official_decoder_accepts() {
    let five = format!("{:?}", ControlMessage::new(5, Disconnect {}));
    for text in [
        r#"{"rId":5,"disconnect":{}}"#,
        " {\t\"rId\" :\r\n5 ,\x0C\"disconnect\" : { } } ",
        r#"{"disconnect":{},"rId":5}"#,
        r#"{"rId":"5","disconnect":{}}"#,
        r#"{"rId":5.0,"disconnect":{}}"#,
        r#"{"rId":5,"x":{"y":[1,{"z":null},"}"]},"disconnect":{}}"#,
        r#"{"rId":5,,,"disconnect":{},}"#,
        r#"{"rId":4,"rId":5,"disconnect":{}}"#,
        r#"{"r\u0049d":5,"disconnect":{}}"#,
        r#"{"rId":5,"disconnect":{}} trailing"#,
        "{\"rId\":5,\"disconnect\":{}}\x03\x03\x03",
        r#"{"rId":5,"closeQueueResponse":{},"disconnect":{}}"#,
    ] {
        assert_eq!(read(text), Ok(five.clone()), "{text}");
    }
    let none = format!("{:?}", ControlMessage { r_id: None, choice: Disconnect {}.into() });
    assert_eq!(read(r#"{"rId":null,"disconnect":{}}"#), Ok(none.clone()));
    assert_eq!(read(r#"{"rId":5,"disconnect":{},"rId":null}"#), Ok(none));
}

#[test]
fn refuses_broken_text() {
    for (text, reason) in [
        (r#"{"rId":5,"status":{"category":"E_NOPE"}}"#, "bad_value"),
        (r#"{"rId":2147483648,"disconnect":{}}"#, "bad_value"),
        (r#"{"rId":-2147483649,"disconnect":{}}"#, "bad_value"),
        (r#"{"rId":18446744073709551616,"disconnect":{}}"#, "bad_value"),
        (r#"{"rId":5.5,"disconnect":{}}"#, "bad_value"),
        (r#"{"rId":5.,"disconnect":{}}"#, "bad_value"),
        (r#"{"rId":"","disconnect":{}}"#, "bad_value"),
        (r#"{"rId":"x","disconnect":{}}"#, "bad_value"),
        (r#"{"rId":true,"disconnect":{}}"#, "wrong_type"),
        (r#"{"rId":5,"disconnect":[]}"#, "wrong_type"),
        (r#"{}"#, "unset_choice"),
        (r#"{"rId":5,"nope":{}}"#, "unset_choice"),
        (r#"{"rId":5"disconnect":{}}"#, "invalid_json"),
        (r#"{"rId" 5,"disconnect":{}}"#, "invalid_json"),
        (r#"{"rId":5,"disconnect":{}"#, "invalid_json"),
        (r#"{"rId":5,"disconnect":"#, "invalid_json"),
        (r#"{rId:5}"#, "invalid_json"),
        (r#"[]"#, "wrong_type"),
        ("", "invalid_json"),
        (r#"{"rId":5,"status":{"message":"\x"}}"#, "invalid_json"),
        (r#"{"rId":5,"status":{"message":"\u12g4"}}"#, "invalid_json"),
        (r#"{"rId":5,"status":{"message":"a}}"#, "invalid_json"),
        (r#"{"rId":5,"status":{"message":"\ud800"}}"#, "lone_surrogate"),
        (r#"{"rId":5,"status":{"message":"\ud83d\u0041"}}"#, "lone_surrogate"),
        (r#"{"rId":5,"status":{"message":"\ude00"}}"#, "lone_surrogate"),
        (r#"{"x":?,"disconnect":{}}"#, "invalid_json"),
    ] {
        assert_eq!(read(text), Err(reason), "{text}");
    }
}

#[test]
fn errors_name_the_member_and_the_offset() {
    let error =
        |text: &str| ControlMessage::from_json(text.as_bytes(), &mut Vec::new()).unwrap_err().to_string();
    assert_eq!(
        error(r#"{"rId":1,"openQueue":{"handleParameters":{"qId":-1}}}"#),
        "bmq QueueHandleParameters.qId at byte 48: out of range for the type"
    );
    assert_eq!(error(r#"{"rId":1,"#), "bmq ControlMessage at byte 9: not JSON: unexpected end of text");
}

/// The reason for which a message with this unknown member is refused.
fn refused(value: &str) -> Option<&'static str> {
    let text = format!(r#"{{"unknown":{value},"next":null}}"#);
    named(CloseQueueResponse::from_json(text.as_bytes(), &mut Vec::new())).err()
}

#[test]
fn skips_unknown_members() {
    for value in [
        "true",
        "false",
        "null",
        "0",
        "-0",
        "10",
        "-1.50",
        "1e9",
        "1E+9",
        "2.5e-10",
        "[]",
        "{}",
        "[ ]",
        "{ }",
        r#""""#,
        r#""\u0041\n""#,
        r#"[1,"]",{"a":[],"b":{"}":[[]]}}]"#,
        "\t[\n1 ,\r2 ]",
        "{\x0C\"a\" : 1 }",
        "[1,,2,]",
    ] {
        assert_eq!(refused(value), None, "{value}");
    }
}

#[test]
fn refuses_unknown_members_that_are_not_json() {
    for value in [
        "",
        "{]",
        "[}",
        "[1}",
        r#"{"a":1]"#,
        "{1}",
        r#"{"a"}"#,
        r#"{"a",1}"#,
        r#"{"a":}"#,
        r#"{"a":1 "b":2}"#,
        "[1:2]",
        "[1 2]",
        ":",
        ":1",
        "1 2",
        "tru",
        "nul",
        "x",
        "01",
        "-",
        "+1",
        "1.",
        ".5",
        "1e",
        "1e+",
        "--1",
        "1-2",
        "]",
        "}",
        r#"["a" "b"]"#,
        r#""\x""#,
        "NaN",
        "Infinity",
        "\"a",
    ] {
        assert_eq!(refused(value), Some("invalid_json"), "{value}");
    }
}

#[test]
fn limits_nesting() {
    for (open, close, levels) in [("[", "]", 1), (r#"{"a":"#, "}", 1), (r#"[{"a":"#, "}]", 2)] {
        let nested = |count: usize| open.repeat(count / levels) + "1" + &close.repeat(count / levels);
        // The message itself is one of 64 levels.
        assert_eq!(refused(&nested(62)), None, "{open}");
        assert_eq!(refused(&nested(64)), Some("too_deep"), "{open}");
        assert_eq!(refused(&open.repeat(100_000)), Some("too_deep"), "{open}");
    }
    assert_eq!(refused(&format!("[{}1]", "[[]],".repeat(100))), None);
}

#[test]
fn text_is_the_same_from_both_encodings() {
    for (expected, escaped) in [
        ("bmq://a/b", r"bmq:\/\/a\/b"),
        ("bmq://a/b?id=x", r"bmq:\/\/a\/b?id\u003dx"),
        ("<&>='", r"\u003c\u0026\u003E\u003d\u0027"),
        ("éé😀\n", r"\u00e9é\ud83d\ude00\n"),
    ] {
        let text = format!(r#"{{"handleParameters":{{"uri":"{escaped}","qId":1,"subIdInfo":null}}}}"#);
        let mut space = Vec::new();
        let from_json = OpenQueue::from_json(text.as_bytes(), &mut space).unwrap();
        let ber = from_json.to_ber().unwrap();
        for open in [from_json, OpenQueue::from_ber(&ber).unwrap()] {
            assert_eq!(open.handle_parameters.uri.as_str(), Some(expected));
            assert_eq!(open.handle_parameters.uri.to_string(), expected);
            assert_eq!(open.handle_parameters.sub_id_info, None);
        }
    }
}

#[test]
fn the_last_of_several_arrays_counts() {
    let text = br#"{"partitions":[{"partitionId":1},{"partitionId":2}],"partitions":[{"partitionId":3}]}"#;
    let mut space = Vec::new();
    let advisory = PartitionPrimaryAdvisory::from_json(text, &mut space).unwrap();
    assert_eq!(advisory.partitions.iter().map(|partition| partition.partition_id).collect::<Vec<_>>(), [3]);
    let text = br#"{"partitions":[{"partitionId":1}],"partitions":null}"#;
    assert!(PartitionPrimaryAdvisory::from_json(text, &mut space).unwrap().partitions.is_empty());
}

/// The name of what a message selects, or of the error.
fn selected<'s, M: Schema<'s>>(
    text: &str,
    space: &'s mut Vec<u8>,
    name: fn(&M) -> &'static str,
) -> &'static str {
    named(M::from_json(text.as_bytes(), space)).map_or_else(|reason| reason, |message| name(&message))
}

#[test]
fn unknown_members_may_precede_the_selection_except_in_a_negotiation() {
    let mut space = Vec::new();
    let mut cluster = |text| selected(text, &mut space, ClusterMessage::name);
    assert_eq!(cluster(r#"{"later":1,"leaderSyncStateQuery":{}}"#), "leaderSyncStateQuery");
    assert_eq!(cluster(r#"{"leaderSyncStateQuery":{},"leaderSyncDataQuery":{}}"#), "leaderSyncDataQuery");
    assert_eq!(cluster(r#"{"later":1}"#), "unset_choice");
    let text = r#"{"later":1,"leaderPassive":{}}"#;
    assert_eq!(selected(text, &mut Vec::new(), StateNotification::name), "leaderPassive");
    let mut space = Vec::new();
    let mut negotiation = |text| selected(text, &mut space, NegotiationMessage::name);
    assert_eq!(negotiation(r#"{"clientIdentity":{},"later":1}"#), "clientIdentity");
    assert_eq!(negotiation(r#"{"later":1,"clientIdentity":{}}"#), "unset_choice");
}

#[test]
fn a_member_with_the_name_of_the_choice_is_unknown() {
    let text = r#"{"disconnect":{},"choice":{"closeQueueResponse":{}}}"#;
    assert_eq!(read(text).unwrap(), read(r#"{"disconnect":{}}"#).unwrap());
    let text = r#"{"clientIdentity":{},"":{"brokerResponse":{}}}"#;
    assert_eq!(selected(text, &mut Vec::new(), NegotiationMessage::name), "clientIdentity");
}

#[test]
fn reports_what_no_official_writer_writes() {
    let text = br#"{"rId":"4","later":1,"status":{"category":-50}}"#;
    assert_eq!(findings(&event(0x20, text)), [("wrong_type", 15), ("bad_value", 19), ("bad_value", 50)]);
}

#[test]
fn writes_strings_and_bytes_as_the_official_library_does() {
    let status = Status { message: "\"\\/\x08\x0C\n\r\t\0\x1F\x7Fé😀'<".into(), ..Status::default() };
    assert_eq!(
        status.to_json().unwrap(),
        "{\"category\":\"E_SUCCESS\",\"code\":0,\"message\":\"\\\"\\\\\\/\\b\\f\\n\\r\\t\\u0000\\u001f\x7Fé😀'<\"}"
    );
    let queue = bmq_codec::schema::QueueInfo { key: &[0xFF, 0xFF, 0xFF, 0xA0], ..Default::default() };
    assert_eq!(queue.to_json().unwrap(), r#"{"uri":"","key":"\/\/\/\/oA==","partitionId":0}"#);
    let shown = queue.to_json_styled(Style::Shown).unwrap();
    assert_eq!(shown, r#"{"uri":"","key":"ffffffa0","partitionId":0}"#);
    for (text, style) in [(queue.to_json().unwrap(), Style::Wire), (shown, Style::Shown)] {
        let mut space = Vec::new();
        let read = bmq_codec::schema::QueueInfo::from_json_styled(text.as_bytes(), style, &mut space);
        assert_eq!(read, Ok(queue));
    }
}

#[test]
fn text_that_is_not_utf8_cannot_be_written() {
    let mut space = Vec::new();
    let status = Status::from_json(b"{\"message\":\"a\xFF\"}", &mut space).unwrap();
    assert_eq!(status.message.as_bytes(), b"a\xFF");
    assert_eq!(status.to_json().unwrap_err().to_string(), "bmq Status.message: not UTF-8");
    let shown = status.to_json_styled(Style::Shown).unwrap();
    assert_eq!(shown, r#"{"category":"E_SUCCESS","code":0,"message":{"hex":"61ff"}}"#);
    let mut space = Vec::new();
    assert_eq!(Status::from_json_styled(shown.as_bytes(), Style::Shown, &mut space), Ok(status));
}
