//! Tests `wirescope proxy` between a client and a server that replay a recorded session.

use crate::program::run;
use crate::small_scenes::{bytes_of, mx_job};
use crate::views::Frame;
use assert_cmd::Command;
use codec_testkit::fixtures::read_testdata;
use serde_json::Value;
use socket2::{Domain, Socket, Type};
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{Shutdown, SocketAddr, TcpListener, TcpStream};
use std::process::{Child, Stdio};
use std::sync::mpsc;
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

/// The time after which [`shown`] fails. A slow machine must not reach it.
const DEADLINE: Duration = Duration::from_secs(120);

/// Returns the bytes that a client and a broker sent.
fn session() -> (Vec<u8>, Vec<u8>) {
    (read_testdata("bmq/cpp/cpp-produce-one.c2b.bin"), read_testdata("bmq/cpp/cpp-produce-one.b2c.bin"))
}

/// Starts a server that reads until the client has finished, and then sends `answer`. Returns its address and
/// the received bytes.
fn server(answer: Vec<u8>) -> (String, JoinHandle<Vec<u8>>) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap().to_string();
    let serve = move || {
        let (mut client, _) = listener.accept().unwrap();
        let mut received = Vec::new();
        client.read_to_end(&mut received).unwrap();
        // The client may have closed the connection.
        let _ = client.write_all(&answer);
        received
    };
    (address, thread::spawn(serve))
}

/// Sends `bytes`, finishes, and returns all bytes of the response.
fn exchange(address: &str, bytes: &[u8]) -> Vec<u8> {
    let mut stream = TcpStream::connect(address).unwrap();
    // The proxy may have closed the connection.
    let _ = stream.write_all(bytes);
    let _ = stream.shutdown(Shutdown::Write);
    let mut received = Vec::new();
    let _ = stream.read_to_end(&mut received);
    received
}

struct Proxy {
    child: Child,
    address: String,
    notes: BufReader<std::process::ChildStderr>,
}

impl Proxy {
    fn start(to: &str, args: &[&str]) -> Self {
        let mut child = std::process::Command::new(assert_cmd::cargo::cargo_bin!("wirescope"))
            .args(["proxy", "--listen", "127.0.0.1:0", "--to", to])
            .args(args)
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .unwrap();
        let mut notes = BufReader::new(child.stderr.take().unwrap());
        let mut line = String::new();
        notes.read_line(&mut line).unwrap();
        let address = line.split("listening on ").nth(1).and_then(|rest| rest.split(',').next());
        Self { address: address.expect(&line).to_owned(), child, notes }
    }

    fn exchange(&self, bytes: &[u8]) -> Vec<u8> {
        exchange(&self.address, bytes)
    }

    /// Returns the output after the program has ended.
    fn output(mut self) -> String {
        let mut output = String::new();
        self.child.stdout.take().unwrap().read_to_string(&mut output).unwrap();
        assert!(self.child.wait().unwrap().success());
        output
    }
}

/// Ends the program, also if a test fails.
impl Drop for Proxy {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// Returns the output and the notes for the stream of a client. `args` must contain a `--limit` that it reaches.
pub fn shown(args: &[&str], stream: &[u8]) -> String {
    let (address, _server) = server(Vec::new());
    let mut proxy = Proxy::start(&address, args);
    let output = proxy.child.stdout.take().unwrap();
    let (sender, finished) = mpsc::channel();
    thread::spawn(move || sender.send(std::io::read_to_string(output).unwrap()));

    // The client has its own thread too, because a proxy that hangs would block it.
    let address = proxy.address.clone();
    let stream = stream.to_vec();
    thread::spawn(move || exchange(&address, &stream));

    let mut text = finished.recv_timeout(DEADLINE).expect("the proxy did not reach its --limit");
    proxy.notes.read_to_string(&mut text).unwrap();
    text
}

#[test]
fn forwards_all_bytes_and_shows_and_records_the_frames() {
    let (request, response) = session();
    let (address, server) = server(response.clone());
    let folder = tempfile::tempdir().unwrap();
    let capture = folder.path().join("proxy.pcapng");
    let proxy = Proxy::start(&address, &["--json", "--limit", "10", "--write", capture.to_str().unwrap()]);
    assert_eq!(proxy.exchange(&request), response);
    assert_eq!(server.join().unwrap(), request);

    let shown = proxy.output();
    let mut decode = Command::cargo_bin("wirescope").unwrap();
    let decoded = decode.args(["decode", "--json", "--quiet"]).arg(&capture).output().unwrap();
    assert_eq!(String::from_utf8(decoded.stdout).unwrap(), shown);
    let lines: Vec<Value> = shown.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
    assert_eq!(lines.len(), 10);
    let ack = lines.iter().find(|line| line["type"] == "ACK").unwrap();
    assert_eq!(ack["requests"][0]["kind"], "PUT");
    assert!(ack["requests"][0]["latency"].as_f64().unwrap() > 0.0);
}

#[test]
fn shows_selected_frames_while_the_connection_is_open() {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let mut proxy = Proxy::start(&listener.local_addr().unwrap().to_string(), &["--type", "put"]);
    let mut client = TcpStream::connect(&proxy.address).unwrap();
    let _server = listener.accept().unwrap();
    client.write_all(&session().0).unwrap();
    let mut line = String::new();
    BufReader::new(proxy.child.stdout.as_mut().unwrap()).read_line(&mut line).unwrap();
    assert!(line.ends_with("  0 c2s  PUT               60  test-queue, \"hello, world\"\n"), "{line}");
}

#[test]
fn closes_connections_on_a_frame_boundary_or_inside_a_frame() {
    let (request, response) = session();
    // The five frames of the client come first.
    for (args, passed) in [(&["--drop-after", "6"][..], 148), (&["--drop-after", "6", "--cut", "7"], 155)] {
        let (address, server) = server(response.clone());
        let proxy = Proxy::start(&address, args);
        assert_eq!(proxy.exchange(&request), response[..passed], "{args:?}");
        assert_eq!(server.join().unwrap(), request);
    }
    let (address, server) = server(response);
    let proxy = Proxy::start(&address, &["--drop-after", "1", "--cut", "3"]);
    assert!(proxy.exchange(&request).is_empty());
    assert_eq!(server.join().unwrap(), request[..155]);
}

#[test]
fn delays_both_directions() {
    let (address, server) = server(b"answer".to_vec());
    let proxy = Proxy::start(&address, &["--delay", "100"]);
    let start = Instant::now();
    assert_eq!(proxy.exchange(b"question"), b"answer");
    assert!(start.elapsed() >= Duration::from_millis(200));
    assert_eq!(server.join().unwrap(), b"question");
}

#[test]
fn continues_after_a_failure_of_the_server() {
    // A connected socket refuses other connections, and no other test can take its port.
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let socket = Socket::new(Domain::IPV4, Type::STREAM, None).unwrap();
    socket.bind(&SocketAddr::from(([127, 0, 0, 1], 0)).into()).unwrap();
    socket.connect(&listener.local_addr().unwrap().into()).unwrap();
    let address = socket.local_addr().unwrap().as_socket().unwrap().to_string();

    let mut proxy = Proxy::start(&address, &["--limit", "1"]);
    for _ in 0..2 {
        assert!(proxy.exchange(b"x").is_empty());
        let mut note = String::new();
        proxy.notes.read_line(&mut note).unwrap();
        assert!(note.contains(&format!("cannot connect to {address}: ")), "{note}");
    }
}

#[test]
fn continues_after_a_failure_of_a_client() {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let proxy = Proxy::start(&listener.local_addr().unwrap().to_string(), &["--limit", "1"]);
    let client = TcpStream::connect(&proxy.address).unwrap();
    let (mut server, _) = listener.accept().unwrap();
    drop(client);
    assert_eq!(server.read(&mut [0]).unwrap(), 0);
    // The next connection works.
    let mut client = TcpStream::connect(&proxy.address).unwrap();
    let (mut server, _) = listener.accept().unwrap();
    client.write_all(&[0, 0, 0, 8, 0x4B, 2, 0, 0]).unwrap();
    server.read_exact(&mut [0; 8]).unwrap();
    assert!(proxy.output().contains("HEARTBEAT_REQ"));
}

#[cfg(unix)]
#[test]
fn an_interrupt_leaves_a_complete_capture_although_nobody_reads_the_output() {
    let (address, server) = server(Vec::new());
    let capture = tempfile::NamedTempFile::new().unwrap();
    let path = capture.path().to_str().unwrap();
    let mut proxy = Proxy::start(&format!("tcp://{address}"), &["--json", "--write", path]);
    proxy.exchange(&session().0.repeat(2000));
    server.join().unwrap();
    crate::program::interrupt(&proxy.child);
    proxy.child.wait().unwrap();
    let stats = run(&["stats", "--json", path], "");
    assert_eq!((stats.status, stats.lines()[0]["frames"].as_u64()), (0, Some(10_000)));
}

#[cfg(unix)]
#[test]
fn passes_a_reset_on() {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let mut proxy = Proxy::start(&listener.local_addr().unwrap().to_string(), &[]);
    for by in ["server", "client"] {
        let (client, server) = (TcpStream::connect(&proxy.address).unwrap(), listener.accept().unwrap().0);
        let (resetting, mut other) = if by == "server" { (server, client) } else { (client, server) };
        other.write_all(&session().0).unwrap();
        // Closing with unread bytes sends a reset.
        resetting.peek(&mut [0]).unwrap();
        drop(resetting);
        assert_eq!(other.read(&mut [0]).unwrap_err().kind(), std::io::ErrorKind::ConnectionReset);
        assert!(
            (&mut proxy.notes).lines().any(|note| note.unwrap().ends_with(&format!("reset by the {by}")))
        );
    }
}

/// Connects a client to a server through the proxy, and lets them send these frames.
fn play(proxy: &Proxy, listener: &TcpListener, frames: &[Frame]) -> [TcpStream; 2] {
    let mut sockets = [TcpStream::connect(&proxy.address).unwrap(), listener.accept().unwrap().0];
    for frame in frames {
        let sender = usize::from(frame.0 == "s2c");
        let mut bytes = bytes_of(frame);
        sockets[sender].write_all(&bytes).unwrap();
        sockets[1 - sender].read_exact(&mut bytes).unwrap();
    }
    sockets
}

#[cfg(unix)]
#[test]
fn the_capture_shows_a_hang_in_silence_unless_the_proxy_delays() {
    for job in crate::small_scenes::jobs() {
        for (delay, stuck) in [("0", 1), ("1", 0)] {
            let listener = TcpListener::bind("127.0.0.1:0").unwrap();
            let capture = tempfile::NamedTempFile::new().unwrap();
            let path = capture.path().to_str().unwrap();
            let mut proxy = Proxy::start(
                &listener.local_addr().unwrap().to_string(),
                &["--write", path, "--delay", delay],
            );
            let _sockets = play(&proxy, &listener, &job.start);
            // A message is stuck after a second. A slow machine only makes the silence longer.
            thread::sleep(Duration::from_millis(1100));
            crate::program::interrupt(&proxy.child);
            proxy.child.wait().unwrap();
            let done = run(&["clients", "--json", path], "");
            assert_eq!(
                (done.status, &done.lines()[0]["consumers"][0]["stuck"]),
                (0, &stuck.into()),
                "{}",
                done.text()
            );
        }
    }
}

#[test]
fn the_capture_shows_which_side_closed_first() {
    const CONNECTIONS: usize = 100;
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let capture = tempfile::NamedTempFile::new().unwrap();
    let path = capture.path().to_str().unwrap();
    // Nobody reads the output, so nothing is shown.
    let proxy = Proxy::start(&listener.local_addr().unwrap().to_string(), &["--write", path, "--errors"]);
    let start = mx_job().start;
    for number in 0..CONNECTIONS {
        let sockets = play(&proxy, &listener, &start);
        for sender in [number % 2, 1 - number % 2] {
            sockets[sender].shutdown(Shutdown::Write).unwrap();
            assert_eq!((&sockets[1 - sender]).read(&mut [0]).unwrap(), 0);
        }
    }
    let mut rows = run(&["clients", "--json", path], "").lines();
    rows.sort_by_key(|row| row["conn"].as_u64());
    let ends: Vec<_> = rows.iter().map(|row| row["end"].as_str().unwrap()).collect();
    assert_eq!(ends, ["closed by client", "closed by server"].repeat(CONNECTIONS / 2));
}

#[test]
fn writes_a_private_capture_and_keeps_the_old_ones() {
    let folder = tempfile::tempdir().unwrap();
    let path = |name| folder.path().join(name);
    std::fs::write(path("a.pcapng"), "old").unwrap();
    for _ in 0..2 {
        let (address, _server) = server(Vec::new());
        let proxy = Proxy::start(&address, &["--limit", "1", "--write", path("a.pcapng").to_str().unwrap()]);
        proxy.exchange(&session().0);
        proxy.output();
    }
    assert_eq!(std::fs::read(path("a.1.pcapng")).unwrap(), b"old");
    for name in ["a.2.pcapng", "a.pcapng"] {
        assert!(run(&["-"], std::fs::read(path(name)).unwrap()).text().contains("clientIdentity"));
        #[cfg(unix)]
        assert_eq!(std::os::unix::fs::MetadataExt::mode(&path(name).metadata().unwrap()) & 0o077, 0);
    }
}

#[test]
fn writes_only_the_capture_to_standard_output() {
    let (address, _server) = server(Vec::new());
    let mut proxy = Proxy::start(&address, &["--limit", "1", "--write", "-"]);
    proxy.exchange(&session().0);
    let mut capture = Vec::new();
    proxy.child.stdout.take().unwrap().read_to_end(&mut capture).unwrap();
    let done = run(&["-"], capture);
    assert!(done.status == 0 && done.text().contains("clientIdentity"), "{}", done.err);
}

#[test]
#[cfg(unix)]
fn writes_a_pipe_in_place() {
    let folder = tempfile::tempdir().unwrap();
    let pipe = folder.path().join("pipe");
    Command::new("mkfifo").arg(&pipe).assert().success();
    let read = thread::spawn({
        let pipe = pipe.clone();
        move || std::fs::read(pipe).unwrap()
    });
    let (address, _server) = server(Vec::new());
    let proxy = Proxy::start(&address, &["--limit", "1", "--write", pipe.to_str().unwrap()]);
    assert_eq!(folder.path().read_dir().unwrap().count(), 1);
    proxy.exchange(&session().0);
    assert!(run(&["-"], read.join().unwrap()).text().contains("clientIdentity"));
}

#[test]
#[cfg(unix)]
fn ends_at_a_signal_although_nobody_reads_the_capture() {
    let (address, _server) = server(Vec::new());
    let mut proxy = Proxy::start(&address, &["--write", "-"]);
    let mut client = TcpStream::connect(&proxy.address).unwrap();
    client.set_write_timeout(Some(Duration::from_millis(200))).unwrap();
    while client.write_all(&[b'x'; 1 << 16]).is_ok() {}
    crate::program::interrupt(&proxy.child);
    let start = Instant::now();
    while proxy.child.try_wait().unwrap().is_none() {
        assert!(start.elapsed() < DEADLINE, "the proxy does not end");
        thread::sleep(Duration::from_millis(50));
    }
}
