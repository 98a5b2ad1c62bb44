//! Compares two BlazingMQ clients. One copies its payloads into a buffer, and the other shares them with a [`Transmission`].

use super::{Application, MAX_STEPS, bmq};
use bmq_codec::session::client::{ClientEvent, PutOptions};
use bmq_codec::session::{Handle, Transmission};
use bmq_codec::{Split, limits, split_frame};
use bytes::{Buf, Bytes};
use std::io::IoSlice;
use std::time::Duration;

const QUEUE: Handle = Handle { queue_id: 0, sub_queue_id: 0 };
const NOW: Duration = Duration::ZERO;

/// Checks that both write the same bytes in any pieces, and that no unwritten confirmation is lost.
pub(super) fn compare(options: u8, steps: &[u8]) {
    let mut clients = [bmq::Client::start(options), bmq::Client::start(options)];
    let (mut input, mut broker) = bmq::Broker::start(options);
    let mut application = bmq::Broker::default();
    let mut transmission = Transmission::default();
    let mut expected = Vec::new();
    let mut written = 0;

    // Each round transmits and writes everything.
    let login = [[3, 0], [4, u8::MAX]].repeat(4);
    for &[step, choice] in login.iter().chain(steps.as_chunks().0).take(MAX_STEPS) {
        let [(_, plain), (_, shared)] = &mut clients;
        match step % 6 {
            0..=2 => {
                let payload = Bytes::from_iter((0..=choice).cycle().take(1 + 20 * usize::from(choice)));
                let options = PutOptions::default().compress(step > 240);
                assert_eq!(
                    shared.put_shared(QUEUE, &[], &payload, options),
                    plain.put_with(QUEUE, &[], &payload, options)
                );
            }
            3 => {
                plain.transmit_into(&mut expected);
                shared.transmit_vectored(&mut transmission);
            }
            kind => {
                let len = if kind == 4 { 40 * usize::from(choice) } else { choice.into() };
                let bytes = write(&mut transmission, len);
                assert!(expected[written..].starts_with(&bytes), "the bytes differ after {written}");
                written += bytes.len();
                crate::receive!(input, broker, bytes, NOW);
                while let Some(event) = input.next(&mut broker).unwrap() {
                    application.handle(&mut broker, event, 0);
                }
                let answers = broker.transmit();
                for (input, client) in &mut clients {
                    crate::receive!(input, *client, answers, NOW);
                    while let Some(event) = input.next(client).unwrap() {
                        if let ClientEvent::Delivered(message, _) = event {
                            client.confirm(message);
                        }
                    }
                }
            }
        }
        assert_eq!(transmission.remaining(), expected.len() - written);
        assert_eq!(clients[0].1.fill(), clients[1].1.fill());
    }

    let mut unwritten = &expected[..];
    while let Split::Frame { rest, .. } = split_frame(unwritten, &limits::client()).unwrap()
        && expected.len() - rest.len() <= written
    {
        unwritten = rest;
    }
    let [(_, plain), (_, shared)] = &mut clients;
    plain.recall_confirmations(unwritten);
    shared.recall_transmission(&transmission);
    assert!(shared.held_confirmations() >= plain.held_confirmations(), "a confirmation is lost");
}

/// Takes up to `most` bytes, as one vectored write does.
fn write(transmission: &mut Transmission, most: usize) -> Vec<u8> {
    let mut slices = [IoSlice::new(&[]); 4];
    let count = transmission.chunks_vectored(&mut slices);
    assert_eq!(*slices[0], *transmission.chunk());
    let mut bytes = slices[..count].iter().map(|slice| &**slice).collect::<Vec<_>>().concat();
    bytes.truncate(most);
    transmission.advance(bytes.len());
    bytes
}
