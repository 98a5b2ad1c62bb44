//! Starts third-party programs on 127.0.0.1.

pub mod mosquitto;
pub mod process;
