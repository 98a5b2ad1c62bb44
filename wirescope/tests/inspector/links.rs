//! The headers between Ethernet and IP, and the note about skipped packets.

use crate::program::{Run, run};
use codec_testkit::fixtures::read_testdata;

/// The length of the addresses of Ethernet, which its type follows.
const ADDRESSES: usize = 12;

/// Lists a recording in which the bytes between the addresses of Ethernet and the IP packet are replaced.
fn list_with(header: impl Fn(usize) -> Vec<u8>) -> Run {
    let whole = read_testdata("bmq/broker/flow.pcap");
    let (start, mut rest) = whole.split_at(24);
    let mut file = start.to_vec();
    let mut number = 0;
    while let Some(record) = rest.split_off(..16) {
        let length = u32::from_le_bytes(record[8..12].try_into().unwrap());
        let frame = rest.split_off(..length as usize).unwrap();
        let frame = [&frame[..ADDRESSES], &header(number), &frame[ADDRESSES + 2..]].concat();
        let length = (frame.len() as u32).to_le_bytes();
        file.extend([&record[..8], &length, &length, &frame].concat());
        number += 1;
    }
    run(&["-"], file)
}

#[test]
fn reads_ip_after_mpls_labels_and_in_pppoe() {
    let plain = list_with(|_| vec![8, 0]);
    assert!(plain.text().contains("PUSH"));
    for header in [
        &[0x88, 0x47, 0, 1, 1, 64][..],
        &[0x81, 0, 0, 7, 0x88, 0x47, 0, 1, 0, 64, 0, 2, 1, 64],
        &[0x88, 0x64, 0x11, 0, 0, 1, 0, 0, 0, 0x21],
    ] {
        assert_eq!(list_with(|_| header.to_vec()).text(), plain.text(), "{header:x?}");
    }
}

#[test]
fn names_what_skipped_packets_contain() {
    let ip = |protocol: u8, rest: &[u8]| {
        [&[8, 0, 0x45, 0, 0, 0, 0, 0, 0, 0, 64, protocol], &[0; 10][..], rest].concat()
    };
    for (header, name) in [
        (vec![8, 6], "ARP"),
        (vec![0x88, 0xE5], "Ethernet type 0x88e5"),
        (vec![0x88, 0x47, 0, 1, 1, 64, 0, 0, 0, 0], "MPLS without IP"),
        (vec![0x88, 0x64, 0x11, 0, 0, 1, 0, 0, 0xC0, 0x21], "PPP protocol 0xc021"),
        (ip(50, &[]), "IPsec ESP"),
        (ip(17, &[0, 53, 0xC0, 0]), "UDP port 53"),
        (ip(17, &[0x80, 0, 0x90, 0x90]), "TZSP"),
    ] {
        let done = list_with(|number| if number == 0 { header.clone() } else { vec![8, 0] });
        assert!(done.err.contains(&format!(" packets: 1 with {name}\n")), "{}", done.err);
    }
    let many = list_with(|number| vec![0x70, number as u8]).err;
    assert!(many.contains("1 with Ethernet type 0x7007, and ") && !many.contains("0x7008"), "{many}");
}

/// Returns the connections of the frames of two clients with the same addresses. Their packets have these link headers,
/// and start at these sequence numbers.
fn conns_in(networks: [(&[u8], u32); 2], has_start: bool) -> Vec<u64> {
    use codec_testkit::packets::{Capture, Peer, SYN};
    let mut file = Capture::of_link(1, &[]).bytes;
    for step in usize::from(!has_start)..4 {
        for (header, first) in networks {
            let mut capture = Capture::of_link(1, &[&[2; ADDRESSES][..], header].concat());
            let mut client = Peer::client(0, first);
            if step == 0 {
                capture.push(&client, 0, SYN, &[]);
            } else {
                client.begin();
                capture.push(&client, 8 * (step - 1), 0, &[0, 0, 0, 8, 0x4B, 2, 0, 0]);
            }
            file.extend(&capture.bytes[24..]);
        }
    }
    let done = run(&["--json", "-"], file);
    assert_eq!(done.status, 0, "{}", done.err);
    let mut conns: Vec<_> = done.lines().iter().map(|line| line["conn"].as_u64().unwrap()).collect();
    conns.sort_unstable();
    conns
}

#[test]
fn tells_networks_with_the_same_addresses_apart() {
    let vlan = |id| vec![0x81, 0, 0, id, 8, 0];
    let vxlan = |id| {
        let udp = [0, 1, 0x12, 0xB5, 0, 0, 0, 0, 8, 0, 0, 0, 0, 0, id, 0];
        [&[8, 0, 0x45, 0, 0, 0, 0, 0, 0, 0, 64, 17][..], &[0; 10], &udp, &[2; ADDRESSES], &[8, 0]].concat()
    };
    for (one, other) in [(vlan(1), vlan(2)), (vec![8, 0], vlan(2)), (vxlan(1), vxlan(2))] {
        for has_start in [true, false] {
            assert_eq!(conns_in([(&one, 1000), (&other, 1 << 29)], has_start), [0, 0, 0, 1, 1, 1]);
            // A router passes the same packets through both.
            assert_eq!(conns_in([(&one, 1000), (&other, 1000)], has_start), [0, 0, 0]);
        }
    }
}
