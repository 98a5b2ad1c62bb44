//! The step `packages`: uses the crates outside the repository, from their archives and from a git URL.

use std::fs;
use std::path::Path;

use anyhow::{Context, Result, ensure};

use crate::command::Cmd;
use crate::workspace::Workspace;

/// The libraries that the small program uses.
const LIBRARIES: &[&str] = &[
    "codec-common",
    "codec-io",
    "bmq-codec",
    "fila-codec",
    "mx-codec",
    "bridge-codec",
    "bmq-tokio",
    "mini-broker",
];

/// The small program. It prints `hello`.
const PROGRAM: &str = "bmq-tokio/examples/hello.rs";

/// Packages the default members, and uses the result. The git URL gives the last commit.
pub(crate) fn check(ws: &Workspace) -> Result<()> {
    // Using the archives verifies them.
    ws.cmd("cargo package --quiet --allow-dirty --no-verify").run()?;
    let version = ws.manifest["workspace"]["package"]["version"].as_str().context("no workspace version")?;

    let folder = tempfile::tempdir()?;
    let mut patches = String::from("[patch.crates-io]\n");
    for name in LIBRARIES.iter().chain(&["wirescope"]) {
        let archive = ws.target.join(format!("package/{name}-{version}.crate"));
        Cmd::new("tar -xf").arg(archive).dir(folder.path()).run()?;
        let package = folder.path().join(format!("{name}-{version}"));
        check_files(ws, &package).with_context(|| format!("in the package {name}"))?;
        patches += &format!("{name} = {{ path = {package:?} }}\n");
    }
    write(&folder.path().join(".cargo/config.toml"), &patches)?;
    use_crates(ws, folder.path(), &format!("{version:?}"), &["--path", &format!("wirescope-{version}")])?;

    let (folder, url) = (tempfile::tempdir()?, format!("file://{}", ws.root.display()));
    use_crates(ws, folder.path(), &format!("{{ git = {url:?} }}"), &["--git", &url, "wirescope"])
}

/// Checks that a package has the licences, and the files that its README links to.
fn check_files(ws: &Workspace, package: &Path) -> Result<()> {
    for name in ["LICENSE-MIT", "LICENSE-APACHE"] {
        ensure!(
            fs::read(package.join(name)).context(name)? == fs::read(ws.root.join(name))?,
            "{name} differs"
        );
    }
    let readme = fs::read_to_string(package.join("README.md")).context("README.md")?;
    for link in readme.split("](").skip(1).filter_map(|rest| rest.split([')', '#']).next()) {
        let is_inside = !link.starts_with("..") && package.join(link).exists();
        ensure!(
            is_inside || link.starts_with("https://"),
            "the README links to {link}, which is not packaged"
        );
    }
    Ok(())
}

/// Runs the small program with dependencies from `source`, then installs and runs the inspector.
fn use_crates(ws: &Workspace, folder: &Path, source: &str, inspector: &[&str]) -> Result<()> {
    let cargo = |line| {
        let cmd = Cmd::new(line).dir(folder).hidden_env("CARGO_TARGET_DIR", ws.target.join("packages"));
        cmd.hidden_env("CARGO_PROFILE_DEV_DEBUG", "false").hidden_env("CARGO_INCREMENTAL", "0")
    };
    let mut manifest = String::from("[package]\nname = 'user'\nedition = '2024'\n[dependencies]\n");
    manifest += "tokio = { version = '1', features = ['macros', 'rt-multi-thread'] }\n";
    manifest.extend(LIBRARIES.iter().map(|name| format!("{name} = {source}\n")));
    write(&folder.join("user/Cargo.toml"), &manifest)?;
    write(&folder.join("user/src/main.rs"), &fs::read_to_string(ws.root.join(PROGRAM))?)?;
    let printed = cargo("cargo run --manifest-path user/Cargo.toml").output()?;
    ensure!(printed == "hello\n", "the program printed {printed:?}");

    cargo("cargo install --debug --root .").args(inspector).run()?;
    let capture = ws.root.join("testdata/pcap/real-produce-one-any.pcap");
    let printed = Cmd::program(&folder.join("bin/wirescope")).arg(capture).dir(folder).output()?;
    ensure!(printed.contains("hello, world"), "the inspector printed {printed:?}");
    Ok(())
}

/// Writes a file, and creates its folder.
pub(crate) fn write(path: &Path, text: &str) -> Result<()> {
    fs::create_dir_all(path.with_file_name(""))?;
    Ok(fs::write(path, text)?)
}
