//! Stores the bytes of all frames, and a few values for each in columns.

use super::mark;
use super::operations::Operations;
use super::sorted::Sorted;
use crate::Failure;
use crate::codec::text_of;
use std::collections::HashMap;
use wirescope::messages::Outline;
use wirescope::protocol::Protocol;
use wirescope::time::Time;
use wirescope::{Direction, Layout, Line, Options, Stream};

/// The frames of a capture. Each column has an entry for each frame.
#[derive(Default)]
pub(crate) struct Frames {
    /// The bytes of all frames.
    bytes: Vec<u8>,
    /// The end of each frame in `bytes`.
    ends: Vec<u32>,
    /// The offset in the stream. It is exact up to 2^53.
    pub(crate) offsets: Vec<f64>,
    /// The index of the type in [`Self::kinds`].
    pub(crate) types: Vec<u16>,
    /// The bits of [`mark`].
    pub(crate) marks: Vec<u8>,
    /// The number of the connection plus 1, or 0 if there is none.
    pub(crate) conns: Vec<u32>,
    /// The time when the frame was complete, or the start of 1970 if it is unknown.
    times: Vec<Time>,
    /// True for Fila's deployed layout, which a frame alone may not show.
    is_deployed: Vec<bool>,
    pub(super) is_compressed: Vec<bool>,
    /// The index of the file in `file_names`. This column is empty unless several files have names.
    files: Vec<u16>,
    file_names: Vec<String>,
    /// All types so far, in the order of their indices.
    pub(crate) kinds: Vec<Kind>,
    /// The lines that cannot be decoded again from the bytes of their frames.
    kept: Sorted<usize, String>,
    operations: Operations,
    /// The BlazingMQ queues that frames open, by connection and id, in order. Each needs about as much memory
    /// as its frame, so their number is not limited.
    queues: HashMap<(u32, u64), Vec<Queue>>,
}

/// A BlazingMQ queue that a frame opens.
struct Queue {
    /// The index of the frame.
    frame: usize,
    name: String,
    uri: String,
}

/// A type of frame.
#[derive(Debug, PartialEq)]
pub(crate) struct Kind {
    pub(crate) protocol: Protocol,
    /// The name or the number of the type. Empty if it cannot be read.
    pub(crate) name: String,
}

impl Frames {
    pub(super) fn new(file_names: Vec<String>) -> Self {
        Self { file_names, ..Self::default() }
    }

    pub(crate) fn len(&self) -> usize {
        self.ends.len()
    }

    pub(super) fn reserve(&mut self, bytes: usize) -> Result<(), Failure> {
        self.bytes.try_reserve_exact(bytes).map_err(|_| no_memory(bytes))
    }

    /// Adds a frame. `file` is the merged file that was being read.
    pub(super) fn push(&mut self, frame: &mut Outline<'_>, file: Option<usize>) -> Result<(), Failure> {
        let end = self.bytes.len() + frame.bytes.len();
        let room = self.bytes.try_reserve(frame.bytes.len());
        let (Ok(()), Ok(end)) = (room, u32::try_from(end)) else { return Err(no_memory(end)) };
        let index = self.len();
        self.bytes.extend_from_slice(frame.bytes);
        self.ends.push(end);
        self.offsets.push(frame.offset as f64);
        let direction = if frame.dir == Some(Direction::ServerToClient) { mark::SERVER_TO_CLIENT } else { 0 };
        self.marks.push(frame.line.as_ref().map_or(direction, marks));
        let conn = frame.conn.map_or(0, |conn| conn.saturating_add(1));
        self.conns.push(u32::try_from(conn).unwrap_or(u32::MAX));
        let kind = self.kind_of(frame.protocol, frame.kind);
        self.types.push(kind);
        self.times.push(frame.time.unwrap_or(Time(0)));
        self.is_deployed.push(frame.is_deployed);
        self.is_compressed.push(frame.is_compressed);
        if self.file_names.len() > 1 {
            // The frames that only the end of the input completes come without a file.
            let file = file.and_then(|file| u16::try_from(file).ok()).or(self.files.last().copied());
            self.files.push(file.unwrap_or(0));
        }
        let Some(line) = &mut frame.line else { return Ok(()) };
        self.name_file(index, line);
        if self.operations.take(index, line) {
            self.kept.insert(index, text_of(line));
        }
        self.add_queue(index, line);
        Ok(())
    }

    /// Adds the member `file` to the line of a frame, if several files have names.
    pub(super) fn name_file(&self, index: usize, line: &mut Line) {
        if let Some(name) = self.files.get(index).and_then(|file| self.file_names.get(usize::from(*file))) {
            line.json.insert("file".into(), name.as_str().into());
        }
    }

    /// Adds the name of the only file. As on the command line, filters can test it although no line shows it.
    pub(super) fn name_only_file(&self, line: &mut Line) {
        if let [name] = &self.file_names[..] {
            line.json.insert("file".into(), name.as_str().into());
        }
    }

    /// Updates the type of an edited frame, and the queue that it opens.
    pub(super) fn update(&mut self, index: usize, line: &Line) {
        if let Some(name) = line.json.get("type") {
            let name = name.as_str().map_or_else(|| name.to_string(), str::to_owned);
            self.types[index] = self.kind_of(self.kind(index).protocol, &name);
        }
        for queues in self.queues.values_mut() {
            queues.retain(|queue| queue.frame != index);
        }
        self.add_queue(index, line);
    }

    fn add_queue(&mut self, index: usize, line: &Line) {
        if let Some(((id, name), (_, uri))) = line.opened_queue().zip(line.opened_uri()) {
            let queues = self.queues.entry((self.conns[index], id)).or_default();
            let place = queues.partition_point(|queue| queue.frame < index);
            queues.insert(place, Queue { frame: index, name: name.to_owned(), uri: uri.to_owned() });
        }
    }

    pub(super) fn kind(&self, index: usize) -> &Kind {
        &self.kinds[usize::from(self.types[index])]
    }

    /// Returns the offset of a frame in its stream. The float is exact for every capture that fits in memory.
    pub(super) fn offset(&self, index: usize) -> u64 {
        self.offsets[index] as u64
    }

    fn kind_of(&mut self, protocol: Protocol, name: &str) -> u16 {
        let is_same = |known: &Kind| known.protocol == protocol && known.name == name;
        // A stream has only a few types, so a linear search is fast enough.
        let index = self.kinds.iter().position(is_same).unwrap_or_else(|| {
            self.kinds.push(Kind { protocol, name: name.into() });
            self.kinds.len() - 1
        });
        u16::try_from(index).unwrap_or(u16::MAX)
    }

    /// Returns the time when a frame was complete.
    fn time(&self, index: usize) -> Option<Time> {
        self.times.get(index).copied().filter(|time| *time != Time(0))
    }

    /// Returns the times of the oldest and the newest frame.
    pub(super) fn period(&self) -> Option<(Time, Time)> {
        let times = || self.times.iter().copied().filter(|time| *time != Time(0));
        times().min().zip(times().max())
    }

    /// Returns the length of each frame from `from` on.
    pub(crate) fn lengths(&self, from: usize) -> Vec<u32> {
        let start = |index: usize| index.checked_sub(1).and_then(|before| self.ends.get(before)).copied();
        let ends = self.ends.iter().enumerate().skip(from);
        ends.map(|(index, end)| end - start(index).unwrap_or(0)).collect()
    }

    pub(super) fn bytes(&self, index: usize) -> Result<&[u8], Failure> {
        let at = |end: &u32| usize::try_from(*end).unwrap_or(usize::MAX);
        let end = self.ends.get(index).map(at).ok_or_else(|| format!("frame {index} does not exist"))?;
        let start = index.checked_sub(1).and_then(|before| self.ends.get(before)).map_or(0, at);
        Ok(self.bytes.get(start..end).unwrap_or_default())
    }

    /// Returns the protocol of a frame, or `None` for other bytes.
    pub(super) fn protocol(&self, index: usize) -> Option<Protocol> {
        let kind = self.kinds.get(usize::from(*self.types.get(index)?))?;
        // Bytes outside of frames have no type, and their line is kept.
        (!kind.name.is_empty() || self.kept.get(&index).is_none()).then_some(kind.protocol)
    }

    /// Returns true for the events of BlazingMQ that carry messages and their results.
    pub(super) fn is_data(&self, index: usize) -> bool {
        let kind = self.kinds.get(usize::from(self.types[index]));
        kind.is_some_and(|kind| matches!(kind.name.as_str(), "PUT" | "ACK" | "PUSH" | "CONFIRM" | "REJECT"))
    }

    /// Returns the layout that a Fila frame had in its stream.
    pub(super) fn layout(&self, index: usize) -> &'static Layout {
        if self.is_deployed.get(index) == Some(&true) { Layout::DEPLOYED } else { Layout::SPECIFIED }
    }

    pub(super) fn kept(&self, index: usize) -> Option<&str> {
        self.kept.get(&index).map(String::as_str)
    }

    /// Returns the frames of the operation that ends with this frame, in order.
    pub(super) fn operation(&self, index: usize) -> Vec<usize> {
        self.operations.of(index)
    }

    /// Returns the name that a queue id has at a frame. Another queue may get the same id later.
    pub(super) fn queue(&self, index: usize, id: u64) -> Option<&str> {
        Some(&self.opened(index, id)?.name)
    }

    /// Like [`queue`](Self::queue), but returns the URI.
    pub(super) fn uri(&self, index: usize, id: u64) -> Option<&str> {
        Some(&self.opened(index, id)?.uri)
    }

    fn opened(&self, index: usize, id: u64) -> Option<&Queue> {
        let queues = self.queues.get(&(self.conns[index], id))?;
        queues[..queues.partition_point(|queue| queue.frame <= index)].last()
    }

    pub(super) fn set_marks(&mut self, index: usize, marks: u8) {
        if let Some(place) = self.marks.get_mut(index) {
            *place = marks | (*place & mark::SERVER_TO_CLIENT);
        }
    }

    /// Decodes a frame again, from the bytes of all frames of its operation.
    pub(super) fn make(&self, index: usize, parts: &[&[u8]], options: &Options) -> Result<Line, Failure> {
        let protocol =
            self.protocol(index).ok_or_else(|| format!("frame {index} cannot be decoded again"))?;
        let mut stream = Stream::new(protocol, options);
        let mut made = None;
        let mut give = |line| made = Some(line);
        for part in parts {
            stream.feed(part, &mut give);
        }
        let mut line = made.ok_or_else(|| format!("frame {index} is incomplete"))?;
        line.json.insert("offset".into(), self.offset(index).into());
        let conn = u64::from(self.conns[index]).checked_sub(1);
        let to_client = self.marks[index] & mark::SERVER_TO_CLIENT != 0;
        let dir = if to_client { Direction::ServerToClient } else { Direction::ClientToServer };
        line.place(conn, conn.map(|_| dir), self.time(index));
        Ok(line)
    }
}

/// Returns the marks of a line.
pub(super) fn marks(line: &Line) -> u8 {
    let json = &line.json;
    let mut marks = 0;
    let mut set = |is: bool, mark: u8| marks |= if is { mark } else { 0 };
    set(line.is_error, mark::ERROR);
    set(line.findings > 0, mark::FINDING);
    set(json.get("dir").is_some_and(|dir| dir == "s2c"), mark::SERVER_TO_CLIENT);
    marks
}

/// Returns true if a line has a compressed message.
pub(super) fn is_compressed(line: &Line) -> bool {
    let messages = line.json.get("message").and_then(|message| message["messages"].as_array());
    messages.is_some_and(|messages| messages.iter().any(|message| message["compression"] == "ZLIB"))
}

fn no_memory(bytes: usize) -> Failure {
    Failure(format!("not enough memory for {bytes} bytes of frames"))
}
