//! Sends a message to a queue, receives it again and ends, with a blocking socket.
//!
//! ```sh
//! cargo run -p mini-broker -- --bmq 127.0.0.1:30114    # in another terminal
//! cargo run -p bmq-codec --example blocking_client -- [ADDRESS]
//! ```

use std::error::Error;
use std::net::TcpStream;
use std::process::ExitCode;
use std::time::{Instant, UNIX_EPOCH};

use bmq_codec::compression::Inflater;
use bmq_codec::schema::QueueFlags;
use bmq_codec::session::client::{ClientEvent, Output, Settings, connect};
use bmq_codec::session::{Connection, Subscription};
use bmq_codec::{NewProperty, PropertyValue};
use codec_io::blocking::transfer;

const ADDRESS: &str = "127.0.0.1:30114";
const QUEUE: &str = "bmq://bmq.test.persistent.priority/example";

/// The limit for a payload after inflating it.
const MAX_PAYLOAD_BYTES: usize = 64 << 20;

fn main() -> ExitCode {
    // If `main` returned the error, Rust would print its `Debug` form, which lacks the explanation.
    if let Err(error) = try_main() {
        eprintln!("error: {error}");
        return ExitCode::FAILURE;
    }
    ExitCode::SUCCESS
}

fn try_main() -> Result<(), Box<dyn Error>> {
    let address = std::env::args().nth(1).unwrap_or_else(|| ADDRESS.into());
    let socket = TcpStream::connect(address)?;
    socket.set_nodelay(true)?;

    // Six bytes that no other session has had: the broker drops a message if it knows its GUID.
    let [.., a, b, c, d, e, f] = UNIX_EPOCH.elapsed()?.as_nanos().to_be_bytes();
    let settings = Settings::new([a, b, c, d, e, f]);
    let start = Instant::now();
    let mut connection = Connection::new(connect(settings, start.elapsed()));

    // The session keeps both calls until the broker has accepted the connection and opened the queue.
    let session = connection.session_mut();
    let queue = session.open(QUEUE, QueueFlags::READ | QueueFlags::WRITE, &[Subscription::default()])?;
    session.put(queue, &[NewProperty::new("number", PropertyValue::Int32(1))], b"hello")?;

    let mut inflater = Inflater::new();
    while let Some(mut wait) = connection.wait(start.elapsed())? {
        if let Some(error) = transfer(&mut wait, &socket, start) {
            eprintln!("the socket failed: {error}");
        }
        while let Some((event, session)) = connection.next_event() {
            match event {
                Ok(event) => handle(event, session, &mut inflater)?,
                Err(error) => eprintln!("skipped an event: {error}"),
            }
        }
    }
    Ok(())
}

fn handle(
    event: ClientEvent<'_>,
    session: &mut Output,
    inflater: &mut Inflater,
) -> Result<(), Box<dyn Error>> {
    match event {
        ClientEvent::Ack(ack) => println!("stored as {}", session.outcome(&ack)?),
        ClientEvent::Delivered(unconfirmed, message) => {
            let contents = message.contents(inflater, MAX_PAYLOAD_BYTES)?;
            println!("received {:?}", String::from_utf8_lossy(contents.payload));
            session.confirm(unconfirmed);
            // The loop continues until the broker has answered, so the confirmation is not lost.
            session.disconnect();
        }
        ClientEvent::Refused(refusal) | ClientEvent::Opened(_, Err(refusal)) => return Err(refusal.into()),
        _ => {}
    }
    Ok(())
}
