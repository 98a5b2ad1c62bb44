"""A client of AMQP 0.9.1: pika.

`PORT`: publishes each object of standard input to a queue, and prints "confirmed" or the error.
"""

import json
import struct
import sys
from dataclasses import dataclass
from typing import Any

import pika
import pika.data
from pika.adapters.blocking_connection import BlockingChannel


@dataclass
class Raw:
    """An encoded value with its type. pika has no classes for the narrow numbers, and for times after the year 9999."""

    encoded: bytes


def encode_value(pieces: list[bytes], value: Any, depth: int, other: Any = pika.data._encode_value) -> int:
    if not isinstance(value, Raw):
        return int(other(pieces, value, depth))
    pieces.append(value.encoded)
    return len(value.encoded)


pika.data._encode_value = encode_value


def read(value: Any) -> Any:
    """Converts [type, contents] to the value that pika writes with this type."""
    match value:
        case ["table", entries]:
            return {name: read(entry) for name, entry in entries.items()}
        case ["array", items]:
            return [read(item) for item in items]
        case ["raw", kind, digits]:
            return Raw(kind.encode() + bytes.fromhex(digits))
        case ["bytes", digits]:
            return bytes.fromhex(digits)
        case ["l", digits]:
            return pika.data.LongLong(*struct.unpack(">q", bytes.fromhex(digits)))
        case ["d", digits]:
            return struct.unpack(">d", bytes.fromhex(digits))[0]
    return value


def connect(port: int) -> BlockingChannel:
    channel = pika.BlockingConnection(pika.ConnectionParameters("127.0.0.1", port)).channel()
    channel.queue_declare("all", durable=True)
    channel.queue_bind("all", "amq.fanout")
    channel.confirm_delivery()
    return channel


def main(port: int) -> None:
    channel = connect(port)
    for message in map(json.loads, sys.stdin):
        properties = pika.BasicProperties(headers=read(["table", message["headers"]]), **message["properties"])
        body = bytes.fromhex(message["body"])
        try:
            channel.basic_publish("amq.fanout", message["routing_key"], body, properties, mandatory=True)
            print(json.dumps("confirmed"))
        except pika.exceptions.AMQPError as error:
            print(json.dumps(repr(error)))
            channel = connect(port)


if __name__ == "__main__":
    main(int(sys.argv[1]))
