"""Entries with the fields `type` and `data`. Failed ones are claimed again, and then copied with their error."""

import json
import os
from contextlib import suppress
from typing import Any

import redis

from tests.tools.consumers.billing import NAME, URL, bill, start_publishing

CONSUMER = str(os.getpid())
client: Any = redis.Redis.from_url(URL, decode_responses=True)


def handle(entry_id, fields, *, is_last_try):
    try:
        if fields.get("type") == "order.placed" and "error" not in fields:
            bill(json.loads(fields["data"]))
    except LookupError as error:
        if not is_last_try:
            return
        failure = {"original_stream": NAME, "original_id": entry_id, "group": "billing", "error": str(error)}
        if client.xack(NAME, "billing", entry_id):
            client.xadd(f"{NAME}-dlq", fields | failure)
    client.xack(NAME, "billing", entry_id)


with suppress(redis.ResponseError):
    client.xgroup_create(NAME, "billing", "0", mkstream=True)
start_publishing(lambda order: client.xadd(NAME, {"type": "order.placed", "data": json.dumps(order)}))
while True:
    for _, [entry] in client.xreadgroup("billing", CONSUMER, {NAME: ">"}, count=1, block=300):
        handle(*entry, is_last_try=False)
    for entry in client.xautoclaim(NAME, "billing", CONSUMER, 1_500)[1]:
        handle(*entry, is_last_try=True)
