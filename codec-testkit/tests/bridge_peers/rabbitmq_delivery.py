"""Checks that RabbitMQ delivers messages, with pika, Qpid Proton and Eclipse Paho.

`PORT MQTT_PORT QUEUE_TYPE PROTOCOLS`: starts a consumer for each protocol, such as `0.9.1,1.0,mqtt`, on a new queue of its own. Then it
publishes each object of standard input: with AMQP 1.0 if it has `sections`, with MQTT 5 if it has `user_properties`, and else with
AMQP 0.9.1. It prints "delivered" when all consumers have the message. Otherwise it prints what went wrong, and ends.

The consumers compare the body, and the id, the `ttl`, the keys and the correlation id in the object's member `expected`. They look at no
other value, because one that a client library cannot represent is no fault of the broker or the bridge. They also fail for what their
protocol forbids: a frame over `frame_max`, as rabbitmq-c does, a symbol that is not ASCII, and a malformed packet of MQTT.
"""

import json
import socket
import sys
import time
import uuid
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from typing import Any

import pika
from paho.mqtt import client as mqtt
from paho.mqtt import properties as mqtt_properties
from paho.mqtt.packettypes import PacketTypes
from pika.adapters.blocking_connection import BlockingChannel
from proton import Connection, Data, Delivery, Described, Endpoint, Link, Transport, symbol
from rabbitmq_peer import read

PATIENCE_SECONDS = 60
FRAME_MAX = 131_072
MQTT_EXCHANGE = "amq.topic"


class Undelivered(Exception):
    """The broker has refused a message, or has not delivered it."""


@dataclass
class Received:
    """The parts of a delivered message that are compared."""

    has_body: bool = False
    id: Any = None
    ttl: int | None = None
    headers: dict[Any, Any] = field(default_factory=dict)
    correlation: Any = None

    def id_spellings(self) -> set[str]:
        """Returns the texts that an envelope can have for the id."""
        if isinstance(self.id, bytes):
            return {self.id.hex()}
        text = str(int(self.id) if isinstance(self.id, int) else self.id)
        if isinstance(self.id, uuid.UUID):
            return {text, f"urn:uuid:{text}"}
        return set() if self.id is None else {text, text.removeprefix("urn:uuid:")}

    def compare(self, expected: dict[str, Any]) -> None:
        if not self.has_body:
            raise Undelivered("the message is missing")
        if "id" in expected and expected["id"] not in self.id_spellings():
            raise Undelivered(f"wrong id: {self.id!r:.100}")
        if expected.get("ttl") not in (None, self.ttl):
            raise Undelivered(f"wrong ttl: {self.ttl}, not {expected['ttl']}")
        for name, text in (expected["keys"] or {}).items():
            # RabbitMQ converts a long text to bytes.
            if self.headers.get(name) not in (text, text.encode()):
                raise Undelivered(f"wrong keys: {name} is {self.headers.get(name)!r:.100}")
        if "correlation" in expected and bytes.fromhex(expected["correlation"]) != self.correlation_bytes():
            raise Undelivered(f"wrong correlation: {self.correlation!r:.100}")

    def correlation_bytes(self) -> Any:
        value = self.correlation.urn if isinstance(self.correlation, uuid.UUID) else self.correlation
        return value.encode() if isinstance(value, str) else value


def children(data: Data) -> Iterator[None]:
    """Moves to each item of the current list or map."""
    data.enter()
    while data.next() is not None:
        yield
    data.exit()


def simple(data: Data) -> Any:
    """Returns the current value if an id, a `ttl`, a key or a name can have its type. Checks each symbol in it."""
    if data.type() == Data.SYMBOL:
        try:
            return str(data.get_symbol())
        except UnicodeError as error:
            raise Undelivered(f"a symbol is not ASCII: {error.object!r:.100}") from error
    if data.type() in (Data.LIST, Data.MAP):
        for _ in children(data):
            simple(data)
        return None
    if data.type() == Data.BINARY:
        return bytes(data.get_binary())
    return data.get_object() if data.type() in (Data.STRING, Data.UUID, Data.UINT, Data.ULONG) else None


def read_sections(sections: bytes, body: bytes) -> Received:
    """Reads a message of AMQP 1.0 value by value, because Proton's `Message` fails for a value that Python cannot represent."""
    header, annotations, properties, application_properties, footer = 0x70, 0x72, 0x73, 0x74, 0x78
    received = Received()
    end = 0
    while end < len(sections):
        data = Data()
        end += data.decode(sections[end:])
        data.rewind()
        data.next()
        data.enter()
        data.next()
        descriptor = data.get_ulong()
        data.next()
        if descriptor == header:
            received.ttl = dict(enumerate(simple(data) for _ in children(data))).get(2)
        elif descriptor == properties:
            fields = dict(enumerate(simple(data) for _ in children(data)))
            received.id = fields.get(0)
            received.correlation = fields.get(5)
        elif descriptor in (annotations, application_properties):
            items = [simple(data) for _ in children(data)]
            received.headers.update(zip(items[::2], items[1::2], strict=True))
        elif descriptor != footer:
            received.has_body = sections[:end].endswith(body)
    return received


def open_channel(port: int) -> BlockingChannel:
    return pika.BlockingConnection(pika.ConnectionParameters("127.0.0.1", port, heartbeat=0)).channel()


class Peer:
    """A connection of AMQP 1.0. Proton's blocking classes would decode each message and encode it again."""

    def __init__(self, port: int) -> None:
        self.socket = socket.create_connection(("127.0.0.1", port), PATIENCE_SECONDS)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.connection = Connection()
        self.connection.container = "peer"
        self.connection.user = "guest"
        self.connection.password = "guest"
        self.transport = Transport()
        self.transport.sasl().allow_insecure_mechs = True
        self.transport.sasl().allowed_mechs("PLAIN")
        self.transport.bind(self.connection)
        self.connection.open()
        self.session = self.connection.session()
        self.session.open()

    def wait(self, link: Link, is_done: Callable[[], Any]) -> None:
        while True:
            for endpoint in (self.connection, self.session, link):
                if endpoint.state & Endpoint.REMOTE_CLOSED:
                    raise Undelivered(f"the broker has closed a {type(endpoint).__name__}: {endpoint.remote_condition}")
            while (size := self.transport.pending()) > 0:
                self.socket.sendall(self.transport.peek(size))
                self.transport.pop(size)
            if is_done():
                return
            data = self.socket.recv(max(self.transport.capacity(), 0))
            if not data:
                raise Undelivered(f"the connection has ended: {self.transport.condition}")
            self.transport.push(data)


class MqttPeer:
    """A connection of MQTT 5."""

    def __init__(self, port: int) -> None:
        self.events: list[Any] = []
        self.client = mqtt.Client(mqtt.CallbackAPIVersion.VERSION2, protocol=mqtt.MQTTv5)
        self.client.username_pw_set("guest", "guest")
        self.client.on_connect = self.client.on_publish = lambda _client, _data, _, reason, _properties: self.events.append(reason)
        self.client.on_subscribe = lambda _client, _data, _, reasons, _properties: self.events.extend(reasons)
        self.client.on_message = lambda _client, _data, message: self.events.append(message)
        self.client.connect("127.0.0.1", port)
        self.client.socket().setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.wait_for_success()

    def next_event(self) -> Any:
        deadline = time.monotonic() + PATIENCE_SECONDS
        while not self.events:
            try:
                status = self.client.loop()
            except (mqtt_properties.MalformedPacket, UnicodeError) as error:
                raise Undelivered(f"a packet is malformed: {error}") from error
            if status != mqtt.MQTT_ERR_SUCCESS or self.client.socket() is None:
                raise Undelivered(f"the connection has ended: {mqtt.error_string(status)}")
            if time.monotonic() > deadline:
                raise Undelivered("the broker is silent")
        return self.events.pop(0)

    def wait_for_success(self) -> None:
        if (reason := self.next_event()).is_failure:
            raise Undelivered(f"the reason is {reason}")


class PublisherMqtt:
    def __init__(self, port: int, topic: str) -> None:
        self.peer = MqttPeer(port)
        self.topic = topic

    def publish(self, message: dict[str, Any]) -> None:
        properties = mqtt_properties.Properties(PacketTypes.PUBLISH)
        properties.UserProperty = [tuple(pair) for pair in message["user_properties"]]
        if message["content_type"] is not None:
            properties.ContentType = message["content_type"]
        if message["correlation_data"] is not None:
            properties.CorrelationData = bytes.fromhex(message["correlation_data"])
        self.peer.client.publish(self.topic, bytes.fromhex(message["body"]), qos=1, properties=properties)
        self.peer.wait_for_success()


class Publisher10:
    def __init__(self, port: int, exchange: str) -> None:
        self.peer = Peer(port)
        self.link = self.peer.session.sender("out")
        self.link.target.address = f"/exchanges/{exchange}/k"
        self.link.open()

    def publish(self, message: dict[str, Any]) -> None:
        self.peer.wait(self.link, lambda: self.link.credit)
        delivery = self.link.delivery("tag")
        self.link.stream(bytes.fromhex(message["sections"]))
        self.link.advance()
        self.peer.wait(self.link, lambda: delivery.remote_state)
        if delivery.remote_state != Delivery.ACCEPTED:
            raise Undelivered(f"the outcome is {delivery.remote_state}")
        delivery.settle()


class Publisher091:
    def __init__(self, port: int, exchange: str) -> None:
        self.exchange = exchange
        self.channel = open_channel(port)
        self.channel.confirm_delivery()

    def publish(self, message: dict[str, Any]) -> None:
        properties = pika.BasicProperties(headers=read(["table", message["headers"]]), **message["properties"])
        self.channel.basic_publish(self.exchange, message["routing_key"], bytes.fromhex(message["body"]), properties, mandatory=True)


class Consumer10:
    def __init__(self, port: int, queue: str, is_stream: bool) -> None:
        self.peer = Peer(port)
        self.link = self.peer.session.receiver("in")
        self.link.source.address = f"/queues/{queue}"
        if is_stream:
            offset = symbol("rabbitmq:stream-offset-spec")
            self.link.source.filter.put_dict({offset: Described(offset, "first")})
        self.link.open()

    def receive(self, body: bytes) -> Received:
        self.link.flow(1)
        self.peer.wait(self.link, lambda: self.link.current and not self.link.current.partial)
        delivery = self.link.current
        sections = bytes(self.link.recv(delivery.pending))
        self.link.advance()
        delivery.update(Delivery.ACCEPTED)
        delivery.settle()
        return read_sections(sections, body)


class Consumer091:
    def __init__(self, port: int, queue: str, is_stream: bool) -> None:
        self.channel = open_channel(port)
        self.is_stream = is_stream
        self.channel.basic_qos(prefetch_count=10)
        arguments = {"x-stream-offset": "first"} if is_stream else None
        self.deliveries = self.channel.consume(queue, arguments=arguments, inactivity_timeout=PATIENCE_SECONDS)

    def receive(self, body: bytes) -> Received:
        method, properties, received = next(self.deliveries)
        if method is not None and not self.is_stream and properties.size > FRAME_MAX // 2:
            # A quorum queue adds a header to a redelivery.
            self.channel.basic_reject(method.delivery_tag, requeue=True)
            method, properties, received = next(self.deliveries)
        if method is None:
            return Received()
        if properties.size > FRAME_MAX:
            raise Undelivered(f"a header frame has {properties.size} bytes")
        self.channel.basic_ack(method.delivery_tag)
        headers = properties.headers or {}
        # RabbitMQ moves a long or binary id to this header.
        message_id = headers.get("x-message-id") if properties.message_id is None else properties.message_id
        correlation = headers.get("x-correlation-id") if properties.correlation_id is None else properties.correlation_id
        return Received(received == body, message_id, properties.expiration and int(properties.expiration), headers, correlation)


class ConsumerMqtt:
    def __init__(self, port: int) -> None:
        self.peer = MqttPeer(port)
        self.peer.client.subscribe("#", qos=1)
        self.peer.wait_for_success()

    def receive(self, body: bytes) -> Received:
        message = self.peer.next_event()
        headers = dict(getattr(message.properties, "UserProperty", []))
        correlation = getattr(message.properties, "CorrelationData", None)
        # RabbitMQ makes these two properties of headers.
        headers.setdefault("x-correlation-id", correlation)
        headers.setdefault("x-reply-to-topic", getattr(message.properties, "ResponseTopic", None))
        return Received(message.payload == body, headers=headers, correlation=correlation)


def within_mqtt(expected: dict[str, Any]) -> dict[str, Any]:
    """Returns what a consumer of MQTT must get. RabbitMQ gives it no id and no exact `ttl`, and MQTT's strings are limited."""
    keys = {name: text for name, text in (expected["keys"] or {}).items() if "\0" not in text and len(text.encode()) <= 65_535}
    return {part: value for part, value in expected.items() if part not in ("id", "ttl")} | {"keys": keys}


CONSUMERS = {"0.9.1": Consumer091, "1.0": Consumer10}


def check(port: int, mqtt_port: int, queue_type: str, protocols: list[str], messages: list[dict[str, Any]]) -> None:
    exchange = uuid.uuid4().hex
    channel = open_channel(port)
    channel.exchange_declare(exchange, "fanout")
    consumers: dict[str, Any] = {}
    for protocol in protocols:
        if protocol == "mqtt":
            channel.exchange_bind(destination=MQTT_EXCHANGE, source=exchange)
            consumers[protocol] = ConsumerMqtt(mqtt_port)
            continue
        queue = f"{exchange}-{protocol}"
        channel.queue_declare(queue, durable=True, arguments={"x-queue-type": queue_type})
        channel.queue_bind(queue, exchange)
        consumers[protocol] = CONSUMERS[protocol](port, queue, queue_type == "stream")
    if "user_properties" in messages[0]:
        channel.exchange_bind(destination=exchange, source=MQTT_EXCHANGE, routing_key=exchange)
        publisher: Any = PublisherMqtt(mqtt_port, topic=exchange)
    else:
        publisher = (Publisher10 if "sections" in messages[0] else Publisher091)(port, exchange)
    for message in messages:
        step = "the publisher"
        try:
            publisher.publish(message)
            for protocol, consumer in consumers.items():
                step = f"the consumer of {protocol}"
                expected = within_mqtt(message["expected"]) if protocol == "mqtt" else message["expected"]
                consumer.receive(bytes.fromhex(message["body"])).compare(expected)
        except (Undelivered, OSError, pika.exceptions.AMQPError) as error:
            print(json.dumps(f"{step}: {error!r}"))
            return
        print(json.dumps("delivered"))


def measure(properties: Any, encoded: bytes, offset: int = 0, decode: Any = pika.BasicProperties.decode) -> Any:
    """Decodes the properties, and notes the size of their frame."""
    # The frame has 8 bytes of its own, and 12 for class, weight and body size.
    properties.size = 8 + 12 + len(encoded) - offset
    return decode(properties, encoded, offset)


def read_text(buffer: memoryview, limit: int, read: Any = mqtt_properties.readUTF) -> tuple[str, int]:
    """Reads a string of MQTT with Paho's checks, but accepts U+FEFF. MQTT 5 allows it in section 1.5.4, and Paho does not."""
    encoded = bytes(buffer[: 2 + int.from_bytes(buffer[:2], "big")])
    _, size = read(encoded.replace("\ufeff".encode(), b"BOM"), limit)
    return encoded[2:].decode(), size


pika.BasicProperties.decode = measure
mqtt_properties.readUTF = read_text

if __name__ == "__main__":
    check(int(sys.argv[1]), int(sys.argv[2]), sys.argv[3], sys.argv[4].split(","), [json.loads(line) for line in sys.stdin])
