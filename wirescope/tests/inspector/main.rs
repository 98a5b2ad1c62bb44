//! Tests of the library and the program. `cli` and `roundtrip` are separate, because `cargo xtask quick` runs only them.

codec_testkit::count_allocations!();

mod blind_spots;
mod bombs;
mod cluster;
mod direct;
mod everyday;
mod fila_layouts;
mod fila_lines;
mod files;
mod filter;
mod generate;
mod hexdump;
mod inputs;
mod ledger_limits;
mod links;
mod map;
mod memory;
mod messages;
mod mx;
mod pairing;
mod partial;
mod payloads;
mod pcap;
mod program;
mod proxy;
mod realistic;
mod reassembly;
mod released;
mod resync;
mod secrets;
mod shell;
mod spans;
mod stats;
mod terminal;
mod truth;
mod views;
