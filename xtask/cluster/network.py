"""TCP proxies on the loopback interface that can fall silent or break."""

import asyncio
import contextlib
import itertools
import random
import socket

HOST = "127.0.0.1"

# These ports are below the range for outgoing connections, so the port of a stopped node stays free. Two runs rarely meet.
ports = itertools.count(random.randrange(20000, 32000))


def free_port() -> int:
    while True:
        port = next(ports)
        with socket.socket() as probe, contextlib.suppress(OSError):
            probe.bind((HOST, port))
            return port


class Proxy:
    """Forwards connections to a port. A direction whose event is cleared holds its bytes and its end back, as a silent network does."""

    def __init__(self, target: int) -> None:
        self.target = target
        self.port = free_port()
        self.forwards = asyncio.Event()
        self.answers = asyncio.Event()
        self.forwards.set()
        self.answers.set()
        self.server: asyncio.Server | None = None
        self.connections: set[asyncio.Task[None]] = set()

    async def open(self) -> None:
        if self.server is None:
            self.server = await asyncio.start_server(self.accept, HOST, self.port)

    def close(self) -> None:
        """Ends all connections, and refuses new ones."""
        if self.server is not None:
            self.server.close()
            self.server = None
        self.reset()

    def reset(self) -> None:
        for connection in self.connections:
            connection.cancel()

    def accept(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        connection = asyncio.create_task(self.forward(reader, writer))
        self.connections.add(connection)
        connection.add_done_callback(self.connections.discard)

    async def forward(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.closing(writer), contextlib.suppress(OSError):
            await self.forwards.wait()
            target_reader, target_writer = await asyncio.open_connection(HOST, self.target)
            with contextlib.closing(target_writer):
                await asyncio.gather(copy(reader, target_writer, self.forwards), copy(target_reader, writer, self.answers))


async def copy(reader: asyncio.StreamReader, writer: asyncio.StreamWriter, works: asyncio.Event) -> None:
    with contextlib.suppress(OSError):
        while data := await reader.read(1 << 16):
            await works.wait()
            writer.write(data)
            await writer.drain()
    await works.wait()
    writer.close()
