//! `cargo xtask web` on a machine without Node.js.

#![cfg(unix)]

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::Command;

/// Writes a program that prints one line.
fn program(folder: &Path, name: &str, line: &str) {
    fs::create_dir_all(folder).unwrap();
    fs::write(folder.join(name), format!("#!/bin/sh\necho {line}\n")).unwrap();
    fs::set_permissions(folder.join(name), fs::Permissions::from_mode(0o755)).unwrap();
}

#[test]
fn uses_the_node_of_an_earlier_run_unless_the_system_has_a_recent_one() {
    for (system_version, expected) in
        [(None, "wheel"), (Some("v18.20.4"), "wheel"), (Some("v24.0.1"), "system")]
    {
        let root = tempfile::tempdir().unwrap();
        let root = root.path();
        fs::create_dir_all(root.join("wirescope-web/node_modules")).unwrap();
        fs::write(root.join("wirescope-web/package-lock.json"), "").unwrap();
        fs::write(root.join("Cargo.toml"), "").unwrap();

        let wheel = root.join("target/tools/bin");
        program(&wheel, "pip", "");
        program(&wheel, "node", "v22.20.0");
        program(&wheel, "npm", "npm of the wheel");
        let system = root.join("bin");
        if let Some(version) = system_version {
            program(&system, "node", version);
            program(&system, "npm", "npm of the system");
        }

        // The build stops after `npm ci`, because `PATH` has no Rust.
        let output = Command::new(env!("CARGO_BIN_EXE_xtask"))
            .arg("web")
            .env_clear()
            .env("PATH", system)
            .env("CARGO_MANIFEST_DIR", root.join("xtask"))
            .output()
            .unwrap();
        let printed = String::from_utf8_lossy(&output.stdout);
        assert!(printed.contains(&format!("npm of the {expected}")), "{system_version:?}: {output:?}");
    }
}
