//! The work of a client, and its measurement.

use std::{fmt, fs};

use cpu_time::ProcessTime;

pub type Result<T> = std::result::Result<T, Box<dyn std::error::Error + Send + Sync>>;

#[derive(Clone, Copy, PartialEq)]
pub enum Task {
    /// Posts a window of messages, waits for their acknowledgements, and repeats.
    Produce,
    /// Receives and confirms messages that wait in the broker. The tasks share a consumer. The window is the default limit of a subscription.
    Consume,
    /// Does both on one queue.
    Echo,
    /// Sends one message at a time to clones of a consumer.
    Workers,
    /// Opens all queues at once, and closes them at once.
    Open,
    /// Posts new payloads without waiting for their acknowledgements.
    Flood,
}

const TASKS: [(&str, Task); 6] = [
    ("produce", Task::Produce),
    ("consume", Task::Consume),
    ("echo", Task::Echo),
    ("workers", Task::Workers),
    ("open", Task::Open),
    ("flood", Task::Flood),
];

#[derive(Clone, Copy)]
pub struct Work {
    pub task: Task,
    /// The number of messages.
    pub n: usize,
    pub size: usize,
    /// The number of messages in flight for each task.
    pub window: usize,
    pub queues: usize,
    pub tasks: usize,
    /// 1 to allocate and fill each payload, instead of sharing one.
    pub fresh: usize,
}

impl Work {
    /// Reads a text such as `produce n=1000 size=100`.
    pub fn parse(text: &str) -> Result<Self> {
        let (_, task) = *TASKS.iter().find(|(name, _)| text.starts_with(name)).ok_or("unknown work")?;
        let get = |key: &str, default: usize| {
            text.split(' ').find_map(|word| word.strip_prefix(key)).map_or(Ok(default), str::parse)
        };
        Ok(Self {
            task,
            n: get("n=", 1)?,
            size: get("size=", 100)?,
            window: get("window=", 1)?,
            queues: get("queues=", 1)?,
            tasks: get("tasks=", 1)?,
            fresh: get("fresh=", 0)?,
        })
    }

    /// Returns the same work with a few messages.
    pub fn shortened(self) -> Self {
        Self {
            n: 4,
            window: self.window.min(2),
            queues: self.queues.min(2),
            tasks: self.tasks.min(2),
            ..self
        }
    }

    pub fn rounds(&self) -> usize {
        self.n / self.window
    }

    pub fn uri(&self, queue: usize) -> String {
        // A queue that stores its messages would refuse most of a flood.
        let mode = if self.task == Task::Flood { "broadcast" } else { "priority" };
        format!("bmq://bmq.test.mem.{mode}/load-{queue}")
    }

    pub fn payload(&self) -> Vec<u8> {
        vec![b'1'; self.size]
    }
}

impl fmt::Display for Work {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { task, n, size, window, queues, tasks, fresh } = self;
        let (name, _) = TASKS.iter().find(|(_, known)| known == task).ok_or(fmt::Error)?;
        write!(f, "{name} n={n} size={size} window={window} queues={queues} tasks={tasks} fresh={fresh}")
    }
}

/// The CPU time and the peak memory of a whole process.
pub struct Figures {
    pub seconds: f64,
    /// 0 except on Linux.
    pub mebibytes: f64,
}

impl Figures {
    pub fn since(start: ProcessTime) -> Self {
        let seconds = start.elapsed().as_secs_f64();
        let status = fs::read_to_string("/proc/self/status").unwrap_or_default();
        let peak = |line: &str| line.strip_prefix("VmHWM:")?.split_whitespace().next()?.parse().ok();
        Self { seconds, mebibytes: status.lines().find_map(peak).unwrap_or(0.0) / 1024.0 }
    }
}
