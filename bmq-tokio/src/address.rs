//! The addresses of brokers, and the choice of one for each attempt.

use std::io::{self, ErrorKind};
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, PoisonError};

use tokio::net::{TcpStream, lookup_host};

use crate::Error;

/// A host name and a port.
pub(crate) struct Host {
    name: String,
    /// The addresses of the name in the order of their last use.
    used: Mutex<Vec<SocketAddr>>,
}

impl Host {
    /// Errors do not repeat the address, which may contain a password.
    pub(crate) fn parse(address: &str) -> Result<Arc<Self>, Error> {
        let (scheme, rest) = address.trim().split_once("://").unwrap_or(("tcp", address.trim()));
        let rest = rest.trim_end_matches('/');
        Err(Error::Address(match rest.rsplit_once(':') {
            _ if !scheme.eq_ignore_ascii_case("tcp") => "the scheme is not tcp",
            _ if rest.contains('@') => "credentials belong into `Options::credentials`",
            _ if rest.contains(',') => "a list belongs into `Options::connect_any`",
            None => "the port is missing",
            Some(("", _)) => "the host is missing",
            Some((_, port)) if port.parse::<u16>().is_err() => "the port is not a number up to 65535",
            Some(_) => return Ok(Arc::new(Self { name: rest.into(), used: Mutex::default() })),
        }))
    }

    pub(crate) async fn connect(self: Arc<Self>) -> io::Result<TcpStream> {
        let explain = |error: io::Error| {
            io::Error::new(error.kind(), format!("cannot connect to {:?}: {error}", self.name))
        };
        let found: Vec<_> = lookup_host(&self.name).await.map_err(explain)?.collect();
        self.connect_to_one(&found).await.map_err(explain)
    }

    /// Goes on to the next address after a refusal, as `localhost` needs. One that hangs uses up the attempt.
    async fn connect_to_one(&self, found: &[SocketAddr]) -> io::Result<TcpStream> {
        let mut last = io::Error::new(ErrorKind::NotFound, "the name has no address");
        for _ in found {
            match TcpStream::connect(self.choose(found)).await {
                // The session already combines small messages.
                Ok(stream) => return stream.set_nodelay(true).map(|()| stream),
                Err(error) => last = error,
            }
        }
        Err(last)
    }

    /// Returns the address that was unused for the longest time. A resolver may change their order each time.
    fn choose(&self, found: &[SocketAddr]) -> SocketAddr {
        let mut used = self.used.lock().unwrap_or_else(PoisonError::into_inner);
        used.retain(|address| found.contains(address));
        let unused = found.iter().find(|address| !used.contains(address));
        let address = unused.copied().unwrap_or_else(|| used.remove(0));
        used.push(address);
        address
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn each_attempt_takes_the_next_address_that_accepts() {
        let listeners = [(); 2].map(|()| std::net::TcpListener::bind("127.0.0.1:0").unwrap());
        let [a, b] = listeners.each_ref().map(|listener| listener.local_addr().unwrap());
        // A bound socket that does not listen refuses connections.
        let socket = tokio::net::TcpSocket::new_v4().unwrap();
        socket.bind(([127, 0, 0, 1], 0).into()).unwrap();
        let down = socket.local_addr().unwrap();
        let host = Host::parse("name:1").unwrap();
        for (found, expected) in [([down, a, b], a), ([a, b, down], b), ([b, a, down], a), ([a, down, b], b)]
        {
            assert_eq!(host.connect_to_one(&found).await.unwrap().peer_addr().unwrap(), expected);
        }
    }
}
