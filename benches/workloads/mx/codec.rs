//! The codec of MessageX, next to floors and other libraries.

use super::*;

#[derive(Deserialize, Serialize)]
struct PeerEvent<'a> {
    version: u32,
    r#type: &'a str,
    event: &'a str,
    payload: PeerDelivered<'a>,
}

#[derive(Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
struct PeerDelivered<'a> {
    consumer_tag: &'a str,
    queue_name: &'a str,
    message_id: &'a str,
    delivery_tag: &'a str,
    body: &'a RawValue,
    headers: &'a RawValue,
    routing_key: &'a str,
    delivery_count: u32,
    created_at: &'a str,
}

#[derive(Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
struct PeerCommand<'a, P> {
    version: u32,
    #[serde(borrow)]
    r#type: Cow<'a, str>,
    #[serde(borrow)]
    command: Cow<'a, str>,
    #[serde(borrow)]
    request_id: Cow<'a, str>,
    payload: P,
}

#[derive(Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
struct PeerPublish<'a, R> {
    #[serde(borrow)]
    exchange_name: Cow<'a, str>,
    #[serde(borrow)]
    routing_key: Cow<'a, str>,
    message: R,
    headers: R,
}

/// Checking UTF-8 first is the faster way to use serde_json.
fn serde<'a, P: Deserialize<'a>>(text: &'a [u8]) -> PeerCommand<'a, P> {
    serde_json::from_str(std::str::from_utf8(black_box(text)).unwrap()).unwrap()
}

fn sonic<'a, P: Deserialize<'a>>(text: &'a [u8]) -> PeerCommand<'a, P> {
    sonic_rs::from_slice(black_box(text)).unwrap()
}

pub fn rows(table: &mut Table) {
    let long = |piece: &str| piece.repeat((64 << 10) / piece.len());
    let nested = long(r#"{"id":1234,"tags":["new","paid"],"at":{"x":1.5,"y":-2e3,"ok":true,"by":null}},"#);
    for (name, message) in [
        ("small", "42".to_owned()),
        ("64 KiB nested", format!("[{nested}0]")),
        ("64 KiB text", format!("\"{}\"", long("leave it at the door "))),
        ("64 KiB non-ASCII", format!("\"{}\"", long("Grüße aus 北京, привет "))),
    ] {
        let text = text_of(Payload::new(message.leak()).unwrap());
        let ours = || work(1, move || Envelope::from_text(black_box(text), &LIMITS).unwrap());
        let name = |peer| format!("codec mx envelope, {name} : {peer}");
        table.time(&name("serde_json"), ours(), work(1, move || serde::<IgnoredAny>(text)));
        table.time(&name("sonic-rs"), ours(), work(1, move || sonic::<LazyValue<'_>>(text)));
    }
    for (size, len) in [("100 B", 100), ("1 KiB", 1024)] {
        let message = payload(len);
        let text = text_of(message);
        let decode = move || {
            let envelope = Envelope::from_text(black_box(text), &LIMITS).unwrap();
            let Message::Command(command) = envelope.message() else { panic!() };
            command.payload.deserialize::<Publish<'_>>().unwrap()
        };
        let name = |what, peer| format!("codec mx typed Publish {what}, {size} : {peer}");
        let peer = move || serde::<PeerPublish<'_, &RawValue>>(text);
        table.time(&name("decode", "serde_json"), work(1, decode), work(1, peer));
        let fastest = work(1, move || sonic::<PeerPublish<'_, LazyValue<'_>>>(text));
        table.time(&name("decode", "sonic-rs"), work(1, decode), fastest);
        let peer = peer();
        assert_eq!(serde_json::to_vec(&peer).unwrap(), text);
        let ours = writing(1, move |out| _ = publish(message).encode(black_box(UUID), out).unwrap());
        let peer = writing(1, move |out| serde_json::to_writer(out, black_box(&peer)).unwrap());
        table.time(&name("encode", "serde_json"), ours, peer);

        let mut frame = Vec::new();
        delivered(message).encode(&mut frame).unwrap();
        let text = &frame.leak()[4..];
        let peer: PeerEvent<'_> = serde_json::from_slice(text).unwrap();
        assert_eq!(serde_json::to_vec(&peer).unwrap(), text);
        let ours = writing(1, move |out| _ = delivered(message).encode(out).unwrap());
        let peer = writing(1, move |out| serde_json::to_writer(out, black_box(&peer)).unwrap());
        table.time(&format!("codec mx typed delivery encode, {size} : serde_json"), ours, peer);
    }
}
