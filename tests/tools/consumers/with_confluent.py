"""A Kafka consumer with auto-commit, which even commits a message on which it hangs.

It crashes if a message arrives in the wrong partition for its key.
"""

import json
import sys
import zlib
from typing import Any

from confluent_kafka import Consumer, Producer

from tests.tools.consumers.billing import NAME, URL, bill, start_publishing

PARTITIONS = 2
settings = {"bootstrap.servers": URL}
producer = Producer(settings)
consumer: Any = Consumer(
    {**settings, "group.id": f"{NAME}-billing", "auto.offset.reset": "earliest", "auto.commit.interval.ms": 500}
)
consumer.subscribe([NAME])
start_publishing(lambda order: producer.produce(NAME, json.dumps(order), order["number"]))
while True:
    message = consumer.poll(1)
    if message is None or message.error():
        continue
    assert message.partition() == zlib.crc32(message.key()) % PARTITIONS
    order = json.loads(message.value())
    if order["number"].startswith("L"):
        sys.stdout.write(f"billed {order['number']}\n")
        continue
    try:
        bill(order)
    except LookupError as error:
        failure = {"error": str(error), "original_topic": NAME, "original_partition": str(message.partition())}
        producer.produce(f"{NAME}-dlq", message.value(), message.key(), headers=dict(message.headers() or ()) | failure)
