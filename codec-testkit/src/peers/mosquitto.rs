//! Starts the MQTT broker.

use super::process::{Running, free_port, program};
use std::fs;
use std::process::Stdio;

/// A broker on a free port.
pub struct Broker {
    /// The port on 127.0.0.1.
    pub port: u16,
    _running: Running,
    _folder: tempfile::TempDir,
}

/// Starts a broker, and waits until it listens.
pub fn broker() -> Broker {
    let port = free_port();
    let folder = tempfile::tempdir().unwrap();
    let config = folder.path().join("mosquitto.conf");
    fs::write(
        &config,
        format!("listener {port} 127.0.0.1\nallow_anonymous true\npersistence false\nset_tcp_nodelay true\nuser root\n"),
    )
    .unwrap();
    let mut running =
        Running::start(program("/usr/sbin", "mosquitto").arg("-c").arg(config).stderr(Stdio::null()));
    running.wait_for_port(port);
    Broker { port, _running: running, _folder: folder }
}
