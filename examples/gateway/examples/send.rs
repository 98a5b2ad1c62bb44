//! Sends one message, to try the gateway.

use anyhow::{Result, bail};

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<()> {
    let arguments: Vec<_> = std::env::args().skip(1).collect();
    let [address, uri, text] = &arguments[..] else { bail!("usage: send GATEWAY_ADDRESS QUEUE_URI TEXT") };
    let client = bmq_tokio::connect(address).await?;
    let guid = client.producer(uri).await?.send(text.clone()).await?;
    println!("stored {guid}");
    Ok(client.close().await?)
}
