//! A relay that can change or swallow bytes.

use std::io::{Read, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::thread::spawn;

/// Passes one connection to a broker, with each read of either direction through its function. Returns its own address.
pub fn relay(
    broker: SocketAddr,
    requests: impl FnMut(&mut Vec<u8>) + Send + 'static,
    answers: impl FnMut(&mut Vec<u8>) + Send + 'static,
) -> SocketAddr {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap();
    spawn(move || {
        let (client, _) = listener.accept().unwrap();
        let broker = TcpStream::connect(broker).unwrap();
        std::thread::scope(|scope| {
            scope.spawn(|| pass(&broker, &client, answers));
            pass(&client, &broker, requests);
        });
    });
    address
}

fn pass(mut from: &TcpStream, mut to: &TcpStream, mut change: impl FnMut(&mut Vec<u8>)) {
    let mut buffer = vec![0; 1 << 16];
    while let Ok(len @ 1..) = from.read(&mut buffer) {
        let mut bytes = buffer[..len].to_vec();
        change(&mut bytes);
        _ = to.write_all(&bytes);
    }
    _ = to.shutdown(std::net::Shutdown::Write);
}
