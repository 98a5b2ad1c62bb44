//! Finds the frames that match a filter.

use super::Capture;
use super::sieve::Sieve;
use crate::Failure;
use wasm_bindgen::prelude::wasm_bindgen;
use wirescope::Line;
use wirescope::filter::Filter;

/// A filter in the language of the option `--where` (docs/inspector/filters.md).
#[wasm_bindgen]
#[derive(Debug)]
pub struct Test(Filter, Sieve);

#[wasm_bindgen]
impl Test {
    /// Parses a filter.
    ///
    /// # Errors
    /// Returns the position of the error, and the expected input.
    #[wasm_bindgen(constructor)]
    pub fn parse(text: &str) -> Result<Self, Failure> {
        let filter = Filter::checked(text)?;
        let sieve = Sieve::of(filter.expr());
        Ok(Self(filter, sieve))
    }
}

#[wasm_bindgen]
impl Capture {
    /// Returns the frames between `from` and `to` that match a filter.
    ///
    /// # Errors
    /// Returns an error if a frame does not exist.
    pub fn matches(&self, test: &Test, from: usize, to: usize) -> Result<Vec<u32>, Failure> {
        // Decoding a frame is slow, and its type often decides.
        let by_type: Vec<_> = self.frames.kinds.iter().map(|kind| test.0.matches_type(&kind.name)).collect();
        let mut found = Vec::new();
        for index in from..to {
            let kind = self.frames.types.get(index).filter(|_| self.edits.get(&index).is_none());
            let is_match = match kind.and_then(|kind| *by_type.get(usize::from(*kind))?) {
                Some(is_match) => is_match,
                None if kind.is_some() && !self.may_match(&test.1, index) => false,
                None => self.satisfies(test, index, &self.tested(index)?),
            };
            if is_match {
                found.push(u32::try_from(index).unwrap_or(u32::MAX));
            }
        }
        Ok(found)
    }

    /// Like [`summary`](Self::summary), but describes a batch by its first message that matches a filter.
    ///
    /// # Errors
    /// Returns an error if the frame does not exist.
    #[wasm_bindgen(js_name = summaryMatching)]
    pub fn summary_matching(&self, test: &Test, index: usize) -> Result<String, Failure> {
        let mut line = self.tested(index)?;
        line.focus(&mut |line| self.satisfies(test, index, line));
        Ok(line.summary(&|id| self.frames.queue(index, id)))
    }

    fn tested(&self, index: usize) -> Result<Line, Failure> {
        let mut line = self.line_of(index)?;
        self.frames.name_only_file(&mut line);
        Ok(line)
    }

    fn satisfies(&self, test: &Test, index: usize, line: &Line) -> bool {
        test.0.matches_with(line, &|id| self.frames.uri(index, id))
    }
}
