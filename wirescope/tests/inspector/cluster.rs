//! The traffic of real BlazingMQ brokers, and their admin commands.

use crate::program::run;
use codec_testkit::fixtures::read_testdata;
use serde_json::json;
use wirescope::{Options, dissect, hex};

#[test]
fn encoding_changes_no_byte_of_a_cluster() {
    let frames = |input: &[u8]| -> Vec<_> {
        dissect(input, &Options::default()).frames.into_iter().map(|frame| frame.line.bytes).collect()
    };
    for name in ["cluster-fsm.pcap", "cluster-legacy.pcap", "storage-sequence-16642.bin"] {
        let input = read_testdata(&format!("cluster/{name}"));
        let encoded = run(&["encode"], run(&["--json", "-"], &input).out);
        assert_eq!((encoded.status, &*encoded.err), (0, ""), "{name}");
        assert!(!encoded.out.is_empty() && frames(&encoded.out) == frames(&input), "{name}");
    }
}

#[test]
fn hides_passwords_in_admin_answers() {
    let text = json!({ "settings": [{ "key": "ada", "value": { "stringVal": "ZZZZZZZZ" } }] }).to_string();
    for encoding in ["BER", "JSON"] {
        let message = json!({ "encoding": encoding, "control": { "rId": 1, "adminCommandResponse": { "text": text } } });
        let event =
            run(&["encode"], json!({ "protocol": "bmq", "type": "CONTROL", "message": message }).to_string())
                .out;
        for form in ["list", "-v", "--json", "--hex", "explain"] {
            let shown = run(&[form, "-"], &event);
            assert!(
                !shown.text().contains("ZZ") && !shown.text().contains(&hex::encode(b"ZZ")),
                "{}",
                shown.text()
            );
            assert!(form == "explain" || shown.text().contains("ada"), "{}", shown.text());
        }
        assert!(run(&["encode"], run(&["--json", "-"], &event).out).err.contains("is redacted"));
        assert_eq!(run(&["encode"], run(&["--json", "--show-secrets", "-"], &event).out).out, event);
    }
}

#[test]
fn escapes_do_not_reveal_the_password_of_an_admin() {
    // The third text also has a real tab, which JSON does not allow.
    for (name, is_hidden) in
        [(r"password\t", true), (r"p\u0061ssword", true), ("\tpassword\\t", true), (r"port\t", false)]
    {
        let json = format!(r#"{{"adminCommandResponse":{{"text":"{name}= ZZZZZZ"}}}}"#);
        let mut event = Vec::new();
        bmq_codec::build::schema_event(
            &mut event,
            bmq_codec::EventType::CONTROL,
            bmq_codec::EncodingType::JSON,
            json.as_bytes(),
        )
        .unwrap();
        for form in ["--json", "--hex", "explain"] {
            let shown = run(&[form, "-"], &event);
            assert_eq!((shown.status, !shown.text().contains("ZZ")), (0, is_hidden), "{}", shown.text());
        }
    }
}

#[test]
fn a_summary_counts_each_status() {
    let acks = ["SUCCESS", "LIMIT_MESSAGES", "SUCCESS"]
        .map(|status| json!({ "status": status, "guid": "0".repeat(32), "queueId": 1 }));
    let event = run(
        &["encode"],
        json!({ "protocol": "bmq", "type": "ACK", "message": { "messages": acks } }).to_string(),
    )
    .out;
    assert!(run(&["-"], &event).text().ends_with("queue 1, 1 LIMIT_MESSAGES, 2 SUCCESS\n"));
}

#[test]
fn a_limit_that_is_reached_names_its_option() {
    for option in ["--max-pending", "--max-fields", "--max-frame"] {
        let done = run(&["stats", option, "1", "cluster/cluster-fsm.pcap"], "");
        assert!(done.status == 1 && done.err.contains(option), "{option}: {}", done.err);
    }
    assert_eq!(run(&["decode", "--max-pending", "1", "cluster/cluster-fsm.pcap"], "").status, 0);
}

#[test]
fn encode_warns_only_about_edits_without_an_effect() {
    for protocol in ["bmq", "fila", "mx"] {
        let lines = run(&["gen", "--json", "--count", "300", "--protocol", protocol], "").out;
        assert_eq!(run(&["encode"], lines).err, "");
    }
    let put = run(&["--json", "--type", "put", "bmq/cpp/cpp-produce-one.c2b.bin"], "");
    let warning =
        |from: &str, to: &str| run(&["encode"], put.text().to_owned() + &put.text().replace(from, to)).err;
    assert!(
        warning("NONE", "ZLIB").ends_with("message.messages.compression is ignored: the frame has NONE\n")
    );
    assert!(warning("offset", "queueId").ends_with(" queueId is ignored: the frame has no such member\n"));
    assert_eq!(warning("68656c", "00"), "");
}

#[test]
fn journal_records_agree_with_the_messages_of_the_clients() {
    let lines = run(&["--json", "cluster/cluster-legacy.pcap"], "").lines();
    let messages: Vec<_> =
        lines.iter().filter_map(|line| line["message"]["messages"].as_array()).flatten().collect();
    let records: Vec<_> =
        messages.iter().filter(|one| one["messageType"].is_string()).map(|one| &one["record"]).collect();
    assert!(records.len() > 100 && records.iter().all(|record| record["recordType"].is_string()));
    for record in records.iter().filter(|record| record["guid"].is_string()) {
        let put =
            messages.iter().find(|put| put["guid"] == record["guid"] && put["crc32c"].is_object()).unwrap();
        assert!(record["crc32c"].is_null() || record["crc32c"]["value"] == put["crc32c"]["value"]);
        assert!(
            records
                .iter()
                .any(|queue| queue["operation"] == "CREATION" && queue["queueKey"] == record["queueKey"])
        );
    }
}

#[test]
fn a_stored_line_without_its_record_still_uses_its_original_bytes() {
    let mut event = read_testdata("cluster/storage-sequence-16642.bin");
    // Reserved bits, which only `raw` keeps.
    event[12] |= 0x80;
    let mut line = run(&["--json", "-"], &event).lines().remove(0);
    let record = line["message"]["messages"][0].as_object_mut().unwrap().remove("record").unwrap();
    assert_eq!(record["sequenceNumber"], 16642);
    assert_eq!(run(&["encode"], line.to_string()).out, event);
}

#[test]
fn summaries_tell_what_happened_in_a_cluster() {
    let list = run(&["cluster/cluster-fsm.pcap"], "");
    for summary in [
        "clientIdentity node1 (node 1)",
        "electionProposal, term 1",
        "status, E_REFUSED Not a follower, code -206, after",
        "followerLSNRequest",
        "QUEUE_OP CREATION orders, partition 0, lease 1",
        "JOURNAL_OP REGULAR sync point",
        "configureStream orders",
        "openQueue news, app ",
    ] {
        assert!(list.text().contains(summary), "{summary}");
    }
    assert!(
        run(&["cluster/cluster-fsm.pcap", "-t", "clusterStateFSMMessage"], "")
            .text()
            .contains("registration")
    );
}

#[test]
fn nested_requests_and_broadcasts_are_not_unanswered() {
    for (file, kind) in
        [("cluster/cluster-fsm.pcap", "followerLSNRequest"), ("bmq/broker/broadcast.pcap", "PUSH")]
    {
        assert!(!run(&["--type", kind, file], "").out.is_empty());
        let stats = run(&["stats", "--json", file], "").lines().remove(0);
        let is_missed = |pair: &&serde_json::Value| pair["kind"] == kind && pair["unanswered"] != 0;
        assert_eq!(stats["pairs"].as_array().unwrap().iter().find(is_missed), None);
    }
}
