//! Scores `messages` and `clients` against the logs of the clients in `testdata/truth/runs`.

use codec_testkit::fixtures::testdata;
use std::process::Command;

#[test]
#[ignore = "needs Python: cargo xtask test --only programs"]
fn only_the_fate_of_a_repeated_put_is_wrong() {
    let done = Command::new("python3")
        .arg(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/score_fates.py"))
        .arg(assert_cmd::cargo::cargo_bin!("wirescope"))
        .arg(testdata().join("truth/runs"))
        .output()
        .unwrap();
    let table = String::from_utf8(done.stdout).unwrap();
    // The broker had this message before the view begins. `docs/inspector/messages.md` names this exception.
    let exception = "rolling-late-start-01: 40005e00000442a2b035a2062b5a91a2";
    assert!(table.starts_with(exception), "{table}{}", String::from_utf8_lossy(&done.stderr));
    let total = table.lines().find_map(|line| line.strip_prefix("all ")).unwrap();
    let total: Vec<u32> = total.split_whitespace().map(|number| number.parse().unwrap()).collect();
    let [views, right, wrong, excused, _unknown, first_right, first_wrong] = total[..] else {
        panic!("{table}")
    };
    assert_eq!([views, wrong, first_right, first_wrong], [257, 1, 179, 0], "{table}");
    // Without these limits, `unknown` for every message would pass.
    assert!(right >= 72_000 && excused <= 311, "{table}");
}
