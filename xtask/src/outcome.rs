//! The results of a step.

use std::fmt;

use anyhow::Result;

/// An end of a step that is neither a success nor a fault of the code. Steps return it as an error, or as its context.
#[derive(Debug)]
pub(crate) enum Stop {
    /// This program, toolchain or target is not available. CI counts that as a failure.
    Missing(String),
    /// Data is missing that cannot be installed.
    NoData(&'static str),
}

impl fmt::Display for Stop {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Missing(what) => write!(f, "{what} is not available"),
            Self::NoData(why) => f.write_str(why),
        }
    }
}

impl std::error::Error for Stop {}

/// The result of a step.
#[derive(Debug, PartialEq)]
pub(crate) enum Outcome {
    /// It found nothing wrong.
    Passed,
    /// It found something wrong.
    Failed,
    /// The step, or the rest of it, did not run, for this reason.
    Skipped(String),
}

impl Outcome {
    /// Classifies the return value of a step.
    pub(crate) fn of(result: &Result<()>, is_ci: bool) -> Self {
        let Err(error) = result else { return Self::Passed };
        match error.downcast_ref() {
            Some(Stop::Missing(_)) if is_ci => Self::Failed,
            Some(stop) => Self::Skipped(stop.to_string()),
            None => Self::Failed,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use anyhow::anyhow;

    #[test]
    fn a_failed_installation_skips_a_step_except_in_ci() {
        let result = Err(anyhow!("rustup failed").context(Stop::Missing("Miri".into())));
        assert_eq!(Outcome::of(&result, false), Outcome::Skipped("Miri is not available".into()));
        assert_eq!(Outcome::of(&result, true), Outcome::Failed);
        assert_eq!(Outcome::of(&Err(anyhow!("a test failed")), false), Outcome::Failed);
    }
}
