"""Checks that RabbitMQ delivers messages, with pika and Qpid Proton.

`PORT QUEUE_TYPE PROTOCOLS`: starts a consumer for each protocol, such as `0.9.1,1.0`, on a new queue of its own. Then it publishes each
object of standard input: with AMQP 1.0 if it has `sections`, and else with AMQP 0.9.1. It prints "delivered" when all consumers have the
message. Otherwise it prints what went wrong, and ends.

The consumers compare the body, and the id, the `ttl` and the keys in the object's member `expected`. They look at nothing else, because a
value that a client library cannot represent is no fault of the broker or the bridge. The consumer of AMQP 0.9.1 also fails for a frame over
`frame_max`, as rabbitmq-c does.
"""

import json
import socket
import sys
import uuid
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from typing import Any

import pika
from pika.adapters.blocking_connection import BlockingChannel
from proton import Connection, Data, Delivery, Described, Endpoint, Link, Transport, symbol
from rabbitmq_peer import read

PATIENCE_SECONDS = 60
FRAME_MAX = 131_072


class Undelivered(Exception):
    """The broker has refused a message, or has not delivered it."""


@dataclass
class Received:
    """The parts of a delivered message that are compared."""

    has_body: bool = False
    id: Any = None
    ttl: int | None = None
    headers: dict[Any, Any] = field(default_factory=dict)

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
        if expected["id"] not in self.id_spellings():
            raise Undelivered(f"wrong id: {self.id!r:.100}")
        if expected["ttl"] not in (None, self.ttl):
            raise Undelivered(f"wrong ttl: {self.ttl}, not {expected['ttl']}")
        for name, text in (expected["keys"] or {}).items():
            # RabbitMQ converts a long text to bytes.
            if self.headers.get(name) not in (text, text.encode()):
                raise Undelivered(f"wrong keys: {name} is {self.headers.get(name)!r:.100}")


def children(data: Data) -> Iterator[None]:
    """Moves to each item of the current list or map."""
    data.enter()
    while data.next() is not None:
        yield
    data.exit()


def simple(data: Data) -> Any:
    """Returns the current value if an id, a `ttl` or a key can have its type."""
    if data.type() == Data.BINARY:
        return bytes(data.get_binary())
    return data.get_object() if data.type() in (Data.STRING, Data.UUID, Data.UINT, Data.ULONG) else None


def read_sections(sections: bytes, body: bytes) -> Received:
    """Reads a message of AMQP 1.0 value by value, because Proton's `Message` fails for a name that is not ASCII, for example."""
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
            received.id = next((simple(data) for _ in children(data)), None)
        elif descriptor in (annotations, application_properties):
            items = [name_or_simple(data) for _ in children(data)]
            received.headers.update(zip(items[::2], items[1::2], strict=True))
        elif descriptor != footer:
            received.has_body = sections[:end].endswith(body)
    return received


def name_or_simple(data: Data) -> Any:
    if data.type() != Data.SYMBOL:
        return simple(data)
    try:
        return str(data.get_symbol())
    except UnicodeError:
        return None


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
        return Received(received == body, message_id, properties.expiration and int(properties.expiration), headers)


CONSUMERS = {"0.9.1": Consumer091, "1.0": Consumer10}


def check(port: int, queue_type: str, protocols: list[str], messages: list[dict[str, Any]]) -> None:
    exchange = uuid.uuid4().hex
    channel = open_channel(port)
    channel.exchange_declare(exchange, "fanout")
    consumers = {}
    for protocol in protocols:
        queue = f"{exchange}-{protocol}"
        channel.queue_declare(queue, durable=True, arguments={"x-queue-type": queue_type})
        channel.queue_bind(queue, exchange)
        consumers[protocol] = CONSUMERS[protocol](port, queue, queue_type == "stream")
    publisher = (Publisher10 if "sections" in messages[0] else Publisher091)(port, exchange)
    for message in messages:
        step = "the publisher"
        try:
            publisher.publish(message)
            for protocol, consumer in consumers.items():
                step = f"the consumer of AMQP {protocol}"
                consumer.receive(bytes.fromhex(message["body"])).compare(message["expected"])
        except (Undelivered, OSError, pika.exceptions.AMQPError) as error:
            print(json.dumps(f"{step}: {error!r}"))
            return
        print(json.dumps("delivered"))


def measure(properties: Any, encoded: bytes, offset: int = 0, decode: Any = pika.BasicProperties.decode) -> Any:
    """Decodes the properties, and notes the size of their frame."""
    # The frame has 8 bytes of its own, and 12 for class, weight and body size.
    properties.size = 8 + 12 + len(encoded) - offset
    return decode(properties, encoded, offset)


pika.BasicProperties.decode = measure

if __name__ == "__main__":
    check(int(sys.argv[1]), sys.argv[2], sys.argv[3].split(","), [json.loads(line) for line in sys.stdin])
