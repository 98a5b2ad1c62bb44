//! `wirescope man`.

use super::args::Cli;
use super::replace::cannot_write;
use super::{Failure, Outcome, print};
use clap::{Args, Command, CommandFactory};
use clap_mangen::Man;
use std::io::{self, Write};
use std::path::PathBuf;
use std::{fs, iter};

#[derive(Debug, Args)]
pub(super) struct ManArgs {
    /// Write a page for each subcommand to this folder, instead of a single page to standard output
    #[arg(long, value_name = "DIR")]
    dir: Option<PathBuf>,
}

pub(super) fn run(args: &ManArgs) -> Result<Outcome, Failure> {
    // clap_mangen would list the options that `-h` hides without their descriptions.
    let mut program =
        Cli::command().mut_subcommands(|command| command.mut_args(|option| option.hide_short_help(false)));
    program.build();
    let Some(folder) = &args.dir else { return print(&whole(&program)?) };
    let unwritable = |error| cannot_write(folder, &error);
    fs::create_dir_all(folder).map_err(unwritable)?;
    for command in iter::once(&program).chain(commands(&program)) {
        let name = command.get_display_name().unwrap_or(command.get_name()).to_owned();
        let mut page = Vec::new();
        Man::new(command.clone()).render(&mut page)?;
        fs::write(folder.join(format!("{name}.1")), page).map_err(unwritable)?;
    }
    Ok(Outcome::Clean)
}

/// Returns the subcommands that the manual describes.
fn commands(program: &Command) -> impl Iterator<Item = &Command> {
    program.get_subcommands().filter(|command| command.get_name() != "help")
}

/// Returns a single page for the program and all subcommands.
fn whole(program: &Command) -> io::Result<Vec<u8>> {
    let mut page = Vec::new();
    let man = Man::new(program.clone());
    man.render_title(&mut page)?;
    man.render_name_section(&mut page)?;
    man.render_synopsis_section(&mut page)?;
    man.render_description_section(&mut page)?;
    man.render_options_section(&mut page)?;
    for command in commands(program) {
        writeln!(page, ".SH \"{}\"", format!("wirescope {}", command.get_name()).to_uppercase())?;
        let man = Man::new(command.clone());
        let mut text = Vec::new();
        man.render_synopsis_section(&mut text)?;
        man.render_description_section(&mut text)?;
        man.render_options_section(&mut text)?;
        if command.get_after_help().is_some() {
            man.render_extra_section(&mut text)?;
        }
        // The sections of a subcommand become subsections here.
        let text = String::from_utf8_lossy(&text).replace(".SH EXTRA", ".SH EXAMPLE").replace(".SH ", ".SS ");
        page.extend(text.into_bytes());
    }
    man.render_version_section(&mut page)?;
    Ok(page)
}
