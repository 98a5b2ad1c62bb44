//! Regular expressions.

use regex_automata::nfa::thompson::WhichCaptures;
use regex_automata::util::syntax;
use std::fmt;
use std::sync::Arc;

/// The maximum size of a compiled pattern. `\w` knows all letters, so each of its repetitions takes up to 50 KB.
const MAX_COMPILED_BYTES: Option<usize> = Some(64 << 20);

/// A search that remembered groups would need memory for each of them in each state.
const GROUPS: WhichCaptures = WhichCaptures::Implicit;

type Search = dyn Fn(&str) -> bool + Send + Sync + std::panic::RefUnwindSafe;

/// A regular expression, in the syntax of the crate `regex`.
#[derive(Clone)]
pub struct Pattern {
    text: String,
    pub(super) is_match: Arc<Search>,
}

impl Pattern {
    /// Compiles a pattern.
    ///
    /// # Errors
    /// A description of the syntax error, or that the pattern is too large.
    pub fn new(text: &str) -> Result<Self, String> {
        // The lines before the last one repeat the pattern.
        let reason = |error: String| error.lines().last().unwrap_or_default().replace("error: ", "");
        let parsed = syntax::parse(text).map_err(|error| reason(error.to_string()))?;

        #[cfg(feature = "fast")]
        let search = {
            use regex_automata::meta::{Builder, Config};
            let config = Config::new().nfa_size_limit(MAX_COMPILED_BYTES).which_captures(GROUPS);
            let regex = Builder::new().configure(config).build_from_hir(&parsed).ok();
            regex.map(|regex| move |text: &str| regex.is_match(text))
        };
        // Without the fast engines there is only this one, and the code that chooses among them would be dead weight.
        #[cfg(not(feature = "fast"))]
        let search = {
            use regex_automata::nfa::thompson::{Compiler, Config, pikevm::PikeVM};
            let config = Config::new().nfa_size_limit(MAX_COMPILED_BYTES).which_captures(GROUPS);
            let states = Compiler::new().configure(config).build_from_hir(&parsed).ok();
            states.and_then(|states| PikeVM::new_from_nfa(states).ok()).map(|engine| {
                let copy = engine.clone();
                let caches = regex_automata::util::pool::Pool::new(move || copy.create_cache());
                move |text: &str| engine.is_match(&mut caches.get(), text)
            })
        };

        let search = search.ok_or("it is too large; use fewer repetitions")?;
        Ok(Self { text: text.into(), is_match: Arc::new(search) })
    }

    /// Returns the pattern as text.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.text
    }
}

impl PartialEq for Pattern {
    fn eq(&self, other: &Self) -> bool {
        self.text == other.text
    }
}

impl fmt::Debug for Pattern {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Pattern").field(&self.text).finish()
    }
}
