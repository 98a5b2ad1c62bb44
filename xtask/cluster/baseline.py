"""The official Python client: as the baseline, and to count what a cluster has stored.

baseline.py run ADDRESS NUMBERS_URI JOBS_URI    takes the commands that clients.py describes
baseline.py fill ADDRESS COUNT URI...           sends COUNT jobs to each queue
baseline.py count ADDRESS URI...                prints the payloads of each queue as JSON
"""

import contextlib
import functools
import json
import os
import queue
import sys
import threading

import blazingmq  # type: ignore[import-not-found]

MARKER = b"end"
# The domain with subscriptions drops a message without this property.
KEEP = {"keep": 1}
PATIENCE_SECONDS = 60
# A node hands the jobs of a consumer that has gone back a moment later.
QUIET_SECONDS = 3


def say(line: str) -> None:
    # One call for each line, because callbacks run in other threads.
    os.write(sys.stdout.fileno(), f"{line}\n".encode())


def say_result(number: str, ack: blazingmq.Ack) -> None:
    say(f"ok {number}" if ack.status == blazingmq.AckStatus.SUCCESS else f"failed {number}")


def run(address: str, numbers: str, jobs: str) -> None:
    delivered: queue.Queue[blazingmq.Message] = queue.Queue()
    session = blazingmq.Session(lambda _: None, lambda message, _: delivered.put(message), f"tcp://{address}")
    session.open_queue(numbers, write=True)
    session.open_queue(jobs, read=True)

    def confirm(job: blazingmq.Message) -> None:
        # This client refuses to confirm without a connection. The job then runs again.
        with contextlib.suppress(blazingmq.Error):
            session.confirm(job)

    def run_again() -> None:
        while True:
            job = delivered.get()
            say("again")
            confirm(job)

    in_work: list[blazingmq.Message] = []
    for line in sys.stdin:
        match line.split():
            case ["send", number, keep]:
                try:
                    session.post(numbers, number.encode(), {"keep": int(keep)}, on_ack=functools.partial(say_result, number))
                except blazingmq.Error:
                    say(f"failed {number}")
            case ["take", count]:
                for _ in range(int(count)):
                    in_work.append(delivered.get())
                say("taken")
            case ["confirm"]:
                for job in in_work:
                    confirm(job)
                threading.Thread(target=run_again, daemon=True).start()
            case ["drain"]:
                session.stop()
                say("drained")
            case _:
                sys.exit(f"unknown command `{line.strip()}`")


def fill(address: str, jobs: int, uris: list[str]) -> None:
    acks: queue.Queue[blazingmq.Ack] = queue.Queue()
    with blazingmq.Session(lambda _: None, broker=f"tcp://{address}") as session:
        for uri in uris:
            session.open_queue(uri, write=True)
            for _ in range(jobs):
                session.post(uri, b"job", KEEP, on_ack=acks.put)
                if acks.get(timeout=PATIENCE_SECONDS).status != blazingmq.AckStatus.SUCCESS:
                    sys.exit(f"the cluster refuses a job for {uri}")


def count(address: str, uris: list[str]) -> None:
    delivered: queue.Queue[blazingmq.Message] = queue.Queue()
    payloads: dict[str, list[str]] = {uri: [] for uri in uris}
    with blazingmq.Session(lambda _: None, lambda message, _: delivered.put(message), f"tcp://{address}") as session:
        for uri in uris:
            session.open_queue(uri, read=True, write=True, options=blazingmq.QueueOptions(max_unconfirmed_messages=1_000_000))
            # The marker follows all stored messages, so a slow cluster cannot look like a loss.
            session.post(uri, MARKER, KEEP)
        unfinished = set(uris)
        with contextlib.suppress(queue.Empty):
            while True:
                message = delivered.get(timeout=PATIENCE_SECONDS if unfinished else QUIET_SECONDS)
                if message.data == MARKER:
                    unfinished.discard(message.queue_uri)
                else:
                    payloads[message.queue_uri].append(message.data.decode())
    if unfinished:
        sys.exit(f"the cluster does not deliver from {min(unfinished)}")
    print(json.dumps(payloads))


if __name__ == "__main__":
    if sys.argv[1] == "run":
        run(*sys.argv[2:])
    elif sys.argv[1] == "fill":
        fill(sys.argv[2], int(sys.argv[3]), sys.argv[4:])
    else:
        count(sys.argv[2], sys.argv[3:])
