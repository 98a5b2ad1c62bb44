//! `cargo xtask web`: builds and tests the npm package `broker-codecs` and the page.

mod build;
mod node;
mod sizes;

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

use anyhow::{Context, Result, ensure};

use crate::command::Cmd;
use crate::steps;
use crate::workspace::Workspace;
use node::Node;

/// The folder of the crate, the package and the page.
const FOLDER: &str = "wirescope-web";

/// The folder with the tests of the package.
const TESTS: &str = "npm/test";

/// The folder with the tests of the single codecs.
const ENTRY_TESTS: &str = "npm/test/entries";

/// The command that runs test files.
const TEST: &str = "node --test --test-reporter spec";

/// The names of the browser's program on different systems.
const BROWSERS: [&str; 3] = ["chromium", "chromium-browser", "google-chrome"];

/// Options of `web`.
#[derive(clap::Args)]
pub(crate) struct Args {
    /// List the largest functions of the inspector's WebAssembly module
    #[arg(long)]
    sizes: bool,
    /// Build and test only the entries of the single codecs; keep the inspector's module of the last build
    #[arg(long, conflicts_with = "sizes")]
    codecs: bool,
    /// Build only the package, and compare the speed of the single codecs with plain JavaScript
    #[arg(long, conflicts_with = "sizes")]
    bench: bool,
}

/// Builds the package and the page, and prints their paths.
pub(crate) fn run(ws: &Workspace, args: &Args) -> Result<()> {
    let node = Node::ensure(ws)?;
    if args.codecs || args.bench {
        return run_codecs(ws, &node, args);
    }
    let module = build::module(ws)?;
    if args.sizes {
        sizes::print(&module)?;
    }
    build::package(ws, &node, Some(&module))?;
    let page = build::page(ws, &node)?;
    let archive = build::archive(ws, &node)?;
    println!("the package: {}\nthe page:    {}", archive.display(), page.display());
    Ok(())
}

/// Builds the package, and tests or measures the single codecs. Both compare them with the inspector.
fn run_codecs(ws: &Workspace, node: &Node, args: &Args) -> Result<()> {
    let inspector = if args.codecs && build::has_inspector(ws) { None } else { Some(build::module(ws)?) };
    build::package(ws, node, inspector.as_deref())?;
    if args.bench {
        return node.cmd(ws, "node npm/bench/main.mjs").run();
    }
    node.cmd(ws, TEST).args(tests(&ws.root.join(FOLDER).join(ENTRY_TESTS))?).run()
}

/// Takes a screenshot of the page with a capture.
pub(crate) fn picture(ws: &Workspace, to: &Path) -> Result<()> {
    let browser = browser(ws).context("Chromium is needed; on Debian: apt-get install chromium")?;
    let node = Node::ensure(ws)?;
    let module = build::module(ws)?;
    build::package(ws, &node, Some(&module))?;
    let page = build::page(ws, &node)?;
    node.cmd(ws, "node page/test/picture.mjs")
        .arg(to)
        .hidden_env("BROWSER", browser)
        .hidden_env("PAGE", page)
        .run()
}

/// Returns the name of the installed browser.
fn browser(ws: &Workspace) -> Option<&'static str> {
    BROWSERS.into_iter().find(|name| ws.cmd(&format!("{name} --version")).succeeds())
}

/// Lints the TypeScript and JavaScript files. Building checks their types.
pub(crate) fn lint(ws: &Workspace) -> Result<()> {
    Node::ensure(ws)?.cmd(ws, "npm run lint").run()
}

/// The step `web`: builds the package and the page, and tests the package with Node.js.
pub(crate) fn check(ws: &Workspace) -> Result<()> {
    let package = Package::build(ws)?;
    build::check_size(ws)?;
    package.node.cmd(ws, "npm publish --dry-run --workspace npm").run()?;
    let folder = ws.root.join(FOLDER);
    package.test(ws).args(tests(&folder.join(TESTS))?).args(tests(&folder.join(ENTRY_TESTS))?).run()
}

/// Runs one example of another version of the package's README. The first has the number 1.
pub(crate) fn run_example(ws: &Workspace, readme: &Path, number: usize) -> Result<()> {
    let test = Package::build(ws)?.test(ws).hidden_env("NPM_README", readme);
    test.arg(format!("--test-name-pattern=^example {number}$")).arg("npm/test/readme.test.mjs").run()
}

/// The step `page`: tests the page and the single codecs in a browser.
pub(crate) fn check_page(ws: &Workspace) -> Result<()> {
    let browser = browser(ws).context("Chromium is needed")?;
    let package = Package::build(ws)?;
    let shots = ws.target.join("web-screenshots");
    fs::create_dir_all(&shots).with_context(|| format!("cannot make {}", shots.display()))?;
    println!("pictures go to {}", shots.display());
    let test = package.test(ws).args(tests(&ws.root.join(FOLDER).join("page/test"))?);
    let test = test.args(tests(&ws.root.join(FOLDER).join("npm/test/browser"))?);
    test.hidden_env("BROWSER", browser)
        .hidden_env("PAGE", &package.page)
        .hidden_env("SCREENSHOTS", &shots)
        .run()
}

/// The built package and page, and the programs that their tests start.
struct Package {
    /// Node.js.
    node: Node,
    /// The folder of the built page.
    page: PathBuf,
}

impl Package {
    /// Builds everything, once for all steps.
    fn build(ws: &Workspace) -> Result<Self> {
        /// The page, once it is built.
        static PAGE: OnceLock<PathBuf> = OnceLock::new();
        let node = Node::ensure(ws)?;
        let page = match PAGE.get() {
            Some(page) => page,
            None => {
                build::package(ws, &node, Some(&build::module(ws)?))?;
                steps::build_programs(ws)?;
                let page = build::page(ws, &node)?;
                PAGE.get_or_init(|| page)
            }
        };
        Ok(Self { node, page: page.clone() })
    }

    /// Returns the command that runs test files.
    fn test(&self, ws: &Workspace) -> Cmd {
        let cmd = self.node.cmd(ws, TEST);
        let cmd = cmd.hidden_env("WIRESCOPE", ws.target.join("debug/wirescope"));
        cmd.hidden_env("MINI_BROKER", ws.target.join("debug/mini-broker"))
    }
}

/// Returns the test files in a folder.
fn tests(folder: &Path) -> Result<Vec<PathBuf>> {
    let entries = fs::read_dir(folder).with_context(|| format!("cannot read {}", folder.display()))?;
    let mut files: Vec<_> = entries.filter_map(|entry| Some(entry.ok()?.path())).collect();
    files.retain(|file| file.to_string_lossy().ends_with(".test.mjs"));
    files.sort();
    ensure!(!files.is_empty(), "no tests in {}", folder.display());
    Ok(files)
}
