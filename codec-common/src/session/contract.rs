//! The loop that drives every session.

use super::{Fill, SessionLimits};
use alloc::vec::Vec;
use core::time::Duration;

/// One side of a connection, without I/O and without a clock.
///
/// The `Output` of every client and server implements this trait, so one loop can drive them all. Each also has
/// these methods itself, or on its `Input`: you need the trait only for code that serves several protocols.
///
/// # The loop
///
/// You provide the connection and the time, a [`Duration`] since any fixed moment. A time that goes backwards is
/// ignored. Repeat these steps:
///
/// 1. Handle events until [`next`](Self::next) returns `None`, or the session [is congested](Self::is_congested).
/// 2. If the last bytes are written, take the next ones with [`transmit_into`](Self::transmit_into).
/// 3. If the session [has ended](Self::has_ended), write the remaining bytes and close the connection. No timer
///    runs any more, so give that write a timeout. A Fila server first answers its open requests.
/// 4. Wait for one of these. If a read and a write are both possible, let neither starve the other.
///    - a read into [`space`](Self::space), if the session [wants input](Self::wants_input). Pass its length to
///      [`received`](Self::received).
///    - a write. **Read while you write**: a peer may read nothing until you have read its answers. If
///      some bytes remain unwritten, call [`wrote_part`](Self::wrote_part).
///    - the [`deadline`](Self::deadline), but only if no read is possible: it may bring the answer. Call
///      [`timed_out`](Self::timed_out).
///
/// ```
/// use codec_common::session::Session;
/// use core::time::Duration;
/// # use std::io;
///
/// /// A connection that can wait for reading, writing and a time at once.
/// trait Socket {
///     /// Reads or writes once, or waits until the deadline. Returns the number of bytes read.
///     /// The end of the stream is an error.
///     fn transfer(&mut self, space: Option<&mut [u8]>, unsent: &mut Vec<u8>, deadline: Option<Duration>)
///     -> io::Result<usize>;
///     fn now(&self) -> Duration;
///     fn close(self, unsent: &[u8]) -> io::Result<()>;
/// }
///
/// fn run<S: Session>(
///     (mut input, mut session): (S::Input, S),
///     mut socket: impl Socket,
///     mut handle: impl FnMut(Result<S::Event<'_>, S::Error>, &mut S),
/// ) -> io::Result<()> {
///     let mut unsent = Vec::new();
///     loop {
///         while !session.is_congested() && let Some(event) = session.next(&mut input).transpose() {
///             let is_fatal = event.as_ref().is_err_and(S::is_fatal);
///             handle(event, &mut session);
///             if is_fatal {
///                 break;
///             }
///         }
///         if unsent.is_empty() || session.has_ended() {
///             session.transmit_into(&mut unsent);
///         }
///         if session.has_ended() {
///             return socket.close(&unsent);
///         }
///         let space = session.wants_input().then(|| S::space(&mut input));
///         let before = unsent.len();
///         let len = socket.transfer(space, &mut unsent, session.deadline())?;
///         if (1..before).contains(&unsent.len()) {
///             session.wrote_part();
///         }
///         match len {
///             0 => session.timed_out(socket.now()),
///             len => session.received(&mut input, len, socket.now()),
///         }
///     }
/// }
/// ```
///
/// This loop keeps a connection within its [limits](SessionLimits). They do not cover the messages that you
/// keep or deliver, or the settlements that you have not answered. If your own program is too busy for more events, call
/// [`pause_reading`](Self::pause_reading) and continue the loop.
pub trait Session {
    /// The receive buffer. It is a separate value, so that you can answer an event that borrows from it.
    type Input;
    /// A message of the peer, or a result.
    type Event<'i>;
    /// The error of [`next`](Self::next).
    type Error: core::error::Error + Send + Sync + 'static;

    /// Returns the next event; `None` if more bytes are needed.
    ///
    /// # Errors
    /// If the peer sent something invalid, exceeded a limit or does not respond.
    fn next<'i>(&mut self, input: &'i mut Self::Input) -> Result<Option<Self::Event<'i>>, Self::Error>;

    /// Returns true if an error ends the connection. [`next`](Self::next) then repeats it.
    fn is_fatal(error: &Self::Error) -> bool;

    /// Returns true if a server's client does not read its answers fast enough: more than 1 MiB waits, or half of
    /// [`max_unsent`](SessionLimits::max_unsent). Take no events and deliver no messages until that changes.
    ///
    /// A client is never congested, because its server may read nothing until it has written.
    fn is_congested(&self) -> bool;

    /// Moves the bytes to send to the end of `buffer`.
    fn transmit_into(&mut self, buffer: &mut Vec<u8>);

    /// Tells the session that a write has taken some of the transmitted bytes, but not all.
    ///
    /// That shows that a slow peer lives, although it cannot answer a heartbeat request yet. Do not call this
    /// after a complete write, which also succeeds if the peer is dead.
    fn wrote_part(&mut self);

    /// Returns true if no further event comes on this connection.
    fn has_ended(&self) -> bool;

    /// Returns true if the loop should read: all events are taken, reading is not paused, the session is not
    /// congested, and no input waits for your answer to the login.
    fn wants_input(&self) -> bool;

    /// Returns the buffer to read into.
    fn space(input: &mut Self::Input) -> &mut [u8];

    /// Adds the first `len` bytes of the last [`space`](Self::space).
    fn received(&mut self, input: &mut Self::Input, len: usize, now: Duration);

    /// Returns the time at which to call [`timed_out`](Self::timed_out) and [`next`](Self::next) if no bytes arrive
    /// before. It is due at once if received bytes wait, unless the session is paused or congested.
    fn deadline(&self) -> Option<Duration>;

    /// Runs the timers that are due. You can call it at any time: a client reports no timeout while received
    /// bytes wait that may contain the answer, unless reading is paused.
    fn timed_out(&mut self, now: Duration);

    /// Tells the session that you stop reading, and possibly taking events. Keep writing and running the timers.
    ///
    /// The peer's silence then does not count, and heartbeats still go out. The time limits of the login and of a
    /// client's requests still apply, on both sides: MessageX has no heartbeats, so its client gives up after three
    /// timeouts.
    fn pause_reading(&mut self);

    /// Ends a [pause](Self::pause_reading).
    fn resume_reading(&mut self);

    /// Returns how full the session is.
    fn fill(&self) -> Fill;

    /// Returns the limits that apply: those that you have set, and the defaults of this session.
    fn limits(&self) -> SessionLimits;

    /// Replaces the limits, also for later connections of a client. What is already stored remains.
    ///
    /// Those that are not set in `limits` return to the defaults of this session, so start from
    /// [`limits`](Self::limits) to change only one.
    fn set_limits(&mut self, limits: SessionLimits);
}
