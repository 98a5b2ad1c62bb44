//! Tests with moto's SQS server and the client boto3.

use super::{NOW, awkward_messages, bridged, envelope, new_id};
use bridge_codec::sqs::api::{
    SqsBackstop, SqsDestination, read_error, read_receive_message, read_send_message,
    read_send_message_batch, receive_message, send_message, send_message_batch,
};
use bridge_codec::{
    Code, Envelope, HeaderValue, Identity, Route, SqsMessage, SqsReceiver, SqsSender, envelope_to_sqs,
    sqs_to_envelope,
};
use codec_testkit::peers::process::{Running, free_port, python, run, script};
use serde_json::{Value, json};
use std::io::{Read, Write};
use std::net::TcpStream;
use std::process::Stdio;

pub(crate) struct Server {
    port: u16,
    pub(crate) plain: String,
    pub(crate) fifo: String,
    _running: Running,
}

pub(crate) fn server() -> Server {
    let port = free_port();
    let mut command = python();
    command.args(["-m", "moto.server", "-H", "127.0.0.1", "-p", &port.to_string()]);
    let mut running = Running::start(command.stdout(Stdio::null()).stderr(Stdio::null()));
    running.wait_for_port(port);
    let urls = run(script("sqs_peer.py", &["create", &port.to_string()]), &[]).remove(0);
    let url = |index: usize| urls[index].as_str().unwrap().to_owned();
    Server { port, plain: url(0), fifo: url(1), _running: running }
}

impl Server {
    /// Runs an action with boto3.
    pub(crate) fn boto3(&self, action: &str, args: &[&str], input: &[Value]) -> Vec<Value> {
        let port = self.port.to_string();
        run(script("sqs_peer.py", &[&[action, &port][..], args].concat()), input)
    }

    /// Sends our own request. Returns the body of the response.
    pub(crate) fn post(&self, action: &str, body: &str) -> Vec<u8> {
        let mut stream = TcpStream::connect(("127.0.0.1", self.port)).unwrap();
        let credential = "AWS4-HMAC-SHA256 Credential=test/20260301/us-east-1/sqs/aws4_request, SignedHeaders=host, Signature=0";
        write!(
            stream,
            "POST / HTTP/1.1\r\nHost: 127.0.0.1:{}\r\nContent-Type: application/x-amz-json-1.0\r\n\
             X-Amz-Target: AmazonSQS.{action}\r\nAuthorization: {credential}\r\n\
             Content-Length: {}\r\nConnection: close\r\n\r\n{body}",
            self.port,
            body.len(),
        )
        .unwrap();
        let mut response = Vec::new();
        stream.read_to_end(&mut response).unwrap();
        let end = response.windows(4).position(|window| window == b"\r\n\r\n").unwrap() + 4;
        response.split_off(end)
    }
}

fn text(value: &str) -> Value {
    json!({ "DataType": "String", "StringValue": value })
}

/// boto3 receives an envelope as the table "SQS out of the envelope" describes, and all checksums match.
#[test]
#[ignore = "needs moto and boto3: cargo xtask test --only peers"]
fn boto3_receives_our_messages() {
    let server = server();
    let to = SqsDestination { queue_url: &server.plain, ..SqsDestination::default() };
    let message = envelope_to_sqs(&envelope(), &SqsSender::default()).unwrap().value;
    let sent = read_send_message(&server.post("SendMessage", &send_message(&message, &to))).unwrap();
    assert!(sent.is_of(&message));

    let got = server.boto3("receive", &[&server.plain, "1"], &[]).remove(0);
    assert_eq!((&got["MessageId"], &got["Body"]), (&json!(sent.message_id), &json!("21.5 °C")));
    assert_eq!(
        got["MessageAttributes"],
        json!({
            "Subject": text("order.created"),
            "amqp10.group-id": text("g"),
            "bin": {"DataType": "Binary", "BinaryValue": "00ff"},
            "count": {"DataType": "Number", "StringValue": "-42"},
            "flag": text("true"),
            "mqtt.response-topic": text("back/here"),
            "ratio": {"DataType": "Number", "StringValue": "1.5"},
            "town": text("Malmö"),
            "traceparent": text("00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"),
            "when": text("2026-03-01T12:00:00Z"),
        }),
        "ten attributes: the correlation id is left out",
    );

    // A batch for a FIFO queue, with all characters that JSON escapes.
    let to = SqsDestination { queue_url: &server.fifo, ..SqsDestination::default() };
    let batch: Vec<_> = ["one\n\t\r\"\\/", "two \u{1F30D} \u{FFFD}"]
        .into_iter()
        .enumerate()
        .map(|(number, body)| SqsMessage {
            body: body.into(),
            message_group_id: Some("g".into()),
            message_deduplication_id: Some(format!("d{number}")),
            ..SqsMessage::default()
        })
        .collect();
    let response = server.post("SendMessageBatch", &send_message_batch(&batch, &to));
    let fates = read_send_message_batch(&response, batch.len()).unwrap();
    let got = server.boto3("receive", &[&server.fifo, "2"], &[]);
    for ((message, fate), got) in batch.iter().zip(fates).zip(got) {
        let sent = fate.unwrap();
        assert!(sent.is_of(message));
        assert_eq!((&got["MessageId"], &got["Body"]), (&json!(sent.message_id), &json!(message.body)));
        assert_eq!(got["Attributes"]["MessageGroupId"], "g");
        assert_eq!(got["Attributes"]["MessageDeduplicationId"], json!(message.message_deduplication_id));
    }
}

/// Messages from boto3 convert as the table "SQS into the envelope" describes.
#[test]
#[ignore = "needs moto and boto3: cargo xtask test --only peers"]
fn reads_messages_from_boto3() {
    let server = server();
    let sent = json!({
        "MessageBody": "hello \"å\" \n",
        "MessageAttributes": {
            "Subject": text("order.created"),
            "count": {"DataType": "Number", "StringValue": "42"},
            "labelled": {"DataType": "String.kind", "StringValue": "x"},
            "sig": {"DataType": "Binary", "BinaryValue": "00ff"},
            "x-bridge.tenant-id": text("forged"),
        },
    });
    let ids = server.boto3("send", &[&server.plain], &[sent]);
    let response = server.post("ReceiveMessage", &receive_message(&server.plain, 10, 0));
    let mut received = read_receive_message(&response, &SqsBackstop::default()).unwrap().messages;
    assert_eq!(received.len(), 1);
    let received = received.remove(0);
    assert!(received.receipt_handle.is_some());
    let got = sqs_to_envelope(received.message.unwrap(), &SqsReceiver::default(), NOW, new_id).value;
    assert_eq!((json!(got.id().as_str()), &*got.payload), (ids[0].clone(), "hello \"å\" \n".as_bytes()));
    assert_eq!(got.subject(), Some("order.created"));
    assert_eq!(got.headers.get("sqs.SentTimestamp"), Some(&HeaderValue::Time(got.created_at)));
    assert_eq!(got.headers.get("sqs.ApproximateReceiveCount"), Some(&HeaderValue::Int(1)));
    let own = [
        ("Subject", HeaderValue::from("order.created")),
        ("count", "42".into()),
        ("labelled", "x".into()),
        ("sig", HeaderValue::Bytes(vec![0, 255].into())),
    ];
    let rest = got.headers.iter().filter(|(name, _)| !name.starts_with("sqs."));
    assert_eq!(
        rest.map(|(name, value)| (name, value.clone())).collect::<Vec<_>>(),
        own.into_iter().collect::<Vec<_>>()
    );
    let empty = server.post("ReceiveMessage", &receive_message(&server.fifo, 1, 0));
    assert_eq!(read_receive_message(&empty, &SqsBackstop::default()).unwrap().messages, []);
}

#[test]
#[ignore = "needs moto and boto3: cargo xtask test --only peers"]
fn a_message_keeps_its_group_between_fifo_queues() {
    let server = server();
    let original = json!({ "MessageBody": "p", "MessageGroupId": "order-7", "MessageDeduplicationId": "d" });
    server.boto3("send", &[&server.fifo], &[original]);
    let response = server.post("ReceiveMessage", &receive_message(&server.fifo, 1, 0));
    let received = read_receive_message(&response, &SqsBackstop::default()).unwrap().messages.remove(0);
    let received = sqs_to_envelope(received.message.unwrap(), &SqsReceiver::default(), NOW, new_id).value;
    let mut carried = Route::default().carry(received, NOW, new_id).unwrap().envelope;
    carried.headers.insert("largest", u64::MAX);

    let request = json!({ "QueueName": "second.fifo", "Attributes": { "FifoQueue": "true" } });
    let created: Value = serde_json::from_slice(&server.post("CreateQueue", &request.to_string())).unwrap();
    let queue_url = created["QueueUrl"].as_str().unwrap();
    let copy =
        envelope_to_sqs(&carried, &SqsSender { queue_url: Some(queue_url.into()), ..SqsSender::default() });
    let to = SqsDestination { queue_url, ..SqsDestination::default() };
    read_send_message(&server.post("SendMessage", &send_message(&copy.unwrap().value, &to))).unwrap();
    let got = server.boto3("receive", &[queue_url, "1"], &[]).remove(0);
    assert_eq!(got["Attributes"]["MessageGroupId"], "order-7");
    assert_eq!(got["MessageAttributes"]["largest"]["StringValue"], u64::MAX.to_string());
}

#[test]
#[ignore = "needs moto and boto3: cargo xtask test --only peers"]
fn a_message_keeps_its_types_its_fair_group_and_its_trace_header() {
    let server = server();
    let trace = "Root=1-5759e988-bd862e3fe1be46a994272793;Sampled=1";
    let attributes = json!({
        "Subject": {"DataType": "Binary", "BinaryValue": "01"},
        "count": {"DataType": "Number", "StringValue": "42"},
        "doc": {"DataType": "String.json", "StringValue": "{}"},
        "packed": {"DataType": "Binary.gzip", "BinaryValue": "00ff"},
    });
    let original = json!({
        "MessageBody": "p", "MessageAttributes": attributes, "MessageGroupId": "tenant-7",
        "MessageSystemAttributes": {"AWSTraceHeader": text(trace)},
    });
    server.boto3("send", &[&server.plain], &[original]);
    let response = server.post("ReceiveMessage", &receive_message(&server.plain, 1, 0));
    let received = read_receive_message(&response, &SqsBackstop::default()).unwrap().messages.remove(0);
    let received = sqs_to_envelope(received.message.unwrap(), &SqsReceiver::default(), NOW, new_id);
    let (copy, lost) =
        bridged(received, &Route::default(), |made| envelope_to_sqs(made, &SqsSender::default()));
    assert_eq!(lost, [""; 0]);

    let created: Value =
        serde_json::from_slice(&server.post("CreateQueue", r#"{"QueueName":"second"}"#)).unwrap();
    let to = SqsDestination { queue_url: created["QueueUrl"].as_str().unwrap(), delay_seconds: None };
    assert!(read_send_message(&server.post("SendMessage", &send_message(&copy, &to))).unwrap().is_of(&copy));
    let mut got = server.boto3("receive", &[to.queue_url, "1"], &[]).remove(0);
    got["MessageAttributes"].as_object_mut().unwrap().remove("x-bridge.correlation-id");
    assert_eq!(got["MessageAttributes"], attributes);
    assert_eq!(
        [&got["Attributes"]["MessageGroupId"], &got["Attributes"]["AWSTraceHeader"]],
        ["tenant-7", trace]
    );
}

#[test]
#[ignore = "needs moto and boto3: cargo xtask test --only peers"]
fn two_readings_with_the_same_digits_both_reach_a_fifo_queue() {
    let server = server();
    let sender = SqsSender { fifo: true, message_group_id: Some("g".into()), ..SqsSender::default() };
    let to = SqsDestination { queue_url: &server.fifo, delay_seconds: None };
    for (payload, id) in [("21", "5"), ("21", "5"), ("2", "15")] {
        let message =
            envelope_to_sqs(&Envelope::new(Identity::new(id).unwrap(), payload, NOW), &sender).unwrap();
        read_send_message(&server.post("SendMessage", &send_message(&message.value, &to))).unwrap();
    }
    let got = server.boto3("receive", &[&server.fifo, "2"], &[]);
    assert_eq!(got.iter().map(|message| &message["Body"]).collect::<Vec<_>>(), ["21", "2"]);
}

#[test]
#[ignore = "needs moto and boto3: cargo xtask test --only peers"]
fn moto_accepts_awkward_messages() {
    let server = server();
    for (queue_url, name) in [(&server.plain, "plain"), (&server.fifo, "ordered.fifo")] {
        let sender = SqsSender {
            queue_name: Some(name.into()),
            message_group_id: Some("g".into()),
            ..SqsSender::default()
        };
        let to = SqsDestination { queue_url, ..SqsDestination::default() };
        for message in awkward_messages(|envelope, _| envelope_to_sqs(envelope, &sender)) {
            let response = server.post("SendMessage", &send_message(&message, &to));
            assert_eq!(read_error(&response), None, "{message:?}");
            assert!(read_send_message(&response).unwrap().is_of(&message), "{message:?}");
        }
    }
}

#[test]
#[ignore = "needs moto and boto3: cargo xtask test --only peers"]
fn a_missing_queue_is_an_error() {
    let server = server();
    let response = server.post("ReceiveMessage", &receive_message(&format!("{}-gone", server.plain), 1, 0));
    assert!(read_receive_message(&response, &SqsBackstop::default()).is_err());
    assert_eq!(read_error(&response).unwrap().failure().failure().code, Code::NotFound);
}
