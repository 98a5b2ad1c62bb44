//! A copy of the loop under "Back pressure" in `docs/reference/embedding.md`.

use std::error::Error;
use std::time::Instant;

use bmq_codec::AckStatus;
use bmq_codec::session::Connection;
use bmq_codec::session::broker::{BrokerEvent, Output, StoredMessage, Unacknowledged};
use codec_io::tokio::transfer;
use tokio::net::TcpStream;
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender};

pub(super) async fn serve(
    mut connection: Connection<Output>,
    mut socket: TcpStream,
    to_storage: UnboundedSender<(Unacknowledged, StoredMessage)>,
    mut from_storage: UnboundedReceiver<(Unacknowledged, AckStatus)>,
    start: Instant,
) -> Result<(), Box<dyn Error>> {
    loop {
        // The end of a task that has returned all messages is no error. Their acknowledgements must still be written.
        let is_storing = connection.session().fill().pending > 0;
        let Some(mut wait) = connection.wait(start.elapsed())? else { return Ok(()) };
        tokio::select! {
            error = transfer(&mut wait, &mut socket, start) => {
                if let Some(error) = error {
                    eprintln!("the socket failed: {error}");
                }
            }
            stored = from_storage.recv(), if is_storing => {
                let (put, status) = stored.ok_or("the storage has ended")?;
                let session = connection.session_mut();
                session.ack(put, status);
                if session.fill().pending < 50 {
                    session.resume_reading();
                }
            }
        }
        while let Some((event, session)) = connection.next_event() {
            match event {
                Ok(BrokerEvent::Put(put, message)) => {
                    if let Err(unsent) = to_storage.send((put, StoredMessage::new(&message))) {
                        let (put, _) = unsent.0;
                        session.ack(put, AckStatus::STORAGE_FAILURE);
                    }
                }
                Ok(
                    BrokerEvent::Authenticate(request, _)
                    | BrokerEvent::Connect(request, _)
                    | BrokerEvent::Open(request, _)
                    | BrokerEvent::Configure(request, _),
                ) => session.accept(request),
                Ok(_) => {}
                Err(error) => eprintln!("skipped: {error}"),
            }
            if session.fill().pending >= 100 {
                session.pause_reading();
            }
        }
    }
}
