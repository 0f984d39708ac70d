"""A wait queue that isn't named like one, and a parking lot for the third failure. The last argument is the TTL."""

import asyncio
import json
import sys
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import aio_pika

from tests.tools.consumers.billing import NAME, URL, bill, start_publishing

PREFETCH = 10


def lead_to(suffix) -> Any:
    return {"x-dead-letter-exchange": "", "x-dead-letter-routing-key": f"{NAME}-{suffix}"}


async def main():
    loop, threads = asyncio.get_running_loop(), ThreadPoolExecutor(PREFETCH)
    connection = await aio_pika.connect(URL)
    channel = await connection.channel()
    await channel.set_qos(PREFETCH)
    exchange = await channel.declare_exchange(NAME, "topic")
    queue = await channel.declare_queue(f"{NAME}-billing", durable=True, arguments=lead_to("later"))
    await queue.bind(exchange, "order.*")
    waiting = lead_to("billing") | {"x-message-ttl": int(sys.argv[4])}
    await channel.declare_queue(f"{NAME}-later", durable=True, arguments=waiting)
    await channel.declare_queue(f"{NAME}-dlq", durable=True)

    async def handle(message):
        try:
            await loop.run_in_executor(threads, bill, json.loads(message.body))
        except LookupError as error:
            deaths = message.headers.get("x-death", [])
            if sum(death["count"] for death in deaths if death["reason"] == "rejected") < 2:
                await message.reject()
                return
            headers = message.headers | {"x-error": str(error)}
            dead_letter = aio_pika.Message(message.body, headers=headers, message_id=message.message_id)
            await channel.default_exchange.publish(dead_letter, f"{NAME}-dlq")
        await message.ack()

    def publish(order):
        message = aio_pika.Message(json.dumps(order).encode())
        asyncio.run_coroutine_threadsafe(exchange.publish(message, "order.placed"), loop)

    await queue.consume(handle)
    start_publishing(publish)
    await asyncio.Future()


asyncio.run(main())
