//! Finds the frames that match a filter.

use super::Capture;
use crate::Failure;
use wirescope::filter::Filter;

/// A filter in the language of the option `--where` (docs/filters.md).
#[derive(Debug)]
pub struct Test(Filter);

impl Test {
    /// Parses a filter.
    ///
    /// # Errors
    /// Returns the position of the error, and the expected input.
    pub fn parse(text: &str) -> Result<Self, Failure> {
        let filter = Filter::parse(text).map_err(|error| error.to_string())?;
        filter.mistake().map(str::to_owned).map_or(Ok(Self(filter)), Err)
    }
}

impl Capture {
    /// Returns the frames between `from` and `to` that match a filter.
    ///
    /// # Errors
    /// Returns an error if a frame does not exist.
    pub fn matches(&self, test: &Test, from: usize, to: usize) -> Result<Vec<u32>, Failure> {
        let mut found = Vec::new();
        for index in from..to {
            if test.0.matches(&self.line_of(index)?) {
                found.push(u32::try_from(index).unwrap_or(u32::MAX));
            }
        }
        Ok(found)
    }
}
