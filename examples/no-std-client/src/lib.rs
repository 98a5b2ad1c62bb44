//! Sends measurements from a device without an operating system. It needs an allocator, a clock and a connection.
#![no_std]

use bmq_codec::schema::QueueFlags;
use bmq_codec::session::Error;
use bmq_codec::session::client::{ClientEvent, Settings, connect};
use core::time::Duration;

/// What the device has: a timer, a sensor, and a module that keeps a TCP connection.
pub trait Device {
    /// The time since the device was started.
    fn now(&self) -> Duration;
    /// The next value to send, if there is one.
    fn measure(&mut self) -> Option<[u8; 4]>;
    /// Moves received bytes to `buffer`, without waiting, and returns how many there were.
    fn read(&mut self, buffer: &mut [u8]) -> usize;
    /// Sends all bytes.
    fn write(&mut self, bytes: &[u8]);
    /// Shows a problem to the operator.
    fn warn(&mut self, problem: &dyn core::fmt::Display);
    /// Six bytes that differ for each device and each start, such as a serial number and a count of starts.
    fn id(&self) -> [u8; 6];
}

/// Sends what the device measures, until something goes wrong.
///
/// # Errors
/// What ended the connection.
pub fn run(device: &mut impl Device) -> Result<(), Error> {
    let mut received = [0; 512];
    let mut settings = Settings::new(device.id());
    // Refuse measurements while the broker does not acknowledge earlier ones, rather than use more memory.
    settings.max_unacknowledged_bytes = 8 * 1024;
    let (mut input, mut output) = connect(settings, device.now());
    let queue = output.open("bmq://bmq.test.mem.priority/measurements", QueueFlags::WRITE, &[])?;
    loop {
        if let Some(value) = device.measure() {
            match output.put(queue, &[], &value) {
                Ok(_) => {}
                Err(Error::Full) => device.warn(&Error::Full),
                Err(error) => return Err(error),
            }
        }
        device.write(&output.transmit());
        let len = device.read(&mut received);
        input.space()[..len].copy_from_slice(&received[..len]);
        input.received(len, device.now(), &mut output);
        while let Some(event) = input.next(&mut output).transpose() {
            match event {
                Ok(ClientEvent::Ack(ack)) => {
                    if let Err(error) = output.outcome(&ack) {
                        device.warn(&error);
                    }
                }
                Ok(ClientEvent::Refused(refusal) | ClientEvent::Opened(_, Err(refusal))) => {
                    device.warn(&refusal);
                    return Err(Error::Ended("the broker refused the device or its queue"));
                }
                Ok(_) => {}
                Err(error) if error.is_fatal() => return Err(error),
                Err(error) => device.warn(&error),
            }
        }
    }
}
