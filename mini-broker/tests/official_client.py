"""The official BlazingMQ client (PyPI `blazingmq`) against mini-broker.

Usage: official_client.py [--proxy PATH_OF_WIRESCOPE] PATH_OF_MINI_BROKER [TEST...]

With --proxy, the client connects through `wirescope proxy`, and the capture that it writes is checked.
`cargo xtask test --only sessions` installs the client and runs this.
"""

import json
import os
import queue
import random
import re
import signal
import subprocess
import sys
import tempfile
import time

import blazingmq
from blazingmq import AckStatus, CompressionAlgorithmType, PropertyType, QueueOptions

PRIORITY = "bmq://bmq.test.mem.priority/"
FANOUT = "bmq://bmq.test.mem.fanout/"
BROADCAST = "bmq://bmq.test.mem.broadcast/"
# The seed of the property tests in Rust.
SEED = int(os.environ.get("PROPTEST_RNG_SEED", "1"))
# Seconds after which something that should happen counts as missing.
PATIENCE = 30
# The broker gives up a client that is silent for 11 intervals of 3 seconds.
IDLE = 36


class Broker:
    """A running mini-broker."""

    def __init__(self, program):
        self.program = program
        self.address = "127.0.0.1:0"
        self.start()

    def start(self):
        command = [self.program, "--bmq", self.address]
        self.process = subprocess.Popen(command, stdout=subprocess.PIPE, text=True)
        line = self.process.stdout.readline()
        match = re.fullmatch(r"bmq listening on (127\.0\.0\.1:\d+)\n", line)
        assert match, f"the broker did not start: {line!r}"
        self.address = match[1]

    def kill(self):
        self.process.kill()
        self.process.wait()


class Proxy:
    """`wirescope proxy`, which forwards to a broker."""

    def __init__(self, program, broker):
        self.program = program
        self.broker = broker
        self.address = "127.0.0.1:0"
        self.start()

    def start(self):
        self.capture = tempfile.NamedTemporaryFile(suffix=".pcapng")
        command = [self.program, "proxy", "--listen", self.address, "--to", self.broker.address]
        command += ["--write", self.capture.name]
        self.process = subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True)
        line = self.process.stderr.readline()
        match = re.search(r"listening on (127\.0\.0\.1:\d+),", line)
        assert match, f"the proxy did not start: {line!r}"
        self.address = match[1]

    def kill(self):
        self.process.kill()
        self.process.wait()

    def check(self):
        """Stops the proxy, and checks that its capture has frames of every kind and no errors."""
        needed = {"CONTROL", "PUT", "ACK", "PUSH", "CONFIRM"}
        # Frames are written later than they are forwarded: seconds later if the machine is busy.
        end = time.monotonic() + PATIENCE
        while True:
            output = subprocess.run([self.program, "stats", "--json", self.capture.name], stdout=subprocess.PIPE)
            types = {kind["type"] for kind in json.loads(output.stdout)["types"]} if output.returncode == 0 else set()
            if needed <= types or time.monotonic() > end:
                break
            time.sleep(1)
        self.kill()
        assert needed <= types, f"the capture has errors, or only {types}"


class Client:
    """A session that keeps what arrives."""

    def __init__(self, broker, compression=CompressionAlgorithmType.NONE):
        self.events = queue.Queue()
        self.messages = queue.Queue()
        self.acks = queue.Queue()
        self.session = blazingmq.Session(
            self.events.put,
            on_message=lambda message, handle: self.messages.put((message, handle)),
            broker=f"tcp://{broker.address}",
            message_compression_algorithm=compression,
            timeout=float(PATIENCE),
        )

    def post(self, uri, payload, properties=None, types=None):
        self.session.post(uri, payload, properties, types, on_ack=self.acks.put)

    def acked(self, count=1):
        """Checks that so many messages are accepted, and returns their GUIDs."""
        acks = [self.acks.get(timeout=PATIENCE) for _ in range(count)]
        assert all(ack.status == AckStatus.SUCCESS for ack in acks), acks
        guids = {ack.guid for ack in acks}
        assert len(guids) == count
        return guids

    def receive(self, count=1, confirm=True):
        received = []
        for _ in range(count):
            message, handle = self.messages.get(timeout=PATIENCE)
            if confirm:
                handle.confirm()
            received.append(message)
        return received

    def receives_nothing(self, seconds=0.5):
        try:
            message, _ = self.messages.get(timeout=seconds)
        except queue.Empty:
            return
        raise AssertionError(f"unexpected message {message.data[:50]!r}")

    def wait_for(self, event_type):
        end = time.monotonic() + 2 * PATIENCE
        while True:
            event = self.events.get(timeout=max(0.1, end - time.monotonic()))
            if isinstance(event, event_type):
                return event

    def stop(self):
        self.session.stop()


def test_every_property_type(broker):
    uri = PRIORITY + "properties"
    client = Client(broker)
    client.session.open_queue(uri, read=True, write=True)
    values = {
        "bool": (True, PropertyType.BOOL),
        "char": (b"c", PropertyType.CHAR),
        "short": (-2, PropertyType.SHORT),
        "int32": (-70000, PropertyType.INT32),
        "int64": (-(2**63), PropertyType.INT64),
        "string": ("välue", PropertyType.STRING),
        "binary": (bytes(range(256)), PropertyType.BINARY),
    }
    properties = {name: value for name, (value, _) in values.items()}
    types = {name: kind for name, (_, kind) in values.items()}
    client.post(uri, b"payload", properties, types)
    guids = client.acked()
    [message] = client.receive()
    assert message.data == b"payload"
    assert message.properties == properties, message.properties
    assert message.property_types == types, message.property_types
    assert {message.guid} == guids
    assert message.queue_uri == uri
    client.stop()


def test_payloads_of_1_byte_to_1_mib(broker):
    for compression in [CompressionAlgorithmType.NONE, CompressionAlgorithmType.ZLIB]:
        uri = PRIORITY + f"sizes-{compression.name}"
        client = Client(broker, compression)
        client.session.open_queue(uri, read=True, write=True)
        sizes = [1, 2, 3, 4, 5, 1023, 1024, 1025, 8191, 65536, 1000003, 1 << 20]
        payloads = [random.Random(SEED + size).randbytes(size) for size in sizes]
        payloads += [b"compressible"[: size % 12 + 1] * (size // 4 + 1) for size in sizes]
        for payload in payloads:
            client.post(uri, payload, {"size": len(payload)})
        client.acked(len(payloads))
        for message, payload in zip(client.receive(len(payloads)), payloads):
            assert message.data == payload, (compression, len(payload))
            assert message.properties == {"size": len(payload)}
        client.stop()


def test_two_applications_on_a_fan_out_queue(broker):
    uri = FANOUT + "orders"
    producer, consumer = Client(broker), Client(broker)
    producer.session.open_queue(uri, write=True)
    for app in ["audit", "billing"]:
        consumer.session.open_queue(f"{uri}?id={app}", read=True)
    producer.post(uri, b"both")
    producer.acked()
    received = {message.queue_uri: message.data for message in consumer.receive(2)}
    assert received == {f"{uri}?id=audit": b"both", f"{uri}?id=billing": b"both"}, received

    # An application gets later what is sent while it is closed.
    consumer.session.close_queue(f"{uri}?id=audit")
    producer.post(uri, b"later")
    producer.acked()
    [message] = consumer.receive()
    assert message.queue_uri == f"{uri}?id=billing"
    consumer.receives_nothing()
    consumer.session.open_queue(f"{uri}?id=audit", read=True)
    [message] = consumer.receive()
    assert (message.queue_uri, message.data) == (f"{uri}?id=audit", b"later")
    consumer.receives_nothing()
    producer.stop()
    consumer.stop()


def test_applications_get_the_messages_from_before_their_first_open(broker):
    uri = "bmq://com.acme.orders/early"
    producer, consumer = Client(broker), Client(broker)
    producer.session.open_queue(uri, write=True)
    producer.post(uri, b"early")
    producer.acked()
    for app in ["audit", "billing"]:
        consumer.session.open_queue(f"{uri}?id={app}", read=True)
        [message] = consumer.receive()
        assert (message.queue_uri, message.data) == (f"{uri}?id={app}", b"early")
    consumer.receives_nothing()
    producer.stop()
    consumer.stop()


def test_consumers_of_an_application(broker):
    uri = FANOUT + "shared"
    producer, first, second = Client(broker), Client(broker), Client(broker)
    producer.session.open_queue(uri, write=True)
    for client in [first, second]:
        client.session.open_queue(f"{uri}?id=audit", read=True)
    first.session.open_queue(f"{uri}?id=billing", read=True)
    for number in range(10):
        producer.post(uri, b"%d" % number)
    producer.acked(10)
    # They take turns for one application, and the other one has a single consumer.
    received = first.receive(15) + second.receive(5)
    for app in ["audit", "billing"]:
        payloads = [message.data for message in received if message.queue_uri == f"{uri}?id={app}"]
        assert sorted(payloads) == [b"%d" % number for number in range(10)], payloads
    first.receives_nothing()
    second.receives_nothing()
    for client in [producer, first, second]:
        client.stop()


def test_consumers_of_a_priority_queue(broker):
    uri = PRIORITY + "shared"
    producer, high, low = Client(broker), Client(broker), Client(broker)
    producer.session.open_queue(uri, write=True)
    low.session.open_queue(uri, read=True, options=QueueOptions(consumer_priority=1))
    high.session.open_queue(uri, read=True, options=QueueOptions(consumer_priority=2))
    producer.post(uri, b"first")
    assert [message.data for message in high.receive()] == [b"first"]
    low.receives_nothing()
    high.stop()
    producer.post(uri, b"second")
    assert [message.data for message in low.receive()] == [b"second"]
    producer.stop()
    low.stop()


def test_consumers_of_a_broadcast_queue(broker: Broker) -> None:
    uri = BROADCAST + "news"
    producer, first, second = Client(broker), Client(broker), Client(broker)
    producer.session.open_queue(uri, write=True)
    producer.post(uri, b"before any consumer")
    producer.acked()
    for client in [first, second]:
        client.session.open_queue(uri, read=True, options=QueueOptions(max_unconfirmed_messages=1))
    payloads = [b"%d" % number for number in range(5)]
    for payload in payloads:
        producer.post(uri, payload)
    for client in [first, second]:
        assert [message.data for message in client.receive(5, confirm=False)] == payloads
    first.stop()
    second.receives_nothing()
    producer.stop()
    second.stop()


def test_reconfigure(broker):
    uri = PRIORITY + "reconfigure"
    client = Client(broker)
    options = QueueOptions(max_unconfirmed_messages=1)
    client.session.open_queue(uri, read=True, write=True, options=options)
    for number in range(10):
        client.post(uri, b"%d" % number)
    client.acked(10)
    [(first, handle)] = [client.messages.get(timeout=PATIENCE)]
    client.receives_nothing()
    handle.confirm()
    [second] = client.receive(confirm=False)
    client.receives_nothing()
    client.session.configure_queue(uri, QueueOptions(max_unconfirmed_messages=100))
    rest = client.receive(8)
    assert [m.data for m in [first, second, *rest]] == [b"%d" % number for number in range(10)]
    client.stop()


def test_close_and_reopen(broker):
    uri = PRIORITY + "reopen"
    client = Client(broker)
    client.session.open_queue(uri, read=True, write=True)
    for payload in [b"confirmed", b"unconfirmed"]:
        client.post(uri, payload)
    client.acked(2)
    client.receive()
    client.receive(confirm=False)
    client.session.close_queue(uri)
    client.session.open_queue(uri, read=True)
    assert [message.data for message in client.receive()] == [b"unconfirmed"]
    client.receives_nothing()
    client.stop()


def test_unconfirmed_messages_go_to_another_consumer(broker):
    uri = PRIORITY + "handover"
    producer, first, second = Client(broker), Client(broker), Client(broker)
    producer.session.open_queue(uri, write=True)
    first.session.open_queue(uri, read=True)
    payloads = [b"%d" % number for number in range(20)]
    for payload in payloads:
        producer.post(uri, payload)
    first.receive(20, confirm=False)
    second.session.open_queue(uri, read=True)
    second.receives_nothing()
    first.stop()
    assert [message.data for message in second.receive(20)] == payloads
    producer.stop()
    second.stop()


def test_several_producers_and_consumers(broker):
    uri = PRIORITY + "busy"
    producers = [Client(broker, compression) for compression in CompressionAlgorithmType]
    consumers = [Client(broker) for _ in range(3)]
    for producer in producers:
        producer.session.open_queue(uri, write=True)
    for consumer in consumers:
        consumer.session.open_queue(uri, read=True, options=QueueOptions(max_unconfirmed_messages=10))
    payloads = set()
    for number in range(1000):
        payloads.add(b"%d " % number * 100)
        producers[number % len(producers)].post(uri, b"%d " % number * 100)
    received = []
    while len(received) < len(payloads):
        for consumer in consumers:
            if not consumer.messages.empty():
                received += consumer.receive()
    assert {message.data for message in received} == payloads
    for producer in producers:
        producer.acked(1000 // len(producers))
    for client in producers + consumers:
        client.stop()


def test_random_messages(broker):
    rng = random.Random(SEED)
    uri = PRIORITY + "random"

    def text(most):
        return "".join(rng.choice("aZ09 _-äβ字") for _ in range(rng.randint(0, most)))

    makers = {
        PropertyType.BOOL: lambda: rng.random() < 0.5,
        PropertyType.CHAR: lambda: rng.randbytes(1),
        PropertyType.SHORT: lambda: rng.randint(-(2**15), 2**15 - 1),
        PropertyType.INT32: lambda: rng.randint(-(2**31), 2**31 - 1),
        PropertyType.INT64: lambda: rng.randint(-(2**63), 2**63 - 1),
        PropertyType.STRING: lambda: text(40),
        PropertyType.BINARY: lambda: rng.randbytes(rng.randint(0, 40)),
    }
    clients = [Client(broker), Client(broker, CompressionAlgorithmType.ZLIB)]
    clients[0].session.open_queue(uri, read=True, write=True)
    clients[1].session.open_queue(uri, write=True)
    for number in range(500):
        types = {f"p{n}{text(5)}": rng.choice(list(makers)) for n in range(rng.randint(0, 12))}
        properties = {name: makers[kind]() for name, kind in types.items()}
        payload = rng.choice([rng.randbytes, lambda size: b"x" * size])(rng.randint(1, 5000))
        client = rng.choice(clients)
        client.post(uri, payload, properties, types)
        guids = client.acked()
        [message] = clients[0].receive()
        sent = (payload, properties, types, guids)
        received = (message.data, message.properties, message.property_types, {message.guid})
        assert received == sent, f"seed {SEED}, message {number}: {received} is not {sent}"
    for client in clients:
        client.stop()


def test_restart_with_messages_in_flight(broker):
    uri = PRIORITY + "restart"
    producer, consumer = Client(broker), Client(broker)
    producer.session.open_queue(uri, write=True)
    consumer.session.open_queue(uri, read=True)
    producer.post(uri, b"before")
    producer.acked()
    consumer.receive()

    # A stopped broker reads nothing more, so these messages are not acknowledged before it is killed.
    broker.process.send_signal(signal.SIGSTOP)
    payloads = {b"in flight %d" % number for number in range(100)}
    for payload in payloads:
        producer.post(uri, payload)
    broker.kill()
    broker.start()
    for client in [producer, consumer]:
        client.wait_for(blazingmq.session_events.StateRestored)
    producer.acked(100)
    received = set()
    while not payloads <= received:
        received |= {message.data for message in consumer.receive()}
    # The client may have had no time to confirm the first message.
    assert received <= payloads | {b"before"}, received
    consumer.receives_nothing()
    producer.stop()
    consumer.stop()


def through_proxy(wirescope, program, names):
    broker = Broker(program)
    try:
        proxy = Proxy(wirescope, broker)
        # The proxy restarts, not the broker: clients lose only their connections.
        tests = ["test_restart_with_messages_in_flight", "test_every_property_type", "test_payloads_of_1_byte_to_1_mib"]
        for name in names or tests:
            globals()[name](proxy)
            print(f"ok {name} through wirescope proxy", flush=True)
        proxy.check()
    finally:
        broker.kill()


def main():
    if sys.argv[1] == "--proxy":
        return through_proxy(sys.argv[2], sys.argv[3], sys.argv[4:])
    program, *names = sys.argv[1:]
    tests = {name: test for name, test in globals().items() if name.startswith("test_")}
    broker = Broker(program)
    try:
        idle, idle_since = Client(broker), time.monotonic()
        idle.session.open_queue(PRIORITY + "idle", read=True, write=True)
        for name in names or tests:
            if name == "test_restart_with_messages_in_flight" and not names:
                time.sleep(max(0, idle_since + IDLE - time.monotonic()))
                idle.post(PRIORITY + "idle", b"still here")
                idle.acked()
                assert idle.receive()[0].data == b"still here"
                assert not any(isinstance(event, blazingmq.session_events.ConnectionLost) for event in idle.events.queue)
                print("ok test_heartbeats_while_idle", flush=True)
            start = time.monotonic()
            tests[name](broker)
            print(f"ok {name} ({time.monotonic() - start:.1f} s)", flush=True)
        idle.stop()
    finally:
        broker.kill()


main()
