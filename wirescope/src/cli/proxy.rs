//! `wirescope proxy`.

use super::args::ProxyArgs;
use super::faults::{Breaker, Fault, Progress};
use super::frames::{Frames, needed};
use super::{Failure, Outcome, decode};
use crate::Direction;
use crate::input::capture::{CaptureWriter, Conversation, Segment};
use crate::input::connection::Connection;
use crate::input::stream::Part;
use crate::input::{Event, Shared};
use crate::protocol::Protocol;
use crate::text::plain::Plain;
use crate::time::Time;
use std::collections::HashMap;
use std::fs::File;
use std::io::{self, BufWriter, ErrorKind, Read, Write};
use std::net::{Shutdown, SocketAddr, TcpListener, TcpStream};
use std::sync::Arc;
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::thread;
use std::time::{Duration, Instant, SystemTime};

/// The maximum number of bytes that are forwarded at a time.
const CHUNK: usize = 64 * 1024;

/// The maximum number of chunks that wait to be shown, and of those that wait for their delay. If it is reached,
/// forwarding waits.
const WAITING: usize = 1024;

/// How long to wait after an error in accepting a connection, and for the last bytes to be forwarded.
const PAUSE: Duration = Duration::from_millis(100);

/// Something that happened on a connection.
struct Report {
    id: u64,
    time: Time,
    what: What,
}

enum What {
    Opened(SocketAddr, SocketAddr),
    /// Bytes that are about to be forwarded.
    Data(Direction, Vec<u8>),
    /// This side has finished sending.
    Ended(Direction),
    /// The server cannot be reached. Contains a message for the user.
    Failed(String),
}

/// Settings for forwarding connections.
struct Route {
    to: String,
    delay: Duration,
    fault: Option<Fault>,
    protocol: Option<Protocol>,
    events: SyncSender<Report>,
}

pub(super) fn run(args: &ProxyArgs) -> Result<Outcome, Failure> {
    let cannot = |what: &str, error: &io::Error| Failure::Usage(format!("cannot {what}: {error}"));
    let listener = TcpListener::bind(&args.listen)
        .map_err(|error| cannot(&format!("listen on {}", Plain(&args.listen)), &error))?;
    let address = listener.local_addr().map_err(|error| cannot("listen", &error))?;
    let capture = match &args.write {
        None => None,
        Some(path) => {
            let file = File::create(path)
                .map_err(|error| cannot(&format!("write {}", Plain(path.display())), &error))?;
            Some(CaptureWriter::new(BufWriter::new(file))?)
        }
    };
    let options = args.read.options();
    let mut view = decode::view(args.verbose, &args.view, &options);
    let selection = args.view.filter.selection()?;
    let needed = needed(options.clone(), &selection, Some(&*view));
    let mut viewer = Viewer {
        frames: Frames::new(args.read.limit, selection, Some(&mut *view)),
        shared: Shared::new(needed),
        capture,
        connections: HashMap::new(),
        opened: 0,
        is_quiet: args.read.quiet,
        failed: None,
    };
    let (events, received) = sync_channel(WAITING);
    let route = Route {
        to: args.to.clone(),
        delay: Duration::from_millis(args.delay),
        fault: args.drop_after.map(|frames| Fault { frames, bytes: args.cut }),
        protocol: options.protocol,
        events,
    };
    thread::spawn(move || accept(&listener, &Arc::new(route)));
    if !args.read.quiet {
        say!("listening on {address}, forwarding to {}", Plain(&args.to));
    }
    viewer.run(&received)?;
    // Frames are shown before they are forwarded, so the last bytes may still be on their way.
    thread::sleep(PAUSE + Duration::from_millis(args.delay));
    Ok(viewer.frames.outcome(&args.read))
}

/// Shows the forwarded frames, and writes them to a capture.
struct Viewer<'v> {
    frames: Frames<'v>,
    shared: Shared,
    capture: Option<CaptureWriter<BufWriter<File>>>,
    connections: HashMap<u64, Open>,
    /// The number of connections so far.
    opened: u64,
    is_quiet: bool,
    failed: Option<io::Error>,
}

/// A connection that is shown and written to a capture.
struct Open {
    /// Its number and its addresses.
    name: String,
    shown: Connection,
    written: Conversation,
    /// True if a note says that it has another protocol.
    is_told: bool,
}

impl Viewer<'_> {
    /// Handles events until enough frames are shown.
    fn run(&mut self, events: &Receiver<Report>) -> io::Result<()> {
        while !self.frames.is_full()
            && let Ok(event) = events.recv()
        {
            self.event(event);
            while !self.frames.is_full()
                && let Ok(event) = events.try_recv()
            {
                self.event(event);
            }
            self.failed.take().map_or(Ok(()), Err)?;
            self.frames.flush()?;
            self.capture.as_mut().map_or(Ok(()), CaptureWriter::flush)?;
        }
        Ok(())
    }

    fn event(&mut self, Report { id, time, what }: Report) {
        let Self { frames, shared, capture, connections, opened, is_quiet, failed } = self;
        let mut write = |segment: &Segment<'_>| {
            if let Some(capture) = capture
                && failed.is_none()
            {
                *failed = capture.segment(segment, Some(time)).err();
            }
        };
        let mut show = |event: Event<'_>| {
            if let Some(note) = frames.take("", event)
                && !*is_quiet
            {
                say!("{}", Plain(note));
            }
        };
        let cx = &mut shared.context(&mut show);
        match what {
            What::Opened(client, server) => {
                let mut shown = Connection::captured(*opened, [client, server]);
                Direction::ALL.into_iter().for_each(|direction| shown.see(direction, true));
                let written = Conversation::open(client, server, &mut write);
                let name = format!("connection {opened}: {client} > {server}");
                connections.insert(id, Open { name, shown, written, is_told: false });
                *opened += 1;
            }
            What::Data(direction, bytes) => {
                if let Some(open) = connections.get_mut(&id) {
                    open.written.data(direction, &bytes, &mut write);
                    open.shown.feed(direction, Part::Bytes(&bytes), Some(time), cx);
                }
            }
            What::Ended(direction) => {
                if let Some(open) = connections.get_mut(&id) {
                    open.written.close(direction, &mut write);
                    open.shown.end(direction, cx);
                    if open.written.is_closed() {
                        open.shown.finish(cx);
                    }
                }
            }
            What::Failed(text) => say!("{text}"),
        }
        let Some(open) = connections.get_mut(&id) else { return };
        if open.shown.is_other() && !std::mem::replace(&mut open.is_told, true) && !*is_quiet {
            say!("{}: unknown protocol, not shown", open.name);
        }
        if open.written.is_closed() {
            connections.remove(&id);
        }
    }
}

/// Accepts connections, and starts threads that forward each of them.
fn accept(listener: &TcpListener, route: &Arc<Route>) {
    for (id, client) in (0..).zip(listener.incoming()) {
        match client {
            Ok(client) => {
                let route = Arc::clone(route);
                thread::spawn(move || connect(id, &client, &route));
            }
            // For example, too many files are open.
            Err(_) => thread::sleep(PAUSE),
        }
    }
}

impl Route {
    /// Reports an event. An error means that the viewer has finished, and then the program ends.
    fn tell(&self, id: u64, what: What) {
        let since = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
        let time = Time(u64::try_from(since.as_nanos()).unwrap_or(u64::MAX));
        let _ = self.events.send(Report { id, time, what });
    }
}

/// Connects a client to the server, and forwards both directions until they end.
fn connect(id: u64, client: &TcpStream, route: &Route) {
    let connected = TcpStream::connect(&route.to).and_then(|server| {
        // Do not delay small messages.
        client.set_nodelay(true)?;
        server.set_nodelay(true)?;
        let addresses = (client.peer_addr()?, server.peer_addr()?);
        Ok((server, addresses))
    });
    let (server, (from, to)) = match connected {
        Ok(connected) => connected,
        Err(error) => {
            return route.tell(id, What::Failed(format!("cannot connect to {}: {error}", Plain(&route.to))));
        }
    };
    route.tell(id, What::Opened(from, to));
    let progress = &Progress::new(route.protocol);
    thread::scope(|scope| {
        scope.spawn(|| forward(id, Direction::ClientToServer, [client, &server], route, progress));
        forward(id, Direction::ServerToClient, [&server, client], route, progress);
    });
}

/// The reason why forwarding a direction ended.
enum End {
    /// The sender has finished, or reading from it failed.
    Sender,
    /// Writing to the receiver failed.
    Receiver,
    /// The connection was closed on purpose.
    Fault,
}

/// Forwards one direction, from the first side to the second.
fn forward(id: u64, direction: Direction, [from, to]: [&TcpStream; 2], route: &Route, progress: &Progress) {
    let tell = |bytes: &[u8]| route.tell(id, What::Data(direction, bytes.to_vec()));
    let breaker = Breaker::new(route.fault, progress);
    let end = if route.delay.is_zero() {
        let mut to = to;
        copy(from, breaker, tell, |bytes| to.write_all(bytes))
    } else {
        let (queue, delayed) = sync_channel::<(Instant, Vec<u8>)>(WAITING);
        thread::scope(|scope| {
            scope.spawn(move || {
                let mut to = to;
                for (due, bytes) in delayed {
                    thread::sleep(due.saturating_duration_since(Instant::now()));
                    if to.write_all(&bytes).is_err() {
                        break;
                    }
                }
            });
            let send = |bytes: &[u8]| {
                let delayed = queue.send((Instant::now() + route.delay, bytes.to_vec()));
                delayed.map_err(|_| ErrorKind::BrokenPipe.into())
            };
            let end = copy(from, breaker, tell, send);
            drop(queue);
            end
        })
    };
    // Errors are ignored, as a side that is gone needs no shutdown. The other direction may still have bytes to
    // forward.
    let _ = match end {
        End::Sender => to.shutdown(Shutdown::Write),
        End::Receiver => from.shutdown(Shutdown::Read),
        End::Fault => to.shutdown(Shutdown::Both).and(from.shutdown(Shutdown::Both)),
    };
    route.tell(id, What::Ended(direction));
}

/// Reads bytes, reports them, and forwards them. They are reported first, so that requests are shown before their
/// responses.
fn copy(
    mut from: &TcpStream,
    mut breaker: Breaker<'_>,
    tell: impl Fn(&[u8]),
    mut send: impl FnMut(&[u8]) -> io::Result<()>,
) -> End {
    let mut buffer = vec![0; CHUNK];
    loop {
        let len = match from.read(&mut buffer) {
            Ok(0) => return End::Sender,
            Ok(len) => len,
            Err(error) if error.kind() == ErrorKind::Interrupted => continue,
            Err(_) => return End::Sender,
        };
        // Some clients send the rest of a long message only after its first part is acknowledged, which Linux would
        // delay by 40 ms.
        #[cfg(target_os = "linux")]
        let _ = std::os::linux::net::TcpStreamExt::set_quickack(from, true);
        let (passed, is_closed) = breaker.pass(&buffer[..len]);
        if passed > 0 {
            tell(&buffer[..passed]);
            if send(&buffer[..passed]).is_err() {
                return End::Receiver;
            }
        }
        if is_closed {
            return End::Fault;
        }
    }
}
