"""The official BlazingMQ client (PyPI `blazingmq`) against the example `tokio_server`, which restarts.

After a reconnect, that client repeats its backlog in one event, which `SessionLimits::untrusted()` must allow.

Usage: backlog.py PATH_OF_TOKIO_SERVER

`cargo xtask test --only sessions` installs the client and runs this.
"""

import collections
import contextlib
import queue
import socket
import subprocess
import sys
import time

import blazingmq
from blazingmq.session_events import ConnectionLost

URI = "bmq://example/orders"
# Seconds after which something that should happen counts as missing.
PATIENCE = 60
# The number and the length of the messages. Each backlog has more than 2 MiB.
BACKLOGS = [(3000, 1000), (40_000, 20), (5, 900_000)]


@contextlib.contextmanager
def server(address):
    with subprocess.Popen([sys.argv[1], address], stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True) as process:
        try:
            line = process.stderr.readline()
            assert line == f"listening on {address}\n", f"the server did not start: {line!r}"
            yield
        finally:
            process.kill()
            sys.stderr.write(process.stderr.read())


def check(address, count, length):
    events = queue.Queue()
    acks = []
    with server(address):
        session = blazingmq.Session(events.put, broker=f"tcp://{address}")
        session.open_queue(URI, write=True)
    while not isinstance(events.get(timeout=PATIENCE), ConnectionLost):
        pass
    for _ in range(count):
        session.post(URI, b"x" * length, on_ack=acks.append)

    with server(address), session:
        end = time.monotonic() + PATIENCE
        while len(acks) < count and time.monotonic() < end:
            time.sleep(0.05)
        statuses = collections.Counter(ack.status.name for ack in acks)
        assert statuses == {"SUCCESS": count}, f"{count} messages of {length} bytes got {dict(statuses)}"
    print(f"ok {count} messages of {length} bytes survive a restart")


def main():
    # This socket keeps the port while the server is down. Linux lets the server share it, because it does not listen.
    with socket.socket() as keeper:
        keeper.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        keeper.bind(("127.0.0.1", 0))
        for count, length in BACKLOGS:
            check(f"127.0.0.1:{keeper.getsockname()[1]}", count, length)


main()
