use bmq_codec::generate::{AnyEvent, Unstructured};
use bmq_codec::schema::QueueFlags;
use bmq_codec::session::{self as bmq, Session, Subscription};
use fila_codec::{generate::AnyMessage, session as fila};
use mx_codec::{generate::Draft, session as mx};
use std::{io::Read, time::Duration};

const NOW: Duration = Duration::ZERO;

/// Passes bytes to a session and its events to `handle`. Returns the bytes that the session sends.
fn feed<S: Session>(
    (input, session): &mut (S::Input, S),
    mut bytes: &[u8],
    handle: &mut impl FnMut(S::Event<'_>, &mut S),
) -> Vec<u8> {
    while !bytes.is_empty() && !session.has_ended() {
        let len = bytes.read(S::space(input)).unwrap();
        session.received(input, len, NOW);
        while let Some(result) = session.next(input).transpose() {
            match result {
                Ok(event) => handle(event, session),
                Err(error) if S::is_fatal(&error) => break,
                Err(_) => {}
            }
        }
    }
    let mut sent = Vec::new();
    session.transmit_into(&mut sent);
    sent
}

/// Lets a real client log in, and then sends requests until the fuzzer's `data` is used up.
fn fuzz<C: Session, S: Session>(
    mut client: (C::Input, C),
    mut server: (S::Input, S),
    data: &[u8],
    means_ready: impl Fn(C::Event<'_>) -> bool,
    request: impl Fn(&mut Unstructured<'_>) -> Vec<u8>,
    mut handle: impl FnMut(S::Event<'_>, &mut S),
) {
    let mut is_ready = false;
    let mut login = feed(&mut client, &[], &mut |_, _| ());
    while !login.is_empty() {
        let answer = feed(&mut server, &login, &mut handle);
        login = feed(&mut client, &answer, &mut |event, _| is_ready |= means_ready(event));
    }
    assert!(is_ready, "the handler must accept the login, and in BlazingMQ the queue");
    let mut source = Unstructured::new(data);
    while !source.is_empty() {
        feed(&mut server, &request(&mut source), &mut handle);
    }
}

fn fuzz_bmq(data: &[u8], handle: impl FnMut(bmq::broker::BrokerEvent<'_>, &mut bmq::broker::Output)) {
    let uri = "bmq://bmq.test.mem.priority/jobs";
    let mut client = bmq::client::connect(bmq::client::Settings::new([1; 6]), NOW);
    client.1.open(uri, QueueFlags::READ | QueueFlags::WRITE, &[Subscription::default()]).unwrap();
    let server = bmq::broker::accept(bmq::broker::Settings::new([2; 6]), NOW);
    fuzz(
        client,
        server,
        data,
        |event| matches!(event, bmq::client::ClientEvent::Opened(_, Ok(()))),
        |source| AnyEvent::request(uri, source).unwrap().bytes().unwrap(),
        handle,
    );
}

fn fuzz_fila(data: &[u8], handle: impl FnMut(fila::server::ServerEvent<'_>, &mut fila::server::Output)) {
    let client = fila::client::connect(fila::client::Settings::default(), NOW);
    let server = fila::server::accept(fila::server::Settings::default(), NOW);
    fuzz(
        client,
        server,
        data,
        |event| matches!(event, fila::client::ClientEvent::Connected(_)),
        |source| AnyMessage::request("jobs", source).unwrap().bytes().unwrap(),
        handle,
    );
}

fn fuzz_mx(data: &[u8], handle: impl FnMut(mx::broker::BrokerEvent<'_>, &mut mx::broker::Output)) {
    let user =
        mx::client::Settings { username: "ada".into(), password: "secret".into(), ..Default::default() };
    let client = mx::client::connect(user, NOW);
    let server =
        mx::broker::accept(mx::broker::Settings { connection_id: "1".into(), login_timeout: None }, NOW);
    fuzz(
        client,
        server,
        data,
        |event| matches!(event, mx::client::ClientEvent::Connected),
        |source| Draft::request("jobs", source).unwrap().bytes().unwrap(),
        handle,
    );
}
