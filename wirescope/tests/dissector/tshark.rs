//! Runs tshark with the dissector.

use crate::pdml::{self, Node};
use std::collections::BTreeMap;
use std::path::Path;
use std::process::Command;
use tempfile::NamedTempFile;

/// tshark with a dissector.
pub struct Tshark {
    script: NamedTempFile,
}

/// One direction of a connection.
pub struct Direction {
    pub name: String,
    /// The TCP data, reassembled by tshark.
    pub bytes: Vec<u8>,
    pub frames: Vec<Node>,
}

impl Tshark {
    /// Returns tshark with the script for all protocols.
    pub fn new() -> Self {
        Self::with(&wirescope::dissector::lua(wirescope::protocol::Protocol::ALL))
    }

    pub fn with(script: &str) -> Self {
        let file = tempfile::Builder::new().suffix(".lua").tempfile().unwrap();
        std::fs::write(file.path(), script).unwrap();
        Self { script: file }
    }

    /// Runs tshark with these arguments, and returns its output.
    pub fn run(&self, capture: &Path, args: &[&str]) -> String {
        self.run_with(capture, args).0
    }

    /// Runs tshark with the script and a copy of it. Returns its output and its messages.
    pub fn run_twice(&self, capture: &Path) -> (String, String) {
        let copy = tempfile::Builder::new().suffix(".lua").tempfile().unwrap();
        std::fs::copy(self.script.path(), copy.path()).unwrap();
        self.run_with(capture, &["-X", &format!("lua_script:{}", copy.path().display())])
    }

    fn run_with(&self, capture: &Path, args: &[&str]) -> (String, String) {
        let mut command = Command::new("tshark");
        command.arg("-X").arg(format!("lua_script:{}", self.script.path().display()));
        // Without this option, tshark dissects segments that are out of order as they arrive.
        command.args(["-o", "tcp.reassemble_out_of_order:TRUE", "-n", "-r"]).arg(capture).args(args);
        let output = command.output().unwrap();
        let stderr = String::from_utf8_lossy(&output.stderr).into_owned();
        assert!(!stderr.contains("Lua"), "{stderr}");
        // tshark reads a truncated capture up to its end.
        (String::from_utf8_lossy(&output.stdout).into_owned(), stderr)
    }

    /// Returns everything that tshark shows, as text.
    pub fn text(&self, capture: &Path) -> String {
        self.run(capture, &["-V"])
    }

    /// Returns the connections of a capture: each direction with its bytes and frames.
    pub fn directions(&self, capture: &Path) -> Vec<Direction> {
        let mut frames: BTreeMap<(String, String), Vec<Node>> = BTreeMap::new();
        for packet in pdml::packets(&self.run(capture, &["-T", "pdml"])) {
            frames.entry((packet.stream, packet.source)).or_default().extend(packet.frames);
        }
        let streams: std::collections::BTreeSet<String> =
            frames.keys().map(|(stream, _)| stream.clone()).collect();
        let mut args = vec!["-q".to_owned()];
        for stream in streams {
            args.extend(["-z".to_owned(), format!("follow,tcp,raw,{stream}")]);
        }
        let args: Vec<&str> = args.iter().map(String::as_str).collect();
        let mut directions = Vec::new();
        for follow in self.run(capture, &args).split("Follow: tcp,raw\n").skip(1) {
            directions.extend(both(follow).into_iter().map(|(stream, source, bytes)| {
                let name = format!("connection {stream} from {source}");
                Direction { name, bytes, frames: frames.remove(&(stream, source)).unwrap_or_default() }
            }));
        }
        directions
    }
}

/// Reads the output of tshark's `follow` for both directions: the connection, the sender, and the bytes. Each
/// line of digits is a part of the data. Lines from the second node start with a tab.
fn both(follow: &str) -> Vec<(String, String, Vec<u8>)> {
    let head = |name: &str| follow.lines().find_map(|line| line.strip_prefix(name)).unwrap().to_owned();
    let stream = head("Filter: tcp.stream eq ");
    let mut found =
        ["Node 0: ", "Node 1: "].map(|name| (stream.clone(), head(name).replace(['[', ']'], ""), Vec::new()));
    for line in follow.lines().skip_while(|line| !line.starts_with("Node 1: ")).skip(1) {
        let digits = line.trim();
        if !digits.is_empty() && digits.bytes().all(|digit| digit.is_ascii_hexdigit()) {
            let node = usize::from(line.starts_with('\t'));
            found[node].2.extend(codec_testkit::fixtures::hex(digits));
        }
    }
    found.into()
}
