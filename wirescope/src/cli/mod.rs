//! The command-line program.

#[macro_use]
mod say;
mod args;
mod decode;
mod encode;
mod explain;
mod frames;
mod generate;
mod input;
mod interrupt;
mod json_input;
mod man;
mod map;
mod messages;
mod output;
mod proxy;
mod replace;
mod select;
mod stats;
mod unpack;

use crate::protocol::Protocol;
use args::{Cli, Command};
use clap::{CommandFactory as _, Parser};
use std::ffi::{OsStr, OsString};
use std::io::{self, Write};
use std::process::ExitCode;
use std::{env, fmt};

/// The result of a run without a failure.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Outcome {
    /// Everything was decoded or encoded.
    Clean,
    /// Something was malformed.
    Malformed,
}

/// The reason why a run failed.
#[derive(Debug)]
enum Failure {
    /// The arguments are wrong, or a file cannot be read.
    Usage(String),
    /// Standard output cannot be written. This is not an error if its reader has closed it.
    Output(io::Error),
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Usage(text) => f.write_str(text),
            Self::Output(error) => write!(f, "cannot write: {error}"),
        }
    }
}

impl From<io::Error> for Failure {
    fn from(error: io::Error) -> Self {
        Self::Output(error)
    }
}

/// Runs the program. The exit status is 0 if all was read and done, 1 if something was malformed, missing or skipped, and
/// 2 for wrong usage or an unreadable file.
pub fn run() -> ExitCode {
    let cli = Cli::parse_from(with_command(env::args_os().collect()));
    cli.color.write_global();
    let result = match &cli.command {
        Command::List(args) => decode::run(&args.decode, args.verbose),
        Command::Decode(args) => decode::run(args, true),
        Command::Explain(args) => explain::run(args),
        Command::Messages(args) => messages::messages(args),
        Command::Clients(args) => messages::clients(args),
        Command::Stats(args) => stats::run(args),
        Command::Encode(args) => encode::run(args),
        Command::Proxy(args) => proxy::run(args),
        Command::Map(args) => map::run(args),
        Command::Gen(args) => generate::run(args),
        Command::Dissector { protocol } => {
            let protocols = protocol.as_ref().map_or(Protocol::ALL, std::slice::from_ref);
            print(crate::dissector::lua(protocols).as_bytes())
        }
        Command::Completions { shell } => {
            let mut script = Vec::new();
            clap_complete::generate(*shell, &mut Cli::command(), "wirescope", &mut script);
            print(&script)
        }
        Command::Man(args) => man::run(args),
        Command::Schema => print(crate::schema::LINES.as_bytes()),
    };
    match result {
        Ok(Outcome::Clean) => ExitCode::SUCCESS,
        Ok(Outcome::Malformed) => ExitCode::from(1),
        // The reader has closed the output, as `head` does.
        Err(Failure::Output(error)) if error.kind() == io::ErrorKind::BrokenPipe => ExitCode::SUCCESS,
        Err(failure) => {
            say!("{failure}");
            ExitCode::from(2)
        }
    }
}

/// Describes an error in JSON text of a single line.
fn invalid_json(error: &serde_json::Error) -> String {
    format!("invalid JSON: {error}").replace(" at line 1 column ", " at column ")
}

/// Adds the command `list` if the arguments start with neither a command nor a request for help.
fn with_command(mut args: Vec<OsString>) -> Vec<OsString> {
    let text = |at: usize| args.get(at).and_then(|arg| arg.to_str());
    let at = match text(1) {
        Some("--color") => 3,
        Some(option) if option.starts_with("--color=") => 2,
        _ => 1,
    };
    let is_known = |arg: &OsStr| {
        ["help", "-h", "--help", "-V", "--version"].iter().any(|known| arg == *known)
            || Cli::command().get_subcommands().any(|command| arg == command.get_name())
    };
    if args.get(at).is_some_and(|arg| !is_known(arg)) {
        args.insert(at, "list".into());
    }
    args
}

/// Returns the command whose name is most similar to this one.
fn similar_command(name: &str) -> Option<String> {
    let program = Cli::command();
    crate::filter::names::nearest(name, program.get_subcommands().map(clap::Command::get_name))
        .map(str::to_owned)
}

/// Writes the whole result of a command.
fn print(text: &[u8]) -> Result<Outcome, Failure> {
    io::stdout().lock().write_all(text)?;
    Ok(Outcome::Clean)
}
