//! Reports the steps of a simulation, so that a person can read a finding. The program `replay` prints them.

use std::fmt::Debug;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

/// A step of the session under test.
#[derive(Debug)]
pub enum Step<'a> {
    /// The session starts on a new connection, of the protocol with this name.
    Connection(&'a str),
    /// A call with its arguments and its result.
    Call(&'a str),
    /// An event or an error.
    Event(&'a dyn Debug),
    /// Bytes for the session, and their time.
    Received(&'a [u8], Duration),
    /// Bytes from the session.
    Sent(&'a [u8]),
}

static LISTENER: OnceLock<fn(Step<'_>)> = OnceLock::new();
static IS_MUTED: AtomicBool = AtomicBool::new(false);

/// Passes all further steps of this program to `listener`.
///
/// # Panics
/// Panics if there is a listener already.
pub fn listen(listener: fn(Step<'_>)) {
    LISTENER.set(listener).expect("a second listener");
}

pub(crate) fn is_on() -> bool {
    !cfg!(fuzzing) && LISTENER.get().is_some() && !IS_MUTED.load(Ordering::Relaxed)
}

/// Runs the steps of another session than the one under test.
#[cfg(feature = "oracles")]
pub(crate) fn muted<R>(work: impl FnOnce() -> R) -> R {
    IS_MUTED.store(true, Ordering::Relaxed);
    let result = work();
    IS_MUTED.store(false, Ordering::Relaxed);
    result
}

pub(crate) fn report(step: Step<'_>) {
    if is_on() {
        crate::alloc_count::uncounted(|| LISTENER.wait()(step));
    }
}

/// Reports the result of a session's `next`, and returns it.
pub(crate) fn next<T: Debug, E: Debug>(result: Result<Option<T>, E>) -> Result<Option<T>, E> {
    match &result {
        Ok(Some(event)) => report(Step::Event(event)),
        Ok(None) => {}
        Err(error) => report(Step::Event(&Err::<(), _>(error))),
    }
    result
}

/// Reports bytes from a session, and returns them.
pub(crate) fn sent<B: AsRef<[u8]>>(bytes: B) -> B {
    report(Step::Sent(bytes.as_ref()));
    bytes
}

/// Makes a call, and reports it. The arguments must have no side effects, because they are evaluated twice.
macro_rules! call {
    ($($name:ident).+ ($($argument:expr),* $(,)?)) => {{
        use $crate::simulation::trace;
        let text = trace::is_on().then(|| trace::describe(stringify!($($name).+), &[$(&$argument),*]));
        trace::returned(text, $($name).+($($argument),*))
    }};
}
pub(crate) use call;

pub(crate) fn describe(path: &str, arguments: &[&dyn Debug]) -> String {
    let arguments: Vec<_> = arguments.iter().map(|argument| format!("{argument:?}")).collect();
    format!("{}({})", path.rsplit('.').next().unwrap_or(path).trim(), arguments.join(", "))
}

pub(crate) fn returned<R: Debug>(call: Option<String>, result: R) -> R {
    if let Some(call) = call {
        report(Step::Call(format!("{call} -> {result:?}").trim_end_matches(" -> ()")));
    }
    result
}
