"""Returns three messages in capitals, with the official client. Usage: echo.py HOST:PORT FROM_URI TO_URI"""

import queue
import sys

import blazingmq

address, source, target = sys.argv[1:]
messages, acks = queue.Queue(), queue.Queue()
with blazingmq.Session(
    print,
    on_message=lambda message, _: messages.put(message),
    broker=f"tcp://{address}",
    message_compression_algorithm=blazingmq.CompressionAlgorithmType.ZLIB,
) as session:
    session.open_queue(target, write=True)
    session.open_queue(source, read=True)
    for _ in range(3):
        message = messages.get(timeout=60)
        assert message.properties == {"flag": True, "number": 7, "raw": b"\0\xff", "text": "é"}
        session.post(target, message.data.upper(), properties=message.properties, on_ack=acks.put)
        assert acks.get(timeout=60).status == blazingmq.AckStatus.SUCCESS
        session.confirm(message)
