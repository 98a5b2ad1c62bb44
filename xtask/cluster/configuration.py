"""Adapts the sample configuration of a BlazingMQ checkout to one node of a cluster of three."""

import json
from pathlib import Path
from typing import Any

from network import HOST

SAMPLES = Path("docker/cluster/config")

# Each domain of the scenarios is a copy of this sample, with its own consistency. The random programs use the samples themselves.
SAMPLE_DOMAIN = "bmq.test.persistent.priority"
DOMAINS = {kind: f"bmq.test.{kind}" for kind in ("strong", "eventual", "subscriptions")}


def write(checkout: Path, folder: Path, number: int, ports: dict[int, int], *, is_fsm: bool) -> None:
    """`ports` says where the node reaches each node, by their numbers. Heartbeats and election times stay as they are."""

    def read(name: str) -> Any:
        return json.loads((checkout / SAMPLES / name).read_text(encoding="utf-8-sig"))

    files = {"bmqbrkrcfg.json": broker(read("bmqbrkrcfg.json"), folder, number, ports[number])}
    files["clusters.json"] = clusters(read("clusters.json"), folder, ports, is_fsm=is_fsm)
    for kind, name in DOMAINS.items():
        files[f"domains/{name}.json"] = domain(read(f"domains/{SAMPLE_DOMAIN}.json"), kind)
    for path in (checkout / SAMPLES / "domains").glob("*.json"):
        files[f"domains/{path.name}"] = with_room(read(f"domains/{path.name}"))
    for name in ("domains", "logs", "storage/archive"):
        (folder / name).mkdir(parents=True)
    for name, contents in files.items():
        (folder / name).write_text(json.dumps(contents, indent=2))


def broker(sample: Any, folder: Path, number: int, port: int) -> Any:
    task = sample["taskConfig"]
    task["allocatorType"] = "NEWDELETE"
    task["logController"]["fileName"] = str(folder / "logs/log.%T.%p")
    app = sample["appConfig"]
    app.update(hostName=f"node{number}", hostDataCenter="here")
    app["stats"]["printer"].update(printInterval=0, file=str(folder / "logs/stat.%T.%p"))
    # Many nodes share one machine.
    for dispatcher in ("sessions", "queues", "clusters"):
        app["dispatcherConfig"][dispatcher]["numProcessors"] = 1
    # Without a list of listeners, the broker listens on all addresses.
    listener = {"name": "loopback", "address": HOST, "port": port}
    app["networkInterfaces"]["tcpInterface"].update(port=port, ioThreads=1, listeners=[listener])
    return sample


def clusters(sample: Any, folder: Path, ports: dict[int, int], *, is_fsm: bool) -> Any:
    cluster = sample["myClusters"][0]
    cluster["nodes"] = [
        {"id": number, "dataCenter": "here", "name": f"node{number}", "transport": {"tcp": {"endpoint": f"tcp://{HOST}:{port}"}}}
        for number, port in ports.items()
    ]
    cluster["clusterAttributes"].update(isCSLModeEnabled=is_fsm, isFSMWorkflow=is_fsm)
    cluster["partitionConfig"].update(location=str(folder / "storage"), archiveLocation=str(folder / "storage/archive"))
    return sample


def with_room(sample: Any) -> Any:
    """No message may be refused or expire before it is counted, and no client may be refused."""
    parameters = sample["definition"]["parameters"]
    parameters.update(messageTtl=3600, maxConsumers=0, maxProducers=0, maxQueues=0)
    for limits in ("domainLimits", "queueLimits"):
        parameters["storage"][limits].update(bytes=1 << 26, messages=1_000_000)
    return sample


def domain(sample: Any, kind: str) -> Any:
    parameters = with_room(sample)["definition"]["parameters"]
    parameters.update(consistency={"eventual" if kind == "eventual" else "strong": {}})
    if kind == "subscriptions":
        parameters["subscriptions"] = [{"appId": "", "expression": {"version": "E_VERSION_1", "text": "keep == 1"}}]
    return sample
