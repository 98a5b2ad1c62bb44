//! Tells the text of `tshark -x` and `tcpdump -x` from a log that dumps a stream.

use crate::messages::{fates, record};
use crate::small_scenes::{Scene, bytes_of, mx_job};
use crate::views::packets;
use wirescope::protocol::Protocol;
use wirescope::{Options, dissect, hex};

/// Packets with which the capture of a quiet network begins: a name, the Ethernet type, and the bytes after it.
const ANNOUNCEMENTS: [(&str, &str, &str); 10] = [
    (
        "OSPF",
        "0800",
        "45c0002c 00010000 01590000 c0000201 e0000005 02010018 c0000201 00000000 00000000 00000000 00000000",
    ),
    (
        "STP",
        "0026",
        "424203 0000 0000 00 8000020000000001 00000000 8000020000000001 8001 0000 1400 0200 0f00",
    ),
    ("LLDP", "88cc", "0207 04020000000001 0403 053131 0602 0078 0000"),
    (
        "DHCPv6",
        "86dd",
        "60000000 000c1101 fe800000000000000000000000000001 ff020000000000000000000000010002 02220223 000c0000 01000001",
    ),
    ("ARP", "0806", "0001 0800 0604 0001 020000000001 c0000201 000000000000 c0000202"),
    ("IGMP 2", "0800", "46c00020 00004000 01020000 c0000201 effffffa 94040000 16000000 effffffa"),
    (
        "IGMP 3",
        "0800",
        "46c00028 00004000 01020000 c0000201 e0000016 94040000 22000000 00000001 04000000 e00000fb",
    ),
    ("VRRP", "0800", "45c00020 00010000 ff700000 c0000201 e0000012 31336401 00640000 c0000264"),
    (
        "VRRP on IPv6",
        "86dd",
        "6c012345 001870ff fe800000000000000000000000000001 ff020000000000000000000000000012 \
         31336401 00640000 fe800000000000000000000000000064",
    ),
    (
        "MLD",
        "86dd",
        "60000000 00240001 fe800000000000000000000000000001 ff020000000000000000000000000016 \
         3a000502 00000100 8f000000 00000001 04000000 ff0200000000000000000001ff000001",
    ),
];

const ADDRESSES: &str = "020000000002 020000000001";

fn bytes(digits: &str) -> Vec<u8> {
    hex::decode(&digits.replace(' ', "")).unwrap()
}

/// Returns a table with offsets for each part.
fn tables(parts: impl IntoIterator<Item = impl AsRef<[u8]>>) -> String {
    let mut text = String::new();
    for part in parts {
        for (index, row) in part.as_ref().chunks(16).enumerate() {
            let digits: Vec<_> = row.iter().map(|byte| format!("{byte:02x}")).collect();
            text += &format!("{:04x}  {:47}   {}\n", index * 16, digits.join(" "), ".".repeat(row.len()));
        }
        text.push('\n');
    }
    text
}

/// Returns the packets of one confirmed message, each after this header.
fn confirmed(link_header: &[u8]) -> Vec<Vec<u8>> {
    let job = mx_job();
    let scene = Scene::new(&job.start).send(&job.confirmation);
    packets(scene.file()).iter().map(|packet| [link_header, &packet.data].concat()).collect()
}

#[test]
fn reads_packets_whatever_the_first_one_announces() {
    for (name, kind, packet) in ANNOUNCEMENTS {
        // tshark prints the Ethernet header, and `tcpdump -x` does not.
        for has_header in [true, false] {
            let header = |kind| if has_header { bytes(&format!("{ADDRESSES} {kind}")) } else { Vec::new() };
            let first = [header(kind), bytes(packet)].concat();
            let text = tables([first].into_iter().chain(confirmed(&header("0800"))));
            assert_eq!(fates(&record(text.as_bytes()).0), "1 confirmed/1", "{name} {has_header}");
            let done = crate::program::run(&["-"], text);
            assert_eq!(done.status, 0, "{name}: {}", done.err);
        }
    }
}

#[test]
fn reads_packets_whose_ethernet_addresses_look_like_ip() {
    for addresses in
        [ADDRESSES, "629c41d07e15 06b8225fc390", "02000000629c 41d07e1506b8", "450041d07e15 4000ff06c390"]
    {
        let text = tables(confirmed(&bytes(&format!("{addresses} 0800"))));
        assert_eq!(fates(&record(text.as_bytes()).0), "1 confirmed/1", "{addresses}");
    }
}

#[test]
fn a_log_that_starts_inside_json_is_a_stream() {
    let compact = bytes_of(mx_job().start.last().unwrap());
    let spaced = str::from_utf8(&compact[4..]).unwrap().replace(':', ": ").replace(',', ", ");
    let mut options = Options::default();
    options.protocol = Some(Protocol::Mx);
    options.resync = true;
    for frame in [codec_testkit::mx::frame(spaced.as_bytes()), compact] {
        let stream = frame.repeat(4);
        for start in 5..frame.len() {
            let found = dissect(tables(stream[start..].chunks(256)).as_bytes(), &options).frames;
            let events =
                found.iter().filter(|frame| frame.line.json.get("type").is_some_and(|kind| kind == "EVENT"));
            assert_eq!(events.count(), 3, "from {start}");
        }
    }
}

/// Returns the number of frames in a dump of one job, after a change to the IP packet of its delivery.
fn frames_after(link_header: &str, change: impl Fn(&mut Vec<u8>)) -> usize {
    let mut all = confirmed(&[]);
    let delivery = bytes_of(mx_job().start.last().unwrap());
    change(all.iter_mut().find(|packet| packet.ends_with(&delivery)).unwrap());
    let text = tables(all.into_iter().map(|packet| [bytes(link_header), packet].concat()));
    let frames = dissect(text.as_bytes(), &Options::default()).frames;
    frames.iter().filter(|frame| frame.line.json.contains_key("type")).count()
}

#[test]
fn reads_a_truncated_packet_whose_id_and_checksum_look_like_ipv6() {
    for link_header in ["", "020000000002 020000000001 0800"] {
        // 0 states no length, and 0x0800 looks like the Ethernet type of IPv4.
        for length in [0_u16, 0x0800, 60_000] {
            let frames = frames_after(link_header, |packet| {
                packet[2..6].copy_from_slice(&bytes(&format!("{length:04x} 6001")));
                packet[10..12].copy_from_slice(&bytes("0640"));
            });
            assert_eq!(frames, 5, "{link_header:?} {length}");
        }
    }
}

#[test]
fn reads_a_truncated_packet_whose_link_header_looks_like_ipv6() {
    let ethernet = "629c41d07e15 06b8225fc390 0800";
    let cooked = "0800 0000 00000002 0001 00 06 06b8225f6390 0000";
    for link_header in [ethernet, cooked] {
        for length in [0_u16, 4396, 60_000] {
            let frames =
                frames_after(link_header, |packet| packet[2..4].copy_from_slice(&length.to_be_bytes()));
            assert_eq!(frames, 5, "{link_header} {length}");
        }
    }
}

#[test]
fn a_log_whose_first_bytes_only_begin_like_a_packet_is_a_stream() {
    let frame = bytes_of(mx_job().start.last().unwrap());
    let text = tables([bytes("45000fff 00004000 4006").repeat(8), frame.clone(), frame]);
    let done = crate::program::run(&["-", "--resync"], text);
    assert_eq!(done.text().matches("MESSAGE_DELIVERED").count(), 2, "{}", done.err);
}

#[test]
fn a_time_that_steps_back_over_midnight_keeps_its_day() {
    let clocks =
        ["23:59:59.8", "00:00:00.1", "23:59:59.9"].into_iter().chain(std::iter::repeat("00:00:00.2"));
    let text: String = clocks
        .zip(confirmed(&[]))
        .map(|(clock, packet)| format!("{clock} IP a > b\n{}", tables([packet])))
        .collect();
    let lines = crate::program::run(&["--json", "-"], text).lines();
    assert_eq!(lines.last().unwrap()["time"], "1970-01-02T00:00:00.200000000Z");
}
