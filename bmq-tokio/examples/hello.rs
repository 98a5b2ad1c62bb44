//! Sends and prints "hello", with the broker at the given address or an embedded one.

#[tokio::main]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let embedded = mini_broker::MiniBroker::start()?;
    let address = std::env::args().nth(1).unwrap_or(embedded.bmq_address().to_string());

    let client = bmq_tokio::connect(address).await?;
    let (producer, mut consumer) = client.open("bmq://bmq.test.persistent.priority/hello").await?;
    producer.send("hello").await?;
    let message = consumer.receive().await?;
    println!("{}", str::from_utf8(message.payload())?);
    message.confirm();
    Ok(client.close().await?)
}
