//! Turns a result with an error code into an error, so that `Ok` means that the whole request succeeded.

use super::Output;
use crate::message::{self, AckResult, CreateQueue, EnqueueResult, ExtendLeaseResult, Message, NackResult};
use crate::metadata::SUCCEEDED;
use crate::session::incoming::{Stored, refusal};
use crate::session::item_count;
use crate::{Batch, ErrorCode, Opcode, RequestId};
use alloc::format;
use alloc::string::ToString;
use core::mem;

/// The result with which a request has succeeded.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Expected {
    /// The code `Ok`, if the result has a code.
    Ok,
    /// `Ok` or `QueueAlreadyExists`. A `CreateQueue` without settings asks only that the queue exists.
    Queue,
    /// `Ok` for each of so many items.
    Items(usize),
}

impl Expected {
    #[inline]
    pub(super) fn of(request: &Message<'_>) -> Self {
        match request {
            Message::CreateQueue(create)
                if *create == CreateQueue { name: create.name, ..Default::default() } =>
            {
                Self::Queue
            }
            _ => item_count(request).map_or(Self::Ok, Self::Items),
        }
    }
}

/// The codes of a batch's result.
#[derive(Default)]
struct Tally {
    items: usize,
    succeeded: usize,
    first_failure: Option<ErrorCode>,
}

impl Tally {
    fn of(result: &Stored) -> Self {
        match result.header.opcode {
            Opcode::ENQUEUE_RESULT => Self::count::<EnqueueResult<'_>>(result, |item| item.error_code),
            Opcode::ACK_RESULT => Self::count::<AckResult<'_>>(result, |code| code),
            Opcode::NACK_RESULT => Self::count::<NackResult<'_>>(result, |code| code),
            _ => Self::count::<ExtendLeaseResult<'_>>(result, |item| item.error_code),
        }
    }

    fn count<'r, T: Batch>(result: &'r Stored, code: impl Fn(T::Item<'r>) -> ErrorCode) -> Self {
        let mut tally = Self::default();
        // The result was checked when it arrived. An item that cannot be read would count as missing.
        let Ok(items) = result.operation().stream::<T>() else { return tally };
        for code in items.map_while(Result::ok).map(code) {
            tally.items = tally.items.saturating_add(1);
            if code.is_ok() {
                tally.succeeded = tally.succeeded.saturating_add(1);
            } else {
                tally.first_failure.get_or_insert(code);
            }
        }
        tally
    }
}

/// # Failed requests
impl Output {
    /// Returns the server's result, if the session has reported it as an error. Ask when you handle that
    /// [`Response`](super::ClientEvent::Response): a later event can replace the result.
    ///
    /// The result of an `Enqueue` has the ids of the stored messages. After `InternalError`, a failed one may be stored too.
    ///
    /// ```
    /// use fila_codec::session::client::Output;
    /// use fila_codec::{Message, RequestId};
    ///
    /// fn report(id: RequestId, session: &Output) {
    ///     let Some(Message::EnqueueResult(result)) = session.failed_result(id) else { return };
    ///     for (index, item) in result.results.iter().enumerate() {
    ///         match item.error_code.is_ok() {
    ///             true => println!("message {index} is stored as {}", item.message_id),
    ///             false => println!("message {index} has failed: {}", item.error_code),
    ///         }
    ///     }
    /// }
    /// ```
    #[must_use]
    pub fn failed_result(&self, id: RequestId) -> Option<Message<'_>> {
        self.failed_result.as_ref().filter(|result| result.header.request_id == id)?.decode().ok()
    }

    /// Replaces the answer to a call by an error, unless it is one or shows that the whole request succeeded.
    pub(super) fn check_codes(&mut self, expected: Expected, answer: &mut Stored) {
        if answer.is_error() {
            return;
        }
        let error = match expected {
            Expected::Items(count) => batch_error(count, answer),
            Expected::Ok | Expected::Queue => single_error(expected, answer),
        };
        if let Some(error) = error {
            self.failed_result = Some(mem::replace(answer, error));
        }
    }
}

/// Replaces `MessageNotFound` by `Ok` in the `AckResult` of a deployed cluster, which has one item.
///
/// The leader deletes the message and its lease when it replicates the `Ack`, and only then looks for that lease.
pub(super) fn correct_cluster_ack(result: &mut Stored) {
    if let Some(code) = result.body.get_mut(AckResult::COUNT_LEN)
        && ErrorCode(*code) == ErrorCode::MessageNotFound
    {
        *code = ErrorCode::Ok.0;
    }
}

/// Returns true if an answer shows that the server still works, so that waiting for the next one can succeed.
pub(super) fn shows_work(answer: &Stored) -> bool {
    fn any<'r, T: Batch>(result: &'r Stored, test: impl Fn(T::Item<'r>) -> bool) -> bool {
        result.operation().stream::<T>().is_ok_and(|items| items.map_while(Result::ok).any(test))
    }
    // `MessageNotFound` is the ordinary answer of a cluster, and after the end of a lease.
    let is_work = |code| matches!(code, ErrorCode::Ok | ErrorCode::MessageNotFound);
    match answer.header.opcode {
        Opcode::ENQUEUE_RESULT => any::<EnqueueResult<'_>>(answer, |item| is_work(item.error_code)),
        Opcode::ACK_RESULT => any::<AckResult<'_>>(answer, is_work),
        Opcode::NACK_RESULT => any::<NackResult<'_>>(answer, is_work),
        Opcode::EXTEND_LEASE_RESULT => any::<ExtendLeaseResult<'_>>(answer, |item| is_work(item.error_code)),
        _ => answer.operation().error_code().is_none_or(is_work),
    }
}

fn single_error(expected: Expected, result: &Stored) -> Option<Stored> {
    let code = result.operation().error_code()?;
    if code.is_ok() || (code == ErrorCode::QueueAlreadyExists && expected == Expected::Queue) {
        return None;
    }
    let text = match result.decode() {
        // The official server puts the name of the queue or the error of a script there.
        Ok(Message::CreateQueueResult(result)) if !result.queue_id.is_empty() => result.queue_id.as_str(),
        _ => "the server refused the request",
    };
    Some(Stored::new(&refusal(code, text).into(), result.header.request_id))
}

fn batch_error(count: usize, result: &Stored) -> Option<Stored> {
    let Tally { items, succeeded, first_failure } = Tally::of(result);
    let id = result.header.request_id;
    if items != count {
        let text = format!("expected {count} results but got {items}, so any item may have succeeded");
        return Some(Stored::new(&refusal(ErrorCode::InvalidFrame, &text).into(), id));
    }
    let code = first_failure?;
    let mut text = format!("{} of {count} items failed", count.saturating_sub(succeeded));
    if let Some(reason) = result.reason.as_deref().filter(|reason| !reason.is_empty()) {
        text = format!("{reason} ({text})");
    }
    let number = succeeded.to_string();
    let metadata = [(SUCCEEDED.into(), number.as_str().into())];
    Some(Stored::new(&message::Error { metadata: metadata[..].into(), ..refusal(code, &text) }.into(), id))
}
