//! bmq-tokio, used as its README shows.

use std::sync::Arc;

use bmq_tokio::{Bytes, Client, Consumer, Message, Options, Producer};
use cpu_time::ProcessTime;
use tokio::runtime::{Builder, Handle};
use tokio::sync::mpsc;
use tokio::task::JoinSet;

use crate::work::{Figures, Result, Task, Work};

/// The default of `max_unacknowledged_bytes`.
pub const LIMIT: usize = 64 << 20;

/// The runtime `one` has one thread. `main` is `#[tokio::main]` on two cores, and `spawned` the same with the work in a task.
/// With a `+` after its name, the client runs there too.
pub fn run(runtime: &str, address: &str, work: Work) -> Result<Figures> {
    let future = connected(address.to_owned(), work, runtime.ends_with('+'));
    let threads = || Builder::new_multi_thread().worker_threads(2).enable_all().build();
    match runtime.trim_end_matches('+') {
        "one" => Builder::new_current_thread().enable_all().build()?.block_on(future),
        "main" => threads()?.block_on(future),
        "spawned" => threads()?.block_on(async { tokio::spawn(future).await? }),
        _ => Err("unknown client".into()),
    }
}

async fn connected(address: String, work: Work, shares_runtime: bool) -> Result<Figures> {
    let options = Options::new().max_unacknowledged_bytes(LIMIT);
    let options = if shares_runtime { options.runtime(Handle::current()) } else { options };
    let client = options.connect(address).await?;
    let start = match work.task {
        Task::Produce => produce(&client, work).await?,
        Task::Consume => consume(&client, work).await?,
        Task::Echo => echo(&client, work).await?,
        Task::Workers => workers(&client, work).await?,
        Task::Open => open_and_close(&client, work).await?,
        Task::Flood => flood(&client, work).await?,
    };
    let figures = Figures::since(start);
    client.close().await?;
    Ok(figures)
}

/// Runs futures as tasks. A single one stays in the caller's task, as in a plain loop.
async fn all<T: Send + 'static>(
    mut futures: impl ExactSizeIterator<Item = impl Future<Output = Result<T>> + Send + 'static>,
) -> Result<Vec<T>> {
    if futures.len() == 1
        && let Some(only) = futures.next()
    {
        return Ok(vec![only.await?]);
    }
    futures.collect::<JoinSet<_>>().join_all().await.into_iter().collect()
}

async fn producers(client: &Client, work: Work) -> Result<Vec<Producer>> {
    let open = |queue| {
        let client = client.clone();
        async move { Ok(client.producer(&work.uri(queue)).await?) }
    };
    all((0..work.queues).map(open)).await
}

fn handle(message: Message, work: Work) {
    assert_eq!(message.payload().len(), work.size);
    message.confirm();
}

async fn produce(client: &Client, work: Work) -> Result<ProcessTime> {
    let producers = Arc::new(producers(client, work).await?);
    let payload = Bytes::from(work.payload());
    let send = |_| {
        let (producers, payload) = (producers.clone(), payload.clone());
        async move {
            let mut in_turn = producers.iter().cycle();
            let mut receipts = Vec::new();
            for _ in 0..work.rounds() / work.tasks {
                for producer in in_turn.by_ref().take(work.window) {
                    let payload = if work.fresh == 1 { work.payload().into() } else { payload.clone() };
                    receipts.push(producer.post(&[], payload).await?);
                }
                for receipt in receipts.drain(..) {
                    receipt.await?;
                }
            }
            Ok(())
        }
    };
    let start = ProcessTime::now();
    all((0..work.tasks).map(send)).await?;
    // Closing the queues is not part of this work.
    std::mem::forget(producers);
    Ok(start)
}

async fn consume(client: &Client, work: Work) -> Result<ProcessTime> {
    let receive = |queue| {
        let client = client.clone();
        async move {
            let consumer = client.consumer(&work.uri(queue)).await?;
            let take_share = |mut consumer: Consumer| async move {
                for _ in 0..work.n / work.queues / work.tasks {
                    handle(consumer.receive().await?, work);
                }
                Ok(consumer)
            };
            all(vec![consumer; work.tasks].into_iter().map(take_share)).await
        }
    };
    let start = ProcessTime::now();
    all((0..work.queues).map(receive)).await?;
    Ok(start)
}

async fn echo(client: &Client, work: Work) -> Result<ProcessTime> {
    let (producer, mut consumer) = client.open(&work.uri(0)).await?;
    let payload = Bytes::from(work.payload());
    let mut receipts = Vec::new();
    let start = ProcessTime::now();
    for _ in 0..work.rounds() {
        for _ in 0..work.window {
            receipts.push(producer.post(&[], payload.clone()).await?);
        }
        for receipt in receipts.drain(..) {
            receipt.await?;
            handle(consumer.receive().await?, work);
        }
    }
    Ok(start)
}

async fn workers(client: &Client, work: Work) -> Result<ProcessTime> {
    let (producer, consumer) = client.open(&work.uri(0)).await?;
    let (done, mut finished) = mpsc::unbounded_channel();
    let serve = |mut consumer: Consumer| {
        let done = done.clone();
        async move {
            while let Ok(message) = consumer.receive().await {
                handle(message, work);
                let _ = done.send(());
            }
        }
    };
    let _tasks: JoinSet<()> = vec![consumer; work.tasks].into_iter().map(serve).collect();
    let payload = Bytes::from(work.payload());
    let start = ProcessTime::now();
    for _ in 0..work.n {
        producer.send(payload.clone()).await?;
        finished.recv().await.ok_or("the workers have ended")?;
    }
    Ok(start)
}

async fn open_and_close(client: &Client, work: Work) -> Result<ProcessTime> {
    let start = ProcessTime::now();
    let close = |producer: Producer| async move {
        producer.close().await;
        Ok(())
    };
    all(producers(client, work).await?.into_iter().map(close)).await?;
    Ok(start)
}

async fn flood(client: &Client, work: Work) -> Result<ProcessTime> {
    let producer = client.producer(&work.uri(0)).await?;
    let start = ProcessTime::now();
    for _ in 0..work.n {
        drop(producer.post(&[], work.payload()).await?);
    }
    client.flush().await?;
    assert_eq!(client.counters().acknowledged, work.n as u64);
    Ok(start)
}
