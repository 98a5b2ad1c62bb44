//! Works with many queues. Their CPU time includes that of the broker.

use std::time::Duration;

use bmq_tokio::{Bytes, Client, Options, Producer};
use cpu_time::ProcessTime;
use tokio::task::JoinSet;
use tokio::time::sleep;

use crate::Result;
use crate::broker::{Broker, Puts};

/// About ten answers to requests in each millisecond. If all came in one write, a cost for each turn of the client would not show.
const ANSWER_BYTES: usize = 1000;

const OUTAGE: Duration = Duration::from_secs(10);

/// Returns the CPU time in µs for each queue, or in the work `full` for each of `messages`.
pub async fn run(work: &str, queues: usize, messages: usize) -> Result<f64> {
    let (broker, client) = Broker::connect(Options::new(), Puts::Acknowledges, ANSWER_BYTES).await?;
    let open = |queue| {
        let client = client.clone();
        async move { Ok(client.producer(&format!("bmq://d/q{queue}")).await?) }
    };
    let producers = all((0..queues).map(open)).await?;
    let each = producers.iter().cloned();
    let start = ProcessTime::now();
    match work {
        "full" => {
            let payload = Bytes::from(vec![7; 16 << 10]);
            all(each.map(|producer| flood(producer, payload.clone(), messages / queues))).await?;
            client.flush().await?;
        }
        "close" => _ = all(each.map(close)).await?,
        "flush" => _ = all(each.map(|producer| post_and_flush(producer, client.clone()))).await?,
        "drain" => {
            producers.iter().try_for_each(|producer| producer.try_post(&[], "a message").map(drop))?;
            tokio::join!(biased; client.drain(), async { drop(producers) }).0?;
        }
        "refused" => {
            broker.restart(OUTAGE).await;
            sleep(OUTAGE).await;
            assert!(client.is_ready() && client.counters().reconnects == 1);
        }
        _ => return Err("unknown work".into()),
    }
    let units = if work == "full" { messages } else { queues };
    Ok(start.elapsed().as_secs_f64() * 1e6 / units as f64)
}

/// Runs each future as a task.
async fn all<T: Send + 'static>(
    futures: impl Iterator<Item = impl Future<Output = Result<T>> + Send + 'static>,
) -> Result<Vec<T>> {
    futures.collect::<JoinSet<_>>().join_all().await.into_iter().collect()
}

async fn flood(producer: Producer, payload: Bytes, count: usize) -> Result<()> {
    for _ in 0..count {
        drop(producer.post(&[], payload.clone()).await?);
    }
    Ok(())
}

async fn close(producer: Producer) -> Result<()> {
    producer.close().await;
    Ok(())
}

async fn post_and_flush(producer: Producer, client: Client) -> Result<()> {
    drop(producer.post(&[], "a message").await?);
    Ok(client.flush().await?)
}
