//! The baseline: as many bytes over a blocking socket, without a protocol.

use std::io::{self, Read, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::thread;

use cpu_time::ProcessTime;

use crate::work::{Figures, Result, Task, Work};

const BUFFER: usize = 256 * 1024;

/// Reading into the start of a large allocation costs three times as much on some processors.
const OFFSET: usize = 2048;

/// Returns the bytes that the client writes and reads for each message.
fn lengths(work: Work) -> (usize, usize) {
    // A PUT and a PUSH add about 40 bytes to their payload. An ACK and a CONFIRM have 24.
    let message = work.size + 40;
    if work.task == Task::Produce { (message, 24) } else { (24, message) }
}

/// Starts the peer for one connection.
pub fn serve(work: Work) -> io::Result<SocketAddr> {
    let listener = TcpListener::bind("127.0.0.1:0")?;
    let address = listener.local_addr()?;
    let (request, answer) = lengths(work);
    thread::spawn(move || -> io::Result<()> {
        let (mut stream, _) = listener.accept()?;
        stream.set_nodelay(true)?;
        let mut buffer = vec![1; BUFFER];
        let mut received = 0;
        while let len @ 1.. = stream.read(&mut buffer)? {
            received += len;
            write(&mut stream, &buffer, received / request * answer)?;
            received %= request;
        }
        Ok(())
    });
    Ok(address)
}

pub fn run(address: &str, work: Work) -> Result<Figures> {
    let (request, answer) = lengths(work);
    let mut stream = TcpStream::connect(address)?;
    stream.set_nodelay(true)?;
    let mut memory = vec![1; OFFSET + BUFFER];
    let buffer = &mut memory[OFFSET..];
    let start = ProcessTime::now();
    for _ in 0..work.rounds() {
        write(&mut stream, buffer, request * work.window)?;
        let mut unread = answer * work.window;
        while unread > 0 {
            let len @ 1.. = stream.read(buffer)? else { return Err("the peer has left".into()) };
            unread -= len;
        }
    }
    Ok(Figures::since(start))
}

fn write(stream: &mut TcpStream, buffer: &[u8], mut len: usize) -> io::Result<()> {
    while len > 0 {
        len -= stream.write(&buffer[..len.min(buffer.len())])?;
    }
    Ok(())
}
