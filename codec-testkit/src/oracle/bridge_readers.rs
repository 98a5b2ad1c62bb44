//! The oracle for the texts and frames that `bridge-codec` reads: responses of SQS, deliveries of our three protocols,
//! addresses, URLs and times.

use super::bridge::{NOW, new_id, sends};
use super::show_error;
use bmq_codec::compression::Inflater;
use bridge_codec::sqs::api::{
    SqsBackstop, SqsDestination, read_error, read_message, read_receive_message, read_send_message,
    read_send_message_batch, send_message_batch,
};
use bridge_codec::{
    AddressTemplate, AmqpOutcome, BmqMessage, ContentHash, Envelope, FilaDelivery, Headers, MqttSender,
    RejectedRule, Settle, SqsFailure, SqsMessage, SqsReceiver, Timestamp, bmq_to_envelope, check_address,
    envelope_to_mqtt, fila_to_envelope, mqtt, mx_to_envelope, names, sqs_to_envelope,
};
use fila_codec::message::{Delivery, Message, MessageType};
use serde_json::Value;

/// Reads the bytes with the reader that the first one chooses. Checks the result against the input, and sends each
/// message on to every transport.
///
/// # Panics
/// Panics if a check fails.
pub fn bridge_readers(data: &[u8]) {
    let Some((choice, bytes)) = data.split_first() else { return };
    match choice % 6 {
        0 => sqs_messages(bytes),
        1 => sqs_results(bytes),
        2 => mx(&String::from_utf8_lossy(bytes)),
        3 => bmq(bytes),
        4 => fila(bytes),
        _ => texts(&String::from_utf8_lossy(bytes)),
    }
}

fn json(bytes: &[u8]) -> Value {
    serde_json::from_slice(bytes).unwrap_or_default()
}

fn sqs_messages(bytes: &[u8]) {
    let backstop = SqsBackstop { poison_max_receives: 3, ..SqsBackstop::default() };
    let response = match read_receive_message(bytes, &backstop) {
        Ok(response) => response,
        Err(error) => return show_error(&error),
    };
    let items = json(bytes)["Messages"].as_array().cloned().unwrap_or_default();
    assert_eq!(response.messages.len(), items.len(), "a message is lost");
    for (received, item) in response.messages.into_iter().zip(items) {
        assert_eq!(received.receipt_handle.as_deref(), item["ReceiptHandle"].as_str());
        let alone = read_message(item.to_string().as_bytes());
        assert_eq!(received.message.as_ref().ok(), alone.as_ref().ok());
        match received.message {
            Ok(message) => {
                assert_eq!(item["Body"], message.body);
                let batch = send_message_batch(std::slice::from_ref(&message), &SqsDestination::default());
                assert_eq!(json(batch.as_bytes())["Entries"][0]["MessageBody"], message.body);
                sends(&sqs_to_envelope(message, &SqsReceiver { sns_unwrap: true }, NOW, new_id).value);
            }
            Err(poison) => {
                let count = item["Attributes"]["ApproximateReceiveCount"].as_str();
                let count = count.and_then(|count| count.parse::<u32>().ok());
                assert_eq!(poison.settle == Settle::Deleted, count >= Some(3), "{poison}");
            }
        }
    }
}

fn sqs_results(bytes: &[u8]) {
    let response = json(bytes);
    match read_send_message(bytes) {
        Ok(sent) => {
            assert_eq!(response["MessageId"], sent.message_id);
            let is_of_empty = response["MD5OfMessageBody"].as_str().is_none_or(|sum| sum == EMPTY_MD5);
            assert_eq!(sent.is_of(&SqsMessage::default()), is_of_empty);
        }
        Err(error) => show_error(&error),
    }
    for (id, result) in (0..).zip(read_send_message_batch(bytes, 3).unwrap_or_default()) {
        let is_listed = |list: &str| {
            let mut entries = response[list].as_array().into_iter().flatten();
            entries.any(|entry| entry["Id"].as_str().and_then(|text| text.parse().ok()) == Some::<usize>(id))
        };
        assert_eq!(result.is_ok(), is_listed("Successful") && !is_listed("Failed"), "message {id}");
    }
    let error = read_error(bytes);
    assert_eq!(error.as_ref().map(|error| &*error.code), response["__type"].as_str());
    if let Some(error) = error {
        let code = format!("namespace#{}", error.code);
        for batch in [false, true] {
            let short = SqsFailure { batch, ..error.failure() };
            assert_eq!(
                short.failure(),
                SqsFailure { code: &code, ..short }.failure(),
                "the namespace matters"
            );
        }
    }
}

/// The MD5 sum of no bytes.
const EMPTY_MD5: &str = "d41d8cd98f00b204e9800998ecf8427e";

fn mx(text: &str) {
    let Ok(delivered) = mx_codec::json::Object::new(text) else { return };
    let envelope = mx_to_envelope(delivered, NOW, new_id).value;
    if let Some(body) = delivered.get("body").filter(|body| body.as_text().is_none()) {
        assert_eq!(&*envelope.payload, body.as_str().as_bytes());
    }
    arrives(&envelope);
}

fn bmq(bytes: &[u8]) {
    let Ok(event) = bmq_codec::Event::decode(bytes) else { return };
    let Ok(bmq_codec::Body::Push(messages)) = event.body() else { return };
    for message in messages.flatten() {
        let mut inflater = Inflater::new();
        let Ok(data) = message.contents(&mut inflater, 64 << 10) else { continue };
        let received = BmqMessage::received(message.guid(), data.properties, data.payload);
        let envelope = bmq_to_envelope(received, NOW, new_id).value;
        assert_eq!(&*envelope.payload, data.payload);
        arrives(&envelope);
    }
}

fn fila(body: &[u8]) {
    let Ok((Message::Delivery(delivery), _)) = Message::decode(Delivery::OPCODE, body) else { return };
    for message in delivery.messages.iter() {
        let envelope = fila_to_envelope(FilaDelivery::from(message)).value;
        assert_eq!(&*envelope.payload, message.payload.as_bytes());
        arrives(&envelope);
    }
}

/// Checks that a stranger cannot set the bridge's own headers, and sends the message on.
fn arrives(envelope: &Envelope) {
    let is_forged = |name: &str| name.starts_with("x-bridge.") && name != names::GENERATED_ID;
    assert!(!envelope.headers.iter().any(|(name, _)| is_forged(name)), "{envelope:?}");
    sends(envelope);
}

fn texts(text: &str) {
    let mut headers = Headers::default();
    headers.insert("a", "{b}");
    headers.insert("b", 7_i64);
    headers.insert("c", "");
    match AddressTemplate::new(text).render(&headers) {
        Ok(address) => {
            let expected = text.replace("{c}", "").replace("{a}", "{b}");
            assert_eq!(address.unwrap_or_default(), expected);
        }
        Err(error) => assert!(text.contains('{'), "{error}"),
    }
    assert_eq!(
        check_address(text).is_ok(),
        !text.is_empty() && !text.contains(|char: char| char.is_ascii_control())
    );
    let hash = |url: &str| ContentHash::new("client", &[url]).ok();
    assert_eq!(hash(text), hash(&format!("{text}#fragment")), "the fragment of a URL matters");
    let rejected = AmqpOutcome { state: "rejected", condition: Some(text) };
    assert!(rejected.check(RejectedRule::Permanent).is_err_and(|failure| !failure.kind.retry()));
    let sender = MqttSender { address: Some(text.into()), ..MqttSender::default() };
    let sent = envelope_to_mqtt(&Envelope::new(new_id(), "", NOW), &sender, NOW);
    assert!(sent.is_err() || mqtt::check_topic(text).is_ok(), "an invalid topic is sent");
    assert!(!names::is_traceparent(text) || text.len() == 55);
    if let Some(time) = Timestamp::from_rfc3339(text) {
        // An offset can move the time out of the years with four digits.
        let is_extreme = text.starts_with("0000") || text.starts_with("9999");
        assert!(is_extreme || Timestamp::from_rfc3339(&time.to_string()) == Some(time), "{time}");
    }
}
