//! BlazingMQ requests and bytes that a client session would prevent or hide.

use std::io::{Read, Write};
use std::net::TcpStream;

use bmq_codec::schema::ControlChoice;
use bmq_codec::{
    AckStatus, Body, CorrelationId, Event, MessageGuid, MessageOption, NewProperty, NewPut, PropertyValue,
    PutBuilder, PutFlags,
};
use serde_json::{Value, json};

use crate::common::Broker;

const READ: u32 = 2;
const WRITE: u32 = 4;

/// A client that uses one queue, with the id 0.
struct Client(TcpStream, String);

impl Client {
    fn connect(broker: &Broker, mode: &str) -> Self {
        let mut client = Self(broker.connect("bmq"), format!("bmq://bmq.test.mem.{mode}/q"));
        client.send(&json!({"clientIdentity": {"clientType": "E_TCPCLIENT"}}));
        client.event();
        client
    }

    fn send(&mut self, message: &Value) {
        let text = message.to_string();
        let padding = 4 - text.len() % 4;
        let len = ((8 + text.len() + padding) as u32).to_be_bytes();
        let event = [&len, &[0x41, 2, 0x20, 0], text.as_bytes(), &vec![padding as u8; padding]].concat();
        self.0.write_all(&event).unwrap();
    }

    fn event(&mut self) -> Vec<u8> {
        let mut len = [0; 4];
        self.0.read_exact(&mut len).unwrap();
        let mut rest = vec![0; u32::from_be_bytes(len) as usize - 4];
        self.0.read_exact(&mut rest).unwrap();
        [&len[..], &rest].concat()
    }

    /// Describes the next event.
    fn next(&mut self) -> String {
        match Event::decode(&self.event()).unwrap().body().unwrap() {
            Body::Control(event) => match event.control(&mut Vec::new()).unwrap().choice {
                ControlChoice::OpenQueueResponse(open) => {
                    format!("routing {}", open.routing_configuration.flags.0)
                }
                ControlChoice::Status(status) => format!("{:?}", status.category),
                _ => "ok".to_owned(),
            },
            Body::Push(mut messages) => {
                let option = messages.next().unwrap().unwrap().options().next().unwrap().unwrap();
                let Ok(MessageOption::SubQueueIdsOld(entries)) = option.value() else { panic!("{option:?}") };
                let mut ids: Vec<_> = entries.iter().map(|entry| entry.id).collect();
                ids.sort_unstable();
                format!("push {ids:?}")
            }
            Body::Ack(acks) => format!("ack {:?}", acks.iter().next().unwrap().status),
            body => panic!("{body:?}"),
        }
    }

    fn request(&mut self, name: &str, members: Value) -> String {
        self.send(&json!({"rId": 1, name: members}));
        self.next()
    }

    fn parameters(&self, app: u32, flags: u32) -> Value {
        let uri = if app == 0 { self.1.clone() } else { format!("{}?id={}", self.1, name(app)) };
        let info = json!({"subId": app, "appId": name(app)});
        json!({"uri": uri, "subIdInfo": info, "flags": flags, "readCount": flags / READ % 2, "writeCount": flags / WRITE})
    }

    fn open(&mut self, app: u32, flags: u32) -> String {
        self.request("openQueue", json!({"handleParameters": self.parameters(app, flags)}))
    }

    fn close(&mut self, app: u32, flags: u32, is_final: bool) {
        let members = json!({"handleParameters": self.parameters(app, flags), "isFinal": is_final});
        assert_eq!(self.request("closeQueue", members), "ok");
    }

    fn subscribe(&mut self, app: u32, id: u32, expression: &str) {
        let consumer =
            json!({"maxUnconfirmedMessages": -1, "maxUnconfirmedBytes": -1, "consumerPriority": 0});
        let subscription = json!({"sId": id, "expression": {"version": "E_VERSION_1", "text": expression}, "consumers": [consumer]});
        let members = json!({"streamParameters": {"appId": name(app), "subscriptions": [subscription]}});
        assert_eq!(self.request("configureStream", members), "ok");
    }

    /// Sends a message without asking for an ACK, and describes the next event.
    fn put(&mut self) -> String {
        let mut event = PutBuilder::new(Vec::new());
        event.push(&NewPut { payload: b"x", ..NewPut::default() }).unwrap();
        self.0.write_all(event.bytes()).unwrap();
        self.next()
    }

    /// Opens a queue, and stores 20 messages in it.
    fn with_backlog(broker: &Broker) -> Self {
        let mut client = Self::connect(broker, "priority");
        client.open(0, READ | WRITE);
        let mut event = PutBuilder::new(Vec::new());
        for _ in 0..20 {
            event.push(&NewPut { payload: b"x", ..NewPut::default() }).unwrap();
        }
        client.0.write_all(event.bytes()).unwrap();
        client
    }

    /// Asks for subscriptions with these ids and expressions, and a limit of 5. Returns the number of deliveries.
    fn configure(&mut self, wanted: &[(u32, &str)]) -> usize {
        let consumers = json!([{"maxUnconfirmedMessages": 5, "maxUnconfirmedBytes": 1000}]);
        let subscriptions: Vec<_> = wanted
            .iter()
            .map(|(id, text)| json!({"sId": id, "expression": {"version": "E_VERSION_1", "text": text}, "consumers": consumers}))
            .collect();
        let members = json!({"streamParameters": {"subscriptions": subscriptions}});
        assert_eq!(self.request("configureStream", members), "ok");
        self.count_deliveries()
    }

    /// Counts the messages that the broker has sent. They come before its answer to a new request.
    fn count_deliveries(&mut self) -> usize {
        self.send(&json!({"rId": 1, "openQueue": {"handleParameters": self.parameters(0, WRITE)}}));
        let mut count = 0;
        while let Body::Push(messages) = Event::decode(&self.event()).unwrap().body().unwrap() {
            count += messages.count();
        }
        count
    }
}

/// Returns the connection of a new consumer of the queue `q`.
pub fn worker(broker: &Broker) -> TcpStream {
    let mut client = Client::connect(broker, "priority");
    client.open(0, READ);
    client.subscribe(0, 1, "");
    client.0
}

fn name(app: u32) -> &'static str {
    ["__default", "foo", "bar"][app as usize]
}

#[test]
fn without_guid_info_the_start_of_a_guid_is_the_correlation_id() {
    let broker = Broker::start();
    let mut client = Client::connect(&broker, "priority");
    client.open(0, WRITE);
    let guid = MessageGuid(0x4000_0007_0000_0071_1162_E23A_D5B4_A14A_u128.to_be_bytes());
    let mut event = PutBuilder::new(Vec::new());
    event.push(&NewPut { guid, flags: PutFlags::ACK_REQUESTED, payload: b"x", ..NewPut::default() }).unwrap();
    client.0.write_all(event.bytes()).unwrap();
    // Without an ACK, the answer to this request would come first.
    client.send(&json!({"rId": 2, "disconnect": {}}));

    let answer = client.event();
    let Body::Ack(acks) = Event::decode(&answer).unwrap().body().unwrap() else { panic!("no ACK") };
    let ack = acks.iter().next().unwrap();
    assert_eq!((ack.status, ack.correlation_id), (AckStatus::SUCCESS, CorrelationId::new(7)));
    assert_ne!(ack.guid, guid);
}

#[test]
fn the_domain_decides_about_routing_flags_and_app_ids() {
    let broker = Broker::start();
    for (mode, app, routing) in [("priority", 0, 2), ("fanout", 1, 10), ("broadcast", 0, 7)] {
        let mut client = Client::connect(&broker, mode);
        assert_eq!(client.open(1 - app, READ), "E_UNKNOWN");
        assert_eq!(client.open(app, READ), format!("routing {routing}"));
    }
}

#[test]
fn applications_share_a_push_until_a_final_close_ends_them_all() {
    let broker = Broker::start();
    let mut client = Client::connect(&broker, "fanout");
    for (app, flags) in [(0, WRITE), (1, READ), (2, READ)] {
        client.open(app, flags);
        client.subscribe(app, 10 + app, "");
    }
    assert_eq!(client.put(), "push [11, 12]");
    client.close(1, READ, true);
    assert_eq!(client.put(), "ack UNKNOWN");
    client.open(2, READ);
    client.subscribe(2, 13, "");
    assert_eq!(client.next(), "push [13]");
}

#[test]
fn reading_and_writing_open_and_close_separately() {
    let broker = Broker::start();
    let mut client = Client::connect(&broker, "priority");
    client.open(0, READ);
    client.subscribe(0, 1, "");
    client.open(0, WRITE);
    assert_eq!(client.put(), "push [1]");
    client.close(0, READ, false);
    client.open(0, READ);
    client.subscribe(0, 2, "");
    assert_eq!([client.next(), client.put()], ["push [2]"; 2]);
}

#[test]
fn a_client_with_the_most_open_queues_can_still_add_a_reader() {
    let broker = Broker::start();
    let mut client = Client::connect(&broker, "priority");
    let mut open = |queue_id: u32, flags| {
        let mut parameters = client.parameters(0, flags);
        parameters["qId"] = queue_id.into();
        client.request("openQueue", json!({"handleParameters": parameters}))
    };
    let accepted = open(0, WRITE);
    assert!((1..10_000).all(|queue_id| open(queue_id, WRITE) == accepted));
    assert_eq!(open(10_000, WRITE), "E_REFUSED");
    assert_eq!(open(0, READ), accepted);
}

#[test]
fn an_invalid_expression_matches_everything() {
    let broker = Broker::start();
    let mut client = Client::connect(&broker, "priority");
    client.open(0, READ | WRITE);
    client.subscribe(0, 0, "price = 5");
    assert_eq!(client.put(), "push [0]");
}

/// Returns how many messages a consumer that confirms nothing holds after each request for these ids.
fn held(requests: &[&[u32]]) -> Vec<usize> {
    let broker = Broker::start();
    let mut client = Client::with_backlog(&broker);
    let mut total = 0;
    let mut held = Vec::new();
    for ids in requests {
        let wanted: Vec<_> = ids.iter().map(|id| (*id, "")).collect();
        total += client.configure(&wanted);
        held.push(total);
    }
    held
}

#[test]
fn a_new_subscription_id_starts_a_new_count() {
    assert_eq!(held(&[&[1], &[2], &[], &[3]]), [5, 10, 10, 15]);
}

#[test]
fn a_subscription_id_that_returns_continues_its_count() {
    assert_eq!(held(&[&[1], &[2], &[1], &[2]]), [5, 10, 10, 10]);
}

#[test]
fn a_subscription_id_keeps_its_count_during_a_pause() {
    assert_eq!(held(&[&[0], &[], &[0]]), [5, 5, 5]);
}

#[test]
fn the_old_request_keeps_its_count_during_a_pause() {
    let broker = Broker::start();
    let mut client = Client::with_backlog(&broker);
    for (consumers, deliveries) in [(1, 5), (0, 0), (1, 0)] {
        let parameters = json!({
            "maxUnconfirmedMessages": 5 * consumers,
            "maxUnconfirmedBytes": 1000 * consumers,
            "consumerPriorityCount": consumers,
        });
        assert_eq!(client.request("configureQueueStream", json!({"streamParameters": parameters})), "ok");
        assert_eq!(client.count_deliveries(), deliveries);
    }
}

#[test]
fn subscriptions_with_one_id_share_a_count() {
    assert_eq!(held(&[&[7, 7]]), [5]);
    assert_eq!(held(&[&[7, 8]]), [10]);
}

#[test]
fn a_subscription_does_not_inherit_the_count_of_a_full_one() {
    let broker = Broker::start();
    let mut client = Client::with_backlog(&broker);
    let slow = (1, "!exists(quick)");
    let quick = (2, "exists(quick)");
    assert_eq!(client.configure(&[slow, quick]), 5);
    assert_eq!(client.configure(&[quick]), 0);

    let properties = [NewProperty::new("quick", PropertyValue::Bool(true))];
    let mut event = PutBuilder::new(Vec::new());
    event.push(&NewPut { properties: &properties, payload: b"x", ..NewPut::default() }).unwrap();
    client.0.write_all(event.bytes()).unwrap();
    // The broker may read the message and the first request together, and then answers before it delivers.
    assert_eq!(client.count_deliveries() + client.count_deliveries(), 1);
}
