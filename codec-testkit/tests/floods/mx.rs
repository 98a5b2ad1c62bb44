//! The floods of a MessageX client.

use codec_common::session::{LOGIN_FRAME, SessionLimits};
use codec_testkit::mx::frame;
use mx_codec::payload::{AuthOk, ConsumeOk};
use mx_codec::session::broker::{BrokerEvent, Output, Settings, accept};
use mx_codec::{MAX_TEXT, names};
use serde_json::{Value, json};

use crate::Floods;
use crate::server::{Answer, NOW, Server, measure};

pub const FLOODS: Floods = Floods { protocol: "MessageX", before_login, after_login };

const PASSWORD: &str = "secret";

fn application(event: BrokerEvent<'_>, session: &mut Output) -> Option<Answer<Output>> {
    match event {
        BrokerEvent::Auth(command, auth) if auth.password.0 == PASSWORD => {
            session.accept(command, &AuthOk::default());
        }
        BrokerEvent::Consume(command, consume) => {
            // The official broker's tags are UUIDs, which have 36 characters.
            let tag = format!("{:36.6}", consume.queue_name.to_cow());
            let consumer = ConsumeOk {
                consumer_tag: (&tag).into(),
                queue_name: consume.queue_name,
                prefetch_count: 1,
                message: "".into(),
            };
            session.accept(command, &consumer);
        }
        BrokerEvent::Cancel(command, _) => {
            return Some(Box::new(|session| {
                session.refuse(command, names::ERR_CONSUMER_NOT_FOUND, "no such consumer")
            }));
        }
        other => other.refuse(session, names::ERR_INTERNAL, "refused"),
    }
    None
}

fn connected(limits: SessionLimits, flood: impl FnOnce(&mut Server<Output>)) -> usize {
    let settings = Settings { connection_id: "c".into(), login_timeout: None };
    let (input, mut output) = accept(settings, NOW);
    // The floods before the login are refused logins, which a server can allow without a limit.
    output.set_max_failed_logins(0);
    measure::<Output>((input, output), limits, application, |server| {
        server.send(|| command(names::CONNECT, json!({"clientName": "c"})));
        flood(server);
    })
}

fn before_login(limits: SessionLimits) -> usize {
    connected(limits, |server| {
        assert!(server.send_long_frames(LOGIN_FRAME, |len| padded(len, auth)) > 0);
        let refused = |count| [auth("wrong"), command(names::HEARTBEAT, json!({}))].concat().repeat(count);
        server.fill_send_buffers(|server| assert_eq!(server.send(|| refused(550)), 550));
        assert!(server.send(|| refused(5000)) < 5000);
    })
}

fn after_login(limits: SessionLimits) -> usize {
    connected(limits, |server| {
        server.call(|| auth(PASSWORD));
        let consume = |number| command(names::CONSUME, json!({"queueName": format!("{number:€<255}")}));
        assert_eq!(server.fill(consume), limits.max_subscriptions());
        let publish = |text: &str| command(names::PUBLISH, json!({"exchangeName": "e", "message": text}));
        assert!(server.send_long_frames(MAX_TEXT, |len| padded(len, publish)) > 0);
        server.fill_send_buffers(|server| {
            // This is the longest tag that the session stores.
            let cancel = |_| command(names::CANCEL, json!({"consumerTag": "t".repeat(1024)}));
            assert_eq!(server.fill(cancel), limits.max_requests() + 10_000);
        });
    })
}

/// Returns a command with the longest id, which takes six bytes for each character in the response.
fn command(name: &str, payload: Value) -> Vec<u8> {
    let id = "\x01".repeat(128);
    let command =
        json!({"version": 1, "type": "COMMAND", "command": name, "requestId": id, "payload": payload});
    frame(command.to_string().as_bytes())
}

fn auth(password: &str) -> Vec<u8> {
    command(names::AUTH, json!({"username": "u", "password": password}))
}

/// Returns a frame whose JSON text has this length.
fn padded(len: usize, with_text: impl Fn(&str) -> Vec<u8>) -> Vec<u8> {
    let shortest = with_text("").len() - frame(b"").len();
    with_text(&"x".repeat(len - shortest))
}
