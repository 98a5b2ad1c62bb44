//! Programs that are added to the crate of the guide, in order to test its own.

/// Runs the guide's client on smol, next to a task that must get a turn in each round of the loop.
pub(super) const ON_SMOL: &str = r#"
fn main() -> Result<(), Box<dyn std::error::Error>> {
    let socket = Async::new(TcpStream::connect(std::env::args().nth(1).ok_or("expected an address")?)?)?;
    let start = Instant::now();
    let mut connection = echo::new_client(start)?;
    let executor = smol::LocalExecutor::new();
    smol::block_on(executor.run(async {
        while let Some(mut wait) = connection.wait(start.elapsed())? {
            let neighbour = executor.spawn(async {});
            transfer_on_smol(&mut wait, &socket, start).await;
            assert!(neighbour.is_finished(), "the loop starves other tasks");
            echo::handle_events(&mut connection);
        }
        Ok(())
    }))
}
"#;

/// Opens a queue with an expression in its second subscription, and prints the result.
pub(super) const FILTERED: &str = r#"
use bmq_codec::schema::QueueFlags;
use bmq_codec::session::client::{self, ClientEvent};
use bmq_codec::session::{Connection, Subscription};

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let socket = std::net::TcpStream::connect(std::env::args().nth(1).ok_or("expected an address")?)?;
    let start = std::time::Instant::now();
    let mut connection = Connection::new(client::connect(client::Settings::new(echo::unique_id()), start.elapsed()));
    let filtered = Subscription { id: 1, expression: "n > 5".into(), ..Subscription::default() };
    connection.session_mut().open("bmq://domain/queue", QueueFlags::READ, &[Subscription::default(), filtered])?;
    while let Some(mut wait) = connection.wait(start.elapsed())? {
        let _ = codec_io::blocking::transfer(&mut wait, &socket, start);
        while let Some((event, session)) = connection.next_event() {
            if let ClientEvent::Opened(_, result) = event? {
                println!("{}", result.map_or_else(|refusal| refusal.message, |_| "accepted".into()));
                session.disconnect();
            }
        }
    }
    Ok(())
}
"#;

/// Stores a message, opens its queue for reading without a subscription, which sends a window of 0, and only then asks for the message.
pub(super) const LATE: &str = r#"
use bmq_codec::schema::QueueFlags;
use bmq_codec::session::client::{self, ClientEvent};
use bmq_codec::session::{Connection, Subscription};

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let socket = std::net::TcpStream::connect(std::env::args().nth(1).ok_or("expected an address")?)?;
    let start = std::time::Instant::now();
    let mut connection = Connection::new(client::connect(client::Settings::new(echo::unique_id()), start.elapsed()));
    let (uri, session) = ("bmq://domain/queue", connection.session_mut());
    let producer = session.open(uri, QueueFlags::WRITE, &[])?;
    session.put(producer, &[], b"backlog")?;
    while let Some(mut wait) = connection.wait(start.elapsed())? {
        let _ = codec_io::blocking::transfer(&mut wait, &socket, start);
        while let Some((event, session)) = connection.next_event() {
            match event? {
                ClientEvent::Ack(_) => session.close(producer)?,
                ClientEvent::Closed(_) => _ = session.open(uri, QueueFlags::READ, &[])?,
                ClientEvent::Opened(queue, _) if queue != producer => {
                    println!("subscribing");
                    session.configure(queue, &[Subscription::default()])?;
                }
                ClientEvent::Delivered(_, message) => println!("{}", message.plain_payload()?.escape_ascii()),
                ClientEvent::Configured(..) => session.disconnect(),
                _ => {}
            }
        }
    }
    Ok(())
}
"#;

/// Runs mini-broker, and prints its address.
pub(super) const BROKER: &str = r#"
fn main() -> std::io::Result<()> {
    let broker = mini_broker::MiniBroker::start()?;
    println!("{}", broker.bmq_address());
    loop {
        std::thread::park();
    }
}
"#;
