//! `wirescope explain`.

use super::args::ExplainArgs;
use super::frames::show;
use super::output::{Selected, Show, Styled, styled};
use super::{Failure, Outcome};
use crate::sink::members::{Head, Members};
use crate::spans::Span;
use crate::text::plain::Plain;
use crate::tree::Styles;
use crate::{Options, hex, tree};
use std::io::{self, Write};

/// The maximum number of bytes that are shown of a field.
const SHOWN: usize = 12;

pub(super) fn run(args: &ExplainArgs) -> Result<Outcome, Failure> {
    let explain = &mut Explain { out: styled(), options: args.input.options() };
    show(&args.input, args.filter.selection()?, explain)
}

struct Explain {
    out: Styled,
    options: Options,
}

impl Show for Explain {
    fn frame(&mut self, selected: &mut Selected<'_>) -> io::Result<()> {
        let line = &*selected.line();
        let Styled { out, styles } = &mut self.out;
        let Styles { head, faint, error: wrong, .. } = *styles;
        let member = |name: &str| line.json.get(name);
        write!(out, "{head}frame at {}, {} bytes{head:#}", line.offset(), line.bytes.len())?;
        let members = Members::of(line);
        let line_head = Head::of(members.top());
        tree::place(&line_head, styles, out)?;
        writeln!(out)?;
        let (spans, error) = line.spans(&self.options);
        for span in &spans {
            row(span, &line.bytes, styles, out)?;
        }
        let told = || member("error")?.get("text")?.as_str().map(str::to_owned);
        if let Some(error) = error.map(|error| error.to_string()).or_else(told) {
            writeln!(out, "  {wrong}error{wrong:#} {}", Plain(error))?;
        }
        if let (Some(frames), Some(message)) = (member("frames"), line_head.message) {
            writeln!(out, "  {faint}it completes a message of {frames} frames:{faint:#}")?;
            tree::message(message, 2, styles, out)?;
        }
        Ok(())
    }

    fn out(&mut self) -> &mut dyn Write {
        &mut self.out.out
    }
}

/// Writes offsets and bytes on the left and the field on the right, indented by its depth.
fn row(span: &Span, frame: &[u8], styles: &Styles, out: &mut dyn Write) -> io::Result<()> {
    let Styles { name: label, faint, .. } = *styles;
    let indent = "  ".repeat(span.depth);
    let (start, end) = (span.range.start, span.range.end);
    if span.value.is_empty() {
        return writeln!(
            out,
            "{faint}{start:6}..{end:<6}{faint:#} {:25} {indent}{label}{}{label:#}",
            "",
            Plain(&span.name)
        );
    }
    let bytes = frame.get(span.range.clone()).filter(|_| !span.is_hidden).unwrap_or_default();
    let shown = hex::encode(&bytes[..bytes.len().min(SHOWN)]);
    let dots = if bytes.len() > SHOWN { "." } else { "" };
    let value: String = if span.value.chars().count() > 72 {
        span.value.chars().take(69).chain("...".chars()).collect()
    } else {
        span.value.clone()
    };
    let (name, value) = (Plain(&span.name), Plain(value));
    let bytes = format!("{shown}{dots}");
    writeln!(out, "{faint}{start:6}..{end:<6} {bytes:25}{faint:#} {indent}{label}{name}{label:#} {value}")
}
