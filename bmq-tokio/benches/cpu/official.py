"""Round trips with the official client. Prints its CPU time. Usage: official.py HOST:PORT URI BATCHES IN_FLIGHT SIZE"""

import queue
import sys
import time

import blazingmq  # type: ignore[import-not-found]

address, uri, batches = sys.argv[1:4]
IN_FLIGHT = int(sys.argv[4])
PAYLOAD = b"1" * int(sys.argv[5])

results: queue.SimpleQueue[bool] = queue.SimpleQueue()


def on_ack(ack: blazingmq.Ack) -> None:
    results.put(ack.status == blazingmq.AckStatus.SUCCESS)


def on_message(message: blazingmq.Message, handle: blazingmq.MessageHandle) -> None:
    handle.confirm()
    results.put(message.data == PAYLOAD)


with blazingmq.Session(lambda _: None, on_message=on_message, broker=f"tcp://{address}") as session:
    session.open_queue(uri, read=True, write=True)
    start = time.process_time()
    for _ in range(int(batches)):
        for _ in range(IN_FLIGHT):
            session.post(uri, PAYLOAD, on_ack=on_ack)
        assert all(results.get(timeout=60) for _ in range(2 * IN_FLIGHT))
    print(time.process_time() - start)
