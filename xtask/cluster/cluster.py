"""Three brokers whose links can fail."""

import asyncio
import contextlib
import itertools
import os
import re
import signal
import time
from asyncio.subprocess import DEVNULL, STDOUT, Process
from collections.abc import Callable
from pathlib import Path

import configuration
from network import Proxy, free_port

START_SECONDS = 120


class Trouble(Exception):
    """A scenario has no result."""


async def until(is_done: Callable[[], object], seconds: float, failure: str) -> None:
    deadline = time.monotonic() + seconds
    while not is_done():
        if time.monotonic() > deadline:
            raise Trouble(f"{failure} within {seconds} s")
        await asyncio.sleep(0.25)


async def kill(process: Process) -> None:
    with contextlib.suppress(ProcessLookupError):
        process.kill()
    await process.wait()


def describe_exit(returncode: int) -> str:
    """Tells an exit status from a signal. A replaced leader ends with 11, which is also SIGSEGV's number."""
    if returncode >= 0:
        return f"status {returncode}"
    names = {known.value: known.name for known in signal.Signals}
    return names.get(-returncode, f"signal {-returncode}")


class Node:
    def __init__(self, number: int, folder: Path, broker: Path) -> None:
        self.number = number
        self.folder = folder / f"node{number}"
        self.broker = broker
        self.port = free_port()
        # Clients connect through this proxy.
        self.door = Proxy(self.port)
        self.processes: list[Process] = []

    @property
    def log(self) -> Path:
        return self.folder / f"output-{len(self.processes)}.log"

    @property
    def is_running(self) -> bool:
        return bool(self.processes) and self.processes[-1].returncode is None

    def is_available(self) -> bool:
        return self.is_running and b") is available" in self.log.read_bytes()

    async def start(self) -> None:
        environment = {**os.environ, "BMQ_PREFIX": str(self.folder)}
        with (self.folder / f"output-{len(self.processes) + 1}.log").open("wb") as log:
            process = await asyncio.create_subprocess_exec(
                self.broker, self.folder, cwd=self.folder, env=environment, stdin=DEVNULL, stdout=log, stderr=STDOUT
            )
        self.processes.append(process)

    def send(self, number: signal.Signals) -> None:
        if self.is_running:
            self.processes[-1].send_signal(number)


class Cluster:
    """After `start`, `leader`, `replica` and `third` name the nodes by the roles that they had at that time."""

    def __init__(self, checkout: Path, broker: Path, folder: Path, *, is_fsm: bool) -> None:
        self.nodes = [Node(number, folder, broker) for number in (1, 2, 3)]
        self.leader, self.replica, self.third = self.nodes
        # A node connects only to those with a higher number, so three proxies carry all links.
        self.links = {(low, high): Proxy(high.port) for low, high in itertools.combinations(self.nodes, 2)}
        self.proxies = [*self.links.values(), *(node.door for node in self.nodes)]
        for node in self.nodes:
            ports = {other.number: self.links[node, other].port if (node, other) in self.links else other.port for other in self.nodes}
            configuration.write(checkout, node.folder, node.number, ports, is_fsm=is_fsm)

    async def start(self) -> None:
        await self.heal()
        elections = re.findall(rb"new leaderNodeId: (\d+)", self.nodes[0].log.read_bytes())
        if not elections:
            raise Trouble("the log of the first node names no leader")
        self.leader = self.nodes[int(elections[-1]) - 1]
        self.replica, self.third = (node for node in self.nodes if node is not self.leader)

    def silence(self, node: Node, *, outgoing: bool = True, incoming: bool = True) -> None:
        """Lets the links between a node and the others fall silent. Clients still reach it."""
        for (low, high), link in self.links.items():
            if (node is low and outgoing) or (node is high and incoming):
                link.forwards.clear()
            if (node is high and outgoing) or (node is low and incoming):
                link.answers.clear()

    async def heal(self) -> None:
        """Repairs all links, and starts each node that does not run."""
        for proxy in self.proxies:
            await proxy.open()
            proxy.forwards.set()
            proxy.answers.set()
        for node in self.nodes:
            node.send(signal.SIGCONT)
        # A leader that was replaced ends itself when it meets the new one, so a node may need a start later.
        for _ in range(3):
            for node in self.nodes:
                if not node.is_running:
                    await node.start()
            await asyncio.sleep(10)
            await until(lambda: self.has_stopped_node() or self.is_available(), START_SECONDS, "the cluster was not available")
            if self.is_available():
                return
        raise Trouble("a node ends again and again")

    def is_available(self) -> bool:
        return all(node.is_available() for node in self.nodes)

    def has_stopped_node(self) -> bool:
        return not all(node.is_running for node in self.nodes)

    def exits(self) -> str:
        """Returns the exit status or the signal of each broker that has ended."""
        roles = {"leader": self.leader, "replica": self.replica, "third node": self.third}
        statuses = [(role, process.returncode) for role, node in roles.items() for process in node.processes]
        ended = [f"{role} with {describe_exit(status)}" for role, status in statuses if status is not None]
        return ", ".join(ended) or "none"

    async def stop(self) -> None:
        for proxy in self.proxies:
            proxy.close()
        await asyncio.gather(*(kill(process) for node in self.nodes for process in node.processes))
