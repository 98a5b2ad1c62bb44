//! The jobs that a broker has given to a client. Only the connection shows them all, because a program may never receive them.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};

use bmq_tokio::bmq_codec::compression::Inflater;
use bmq_tokio::bmq_codec::{Body, FrameDecoder, limits};
use tokio::net::TcpStream;
use tokio_util::io::InspectReader;

use crate::user::number;

/// The numbers of the delivered messages.
#[derive(Clone, Default)]
pub struct Deliveries(pub Arc<Mutex<BTreeSet<u32>>>);

impl Deliveries {
    /// Returns a stream that adds each message which is read from it.
    pub fn watch(self, socket: TcpStream) -> InspectReader<TcpStream, impl FnMut(&[u8])> {
        let mut decoder = FrameDecoder::new(limits::client());
        let mut inflater = Inflater::new();
        InspectReader::new(socket, move |chunk: &[u8]| {
            let mut frames = decoder.frames(chunk);
            while let Some(frame) = frames.next().unwrap() {
                let Body::Push(messages) = frame.decode().unwrap().body().unwrap() else { continue };
                for message in messages {
                    let contents = message.unwrap().contents(&mut inflater, usize::MAX).unwrap();
                    self.0.lock().unwrap().insert(number(contents.payload));
                }
            }
        })
    }
}
