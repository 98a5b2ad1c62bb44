//! Sends a message through TLS, for example to a proxy that ends TLS for the broker.
//!
//! The arguments are `HOST PORT AUTHORITY.pem`. Each certificate in that file is trusted. To try it, make a certificate, and start
//! a broker and a proxy:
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

use anyhow::{Context, Result, bail, ensure};
use bmq_tokio::{Client, Options};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::crypto::aws_lc_rs::default_provider;
use tokio_rustls::rustls::pki_types::{CertificateDer, ServerName, pem::PemObject};
use tokio_rustls::rustls::{ClientConfig, RootCertStore};

const URI: &str = "bmq://bmq.test.persistent.priority/hello";

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<()> {
    let arguments: Vec<_> = std::env::args().skip(1).collect();
    let [host, port, authority] = &arguments[..] else { bail!("usage: tls-client HOST PORT AUTHORITY.pem") };
    let pem = std::fs::read(authority).with_context(|| format!("cannot read {authority}"))?;
    let client = connect(host, port.parse()?, &pem).await?;
    println!("stored as {}", client.producer(URI).await?.send("hello").await?);
    Ok(client.close().await?)
}

async fn connect(host: &str, port: u16, pem: &[u8]) -> Result<Client> {
    // A byte order mark would hide the first certificate.
    let pem = pem.strip_prefix("\u{feff}".as_bytes()).unwrap_or(pem);
    let certificates: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(pem).collect();
    let mut roots = RootCertStore::empty();
    roots.add_parsable_certificates(certificates.context("the file of the authority is damaged")?);
    ensure!(!roots.is_empty(), "the file of the authority contains no valid certificate in PEM format");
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
    use base64::prelude::{BASE64_STANDARD, Engine};
    use mini_broker::MiniBroker;
    use rcgen::{CertifiedKey, KeyPair};
    use tokio_rustls::TlsAcceptor;
    use tokio_rustls::rustls::version::{TLS12, TLS13};
    use tokio_rustls::rustls::{ServerConfig, SupportedProtocolVersion};

    fn identity() -> CertifiedKey<KeyPair> {
        rcgen::generate_simple_self_signed(["127.0.0.1".into()]).unwrap()
    }

    fn pem(der: &[u8]) -> String {
        format!("-----BEGIN CERTIFICATE-----\n{}\n-----END CERTIFICATE-----\n", BASE64_STANDARD.encode(der))
    }

    /// Starts a proxy that ends TLS of one version for the broker. Returns its port and its certificate in PEM format.
    async fn proxy(broker: &MiniBroker, version: &'static SupportedProtocolVersion) -> (u16, String) {
        let own = identity();
        let key = own.signing_key.serialize_der().try_into().unwrap();
        let config = ServerConfig::builder_with_provider(default_provider().into())
            .with_protocol_versions(&[version])
            .unwrap()
            .with_no_client_auth()
            .with_single_cert(vec![own.cert.der().clone()], key);
        let tls = TlsAcceptor::from(Arc::new(config.unwrap()));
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
        (port, pem(own.cert.der()))
    }

    async fn sends(port: u16, bundle: &str) {
        let client = connect("127.0.0.1", port, bundle.as_bytes()).await.unwrap();
        client.producer(URI).await.unwrap().send("hello").await.unwrap();
        client.close().await.unwrap();
    }

    #[tokio::test]
    async fn sends_and_reconnects_through_tls_and_refuses_another_certificate() {
        let broker = MiniBroker::start().unwrap();
        let (port, own) = proxy(&broker, &TLS13).await;
        let error = connect("127.0.0.1", port, pem(identity().cert.der()).as_bytes()).await.unwrap_err();
        assert!(error.to_string().contains("certificate"), "{error}");
        let client = connect("127.0.0.1", port, own.as_bytes()).await.unwrap();
        let (producer, mut consumer) = client.open(URI).await.unwrap();
        broker.cut_connections();
        let payload = vec![7; 1 << 20];
        producer.send(payload.clone()).await.unwrap();
        assert!(*consumer.receive().await.unwrap().payload() == payload);
        client.close().await.unwrap();
    }

    #[tokio::test]
    async fn connects_to_a_peer_with_only_tls_1_2() {
        let broker = MiniBroker::start().unwrap();
        let (port, own) = proxy(&broker, &TLS12).await;
        sends(port, &own).await;
    }

    #[tokio::test]
    async fn trusts_each_certificate_of_a_bundle() {
        let broker = MiniBroker::start().unwrap();
        let (port, own) = proxy(&broker, &TLS13).await;
        let other = pem(identity().cert.der());
        sends(port, &format!("{other}{own}")).await;
        sends(port, &format!("\u{feff}{own}{other}")).await;
        sends(port, &format!("{own}{}", pem(b"damaged"))).await;
    }

    #[tokio::test]
    async fn refuses_a_file_without_a_certificate() {
        for file in [String::new(), pem(b"damaged")] {
            let error = connect("127.0.0.1", 0, file.as_bytes()).await.unwrap_err();
            assert!(error.to_string().contains("no valid certificate"), "{error}");
        }
    }
}
