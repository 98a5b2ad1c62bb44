//! The steps `packages` and `archives`: the crates can be published, and work outside the repository.

use std::fs;
use std::path::Path;

use anyhow::{Context, Result, ensure};
use tempfile::TempDir;

use crate::command::Cmd;
use crate::links;
use crate::workspace::Workspace;

/// The small program. It prints `hello`.
const PROGRAM: &str = "bmq-tokio/examples/hello.rs";

/// Rehearses the upload of all crates, and checks the files of their archives.
pub(crate) fn check(ws: &Workspace) -> Result<()> {
    // The step `archives` compiles them.
    ws.cmd("cargo publish --workspace --dry-run --allow-dirty --no-verify").run()?;
    let version = version(ws)?;
    let folder = unpack(ws)?;
    for name in ws.published_crates() {
        let package = folder.path().join(format!("{name}-{version}"));
        check_files(ws, &package).with_context(|| format!("in the package {name}"))?;
    }
    Ok(())
}

/// Uses the crates from their archives, and from a git URL, which gives the last commit.
pub(crate) fn use_archives(ws: &Workspace) -> Result<()> {
    let version = version(ws)?;
    let folder = unpack(ws)?;
    let mut patches = String::from("[patch.crates-io]\n");
    for name in ws.published_crates() {
        let package = folder.path().join(format!("{name}-{version}"));
        patches += &format!("{name} = {{ path = {package:?} }}\n");
    }
    write(&folder.path().join(".cargo/config.toml"), &patches)?;
    write_program(ws, folder.path(), &format!("{version:?}"))?;
    let printed = cargo(ws, folder.path(), "cargo run --manifest-path user/Cargo.toml").output()?;
    ensure!(printed == "hello\n", "the program printed {printed:?}");
    run_inspector(ws, folder.path(), &format!("wirescope-{version}"))?;

    let (folder, url) = (tempfile::tempdir()?, format!("file://{}", ws.root.display()));
    write_program(ws, folder.path(), &format!("{{ git = {url:?} }}"))?;
    // These sources have just been compiled, so it is enough that Cargo finds them.
    cargo(ws, folder.path(), "cargo fetch --manifest-path user/Cargo.toml").run()
}

/// Returns the version of the crates.
fn version(ws: &Workspace) -> Result<&str> {
    ws.manifest["workspace"]["package"]["version"].as_str().context("no workspace version")
}

/// Packs each crate, and unpacks it into a folder `NAME-VERSION` outside the repository.
fn unpack(ws: &Workspace) -> Result<TempDir> {
    ws.cmd("cargo package --quiet --allow-dirty --no-verify").run()?;
    let folder = tempfile::tempdir()?;
    for name in ws.published_crates() {
        let archive = ws.target.join(format!("package/{name}-{}.crate", version(ws)?));
        Cmd::new("tar -xf").arg(archive).dir(folder.path()).run()?;
    }
    Ok(folder)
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
    for link in links::links(&readme) {
        let (file, _) = links::split(&link);
        let is_inside = !file.starts_with("..") && package.join(file).exists();
        ensure!(is_inside, "the README links to {link}, which is not packaged");
    }
    Ok(())
}

/// Creates a command of Cargo that runs in a folder, and builds apart from the other steps.
pub(crate) fn cargo(ws: &Workspace, folder: &Path, line: &str) -> Cmd {
    let cmd = Cmd::new(line).dir(folder).hidden_env("CARGO_TARGET_DIR", ws.target.join("packages"));
    cmd.hidden_env("CARGO_PROFILE_DEV_DEBUG", "false").hidden_env("CARGO_INCREMENTAL", "0")
}

/// Writes the small program, with all libraries from `source`.
fn write_program(ws: &Workspace, folder: &Path, source: &str) -> Result<()> {
    let libraries = ws.published_crates().filter(|name| *name != "wirescope");
    let mut manifest = String::from("[package]\nname = 'user'\nedition = '2024'\n[dependencies]\n");
    manifest += "tokio = { version = '1', features = ['macros', 'rt-multi-thread'] }\n";
    manifest.extend(libraries.map(|name| format!("{name} = {source}\n")));
    write(&folder.join("user/Cargo.toml"), &manifest)?;
    write(&folder.join("user/src/main.rs"), &fs::read_to_string(ws.root.join(PROGRAM))?)
}

/// Installs the inspector from its unpacked archive, and runs it.
fn run_inspector(ws: &Workspace, folder: &Path, package: &str) -> Result<()> {
    cargo(ws, folder, "cargo install --debug --root . --path").arg(package).run()?;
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
