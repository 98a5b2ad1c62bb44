//! `wirescope map`.

use super::args::MapArgs;
use super::json_input::JsonInput;
use super::output::{Stdout, plain};
use super::{Failure, Outcome, invalid_json};
use crate::map::{Settings, Side, case, expand, from_aws, map_with_text};
use crate::text::plain::{Plain, write_json};
use bridge_codec::Code;
use serde_json::{Value, json};
use std::io::{self, Write};
use std::path::Path;
use std::time::SystemTime;

pub(super) fn run(args: &MapArgs) -> Result<Outcome, Failure> {
    match (&args.cases, args.from, args.to) {
        (Some(cases), ..) => run_cases(cases, args),
        (None, Some(from), Some(to)) => run_messages(from, to, args),
        _ => Err(Failure::Usage("--from and --to are needed".into())),
    }
}

/// Maps a sequence of messages.
fn run_messages(from: Side, to: Side, args: &MapArgs) -> Result<Outcome, Failure> {
    let options = serde_json::from_str(&args.options)
        .map_err(|error| Failure::Usage(format!("--options: {}", invalid_json(&error))))?;
    let settings = Settings::read(&options, SystemTime::now().into())
        .map_err(|error| Failure::Usage(format!("--options: {error}")))?;
    let mut settings = settings.with_rules(args.rules);
    let mut out = plain();
    let mut outcome = Outcome::Clean;
    let mut input = JsonInput::open(&args.file)?;
    for number in 1.. {
        let Some(message) = input.next() else { break };
        // Results are matched with messages by their order, so none may be left out.
        let message = message?.1.map_err(|error| {
            let file = Plain(args.file.display());
            Failure::Usage(format!("message {number} of {file}: {error}; the rest of the input was not read"))
        })?;
        let aws = if from == Side::Sqs { from_aws(&message) } else { None };
        for message in aws.unwrap_or_else(|| vec![Ok(message)]) {
            match message.and_then(|message| map_with_text(from, to, &message, input.last_text(), &settings))
            {
                Ok(mapping) => {
                    if !mapping.arrives() {
                        outcome = Outcome::Malformed;
                    }
                    let is_bad_topic =
                        mapping.error().is_some_and(|error| error.code() == Code::InvalidTopic);
                    if to == Side::Mqtt && is_bad_topic && !settings.has_address() {
                        say!(r#"message {number}: has no topic; add --options '{{"default_topic":"NAME"}}'"#);
                    }
                    write(&mapping.to_json(), args, &mut out)?;
                }
                Err(error) => {
                    say!("message {number}: {}", Plain(&error));
                    outcome = Outcome::Malformed;
                    write(&json!({ "invalid": error.to_string() }), args, &mut out)?;
                }
            }
            settings.next_message();
        }
    }
    out.flush()?;
    Ok(outcome)
}

/// Runs test cases. Writes their results, and reports those that differ from the expectation.
fn run_cases(path: &Path, args: &MapArgs) -> Result<Outcome, Failure> {
    let mut out = plain();
    let (mut run, mut failed) = (0_u64, 0_u64);
    for case in JsonInput::open(path)? {
        let (number, case) = case?;
        run += 1;
        let case = case.map_err(|error| (format!("line {number}"), error));
        let differences = match case.and_then(|case| check(&case, number)) {
            Ok((result, differences)) => {
                write(&result, args, &mut out)?;
                differences
            }
            Err((name, error)) => {
                write(&json!({ "invalid": error }), args, &mut out)?;
                vec![format!("{name}: {error}")]
            }
        };
        failed += u64::from(!differences.is_empty());
        for difference in differences {
            say!("{}", Plain(difference));
        }
    }
    out.flush()?;
    if failed == 0 {
        return Ok(Outcome::Clean);
    }
    say!("{failed} of {run} cases failed");
    Ok(Outcome::Malformed)
}

/// Runs a case. Returns its result and the differences from the expected one. The error contains the name of the case
/// and the reason why it cannot run.
fn check(case: &Value, line: u64) -> Result<(Value, Vec<String>), (String, String)> {
    let name = case.get("name").and_then(Value::as_str).map_or_else(|| format!("line {line}"), str::to_owned);
    let named = |error: crate::map::InputError| (name.clone(), error.to_string());
    let result = case::run(case).map_err(named)?;
    let expected =
        case.get("expect").filter(|expected| !expected.is_null()).map(expand).transpose().map_err(named)?;
    let differences = expected.map(|expected| case::differences(&expected, &result)).unwrap_or_default();
    Ok((result, differences.into_iter().map(|difference| format!("{name}: {difference}")).collect()))
}

fn write(value: &Value, args: &MapArgs, out: &mut Stdout) -> io::Result<()> {
    let text = if args.pretty { serde_json::to_string_pretty(value)? } else { value.to_string() };
    write_json(&text, out)?;
    out.write_all(b"\n")
}
