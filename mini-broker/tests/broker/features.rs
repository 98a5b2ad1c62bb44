//! Cargo merges features, so those of this crate's dependencies also apply to the code of its users.

use std::process::Command;

/// Asks Cargo, because other crates of the workspace can turn the features on in this test.
#[test]
fn serde_json_gets_no_feature_that_changes_its_results() {
    let arguments = "tree --offline --edges normal --invert serde_json --depth 0 --format {f}";
    let output = Command::new(env!("CARGO"))
        .args(arguments.split(' '))
        .args(["-p", env!("CARGO_PKG_NAME")])
        .current_dir(env!("CARGO_MANIFEST_DIR"))
        .output()
        .unwrap();
    let features = String::from_utf8(output.stdout).unwrap();
    assert_eq!(features.trim(), "alloc,raw_value,std", "{}", String::from_utf8_lossy(&output.stderr));
}

#[test]
fn only_the_program_needs_clap() {
    for (features, is_needed) in [("--all-features", true), ("--no-default-features", false)] {
        let output = Command::new(env!("CARGO"))
            .args(["tree", "--offline", "--edges", "normal", features, "-p", env!("CARGO_PKG_NAME")])
            .current_dir(env!("CARGO_MANIFEST_DIR"))
            .output()
            .unwrap();
        assert!(output.status.success(), "{output:?}");
        assert_eq!(String::from_utf8_lossy(&output.stdout).contains(" clap "), is_needed);
    }
}
