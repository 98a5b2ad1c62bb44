//! Round trips with the session of bmq-codec on a blocking socket.

use std::io::{Read, Write};
use std::net::TcpStream;
use std::time::Instant;

use bmq_codec::schema::QueueFlags;
use bmq_codec::session::client::{ClientEvent, Settings, connect};
use cpu_time::ProcessTime;

use crate::work::{Figures, Result, Work};

pub fn run(address: &str, work: Work) -> Result<Figures> {
    let clock = Instant::now();
    let mut stream = TcpStream::connect(address)?;
    stream.set_nodelay(true)?;
    let (mut input, mut output) = connect(Settings::new([1; 6]), clock.elapsed());
    let queue = output.open(&work.uri(0), QueueFlags::READ | QueueFlags::WRITE, &[Default::default()])?;
    let payload = work.payload();
    let mut buffer = Vec::new();
    let start = ProcessTime::now();
    for _ in 0..work.rounds() {
        (0..work.window).try_for_each(|_| output.put(queue, &[], &payload).map(drop))?;
        let mut missing = 2 * work.window;
        while missing > 0 {
            buffer.clear();
            output.transmit_into(&mut buffer);
            stream.write_all(&buffer)?;
            let len @ 1.. = stream.read(input.space())? else { return Err("the broker has left".into()) };
            input.received(len, clock.elapsed(), &mut output);
            while let Some(event) = input.next(&mut output)? {
                match event {
                    ClientEvent::Ack(ack) => _ = output.outcome(&ack)?,
                    ClientEvent::Delivered(unconfirmed, message) => {
                        assert_eq!(message.plain_payload()?.len(), work.size);
                        output.confirm(unconfirmed);
                    }
                    _ => continue,
                }
                missing -= 1;
            }
        }
    }
    Ok(Figures::since(start))
}
