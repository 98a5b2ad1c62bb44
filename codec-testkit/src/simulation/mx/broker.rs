//! Runs a broker session against a scripted client that never waits for a response, and asserts the laws of a
//! session after every step.

use crate::simulation::is_deadline;
use crate::simulation::trace::{self, Step, call};
use std::collections::VecDeque;
use std::time::Duration;

use mx_codec::json::Object;
use mx_codec::names::*;
use mx_codec::payload::{Auth, AuthOk, MessageDelivered, Publish, PublishOk};
use mx_codec::session::Error;
use mx_codec::session::broker::{BrokerEvent, Input, Output, Settings, Unanswered, accept};
use mx_codec::{Command, Encode, LIMITS, Message, Split, split_frame};

/// The default of a session.
const MAX_FAILED_LOGINS: usize = 3;

/// The members of all commands, with valid values.
const MEMBERS: [(&str, &str); 19] = [
    ("clientName", "\"c\""),
    ("username", "\"u\""),
    ("password", "\"p\""),
    ("name", "\"n\""),
    ("type", "\"topic\""),
    ("durable", "true"),
    ("exclusive", "true"),
    ("autoDelete", "true"),
    ("maxDeliveryCount", "3"),
    ("deadLetterQueue", "\"d\""),
    ("queueName", "\"q\""),
    ("exchangeName", "\"e\""),
    ("routingKey", "\"\""),
    ("arguments", "{}"),
    ("headers", "{}"),
    ("deliveryTag", "\"t\""),
    ("consumerTag", "\"t\""),
    ("requeue", "true"),
    (r"\ud800", "0"),
];
const VALUES: [&str; 10] =
    ["null", "3.0", "1e400", "-0", "false", "[]", "{}", "\" \"", r#""\ud800""#, "\"x\""];

/// Runs the steps that the bytes choose. Then the application answers all commands.
pub fn run(bytes: &[u8]) {
    let Some((first, steps)) = bytes.split_first() else { return };
    super::within_memory(256 << 10, steps.len(), || run_steps(*first, steps));
}

fn run_steps(first: u8, steps: &[u8]) -> (Input, Output) {
    let login_timeout = [None, Some(0), Some(5), Some(60)][usize::from(first % 4)].map(Duration::from_secs);
    trace::report(Step::Connection("mx"));
    let (mut input, mut output) =
        accept(Settings { connection_id: "c".into(), login_timeout }, Duration::ZERO);
    let max_requests = [100_000, 1, 3, 9][usize::from(first / 4 % 4)];
    let input_timeout = Duration::from_secs([0, 0, 8, 60][usize::from(first / 16 % 4)]);
    output.set_limits(output.limits().with_input_timeout(input_timeout).with_max_requests(max_requests));
    let deadline = [Some(30), None, Some(5), Some(60)][usize::from(first % 4)].map(Duration::from_secs);
    let mut world = World { deadline, ..World::default() };
    for step in steps.as_chunks::<2>().0 {
        let (action, choice) = (usize::from(step[0]), usize::from(step[1]));
        match action % 16 {
            0 => world.send(CONNECT, None),
            1 => world.send(AUTH, None),
            2 => world.send(PUBLISH, None),
            3 => world.send(COMMANDS[choice % 14], None),
            4 | 5 => world.send(COMMANDS[1 + action / 16 % 13], Some(choice)),
            6 | 7 => world.answer(choice, &mut output),
            8 => {
                world.now += Duration::from_millis(choice as u64 * 40);
                call!(output.timed_out(world.now));
            }
            10 if action < 64 => world.pause_reading(choice, &mut input, &mut output),
            9 if action < 32 && choice < 32 => world.damage(step[1]),
            _ => world.receive(choice * 4, &mut input, &mut output),
        }
        if !world.take_events(&mut input, &mut output) {
            return (input, output);
        }
    }
    while !world.wire.is_empty() || world.auth.is_some() || !world.publishes.is_empty() {
        world.answer(0, &mut output);
        world.receive(4096, &mut input, &mut output);
        if !world.take_events(&mut input, &mut output) {
            break;
        }
    }
    (input, output)
}

/// A command of the client.
struct Sent {
    id: String,
    name: &'static str,
    is_valid: bool,
}

#[derive(Default)]
struct World {
    now: Duration,
    deadline: Option<Duration>,
    last_id: usize,
    /// Frames on their way. Damaged ones have no command.
    wire: VecDeque<(Vec<u8>, Option<Sent>)>,
    /// Complete frames without an event or a response.
    arrived: VecDeque<Option<Sent>>,
    auth: Option<(String, Unanswered<Auth<'static>>)>,
    publishes: Vec<(String, Unanswered<Publish<'static>>)>,
    is_connected: bool,
    is_logged_in: bool,
    failed_logins: usize,
    /// The time at which the first byte of an incomplete frame arrived, plus that of later pauses.
    unfinished: Option<Duration>,
}

/// Returns the id and the error code of each transmitted response. The code of a success is empty.
fn responses(output: &mut Output) -> Vec<(String, String)> {
    let (mut bytes, mut responses) = (Vec::new(), Vec::new());
    output.transmit_into(&mut bytes);
    trace::sent(&bytes);
    let mut rest = &bytes[..];
    while let Split::Frame { frame, rest: next } = split_frame(rest, &LIMITS).unwrap() {
        rest = next;
        let Message::Response(response) = *frame.decode(&LIMITS).unwrap().message() else { panic!() };
        let code = response.result().err().map(|failure| failure.code.to_string());
        responses.push((response.request_id.to_string(), code.unwrap_or_default()));
    }
    responses
}

impl World {
    /// Sends a command. `odd` chooses a member to repeat with another value.
    fn send(&mut self, name: &'static str, odd: Option<usize>) {
        self.last_id += 1;
        let repeated = odd.map(|choice| (MEMBERS[choice % 19].0, VALUES[choice % 10]));
        let members = MEMBERS[..18].iter().copied().chain(repeated);
        let members: Vec<_> = members.map(|(name, value)| format!("\"{name}\":{value}")).collect();
        let payload = format!("{{\"message\":0,{}}}", members.join(","));
        let (id, mut bytes) = (self.last_id.to_string(), Vec::new());
        Command::new(name, &id, Object::new(&payload).unwrap()).encode(&mut bytes, &LIMITS).unwrap();
        self.wire.push_back((bytes, Some(Sent { id, name, is_valid: odd.is_none() })));
    }

    fn damage(&mut self, len: u8) {
        self.wire.push_back(([vec![0, 0, 0, len], vec![b'['; len.into()]].concat(), None));
    }

    fn receive(&mut self, most: usize, input: &mut Input, output: &mut Output) {
        let mut bytes = Vec::new();
        // Bytes that wait for the login stay far below their limit.
        while bytes.len() < most
            && self.arrived.len() < 1000
            && let Some((frame, _)) = self.wire.front_mut()
        {
            bytes.extend(frame.drain(..frame.len().min(most - bytes.len())));
            self.unfinished.get_or_insert(self.now);
            if frame.is_empty() {
                self.unfinished = None;
                self.arrived.push_back(self.wire.pop_front().unwrap().1);
            }
        }
        trace::report(Step::Received(&bytes, self.now));
        crate::receive!(input, *output, bytes, self.now);
    }

    /// Reads, and then lets time pass while the application takes no events.
    fn pause_reading(&mut self, choice: usize, input: &mut Input, output: &mut Output) {
        self.receive(choice, input, output);
        call!(output.pause_reading());
        let time = Duration::from_millis(choice as u64 * 40);
        self.now += time;
        self.unfinished = self.unfinished.map(|start| start + time);
        call!(output.timed_out(self.now));
        assert!(!output.wants_input() && output.deadline().is_none_or(|deadline| deadline > self.now));
        call!(output.resume_reading());
        call!(output.timed_out(self.now));
    }

    fn answer(&mut self, choice: usize, output: &mut Output) {
        let text = "".into();
        if let Some((id, command)) = self.auth.take() {
            self.is_logged_in = choice < 160;
            let code = if self.is_logged_in { "" } else { ERR_AUTH_FAILED };
            if self.is_logged_in {
                self.deadline = None;
                call!(output.accept(
                    command,
                    &AuthOk { authenticated: true, username: text, connection_id: text, message: text },
                ));
            } else {
                self.failed_logins += 1;
                call!(output.refuse(command, code, ""));
            }
            assert_eq!(responses(output), [(id, code.to_owned())]);
            assert_eq!(output.has_ended(), self.failed_logins == MAX_FAILED_LOGINS);
            let is_due = self.arrived.is_empty() || output.deadline() == Some(self.now);
            assert!(is_due || output.has_ended(), "commands are stuck");
        } else if !self.publishes.is_empty() {
            let (id, command) = self.publishes.remove(choice % self.publishes.len());
            call!(output.accept(command, &PublishOk { exchange_name: text, routed_queues: 1 }));
            assert_eq!(responses(output), [(id, String::new())]);
        }
    }

    /// Removes the next command. Also returns the code with which the session must answer it itself, if any.
    fn next_command(&mut self) -> (Sent, Option<&'static str>) {
        assert!(self.auth.is_none(), "a command did not wait for the login");
        let sent = self.arrived.pop_front().unwrap().unwrap();
        self.is_connected |= sent.name == CONNECT;
        let code = match sent.name {
            HEARTBEAT => Some(ERR_UNKNOWN_COMMAND),
            CONNECT => Some(""),
            AUTH if !self.is_connected => Some(ERR_CONNECT_REQUIRED),
            AUTH => self.is_logged_in.then_some(ERR_ALREADY_AUTHENTICATED),
            _ => (!self.is_logged_in).then_some(ERR_AUTH_REQUIRED),
        };
        (sent, code)
    }

    /// Returns false if the connection has ended.
    fn take_events(&mut self, input: &mut Input, output: &mut Output) -> bool {
        let is_late = self.deadline.is_some_and(|deadline| deadline <= self.now);
        loop {
            let event = trace::next(input.next(output));
            for (id, code) in responses(output) {
                let (sent, expected) = self.next_command();
                let is_excess =
                    self.publishes.len() >= output.limits().max_requests() && code == ERR_INTERNAL;
                let is_invalid = is_excess || (!sent.is_valid && code.starts_with("ERR_INVALID"));
                assert!(id == sent.id && expected.map_or(is_invalid, |expected| expected == code), "{code}");
            }
            assert_eq!(matches!(event, Err(Error::Silent)), is_late);
            match event {
                Ok(Some(event)) => self.take_event(event, output),
                Ok(None) => break,
                Err(error) => {
                    let timeout = output.limits().input_timeout();
                    let is_slow = self.unfinished.is_some_and(|start| self.now >= start + timeout)
                        && !timeout.is_zero();
                    let is_damaged = matches!(self.arrived.front(), Some(None));
                    let is_locked_out = self.failed_logins == MAX_FAILED_LOGINS;
                    let is_over_limit = (is_slow || is_locked_out) && error.is_over_limit();
                    assert!(is_late || is_damaged || is_over_limit, "{error}");
                    if let Some((_, command)) = self.auth.take() {
                        call!(output.refuse(command, ERR_AUTH_FAILED, ""));
                    }
                    assert_eq!(trace::next(input.next(output)).unwrap_err().to_string(), error.to_string());
                    assert!(error.is_fatal() && output.deadline().is_none());
                    return false;
                }
            }
        }
        assert!(self.arrived.is_empty() || self.auth.is_some(), "a command is lost");
        let is_timed =
            self.unfinished.is_some() && self.auth.is_none() && !output.limits().input_timeout().is_zero();
        assert!(if is_timed {
            output.deadline() > Some(self.now)
        } else {
            is_deadline(output.deadline(), self.deadline, self.now)
        });
        assert_eq!(output.fill().pending, self.publishes.len() + usize::from(self.auth.is_some()));
        let holds_input =
            self.auth.is_some() && (!self.arrived.is_empty() || output.fill().buffered_bytes > 0);
        assert_eq!(output.wants_input(), !holds_input);
        assert!(self.publishes.len() <= output.limits().max_requests());
        true
    }

    fn take_event(&mut self, event: BrokerEvent<'_>, output: &mut Output) {
        let (Sent { id, name, .. }, None) = self.next_command() else { panic!("{event:?} is not allowed") };
        assert!(format!("{event:?}").contains(&format!("({name} {id},")));
        match event {
            BrokerEvent::Auth(command, _) => self.auth = Some((id, command)),
            BrokerEvent::Publish(command, Publish { message: body, headers, routing_key, .. }) => {
                let delivery = MessageDelivered { body, headers, routing_key, ..MessageDelivered::default() };
                call!(output.deliver(&delivery)).expect("a message cannot be delivered");
                trace::sent(output.transmit());
                self.publishes.push((id, command));
            }
            other => {
                other.refuse(output, ERR_QUEUE_NOT_FOUND, "");
                assert_eq!(responses(output), [(id, ERR_QUEUE_NOT_FOUND.to_owned())]);
            }
        }
    }
}
