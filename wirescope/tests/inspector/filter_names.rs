//! Filters know the members of all lines.

use std::fs;

use codec_testkit::fixtures::testdata;
use serde_json::Value;
use wirescope::filter::{self, Filter};
use wirescope::protocol::Protocol;
use wirescope::{Options, dissect, generate};

/// Checks that filters accept all members with their values, except in MessageX payloads. Returns their number.
fn members(name: &str, value: &Value) -> usize {
    Filter::checked(&format!("{name} exists")).unwrap();
    let wanted = match value {
        _ if name == "payload" || name == "value" => return 1,
        Value::Object(object) => return object.iter().map(|(name, value)| members(name, value)).sum(),
        Value::Array(items) => return items.iter().map(|item| members(name, item)).sum(),
        Value::String(text) => filter::Value::Text(text.clone()).to_string(),
        value => value.to_string(),
    };
    assert_eq!(Filter::parse(&format!("{name} = {wanted}")).unwrap().mistake(), None);
    1
}

#[test]
#[ignore = "slow: cargo xtask test --only long"]
fn slow_knows_every_member_of_every_line() {
    let mut seen = 0;
    for folder in ["pcap", "cluster", "bmq/cpp", "bmq/node", "bmq/tolerance"] {
        for entry in fs::read_dir(testdata().join(folder)).unwrap() {
            let path = entry.unwrap().path();
            if path.is_dir() {
                continue;
            }
            for frame in dissect(&fs::read(&path).unwrap(), &Options::default()).frames {
                seen += members("message", &Value::Object(frame.line.json));
            }
        }
    }
    for protocol in Protocol::ALL {
        let mut generator =
            generate::Generator::new(*protocol, "all", 1, &generate::Wanted::default()).unwrap();
        for _ in 0..generator.turn() {
            for frame in dissect(&generator.frame().unwrap(), &Options::default()).frames {
                seen += members("message", &Value::Object(frame.line.json));
            }
        }
    }
    assert!(seen > 10_000, "{seen}");
}
