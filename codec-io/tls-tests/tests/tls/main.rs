//! Both kinds of `transfer`, with BlazingMQ sessions on rustls and loopback sockets.

mod blocking;
mod sessions;
mod with_tokio;

use std::net::{TcpListener, TcpStream};
use std::sync::Arc;

use rustls::{ClientConfig, RootCertStore, ServerConfig};

const HOST: &str = "127.0.0.1";

/// Returns the settings of a server with a new certificate, and of a client that trusts it.
fn configs() -> (Arc<ClientConfig>, Arc<ServerConfig>) {
    #[allow(deprecated, reason = "ring has no post-quantum algorithms, but compiles much faster than aws-lc")]
    let provider = Arc::new(rustls::crypto::ring::default_provider());
    let identity = rcgen::generate_simple_self_signed([HOST.into()]).unwrap();
    let certificate = identity.cert.der();
    let key = identity.signing_key.serialize_der().try_into().unwrap();
    let mut roots = RootCertStore::empty();
    roots.add(certificate.clone()).unwrap();
    let client = ClientConfig::builder_with_provider(provider.clone())
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_root_certificates(roots)
        .with_no_client_auth();
    let server = ServerConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_no_client_auth()
        .with_single_cert(vec![certificate.clone()], key)
        .unwrap();
    (client.into(), server.into())
}

fn sockets() -> (TcpStream, TcpStream) {
    let listener = TcpListener::bind((HOST, 0)).unwrap();
    let near = TcpStream::connect(listener.local_addr().unwrap()).unwrap();
    let (far, _) = listener.accept().unwrap();
    near.set_nodelay(true).unwrap();
    far.set_nodelay(true).unwrap();
    (near, far)
}
