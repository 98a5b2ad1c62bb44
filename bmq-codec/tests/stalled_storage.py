"""The official BlazingMQ client (PyPI `blazingmq`) against the example `tokio_server`, whose storage stalls.

Usage: stalled_storage.py PATH_OF_TOKIO_SERVER

`cargo xtask test --only sessions` installs the client and runs this.
"""

import queue
import re
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from typing import IO

import blazingmq
from blazingmq.session_events import Connected, SessionEvent

URI = "bmq://example/orders"
# Seconds after which something that should happen counts as missing.
PATIENCE = 30
# Both sides give up a peer that is silent for 5 intervals of 1 second.
STALL = 8
# Far more than the pipe and the server's 100 unacknowledged messages hold.
PAYLOADS = [b"<%d>" % number + b"x" * 1000 for number in range(1000)]


def check(address: str, storage: IO[bytes], pool: ThreadPoolExecutor) -> None:
    events: list[SessionEvent] = []
    acks: queue.Queue[blazingmq.Ack] = queue.Queue()
    delivered: queue.Queue[bytes] = queue.Queue()
    with blazingmq.Session(
        events.append,
        on_message=lambda message, _: delivered.put(message.data),
        broker=f"tcp://{address}",
        timeout=float(PATIENCE),
    ) as session:
        session.open_queue(URI, read=True, write=True)
        for payload in PAYLOADS:
            session.post(URI, payload, on_ack=acks.put)
        # The storage writes to a pipe that nobody reads yet.
        time.sleep(STALL)
        assert acks.qsize() < len(PAYLOADS), "the storage did not stall"

        lines = pool.submit(lambda: [storage.readline() for _ in PAYLOADS]).result(timeout=PATIENCE)
        for payload, line in zip(PAYLOADS, lines, strict=True):
            assert line.startswith(URI.encode()) and payload in line, line
            ack = acks.get(timeout=PATIENCE)
            assert ack.status == blazingmq.AckStatus.SUCCESS, ack
            assert delivered.get(timeout=PATIENCE) == payload
        session.close_queue(URI)
        assert [type(event) for event in events] == [Connected], events


def main() -> None:
    command = [sys.argv[1], "127.0.0.1:0"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE) as server, ThreadPoolExecutor() as pool:
        assert server.stdout and server.stderr
        try:
            line = server.stderr.readline().decode()
            match = re.fullmatch(r"listening on (127\.0\.0\.1:\d+)\n", line)
            assert match, f"the server did not start: {line!r}"
            check(match[1], server.stdout, pool)
        finally:
            server.kill()
        errors = server.stderr.read()
        assert not errors, errors
    print("ok the client survives a stalled storage")


main()
