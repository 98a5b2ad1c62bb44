//! `messages` and `clients` for scenes of one message, in which a side hangs, stops or is absent.

use crate::messages::{capture, command, fates, fila, fila_delivery, mx, response, rows};
use crate::partial::{confirm, push};
use crate::program::run;
use crate::views::{Frame, SECOND, bmq_client, event, file, packets};
use codec_testkit::packets::{Capture, FIN, Peer, RST, SYN};
use serde_json::{Value, json};
use wirescope::Encoder;

const CLIENT: usize = 0;
const SERVER: usize = 1;

/// The frames of a consumer that gets one message.
pub struct Job {
    protocol: &'static str,
    /// The subscription and the delivery.
    pub start: Vec<Frame>,
    /// The confirmation, and its result if the protocol has one.
    pub confirmation: Vec<Frame>,
}

pub fn jobs() -> [Job; 3] {
    let start = [bmq_client("bmq://d/q", "", 1), vec![push(1)]].concat();
    [mx_job(), fila_job(), Job { protocol: "bmq", start, confirmation: vec![confirm(1)] }]
}

pub fn mx_job() -> Job {
    let payload = json!({
        "queueName": "jobs", "messageId": "a", "deliveryTag": "t", "body": {"status": "new", "köln": "x"},
        "headers": {"priority": "10"},
    });
    let delivery =
        mx("s2c", "EVENT", json!({"version": 1, "event": "MESSAGE_DELIVERED", "payload": payload}));
    Job {
        protocol: "mx",
        start: vec![
            command("1", "CONSUME", json!({"queueName": "jobs"})),
            response("1", json!({})),
            delivery,
        ],
        confirmation: vec![command("2", "ACK", json!({"deliveryTag": "t"})), response("2", json!({}))],
    }
}

fn fila_job() -> Job {
    let ack = fila("Ack", 3, json!({"items": [{"queue": "jobs", "message_id": "a"}]}));
    Job {
        protocol: "fila",
        start: fila_start(0),
        confirmation: vec![ack, fila("AckResult", 3, json!({"results": [0]}))],
    }
}

/// A single server has the node id 0.
fn fila_start(node: u64) -> Vec<Frame> {
    vec![
        fila("Handshake", 0, json!({"protocol_version": 1, "api_key": null})),
        fila("HandshakeOk", 0, json!({"negotiated_version": 1, "node_id": node, "max_frame_size": 0})),
        fila("Consume", 2, json!({"queue": "jobs"})),
        fila("ConsumeOk", 2, json!({"consumer_id": "c"})),
        fila_delivery("a", "00"),
    ]
}

pub fn bytes_of((_, line): &Frame) -> Vec<u8> {
    Encoder::new().encode(line.as_object().unwrap()).unwrap()
}

/// A capture with a microsecond between its packets.
pub struct Scene {
    capture: Capture,
    /// The client and the server of the latest connection, and the number of bytes that each has sent.
    peers: [Peer; 2],
    sent: [usize; 2],
}

impl Scene {
    pub fn new(frames: &[Frame]) -> Self {
        Self::connect(Capture::new(), 0).send(frames)
    }

    fn connect(mut capture: Capture, number: u16) -> Self {
        // With equal sequence numbers, a connection would count as a copy.
        let first = u32::from(number) << 20;
        let mut peers = [Peer::client(number, first + 1000), Peer::server(number, first + 5000)];
        for peer in &mut peers {
            capture.push(peer, 0, SYN, &[]);
            peer.begin();
        }
        Self { capture, peers, sent: [0; 2] }
    }

    pub fn send(mut self, frames: &[Frame]) -> Self {
        for frame in frames {
            let side = if frame.0 == "c2s" { CLIENT } else { SERVER };
            let bytes = bytes_of(frame);
            self.capture.push(&self.peers[side], self.sent[side], 0, &bytes);
            self.sent[side] += bytes.len();
        }
        self
    }

    fn flags(mut self, side: usize, flags: u8) -> Self {
        self.capture.push(&self.peers[side], self.sent[side], flags, &[]);
        self
    }

    pub fn file(&self) -> &[u8] {
        &self.capture.bytes
    }

    /// Returns the file with a packet without data after five seconds.
    fn file_after_silence(self) -> Vec<u8> {
        let mut all = packets(self.flags(CLIENT, 0).file());
        all.last_mut().unwrap().time += 5 * SECOND;
        file(&all)
    }

    fn fates(&self) -> String {
        fates(&rows(&["-"], self.file()))
    }
}

fn notes(args: &[&str], input: &[u8]) -> String {
    let done = run(&[args, &["-"]].concat(), input);
    assert_eq!(done.status, 0, "{}", done.err);
    done.err
}

fn clients(input: &[u8]) -> Vec<Value> {
    run(&["clients", "--json", "-"], input).lines()
}

#[test]
fn a_settlement_after_the_end_of_the_server_settles_nothing() {
    for Job { protocol, start, confirmation } in [mx_job(), fila_job()] {
        for end in [FIN, RST] {
            let scene = Scene::new(&start).flags(SERVER, end).send(&confirmation[..1]).flags(SERVER, RST);
            assert_eq!(scene.fates(), "1 unconfirmed/1", "{protocol} {end}");
            let scene = Scene::connect(scene.capture, 1).send(&start);
            assert_eq!(scene.fates(), "1 unconfirmed/2", "{protocol} {end}, delivered again");
        }
    }
}

#[test]
fn other_settlements_at_the_end_of_a_connection_count() {
    for Job { protocol, start, confirmation } in jobs() {
        let started = || Scene::new(&start);
        for (about, scene) in [
            ("no end", started().send(&confirmation)),
            ("before a FIN", started().send(&confirmation).flags(SERVER, FIN)),
            ("before a reset", started().send(&confirmation).flags(SERVER, RST)),
            ("after a stray reset", started().flags(SERVER, RST).send(&confirmation)),
        ] {
            assert_eq!(scene.fates(), "1 confirmed/1", "{protocol}: {about}");
        }
    }
}

#[test]
fn a_settlement_without_a_result_is_unknown() {
    for Job { protocol, start, confirmation } in [mx_job(), fila_job()] {
        for (side, end) in [(SERVER, FIN), (SERVER, RST), (CLIENT, FIN)] {
            let scene = Scene::new(&start).send(&confirmation[..1]).flags(side, end);
            assert_eq!(scene.fates(), "1 unknown/1", "{protocol} {side} {end}");
            let hangs = Scene::connect(scene.capture, 1).send(&start).file_after_silence();
            let stuck: Vec<_> =
                clients(&hangs).iter().map(|row| row["consumers"][0]["stuck"].clone()).collect();
            assert_eq!(stuck, [0, 1], "{protocol} {side} {end}");
        }
    }
}

const TOO_RECENT: &str = "too recent to count as stuck: 1 in jobs on connection 0.";

#[test]
fn clients_says_that_a_capture_without_heartbeats_can_hide_a_hang() {
    for Job { protocol, start, .. } in jobs() {
        let scene = Scene::new(&start);
        assert_eq!(notes(&["clients"], scene.file()).contains(TOO_RECENT), protocol != "bmq", "{protocol}");
        assert_eq!(notes(&["clients", "--quiet"], scene.file()), "", "{protocol}");
        assert!(!notes(&["messages"], scene.file()).contains("too recent"), "{protocol}");
    }
}

#[test]
fn the_line_about_recent_messages_concerns_only_the_selected_rows() {
    let scene = Scene::connect(Scene::new(&fila_job().start).capture, 1).send(&fila_start(0)[..4]);
    for (conn, is_expected) in [("0", true), ("1", false)] {
        assert_eq!(notes(&["clients", "--conn", conn], scene.file()).contains(TOO_RECENT), is_expected);
    }
}

#[test]
fn the_line_about_recent_messages_escapes_the_queue_name() {
    let mut delivery = fila_delivery("a", "00");
    delivery.1["message"]["messages"][0]["queue"] = "a\u{1b}b".into();
    let notes = notes(&["clients"], Scene::new(&[delivery]).file());
    assert!(notes.contains(r"1 in a\u{1b}b on connection 0"), "{notes}");
}

#[test]
fn there_is_no_line_about_recent_messages_if_the_outcome_is_visible() {
    for Job { protocol, start, confirmation } in jobs() {
        for (stuck, input) in [
            (0, Scene::new(&start).send(&confirmation).file().to_vec()),
            (1, Scene::new(&start).file_after_silence()),
            (1, Scene::new(&start).flags(CLIENT, FIN).file().to_vec()),
        ] {
            assert_eq!(clients(&input)[0]["consumers"][0]["stuck"], stuck, "{protocol}");
            assert!(!notes(&["clients"], &input).contains("too recent"), "{protocol}");
        }
    }
}

#[test]
fn counts_the_settlements_that_a_single_fila_server_refuses() {
    const NOT_FOUND: u8 = 2;
    let item = json!({"queue": "jobs", "message_id": "a"});
    let rejected = json!({"queue": "jobs", "message_id": "a", "error": ""});
    for (kind, item) in [("Ack", item), ("Nack", rejected)] {
        // The leader of a cluster gives that error also for a success.
        for (node, results, refused) in
            [(0, [0, 0], 0), (0, [0, NOT_FOUND], 3), (0, [NOT_FOUND; 2], 3), (1, [NOT_FOUND; 2], 0)]
        {
            let mut frames = fila_start(node);
            for id in 3..6 {
                frames.push(fila(kind, id, json!({"items": [item, item]})));
                frames.push(fila(&format!("{kind}Result"), id, json!({"results": results})));
            }
            assert_eq!(
                clients(&capture(&frames))[0]["refusedRequests"],
                refused,
                "{kind} {node} {results:?}"
            );
        }
    }
}

#[test]
fn names_the_ports_of_refused_connections() {
    let mut capture = Capture::new();
    for number in 0..3 {
        capture.push(&Peer::client(number, 1000), 0, SYN, &[]);
        capture.push(&Peer::server(number, 0), 0, RST, &[]);
    }
    let mut all = packets(&capture.bytes);
    all[4..].iter_mut().for_each(|packet| packet.replace_port(30114, 5555));
    for command in ["messages", "clients", "list"] {
        let notes = notes(&[command], &file(&all));
        assert!(
            notes.contains("refused or reset 3 connections before any data, on port 30114, 5555\n"),
            "{notes}"
        );
    }
}

#[test]
fn other_ends_of_a_connection_are_no_refusals() {
    let mut lone_reset = Capture::new();
    lone_reset.push(&Peer::server(0, 0), 0, RST, &[]);
    for (about, input) in [
        ("no SYN", &lone_reset.bytes[..]),
        ("reset by the client", Scene::new(&[]).flags(CLIENT, RST).file()),
        ("closed", Scene::new(&[]).flags(SERVER, FIN).file()),
        ("after data", Scene::new(&mx_job().start).flags(SERVER, RST).file()),
        ("a repeated SYN succeeds", Scene::connect(Scene::new(&[]).flags(SERVER, RST).capture, 0).file()),
    ] {
        assert!(!notes(&["messages"], input).contains("refused"), "{about}");
    }
}

#[test]
fn says_that_connections_have_no_data_if_there_are_no_frames() {
    let flow = codec_testkit::fixtures::read_testdata("bmq/broker/flow.pcap");
    let start = Scene::new(&mx_job().start);
    let with_frames = Scene::connect(start.capture, 1);
    for command in ["messages", "clients", "list"] {
        let idle = notes(&[command], &flow[..204]);
        assert!(idle.contains("the capture has 1 connection without data, on port 30114\n"), "{idle}");
        assert!(!notes(&[command], with_frames.file()).contains("without data"));
    }
}

#[test]
fn the_advice_for_a_missing_answer_names_a_stalled_broker() {
    let Job { start, confirmation, .. } = fila_job();
    let put = [bmq_client("bmq://d/q", "", 1), vec![event("PUT", 1, json!({"payload": "00"}))]].concat();
    for scene in [Scene::new(&start).send(&confirmation[..1]), Scene::new(&put)] {
        let notes = notes(&["messages"], scene.file());
        assert!(notes.contains("unless the broker has stalled"), "{notes}");
    }
}
