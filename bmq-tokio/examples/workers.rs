//! Works on the jobs of the queue in `BMQ_QUEUE`, from the brokers in `BMQ_BROKER`, until it gets a signal.

use bmq_tokio::{Consumer, Error, Options};

#[tokio::main]
pub(crate) async fn main() -> Result<(), Box<dyn std::error::Error>> {
    #[cfg(unix)]
    let mut stop = tokio::signal::unix::signal(tokio::signal::unix::SignalKind::terminate())?;
    #[cfg(windows)]
    let mut stop = tokio::signal::windows::ctrl_close()?;
    let client = Options::new().connect_any(std::env::var("BMQ_BROKER")?.split(',')).await?;
    let consumer = client.consumer(&std::env::var("BMQ_QUEUE")?).await?;
    (0..16).for_each(|_| drop(tokio::spawn(work(consumer.clone()))));
    tokio::select! { _ = stop.recv() => {}, _ = tokio::signal::ctrl_c() => {} }
    Ok(client.drain().await?)
}

async fn work(mut consumer: Consumer) {
    loop {
        match consumer.receive().await {
            Ok(job) => {
                tokio::time::sleep(std::time::Duration::from_millis(10)).await; // Your work.
                println!("done {:?}", job.payload());
                job.confirm();
            }
            Err(Error::Closed) => return,
            Err(error) => eprintln!("{error}"),
        }
    }
}
