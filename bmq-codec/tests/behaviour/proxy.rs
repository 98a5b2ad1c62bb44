//! The example `proxy`, with recorded clients.

#[allow(dead_code, reason = "the example has a main function")]
#[path = "../../examples/proxy.rs"]
mod example;

use bmq_codec::{Body, FrameDecoder, OwnedMessage};
use codec_testkit::fixtures::{bins, testdata};

fn puts(stream: &[u8]) -> Vec<OwnedMessage> {
    let (mut decoder, mut all) = (FrameDecoder::default(), Vec::new());
    let mut frames = decoder.frames(stream);
    while let Some(frame) = frames.next().unwrap() {
        if let Body::Put(messages) = frame.decode().unwrap().body().unwrap() {
            all.extend(
                messages
                    .map(|put| OwnedMessage::new(&put.unwrap(), &mut Default::default(), 1 << 26).unwrap()),
            );
        }
    }
    all
}

#[test]
fn the_proxy_adds_its_property_to_recorded_messages_and_changes_nothing_else() {
    let mut count = 0;
    for file in bins(&testdata().join("bmq/cpp")) {
        if !file.to_string_lossy().ends_with(".c2b.bin") {
            continue;
        }
        let (old, mut new) = (std::fs::read(&file).unwrap(), Vec::new());
        example::forward(&old[..], &mut new).unwrap();
        let [old, new] = [puts(&old), puts(&new)];
        assert_eq!(old.len(), new.len());
        for (old, new) in old.iter().zip(&new) {
            assert_eq!(
                (new.guid(), new.payload(), new.property("via")),
                (old.guid(), old.payload(), (old.properties().count() < 255).then_some("proxy".into()))
            );
            assert!(
                old.properties()
                    .all(|old| new.property(str::from_utf8(old.name()).unwrap()) == Some(old.value()))
            );
            count += 1;
        }
    }
    assert!(count > 20, "{count}");
}
