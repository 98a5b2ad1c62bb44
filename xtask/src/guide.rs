//! The step `guide`: builds the crate of `docs/reference/embedding.md` outside the workspace, and runs its commands.

use std::fs;
use std::io::{BufRead, BufReader, Lines};
use std::net::TcpListener;
use std::path::Path;
use std::process::{self, Child, ChildStdout, Command, Stdio};

use anyhow::{Context, Result, ensure};

use crate::command::Cmd;
use crate::packages::write;
use crate::readme::{Block, blocks};
use crate::workspace::Workspace;

/// The guide.
pub(crate) const PAGE: &str = "docs/reference/embedding.md";

/// The address in the commands of the guide.
const ADDRESS: &str = "127.0.0.1:30114";

/// Runs the guide's client on smol, next to a task that must get a turn in each round of the loop.
const ON_SMOL: &str = r#"
fn main() -> Result<(), Box<dyn std::error::Error>> {
    let socket = Async::new(TcpStream::connect(std::env::args().nth(1).ok_or("expected an address")?)?)?;
    let start = Instant::now();
    let mut connection = echo::new_client(start)?;
    let executor = smol::LocalExecutor::new();
    smol::block_on(executor.run(async {
        while let Some(mut wait) = connection.wait(start.elapsed())? {
            let neighbour = executor.spawn(async {});
            transfer_on_smol(&mut wait, &socket, start).await;
            drop(wait);
            assert!(neighbour.is_finished(), "the loop starves other tasks");
            echo::handle_events(&mut connection);
        }
        Ok(())
    }))
}
"#;

/// Opens a queue with an expression in its second subscription, and prints the result.
const FILTERED: &str = r#"
use bmq_codec::schema::QueueFlags;
use bmq_codec::session::client::{self, ClientEvent};
use bmq_codec::session::{Connection, Subscription};

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let socket = std::net::TcpStream::connect(std::env::args().nth(1).ok_or("expected an address")?)?;
    let start = std::time::Instant::now();
    let mut connection = Connection::new(client::connect(client::Settings::new(echo::unique_id()), start.elapsed()));
    let filtered = Subscription { id: 1, expression: "n > 5".into(), ..Subscription::default() };
    connection.session_mut().open("bmq://domain/queue", QueueFlags::READ, &[Subscription::default(), filtered])?;
    while let Some(mut wait) = connection.wait(start.elapsed())? {
        let _ = codec_io::blocking::transfer(&mut wait, &socket, start);
        drop(wait);
        while let Some((event, session)) = connection.next_event() {
            if let ClientEvent::Opened(_, result) = event? {
                println!("{}", result.map_or_else(|refusal| refusal.message, |_| "accepted".into()));
                session.disconnect();
            }
        }
    }
    Ok(())
}
"#;

/// Stores a message, opens its queue again as bmq-tokio's `open` does, and only then asks for the message.
const LATE: &str = r#"
use bmq_codec::schema::QueueFlags;
use bmq_codec::session::client::{self, ClientEvent};
use bmq_codec::session::{Connection, Subscription};

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let socket = std::net::TcpStream::connect(std::env::args().nth(1).ok_or("expected an address")?)?;
    let start = std::time::Instant::now();
    let mut connection = Connection::new(client::connect(client::Settings::new(echo::unique_id()), start.elapsed()));
    let (uri, session) = ("bmq://domain/queue", connection.session_mut());
    let producer = session.open(uri, QueueFlags::WRITE, &[])?;
    session.put(producer, &[], b"backlog")?;
    while let Some(mut wait) = connection.wait(start.elapsed())? {
        let _ = codec_io::blocking::transfer(&mut wait, &socket, start);
        drop(wait);
        while let Some((event, session)) = connection.next_event() {
            match event? {
                ClientEvent::Ack(_) => session.close(producer)?,
                ClientEvent::Closed(_) => _ = session.open(uri, QueueFlags::READ | QueueFlags::WRITE, &[])?,
                ClientEvent::Opened(queue, _) if queue != producer => {
                    println!("subscribing");
                    session.configure(queue, &[Subscription::default()])?;
                }
                ClientEvent::Delivered(_, message) => println!("{}", message.plain_payload()?.escape_ascii()),
                ClientEvent::Configured(..) => session.disconnect(),
                _ => {}
            }
        }
    }
    Ok(())
}
"#;

/// A program of the guide, which is stopped when this is dropped.
struct Program {
    /// The process.
    child: Child,
    /// Its standard output.
    lines: Lines<BufReader<ChildStdout>>,
}

impl Program {
    /// Starts a program with the address as its argument.
    fn start(path: &Path, address: &str) -> Result<Self> {
        let mut child =
            Command::new(path).arg(address).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn()?;
        let lines = BufReader::new(child.stdout.take().context("no output")?).lines();
        Ok(Self { child, lines })
    }

    /// Checks the next lines of the output.
    fn expect_output(&mut self, shown: &str) -> Result<()> {
        for shown in shown.lines() {
            let printed = self.lines.next().transpose()?;
            ensure!(
                printed.as_deref() == Some(shown),
                "the guide shows {shown:?}, but the program printed {printed:?}"
            );
        }
        Ok(())
    }

    /// Checks that the program prints nothing more, and succeeds.
    fn expect_end(mut self) -> Result<()> {
        ensure!(self.lines.next().is_none(), "the program printed more than the guide shows");
        ensure!(self.child.wait()?.success(), "the program failed");
        Ok(())
    }
}

impl Drop for Program {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// Checks that all code of the guide compiles without a warning, and that its programs print the shown output.
pub(crate) fn check(ws: &Workspace) -> Result<()> {
    run(ws, &fs::read_to_string(ws.root.join(PAGE))?)?;
    let programs = ws.target.join("packages/debug");
    check_refusal(&programs)?;
    check_window(&programs)
}

/// Checks that the built server delivers nothing to a window of 0, which the last release's server does.
fn check_window(programs: &Path) -> Result<()> {
    let address = free_address()?;
    let mut server = Program::start(&programs.join("server"), &address)?;
    server.expect_output(&format!("listening on {address}"))?;
    let mut late = Program::start(&programs.join("late"), &address)?;
    late.expect_output("subscribing\nbacklog")?;
    late.expect_end()
}

/// Checks that the built clients fail if the server refuses their messages. `run` also gets the last release's guide, whose clients do not.
fn check_refusal(programs: &Path) -> Result<()> {
    let address = free_address()?;
    let mut server = Program::start(&programs.join("full"), &address)?;
    server.expect_output(&format!("listening on {address}"))?;
    for name in ["client", "patient"] {
        let status = Command::new(programs.join(name)).arg(&address).output()?.status;
        ensure!(status.code() == Some(1), "{name} ends with {status} after a refusal");
    }
    Ok(())
}

/// Returns an address whose port the system never assigns, so that it stays free while a server is down.
pub(crate) fn free_address() -> Result<String> {
    // The process id makes it unlikely that two runs at once choose the same port.
    let first = 19_000 + process::id() % 900;
    let mut addresses = (first..20_000).map(|port| format!("127.0.0.1:{port}"));
    addresses.find(|address| TcpListener::bind(address).is_ok()).context("no port is free")
}

/// Checks one version of the guide.
pub(crate) fn run(ws: &Workspace, page: &str) -> Result<()> {
    // The guide's port may be in use.
    let address = free_address()?;
    let blocks = blocks(&page.replace(ADDRESS, &address));
    let folder = tempfile::tempdir()?;
    write_crate(ws, &blocks, folder.path())?;
    // The step `packages` needs the same dependencies.
    let target = ws.target.join("packages");
    let build = Cmd::new("cargo build").dir(folder.path()).hidden_env("CARGO_TARGET_DIR", &target);
    build.hidden_env("CARGO_PROFILE_DEV_DEBUG", "false").hidden_env("CARGO_INCREMENTAL", "0").run()?;

    let start = |name: &str| Program::start(&target.join("debug").join(name), &address);
    let shown = |name: &str| {
        let command = format!("cargo run --quiet --bin {name} {address}\n");
        let pair = blocks.windows(2).find(|pair| pair[0].text == command);
        pair.map(|pair| &pair[1].text).with_context(|| format!("the guide does not run {name}"))
    };

    let mut server = start("server")?;
    server.expect_output(shown("server")?)?;
    for name in ["client", "on_smol"] {
        let mut client = start(name)?;
        client.expect_output(shown("client")?)?;
        client.expect_end()?;
        server.expect_output(&"confirmed\n".repeat(3))?;
    }
    let mut filtered = start("filtered")?;
    filtered.expect_output("expressions are not supported")?;
    filtered.expect_end()?;
    drop(server);

    // The first connection of the second client is lost at once.
    let listener = TcpListener::bind(&address)?;
    let mut patient = start("patient")?;
    drop(listener.accept()?);
    drop(listener);
    let _server = start("server")?;
    patient.expect_output(shown("patient")?)?;
    patient.expect_end()
}

/// Writes each block of Rust to the file that its first line names. Other blocks become modules of the library.
fn write_crate(ws: &Workspace, blocks: &[Block], folder: &Path) -> Result<()> {
    let manifest = blocks.iter().filter(|block| block.language == "toml");
    let mut dependencies: String = manifest.map(|block| block.text.as_str()).collect();
    for name in ["bmq-codec", "codec-io"] {
        let git = format!(r#"{name} = {{ git = "file:///path/to/broker-codecs""#);
        ensure!(dependencies.contains(&git), "the guide's manifest lacks `{git}`");
        dependencies = dependencies.replace(&git, &format!("{name} = {{ path = {:?}", ws.root.join(name)));
    }
    let package = "[package]\nname = 'echo'\nedition = '2024'\n[lints.rust]\nwarnings = 'deny'\n";
    write(&folder.join("Cargo.toml"), &format!("{package}{dependencies}"))?;
    // A new release of a dependency must not fail this step. Only smol and the crates that it adds are not locked.
    fs::copy(ws.root.join("Cargo.lock"), folder.join("Cargo.lock"))?;

    let mut modules = String::new();
    for (number, block) in blocks.iter().filter(|block| block.language == "rust").enumerate() {
        match block.text.lines().next().and_then(|line| line.strip_prefix("// ")) {
            Some(file) => write(&folder.join(file), &block.text)?,
            None => modules += &format!("pub mod block_{number} {{\n{}}}\n", block.text),
        }
    }
    let smol = blocks.iter().find(|block| block.text.contains("fn transfer_on_smol"));
    let smol = &smol.context("the guide has no loop for smol")?.text;
    write(&folder.join("src/bin/on_smol.rs"), &format!("{smol}{ON_SMOL}"))?;
    write(&folder.join("src/bin/filtered.rs"), FILTERED)?;
    write(&folder.join("src/bin/late.rs"), LATE)?;
    // The same server, without room for a message.
    let server = fs::read_to_string(folder.join("src/bin/server.rs"))?;
    write(&folder.join("src/bin/full.rs"), &server.replace("AckStatus::SUCCESS", "AckStatus::LIMIT_BYTES"))?;
    let library = folder.join("src/lib.rs");
    write(&library, &(fs::read_to_string(&library)? + &modules))
}
