"""Runs bmq-tokio and the official client through the troubles of real clusters. `cargo xtask cluster` starts this."""

import argparse
import asyncio
import contextlib
import os
import shutil
import signal
import sys
import tempfile
from pathlib import Path

import configuration
from clients import Client, count, fill
from cluster import Cluster, Trouble, kill, until
from network import HOST
from scenarios import SCENARIOS, Scenario
from verdict import KINDS, Records, faults, has_met_lone_leader, table

MESSAGES_A_SECOND = 10
JOBS = 10
CALM_SECONDS = 5
RESULT_SECONDS = 120
CASES = "cases"
LEGACY_CASES = "legacy-cases"
PROGRAMS = "programs"


class Fault(Exception):
    """A fault of our client that ends a run. Unlike a `Trouble`, it gets no second run."""


async def keep_sending(clients: list[Client]) -> None:
    while True:
        for client in clients:
            client.send()
        await asyncio.sleep(1 / MESSAGES_A_SECOND)


def tell(clients: list[Client], command: str) -> None:
    for client in clients:
        client.tell(command)


async def take_jobs(clients: list[Client]) -> None:
    tell(clients, f"take {JOBS}")
    with contextlib.suppress(Trouble):
        await until(lambda: all(client.has_jobs for client in clients), RESULT_SECONDS, "a client did not get its jobs")
    idle = [client.kind for client in clients if not client.has_jobs]
    if any(kind.is_official for kind in idle):
        raise Trouble("the official client did not get its jobs")
    if idle:
        raise Fault(f"{idle[0]}, in the domain `{idle[0].domain}`, did not get its jobs")


async def play(scenario: Scenario, cluster: Cluster, clients: list[Client]) -> None:
    await take_jobs(clients)
    sending = asyncio.create_task(keep_sending(clients))
    try:
        await asyncio.sleep(CALM_SECONDS)
        await scenario.begin(cluster)
        tell(clients, "confirm")
        if scenario.is_healthy:
            sending.cancel()
            tell(clients, "drain")
        await (scenario.then(cluster) if callable(scenario.then) else asyncio.sleep(scenario.then))
        await cluster.heal()
    finally:
        sending.cancel()
    if not scenario.is_healthy:
        # The table shows a message without a result.
        with contextlib.suppress(Trouble):
            await until(lambda: not any(client.record.waiting for client in clients), RESULT_SECONDS, "a message had no result")
        tell(clients, "drain")
    # If our client crashes or hangs, that is a fault, which a second run must not forgive.
    with contextlib.suppress(Trouble):
        await until(lambda: all(client.record.has_ended for client in clients), RESULT_SECONDS, "a client did not end")
    if any(client.kind.is_official and not client.record.has_ended for client in clients):
        raise Trouble("the official client did not end")


async def run_once(scenario: Scenario, args: argparse.Namespace, folder: Path) -> tuple[Records, str]:
    """Returns the records, and how brokers have ended. All clients share one cluster, so they meet the same trouble."""
    # In legacy mode, a leader whose outgoing links fail ends itself at once, which hides the worst case.
    cluster = Cluster(args.checkout, args.broker, folder, is_fsm=True)
    clients = [Client(kind) for kind in KINDS]
    try:
        await cluster.start()
        await fill(clients, JOBS, cluster.leader, folder)
        first, second = (cluster.leader, cluster.replica) if scenario.starts_on_leader else (cluster.replica, cluster.leader)
        for client in clients:
            await client.start(args.client, [first, second, cluster.third], folder)
        await play(scenario, cluster, clients)
        if cluster.has_stopped_node():
            await cluster.heal()
        await count(clients, cluster.third, folder)
        return {client.kind: client.record for client in clients}, cluster.exits()
    finally:
        await asyncio.gather(cluster.stop(), *(client.stop() for client in clients))


async def judge(name: str, args: argparse.Namespace, scratch: Path, room: asyncio.Semaphore) -> tuple[list[tuple[str, Records]], list[str]]:
    """Returns the results of a scenario, and its faults. Only a run without a result is repeated, since a loss can depend on chance."""
    scenario = SCENARIOS[name]
    async with room:
        for folder in (scratch / name, scratch / f"{name}-again"):
            try:
                records, exits = await run_once(scenario, args, folder)
            except Trouble as trouble:
                print(f"{name}: no result: {trouble}", flush=True)
                continue
            except Fault as fault:
                print(f"{name}: {fault}", flush=True)
                return [], [f"{name}: {fault}"]
            found = faults(
                records, is_healthy=scenario.is_healthy, is_double_failure=scenario.is_double_failure, needs_move=scenario.needs_move
            )
            if scenario.is_double_failure and not found and not has_met_lone_leader(records):
                print(f"{name}: no result: no client met the leader without a quorum, so the proof was not tested", flush=True)
                continue
            print(f"{name}: {'; '.join(found) or 'no fault'} (brokers that ended: {exits})", flush=True)
            return [(name, records)], [f"{name}: {fault}" for fault in found]
    return [], [f"{name}: no result in two runs"]


async def run_programs(name: str, args: argparse.Namespace, scratch: Path) -> list[str]:
    """Runs the aimed cases or the random programs in a healthy cluster, and returns the faults."""
    cluster = Cluster(args.checkout, args.broker, scratch / name, is_fsm=name != LEGACY_CASES)
    try:
        await cluster.start()
        nodes = (f"{HOST}:{node.port}" for node in (cluster.leader, cluster.replica))
        process = await asyncio.create_subprocess_exec(args.programs, *nodes, args.seeds if name == PROGRAMS else CASES)
        try:
            status = await process.wait()
        finally:
            await kill(process)
        found = [f"{name}: a program has broken the law"] if status else []
        if cluster.has_stopped_node():
            found.append(f"{name}: a broker has ended")
        print(f"{name}: {'failed' if found else 'no fault'} (brokers that ended: {cluster.exits()})", flush=True)
        return found
    except Trouble as trouble:
        return [f"{name}: no result: {trouble}"]
    finally:
        await cluster.stop()


async def run_all(args: argparse.Namespace, scratch: Path) -> list[str]:
    """Prints the table, and returns the faults."""
    names = dict.fromkeys(args.only or [CASES, LEGACY_CASES, PROGRAMS, *SCENARIOS])
    # The programs wait for messages only briefly, so no other cluster may slow them down.
    found = [fault for name in names if name not in SCENARIOS for fault in await run_programs(name, args, scratch)]
    room = asyncio.Semaphore(args.clusters)
    if outcomes := await asyncio.gather(*(judge(name, args, scratch, room) for name in names if name in SCENARIOS)):
        print(f"\n{table([result for results, _ in outcomes for result in results])}\n")
    return found + [fault for _, more in outcomes for fault in more]


async def run(args: argparse.Namespace, scratch: Path) -> list[str]:
    judging = asyncio.create_task(run_all(args, scratch))
    # Each scenario ends its own processes when it is cancelled.
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        asyncio.get_running_loop().add_signal_handler(number, judging.cancel)
    try:
        return await judging
    except asyncio.CancelledError:
        return ["interrupted"]


def main() -> None:
    parser = argparse.ArgumentParser(prog="cargo xtask cluster", usage=argparse.SUPPRESS)
    for name in ("checkout", "broker", "client", "programs"):
        parser.add_argument(name, type=Path)
    parser.add_argument("--only", action="append", choices=[CASES, LEGACY_CASES, PROGRAMS, *SCENARIOS])
    parser.add_argument("--seeds", required=True)
    parser.add_argument("--clusters", type=int, required=True)
    args = parser.parse_args()
    if not (args.checkout / configuration.SAMPLES).is_dir():
        sys.exit(f"{args.checkout} has no folder {configuration.SAMPLES}; expected a checkout of BlazingMQ")
    if not (args.broker.is_file() and os.access(args.broker, os.X_OK)):
        sys.exit(f"{args.broker} is not an executable file; expected the broker's program")
    scratch = Path(tempfile.mkdtemp(prefix="bmq-cluster-"))
    print(f"running up to {args.clusters} clusters at a time in {scratch}", flush=True)
    if found := asyncio.run(run(args, scratch)):
        sys.exit("\n".join([*found, f"the logs remain in {scratch}"]))
    shutil.rmtree(scratch)
    print("no fault was found")


if __name__ == "__main__":
    main()
