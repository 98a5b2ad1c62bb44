//! The memory of waiting messages, and of idle queues.

use std::fs;
use std::time::Duration;

use bmq_tokio::{Options, Subscription};
use codec_testkit::alloc_count::owned_by;
use tokio::runtime::Runtime;
use tokio::time::sleep;

use crate::Result;
use crate::broker::{Broker, GIGABIT, Puts};

/// The default limit of a subscription.
const BURST: usize = 1000;

/// Fills a client, and returns its resident bytes for each message. Tables grow in steps, so that is the mean of samples from a
/// quarter of the limit on.
pub async fn waiting_message(len: usize, limit: usize) -> Result<f64> {
    let options = Options::new().max_unacknowledged_bytes(limit);
    let (_broker, client) = Broker::connect(options, Puts::Ignores, GIGABIT).await?;
    let producer = client.producer("bmq://d/q").await?;
    let start = resident_bytes()?;
    let mut samples = Vec::new();
    while producer.try_post(&[], vec![7; len]).is_ok() {
        let fill = client.fill();
        if fill.pending % 100 == 0 {
            // The send buffer must not count.
            sleep(Duration::from_millis(1)).await;
            if fill.stored_bytes > limit / 4 {
                samples.push((resident_bytes()? - start) / fill.pending as f64);
            }
        }
    }
    Ok(samples.iter().sum::<f64>() / samples.len() as f64)
}

/// Lets each queue in turn send and receive a burst. Returns the heap bytes of the client and its broker for each queue,
/// an hour later.
pub fn idle_queue(runtime: Runtime, queues: usize) -> Result<f64> {
    let handles = runtime.block_on(async {
        let (_broker, client) = Broker::connect(Options::new(), Puts::Echoes, GIGABIT).await?;
        let mut handles = Vec::new();
        for queue in 0..queues {
            // This broker stores nothing, so the subscription must come before the messages.
            let uri = format!("bmq://d/q{queue}");
            let (producer, mut consumer) = client.open_with(&uri, &[Subscription::default()]).await?;
            (0..BURST).try_for_each(|_| producer.try_post(&[], "a short message").map(drop))?;
            client.flush().await?;
            for _ in 0..BURST {
                consumer.receive().await?.confirm();
            }
            handles.push((producer, consumer));
        }
        sleep(Duration::from_secs(3600)).await;
        assert_eq!(client.counters().reconnects, 0);
        Result::Ok(handles)
    })?;
    Ok(owned_by((handles, runtime)) as f64 / queues as f64)
}

fn resident_bytes() -> Result<f64> {
    let status = fs::read_to_string("/proc/self/status")?;
    let kibibytes = status.lines().find_map(|line| line.strip_prefix("VmRSS:")?.split_whitespace().next());
    Ok(kibibytes.ok_or("the status has no VmRSS")?.parse::<f64>()? * 1024.0)
}
