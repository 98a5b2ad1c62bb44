//! The broker for the client: mini-broker, and a relay between the two that can cause trouble.

use std::io::{self, Read, Write};
use std::net::{Shutdown, SocketAddr, TcpListener, TcpStream};
use std::path::Path;
use std::thread;
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};

use super::qemu::{Qemu, Report};
use crate::command::{Background, Cmd};
use crate::workspace::Workspace;

/// The number of messages that the client stores.
const STORED_MESSAGES: usize = 4;

/// A stall ends when the client has refused this number of its 20 measurements.
const REFUSALS_IN_A_STALL: usize = 12;

/// A part of the warning for a refused measurement.
const REFUSED: &str = "too many messages";

/// A part of the warning for a message that is nested too deeply.
const TOO_DEEP: &str = "nested";

/// The seventh byte of a control event in BER.
const BER: u8 = 0;

/// The same byte for JSON.
const JSON: u8 = 0x20;

/// What the relay does before it passes on the first acknowledgement.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Trouble {
    /// Nothing.
    None,
    /// It waits, while the client continues to measure.
    Stall,
    /// It sends the longest event that the client accepts, nested more deeply than any limit allows.
    Nesting,
}

/// A running mini-broker.
pub(super) struct Broker {
    /// The address for BlazingMQ.
    address: SocketAddr,
    /// The process, which ends with this value.
    _process: Background,
}

impl Broker {
    /// Starts mini-broker on a free port.
    pub(super) fn start(ws: &Workspace) -> Result<Self> {
        let mut process =
            Cmd::program(&ws.target.join("debug/mini-broker")).args(["--bmq", "127.0.0.1:0"]).spawn()?;
        let line = process.read_line()?.unwrap_or_default();
        let address =
            line.strip_prefix("bmq listening on ").context("mini-broker has not started")?.parse()?;
        Ok(Self { address, _process: process })
    }

    /// Runs the client until it ends, and checks that each measurement was either acknowledged or refused.
    pub(super) fn serve(&self, ws: &Workspace, image: &Path, trouble: Trouble) -> Result<Report> {
        println!("trouble with the broker: {trouble:?}");
        let listener = TcpListener::bind("127.0.0.1:0")?;
        let mut qemu = Qemu::start(ws, image, Some(listener.local_addr()?))?;
        let acknowledged = self.relay(&accept(&listener)?, &mut qemu, trouble);
        // If the client has failed, the relay's error is only a consequence.
        let report = qemu.finish()?;
        let acknowledged = acknowledged?;

        // On a busy machine, even a healthy broker can be late, so refusals are no error.
        let refused = report.warnings(REFUSED);
        let measured = report.figure("measurements")? as usize;
        ensure!(
            acknowledged + refused == measured,
            "of {measured} measurements, {acknowledged} were acknowledged and {refused} refused"
        );
        ensure!(acknowledged > STORED_MESSAGES, "the client has sent nothing after its first messages");
        let too_deep = usize::from(trouble == Trouble::Nesting);
        ensure!(report.warnings(TOO_DEEP) == too_deep, "expected {too_deep} warnings about nesting");
        ensure!(report.warnings("") == refused + too_deep, "the client has printed an unexpected warning");
        Ok(report)
    }

    /// Lets the client log in, and refuses its queue with the longest event once it stores all the messages that it can.
    pub(super) fn refuse(&self, ws: &Workspace, image: &Path) -> Result<Report> {
        println!("trouble with the broker: a long refusal");
        let listener = TcpListener::bind("127.0.0.1:0")?;
        let mut qemu = Qemu::start(ws, image, Some(listener.local_addr()?))?;
        let mut device = accept(&listener)?;
        let mut broker = TcpStream::connect(self.address)?;
        broker.write_all(&read_event(&device)?.context("the client has not logged in")?)?;
        device.write_all(&read_event(&broker)?.context("the broker has not answered the login")?)?;
        read_event(&device)?.context("the client has not opened its queue")?;
        stall(&mut qemu, 1)?;
        device.write_all(&long_refusal())?;

        // The client ends with an error, so its exit status is that of a panic. Only its output tells them apart.
        while qemu.read_line()? {}
        ensure!(qemu.report.warnings("a (code -7)") == 1, "the client has not reported the refusal");
        Ok(qemu.report)
    }

    /// Connects the device to the broker until one of them closes. Returns the number of acknowledged messages.
    fn relay(&self, mut device: &TcpStream, qemu: &mut Qemu, trouble: Trouble) -> Result<usize> {
        let broker = TcpStream::connect(self.address)?;
        let mut from_device = device.try_clone()?;
        let mut to_broker = broker.try_clone()?;
        thread::spawn(move || {
            // An error means that one side has gone. The shutdown then ends the loop below.
            let _ = io::copy(&mut from_device, &mut to_broker);
            to_broker.shutdown(Shutdown::Both)
        });

        let mut acknowledged = 0;
        while let Some(event) = read_event(&broker)? {
            let count = acknowledgements(&event);
            if acknowledged == 0 && count > 0 {
                match trouble {
                    Trouble::None => {}
                    Trouble::Stall => stall(qemu, REFUSALS_IN_A_STALL)?,
                    Trouble::Nesting => device.write_all(&nested_event())?,
                }
            }
            acknowledged += count;
            device.write_all(&event)?;
        }
        Ok(acknowledged)
    }
}

/// Waits until the client has refused this number of measurements.
fn stall(qemu: &mut Qemu, refusals: usize) -> Result<()> {
    while qemu.report.warnings(REFUSED) < refusals {
        ensure!(qemu.read_line()?, "the client has ended during the stall");
    }
    Ok(())
}

/// Waits for the connection of QEMU, but not for ever, because QEMU may have failed to start.
fn accept(listener: &TcpListener) -> Result<TcpStream> {
    listener.set_nonblocking(true)?;
    for _ in 0..600 {
        if let Ok((device, _)) = listener.accept() {
            device.set_nonblocking(false)?;
            return Ok(device);
        }
        thread::sleep(Duration::from_millis(50));
    }
    bail!("QEMU has not connected its serial port")
}

/// Reads a BlazingMQ event, or returns `None` at the end of the stream.
fn read_event(mut stream: &TcpStream) -> Result<Option<Vec<u8>>> {
    let mut prefix = [0; 4];
    if stream.read_exact(&mut prefix).is_err() {
        return Ok(None);
    }
    let mut event = prefix.to_vec();
    event.resize(u32::from_be_bytes(prefix) as usize, 0);
    stream.read_exact(&mut event[prefix.len()..])?;
    Ok(Some(event))
}

/// Returns the number of messages in an ACK event, and 0 for any other event.
fn acknowledgements(event: &[u8]) -> usize {
    /// The fifth byte of an ACK event: version 1 and type 5.
    const ACK: u8 = 0x45;
    // The headers have 12 bytes, and each message has 24.
    if event[4] == ACK { (event.len() - 12) / 24 } else { 0 }
}

/// Returns a control event of 512 bytes in JSON. Its text with an escape takes heap, and its 70 levels take stack.
fn nested_event() -> Vec<u8> {
    let text = "a".repeat(328);
    let levels = "[".repeat(70) + &"]".repeat(70);
    control_event(JSON, format!(r#"{{"status":{{"message":"{text}\n","x":{levels}}}}}"#).into_bytes())
}

/// Returns a control event of 512 bytes in BER, which refuses the first request with a code.
fn long_refusal() -> Vec<u8> {
    const TEXT_BYTES: u16 = 478;
    // A control message with the id 1.
    let mut body = vec![0x30, 0x80, 0x80, 1, 1];
    // Its choice is a status, with the category `E_REFUSED` and the code -7.
    body.extend([0xA1, 0x80, 0xA0, 0x80, 0x80, 1, 0xFA, 0x81, 1, 0xF9]);
    // The text, whose length has two bytes.
    body.extend([0x82, 0x82]);
    body.extend(TEXT_BYTES.to_be_bytes());
    body.extend([b'a'; TEXT_BYTES as usize]);
    // The ends of the status, the choice and the message.
    body.extend([0; 6]);
    control_event(BER, body)
}

/// Adds the header and the padding of a control event to its body.
fn control_event(encoding: u8, mut body: Vec<u8>) -> Vec<u8> {
    let padding = 4 - body.len() % 4;
    body.resize(body.len() + padding, padding as u8);
    // Version 1 and type 1, and a header of two words.
    let kind = [0x41, 2, encoding, 0];
    [&(8 + body.len() as u32).to_be_bytes(), &kind, &body[..]].concat()
}
