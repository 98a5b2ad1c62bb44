"""Uses the queues of RabbitMQ with pika and Qpid Proton.

`PORT`: runs each object of standard input as a step.

- {"publish": message}: publishes to the default exchange with AMQP 0.9.1.
- {"send": queue, "raw": hex}: sends these sections with AMQP 1.0.
- {"sleep": seconds}
- {"take": queue}: declares and empties the queue, and prints the headers of its messages.
- {"bytes": queue}: empties the queue, and prints the properties of its messages as the broker has encoded them.
- "version": prints the version of the broker.
"""

import json
import sys
import time
from unittest import mock

import pika
from proton import Message
from proton.utils import BlockingConnection
from rabbitmq_peer import connect, read


def send(port: int, queue: str, raw: bytes) -> None:
    message = Message()
    message.decode(raw)
    connection = BlockingConnection(f"amqp://guest:guest@127.0.0.1:{port}", allowed_mechs="PLAIN")
    connection.create_sender(f"/amq/queue/{queue}").send(message)
    connection.close()


def main(port: int) -> None:
    channel = connect(port)
    for step in map(json.loads, sys.stdin):
        match step:
            case {"publish": message}:
                properties = pika.BasicProperties(headers=read(["table", message["headers"]]), **message["properties"])
                channel.basic_publish("", message["routing_key"], bytes.fromhex(message["body"]), properties)
            case {"send": queue, "raw": digits}:
                channel.queue_declare(queue, durable=True)
                send(port, queue, bytes.fromhex(digits))
            case {"sleep": seconds}:
                time.sleep(seconds)
            case {"take": queue}:
                channel.queue_declare(queue, durable=True)
                found = []
                while (properties := channel.basic_get(queue, auto_ack=True)[1]) is not None:
                    found.append(properties.headers)
                print(json.dumps(found, default=repr))
            case {"bytes": queue}:
                decode = pika.BasicProperties.decode
                with mock.patch.object(pika.BasicProperties, "decode", autospec=True, side_effect=decode) as spy:
                    while channel.basic_get(queue, auto_ack=True)[0] is not None:
                        pass
                print(json.dumps([bytes(call.args[1]).hex() for call in spy.call_args_list]))
            case "version":
                print(json.dumps(channel.connection._impl.server_properties["version"]))
            case _:
                raise SystemExit(f"unknown step {step}")


main(int(sys.argv[1]))
