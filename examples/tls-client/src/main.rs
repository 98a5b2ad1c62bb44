//! Sends a message through TLS, for example to a proxy that ends TLS for the broker.
//!
//! The arguments are `HOST PORT AUTHORITY.pem`. To try it, make a certificate, and start a broker and a proxy:
//!
//! ```sh
//! openssl req -x509 -newkey rsa:2048 -nodes -keyout key.pem -out cert.pem -subj /CN=broker \
//!   -addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=critical,CA:FALSE
//! cargo run -p mini-broker -- --bmq 127.0.0.1:30114    # in a second terminal
//! socat OPENSSL-LISTEN:30115,bind=127.0.0.1,fork,cert=cert.pem,key=key.pem,verify=0 TCP:127.0.0.1:30114    # in a third
//! cargo run -p tls-client -- 127.0.0.1 30115 cert.pem
//! ```
//!
//! It prints `stored as` with the message's GUID, and ends.

use std::sync::Arc;

use anyhow::{Result, bail};
use bmq_tokio::{Client, Options};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::crypto::aws_lc_rs::default_provider;
use tokio_rustls::rustls::pki_types::{CertificateDer, ServerName, pem::PemObject};
use tokio_rustls::rustls::{ClientConfig, RootCertStore};

const URI: &str = "bmq://bmq.test.mem.priority/hello";

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<()> {
    let arguments: Vec<_> = std::env::args().skip(1).collect();
    let [host, port, authority] = &arguments[..] else { bail!("usage: tls-client HOST PORT AUTHORITY.pem") };
    let client = connect(host, port.parse()?, CertificateDer::from_pem_file(authority)?).await?;
    println!("stored as {}", client.producer(URI).await?.send("hello").await?);
    Ok(client.close().await?)
}

async fn connect(host: &str, port: u16, authority: CertificateDer<'_>) -> Result<Client> {
    let mut roots = RootCertStore::empty();
    roots.add(authority)?;
    let config = ClientConfig::builder_with_provider(default_provider().into())
        .with_safe_default_protocol_versions()?
        .with_root_certificates(roots)
        .with_no_client_auth();
    let (tls, name) = (TlsConnector::from(Arc::new(config)), ServerName::try_from(host.to_owned())?);
    let open = move || {
        let (tls, name) = (tls.clone(), name.clone());
        async move {
            let stream = TcpStream::connect((&*name.to_str(), port)).await?;
            stream.set_nodelay(true)?;
            tls.connect(name, stream).await
        }
    };
    Ok(Options::new().connect_with(open).await?)
}

#[cfg(test)]
mod tests {
    use super::*;
    use tokio_rustls::{TlsAcceptor, rustls::ServerConfig};

    #[tokio::test]
    async fn sends_and_reconnects_through_tls_and_refuses_another_certificate() {
        let [own, other] =
            [(); 2].map(|()| rcgen::generate_simple_self_signed(["127.0.0.1".into()]).unwrap());
        let key = own.signing_key.serialize_der().try_into().unwrap();
        let config = ServerConfig::builder_with_provider(default_provider().into())
            .with_safe_default_protocol_versions()
            .unwrap()
            .with_no_client_auth()
            .with_single_cert(vec![own.cert.der().clone()], key);
        let tls = TlsAcceptor::from(Arc::new(config.unwrap()));
        let broker = mini_broker::MiniBroker::start().unwrap();
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let (port, address) = (listener.local_addr().unwrap().port(), broker.bmq_address());
        tokio::spawn(async move {
            loop {
                let client = tls.accept(listener.accept().await.unwrap().0);
                tokio::spawn(async move {
                    tokio::io::copy_bidirectional(&mut client.await?, &mut TcpStream::connect(address).await?)
                        .await
                });
            }
        });

        let error = connect("127.0.0.1", port, other.cert.into()).await.unwrap_err();
        assert!(error.to_string().contains("certificate"), "{error}");
        let client = connect("127.0.0.1", port, own.cert.into()).await.unwrap();
        let (producer, mut consumer) = client.open(URI).await.unwrap();
        broker.cut_connections();
        let payload = vec![7; 1 << 20];
        producer.send(payload.clone()).await.unwrap();
        assert!(*consumer.receive().await.unwrap().payload() == payload);
        client.close().await.unwrap();
    }
}
