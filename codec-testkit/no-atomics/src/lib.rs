//! Compiles only if all six sessions exist on the target, and are `Send` and `Sync` there.
//!
//! `cargo xtask test --only targets` checks it for processors without compare-and-swap.
#![no_std]

use bmq_codec::session::Connection;

const fn is_send_and_sync<T: Send + Sync>() {}

const _: () = {
    is_send_and_sync::<Connection<bmq_codec::session::client::Output>>();
    is_send_and_sync::<Connection<bmq_codec::session::broker::Output>>();
    is_send_and_sync::<Connection<fila_codec::session::client::Output>>();
    is_send_and_sync::<Connection<fila_codec::session::server::Output>>();
    is_send_and_sync::<Connection<mx_codec::session::client::Output>>();
    is_send_and_sync::<Connection<mx_codec::session::broker::Output>>();
    // These events contain an `Arc`, and applications pass them to other tasks.
    is_send_and_sync::<fila_codec::session::client::ClientEvent<'_>>();
    is_send_and_sync::<mx_codec::session::client::ClientEvent<'_>>();
};
