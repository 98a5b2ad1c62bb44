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
fn names_the_version_of_node_unless_the_system_has_it() {
    for (version, is_supported) in [(None, false), (Some("v24.22.1"), false), (Some("v26.0.0"), true)] {
        let root = tempfile::tempdir().unwrap();
        let root = root.path();
        fs::create_dir_all(root.join("wirescope-web/node_modules")).unwrap();
        fs::write(root.join("wirescope-web/package-lock.json"), "").unwrap();
        fs::write(root.join("Cargo.toml"), "").unwrap();

        let system = root.join("bin");
        if let Some(version) = version {
            program(&system, "node", version);
            program(&system, "npm", "npm has run");
        }

        // The build stops after `npm ci`, because `PATH` has no Rust.
        let output = Command::new(env!("CARGO_BIN_EXE_xtask"))
            .arg("web")
            .env_clear()
            .env("PATH", system)
            .env("CARGO_MANIFEST_DIR", root.join("xtask"))
            .output()
            .unwrap();
        let has_run = String::from_utf8_lossy(&output.stdout).contains("npm has run");
        let is_named = String::from_utf8_lossy(&output.stderr).contains("Node.js 26 or later");
        assert_eq!((has_run, is_named), (is_supported, !is_supported), "{version:?}: {output:?}");
    }
}
