//! The broker with clients of all protocols.

#[path = "../common/mod.rs"]
mod common;
#[path = "../../../codec-testkit/src/fixtures/outside.rs"]
mod outside;

mod bmq_wire;
mod crossing;
mod examples;
mod fila;
mod hostile;
mod messagex;
mod node_sdk;
mod released;
