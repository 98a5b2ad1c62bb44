//! The memory that one client can make a server's connection take. `docs/reference/untrusted-clients.md` has the figures.
//!
//! They are the highest peaks that an allocator counted on x86-64 while a client filled the limits, sent the longest frames, and
//! then stopped reading. The server answered PUTs and Fila's batches at once, and kept other requests up to the limit. Its refusals
//! had short reasons, which repeated no text of the client. A reallocation counts only as its growth.
//!
//! This command prints the table, for which it needs about 4 GiB and two minutes. The step `long` of CI runs the floods with the preset.
//!
//! ```sh
//! cargo test --release -p codec-testkit --features bmq,fila,mx --test floods -- --ignored --nocapture table
//! ```

mod bmq;
mod fila;
mod mx;
mod server;

use codec_common::session::SessionLimits;

codec_testkit::count_allocations!();

const MIB: usize = 1 << 20;

/// The floods of a protocol. Each returns its peak in MiB.
struct Floods {
    protocol: &'static str,
    before_login: fn(SessionLimits) -> usize,
    after_login: fn(SessionLimits) -> usize,
}

/// Checks the peaks with the preset. Keep each bound within a tenth of its figure in the table.
fn check(floods: &Floods, max_mib_before_login: usize, max_mib: usize) {
    let before = (floods.before_login)(SessionLimits::untrusted());
    let after = (floods.after_login)(SessionLimits::untrusted());
    println!("{}: {before} MiB before the login, and {after} after it", floods.protocol);
    assert!((1..=max_mib_before_login).contains(&before) && (before..=max_mib).contains(&after));
}

#[test]
#[ignore = "takes long: cargo xtask test --only long"]
fn slow_an_untrusted_blazingmq_client_takes_at_most_270_mib() {
    check(&bmq::FLOODS, 4, 270);
}

#[test]
#[ignore = "takes long: cargo xtask test --only long"]
fn slow_an_untrusted_fila_client_takes_at_most_27_mib() {
    check(&fila::FLOODS, 1, 27);
}

#[test]
#[ignore = "takes long: cargo xtask test --only long"]
fn slow_an_untrusted_messagex_client_takes_at_most_50_mib() {
    check(&mx::FLOODS, 4, 50);
}

#[test]
#[ignore = "takes gigabytes: docs/reference/untrusted-clients.md has the command"]
fn table() {
    // The test runner prints a line after a minute, which must not end up between the rows.
    let mut table =
        String::from("| | before the login | default limits | `untrusted()` | also `max_frame` of 2 MiB |\n");
    table += "|---|--:|--:|--:|--:|\n";
    for Floods { protocol, before_login, after_login } in [bmq::FLOODS, fila::FLOODS, mx::FLOODS] {
        let before = before_login(SessionLimits::new());
        let default = after_login(SessionLimits::new());
        let untrusted = after_login(SessionLimits::untrusted());
        let short_frames = after_login(SessionLimits::untrusted().with_max_frame(2 * MIB));
        table += &format!("| {protocol} | {before} | {default} | {untrusted} | {short_frames} |\n");
        assert!(untrusted < default);
    }
    println!("\n{table}");
}
