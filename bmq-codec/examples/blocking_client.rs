//! Sends a message to a queue and receives it again, with a blocking socket.
//!
//! Start a broker first: `cargo run -p mini-broker -- --bmq 127.0.0.1:30114`. An argument gives another address.

use std::error::Error;
use std::io::{ErrorKind, Read, Write};
use std::net::TcpStream;
use std::time::{Duration, Instant, UNIX_EPOCH};

use bmq_codec::compression::Inflater;
use bmq_codec::schema::QueueFlags;
use bmq_codec::session::Subscription;
use bmq_codec::session::client::{ClientEvent, Settings, connect};
use bmq_codec::{NewProperty, PropertyValue};

const ADDRESS: &str = "127.0.0.1:30114";
const QUEUE: &str = "bmq://bmq.test.mem.priority/example";

fn main() -> Result<(), Box<dyn Error>> {
    let start = Instant::now();
    let mut stream = TcpStream::connect(std::env::args().nth(1).as_deref().unwrap_or(ADDRESS))?;
    // Six bytes that no other client has: the broker drops a message if it knows its GUID.
    let [.., a, b, c, d, e, f] = UNIX_EPOCH.elapsed()?.as_nanos().to_be_bytes();
    let mut settings = Settings::new([a, b, c, d, e, f]);
    // This loop does not read while it writes, so its messages must fit into the socket's buffer.
    settings.max_unacknowledged_bytes = 32 * 1024;
    stream.set_write_timeout(Some(Duration::from_secs(30)))?;
    let (mut input, mut output) = connect(settings, start.elapsed());
    let mut inflater = Inflater::new();

    // The session keeps both until the broker has accepted the connection and opened the queue.
    let queue = output.open(QUEUE, QueueFlags::READ | QueueFlags::WRITE, &[Subscription::default()])?;
    output.put(queue, &[NewProperty::new("number", PropertyValue::Int32(1))], b"hello")?;

    loop {
        stream.write_all(&output.transmit())?;
        let wait = output.deadline().map(|deadline| deadline.saturating_sub(start.elapsed()));
        // A timeout of 0 is not allowed.
        stream.set_read_timeout(wait.map(|wait| wait.max(Duration::from_millis(1))))?;
        match stream.read(input.space()) {
            Ok(0) => return Err("the broker closed the connection".into()),
            Ok(len) => input.received(len, start.elapsed(), &mut output),
            Err(error) if matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::TimedOut) => {
                output.timed_out(start.elapsed());
            }
            Err(error) => return Err(error.into()),
        }
        while let Some(event) = input.next(&mut output).transpose() {
            match event {
                Ok(ClientEvent::Ack(ack)) => println!("stored as {}", output.outcome(&ack)?),
                Ok(ClientEvent::Delivered(unconfirmed, message)) => {
                    let payload = message.contents(&mut inflater, 64 << 20)?.payload;
                    println!("received {:?}", String::from_utf8_lossy(payload));
                    output.confirm(unconfirmed);
                    output.disconnect();
                }
                Ok(ClientEvent::Refused(refusal) | ClientEvent::Opened(_, Err(refusal))) => Err(refusal)?,
                Ok(ClientEvent::Disconnected) => return Ok(()),
                Ok(_) => {}
                Err(error) if error.is_fatal() => Err(error)?,
                Err(error) => eprintln!("skipped an event: {error}"),
            }
        }
    }
}
