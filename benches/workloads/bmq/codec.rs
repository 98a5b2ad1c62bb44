//! The codec of BlazingMQ, next to floors and other libraries.

use super::*;

#[inline(always)]
fn puts(event: &[u8], each: impl Fn(&PutMessage<'_>) -> usize) -> usize {
    let Body::Put(messages) = Event::decode(black_box(event)).unwrap().body().unwrap() else { panic!() };
    let mut sum = 0;
    for message in messages {
        sum += each(&message.unwrap());
    }
    sum
}

/// The floor: follows the lengths, removes the padding, and checks nothing.
#[inline(always)]
fn walk(event: &[u8], each: impl Fn(&[u8]) -> usize) -> usize {
    let (mut rest, mut sum) = (&black_box(event)[8..], 0);
    while let Some(head) = rest.first_chunk() {
        let head = u64::from_be_bytes(*head) as usize;
        let (len, start) = ((head >> 32 & 0xFFF_FFFF) * 4, ((head >> 8 & 0xFF_FFFF) + (head & 31)) * 4);
        sum += each(&rest[start..len - usize::from(rest[len - 1])]);
        rest = &rest[len..];
    }
    sum
}

/// The floor for five properties of the new style: finds the type, name and value of each.
fn walk_properties(area: &[u8]) -> usize {
    let (headers, data) = area[6..].split_at(usize::from(area[5]) * 6);
    for header in headers.as_chunks::<6>().0 {
        let word = u32::from_be_bytes(*header.first_chunk().unwrap()) as usize;
        black_box((word >> 26, data[word & 0x3FF_FFFF..].split_at(usize::from(header[5]))));
    }
    headers.len()
}

pub fn rows(table: &mut Table) {
    let walker = |count, event: &'static [u8]| work(count, move || walk(event, <[u8]>::len));
    let payload = bytes(1024);
    for count in [100, 1] {
        let event = built(|out| build_puts(out, count, &[], payload));
        assert_eq!(walk(event, <[u8]>::len), count * 1024);
        let ours = work(count, move || puts(event, |message| message.plain_payload().unwrap().len()));
        table.time(&format!("codec bmq PUT iterate, {count} × 1 KiB : walker"), ours, walker(count, event));
    }
    let event = built(|out| build_puts(out, 100, &[], payload));
    let ours = work(100, move || puts(event, |message| message.crc_finding().map_or(0, |_| panic!())));
    let floor = work(100, move || walk(event, |data| crc32c(data) as usize));
    table.time("codec bmq PUT with CRC check : walker + CRC", ours, floor);

    for (name, count, properties, len) in [
        ("100 × 1 KiB", 100, &[][..], 1024),
        ("100 × 100 B", 100, &[], 100),
        ("1 × 100 B", 1, &[], 100),
        ("100 × 100 B, 5 properties", 100, &FIVE, 100),
    ] {
        let ours = writing(count, move |out| build_puts(out, count, black_box(properties), &payload[..len]));
        let message = &built(|out| build_puts(out, 1, properties, &payload[..len]))[8..];
        let data = &message[PutMessage::decode(message).unwrap().app_data_range()];
        let floor = writing(count, move |out| {
            for _ in 0..count {
                out.extend_from_slice([crc32c(black_box(data)).to_be_bytes(); 10].as_flattened());
                out.extend_from_slice(data);
            }
        });
        table.time(&format!("codec bmq PUT build, {name} : memcpy + CRC"), ours, floor);
    }

    let event = built(|out| build_pushes(out, 100, &stored(payload)));
    let ours = work(100, move || {
        let Body::Push(messages) = Event::decode(black_box(event)).unwrap().body().unwrap() else { panic!() };
        let mut sum = 0;
        for message in messages {
            let message = message.unwrap();
            sum += message.options().sub_queue_info().unwrap().id as usize;
            sum += message.plain_payload().unwrap().len();
        }
        sum
    });
    table.time("codec bmq PUSH with subscription info : walker", ours, walker(100, event));

    let event = built(|out| build_puts(out, 100, &FIVE, &payload[..100]));
    let iterate = |message: &PutMessage<'_>| {
        let properties = message.app().unwrap().properties().unwrap();
        properties.iter().for_each(|property| _ = black_box((property.name(), property.value())));
        0
    };
    let by_name = |message: &PutMessage<'_>| {
        let properties = message.app().unwrap().properties().unwrap();
        for name in ["accountId", "contentType", "isRetry", "priority", "region"] {
            black_box(properties.get(name).unwrap());
        }
        0
    };
    let floor = || work(100, move || walk(event, walk_properties));
    table.time("codec bmq 5 properties in order : walker", work(100, move || puts(event, iterate)), floor());
    table.time("codec bmq 5 properties by name : walker", work(100, move || puts(event, by_name)), floor());

    for (size, data) in [("100 B", &payload[..100]), ("1 KiB", payload), ("64 KiB", bytes(64 << 10))] {
        assert_eq!(crc32c(data), ::crc32c::crc32c(data));
        let peer = work(1, move || ::crc32c::crc32c(black_box(data)));
        table.time(
            &format!("codec bmq CRC32-C, {size} : crate crc32c"),
            work(1, move || crc32c(black_box(data))),
            peer,
        );
    }

    let (uri, flags) = ("bmq://bmq.test.persistent.priority/q1".into(), QueueFlags::WRITE);
    let handle_parameters =
        QueueHandleParameters { uri, q_id: 5, flags, write_count: 1, ..Default::default() };
    let open = ControlMessage::new(1, OpenQueue { handle_parameters });
    let (ber, json) = (&*open.to_ber().unwrap().leak(), open.to_json().unwrap());
    let ours = work(1, move || ControlMessage::from_ber(black_box(ber)).unwrap());
    let peer = work(1, move || serde_json::from_str::<serde_json::Value>(black_box(&json)).unwrap());
    table.time("codec bmq openQueue BER decode : its JSON to serde_json::Value", ours, peer);

    let acks = [AckMessage::new(AckStatus::SUCCESS, None, GUID, 3); 100];
    let confirms = [ConfirmMessage { queue_id: 3, guid: GUID, sub_queue_id: 0 }; 100];
    let event = built(|out| build_items(out, &acks[..1]));
    let ours = work(1, move || {
        let Body::Ack(acks) = Event::decode(black_box(event)).unwrap().body().unwrap() else { panic!() };
        acks.iter().for_each(|ack| _ = black_box(ack));
    });
    let floor = work(1, move || {
        black_box(event)[12..].as_chunks::<24>().0.iter().for_each(|item| _ = black_box(*item))
    });
    table.time("codec bmq event with one ACK : walker", ours, floor);
    let floor =
        || writing(100, |out| black_box(&[[7; 24]; 100]).iter().for_each(|item| out.extend_from_slice(item)));
    table.time(
        "codec bmq ACK build : append 24 B",
        writing(100, move |out| build_items(out, &acks)),
        floor(),
    );
    let ours = writing(100, move |out| build_items(out, &confirms));
    table.time("codec bmq CONFIRM build : append 24 B", ours, floor());
}
